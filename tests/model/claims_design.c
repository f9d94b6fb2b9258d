// SPDX-License-Identifier: Apache-2.0
// This program checks the design of the claims protocol. It runs no product code, so no change to
// the product can fail it; claims.c in this directory tests the implementation.
//
// The claims of notify/delivery/claims.h as a model: all that can happen to three members, one
// group and one receiver, in every order, within the bounds of `runs` below.
//
// An alert fires, and may end. Each member wants to tell both in its turn. In every state holds:
//   covered  who ends its delivery without sending has seen a log entry that leaves nothing to say,
//            and the receiver has accepted what that entry is about;
//   bounded  something can always happen, and nobody waits longer than its patience;
//   told     the receiver is told within so many ticks, whatever happened meanwhile; of an end if
//            a living member knows, or has reason to think, that it was told the beginning;
//   once     in fair weather it accepts each message once. It may refuse, and be slow, as long as
//            that takes less than a patience.
// Then one safeguard after the other is taken away, and the search must find what it was there for:
// the shortest way to it is printed, a tick a line.
//
// A tick is half a claim window. What is sent arrives before the next one, and who can do something
// does it before the next one, in any order. All else is misfortune, of which a run has so much: a
// message that is lost, late (and so overtaken) or doubled, a crash, a pause, a lost answer.
//
// Left out: how long things take, but for window < lease < patience; a flush's deadline; the second
// failure before a claim is handed over; asking those in front for their log (entries are repeated
// until they arrive, or their sender dies); new positions, sets of alerts, the return of the dead.
#include <assert.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS = 3, STATES_MAX = 1 << 20, HASHES = 2 * STATES_MAX };
enum { WINDOW = 2, LEASE = 3, PATIENCE = 10 }; // ticks

enum content { NOTHING, FIRES, OVER };
static const char *const contents[] = {"", "'fires'", "'is over'"};
enum kind { NONE, RELEASE, WISH, CLAIM, LOG_ENTRY }; // a wish is a claim that is wanted, not held
static const char *const kinds[] = {"", "release", "wish", "claim", "log entry"};

struct message {
    uint8_t kind, says, failures, owner; // a log entry travels as its owner has it on arrival
};

enum slot { NEWEST_CLAIM, NEWEST_ENTRY, LATE, SLOTS }; // of what travels from one to another
enum phase { IDLE, WAITING, SENDING, ACCEPTED, UNANSWERED, DEAD };

struct member {
    uint8_t phase, at_start;     // at_start: what the delivery is about
    int8_t clock;                // ticks since its turn
    struct message ours;         // our claim; says: also what is being sent
    uint8_t wished;              // ticks that the others have had to object
    struct message theirs;       // the best claim of another one that it has heard
    uint8_t until;               // ticks that are left of its lease
    uint8_t log, log_at, paused; // the newest entry that it knows, its timestamp; 0: not paused
    uint8_t doubts;              // it may have told that the alert fires: the answer was lost
};

struct luck {                           // what may still happen
    uint8_t ends, refusals, slow_ticks; // fair weather
    struct {
        uint8_t crashes, pauses, lost_answers, mishaps;
    } bad;
};

struct state {
    struct member members[MEMBERS];
    struct message on_way[MEMBERS][MEMBERS][SLOTS]; // from, to
    uint8_t content, heard;        // what is true now; what the receiver accepted last
    bool accepted[3];              // by content: has it ever
    uint8_t log_count, untold_for; // entries; ticks
    struct luck left;
};

enum safeguard {
    ALL,
    LOOK_AT_LOG,    // after waiting, and before sending
    LEASES,         // a claim ends by itself
    RENEWAL,        // unless its owner lives
    OBJECTIONS,     // who wants to send waits for them
    PATIENCE_ENDS,  // no claim is respected for ever
    ONLY_LOG_ENDS,  // a claim is no reason to stay silent
    LOG_IS_CERTAIN, // it has only what was accepted
    DOUBTS,         // after a lost answer the end is owed, whatever the log says
};

// ---- the search --------------------------------------------------------------------------------

struct run {
    const char *name;
    enum safeguard without;
    struct luck luck;
    uint8_t told_within; // ticks
    const char *finds;   // NULL: nothing
};

struct search {
    const struct run *run;
    struct state states[STATES_MAX]; // in the order of their discovery: the shortest way first
    uint32_t parents[STATES_MAX];
    uint32_t slots[HASHES]; // by hash; 0: free, otherwise 1 + the state's index
    uint32_t count, at;
    uint8_t longest;        // that the receiver was not told, in ticks
    bool is_stuck, is_busy; // nothing can happen; something must, before the next tick
    const char *wrong;      // what was found, in
    struct state wrong_state;
    const struct state *explained; // NULL, or the successor whose step is to be printed
};

static void add(struct search *x, const struct state *s)
{
    uint64_t hash = 0, word;
    for (size_t i = 0; i + sizeof(word) <= sizeof(*s); i += sizeof(word)) {
        memcpy(&word, (const char *)s + i, sizeof(word));
        hash = (hash ^ word) * 0x9e3779b97f4a7c15;
        hash ^= hash >> 29;
    }
    uint32_t slot = hash % HASHES;
    for (; x->slots[slot]; slot = (slot + 1) % HASHES) {
        if (memcmp(&x->states[x->slots[slot] - 1], s, sizeof(*s)) == 0)
            return;
    }
    assert(x->count < STATES_MAX);
    x->states[x->count] = *s;
    x->parents[x->count] = x->at;
    x->slots[slot] = ++x->count;
}

static void find(struct search *x, const struct state *s, const char *what)
{
    if (!x->wrong && !x->explained) {
        x->wrong = what;
        x->wrong_state = *s;
    }
}

// One thing that can happen in the state at x->at, and the state after it. True: say what it is.
static bool reach(struct search *x, const struct state *after)
{
    x->is_stuck = false;
    if (!x->explained) {
        if (after->untold_for > x->run->told_within)
            find(x, after, "the receiver is not told");
        add(x, after);
    } else if (memcmp(x->explained, after, sizeof(*after)) == 0) {
        x->explained = NULL;
        return true;
    }
    return false;
}
#define STEP(x, after, ...) (reach(x, after) ? (void)printf(__VA_ARGS__) : (void)0)

// ---- what travels ------------------------------------------------------------------------------

// To all others. A newer claim takes the place of one that has not arrived yet.
static void tell(struct state *s, struct message what)
{
    for (int to = 0; to < MEMBERS; to++) {
        if (to != what.owner && s->members[to].phase != DEAD)
            s->on_way[what.owner][to][what.kind == LOG_ENTRY ? NEWEST_ENTRY : NEWEST_CLAIM] = what;
    }
}

// The fewest failures go first, then the first position.
static int rank(struct message claim)
{
    return 100 * claim.kind - 10 * claim.failures - claim.owner;
}

// As hear_one in notify/delivery/claims.c: of the others' claims only the best is known.
static void hear(struct state *s, int to, struct message what)
{
    struct member *m = &s->members[to];
    const struct member *sender = &s->members[what.owner];
    bool is_theirs = m->theirs.kind && m->theirs.owner == what.owner;
    if (what.kind == LOG_ENTRY) {
        m->log = sender->log_at > m->log_at ? sender->log : m->log;
        m->log_at = sender->log_at > m->log_at ? sender->log_at : m->log_at;
        return;
    }
    if (m->ours.kind == CLAIM && what.kind == WISH)
        tell(s, m->ours); // it has not heard of us
    if (is_theirs || (what.kind != RELEASE && rank(what) > rank(m->theirs))) {
        m->theirs = what.kind == RELEASE ? (struct message){0} : what;
        m->until = what.kind == RELEASE ? 0 : LEASE;
    }
}

static void arrive(struct search *x, const struct state *s, int from, int to, int slot)
{
    static const char *const fates[] = {"never reaches", "reaches", "is late for", "twice reaches"};
    struct message what = s->on_way[from][to][slot];
    bool is_repeated = slot == NEWEST_ENTRY && s->members[from].phase != DEAD;
    x->is_busy = x->is_busy || slot != LATE;
    for (int fate = is_repeated; fate < 4; fate++) {
        bool now = fate & 1, later = fate & 2, is_mishap = !now || later;
        if (is_mishap && (slot == LATE || !s->left.bad.mishaps))
            continue;
        struct state t = *s;
        t.left.bad.mishaps -= is_mishap;
        t.on_way[from][to][slot] = (struct message){0};
        if (later)
            t.on_way[from][to][LATE] = what;
        if (now)
            hear(&t, to, what);
        STEP(x, &t, " %c's %s %s %c.", 'A' + from, kinds[what.kind], fates[fate], 'A' + to);
    }
}

// ---- a member ----------------------------------------------------------------------------------

static bool is_owed(int content, const struct member *m)
{
    if (content == FIRES)
        return m->log != FIRES;
    return content == OVER && m->log != OVER && (m->log == FIRES || m->doubts);
}

static bool is_news(const struct search *x, int content, struct member m)
{
    m.doubts = m.doubts && x->run->without != DOUBTS;
    return is_owed(content, &m);
}

static void release(struct state *t, int i)
{
    struct member *m = &t->members[i];
    if (m->ours.kind)
        tell(t, (struct message){.kind = RELEASE, .owner = (uint8_t)i});
    m->ours = (struct message){.failures = m->ours.failures};
    m->wished = 0;
}

static void end_delivery(struct state *t, int i)
{
    release(t, i);
    t->members[i].phase = t->members[i].at_start = t->members[i].ours.failures = 0;
    t->members[i].clock = 0;
}

static void stay_silent(struct search *x, struct state *t, int i, int content, const char *why)
{
    struct member *m = &t->members[i];
    end_delivery(t, i);
    x->is_busy = true;
    if (is_owed(content, m) || (m->log && !t->accepted[m->log]))
        find(x, t, "a member stays silent although the receiver has not been told");
    STEP(x, t, " %c %s: no need to tell %s.", 'A' + i, why, contents[content]);
}

static void claim_or_send(struct search *x, struct state *t, int i)
{
    struct member *m = &t->members[i];
    bool is_first = i == 0 && m->ours.failures == 0; // nobody could object
    bool may_send = is_first || m->wished == WINDOW || x->run->without == OBJECTIONS;
    m->ours = (struct message){may_send ? CLAIM : WISH, t->content, m->ours.failures, (uint8_t)i};
    m->phase = may_send ? SENDING : WAITING;
    m->wished = 0;
    x->is_busy = true;
    tell(t, m->ours);
    if (may_send && x->run->without == LOG_IS_CERTAIN)
        m->log = t->content;
    STEP(x, t, " %c %s %s.", 'A' + i, may_send ? "sends" : "wishes to send", contents[t->content]);
}

// As in notify/delivery/delivery_waits.c: the log, the others' claims, then our
// own.
static void look(struct search *x, const struct state *s, int i)
{
    struct state t = *s;
    struct member *m = &t.members[i];
    const int subjects[] = {m->at_start, s->content};
    bool is_impatient = m->clock >= PATIENCE && x->run->without != PATIENCE_ENDS;
    if (m->clock > PATIENCE + WINDOW)
        find(x, s, "a member waits beyond its patience");
    for (int k = 0; k < 2; k++) {
        if (!is_news(x, subjects[k], *m) && x->run->without != LOOK_AT_LOG) {
            stay_silent(x, &t, i, subjects[k], "looks at the log");
            return;
        }
        if (m->clock < 0)
            return;
        if (m->theirs.says != subjects[k] || rank(m->theirs) < rank(m->ours) || is_impatient)
            continue;
        if (x->run->without == ONLY_LOG_ENDS) {
            stay_silent(x, &t, i, subjects[k], "has heard a claim");
        } else if (m->ours.kind) {
            release(&t, i);
            x->is_busy = true;
            STEP(x, &t, " %c gives way to %c.", 'A' + i, 'A' + m->theirs.owner);
        }
        return;
    }
    if (m->ours.kind != WISH || m->wished == WINDOW)
        claim_or_send(x, &t, i);
}

static void fail(struct search *x, struct state t, int i, const char *why)
{
    struct member *m = &t.members[i];
    m->phase = WAITING;
    m->clock = -WINDOW; // the others have their turn first
    m->ours.failures++;
    release(&t, i);
    STEP(x, &t, " %s %c.", why, 'A' + i);
}

// What the receiver does, and what its answer does to the sender.
static void send(struct search *x, const struct state *s, int i)
{
    const struct member *m = &s->members[i];
    struct state t = *s;
    if (m->phase == SENDING) {
        t.members[i].phase = ACCEPTED;
        t.heard = m->ours.says;
        bool is_fair = memcmp(&s->left.bad, &x->run->luck.bad, sizeof(s->left.bad)) == 0;
        if (is_fair && t.accepted[t.heard])
            find(x, &t, "the receiver is told twice");
        t.accepted[t.heard] = true;
        STEP(x, &t, " The receiver accepts %s from %c.", contents[t.heard], 'A' + i);
    }
    if (m->paused)
        return;
    t = *s;
    if (m->phase == ACCEPTED) {
        t.members[i].log = m->ours.says;
        t.members[i].log_at = ++t.log_count;
        tell(&t, (struct message){.kind = LOG_ENTRY, .owner = (uint8_t)i});
        t.members[i].ours.kind = NONE; // without a word: the others wait for the log's entry
        end_delivery(&t, i);
        STEP(x, &t, " %c gets its answer and logs it.", 'A' + i);
    } else if (s->left.refusals) {
        t.left.refusals--;
        fail(x, t, i, "The receiver refuses what comes from");
    }
    if (s->left.bad.lost_answers) {
        t = *s;
        t.left.bad.lost_answers--;
        t.members[i].doubts = m->phase == ACCEPTED && m->ours.says == FIRES;
        if (m->phase == ACCEPTED)
            fail(x, t, i, "The receiver's answer is lost, which is a failure for");
        t.members[i].doubts = false;
        t.members[i].phase = UNANSWERED;
        STEP(x, &t, " %c will wait for an answer for ever.", 'A' + i);
    }
}

static void crash(struct search *x, struct state t, int i)
{
    const struct member *m = &t.members[i];
    t.members[i] = (struct member){.phase = DEAD, .log = m->log, .log_at = m->log_at};
    for (int from = 0; from < MEMBERS; from++)
        memset(t.on_way[from][i], 0, sizeof(t.on_way[from][i]));
    t.left.bad.crashes--;
    STEP(x, &t, " %c crashes.", 'A' + i);
}

static void pause_or_go_on(struct search *x, struct state t, int i)
{
    struct member *m = &t.members[i];
    bool goes_on = m->paused > 0;
    if (m->paused > LEASE) // the others have gone on
        m->ours.kind = m->wished = 0;
    m->clock = m->clock < PATIENCE ? m->clock : PATIENCE;
    m->paused = !goes_on;
    t.left.bad.pauses -= !goes_on;
    STEP(x, &t, " %c %s.", 'A' + i, goes_on ? "goes on" : "is paused");
}

static void tick(struct search *x, const struct state *s)
{
    struct state t = *s;
    bool is_slow = false;
    bool is_untold = false; // as the living know
    for (int i = 0; i < MEMBERS; i++) {
        struct member *m = &t.members[i];
        if (m->paused > LEASE + 1)
            return;
        is_untold = is_untold || (m->phase != DEAD && is_owed(s->content, m));
        is_slow = is_slow || (!m->paused && (m->phase == SENDING || m->phase == ACCEPTED));
        m->paused += m->paused > 0;
        m->clock += m->phase == WAITING && m->clock <= PATIENCE + WINDOW;
        m->wished += m->ours.kind == WISH && m->wished < WINDOW;
        if (m->theirs.kind && x->run->without != LEASES && --m->until == 0)
            m->theirs = (struct message){0};
        bool is_renewed = m->ours.kind && (m->ours.kind == WISH || x->run->without != RENEWAL);
        if (is_renewed && !m->paused)
            tell(&t, m->ours);
    }
    if (is_slow && !s->left.slow_ticks)
        return;
    t.left.slow_ticks -= is_slow;
    t.untold_for = is_untold && s->heard != s->content ? s->untold_for + 1 : 0;
    x->longest = t.untold_for > x->longest ? t.untold_for : x->longest;
    STEP(x, &t, "\n   ");
}

// What makes no difference to anything else happens first, which saves most of the orders.
static bool is_forced(struct search *x, const struct state *s, int i)
{
    const struct member *m = &s->members[i];
    if (m->phase == IDLE && !m->paused && is_news(x, s->content, *m)) {
        for (int late = 0; late < 2; late++) { // the members' flushes are not in step
            struct state t = *s;
            t.members[i].phase = WAITING;
            t.members[i].at_start = s->content;
            t.members[i].clock = (int8_t)(-i - late);
            STEP(x, &t, " %c has %s to tell.", 'A' + i, contents[s->content]);
        }
        return true;
    }
    for (int from = 0; from < MEMBERS && !m->paused; from++) {
        struct message what = s->on_way[from][i][NEWEST_CLAIM];
        if (what.kind == CLAIM && memcmp(&what, &m->theirs, sizeof(what)) == 0) {
            arrive(x, s, from, i, NEWEST_CLAIM);
            return true;
        }
    }
    return false;
}

static void successors(struct search *x, const struct state *s)
{
    x->is_stuck = true;
    x->is_busy = false;
    for (int i = 0; i < MEMBERS; i++) {
        if (is_forced(x, s, i))
            return;
    }
    for (int i = 0; i < MEMBERS; i++) {
        const struct member *m = &s->members[i];
        if (m->phase == SENDING || m->phase == ACCEPTED)
            send(x, s, i);
        if (m->phase == WAITING && !m->paused)
            look(x, s, i);
        for (int k = 0; k < MEMBERS * SLOTS && !m->paused; k++) {
            if (s->on_way[k / SLOTS][i][k % SLOTS].kind)
                arrive(x, s, k / SLOTS, i, k % SLOTS);
        }
        if (s->left.bad.crashes)
            crash(x, *s, i);
        if (m->paused || (s->left.bad.pauses && m->phase != DEAD && m->phase != IDLE))
            pause_or_go_on(x, *s, i);
    }
    if (s->left.ends) {
        struct state t = *s;
        t.content = OVER;
        t.left.ends = t.untold_for = 0;
        STEP(x, &t, " The alert is over.");
    }
    if (!x->is_busy)
        tick(x, s);
}

// ---- what is searched --------------------------------------------------------------------------

static const struct run runs[] = {
    {"fair weather", ALL, {.ends = 1, .refusals = 1, .slow_ticks = 4}, 9, NULL},
    {"a receiver that fails often", ALL, {.refusals = 3, .slow_ticks = 1}, 10, NULL},
    {"a crash", ALL, {.ends = 1, .bad.crashes = 1}, 8, NULL},
    {"a pause", ALL, {.bad.pauses = 1}, 9, NULL},
    {"a lost answer", ALL, {.ends = 1, .bad.lost_answers = 1}, 14, NULL},
    {"a bad network", ALL, {.bad.mishaps = 2}, 9, NULL},
    {"a bad network and an end", ALL, {.ends = 1, .bad.mishaps = 1}, 9, NULL},
    {"a crash and a pause", ALL, {.bad.crashes = 1, .bad.pauses = 1}, 14, NULL},
    {"one member is left", ALL, {.bad.crashes = 1, .bad.lost_answers = 1}, 15, NULL},
    {"nobody looks at the log after waiting", LOOK_AT_LOG, {0}, 9, "twice"},
    {"claims have no lease", LEASES, {.bad.crashes = 1}, 8, "not told"},
    {"claims are not renewed", RENEWAL, {.slow_ticks = 4}, 9, "twice"},
    {"nobody waits for objections", OBJECTIONS, {0}, 9, "twice"},
    {"patience has no end", PATIENCE_ENDS, {.bad.lost_answers = 1}, 14, "patience"},
    {"a claim is enough to stay silent", ONLY_LOG_ENDS, {0}, 9, "silent"},
    {"the log is written before the answer", LOG_IS_CERTAIN, {.refusals = 1}, 9, "silent"},
    {"a lost answer leaves no doubt", DOUBTS, {.ends = 1, .bad.lost_answers = 1}, 14, "silent"},
};

static void explain(struct search *x, uint32_t from, const struct state *to)
{
    if (from > 0)
        explain(x, x->parents[from], &x->states[from]);
    x->explained = to;
    successors(x, &x->states[from]);
}

static bool search(const struct run *r)
{
    struct search *x = calloc(1, sizeof(*x));
    assert(x);
    x->run = r;
    add(x, &(struct state){.content = FIRES, .left = r->luck});
    for (; x->at < x->count && !x->wrong; x->at++) {
        successors(x, &x->states[x->at]);
        if (x->is_stuck)
            find(x, &x->states[x->at], "nothing can happen any more");
    }
    bool ok = r->finds ? x->wrong && strstr(x->wrong, r->finds) : !x->wrong;
    const char *verdict = ok ? "" : "WRONG: ";
    printf("%s%s: %u states, told within %u ticks\n", verdict, r->name, x->count, x->longest);
    if (x->wrong) {
        printf("   ");
        explain(x, x->at - 1, &x->wrong_state);
        printf("\n    => %s\n", x->wrong);
    }
    free(x);
    return ok;
}

int main(void)
{
    bool ok = true;
    for (size_t i = 0; i < sizeof(runs) / sizeof(*runs); i++)
        ok = search(&runs[i]) && ok;
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
