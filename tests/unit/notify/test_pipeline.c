// SPDX-License-Identifier: Apache-2.0
// A flush from its tick to its end: turns, looks at the log, retries, texts.
#include "base/core/alloc.h"
#include "notify/delivery/delivery.h"
#include "notify/delivery/mute.h"
#include "notify/delivery/pipeline_internal.h"
#include "notify/ledger/ledger_log.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"
#include "tests/support/test_budget.h"

#define ALERTS_MAX   (2 * MUTE_SLICE + 8)
#define ATTEMPTS_MAX 24
#define PEER_TIMEOUT DUR_SECONDS(15)

struct notify_attempt {
    struct rig *rig;
    notify_done_fn *on_done;
    void *owner;
    bool is_open, is_canceled, is_plain, is_firing;
    char key[33]; // the message's
    const struct integration *integration;
    mono_ns at, deadline;
    enum notify_reason reason;
    size_t alert_count, memo_count;
    uint64_t firing[ALERTS_MAX], resolved[ALERTS_MAX];
    size_t firing_count, resolved_count;
    const struct labels *route_labels; // the message's
    bool (*is_wanted)(void *owner);
    void *wanted_owner;
};

struct notify_log_write {
    struct rig *rig;
    notify_logged_fn *on_logged;
    void *owner;
    bool is_open, is_forgotten;
};

struct logged {
    bool is_there;
    time_ns timestamp;
    uint64_t firing[ALERTS_MAX], resolved[ALERTS_MAX * 2];
    size_t firing_count, resolved_count;
    struct notify_memo memo;
    char memo_text[64];
};

struct rig {
    struct fake_env fake;
    struct pipeline *pipeline;
    struct notify_counters counters;
    uint64_t suppressed[NOTIFY_SUPPRESSION_COUNT];
    struct ledger ledger;
    struct map egress;
    struct outages outages;
    struct decisions decisions;

    struct notify_group group;
    struct notify_alert alerts[ALERTS_MAX];
    size_t alert_count;
    int lists_open;           // collected and not released
    struct label_store store; // of the route's labels
    str owner;                // the route's only label; empty: none

    struct notify_context context;
    struct integration integrations[2];
    struct integration_shape shape;
    const struct integration *receivers[2];

    struct logged log[2]; // by integration
    struct notify_log_write writes[8];
    size_t write_count;
    dur_ns expiry;

    bool is_settled;
    struct list settle_waiters, catch_up_waiters;
    uint32_t position;
    dur_ns hesitation, old_news;
    mono_ns woke_at;
    bool asks_others;  // before its turn
    uint64_t silenced; // hash; 0: none
    bool is_time_muted;

    bool has_member; // another one that knows claims: "am-1"
    struct claims claims, members_claims;
    struct claim members_claim;

    struct notify_attempt attempts[ATTEMPTS_MAX];
    size_t attempt_count;

    struct flush *flush;
    int done_count;
    bool is_ok;
    char error[512];
};

// ---- the world of a pipeline -------------------------------------------------------------------

static struct rig *rig_of(struct notify_group *g)
{
    return container_of(g, struct rig, group);
}

static void collect(struct notify_group *g, time_ns now, struct notify_alerts *ret)
{
    struct rig *r = rig_of(g);
    (void)now;
    *ret = (struct notify_alerts){.total = r->alert_count, .count = r->alert_count};
    ret->items = arena_array(&ret->mem, struct notify_alert, r->alert_count + 1);
    memcpy(ret->items, r->alerts, r->alert_count * sizeof(r->alerts[0]));
    r->lists_open++;
}

static void release(struct notify_group *g, struct notify_alerts *alerts)
{
    rig_of(g)->lists_open--;
    arena_done(&alerts->mem);
    *alerts = (struct notify_alerts){0};
}

static struct labels *route_labels(struct notify_group *g, const struct notify_alerts *alerts)
{
    struct rig *r = rig_of(g);
    (void)alerts;
    return r->owner.n ? labels_get(&r->store, &(struct label){S("owner"), r->owner}, 1) : NULL;
}

static struct logged *logged_of(struct rig *r, const struct notify_log_key *key)
{
    check_str(key->group_key, S("{}:{}"));
    check_str(key->receiver, S("team"));
    return &r->log[key->idx];
}

static bool log_find(void *owner, const struct notify_log_key *key, struct notify_log_entry *ret)
{
    const struct logged *l = logged_of(owner, key);
    *ret = (struct notify_log_entry){
        .timestamp = l->timestamp,
        .version = l->timestamp,
        .firing = l->firing,
        .resolved = l->resolved,
        .firing_count = l->firing_count,
        .resolved_count = l->resolved_count,
        .memos = &l->memo,
        .memo_count = l->memo.key.n > 0,
    };
    return l->is_there;
}

static struct notify_log_write *log_put(void *owner, const struct notify_log_key *key,
                                        const struct notify_log_update *update, time_ns *version)
{
    const struct notify_log_entry *entry = &update->entry;
    struct rig *r = owner;
    struct logged *l = logged_of(r, key);
    l->is_there = true;
    l->timestamp = *version = MAX(r->fake.now, *version + 1);
    l->firing_count = entry->firing_count;
    l->resolved_count = entry->resolved_count;
    memcpy(l->firing, entry->firing, entry->firing_count * sizeof(uint64_t));
    memcpy(l->resolved, entry->resolved, entry->resolved_count * sizeof(uint64_t));
    l->memo = (struct notify_memo){0};
    if (entry->memo_count > 0) {
        assert_int_equal(entry->memo_count, 1);
        str name = entry->memos->key, value = entry->memos->value;
        snprintf(l->memo_text, sizeof(l->memo_text), "%.*s%.*s", STR(name), STR(value));
        l->memo.key = str_slice(str_c(l->memo_text), 0, name.n);
        l->memo.value = str_skip(str_c(l->memo_text), name.n);
    }
    r->expiry = update->expiry;
    assert_true(r->write_count < ARRAY_LEN(r->writes));
    struct notify_log_write *w = &r->writes[r->write_count++];
    *w = (struct notify_log_write){
        .rig = r, .on_logged = update->on_logged, .owner = update->owner, .is_open = true};
    return w;
}

static void log_forget(struct notify_log_write *w)
{
    assert_true(w->is_open);
    w->is_open = false;
    w->is_forgotten = true;
}

static bool is_time_muted(void *owner, UNUSED struct notify_group *g, UNUSED time_ns now)
{
    return ((const struct rig *)owner)->is_time_muted;
}

static bool is_silenced(void *owner, struct notify_group *g, const struct labels *labels)
{
    const struct rig *r = owner;
    (void)g;
    return r->silenced && labels == r->alerts[r->silenced - 1].labels;
}

static bool is_settled(void *owner)
{
    return ((struct rig *)owner)->is_settled;
}

static void wait_settled(void *owner, struct waiter *w)
{
    list_append(&((struct rig *)owner)->settle_waiters, &w->node);
}

static bool is_caught_up(void *owner, struct waiter *w)
{
    struct rig *r = owner;
    if (r->asks_others)
        list_append(&r->catch_up_waiters, &w->node);
    return !r->asks_others;
}

static uint32_t position(void *owner)
{
    return ((struct rig *)owner)->position;
}

static dur_ns old_news(void *owner)
{
    return ((struct rig *)owner)->old_news;
}

static dur_ns hesitation(void *owner)
{
    return ((struct rig *)owner)->hesitation;
}

static mono_ns woke_at(void *owner)
{
    return ((struct rig *)owner)->woke_at;
}

static struct notify_counters *counters(void *owner, const struct integration *integration)
{
    (void)integration;
    return &((struct rig *)owner)->counters;
}

static size_t count_members(void *owner, size_t *ret_ahead)
{
    const struct rig *r = owner;
    *ret_ahead = r->position;
    return r->has_member;
}

static void tell_member(void *owner, str message)
{
    struct err err = ERR_INIT;
    assert_true(claims_receive(&((struct rig *)owner)->members_claims, message, &err));
}

static size_t count_us(void *owner, size_t *ret_ahead)
{
    (void)owner;
    *ret_ahead = 0;
    return 1;
}

static void tell_us(void *owner, str message)
{
    struct err err = ERR_INIT;
    assert_true(claims_receive(&((struct rig *)owner)->claims, message, &err));
}

static void claims_start(struct rig *r)
{
    claims_init(&r->claims, &r->fake.env);
    claims_init(&r->members_claims, &r->fake.env);
    claims_join(&r->claims, &(struct claims_out){r, count_members, tell_member}, S("am-0"),
                PEER_TIMEOUT);
    claims_join(&r->members_claims, &(struct claims_out){r, count_us, tell_us}, S("am-1"),
                PEER_TIMEOUT);
}

// ---- an integration that answers when the test says so -----------------------------------------

static struct notify_attempt *fake_start(const struct integration *integration,
                                         const struct notify_message *m, notify_done_fn *on_done,
                                         void *owner)
{
    struct rig *r = (struct rig *)integration->conf;
    assert_true(r->attempt_count < ATTEMPTS_MAX);
    struct notify_attempt *a = &r->attempts[r->attempt_count++];
    *a = (struct notify_attempt){
        .rig = r,
        .on_done = on_done,
        .owner = owner,
        .is_open = true,
        .integration = integration,
        .at = r->fake.mono,
        .deadline = m->deadline,
        .is_plain = m->is_plain,
        .is_firing = m->is_firing,
        .reason = m->reason,
        .alert_count = m->alert_count,
        .memo_count = m->memo_count,
        .route_labels = m->route_labels,
        .is_wanted = m->is_wanted,
        .wanted_owner = m->wanted_owner,
    };
    snprintf(a->key, sizeof(a->key), "%.*s", STR(m->key));
    for (size_t i = 0; i < m->alert_count; i++) {
        if (m->alerts[i].is_resolved)
            a->resolved[a->resolved_count++] = m->alerts[i].hash;
        else
            a->firing[a->firing_count++] = m->alerts[i].hash;
    }
    return a;
}

static void fake_cancel(struct notify_attempt *a)
{
    assert_true(a->is_open);
    a->is_open = false;
    a->is_canceled = true;
}

static struct integration_shape fake_shape(const struct integration *integration)
{
    return ((const struct rig *)integration->conf)->shape;
}

static const struct integration_ops FAKE_OPS = {
    .name = {"fake", 4}, .start = fake_start, .cancel = fake_cancel, .shape = fake_shape};

static struct rig *rig_new(void)
{
    struct rig *r = mem_new(struct rig);
    fake_env_init(&r->fake);
    label_store_init(&r->store, 1);
    outages_init(&r->outages, &r->fake.env);
    decisions_init(&r->decisions, &r->fake.env, 1);
    list_init(&r->settle_waiters);
    list_init(&r->catch_up_waiters);
    r->is_settled = true;
    r->shape.takes_parts = true;
    r->context = (struct notify_context){.env = &r->fake.env};
    for (uint32_t i = 0; i < 2; i++) {
        r->integrations[i] = (struct integration){.ops = &FAKE_OPS,
                                                  .context = &r->context,
                                                  .receiver = S("team"),
                                                  .idx = i,
                                                  .destination = i,
                                                  .send_resolved = true,
                                                  .conf = r};
        r->receivers[i] = &r->integrations[i];
    }
    r->group = (struct notify_group){
        .receiver = S("team"),
        .group_key = S("{}:{}"),
        .group_interval = DUR_MINUTES(1),
        .repeat_interval = DUR_HOURS(1),
        .collect = collect,
        .release = release,
        .route_labels = route_labels,
        .integrations = r->receivers,
    };
    claims_start(r);
    ledger_init(&r->ledger, &(struct ledger_options){&r->fake.env,
                                                     {r, log_find, log_put, log_forget, NULL},
                                                     DUR_HOURS(1),
                                                     DUR_HOURS(120)});
    r->pipeline = pipeline_new(&(struct pipeline_options){
        .env = &r->fake.env,
        .muters = {.owner = r, .is_silenced = is_silenced, .is_time_muted = is_time_muted},
        .cluster = {.owner = r,
                    .is_settled = is_settled,
                    .wait_settled = wait_settled,
                    .position = position,
                    .peer_timeout = PEER_TIMEOUT,
                    .health_delay = hesitation,
                    .stale_send_window = old_news,
                    .is_caught_up = is_caught_up,
                    .woke_at = woke_at},
        .ledger = &r->ledger,
        .egress = &r->egress,
        .counters = counters,
        .counters_owner = r,
        .suppressed = r->suppressed,
        .outages = &r->outages,
        .claims = &r->claims,
        .decisions = &r->decisions,
    });
    return r;
}

static void rig_free(struct rig *r)
{
    assert_int_equal(r->lists_open, 0);
    pipeline_free(r->pipeline);
    ledger_done(&r->ledger);
    egress_done(&r->egress);
    outages_done(&r->outages);
    claims_done(&r->claims);
    claims_done(&r->members_claims);
    decisions_done(&r->decisions);
    assert_false(fake_env_step(&r->fake));
    fake_env_done(&r->fake);
    assert_int_equal(r->store.sets.count, 0);
    label_store_done(&r->store);
    mem_free(r);
}

// ---- verbs -------------------------------------------------------------------------------------

// Alert number n (from 1) has hash n; its labels are only compared by address here.
static void set_alert(struct rig *r, uint64_t n, bool is_resolved)
{
    static struct labels some[ALERTS_MAX];
    r->alerts[n - 1] = (struct notify_alert){.labels = &some[n - 1],
                                             .hash = n,
                                             .updated_at = r->fake.now,
                                             .changed_at = r->fake.now,
                                             .is_resolved = is_resolved};
    r->alert_count = MAX(r->alert_count, n);
}

static void on_flushed(void *owner, const struct err *err)
{
    struct rig *r = owner;
    r->flush = NULL;
    r->done_count++;
    r->is_ok = !err;
    snprintf(r->error, sizeof(r->error), "%.*s", STR(err ? err_str(err) : S("")));
}

static void flush_to(struct rig *r, size_t integration_count)
{
    r->group.integration_count = integration_count;
    r->flush = pipeline_flush_start(r->pipeline, &r->group, r->fake.now, on_flushed, r);
    fake_env_settle(&r->fake);
}

static void finish(struct rig *r, size_t attempt, const struct notify_result *result)
{
    struct notify_attempt *a = &r->attempts[attempt];
    assert_true(a->is_open);
    a->is_open = false;
    a->on_done(a->owner, result);
    fake_env_settle(&r->fake);
}

static void deliver(struct rig *r, size_t attempt)
{
    finish(r, attempt, &(struct notify_result){.is_delivered = true});
}

static void fail_attempt(struct rig *r, size_t attempt, bool may_retry, const char *why)
{
    struct notify_result result = {
        .may_retry = may_retry, .failure = FAILURE_SERVER, .err = ERR_INIT};
    err_set(&result.err, ERR_NETWORK, "%s", why);
    finish(r, attempt, &result);
}

static void sync_log(struct rig *r, size_t write, const char *why)
{
    struct notify_log_write *w = &r->writes[write];
    struct err err = ERR_INIT;
    if (why)
        err_set(&err, ERR_IO, "%s", why);
    assert_true(w->is_open);
    w->is_open = false;
    w->on_logged(w->owner, &err);
    fake_env_settle(&r->fake);
}

static void log_changed(struct rig *r)
{
    struct ledger_record *record = ledger_open(&r->ledger, r->group.group_key, r->integrations);
    r->log[0].timestamp = MAX(r->log[0].timestamp, record->log_version + 1);
    ledger_sync(record, &r->group);
    delivery_record_changed(record);
}

// A peer has told this.
static void peer_tells(struct rig *r, uint64_t firing, uint64_t resolved)
{
    struct logged *l = &r->log[0];
    *l = (struct logged){.is_there = true, .timestamp = r->fake.now};
    if (firing)
        l->firing[l->firing_count++] = firing;
    if (resolved)
        l->resolved[l->resolved_count++] = resolved;
    log_changed(r);
    fake_env_settle(&r->fake);
}

#define assert_done(r, ok)                                                                         \
    do {                                                                                           \
        assert_int_equal((r)->done_count, 1);                                                      \
        assert_int_equal((r)->is_ok, (ok));                                                        \
    } while (0)

// ---- the way of a message ----------------------------------------------------------------------

static void told_logged_and_done_once_it_is_on_the_disk(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    set_alert(r, 2, true);
    flush_to(r, 1);
    assert_int_equal(r->attempt_count, 1);
    assert_int_equal(r->attempts[0].reason, NOTIFY_FIRST);
    assert_int_equal(r->attempts[0].firing[0], 1);
    assert_int_equal(r->attempts[0].resolved[0], 2);
    assert_int_equal(r->write_count, 0);
    deliver(r, 0);
    assert_int_equal(r->write_count, 1);
    assert_int_equal(r->log[0].firing_count, 1);
    assert_int_equal(r->log[0].resolved_count, 1);
    assert_int_equal(r->expiry, DUR_HOURS(2));
    assert_int_equal(r->done_count, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    assert_int_equal(r->counters.notifications, 1);
    assert_int_equal(r->counters.requests, 1);
    assert_int_equal(r->counters.requests_failed, 0);
    rig_free(r);
}

static void a_log_that_cannot_be_written_fails_the_flush(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    deliver(r, 0);
    sync_log(r, 0, "disk full");
    assert_done(r, false);
    check_str(str_c(r->error), S("team/fake[0]: the notification was delivered but could not be "
                                 "logged: disk full"));
    rig_free(r);
}

static void unwanted_ends_are_logged_without_a_message(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->integrations[0].send_resolved = false;
    r->log[0] = (struct logged){
        .is_there = true, .timestamp = r->fake.now, .firing = {1}, .firing_count = 1};
    set_alert(r, 1, true);
    flush_to(r, 1);
    assert_int_equal(r->attempt_count, 0);
    assert_done(r, true);
    assert_int_equal(r->log[0].firing_count, 0);
    assert_int_equal(r->log[0].resolved[0], 1);
    rig_free(r);
}

// Mail renders its body when the server asks for it, many turns after the start.
static void route_labels_can_be_read_until_the_attempt_has_ended(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->owner = S("team-a");
    set_alert(r, 1, false);
    flush_to(r, 1);
    check_str(labels_value(r->attempts[0].route_labels, S("owner"), NULL), S("team-a"));
    fail_attempt(r, 0, true, "busy");
    assert_int_equal(r->store.sets.count, 0);
    r->owner = S("team-b");
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    check_str(labels_value(r->attempts[1].route_labels, S("owner"), NULL), S("team-b"));
    deliver(r, 1);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void ends_that_were_told_stay_in_the_log(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->log[0] = (struct logged){
        .is_there = true, .timestamp = r->fake.now, .resolved = {7, 2, 1}, .resolved_count = 3};
    set_alert(r, 1, false); // fires again
    set_alert(r, 2, true);
    flush_to(r, 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    const struct logged *l = &r->log[0];
    assert_int_equal(l->firing_count, 1);
    assert_int_equal(l->resolved_count, 2);
    assert_true(l->resolved[0] == 2 && l->resolved[1] == 7);
    rig_free(r);
}

static void memos_come_back_except_for_a_first_message(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    set_alert(r, 2, false);
    r->log[0] = (struct logged){.is_there = true,
                                .timestamp = r->fake.now,
                                .firing = {1},
                                .firing_count = 1,
                                .memo = {S("thread"), S("t1")}};
    flush_to(r, 1);
    assert_int_equal(r->attempts[0].reason, NOTIFY_NEW_ALERTS);
    assert_int_equal(r->attempts[0].memo_count, 1);
    pipeline_flush_cancel(r->flush);
    r->log[0].firing_count = 0;
    log_changed(r);
    flush_to(r, 1);
    assert_int_equal(r->attempts[1].reason, NOTIFY_FIRST);
    assert_int_equal(r->attempts[1].memo_count, 0);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void many_alerts_are_muted_in_slices(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    for (uint64_t n = 1; n <= ALERTS_MAX; n++)
        set_alert(r, n, false);
    r->silenced = MUTE_SLICE + 7;
    flush_to(r, 1);
    assert_int_equal(r->attempts[0].firing_count, ALERTS_MAX - 1);
    assert_int_equal(r->attempts[0].firing[MUTE_SLICE + 6], MUTE_SLICE + 8);
    assert_int_equal(r->suppressed[SUPPRESSED_SILENCE], 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);

    set_alert(r, 1, true);
    for (int steps = 1; steps <= 4; steps++) { // and may be interrupted between them
        r->flush = pipeline_flush_start(r->pipeline, &r->group, r->fake.now, on_flushed, r);
        for (int i = 0; i < steps; i++)
            assert_true(fake_env_step(&r->fake));
        assert_int_equal(r->attempt_count, 1);
        pipeline_flush_cancel(r->flush);
        assert_int_equal(r->lists_open, 0);
    }
    rig_free(r);
}

// ---- turns -------------------------------------------------------------------------------------

static void each_peer_waits_for_those_before_it(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 2;
    set_alert(r, 1, false);
    mono_ns start = r->fake.mono;
    flush_to(r, 1);
    fake_env_advance(&r->fake, 2 * PEER_TIMEOUT - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 1);
    assert_int_equal(r->attempts[0].at - start, 2 * PEER_TIMEOUT);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void set_position(struct rig *r, uint32_t position)
{
    r->position = position;
    delivery_peers_changed(r->pipeline);
    fake_env_settle(&r->fake);
}

static void who_is_behind_the_dead_moves_up(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 2;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(7));
    set_position(r, 1); // who is left has a whole peer timeout from now on
    fake_env_advance(&r->fake, PEER_TIMEOUT - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 1);
    fail_attempt(r, 0, true, "down");
    set_position(r, 0); // the next attempt has its own time
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);

    r->position = 2;
    flush_to(r, 1);
    set_position(r, 0);
    assert_int_equal(r->attempt_count, 2);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void no_change_of_members_makes_a_turn_later(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(14));
    set_position(r, 3);
    set_position(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void who_comes_back_in_time_keeps_its_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    r->asks_others = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(7));
    set_position(r, 0);
    assert_false(list_is_empty(&r->catch_up_waiters));
    set_position(r, 1); // it has heard that it is thought dead
    waiters_wake(&r->catch_up_waiters);
    fake_env_settle(&r->fake);
    fake_env_advance(&r->fake, DUR_SECONDS(8) - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    waiters_wake(&r->catch_up_waiters); // asked once more
    fake_env_settle(&r->fake);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void who_may_not_hear_others_hesitates(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->hesitation = DUR_SECONDS(2);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(2) - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);

    r->hesitation = PEER_TIMEOUT; // but not until the next one's turn
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT / 2);
    assert_int_equal(r->attempt_count, 2);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void nothing_to_tell_needs_no_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 2;
    set_alert(r, 1, false);
    peer_tells(r, 1, 0);
    flush_to(r, 1);
    assert_done(r, true);
    rig_free(r);
}

static void what_a_peer_tells_ends_the_wait(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    peer_tells(r, 2, 0); // something else
    assert_int_equal(r->done_count, 0);
    peer_tells(r, 1, 0);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

static void news_that_comes_during_the_wait_has_to_wait(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    set_alert(r, 2, false);
    peer_tells(r, 1, 0);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

static void a_message_shows_the_present(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    set_alert(r, 2, false);
    flush_to(r, 1);
    set_alert(r, 2, true);
    set_alert(r, 3, false);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempts[0].firing_count, 3); // the second one is still owed
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void an_alert_that_resolves_during_the_wait_is_notified_as_both(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    set_alert(r, 1, true);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempts[0].firing_count, 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    fake_env_advance(&r->fake, r->group.group_interval - PEER_TIMEOUT);
    assert_int_equal(r->attempt_count, 1);
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempts[1].resolved_count, 1);
    deliver(r, 1);
    sync_log(r, 1, NULL);
    rig_free(r);
}

static void a_record_that_goes_again_gives_nobody_an_earlier_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    r->log[0] = (struct logged){
        .is_there = true, .timestamp = r->fake.now, .firing = {1}, .firing_count = 1};
    log_changed(r);
    r->log[0] = (struct logged){.is_there = true, .timestamp = r->fake.now + 1};
    log_changed(r);
    fake_env_settle(&r->fake);
    assert_int_equal(r->done_count, 0);
    fake_env_advance(&r->fake, PEER_TIMEOUT - 1);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void those_in_front_are_asked_before_our_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    r->asks_others = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT - 1);
    assert_true(list_is_empty(&r->catch_up_waiters));
    fake_env_advance(&r->fake, 1);
    assert_false(list_is_empty(&r->catch_up_waiters));
    assert_int_equal(r->attempt_count, 0);
    waiters_wake(&r->catch_up_waiters);
    fake_env_settle(&r->fake);
    assert_int_equal(r->attempt_count, 1); // they knew nothing, and are not asked again
    assert_true(list_is_empty(&r->catch_up_waiters));
    pipeline_flush_cancel(r->flush);

    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    r->log[0] = (struct logged){
        .is_there = true, .timestamp = r->fake.now, .firing = {1}, .firing_count = 1};
    log_changed(r);
    waiters_wake(&r->catch_up_waiters);
    fake_env_settle(&r->fake);
    assert_done(r, true); // one of them had told it
    assert_int_equal(r->attempt_count, 1);

    r->log[0] = (struct logged){0};
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    pipeline_flush_cancel(r->flush);
    assert_true(list_is_empty(&r->catch_up_waiters));
    rig_free(r);
}

static void asking_ends_before_the_turn_of_an_upstream_member(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    r->asks_others = true;
    r->old_news = 2 * PEER_TIMEOUT;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempt_count, 0);
    fake_env_advance(&r->fake, PEER_TIMEOUT / 4); // the one in front is frozen
    assert_int_equal(r->attempt_count, 1);
    assert_true(list_is_empty(&r->catch_up_waiters));
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

// A connection is there: may the request leave? If not, the attempt ends.
static bool connect_attempt(struct rig *r, size_t attempt)
{
    struct notify_attempt *a = &r->attempts[attempt];
    if (a->is_wanted(a->wanted_owner))
        return true;
    fail_attempt(r, attempt, true, "not wanted");
    return false;
}

static void what_a_peer_has_told_while_we_connected_does_not_leave(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    peer_tells(r, 1, 0);
    assert_int_equal(r->done_count, 0);
    assert_false(connect_attempt(r, 0));
    assert_done(r, true);
    assert_int_equal(r->counters.requests, 0);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

static void after_a_pause_others_are_heard_before_anything_leaves(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(12));
    r->woke_at = r->fake.mono;
    r->asks_others = true;
    assert_false(connect_attempt(r, 0));
    assert_false(list_is_empty(&r->catch_up_waiters));
    assert_int_equal(r->attempt_count, 1);
    waiters_wake(&r->catch_up_waiters); // nobody has told it
    fake_env_settle(&r->fake);
    assert_int_equal(r->attempt_count, 2);
    assert_true(connect_attempt(r, 1));
    deliver(r, 1);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void who_is_paused_again_and_again_tells_all_the_same(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    size_t attempt = 0;
    do {
        assert_in_range(attempt, 0, 3);
        fake_env_advance(&r->fake, DUR_SECONDS(1));
        r->woke_at = r->fake.mono;
    } while (!connect_attempt(r, attempt++));
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void old_news_of_an_upstream_member_are_corrected_in_our_turn(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    r->old_news = 2 * PEER_TIMEOUT;
    set_alert(r, 1, false);
    r->log[0] = (struct logged){// the first member's flush came just before ours
                                .is_there = true,
                                .timestamp = r->fake.now,
                                .firing = {1},
                                .firing_count = 1};
    log_changed(r);
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT / 2);
    r->log[0].firing[0] = 2;
    log_changed(r);
    fake_env_advance(&r->fake, PEER_TIMEOUT / 2);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void who_has_to_end_does_not_begin_again_after_a_pause(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    r->woke_at = r->fake.mono;
    assert_true(pipeline_flush_drain(r->flush));
    assert_false(connect_attempt(r, 0));
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

// The other member begins to tell that alert 1 fires.
static void member_sends(struct rig *r)
{
    const struct notify_log_key key = notify_log_key_of(&r->group, &r->integrations[0]);
    r->members_claim = (struct claim){.all = &r->members_claims, .key = notify_log_key_id(&key)};
    assert_int_equal(claim_take(&r->members_claim), 0);
    fake_env_advance(&r->fake, CLAIM_SPREAD);
}

// For the first integration.
static const struct decision *last_decision(const struct rig *r)
{
    size_t first = 0;
    const struct decided *d = map_next(&r->decisions.subjects, &first);
    assert_non_null(d);
    return &d->items[d->count - 1];
}

#define check_decided(r, kind_, times_)                                                            \
    do {                                                                                           \
        assert_int_equal(last_decision(r)->kind, (kind_));                                         \
        assert_int_equal(last_decision(r)->times, (times_));                                       \
    } while (0)

static void pass_in_steps(struct rig *r, dur_ns d)
{
    for (; d > 0; d -= DUR_MS(500))
        fake_env_advance(&r->fake, MIN(d, DUR_MS(500)));
}

static void who_is_sending_is_waited_for(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    member_sends(r);
    flush_to(r, 1);
    pass_in_steps(r, DUR_SECONDS(20));
    assert_int_equal(r->attempt_count, 0);
    assert_int_equal(last_decision(r)->kind, DECISION_WAITS_FOR_MEMBER);
    claim_delivered(&r->members_claim);
    peer_tells(r, 1, 0);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

static void what_is_over_meanwhile_needs_no_words_of_ours(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    r->position = 1;
    set_alert(r, 1, false);
    set_alert(r, 2, false);
    flush_to(r, 1);
    r->alert_count = 1;
    pass_in_steps(r, PEER_TIMEOUT - DUR_SECONDS(1));
    member_sends(r);
    pass_in_steps(r, DUR_SECONDS(20));
    assert_int_equal(r->attempt_count, 0);
    claim_end(&r->members_claim);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void who_gives_up_leaves_it_to_us(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    member_sends(r);
    flush_to(r, 1);
    claim_end(&r->members_claim);
    fake_env_advance(&r->fake, CLAIM_SPREAD);
    assert_int_equal(r->attempt_count, 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

// Neither for ever nor into the end of the flush: then it is told by both.
static void who_is_sending_is_not_waited_for_too_long(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    member_sends(r);
    mono_ns start = r->fake.mono;
    flush_to(r, 1);
    pass_in_steps(r, DUR_MINUTES(1));
    assert_int_equal(r->attempt_count, 1);
    dur_ns waited = r->attempts[0].at - start,
           last_call = r->group.group_interval - CLAIM_LAST_CALL;
    assert_in_range(waited, last_call, last_call + DUR_SECONDS(1));
    pipeline_flush_cancel(r->flush);
    claim_end(&r->members_claim);
    rig_free(r);
}

// What is said while others retry is said by one of them.
static void who_fails_twice_lets_others_try(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, true, "busy");
    pass_in_steps(r, DUR_SECONDS(2));
    assert_int_equal(r->members_claims.others.count, 1);
    fail_attempt(r, 1, true, "busy");
    fake_env_advance(&r->fake, CLAIM_SPREAD);
    assert_int_equal(r->members_claims.others.count, 0);
    member_sends(r);
    pass_in_steps(r, DUR_SECONDS(10));
    assert_int_equal(r->attempt_count, 2);
    claim_end(&r->members_claim);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->attempt_count, 3);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void of_two_that_begin_at_once_one_request_leaves(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, true, "busy");
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->attempt_count, 2);
    member_sends(r); // which has not failed yet
    assert_false(connect_attempt(r, 1));
    pass_in_steps(r, DUR_SECONDS(10));
    assert_int_equal(r->attempt_count, 2);
    claim_end(&r->members_claim);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_true(connect_attempt(r, 2));
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void fail_busy(struct rig *r, size_t attempt, dur_ns retry_after)
{
    struct notify_result busy = {.may_retry = true,
                                 .retry_after = retry_after,
                                 .failure = FAILURE_RATE_LIMITED,
                                 .err = ERR_INIT};
    err_set(&busy.err, ERR_NETWORK, "busy");
    finish(r, attempt, &busy);
}

static void a_busy_receiver_is_left_alone_for_as_long_as_it_wishes(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->group.group_interval = DUR_MINUTES(10);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_busy(r, 0, DUR_SECONDS(120));
    fake_env_advance(&r->fake, DUR_SECONDS(120) - 1);
    assert_int_equal(r->attempt_count, 1);
    fake_env_advance(&r->fake, 1);
    assert_int_equal(r->attempt_count, 2);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void its_wish_outlives_the_flush(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->group.group_interval = DUR_SECONDS(15);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_busy(r, 0, DUR_SECONDS(40));
    for (int i = 0; i < 2; i++) {
        fake_env_advance(&r->fake, DUR_SECONDS(15));
        flush_to(r, 1);
    }
    fake_env_advance(&r->fake, DUR_SECONDS(10) - 1);
    assert_int_equal(r->attempt_count, 1);
    fake_env_advance(&r->fake, 1);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    assert_int_equal(r->done_count, 3);
    assert_int_equal(r->counters.notifications, 2);
    assert_int_equal(r->counters.failed[FAILURE_RATE_LIMITED], 1);
    rig_free(r);
}

static void a_notification_that_is_too_large_is_halved(UNUSED void **state)
{
    struct rig *r = rig_new();
    for (uint64_t n = 1; n <= 4; n++)
        set_alert(r, n, false);
    peer_tells(r, 1, 0);
    flush_to(r, 1);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(r->attempts[i].alert_count, 4 >> i);
        finish(r, i, &(struct notify_result){.is_too_large = true, .err = ERR_INIT});
    }
    assert_int_equal(r->attempts[2].firing[0], 2);
    assert_done(r, false);
    rig_free(r);
}

static struct rig *rig_with_flush_of(uint64_t alert_count)
{
    struct rig *r = rig_new();
    for (uint64_t n = 1; n <= alert_count; n++)
        set_alert(r, n, false);
    flush_to(r, 1);
    return r;
}

// Waits for the next attempt, and checks what it sends.
static size_t expect_attempt(struct rig *r, size_t alert_count, bool is_plain)
{
    for (int i = 0; i < 600 && !r->attempts[r->attempt_count - 1].is_open; i++)
        fake_env_advance(&r->fake, DUR_MS(100));
    size_t last = r->attempt_count - 1;
    assert_true(r->attempts[last].is_open);
    assert_int_equal(r->attempts[last].alert_count, alert_count);
    assert_int_equal(r->attempts[last].is_plain, is_plain);
    assert_true(connect_attempt(r, last));
    return last;
}

static void reject(struct rig *r, size_t attempt, bool may_retry)
{
    finish(r, attempt, &(struct notify_result){.is_rejected = true, .may_retry = may_retry});
}

static void reject_size(struct rig *r, size_t attempt)
{
    finish(r, attempt, &(struct notify_result){.is_rejected = true, .is_too_large = true});
}

static void a_rate_limit_keeps_the_reduction_and_an_outage_ends_it(UNUSED void **state)
{
    struct rig *r = rig_with_flush_of(4);
    reject_size(r, expect_attempt(r, 4, false));
    fail_busy(r, expect_attempt(r, 2, false), DUR_SECONDS(1));
    fail_attempt(r, expect_attempt(r, 2, false), true, "unavailable");
    deliver(r, expect_attempt(r, 4, false));
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void a_peer_that_cannot_connect_hands_over_after_a_peer_timeout(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->has_member = true;
    set_alert(r, 1, false);
    flush_to(r, 1);
    pass_in_steps(r, PEER_TIMEOUT - DUR_MS(500));
    assert_int_equal(r->members_claims.others.count, 1);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->members_claims.others.count, 0);
    member_sends(r);
    assert_false(connect_attempt(r, 0));
    pipeline_flush_cancel(r->flush);
    claim_end(&r->members_claim);
    rig_free(r);
}

static void a_peer_whose_request_hung_is_waited_for_again_after_a_success(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->has_member = true;
    r->group.group_interval = DUR_MINUTES(5);
    set_alert(r, 1, false);
    flush_to(r, 1);
    assert_true(connect_attempt(r, 0));
    pass_in_steps(r, CLAIM_PATIENCE - DUR_MS(500));
    assert_int_equal(r->members_claims.others.count, 1);
    pass_in_steps(r, DUR_SECONDS(1));
    assert_int_equal(r->members_claims.others.count, 0);
    fail_attempt(r, 0, true, "reset");
    pass_in_steps(r, DUR_SECONDS(2) + CLAIM_LEASE);
    assert_int_equal(r->members_claims.others.count, 0);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    set_alert(r, 2, false);
    flush_to(r, 1);
    pass_in_steps(r, 2 * CLAIM_LEASE);
    assert_int_equal(r->members_claims.others.count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void nobody_tells_before_the_cluster_has_settled(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->is_settled = false;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(30));
    assert_int_equal(r->attempt_count, 0);
    struct list *node = list_take_first(&r->settle_waiters);
    struct waiter *w = list_item(node, struct waiter, node);
    r->is_settled = true;
    w->on_done(w->owner);
    fake_env_settle(&r->fake);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);

    r->is_settled = false;
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_MINUTES(1));
    assert_done(r, false);
    check_str(str_c(r->error),
              S("team/fake[0]: notify retry canceled after 0 attempts: context deadline exceeded"));
    rig_free(r);
}

// ---- muting ------------------------------------------------------------------------------------

static void muted_alerts_are_not_told_and_counted_once(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    set_alert(r, 2, false);
    r->silenced = 2;
    flush_to(r, 1);
    assert_int_equal(r->attempts[0].alert_count, 1);
    assert_int_equal(r->suppressed[SUPPRESSED_SILENCE], 1);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_int_equal(r->log[0].firing_count, 1);
    rig_free(r);
}

// Alerts 1 and 2 were told, 1 is muted, then something else is told; then 1 ends.
static void the_end_of_what_was_told_is_heard_although_muted(void **state)
{
    (void)state;
    for (int is_wanted = 0; is_wanted < 2; is_wanted++) {
        struct rig *r = rig_new();
        r->integrations[0].send_resolved_when_muted = is_wanted;
        set_alert(r, 1, false);
        set_alert(r, 2, false);
        flush_to(r, 1);
        deliver(r, 0);
        sync_log(r, 0, NULL);
        r->silenced = 1;
        set_alert(r, 3, false);
        flush_to(r, 1);
        deliver(r, 1);
        sync_log(r, 1, NULL);
        assert_int_equal(r->attempts[1].firing_count, 2);

        set_alert(r, 1, true);
        flush_to(r, 1);
        assert_int_equal(r->attempt_count, 2 + is_wanted);
        if (is_wanted) {
            const struct notify_attempt *a = &r->attempts[2];
            assert_int_equal(a->reason, NOTIFY_SOME_RESOLVED);
            assert_int_equal(a->resolved_count, 1);
            assert_int_equal(a->resolved[0], 1);
            deliver(r, 2);
            sync_log(r, 2, NULL);
            flush_to(r, 1); // once
            assert_int_equal(r->attempt_count, 3);
        }
        rig_free(r);
    }
}

static void an_end_is_not_owed_to_who_was_never_told(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->integrations[0].send_resolved_when_muted = true;
    set_alert(r, 1, false);
    r->silenced = 1;
    flush_to(r, 2);
    set_alert(r, 1, true);
    flush_to(r, 2);
    assert_int_equal(r->attempt_count, 0);
    assert_int_equal(r->done_count, 2);

    r->silenced = 0; // both are told
    set_alert(r, 1, false);
    flush_to(r, 2);
    deliver(r, 0);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    sync_log(r, 1, NULL);
    r->silenced = 1;
    set_alert(r, 1, true);
    flush_to(r, 2);
    assert_int_equal(r->attempt_count, 3);
    assert_ptr_equal(r->attempts[2].integration, &r->integrations[0]);
    assert_int_equal(r->attempts[2].reason, NOTIFY_ALL_RESOLVED);
    deliver(r, 2);
    sync_log(r, r->write_count - 1, NULL);
    rig_free(r);
}

static void a_silence_cancels_a_backlog_during_a_time_interval(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    set_alert(r, 1, true);
    r->silenced = 1;
    r->is_time_muted = true;
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    r->silenced = 0;
    r->is_time_muted = false;
    flush_to(r, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

static void a_silence_that_comes_during_the_wait_counts(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    r->silenced = 1;
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

// ---- failures ----------------------------------------------------------------------------------

static void failures_are_repeated_until_the_deadline(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    for (size_t i = 0; r->done_count == 0; i++) {
        assert_true(i < ATTEMPTS_MAX);
        if (r->attempt_count > i)
            fail_attempt(r, i, true, "busy");
        while (r->done_count == 0 && r->attempt_count == i + 1)
            fake_env_advance(&r->fake, DUR_MS(100));
    }
    assert_done(r, false);
    char want[128];
    snprintf(want, sizeof(want), "team/fake[0]: notify retry canceled after %zu attempts: busy",
             r->attempt_count);
    check_str(str_c(r->error), str_c(want));
    assert_true(r->attempt_count >= 5);
    assert_int_equal(r->counters.notifications, 1);
    assert_int_equal(r->counters.requests_failed, r->attempt_count);
    assert_int_equal(r->counters.failed[FAILURE_SERVER], 1);
    rig_free(r);
}

static void a_peer_that_succeeds_ends_the_retries(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, true, "busy");
    peer_tells(r, 1, 0);
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

static void an_attempt_under_way_is_not_disturbed_by_the_log(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    peer_tells(r, 1, 0);
    assert_int_equal(r->done_count, 0);
    fail_attempt(r, 0, true, "busy");
    fake_env_advance(&r->fake, DUR_SECONDS(2));
    assert_done(r, true);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

static void attempts_at_one_message_have_one_key(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, true, "the answer was lost");
    fake_env_advance(&r->fake, DUR_SECONDS(2));
    assert_int_equal(strlen(r->attempts[0].key), 32);
    assert_string_equal(r->attempts[0].key, r->attempts[1].key);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    fake_env_advance(&r->fake, DUR_HOURS(2));
    flush_to(r, 1);
    assert_int_equal(r->attempts[2].reason, NOTIFY_REPEAT);
    assert_string_not_equal(r->attempts[1].key, r->attempts[2].key);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void what_cannot_succeed_is_not_repeated(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fail_attempt(r, 0, false, "unexpected status code 404");
    assert_done(r, false);
    check_str(str_c(r->error), S("team/fake[0]: notify retry canceled due to unrecoverable error "
                                 "after 1 attempts: unexpected status code 404"));
    rig_free(r);
}

static void an_attempt_ends_with_the_flush(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_MINUTES(1));
    assert_done(r, false);
    assert_true(r->attempts[0].is_canceled);
    check_str(str_c(r->error), S("team/fake[0]: notify retry canceled after 1 attempts: context "
                                 "deadline exceeded"));
    assert_int_equal(r->counters.failed[FAILURE_DEADLINE], 1);
    rig_free(r);
}

// ---- answers that come late --------------------------------------------------------------------

#define SHORT_INTERVAL DUR_SECONDS(5) // its flushes have FLUSH_TIME_MIN

static void an_answer_may_come_after_the_deadline_of_the_flush(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->group.group_interval = SHORT_INTERVAL;
    set_alert(r, 1, false);
    flush_to(r, 1);
    assert_int_equal(r->attempts[0].deadline - r->fake.mono, DELIVERY_RESPONSE_TIME);
    fake_env_advance(&r->fake, FLUSH_TIME_MIN - 1);
    fake_env_advance(&r->fake, DUR_SECONDS(3));
    assert_int_equal(r->done_count, 0);
    deliver(r, 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    assert_int_equal(r->log[0].firing_count, 1);
    assert_int_equal(r->counters.requests_failed, 0);
    rig_free(r);
}

static void a_request_may_take_as_long_as_its_configuration_says(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->integrations[0].timeout = DUR_MINUTES(10);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_MINUTES(10));
    assert_false(r->attempts[0].is_canceled);
    fake_env_advance(&r->fake, DELIVERY_RESPONSE_TIME);
    assert_true(r->attempts[0].is_canceled);
    assert_done(r, false);
    rig_free(r);
}

static void after_the_deadline_nothing_is_tried_again(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->group.group_interval = SHORT_INTERVAL;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, FLUSH_TIME_MIN + 1);
    fail_attempt(r, 0, true, "unexpected status code 504");
    assert_done(r, false);
    check_str(str_c(r->error), S("team/fake[0]: notify retry canceled after 1 attempts: unexpected "
                                 "status code 504"));
    assert_int_equal(r->counters.failed[FAILURE_SERVER], 1);
    assert_int_equal(r->attempt_count, 1);
    rig_free(r);
}

// The next flush tells news to the others; it leaves them to be told to this one.
static void a_slow_integration_delays_no_other(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->group.group_interval = SHORT_INTERVAL;
    set_alert(r, 1, false);
    flush_to(r, 2);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    fake_env_advance(&r->fake, FLUSH_TIME_MIN);

    set_alert(r, 2, false);
    flush_to(r, 2);
    assert_int_equal(r->attempt_count, 3);
    assert_ptr_equal(r->attempts[2].integration, &r->integrations[1]);
    deliver(r, 2);
    sync_log(r, 1, NULL);
    assert_int_equal(r->done_count, 0);

    deliver(r, 0);
    sync_log(r, 2, NULL);
    assert_done(r, true);
    r->done_count = 0;
    assert_int_equal(r->attempt_count, 4);
    assert_ptr_equal(r->attempts[3].integration, &r->integrations[0]);
    assert_int_equal(r->attempts[3].firing_count, 2);
    deliver(r, 3);
    sync_log(r, 3, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void integrations_fail_each_for_itself(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    flush_to(r, 2);
    assert_int_equal(r->attempt_count, 2);
    fail_attempt(r, 0, false, "no");
    assert_int_equal(r->done_count, 0);
    fail_attempt(r, 1, false, "never");
    assert_done(r, false);
    check_str(str_c(r->error),
              S("team/fake[0]: notify retry canceled due to unrecoverable error after 1 attempts: "
                "no\nteam/fake[1]: notify retry canceled due to unrecoverable error after 1 "
                "attempts: never"));
    r->done_count = 0;

    flush_to(r, 2);
    deliver(r, 2);
    sync_log(r, 0, NULL);
    fail_attempt(r, 3, false, "no");
    assert_done(r, false);
    r->done_count = 0;
    flush_to(r, 2); // the first one has been told
    assert_int_equal(r->attempt_count, 5);
    assert_ptr_equal(r->attempts[4].integration, &r->integrations[1]);
    deliver(r, 4);
    sync_log(r, 1, NULL);
    assert_done(r, true);
    rig_free(r);
}

// The only outage there is; NULL: none.
static const struct outage *outage(const struct rig *r)
{
    size_t first = 0;
    assert_true(r->outages.items.count <= 1);
    return map_next(&r->outages.items, &first);
}

static void an_outage_lasts_until_all_have_been_told(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    time_ns began = r->fake.now;
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(3));
    fail_attempt(r, 0, true, "busy");
    fake_env_advance(&r->fake, DUR_SECONDS(2));
    fail_attempt(r, 1, true, "still busy");
    const struct outage *x = outage(r);
    check_str(str_c(x->receiver), S("team"));
    check_str(str_c(x->integration), S("fake[0]"));
    check_str(str_c(x->error), S("still busy"));
    assert_int_equal(x->since, began);
    assert_int_equal(x->waiting.count, 1);

    outages_delivered(&r->outages, &r->integrations[0], S("another group"));
    assert_ptr_equal(outage(r), x);
    fake_env_advance(&r->fake, DUR_SECONDS(3));
    deliver(r, 2);
    assert_null(outage(r));
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void a_receiver_without_an_answer_has_an_outage(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    time_ns began = r->fake.now;
    set_alert(r, 1, false);
    flush_to(r, 1);
    assert_null(outage(r));
    fake_env_advance(&r->fake, DUR_MINUTES(1));
    assert_done(r, false);
    assert_int_equal(outage(r)->since, began);
    assert_int_equal(outage(r)->waiting.count, 1);

    // What nobody wants to hear any more is not waited for; that says nothing about the receiver.
    r->alert_count = 0;
    flush_to(r, 1);
    assert_int_equal(outage(r)->waiting.count, 0);
    rig_free(r);
}

static void each_decision_can_be_asked_for(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    r->is_settled = false;
    r->position = 1;
    set_alert(r, 1, false);
    flush_to(r, 1);
    check_decided(r, DECISION_WAITS_FOR_CLUSTER, 1);
    r->is_settled = true;
    waiters_wake(&r->settle_waiters);
    fake_env_settle(&r->fake);
    check_decided(r, DECISION_WAITS_FOR_TURN, 1);
    fake_env_advance(&r->fake, PEER_TIMEOUT);
    fail_attempt(r, 0, true, "down");
    check_decided(r, DECISION_FAILED, 1);
    fake_env_advance(&r->fake, DUR_SECONDS(1));
    fail_attempt(r, 1, true, "down");
    check_decided(r, DECISION_FAILED, 2);
    fake_env_advance(&r->fake, DUR_SECONDS(2));
    deliver(r, 2);
    check_decided(r, DECISION_NOTIFIED, 1);
    sync_log(r, 0, NULL);
    r->is_settled = true;
    flush_to(r, 1);
    check_decided(r, DECISION_NOTHING_NEW, 1);
    r->silenced = 1;
    flush_to(r, 1);
    check_decided(r, DECISION_MUTED, 1);
    r->silenced = 0;
    r->position = 0;
    r->integrations[0].send_resolved = false;
    set_alert(r, 1, true);
    flush_to(r, 1);
    check_decided(r, DECISION_END_UNWANTED, 1);
    rig_free(r);
}

static void a_flush_can_be_canceled_at_any_point(void **state)
{
    (void)state;
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    r->flush = pipeline_flush_start(r->pipeline, &r->group, r->fake.now, on_flushed, r);
    pipeline_flush_cancel(r->flush); // before it began
    r->position = 1;
    flush_to(r, 1);
    pipeline_flush_cancel(r->flush); // waiting
    r->position = 0;
    flush_to(r, 1);
    pipeline_flush_cancel(r->flush); // attempting
    assert_true(r->attempts[0].is_canceled);
    flush_to(r, 1);
    deliver(r, 1);
    pipeline_flush_cancel(r->flush); // logging
    assert_true(r->writes[0].is_forgotten);
    assert_int_equal(r->done_count, 0);
    pipeline_flush_cancel(NULL);
    rig_free(r);
}

static void the_deadline_leaves_room_for_those_before_us(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->position = 2;
    r->group.group_interval = DUR_SECONDS(1);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, 2 * PEER_TIMEOUT);
    fail_busy(r, 0, DUR_HOURS(1));
    fake_env_advance(&r->fake, FLUSH_TIME_MIN - 1);
    assert_int_equal(r->done_count, 0);
    fake_env_advance(&r->fake, 1);
    assert_done(r, false);
    rig_free(r);
}

// ---- slots and memory --------------------------------------------------------------------------

#define OTHERS_COUNT (SLOTS_PER_INTEGRATION + SLOTS_RESERVE)

static void others_take_all_slots(struct rig *r, struct slot others[OTHERS_COUNT])
{
    for (size_t i = 0; i < OTHERS_COUNT; i++) {
        others[i] = (struct slot){.flow_key = i};
        assert_true(slot_take(&r->pipeline->slots, &others[i], &r->integrations[0]));
    }
}

static void others_release_slots(struct rig *r, struct slot others[OTHERS_COUNT])
{
    for (size_t i = 0; i < OTHERS_COUNT; i++)
        slot_release(&r->pipeline->slots, &others[i]);
    fake_env_settle(&r->fake);
}

static void a_queued_delivery_holds_nothing_and_outlasts_its_deadline(UNUSED void **state)
{
    struct rig *r = rig_new();
    struct slot others[OTHERS_COUNT];
    r->has_member = true;
    others_take_all_slots(r, others);
    set_alert(r, 1, false);
    flush_to(r, 1);
    fake_env_advance(&r->fake, DUR_MINUTES(10));
    assert_int_equal(pipeline_queued_count(r->pipeline), 1);
    assert_int_equal(r->attempt_count + r->claims.ours.count, 0);
    assert_int_equal(r->lists_open + r->done_count, 0);
    set_alert(r, 2, false);
    others_release_slots(r, others);
    assert_int_equal(r->attempts[0].firing_count, 2);
    deliver(r, 0);
    assert_int_equal(r->pipeline->slots.held[SLOT_FIRST], 0);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    rig_free(r);
}

static void a_peers_notification_ends_the_wait_for_a_slot(UNUSED void **state)
{
    struct rig *r = rig_new();
    struct slot others[OTHERS_COUNT];
    others_take_all_slots(r, others);
    set_alert(r, 1, false);
    flush_to(r, 1);
    peer_tells(r, 1, 0);
    assert_done(r, true);
    others_release_slots(r, others);
    assert_int_equal(r->attempt_count, 0);
    rig_free(r);
}

static void a_message_that_cannot_be_made_is_split_without_a_failure(UNUSED void **state)
{
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    set_alert(r, 2, false);
    flush_to(r, 1);
    finish(r, 0, &(struct notify_result){.is_too_large = true});
    for (size_t part = 0; part < 2; part++) {
        assert_int_equal(r->attempts[1 + part].alert_count, 1);
        deliver(r, 1 + part);
        sync_log(r, part, NULL);
    }
    assert_done(r, true);
    assert_int_equal(r->log[0].firing_count, 2);
    assert_int_equal(r->counters.requests_failed, 0);
    rig_free(r);
}

// A peer that still owes "firing" would take the entry for its own alert's resolved notification.
static void a_resolved_alert_that_is_left_out_is_not_logged(UNUSED void **state)
{
    struct rig *r = rig_new();
    set_alert(r, 1, false);
    set_alert(r, 2, true);
    flush_to(r, 1);
    finish(r, 0, &(struct notify_result){.is_too_large = true});
    assert_int_equal(r->attempts[1].alert_count, 1);
    deliver(r, 1);
    sync_log(r, 0, NULL);
    assert_done(r, true);
    assert_int_equal(r->log[0].resolved_count, 0);
    rig_free(r);
}

// The budget has room for the template data of one integration.
static struct rig *rig_with_large_group(struct test_budget *budget)
{
    struct rig *r = rig_new();
    r->fake.env.budget = test_budget_init(budget, 2200 << 10);
    for (uint64_t n = 1; n <= 2000; n++)
        set_alert(r, n, false);
    return r;
}

static void a_large_notification_waits_for_another_to_end(UNUSED void **state)
{
    struct test_budget budget;
    struct rig *r = rig_with_large_group(&budget);
    flush_to(r, 2);
    assert_int_equal(r->attempt_count, 1);
    assert_int_equal(r->lists_open, 1);
    deliver(r, 0);
    fake_env_advance(&r->fake, DUR_MS(100));
    assert_int_equal(r->attempts[0].alert_count + r->attempts[1].alert_count, 2 * 2000);
    pipeline_flush_cancel(r->flush);
    assert_int_equal(budget.budget.reserved, 0);
    rig_free(r);
}

static void a_hanging_large_notification_delays_another_by_seconds(UNUSED void **state)
{
    struct test_budget budget;
    struct rig *r = rig_with_large_group(&budget);
    flush_to(r, 2);
    fake_env_advance(&r->fake, DUR_SECONDS(4));
    assert_int_equal(r->attempt_count, 2);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void without_any_memory_all_alerts_are_sent_in_parts(UNUSED void **state)
{
    struct test_budget budget;
    struct rig *r = rig_with_large_group(&budget);
    size_t part = 0;
    test_budget_use(&budget, 100);
    for (flush_to(r, 1); r->flush; part++) {
        deliver(r, part);
        sync_log(r, part, NULL);
    }
    assert_true(part > 1);
    assert_int_equal(r->log[0].firing_count, 2000);
    assert_done(r, true);
    rig_free(r);
}

static void a_muted_alert_keeps_the_status_if_its_resolution_will_be_sent(UNUSED void **state)
{
    for (int will_be_sent = 0; will_be_sent < 2; will_be_sent++) {
        struct rig *r = rig_with_flush_of(2);
        r->integrations[0].send_resolved_when_muted = will_be_sent;
        deliver(r, 0);
        sync_log(r, 0, NULL);
        r->silenced = 1;
        set_alert(r, 2, true);
        flush_to(r, 1);
        assert_int_equal(r->attempts[1].firing_count, 0);
        assert_int_equal(r->attempts[1].is_firing, will_be_sent);
        pipeline_flush_cancel(r->flush);
        rig_free(r);
    }
}

static void muted_resolutions_wait_for_the_last_muted_alert(UNUSED void **state)
{
    struct rig *r = rig_with_flush_of(2);
    r->integrations[0].send_resolved_when_muted = true;
    deliver(r, 0);
    sync_log(r, 0, NULL);
    r->is_time_muted = true;
    for (uint64_t n = 1; n <= 2; n++) {
        set_alert(r, n, true);
        flush_to(r, 1);
        assert_int_equal(r->attempt_count, n);
    }
    assert_int_equal(r->attempts[1].resolved_count, 2);
    assert_false(r->attempts[1].is_firing);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

// ---- shortened notifications -------------------------------------------------------------------

static void next_flush(struct rig *r)
{
    assert_null(r->flush);
    fake_env_advance(&r->fake, r->group.group_interval);
    flush_to(r, 1);
}

static const struct notify_attempt *accept_next(struct rig *r, size_t alert_count, bool is_plain)
{
    size_t attempt = expect_attempt(r, alert_count, is_plain);
    deliver(r, attempt);
    sync_log(r, r->write_count - 1, NULL);
    return &r->attempts[attempt];
}

static void expect_nothing_owed(struct rig *r)
{
    next_flush(r);
    assert_null(r->flush);
    rig_free(r);
}

static struct rig *rig_for_people(uint64_t alert_count)
{
    struct rig *r = rig_with_flush_of(alert_count);
    r->shape.takes_parts = false;
    return r;
}

static void people_get_one_shorter_message(UNUSED void **state)
{
    struct rig *r = rig_for_people(5);
    reject_size(r, expect_attempt(r, 5, false));
    accept_next(r, 3, false);
    expect_nothing_owed(r);
}

static void people_get_a_minimal_message_after_two_rejections(UNUSED void **state)
{
    struct rig *r = rig_for_people(4);
    for (int i = 0; i < 2; i++)
        reject(r, expect_attempt(r, 4, false), false);
    assert_true(accept_next(r, 1, true)->at - r->attempts[0].at < DUR_SECONDS(1));
    assert_string_not_equal(r->attempts[0].key, r->attempts[2].key);
    next_flush(r);
    reject(r, expect_attempt(r, 4, false), false);
    next_flush(r);
    accept_next(r, 4, false);
    expect_nothing_owed(r);
}

static void a_possible_outage_is_reduced_once_and_ends_with_a_whole_one(UNUSED void **state)
{
    struct rig *r = rig_for_people(4);
    for (int i = 0; i < 9; i++)
        reject(r, expect_attempt(r, i == 5 ? 1 : 4, i == 5), true);
    accept_next(r, 4, false);
    expect_nothing_owed(r);
}

static void a_slow_rejection_is_reduced_before_the_deadline(UNUSED void **state)
{
    struct rig *r = rig_for_people(2);
    expect_attempt(r, 2, false);
    fake_env_advance(&r->fake, r->group.group_interval - DUR_MS(100));
    reject(r, 0, true);
    accept_next(r, 1, true);
    rig_free(r);
}

static void
a_webhook_gets_a_minimal_message_after_a_flush_and_is_owed_the_whole(UNUSED void **state)
{
    struct rig *r = rig_with_flush_of(4);
    accept_next(r, 4, false);
    set_alert(r, 4, true);
    for (int i = 0; i < 2; i++) {
        next_flush(r);
        reject(r, expect_attempt(r, 4, false), false);
    }
    assert_int_equal(accept_next(r, 2, true)->firing_count, 1);
    next_flush(r);
    reject(r, expect_attempt(r, 3, false), false);
    next_flush(r);
    accept_next(r, 3, false);
    expect_nothing_owed(r);
}

static void failed_minimal_messages_become_rare_until_an_alert_is_new(UNUSED void **state)
{
    static const uint64_t LISTED[] = {0, 1, 2, 0, 0, 0, 3, 0, 0, 0, 0, 0}; // by flush; 0: none
    struct rig *r = rig_with_flush_of(4);
    for (size_t i = 0; i < ARRAY_LEN(LISTED); i++) {
        reject(r, expect_attempt(r, 4, false), false);
        if (LISTED[i]) {
            size_t attempt = expect_attempt(r, 1, true);
            assert_int_equal(r->attempts[attempt].firing[0], LISTED[i]);
            reject(r, attempt, false);
        }
        if (i + 1 == ARRAY_LEN(LISTED))
            set_alert(r, 5, false);
        next_flush(r);
    }
    reject(r, expect_attempt(r, 5, false), false);
    assert_int_equal(accept_next(r, 1, true)->firing[0], 5);
    rig_free(r);
}

static void a_rejected_backlog_holds_back_no_page_and_stays_owed(UNUSED void **state)
{
    struct rig *r = rig_with_flush_of(1);
    reject(r, expect_attempt(r, 1, false), false);
    for (uint64_t n = 1; n <= 3; n++)
        set_alert(r, n, n == 1);
    next_flush(r);
    reject(r, expect_attempt(r, 3, false), false);
    assert_int_equal(accept_next(r, 2, false)->firing[0], 2);
    next_flush(r);
    assert_int_equal(accept_next(r, 3, false)->firing_count, 3);
    rig_free(r);
}

static void a_backlog_fires_in_parts_and_resolves_at_the_next_flush(UNUSED void **state)
{
    struct rig *r = rig_with_flush_of(4);
    fail_attempt(r, 0, false, "down");
    for (uint64_t n = 1; n <= 4; n++)
        set_alert(r, n, true);
    for (size_t resolved = 0; resolved <= 2; resolved += 2) {
        next_flush(r);
        reject_size(r, expect_attempt(r, 4, false));
        for (int part = 0; part < 2; part++)
            assert_int_equal(accept_next(r, 2, false)->resolved_count, resolved);
    }
    expect_nothing_owed(r);
}

static void max_alerts_resolves_what_it_has_listed_beside_a_firing_alert(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->shape.alerts_max = 2;
    for (uint64_t n = 1; n <= 9; n++)
        set_alert(r, n, false);
    flush_to(r, 1);
    accept_next(r, 2, false);
    for (uint64_t n = 1; n <= 8; n++)
        set_alert(r, n, true);
    next_flush(r);
    for (uint64_t n = 1; n <= 2; n++) {
        const struct notify_attempt *a = accept_next(r, 2, false);
        assert_true(a->resolved[0] == n && a->firing[0] == 9);
    }
    expect_nothing_owed(r);
}

static void a_rejected_backlog_pages_once_and_its_incident_closes(UNUSED void **state)
{
    struct rig *r = rig_with_flush_of(4);
    reject(r, expect_attempt(r, 4, false), false);
    for (uint64_t n = 1; n <= 4; n++)
        set_alert(r, n, true);
    for (int i = 0; i < 4; i++) {
        next_flush(r);
        reject(r, expect_attempt(r, i < 2 ? 4 : 3, false), false);
        if (i < 2)
            assert_int_equal(accept_next(r, 1, i == 0)->is_firing, i == 0);
    }
    assert_null(r->flush);
    rig_free(r);
}

static void only_a_second_minimal_message_settles_resolutions(UNUSED void **state)
{
    struct rig *r = rig_for_people(4);
    accept_next(r, 4, false);
    for (uint64_t n = 1; n <= 4; n++)
        set_alert(r, n, true);
    next_flush(r);
    for (int i = 0; i < 2; i++)
        reject(r, expect_attempt(r, 4, false), false);
    accept_next(r, 1, true);
    next_flush(r);
    reject(r, expect_attempt(r, 3, false), false);
    accept_next(r, 1, true);
    expect_nothing_owed(r);
}

static void a_firing_alert_follows_a_resolution_that_left_no_room(UNUSED void **state)
{
    struct rig *r = rig_with_flush_of(2);
    accept_next(r, 2, false);
    r->shape.alerts_max = 1;
    set_alert(r, 1, true);
    for (size_t firing = 0; firing <= 1; firing++) {
        next_flush(r);
        assert_int_equal(accept_next(r, 1, false)->firing_count, firing);
    }
    expect_nothing_owed(r);
}

static void the_whole_resolution_follows_a_minimal_one(UNUSED void **state)
{
    struct rig *r = rig_with_flush_of(4);
    accept_next(r, 4, false);
    for (uint64_t n = 1; n <= 4; n++)
        set_alert(r, n, true);
    for (int i = 0; i < 2; i++) {
        next_flush(r);
        reject(r, expect_attempt(r, 4, false), false);
    }
    accept_next(r, 1, true);
    next_flush(r);
    accept_next(r, 4, false);
    expect_nothing_owed(r);
}

int test_pipeline(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(told_logged_and_done_once_it_is_on_the_disk),
        cmocka_unit_test(a_log_that_cannot_be_written_fails_the_flush),
        cmocka_unit_test(unwanted_ends_are_logged_without_a_message),
        cmocka_unit_test(route_labels_can_be_read_until_the_attempt_has_ended),
        cmocka_unit_test(ends_that_were_told_stay_in_the_log),
        cmocka_unit_test(memos_come_back_except_for_a_first_message),
        cmocka_unit_test(many_alerts_are_muted_in_slices),
        cmocka_unit_test(each_peer_waits_for_those_before_it),
        cmocka_unit_test(who_is_behind_the_dead_moves_up),
        cmocka_unit_test(no_change_of_members_makes_a_turn_later),
        cmocka_unit_test(who_comes_back_in_time_keeps_its_turn),
        cmocka_unit_test(who_may_not_hear_others_hesitates),
        cmocka_unit_test(nothing_to_tell_needs_no_turn),
        cmocka_unit_test(what_a_peer_tells_ends_the_wait),
        cmocka_unit_test(news_that_comes_during_the_wait_has_to_wait),
        cmocka_unit_test(a_message_shows_the_present),
        cmocka_unit_test(an_alert_that_resolves_during_the_wait_is_notified_as_both),
        cmocka_unit_test(a_record_that_goes_again_gives_nobody_an_earlier_turn),
        cmocka_unit_test(those_in_front_are_asked_before_our_turn),
        cmocka_unit_test(asking_ends_before_the_turn_of_an_upstream_member),
        cmocka_unit_test(what_a_peer_has_told_while_we_connected_does_not_leave),
        cmocka_unit_test(after_a_pause_others_are_heard_before_anything_leaves),
        cmocka_unit_test(who_is_paused_again_and_again_tells_all_the_same),
        cmocka_unit_test(old_news_of_an_upstream_member_are_corrected_in_our_turn),
        cmocka_unit_test(who_has_to_end_does_not_begin_again_after_a_pause),
        cmocka_unit_test(who_is_sending_is_waited_for),
        cmocka_unit_test(what_is_over_meanwhile_needs_no_words_of_ours),
        cmocka_unit_test(who_gives_up_leaves_it_to_us),
        cmocka_unit_test(who_is_sending_is_not_waited_for_too_long),
        cmocka_unit_test(who_fails_twice_lets_others_try),
        cmocka_unit_test(of_two_that_begin_at_once_one_request_leaves),
        cmocka_unit_test(a_busy_receiver_is_left_alone_for_as_long_as_it_wishes),
        cmocka_unit_test(its_wish_outlives_the_flush),
        cmocka_unit_test(a_notification_that_is_too_large_is_halved),
        cmocka_unit_test(a_rate_limit_keeps_the_reduction_and_an_outage_ends_it),
        cmocka_unit_test(a_resolved_alert_that_is_left_out_is_not_logged),
        cmocka_unit_test(a_peer_that_cannot_connect_hands_over_after_a_peer_timeout),
        cmocka_unit_test(a_peer_whose_request_hung_is_waited_for_again_after_a_success),
        cmocka_unit_test(nobody_tells_before_the_cluster_has_settled),
        cmocka_unit_test(muted_alerts_are_not_told_and_counted_once),
        cmocka_unit_test(the_end_of_what_was_told_is_heard_although_muted),
        cmocka_unit_test(an_end_is_not_owed_to_who_was_never_told),
        cmocka_unit_test(a_silence_cancels_a_backlog_during_a_time_interval),
        cmocka_unit_test(a_silence_that_comes_during_the_wait_counts),
        cmocka_unit_test(failures_are_repeated_until_the_deadline),
        cmocka_unit_test(a_peer_that_succeeds_ends_the_retries),
        cmocka_unit_test(an_attempt_under_way_is_not_disturbed_by_the_log),
        cmocka_unit_test(attempts_at_one_message_have_one_key),
        cmocka_unit_test(what_cannot_succeed_is_not_repeated),
        cmocka_unit_test(an_attempt_ends_with_the_flush),
        cmocka_unit_test(an_answer_may_come_after_the_deadline_of_the_flush),
        cmocka_unit_test(a_request_may_take_as_long_as_its_configuration_says),
        cmocka_unit_test(after_the_deadline_nothing_is_tried_again),
        cmocka_unit_test(a_slow_integration_delays_no_other),
        cmocka_unit_test(integrations_fail_each_for_itself),
        cmocka_unit_test(an_outage_lasts_until_all_have_been_told),
        cmocka_unit_test(a_receiver_without_an_answer_has_an_outage),
        cmocka_unit_test(each_decision_can_be_asked_for),
        cmocka_unit_test(a_flush_can_be_canceled_at_any_point),
        cmocka_unit_test(the_deadline_leaves_room_for_those_before_us),
        cmocka_unit_test(a_queued_delivery_holds_nothing_and_outlasts_its_deadline),
        cmocka_unit_test(a_peers_notification_ends_the_wait_for_a_slot),
        cmocka_unit_test(a_message_that_cannot_be_made_is_split_without_a_failure),
        cmocka_unit_test(a_large_notification_waits_for_another_to_end),
        cmocka_unit_test(a_hanging_large_notification_delays_another_by_seconds),
        cmocka_unit_test(without_any_memory_all_alerts_are_sent_in_parts),
        cmocka_unit_test(a_muted_alert_keeps_the_status_if_its_resolution_will_be_sent),
        cmocka_unit_test(muted_resolutions_wait_for_the_last_muted_alert),
        cmocka_unit_test(people_get_one_shorter_message),
        cmocka_unit_test(people_get_a_minimal_message_after_two_rejections),
        cmocka_unit_test(a_possible_outage_is_reduced_once_and_ends_with_a_whole_one),
        cmocka_unit_test(a_slow_rejection_is_reduced_before_the_deadline),
        cmocka_unit_test(a_webhook_gets_a_minimal_message_after_a_flush_and_is_owed_the_whole),
        cmocka_unit_test(failed_minimal_messages_become_rare_until_an_alert_is_new),
        cmocka_unit_test(a_rejected_backlog_holds_back_no_page_and_stays_owed),
        cmocka_unit_test(a_backlog_fires_in_parts_and_resolves_at_the_next_flush),
        cmocka_unit_test(max_alerts_resolves_what_it_has_listed_beside_a_firing_alert),
        cmocka_unit_test(a_rejected_backlog_pages_once_and_its_incident_closes),
        cmocka_unit_test(only_a_second_minimal_message_settles_resolutions),
        cmocka_unit_test(a_firing_alert_follows_a_resolution_that_left_no_room),
        cmocka_unit_test(the_whole_resolution_follows_a_minimal_one),
    };
    return run_group("pipeline", tests);
}
