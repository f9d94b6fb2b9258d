// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/alertmanager/amtool_world.h"
#include "tests/unit/alertmanager/dialogue.h"

#define DEFAULTS                                                                                   \
    "{alertmanager.url: 'http://" TOOL_SERVER "', version-check: false, date.format: '15:04:05'}"

static void forward(struct tool_world *w, const struct tool_request *r, struct http_response *ret)
{
    struct buf target = {.mem = &w->mem};
    buf_printf(&target, "%.*s%s", STR(r->path), r->query.count ? "?" : "");
    buf_put_params(&target, &r->query);
    dialogue_respond((struct dialogue *)w->data, r->method, buf_str(&target), r->body, ret);
}

void dialogue_amtool(struct dialogue *d, const struct fake_env *server,
                     const struct script_args *args, struct buf *out)
{
    struct tool_world w;
    tool_world_init(&w);
    w.answer = forward;
    w.data = d;
    w.fake.now = server->now;
    w.fake.env.log = server->env.log;
    w.world.env_find = dialogue_variable;
    if (strcmp(args->items[0], "terminal") == 0) {
        w.world.is_terminal = w.world.has_colours = w.world.is_stdin_interactive = true;
        w.world.columns = 72;
    }
    fake_file_set(&w.fake, "/etc/amtool/config.yml", S(DEFAULTS));
    for (const struct fake_file *f = server->files; f < server->files + server->file_count; f++) {
        if (f->path)
            fake_file_set(&w.fake, f->path, buf_str(&f->bytes));
    }
    bool ok = tool_run(&w, args->count, args->items);
    buf_put(out, buf_str(&w.out));
    if (w.out.n && !str_ends(buf_str(&w.out), S("\n")))
        buf_put(out, S("∎\n"));
    for (str rest = buf_str(&w.err), line; rest.n;) {
        bool is_note = str_cut(rest, '\n', &line, &rest);
        buf_printf(out, "! %.*s%s", STR(line), is_note ? "\n" : " ");
    }
    buf_put(out, ok ? S("") : S("(exit 1)\n"));
    tool_world_done(&w);
}
