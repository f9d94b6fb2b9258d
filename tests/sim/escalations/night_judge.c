// SPDX-License-Identifier: Apache-2.0
// Judges a night by what was posted and what the receivers got.
#include "tests/sim/escalations/night.h"

#define TRANSIT DUR_SECONDS(1)

static bool is_muted(const struct night *n, size_t level, struct span_of_time span)
{
    return (n->muted_levels >> level & 1) && span.from < n->mute_interval.until &&
           span.until >= n->mute_interval.from;
}

// Returns the alerts that the level's receiver has shown as firing at some time of the span.
static unsigned shown_within(const struct night *n, size_t level, struct span_of_time span)
{
    unsigned shown = 0;
    for (size_t i = 0; i < n->messages.count; i++) {
        const struct message *m = &n->messages.items[i];
        if (m->level == level && m->at <= span.until)
            shown = m->firing | (m->at > span.from ? shown : 0);
    }
    return shown;
}

static const struct burst *burst_at(const struct night *n, mono_ns at)
{
    size_t i = n->bursts.count - 1;
    while (n->bursts.items[i].lasts.from > at)
        i--;
    return &n->bursts.items[i];
}

static const struct episode *episode_at(const struct night *n, mono_ns at)
{
    size_t i = n->episodes.count - 1;
    while (i > 0 && n->episodes.items[i].fires.from > at)
        i--;
    return &n->episodes.items[i];
}

static void fail(const struct night *n, size_t level, mono_ns at, const char *what)
{
    for (size_t i = 0; i < LEVEL_COUNT; i++)
        printf("level %zu: wait %.0f, interval %.0f, mute interval %u (%.0f to %.0f)\n", i,
               dur_to_seconds(n->waits[i]), dur_to_seconds(n->intervals[i]),
               n->muted_levels >> i & 1, dur_to_seconds(n->mute_interval.from),
               dur_to_seconds(n->mute_interval.until));
    for (const struct episode *o = n->episodes.items; o <= episode_at(n, at); o++)
        printf("%9.2f alert %zu fires until %.2f\n", dur_to_seconds(o->fires.from), o->alert,
               dur_to_seconds(o->fires.until));
    for (size_t i = 0; i < n->messages.count && n->messages.items[i].at <= at; i++)
        printf("%9.2f level %zu shows %#x\n", dur_to_seconds(n->messages.items[i].at),
               n->messages.items[i].level, n->messages.items[i].firing);
    fflush(stdout);
    panic("at %.2f s, in the burst from %.2f s, level %zu %s", dur_to_seconds(at),
          dur_to_seconds(burst_at(n, at)->lasts.from), level, what);
}

// Everybody below has had the difference of the waits to react, unless only they were muted.
static void judge_order(const struct night *n, const struct message *page, dur_ns transit)
{
    struct span_of_time burst = {burst_at(n, page->at - transit)->lasts.from, page->at};
    struct span_of_time outage = {episode_at(n, page->at - transit)->fires.from,
                                  page->at + transit};
    if (!is_muted(n, 0, (struct span_of_time){page->at - transit, page->at}) &&
        (page->firing & ~shown_within(n, 0, outage)))
        fail(n, page->level, page->at, "is paged before the person on call");
    for (size_t below = 0; below < page->level; below++) {
        dur_ns time_to_react = n->waits[page->level] - (below ? n->waits[below] : 0);
        struct span_of_time in_time = {burst.from, page->at - time_to_react + transit};
        bool may_be_skipped = false;
        for (size_t above = below + 1; above <= page->level; above++)
            may_be_skipped |= is_muted(n, below, burst) && !is_muted(n, above, burst);
        if (in_time.until < in_time.from || (!may_be_skipped && !shown_within(n, below, in_time)))
            fail(n, page->level, page->at, "overtakes a level below it");
    }
}

// The second peer may have flushed first, and then sends after the peer timeout.
void night_judge(const struct night *n)
{
    dur_ns transit = TRANSIT + (n->peer_count > 1 ? DUR_SECONDS(15) : 0);
    unsigned shown[LEVEL_COUNT] = {0};
    for (size_t i = 0; i < n->messages.count; i++) {
        struct message page = n->messages.items[i];
        page.firing &= ~shown[page.level];
        shown[page.level] = n->messages.items[i].firing;
        if (page.level > 0 && page.firing)
            judge_order(n, &page, transit);
    }
    for (const struct burst *b = n->bursts.items; b < n->bursts.items + n->bursts.count; b++) {
        for (size_t level = 0; level < LEVEL_COUNT && b->is_long; level++) {
            struct span_of_time due = {b->lasts.from + n->waits[level], b->lasts.until};
            if (!shown_within(n, level, due))
                fail(n, level, b->lasts.until, "has not been paged");
        }
    }
}
