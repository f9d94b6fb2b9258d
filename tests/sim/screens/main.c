// SPDX-License-Identifier: Apache-2.0
// Alerts fire and resolve, people acknowledge and silence them, and a chat fails at times. Some
// silences begin later, and some routes have time intervals. After each step, the simulation reads
// the responses behind the cards and Why, and checks them:
//
// - A card, Why and amtool give the same time for an escalation or a fallback.
// - If nobody acts before that time, the person is paged then. If the card says "or later", the
//   person is not paged before. No escalation or fallback comes unannounced.
// - The last notification that Why names is the last one that the person has got.
//
// In the end, the report has as many pages and repeats as the people have counted.
#include "base/core/memory/alloc.h"
#include "base/text/web/url.h"
#include "tests/sim/alertmanager/draw.h"
#include "tests/sim/screens/site.h"
#include "tests/sim/seeds.h"

#define SHIFT DUR_HOURS(2)
// Flushes are whole seconds apart, so few coincide with an action.
#define STEP DUR_MS(20141)
// A wait follows a change at its next check, and those are up to 10 s apart.
#define TOLERANCE DUR_SECONDS(11)
#define TOGETHER  DUR_SECONDS(5) // two webhooks that ring within this time have got the same page
#define ACTION_PERCENT   5       // of the steps, for each alert
#define ACK_ID_BYTES_MAX 64

struct announced {           // what the card has said about one person since the last action
    time_ns due_at, said_at; // 0: nothing
    time_ns earliest_at;     // the latest of the times with "or later"; 0: none
    time_ns open_at;         // when the card last said "or later", or "muted"
};

struct watched { // one alert
    bool is_firing;
    time_ns starts_at, acted_at, looked_at;
    char ack_id[ACK_ID_BYTES_MAX]; // of the latest acknowledgement, until it is undone
    time_ns ack_ends_at;
    struct announced announced[PERSON_COUNT];
    time_ns paged_at[PERSON_COUNT]; // the latest page that was checked
};

struct shift {
    struct site site;
    struct rand rand;
    struct watched alerts[ALERT_COUNT];
};

static time_ns now_of(const struct shift *s)
{
    return sim_true_time(s->site.world);
}

static void trace(const struct shift *s, const char *what, size_t alert)
{
    if (seeds_log_level())
        fprintf(stderr, "%9.2f alert %zu %s\n", dur_to_seconds(sim_now(s->site.world)), alert,
                what);
}

// ---- actions -----------------------------------------------------------------------------------

static str time_text(struct shift *s, time_ns t)
{
    struct buf text = {.mem = &s->site.mem};
    buf_put_time(&text, t, 0, 9);
    return buf_str(&text);
}

static str alert_text(struct shift *s, size_t alert)
{
    const struct watched *w = &s->alerts[alert];
    time_ns ends_at = now_of(s) + (w->is_firing ? 2 * SHIFT : 0);
    return arena_printf(&s->site.mem,
                        "[{\"labels\":{\"n\":\"%zu\"},\"startsAt\":\"%.*s\",\"endsAt\":\"%.*s\"}]",
                        alert, STR(time_text(s, w->starts_at)), STR(time_text(s, ends_at)));
}

static void fire_or_resolve(struct shift *s, size_t alert)
{
    struct watched *w = &s->alerts[alert];
    w->is_firing = !w->is_firing;
    if (w->is_firing)
        w->starts_at = now_of(s);
    w->ack_id[0] = '\0';
    trace(s, w->is_firing ? "fires" : "resolves", alert);
    site_call(&s->site, "POST", S("alerts"), alert_text(s, alert));
}

static void acknowledge(struct shift *s, size_t alert)
{
    struct watched *w = &s->alerts[alert];
    dur_ns duration = draw_seconds(&s->rand, DUR_MINUTES(1), DUR_MINUTES(8));
    trace(s, "is acknowledged", alert);
    str body =
        arena_printf(&s->site.mem, "{\"createdBy\":\"me\",\"duration\":\"%.0fs\",\"alerts\":%.*s}",
                     dur_to_seconds(duration), STR(alert_text(s, alert)));
    const json *made = site_call(&s->site, "POST", S("acknowledgements"), body);
    snprintf(w->ack_id, sizeof(w->ack_id), "%.*s", STR(json_str(json_get(made, S("id")))));
    w->ack_ends_at = now_of(s) + duration;
}

static void undo(struct shift *s, size_t alert)
{
    struct watched *w = &s->alerts[alert];
    trace(s, "has its acknowledgement undone", alert);
    site_call(&s->site, "DELETE", arena_printf(&s->site.mem, "acknowledgement/%s", w->ack_id),
              S(""));
    w->ack_id[0] = '\0';
}

static void silence(struct shift *s, size_t alert)
{
    bool is_pending = draw_chance(&s->rand, 40);
    time_ns starts_at =
        now_of(s) + (is_pending ? draw_seconds(&s->rand, DUR_MINUTES(1), DUR_MINUTES(8)) : 0);
    time_ns ends_at = starts_at + draw_seconds(&s->rand, DUR_MINUTES(1), DUR_MINUTES(8));
    if (seeds_log_level())
        fprintf(stderr, "%9.2f alert %zu is silenced in %.0f s, for %.0f s\n",
                dur_to_seconds(sim_now(s->site.world)), alert,
                dur_to_seconds(starts_at - now_of(s)), dur_to_seconds(ends_at - starts_at));
    site_call(&s->site, "POST", S("silences"),
              arena_printf(&s->site.mem,
                           "{\"matchers\":[{\"name\":\"n\",\"value\":\"%zu\",\"isRegex\":false}],"
                           "\"startsAt\":\"%.*s\",\"endsAt\":\"%.*s\",\"createdBy\":\"me\","
                           "\"comment\":\"work\"}",
                           alert, STR(time_text(s, starts_at)), STR(time_text(s, ends_at))));
}

static void forget_announcements(struct shift *s, size_t alert)
{
    struct watched *w = &s->alerts[alert];
    w->acted_at = now_of(s);
    memset(w->announced, 0, sizeof(w->announced));
}

static void act(struct shift *s, size_t alert)
{
    struct watched *w = &s->alerts[alert];
    bool may_undo = w->ack_id[0] && w->ack_ends_at > now_of(s) + STEP;
    if (!w->is_firing || draw_chance(&s->rand, 25))
        fire_or_resolve(s, alert);
    else if (may_undo)
        undo(s, alert);
    else if (draw_chance(&s->rand, 70))
        acknowledge(s, alert);
    else
        silence(s, alert);
    forget_announcements(s, alert);
}

static void switch_chat(struct shift *s)
{
    s->site.is_chat_down = !s->site.is_chat_down;
    for (size_t alert = 0; alert < ALERT_COUNT; alert++)
        trace(s, s->site.is_chat_down ? "loses the chat" : "has the chat again", alert);
}

// ---- the cards and Why -------------------------------------------------------------------------

// Returns a time in a response for the web UI, or 0 if it is absent.
static time_ns time_in(const json *object, const char *key)
{
    const json *ms = json_get(object, str_c(key));
    return ms ? DUR_MS((int64_t)json_number(ms)) : 0;
}

static bool is_near(time_ns a, time_ns b, dur_ns tolerance)
{
    return a - b <= tolerance && b - a <= tolerance;
}

// Returns the route to a person on the card of a firing alert, or NULL for a needless fallback.
static const json *route_on_card(struct shift *s, const json *survey, size_t alert, enum person p)
{
    str number = arena_printf(&s->site.mem, "%zu", alert);
    json_each (card, json_get(survey, S("items"))) {
        if (!str_eq(json_str(json_get(json_get(card, S("groupLabels")), S("n"))), number))
            continue;
        json_each (route, json_get(card, S("routes"))) {
            if (str_eq(json_str(json_get(route, S("receiver"))), str_c(person_name(p))))
                return route;
        }
    }
    if (p == BACKUP)
        return NULL;
    panic("no card of alert %zu has a route to %s", alert, person_name(p));
}

static const json *ask_for_cards(struct shift *s)
{
    return site_call(&s->site, "GET", S("pages/alerts"), S(""));
}

static const json *ask_why(struct shift *s, const json *route, size_t alert)
{
    struct buf path = {.mem = &s->site.mem};
    buf_printf(&path, "pages/why?name=n&value=%zu&route=", alert);
    buf_put_query_escaped(&path, json_str(json_get(route, S("id"))));
    return site_call(&s->site, "GET", buf_str(&path), S(""));
}

// Returns the time of amtool's answer about a person, if that answer is "scheduled".
static time_ns ask_amtool(struct shift *s, size_t alert, enum person p)
{
    str path = arena_printf(&s->site.mem, "why?filter=n=%zu&receiver=%s", alert, person_name(p));
    const json *found = json_first(json_get(site_call(&s->site, "GET", path, S("")), S("alerts")));
    json_each (answer, json_get(found, S("destinations"))) {
        struct zoned_time until;
        if (str_eq(json_str(json_get(answer, S("state"))), S("scheduled")) &&
            time_parse_rfc3339(json_str(json_get(answer, S("until"))), &until))
            return until.t;
    }
    return 0;
}

// If the pager shows the alert already and the chat has missed it, only the chat gets the page.
static bool was_page_for_chat_only(const struct shift *s, size_t alert, enum person p, time_ns at)
{
    const struct phone *phone = &s->site.phones[p];
    if (!phone->paged_at[alert] || phone->notified_at[alert] != phone->paged_at[alert])
        return false;
    for (size_t i = 0; i < phone->chat_tries[alert].count; i++) {
        if (is_near(phone->chat_tries[alert].items[i], at, TOLERANCE))
            return true;
    }
    return false;
}

static void check_new_page(struct shift *s, size_t alert, enum person p, bool is_as_announced)
{
    const struct watched *w = &s->alerts[alert];
    const struct announced *said = &w->announced[p];
    time_ns paged_at = s->site.phones[p].paged_at[alert];
    // A webhook cannot tell a reminder from a repeat, except by the time since the last page.
    if (s->site.phones[p].was_repeat[alert] &&
        paged_at - w->paged_at[p] >= s->site.plan.repeat_interval - TOLERANCE)
        return;
    if (p == BACKUP && s->site.phones[p].was_repeat[alert]) // its reminders await no wait
        return;
    if (paged_at - w->acted_at < STEP + TOLERANCE) // no card was read in between
        return;
    if (paged_at < said->earliest_at - TOLERANCE)
        panic("%s is paged for alert %zu before the earliest time", person_name(p), alert);
    if (p == BACKUP && !w->is_firing) // a resolved alert has no card
        return;
    if (!is_as_announced && paged_at - said->open_at > STEP + TOLERANCE)
        panic("%s is paged for alert %zu, which the card did not say", person_name(p), alert);
}

static void check_announcement(struct shift *s, size_t alert, enum person p)
{
    struct watched *w = &s->alerts[alert];
    time_ns paged_at = s->site.phones[p].paged_at[alert], due_at = w->announced[p].due_at;
    bool is_as_announced = due_at && is_near(paged_at, due_at, TOLERANCE);
    bool is_over = due_at && due_at + TOLERANCE < now_of(s);
    // The card announces a fallback "unless delivered".
    bool was_delivered =
        p == BACKUP && s->site.phones[ON_CALL].chat_paged_at[alert] >= w->announced[p].said_at;
    if (is_over && !is_as_announced && !was_delivered &&
        !was_page_for_chat_only(s, alert, p, due_at))
        panic("%s is not paged for alert %zu when the card said", person_name(p), alert);

    if (paged_at != w->paged_at[p])
        check_new_page(s, alert, p, is_as_announced);
    w->paged_at[p] = paged_at;
    if (is_as_announced || is_over || was_delivered)
        w->announced[p].due_at = 0;
}

static void note_announcement(struct shift *s, size_t alert, enum person p, const json *route)
{
    struct announced *said = &s->alerts[alert].announced[p];
    time_ns due_at = time_in(route, "dueAt");
    bool may_be_later = json_get(route, S("mayBeLater")) != NULL;
    if (seeds_log_level() && due_at)
        fprintf(stderr, "%9.2f alert %zu is due to %s in %.0f s%s\n",
                dur_to_seconds(sim_now(s->site.world)), alert, person_name(p),
                dur_to_seconds(due_at - now_of(s)), may_be_later ? " or later" : "");
    if (may_be_later || json_first(json_get(route, S("intervals"))))
        said->open_at = now_of(s);
    if (may_be_later) {
        said->earliest_at = MAX(said->earliest_at, due_at);
    } else if (!said->due_at) { // the first counts, or the card could put it off again and again
        said->due_at = due_at;
        said->said_at = now_of(s);
    }
}

static bool do_screens_agree(struct shift *s, const json *route, const json *why, size_t alert,
                             enum person p)
{
    time_ns on_card = time_in(route, "dueAt"), in_why = time_in(why, "dueAt");
    return is_near(on_card, in_why, DUR_SECONDS(1)) &&
           is_near(on_card, ask_amtool(s, alert, p), DUR_SECONDS(1)) &&
           !json_get(route, S("mayBeLater")) == !json_get(why, S("mayBeLater"));
}

static void read_screens(struct shift *s, const json *survey, size_t alert, enum person p)
{
    const json *route = route_on_card(s, survey, alert, p);
    if (!route)
        return;
    note_announcement(s, alert, p, route);

    const json *why = ask_why(s, route, alert);
    time_ns notified_at = s->site.phones[p].notified_at[alert];
    time_ns stated_at = time_in(json_first(json_get(why, S("integrations"))), "notifiedAt");
    bool is_under_way = notified_at > now_of(s) - DUR_SECONDS(1);
    if (!is_under_way && stated_at && !is_near(stated_at, notified_at, DUR_SECONDS(1)))
        panic("Why names a notification that %s did not get", person_name(p));

    // A wait or a silence may end between the calls, so a difference has to show twice.
    if (p == ON_CALL || do_screens_agree(s, route, why, alert, p))
        return;
    route = route_on_card(s, ask_for_cards(s), alert, p);
    if (route && !do_screens_agree(s, route, ask_why(s, route, alert), alert, p))
        panic("the card of alert %zu, Why and amtool differ about %s", alert, person_name(p));
}

// A chat that works again gets its owed page by a retry, and not with the next flush. The waits
// above it then begin earlier. No card can foresee that, so it counts like an action.
static void note_chat_recovery(struct shift *s, size_t alert)
{
    struct watched *w = &s->alerts[alert];
    for (enum person p = ON_CALL; p < MANAGER; p++) {
        const struct phone *phone = &s->site.phones[p];
        bool is_new = phone->chat_paged_at[alert] > w->looked_at;
        if (is_new && phone->paged_at[alert] < w->starts_at) // the pager has yet to ring
            forget_announcements(s, alert);
    }
    w->looked_at = now_of(s);
}

static void look(struct shift *s)
{
    for (size_t alert = 0; alert < ALERT_COUNT; alert++) {
        note_chat_recovery(s, alert);
        for (enum person p = LEAD; p < PERSON_COUNT; p++)
            check_announcement(s, alert, p);
    }
    const json *survey = ask_for_cards(s);
    for (size_t alert = 0; alert < ALERT_COUNT; alert++) {
        for (enum person p = ON_CALL; s->alerts[alert].is_firing && p < PERSON_COUNT; p++)
            read_screens(s, survey, alert, p);
    }
}

// ---- the report --------------------------------------------------------------------------------

static size_t figure_of(const json *report, enum person p, const char *key)
{
    json_each (row, json_get(report, S("receivers"))) {
        if (str_eq(json_str(json_get(row, S("name"))), str_c(person_name(p))))
            return (size_t)json_number(json_get(row, str_c(key)));
    }
    return 0;
}

// Returns whether ring `i` and the next one are on different webhooks, and at most `within` apart.
static bool is_pair(const struct tally *t, size_t i, dur_ns within)
{
    const struct ring *rings = t->rings.items;
    return i + 1 < t->rings.count && rings[i].by != rings[i + 1].by &&
           rings[i + 1].at - rings[i].at <= within;
}

// A page on both webhooks counts once, even if one of them is late. But if only the chat gets a
// repeat at 10:00, both get one at 10:30, and only the pager gets one at 11:00, these are three.
static size_t count_pages(const struct tally *t)
{
    size_t count = 0;
    for (size_t i = 0; i < t->rings.count; i++, count++) {
        if (is_pair(t, i, TOGETHER) || (is_pair(t, i, DUR_MAX) && !is_pair(t, i + 1, TOGETHER)))
            i++;
    }
    return count;
}

static void check_report(struct shift *s)
{
    for (size_t alert = 0; alert < ALERT_COUNT; alert++) {
        if (s->alerts[alert].is_firing)
            fire_or_resolve(s, alert);
    }
    s->site.is_chat_down = false;
    sim_run(s->site.world, DUR_MINUTES(30));
    const json *report = site_call(&s->site, "GET", S("history/summary"), S(""));
    for (enum person p = ON_CALL; p < PERSON_COUNT; p++) {
        const struct phone *phone = &s->site.phones[p];
        size_t own_pages = 0, own_repeats = 0;
        for (size_t i = 0; i < phone->tallies.count; i++) {
            const struct tally *t = &phone->tallies.items[i];
            size_t count = count_pages(t);
            own_pages += count;
            own_repeats += t->is_repeat ? count : 0;
        }
        size_t pages = figure_of(report, p, "pages"), repeats = figure_of(report, p, "repeats");
        if (pages != own_pages || repeats != own_repeats)
            panic("the report has %zu pages and %zu repeats for %s, who has counted %zu and %zu",
                  pages, repeats, person_name(p), own_pages, own_repeats);
    }
}

// ---- a shift -----------------------------------------------------------------------------------

static struct hourly_interval draw_interval(struct rand *r)
{
    bool mutes = draw_chance(r, 50);
    size_t minutes = mutes ? draw_count(r, 1, 20) : draw_count(r, 10, 50);
    size_t from = draw_count(r, 0, 59 - minutes);
    return (struct hourly_interval){mutes ? INTERVAL_MUTES : INTERVAL_IS_ACTIVE, from,
                                    from + minutes};
}

static struct site_plan draw_plan(uint64_t seed, struct rand *r)
{
    struct site_plan p = {.seed = seed, .sends_resolved = draw_chance(r, 50)};
    p.waits[ON_CALL] = draw_seconds(r, DUR_SECONDS(1), DUR_SECONDS(40));
    p.waits[LEAD] = draw_seconds(r, DUR_MINUTES(2), DUR_MINUTES(6));
    p.waits[MANAGER] = p.waits[LEAD] + draw_seconds(r, DUR_MINUTES(1), DUR_MINUTES(6));
    for (size_t i = 0; i < PERSON_COUNT; i++)
        p.intervals[i] = draw_seconds(r, DUR_SECONDS(45), DUR_MINUTES(5));
    p.repeat_interval = draw_seconds(r, DUR_MINUTES(15), DUR_MINUTES(40));
    p.has_fallback = draw_chance(r, 50);
    p.waits[BACKUP] = draw_seconds(r, DUR_MINUTES(1), DUR_MINUTES(4));
    for (enum person to = ON_CALL; to < BACKUP; to++) {
        if (draw_chance(r, 35))
            p.time_intervals[to] = draw_interval(r);
    }
    return p;
}

static void trace_plan(const struct site_plan *plan)
{
    static const char *const USES[] = {"unused", "mutes", "is active"};
    for (enum person p = ON_CALL; seeds_log_level() && p < PERSON_COUNT; p++) {
        const struct hourly_interval *interval = &plan->time_intervals[p];
        fprintf(stderr, "%s waits %.0f s, is flushed every %.0f s; time interval: %s, %zu-%zu\n",
                person_name(p), dur_to_seconds(plan->waits[p]), dur_to_seconds(plan->intervals[p]),
                USES[interval->use], interval->from_minute, interval->to_minute);
    }
}

static void run_seed(uint64_t seed, UNUSED void *ctx)
{
    struct shift s = {0};
    rand_seed(&s.rand, seed);
    const struct site_plan plan = draw_plan(seed, &s.rand);
    trace_plan(&plan);
    site_begin(&s.site, &plan);
    while (sim_now(s.site.world) < SHIFT) {
        for (size_t alert = 0; alert < ALERT_COUNT; alert++) {
            if (draw_chance(&s.rand, ACTION_PERCENT))
                act(&s, alert);
        }
        if (draw_chance(&s.rand, 2))
            switch_chat(&s);
        sim_run(s.site.world, STEP);
        look(&s);
        arena_clear(&s.site.mem);
    }
    check_report(&s);
    site_end(&s.site);
}

int main(int argc, char **argv)
{
    return seeds_main(argc, argv, &(struct seeds){.run = run_seed, .count = 1000});
}
