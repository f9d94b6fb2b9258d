// SPDX-License-Identifier: Apache-2.0
#include "vmalert/load/reread.h"

#include "base/core/alloc.h"
#include "base/env/work.h"

#define FILES_PER_SLICE 256

struct reread {
    struct reread_options opt;
    struct timer timer; // schedules the next slice
    struct rule_reader reader;
    struct reread_result result;
    struct err err;
    bool is_parsing;  // a worker thread owns reader, result and err
    bool is_canceled; // cancelled while is_parsing
};

static void reread_free(struct reread *r)
{
    env_timer_cancel(r->opt.env, &r->timer);
    rule_reader_done(&r->reader);
    rule_files_unref(r->result.files);
    tpl_set_free(r->result.templates);
    mem_free(r);
}

void reread_cancel(struct reread *r)
{
    if (r && r->is_parsing)
        r->is_canceled = true;
    else if (r)
        reread_free(r);
}

static void reread_end(struct reread *r)
{
    struct reread_options opt = r->opt;
    struct reread_result result = r->result;
    struct err err = r->err;
    if (err.code == ERR_NONE) { // on success, the receiver takes ownership
        r->result.files = NULL;
        r->result.templates = NULL;
    }
    reread_free(r);
    opt.on_done(opt.owner, err.code == ERR_NONE ? &result : NULL, &err);
}

static void parse_on_worker(void *job)
{
    struct reread *r = job;
    r->result.files = rule_reader_parse(&r->reader, r->result.templates, &r->err);
}

static void on_parsed(void *job)
{
    struct reread *r = job;
    r->is_parsing = false;
    if (r->is_canceled) {
        reread_free(r);
        return;
    }
    if (r->result.files)
        rule_reader_warn(&r->reader, r->result.files);
    else
        err_wrap(&r->err, "cannot parse configuration file");
    reread_end(r);
}

static bool is_known(const struct reread *r)
{
    const struct reread_sums *known = &r->opt.known, *now = &r->result.sums;
    return known->templates == now->templates && known->rules == now->rules;
}

static void read_slice(void *owner)
{
    struct reread *r = owner;
    struct slice slice = slice_begin(r->opt.env, FILES_PER_SLICE);
    if (!rule_reader_read(&r->reader, &slice, &r->err)) {
        err_wrap(&r->err, "cannot parse configuration file");
        reread_end(r);
        return;
    }
    if (rule_reader_has_more(&r->reader)) {
        env_timer_after(r->opt.env, &r->timer, 0);
        return;
    }
    r->result.sums.rules = xxh64_digest(&r->reader.sum);
    if (is_known(r)) {
        tpl_set_free(take(&r->result.templates));
        reread_end(r);
        return;
    }
    r->is_parsing = true;
    env_work(r->opt.env, WORK_PROMPT, parse_on_worker, on_parsed, r);
}

static void on_start(void *owner)
{
    struct reread *r = owner;
    const struct reread_options *o = &r->opt;
    r->result.templates = load_templates(o->env, o->opt, &r->result.sums.templates, &r->err);
    if (!r->result.templates)
        err_wrap(&r->err, "failed to load new templates");
    else if (!rule_reader_init(&r->reader, o->env, o->opt, o->is_quiet, o->urls, &r->err))
        err_wrap(&r->err, "cannot parse configuration file");
    if (r->err.code != ERR_NONE) {
        reread_end(r);
        return;
    }
    r->reader.skips_invalid = o->opt->rule_skip_invalid_files;
    r->reader.outputs = o->outputs;
    timer_init(&r->timer, read_slice, r);
    read_slice(r);
}

struct reread *reread_start(const struct reread_options *options)
{
    struct reread *r = mem_alloc(sizeof(*r));
    *r = (struct reread){.opt = *options, .err = ERR_INIT};
    timer_init(&r->timer, on_start, r);
    env_timer_after(options->env, &r->timer, 0);
    return r;
}
