// SPDX-License-Identifier: Apache-2.0
#include "notify/templates/render.h"

#include "notify/templates/tplcache.h"
#include "notify/templates/tplfuncs.h"

// Sending a rendered text needs this many times its size in memory: its buffer grows by copying,
// and the text is then parsed, escaped or encoded, and copied for sending.
#define TEXT_EXPANSION    16
#define SCRATCH_EXPANSION 8 // a template may use this many times its output limit as working memory
#define BYTES_PER_STEP    32 // working memory counts as work, since one step can copy megabytes
// An execution always gets this many steps, so that a costly title cannot make the channel fail.
#define STEPS_MIN 50000

// ---- the work of a message ---------------------------------------------------------------------

struct abridged_text {
    struct abridged_text *next;
    str text;
    size_t alerts_max;
};

struct render_work {
    struct arena *mem;
    uint64_t steps_left;
    struct abridged_text *abridged; // newest first
    size_t left_out_count;          // by the latest rendering
};

struct render_work *render_work_new(struct arena *mem)
{
    struct render_work *work = arena_new(mem, struct render_work);
    *work = (struct render_work){.mem = mem, .steps_left = RENDER_STEPS_MAX};
    return work;
}

// An integration that tries one shortened notification after another has the same whole in each.
static struct render_work *work_of(const struct tpldata *data)
{
    return tpldata_whole(data)->work;
}

uint64_t render_steps_left(const struct tpldata *data)
{
    return work_of(data) ? work_of(data)->steps_left : RENDER_STEPS_MAX;
}

size_t render_left_out_count(const struct tpldata *data)
{
    return work_of(data) ? work_of(data)->left_out_count : 0;
}

// Returns how many alerts the text may visit, or SIZE_MAX if it is not abridged.
static size_t visited_max(const struct render_work *work, str text)
{
    for (const struct abridged_text *a = work->abridged; a; a = a->next) {
        if (str_eq(a->text, text))
            return a->alerts_max;
    }
    return SIZE_MAX;
}

static void abridge(struct render_work *work, str text, size_t alerts_max)
{
    struct abridged_text *a = arena_new(work->mem, struct abridged_text);
    *a = (struct abridged_text){work->abridged, arena_str(work->mem, text), alerts_max};
    work->abridged = a;
}

// ---- one execution -----------------------------------------------------------------------------

struct rendering {
    const struct notify_context *context;
    const struct tpldata *data;
    struct render_work *work;
    struct arena *mem;
    str text;
    struct render_options opt;
    size_t listed_count;
    bool is_abridged;
};

enum outcome {
    OUTCOME_RENDERED,
    OUTCOME_FAILED, // the template has a mistake
    OUTCOME_LONG_OUTPUT,
    OUTCOME_OTHER_LIMIT, // such as the length of a function's result
    OUTCOME_OUT_OF_MEMORY,
    OUTCOME_OUT_OF_STEPS,
};

struct room {
    size_t output_bytes; // also the limit for each function's result
    size_t scratch_bytes;
};

static struct room room_for(size_t text_bytes)
{
    return (struct room){text_bytes, MIN(text_bytes * SCRATCH_EXPANSION, TPL_MEMORY_BYTES_MAX)};
}

// Runs the template, and subtracts the steps that it took from those that the message has left. A
// failure leaves nothing allocated in the arena.
static enum outcome execute(const struct rendering *r, const struct tpldata *data, struct room room,
                            str *ret, struct err *err)
{
    const struct notify_context *c = r->context;
    struct tplfuncs_context context = {
        .now = env_now(c->env),
        .since_start = env_mono(c->env) - c->started_at,
        .local = c->local,
        .find_zone = c->find_zone,
        .owner = c->zones,
    };
    uint64_t steps = 0, steps_max = MAX(r->work->steps_left / 2, (uint64_t)STEPS_MIN);
    const struct tpl_limits limits = {
        .steps = steps_max,
        .output_bytes = room.output_bytes,
        .memory_bytes = MIN(room.scratch_bytes, (size_t)steps_max * BYTES_PER_STEP)};
    struct tpl_run run = {.data = tpldata_value(data),
                          .mem = r->mem,
                          .context = &context,
                          .limits = &limits,
                          .local = c->local,
                          .escape = data->escape,
                          .ret_steps = &steps};
    struct tplcache *cache = r->opt.is_html ? c->html_texts : c->texts;
    const struct tpl_set *templates = r->opt.is_html ? c->html_templates : c->templates;
    struct arena_mark mark = arena_mark(r->mem);
    struct buf out = {.mem = r->mem};
    bool ok = cache ? tplcache_render(cache, r->text, &run, &out, err)
                    : tpl_render(templates, r->text, &run, &out, err);
    size_t bytes = r->mem->used_bytes - mark.used_bytes;
    r->work->steps_left -= MIN(steps + bytes / BYTES_PER_STEP, r->work->steps_left);
    *ret = ok && out.n ? buf_str(&out) : S("");
    if (ok)
        return OUTCOME_RENDERED;
    arena_rewind(r->mem, mark);
    if (err->code != ERR_LIMIT)
        return OUTCOME_FAILED;
    if (out.n > room.output_bytes)
        return OUTCOME_LONG_OUTPUT;
    if (steps == steps_max)
        return OUTCOME_OUT_OF_STEPS;
    return bytes > limits.memory_bytes ? OUTCOME_OUT_OF_MEMORY : OUTCOME_OTHER_LIMIT;
}

// Like execute, with the alerts that the rendering lists. It notes how many the output lacks.
static enum outcome execute_listed(const struct rendering *r, struct room room, str *ret,
                                   struct err *err)
{
    if (r->listed_count == tpldata_whole(r->data)->alert_count)
        return execute(r, r->data, room, ret, err);
    defer(arena_done) struct arena mem = {0};
    const struct tpldata data = tpldata_with_excerpt(r->data, r->listed_count, &mem);
    struct tpldata_excerpt *x = data.excerpt;
    x->base.skips_unlisted = r->is_abridged;
    enum outcome outcome = execute(r, &data, room, ret, err);
    // An abridged text may print its alerts in any way, such as from a variable.
    size_t shown_count = r->is_abridged ? x->listed_count : x->printed_count;
    // A title that only counts the resolved alerts in a loop lacks nothing, even if none is listed.
    if (outcome == OUTCOME_RENDERED && x->base.has_withheld && shown_count > 0)
        r->work->left_out_count = data.alert_count - shown_count;
    return outcome;
}

// ---- more memory, or fewer alerts --------------------------------------------------------------

static size_t affordable_text_bytes(struct budget *budget)
{
    size_t bytes = TPL_OUTPUT_BYTES_MAX;
    while (budget && bytes > NOTIFY_TEXT_SMALL_BYTES &&
           !budget_take_leaving(budget, BUDGET_WORK, BUDGET_STEP_BYTES, bytes * TEXT_EXPANSION))
        bytes /= 2;
    return bytes;
}

static bool may_more_memory_help(const struct rendering *r, enum outcome outcome)
{
    if (outcome == OUTCOME_LONG_OUTPUT)
        return !r->opt.must_be_small;
    return outcome == OUTCOME_OUT_OF_MEMORY || outcome == OUTCOME_OTHER_LIMIT;
}

// `first` is the outcome with less room.
static enum outcome execute_again(const struct rendering *r, enum outcome first, struct room room,
                                  str *ret, struct err *err)
{
    // Only the working memory grows at first. With more room for the output too, 5,000 alerts would
    // be rendered into megabytes, of which a chat takes the first ten alerts.
    if (first == OUTCOME_OUT_OF_MEMORY && r->opt.must_be_small) {
        const struct room small_output = {NOTIFY_TEXT_SMALL_BYTES, room.scratch_bytes};
        err_clear(err);
        enum outcome outcome = execute_listed(r, small_output, ret, err);
        if (outcome != OUTCOME_OTHER_LIMIT) // a function's result may need the larger limit
            return outcome;
    }
    err_clear(err);
    return execute_listed(r, room, ret, err);
}

// Renders with a limit of NOTIFY_TEXT_SMALL_BYTES, which nearly all texts fit. Only a text that
// exceeds it is rendered again, with as high a limit as the memory budget allows.
static enum outcome render_within_budget(const struct rendering *r, str *ret, struct err *err)
{
    enum outcome outcome = execute_listed(r, room_for(NOTIFY_TEXT_SMALL_BYTES), ret, err);
    if (!may_more_memory_help(r, outcome))
        return outcome;
    size_t bytes_max = affordable_text_bytes(r->context->env->budget);
    if (bytes_max > NOTIFY_TEXT_SMALL_BYTES)
        outcome = execute_again(r, outcome, room_for(bytes_max), ret, err);
    if (may_more_memory_help(r, outcome) && bytes_max < TPL_OUTPUT_BYTES_MAX)
        err_wrap(err, "the memory budget has room for a text of %zu bytes", bytes_max);
    return outcome;
}

static bool must_abridge(const struct rendering *r, enum outcome outcome)
{
    switch (outcome) {
    case OUTCOME_RENDERED:
    case OUTCOME_FAILED:
        break;
    case OUTCOME_LONG_OUTPUT:
    case OUTCOME_OTHER_LIMIT:
        // The caller lists fewer alerts first. That does not help if they collect in a variable.
        return r->opt.listed_max == 1;
    case OUTCOME_OUT_OF_MEMORY:
        // Such a caller lists fewer alerts next, which may be enough and keeps a loop's count true.
        return !r->opt.must_be_small;
    case OUTCOME_OUT_OF_STEPS:
        return true;
    }
    return false;
}

bool render_text(const struct integration *integration, const struct notify_message *m,
                 const struct tpldata *data, str text, struct render_options opt, str *ret,
                 struct err *err)
{
    // Any but an empty text goes through the HTML engine, even without actions.
    bool is_constant = opt.is_html ? text.n == 0 : !str_contains(text, S("{{"));
    assert(data || is_constant);
    if (data && work_of(data))
        work_of(data)->left_out_count = 0;
    *ret = text;
    if (is_constant)
        return true;
    struct render_work *work = work_of(data) ?: render_work_new(m->mem);
    struct rendering r = {.context = integration->context,
                          .data = data,
                          .work = work,
                          .mem = m->mem,
                          .text = text,
                          .opt = opt};
    size_t room = opt.listed_max ? MIN(opt.listed_max, data->alert_count) : data->alert_count;
    for (;;) {
        size_t alerts_max = visited_max(work, text);
        r.is_abridged = alerts_max != SIZE_MAX;
        r.listed_count = MIN(room, alerts_max);
        enum outcome outcome = render_within_budget(&r, ret, err);
        size_t visited = r.is_abridged ? r.listed_count : tpldata_whole(data)->alert_count;
        if (!must_abridge(&r, outcome) || visited <= 1)
            return outcome == OUTCOME_RENDERED;
        alerts_max = CLAMP(visited / 4, (size_t)1, (size_t)RENDER_ABRIDGED_ALERTS_MAX);
        log_warn(&r.context->env->log, "A template needs too much work; it gets fewer alerts",
                 LOG_STR("receiver", integration->receiver), LOG_INT("alerts", visited),
                 LOG_INT("kept", alerts_max));
        abridge(work, text, alerts_max);
        err_clear(err);
    }
}

bool notify_render(const struct integration *integration, const struct notify_message *m,
                   const struct tpldata *data, str text, str *ret, struct err *err)
{
    return render_text(integration, m, data, text, (struct render_options){0}, ret, err);
}

bool notify_render_html(const struct integration *integration, const struct notify_message *m,
                        const struct tpldata *data, str text, str *ret, struct err *err)
{
    const struct render_options opt = {.is_html = true};
    return render_text(integration, m, data, text, opt, ret, err);
}
