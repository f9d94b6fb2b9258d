// SPDX-License-Identifier: Apache-2.0
// The kinds of world. Each has a script that injects its faults and records them in the history.
#include "tests/sim/alertmanager/run.h"

#define EVERY UINT32_MAX // peer or destination

static struct fault *begin(struct run *run, enum fault_kind kind, unsigned peers)
{
    assert(run->history.fault_count < HISTORY_FAULTS_MAX);
    struct fault *f = &run->history.faults[run->history.fault_count++];
    *f = (struct fault){.kind = kind,
                        .peers = peers,
                        .destinations = EVERY,
                        .period = {sim_now(run->world), FOREVER}};
    return f;
}

static void end(struct run *run, struct fault *f)
{
    f->period.until = sim_now(run->world);
}

static void pass_time(struct run *run, dur_ns min, dur_ns max)
{
    sim_run(run->world, draw_duration(&run->rand, min, max));
}

static void await_any_moment(struct run *run)
{
    run_until(run, draw_duration(&run->rand, run->plan.busy.from, run->plan.busy.until));
}

static bool has_time_left(const struct run *run)
{
    return sim_now(run->world) < run->plan.busy.until &&
           run->history.fault_count < HISTORY_FAULTS_MAX;
}

static struct run_peer *draw_peer(struct run *run)
{
    return &run->peers[rand_below(&run->rand, run->plan.peer_count)];
}

static void for_peers(struct run *run, unsigned peers, void (*act)(struct run_peer *p))
{
    for (size_t i = 0; i < run->plan.peer_count; i++) {
        if (mask_has(peers, i))
            act(&run->peers[i]);
    }
}

// ---- the network -------------------------------------------------------------------------------

static const struct sim_link_options CUT = {.is_cut = true};

static void set_links(struct run *run, unsigned from, unsigned to,
                      const struct sim_link_options *link)
{
    for (size_t i = 0; i < run->plan.peer_count; i++) {
        for (size_t j = 0; j < run->plan.peer_count; j++) {
            if (i != j && mask_has(from, i) && mask_has(to, j))
                sim_link_set(run->peers[i].machine, run->peers[j].machine, link);
        }
    }
}

static void lose_datagrams(struct run *run)
{
    begin(run, FAULT_BAD_LINKS, EVERY);
    set_links(run, EVERY, EVERY, &(struct sim_link_options){.loss_percent = 20});
}

static void garble_datagrams(struct run *run)
{
    static const struct sim_link_options GARBLED = {
        .duplicate_percent = 30, .latency_min = DUR_MS(1), .latency_max = DUR_MS(120)};
    begin(run, FAULT_BAD_LINKS, EVERY);
    set_links(run, EVERY, EVERY, &GARBLED);
}

static void heal_later(struct run *run, struct fault *f)
{
    pass_time(run, DUR_SECONDS(10), 5 * run->plan.pace);
    sim_heal(run->world);
    end(run, f);
}

static void partition(struct run *run)
{
    unsigned side = draw_count(&run->rand, 1, (1U << run->plan.peer_count) - 2);
    await_any_moment(run);
    set_links(run, side, ~side, &CUT);
    set_links(run, ~side, side, &CUT);
    heal_later(run, begin(run, FAULT_PARTITION, side));
}

// One peer loses its peers, its senders and its destinations together.
static void isolate(struct run *run)
{
    struct run_peer *p = draw_peer(run);
    unsigned side = 1U << p->index;
    await_any_moment(run);
    set_links(run, side, ~side, &CUT);
    set_links(run, ~side, side, &CUT);
    sim_link_set(p->machine, run->receiver, &CUT);
    struct fault *split = begin(run, FAULT_PARTITION, side),
                 *silent = begin(run, FAULT_NO_CONNECTION, side);
    p->is_isolated = true;
    pass_time(run, 0, 3 * run->plan.lifetime);
    heal_later(run, split);
    end(run, silent);
    p->is_isolated = false;
}

static void cut_one_way(struct run *run)
{
    size_t count = run->plan.peer_count, from = draw_peer(run)->index;
    size_t to = (from + draw_count(&run->rand, 1, count - 1)) % count;
    await_any_moment(run);
    set_links(run, 1U << from, 1U << to, &CUT);
    heal_later(run, begin(run, FAULT_PARTITION, 1U << from));
}

// ---- the destinations --------------------------------------------------------------------------

static struct fault *begin_rejecting(struct run *run)
{
    await_any_moment(run);
    struct fault *f = begin(run, FAULT_REJECTING, EVERY);
    f->response = run->plan.has_retry_after ? GOT_429 : GOT_503;
    if (draw_chance(&run->rand, 50))
        f->destinations = (unsigned)rand_u64(&run->rand);
    return f;
}

static void reject_requests(struct run *run)
{
    struct fault *f = begin_rejecting(run);
    pass_time(run, DUR_SECONDS(1), run->plan.pace * (draw_chance(&run->rand, 70) ? 3 : 8));
    end(run, f);
}

void run_add_outage(struct run *run)
{
    const struct plan_outage *o = &run->plan.outage;
    struct fault *f = begin(run, FAULT_REJECTING, EVERY);
    f->destinations = o->destinations;
    f->period = o->period;
    f->response = o->status == 400 ? GOT_400 : o->status == 500 ? GOT_500 : GOT_503;
}

static void hang_requests(struct run *run)
{
    await_any_moment(run);
    const struct notification *last = run->history.last; // its peer is likely to send the next one
    struct run_peer *p = &run->peers[last ? last->peer : 0];
    bool connects = draw_chance(&run->rand, 50);
    if (!connects)
        sim_link_set(p->machine, run->receiver, &CUT);
    heal_later(run, begin(run, connects ? FAULT_NO_RESPONSE : FAULT_NO_CONNECTION, 1U << p->index));
}

// ---- the processes -----------------------------------------------------------------------------

static void restart(struct run *run, enum fault_kind how, unsigned peers, dur_ns downtime_max)
{
    struct fault *f = begin(run, how, peers);
    for_peers(run, peers, how == FAULT_KILLED ? run_peer_kill : run_peer_stop);
    pass_time(run, DUR_MS(100), downtime_max);
    for_peers(run, peers, run_peer_restart);
    end(run, f);
}

static void await_first_flush(struct run *run)
{
    const struct plan *p = &run->plan;
    const struct plan_alert *a = &p->alerts[rand_below(&run->rand, p->alert_count)];
    const struct setup *s = &p->versions[0].setup;
    size_t route = (size_t)__builtin_ctz(setup_routes_of(s, &a->labels));
    run_until(run, a->episodes[0].firing.from + s->routes[route].group_wait);
}

static bool is_request_arriving(void *owner)
{
    const struct run *run = owner;
    return run->history.last && run->history.last->at == sim_now(run->world);
}

// Runs up to a random step of a notification, and returns the peer that sends it.
static size_t await_notification_step(struct run *run)
{
    enum { FLUSHING, SENT, ANSWERED, LOGGING, GOSSIPING };
    static const dur_ns DURATIONS[] = {
        [FLUSHING] = DUR_MS(60), [SENT] = DUR_US(200),      [ANSWERED] = DUR_MS(2),
        [LOGGING] = DUR_MS(8),   [GOSSIPING] = DUR_MS(400),
    };
    size_t step = rand_below(&run->rand, ARRAY_LEN(DURATIONS)), peer = 0;
    if (step == FLUSHING) {
        await_first_flush(run);
    } else {
        await_any_moment(run);
        if (sim_run_until(run->world, is_request_arriving, run, 4 * run->plan.pace)) {
            peer = run->history.last->peer;
            if (step != SENT)
                run_until(run, run->history.last->answered_at);
        }
    }
    pass_time(run, 0, DURATIONS[step]);
    return peer;
}

static void crash(struct run *run)
{
    unsigned victims = 1U << await_notification_step(run);
    if (draw_chance(&run->rand, 50))
        victims = draw_chance(&run->rand, 50) ? EVERY : 1U << draw_peer(run)->index;
    bool outlasts_alerts = run->plan.peer_count == 1 && draw_chance(&run->rand, 30);
    restart(run, FAULT_KILLED, victims, outlasts_alerts ? DUR_MINUTES(6) : DUR_MINUTES(1));
}

static void restart_in_turn(struct run *run)
{
    size_t count = run->plan.peer_count > 1 ? run->plan.peer_count : draw_count(&run->rand, 1, 3);
    await_any_moment(run);
    for (size_t i = 0; i < count; i++) {
        restart(run, FAULT_STOPPED, 1U << (i % run->plan.peer_count), DUR_SECONDS(20));
        pass_time(run, DUR_SECONDS(20), DUR_SECONDS(90));
    }
}

// The peer restores an inhibiting alert that no sender will confirm.
static void restart_around_expiry(struct run *run)
{
    const struct plan *p = &run->plan;
    mono_ns expiry = p->busy.until;
    for (const struct plan_alert *a = p->alerts; a < p->alerts + p->alert_count; a++) {
        if (a->episodes[0].expires && a->labels.values[SEVERITY] == CRITICAL)
            expiry = MIN(expiry, a->episodes[0].firing.until);
    }
    run_until(run, expiry + draw_duration(&run->rand, -DUR_SECONDS(20), p->pace));
    restart(run, draw_chance(&run->rand, 50) ? FAULT_KILLED : FAULT_STOPPED, EVERY,
            DUR_SECONDS(40));
}

static void restart_with_backlog(struct run *run)
{
    struct fault *f = begin_rejecting(run);
    enum fault_kind how = draw_chance(&run->rand, 50) ? FAULT_KILLED : FAULT_STOPPED;
    pass_time(run, run->plan.pace, 4 * run->plan.pace);
    restart(run, how, 1U << draw_peer(run)->index, DUR_SECONDS(20));
    pass_time(run, 0, run->plan.pace);
    end(run, f);
}

static void pause_peers(struct run *run)
{
    for (run_until(run, run->plan.busy.from); has_time_left(run);) {
        struct run_peer *p = draw_peer(run);
        pass_time(run, DUR_SECONDS(10), 3 * run->plan.pace);
        struct fault *f = begin(run, FAULT_PAUSED, 1U << p->index);
        run_peer_pause(p, draw_duration(&run->rand, 0, DUR_SECONDS(40)));
        end(run, f);
    }
}

// The sender fails over to another peer, or dies with its own.
static void kill_holder(struct run *run)
{
    const struct plan *p = &run->plan;
    mono_ns all_started = 0;
    for (size_t i = 0; i < p->alert_count; i++)
        all_started = MAX(all_started, p->alerts[i].episodes[0].firing.from);
    run_until(run, all_started + DUR_MS(60)); // the post is on its way
    pass_time(run, 0, draw_chance(&run->rand, 60) ? DUR_SECONDS(3) : 3 * p->pace);
    struct run_peer *holder = &run->peers[run->sender.turn];
    struct fault *f = begin(run, FAULT_KILLED, 1U << holder->index);
    run_peer_kill(holder);
    if (draw_chance(&run->rand, 50))
        run_stop_sender(run);
    if (draw_chance(&run->rand, 50))
        return;
    pass_time(run, p->pace, 2 * p->pace + p->lifetime);
    run_peer_restart(holder);
    end(run, f);
}

static void disable_claims(struct run *run)
{
    struct run_peer *p = draw_peer(run);
    begin(run, FAULT_NO_CLAIMS, 1U << p->index);
    run_peer_disable_claims(p);
}

static void restart_unnamed(struct run *run)
{
    unsigned last = 1U << (run->plan.peer_count - 1);
    begin(run, FAULT_UNNAMED, last);
    await_any_moment(run);
    restart(run, FAULT_STOPPED, last, DUR_MINUTES(1));
}

static void enter_safe_mode(struct run *run)
{
    struct run_peer *p = draw_peer(run);
    await_any_moment(run);
    struct fault *f = begin(run, FAULT_SAFE_MODE, 1U << p->index);
    p->is_in_safe_mode = true;
    restart(run, FAULT_KILLED, f->peers, DUR_SECONDS(20));
    pass_time(run, DUR_SECONDS(20), 6 * run->plan.pace);
    p->is_in_safe_mode = false;
    restart(run, FAULT_STOPPED, f->peers, DUR_SECONDS(20));
    end(run, f);
}

// ---- the machines ------------------------------------------------------------------------------

static void hang_disk(struct run_peer *p)
{
    sim_disk_set(p->machine, &(struct sim_disk_options){.is_hanging = true});
}

static void repair_disk(struct run_peer *p)
{
    sim_disk_set(p->machine, NULL);
}

// The kill at the end shows whether the disks got what happened while they hung.
static void hang_disks(struct run *run)
{
    unsigned peers = draw_chance(&run->rand, 50) ? EVERY : 1U << draw_peer(run)->index;
    await_any_moment(run);
    struct fault *f = begin(run, FAULT_DISK_HANGS, peers);
    for_peers(run, peers, hang_disk);
    pass_time(run, DUR_SECONDS(1), 6 * run->plan.pace);
    for_peers(run, peers, repair_disk);
    end(run, f);
    pass_time(run, DUR_SECONDS(20), DUR_SECONDS(40));
    restart(run, FAULT_KILLED, peers, DUR_SECONDS(20));
}

static void restart_with_disk(struct run *run, struct run_peer *p, enum fault_disk disk)
{
    bool is_killed = draw_chance(&run->rand, 50);
    struct fault *f = begin(run, is_killed ? FAULT_KILLED : FAULT_STOPPED, 1U << p->index);
    f->disk = disk;
    (is_killed ? run_peer_kill : run_peer_stop)(p);
    run_peer_replace_disk(p);
    pass_time(run, DUR_MS(100), DUR_SECONDS(20));
    run_peer_restart(p);
    end(run, f);
}

static void replace_disks(struct run *run)
{
    size_t count = run->plan.peer_count, first = draw_peer(run)->index;
    await_any_moment(run);
    for (size_t left = draw_count(&run->rand, 1, count); left > 0; left--) {
        restart_with_disk(run, &run->peers[(first + left) % count], EMPTY_DISK);
        pass_time(run, DUR_SECONDS(20), DUR_SECONDS(40));
    }
}

static void restore_backup(struct run *run)
{
    struct run_peer *p = draw_peer(run);
    await_any_moment(run);
    run_peer_back_up(p);
    pass_time(run, DUR_SECONDS(10), 6 * run->plan.pace);
    restart_with_disk(run, p, OLD_DISK);
}

static void set_clock_wrong(struct run *run)
{
    struct run_peer *p = draw_peer(run);
    bool is_ahead = draw_chance(&run->rand, 60);
    if (draw_chance(&run->rand, 50) && (is_ahead || !plan_has(&run->plan, WITH_VMALERT)))
        await_any_moment(run);
    begin(run, is_ahead ? FAULT_CLOCK_AHEAD : FAULT_CLOCK_BEHIND, 1U << p->index);
    sim_clock_jump(p->machine, is_ahead ? run->plan.clock_error : -run->plan.clock_error);
    p->has_wrong_clock = true;
}

static void jump_clocks(struct run *run)
{
    dur_ns errors[PLAN_PEERS_MAX] = {0}, error_max = run->plan.kind->clock_error_max;
    for (run_until(run, run->plan.busy.from); has_time_left(run);) {
        struct run_peer *p = draw_peer(run);
        dur_ns error = draw_duration(&run->rand, -error_max, error_max);
        begin(run, FAULT_CLOCK_JUMPS, 1U << p->index);
        sim_clock_jump(p->machine, error - errors[p->index]);
        errors[p->index] = error;
        pass_time(run, DUR_SECONDS(10), 3 * run->plan.pace);
    }
}

// ---- the kinds ---------------------------------------------------------------------------------

#define ISOLATED_ONE_IN     37  // a prime, so that it takes as many seeds from each of the others
#define UNREPLICATED_ONE_IN 101 // for each of two kinds
#define EVEN_KINDS          17  // the first ones; the others need replication

static const struct world_kind KINDS[] = {
    {"healthy", NULL, 9, .cluster_percent = 30},
    {"failing", reject_requests, 5, .cluster_percent = 30},
    {"slow", NULL, 2, .cluster_percent = 50, .response_time_max = DUR_SECONDS(59)},
    {"hanging-requests", hang_requests, 2, .cluster_percent = 80},
    {"crash", crash, 5, .cluster_percent = 60, .interrupts_peers = true},
    {"expiry-restart", restart_around_expiry, 2,
     .features = 1U << WITH_EXPIRY | 1U << WITH_INHIBITION, .interrupts_peers = true},
    {"rolling", restart_in_turn, 3, .cluster_percent = 30, .interrupts_peers = true},
    {"rolling-slow", restart_in_turn, 1, .cluster_percent = 30, .interrupts_peers = true,
     .response_time_max = DUR_SECONDS(7)},
    {"failing-restart", restart_with_backlog, 1, .cluster_percent = 30, .interrupts_peers = true},
    {"paused", pause_peers, 1, .cluster_percent = 80, .interrupts_peers = true},
    {"hanging-disk", hang_disks, 1, .cluster_percent = 40, .interrupts_peers = true},
    {"clock-jumps", jump_clocks, 1, .cluster_percent = 70, .disturbs_silences = true,
     .clock_error_max = DUR_SECONDS(10)},
    {"lossy", lose_datagrams, 2, .cluster_percent = 100, .disturbs_silences = true},
    {"garbled", garble_datagrams, 1, .cluster_percent = 100, .disturbs_silences = true,
     .response_time_max = DUR_SECONDS(30)},
    {"partition", partition, 2, .cluster_percent = 100, .disturbs_silences = true},
    {"one-way", cut_one_way, 1, .cluster_percent = 100, .disturbs_silences = true},
    {"no-claims", disable_claims, 1, .cluster_percent = 100},
    [EVEN_KINDS] = {"holder-dies", kill_holder, 4, .cluster_percent = 100,
                    .features = 1U << WITH_ONE_PEER, .interrupts_peers = true},
    {"empty-disk", replace_disks, 4, .cluster_percent = 100, .interrupts_peers = true,
     .loses_disks = true},
    {"old-backup", restore_backup, 4, .cluster_percent = 100, .interrupts_peers = true},
    {"wrong-clock", set_clock_wrong, 4, .cluster_percent = 100, .has_wrong_clock = true},
};

const struct world_kind *world_kind_of(uint64_t seed)
{
    static const struct world_kind ISOLATED = {"isolated", isolate, .cluster_percent = 100,
                                               .disturbs_silences = true};
    static const struct world_kind UNREPLICATED[] = {
        {"unnamed", restart_unnamed, .cluster_percent = 100, .interrupts_peers = true,
         .has_unnamed_peer = true, .needs_all_posts = true},
        {"safe-mode", enter_safe_mode, .cluster_percent = 100, .interrupts_peers = true,
         .needs_all_posts = true},
    };
    if (seed % UNREPLICATED_ONE_IN < ARRAY_LEN(UNREPLICATED))
        return &UNREPLICATED[seed % UNREPLICATED_ONE_IN];
    if (seed % ISOLATED_ONE_IN == ISOLATED_ONE_IN - 1)
        return &ISOLATED;
    unsigned total = 0;
    for (size_t i = 0; i < (plan_seed_is_odd(seed) ? ARRAY_LEN(KINDS) : EVEN_KINDS); i++)
        total += KINDS[i].weight;
    const struct world_kind *kind = KINDS;
    for (uint64_t rest = seed / 2 % total; rest >= kind->weight; kind++)
        rest -= kind->weight;
    return kind;
}
