// SPDX-License-Identifier: Apache-2.0
// One sender is believed: what fires is what fires in upstream, but for the exceptions that
// docs/internals/delivery.md lists.
#include "tests/unit/alertmanager/alert_peers.h"
#include "tests/unit/alertmanager/one_sender.h"

#define SEEDS 4000
#define POSTS 12

// What the exceptions need to know of the posts so far.
struct past {
    struct upstream_alert stored;
    int64_t latest_start;         // of the reports since the alert began to fire
    int64_t resolved_at, cut_end; // the latest endsAt of a resolution, and of what it cut short
    int64_t resolution_posted_at;
};

// Two replicas send exactly this: one resends its resolution while the other reports firing.
// Behind a balancer, the peer that got the first resolution may have lacked the latest endsAt.
static bool looks_resent(const struct past *past, struct sent_post p, size_t peer_count)
{
    struct upstream_alert a = upstream_complete(p);
    return a.starts < a.ends && a.ends <= p.at && !past->stored.is_timeout &&
           (a.ends <= past->latest_start ||
            (a.ends <= past->resolved_at && (peer_count > 1 || past->stored.ends > past->cut_end)));
}

// A report that a peer's copy of the resolution has overtaken looks exactly like this.
static bool looks_overtaken(const struct past *past, struct sent_post p)
{
    struct upstream_alert a = upstream_complete(p);
    return a.ends > p.at && a.ends <= past->cut_end && a.starts < past->resolved_at &&
           DUR_SECONDS(p.at - past->resolution_posted_at) < LATE_POST_MAX;
}

// Upstream lets this report cut an endsAt short. The peer that got that endsAt keeps it.
static bool shortens_after_a_timeout(const struct past *past, struct sent_post p)
{
    struct upstream_alert a = upstream_complete(p);
    return past->stored.is_timeout && a.ends > p.at && a.ends < past->stored.ends;
}

static void note_post(struct past *past, struct sent_post p)
{
    struct upstream_alert a = upstream_complete(p);
    bool was_firing = upstream_fires(&past->stored, p.at);
    if (a.ends <= p.at) {
        past->cut_end = was_firing ? past->stored.ends : past->cut_end;
        past->resolved_at = MAX(past->resolved_at, a.ends);
        past->resolution_posted_at = p.at;
    } else {
        past->latest_start = was_firing ? MAX(past->latest_start, a.starts) : a.starts;
    }
    upstream_put(&past->stored, p);
}

static void fail_at(uint64_t seed, const struct sent_post *posts, size_t count,
                    const struct peers *w, size_t peer_count)
{
    for (size_t i = 0; i < count; i++)
        print_error("at %lld: startsAt %lld, endsAt %lld\n", (long long)posts[i].at,
                    (long long)posts[i].starts, (long long)posts[i].ends);
    fail_msg("seed %llu with %zu peers differs from upstream at %lld", (unsigned long long)seed,
             peer_count, (long long)w->now);
}

// A peer asks the others before it lets an alert expire.
static bool agrees(struct peers *w, size_t peer_count, bool is_firing)
{
    bool is_same = true;
    for (size_t i = 0; i < peer_count; i++) {
        const struct alert *a = alert_of(&w->at[i]);
        if (peer_count > 1 && a && !alert_is_resolution(a) &&
            a->ends_at.t <= w->at[i].fake.now + DUR_SECONDS(2))
            converge(w);
    }
    for (size_t i = 0; i < peer_count; i++)
        is_same &= fires(w, i) == is_firing;
    return is_same;
}

// Returns the number of posts that were compared. An exception ends the sequence.
static size_t check_seed(uint64_t seed, size_t peer_count)
{
    struct sent_post posts[POSTS];
    struct past past = {.latest_start = MISSING, .resolved_at = MISSING, .cut_end = MISSING};
    struct rand balancer;
    defer(peers_done) struct peers w;
    peers_init(&w);
    w.resolve_timeout = RESOLVE_TIMEOUT;
    draw_posts(seed, posts, POSTS);
    rand_seed(&balancer, ~seed);
    for (size_t i = 0; i < POSTS; i++) {
        struct sent_post p = posts[i];
        while (w.now < p.at) {
            run_until(&w, w.now + 2);
            if (!agrees(&w, peer_count, upstream_fires(&past.stored, w.now)))
                fail_at(seed, posts, i, &w, peer_count);
        }
        if (peer_count > 1 && shortens_after_a_timeout(&past, p))
            return i;
        bool is_exception =
            looks_resent(&past, p, peer_count) || (peer_count > 1 && looks_overtaken(&past, p));
        note_post(&past, p);
        enum post_effect effect = report(&w, rand_below(&balancer, peer_count), p.starts, p.ends);
        if (peer_count > 1 && effect == POST_CHANGED)
            converge(&w);
        bool is_same = agrees(&w, peer_count, upstream_fires(&past.stored, w.now));
        if (is_exception && (effect == POST_IGNORED || !is_same))
            return i;
        if (!is_same)
            fail_at(seed, posts, i + 1, &w, peer_count);
    }
    return POSTS;
}

static void check_seeds(size_t peer_count)
{
    size_t compared = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        compared += check_seed(seed, peer_count);
    assert_in_range(compared, SEEDS * POSTS * 3 / 4, SEEDS * POSTS);
}

static void one_peer_fires_as_upstream_does(UNUSED void **state)
{
    check_seeds(1);
}

static void three_peers_behind_a_balancer_fire_as_one_upstream_does(UNUSED void **state)
{
    check_seeds(PEERS);
}

int test_one_sender(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_peer_fires_as_upstream_does),
        cmocka_unit_test(three_peers_behind_a_balancer_fire_as_one_upstream_does),
    };
    return run_group("one_sender", tests);
}
