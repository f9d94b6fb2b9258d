// SPDX-License-Identifier: Apache-2.0
// amtool ack and amtool history, with responses that a real server rarely gives.
#include "base/text/json/json.h"
#include "tests/unit/alertmanager/amtool_world.h"

#define TO    "--alertmanager.url=http://" TOOL_SERVER " --no-version-check --date.format=15:04:05 "
#define ALERT "{\"labels\":{\"a\":\"b\"},\"startsAt\":\"2026-03-01T02:00:00.123Z\"}"
#define MADE                                                                                       \
    "{\"id\":\"x\",\"endsAt\":\"2026-03-01T06:00:00Z\",\"acknowledged\":2000,"                     \
    "\"unsupportedPeers\":[\"old\\n\"]}"
#define RANGE "--from=2026-03-01T02:00:00Z --to=2026-03-01T04:00:00+00:00 "

struct reply {
    int status;
    const char *body;
};

// w->data has one reply for each request.
static void reply_in_turn(struct tool_world *w, const struct tool_request *r,
                          struct http_response *response)
{
    const struct reply *reply = (const struct reply *)w->data + (r - w->requests);
    response->status = reply->status;
    response->body = str_c(reply->body);
}

static int set_up(void **state)
{
    struct tool_world *w = *state = test_malloc(sizeof(*w));
    tool_world_init(w);
    w->answer = reply_in_turn;
    return 0;
}

static int tear_down(void **state)
{
    tool_world_done(*state);
    test_free(*state);
    return 0;
}

static void check_streams(struct tool_world *w, const char *out, const char *err)
{
    check_str(buf_str(&w->out), str_c(out));
    check_str(buf_str(&w->err), str_c(err));
}

static str param(const struct tool_world *w, size_t request, const char *name)
{
    return url_param_first(&w->requests[request].query, str_c(name), NULL);
}

static const json *posted(struct tool_world *w, size_t request, const char *name)
{
    return json_get(json_parse(w->requests[request].body, false, &w->mem, NULL), str_c(name));
}

static const char *list_of(struct tool_world *w, const char *item, size_t count)
{
    struct buf list = {.mem = &w->mem};
    for (size_t i = 0; i < count; i++)
        buf_printf(&list, "%c%s", i ? ',' : '[', item);
    buf_put_c(&list, ']');
    return arena_c(&w->mem, buf_str(&list));
}

static void many_alerts_take_several_requests(void **state)
{
    struct tool_world *w = *state;
    struct reply replies[] = {
        {200, list_of(w, ALERT, 4001)}, {409, "\"resolved\""}, {200, MADE}, {503, "\"no memory\""}};
    w->data = replies;
    assert_false(tool_run_line(w, TO "ack add a=b"));
    check_streams(w, "x\n",
                  "Acknowledged 2000 of 4001 alerts until 06:00:00.\n"
                  "Warning: peer old\\n has no acknowledgements, and still sends repeats and "
                  "escalations.\nno memory");
    assert_int_equal(json_count(posted(w, 2, "alerts")), 2000);
    assert_true(str_ends(w->requests[3].body, S("\"alerts\":[" ALERT "]}")));

    replies[2] = replies[3] = replies[1];
    assert_false(tool_run_line(w, TO "ack add a=b"));
    check_streams(w, "", "the matching alerts have just resolved");
}

static void large_alerts_take_several_requests(void **state)
{
    struct tool_world *w = *state;
    const char *large = arena_printf(&w->mem, "{\"labels\":{\"a\":\"%600000s\"}}", "").p;
    w->data = (const struct reply[]){{200, list_of(w, large, 3)}, {200, MADE}, {200, MADE}};
    assert_true(tool_run_line(w, TO "ack add a=~.+"));
    assert_int_equal(json_count(posted(w, 1, "alerts")), 2);
    assert_int_equal(json_count(posted(w, 2, "alerts")), 1);
}

static void the_configuration_file_has_the_defaults(void **state)
{
    struct tool_world *w = *state;
    w->data = (const struct reply[]){{200, "[" ALERT "]"}, {200, MADE}};
    assert_true(tool_run_line(w, TO "ack add a=b"));
    check_str(json_str(posted(w, 1, "createdBy")), S("somebody"));
    check_str(json_str(posted(w, 1, "duration")), S("4h"));

    fake_file_set(&w->fake, TOOL_HOME "/.config/amtool/config.yml",
                  S("author: me\nduration: 2h\ncomment_required: true\n"));
    assert_false(tool_run_line(w, TO "ack add a=b"));
    check_streams(w, "", "comment required by config");
    assert_true(tool_run_line(w, TO "ack add -c mine a=b"));
    check_str(json_str(posted(w, 1, "createdBy")), S("me"));
    check_str(json_str(posted(w, 1, "duration")), S("2h"));
}

static void failures_name_their_cause(void **state)
{
    static const struct {
        const char *line;
        struct reply reply; // status 0: no request is made
        const char *error;
    } ROWS[] = {
        {"ack add", {0}, "no matchers specified"},
        {"ack add {}", {0}, "no matchers specified"},
        {"ack add -d soon a=b", {0}, "invalid --duration: "},
        {"ack add a=b", {200, "[]"}, "no firing alert matches"},
        {"ack undo", {0}, "no acknowledgement IDs specified"},
        {"ack undo x", {404, "\"no such ID\""}, "cannot undo x: no such ID"},
        {"ack", {404, "{\"code\":404}"}, "this Alertmanager has no acknowledgements"},
        {"history", {404, "404 page not found"}, "this Alertmanager has no history"},
        {"history summary", {404, "\"it is disabled\""}, "it is disabled"},
        {"history", {502, "<title>Bad Gateway</title>"}, "[GET /history] getHistory (status 502)"},
        {"history",
         {200, "{\"events\":[{\"time\":1}]}"},
         "invalid response to GET /history: events: time: expected a string"},
        {"history --from=2am", {0}, "invalid --from \"2am\": expected a time"},
        {"history --from=1h --to=2h", {0}, "--from must be before --to"},
    };
    struct tool_world *w = *state;
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        w->data = &ROWS[i].reply;
        assert_false(tool_run_line(w, arena_printf(&w->mem, TO "%s", ROWS[i].line).p));
        check_str(str_slice(buf_str(&w->err), 0, strlen(ROWS[i].error)), str_c(ROWS[i].error));
        assert_int_equal(w->request_count, ROWS[i].reply.status != 0);
    }
}

#define EVENT(kind, time, more) "{\"kind\":\"" kind "\",\"time\":\"2026-03-01T" time "Z\"," more "}"
#define PAGE_OF(event)          "{\"events\":[" event "],\"next\":\"more\"}"
#define DISK                    "\"labels\":{\"alertname\":\"Disk\",\"host\":\"a\\u001b[31m\\n\"},"
#define PAGER "\"receiver\":\"pager\",\"integration\":\"webhook[0]\",\"firing\":1,"

static void pages_become_one_line_per_event(void **state)
{
    static const struct reply REPLIES[] = {
        {200, PAGE_OF(EVENT("gap", "03:00:00",
                            "\"since\":\"2026-03-01T02:50:00Z\",\"peer\":\"a\",\"lost\":7"))},
        {200,
         PAGE_OF(EVENT("failed", "02:40:00", PAGER "\"error\":\"400\",\"outcome\":\"permanent\""))},
        {200, PAGE_OF(EVENT("failed", "02:35:00", PAGER "\"omitted\":1"))},
        {200,
         PAGE_OF(EVENT("failed", "02:30:00", PAGER "\"deliveredAt\":\"2026-03-01T02:31:05Z\""))},
        {200, PAGE_OF(EVENT("muted", "02:20:00",
                            "\"cause\":\"inhibition\",\"inhibitedBy\":{\"alertname\":\"Down\"}"))},
        {200, "{\"events\":[" EVENT(
                  "firing", "02:10:00",
                  DISK "\"outcome\":\"unknown\"") "],\"next\":\"more\","
                                                  "\"status\":{\"prunedUntil\":\"2026-03-01T02:05:"
                                                  "00Z\",\"writeError\":\"disk full\"}}"},
    };
    struct tool_world *w = *state;
    w->data = REPLIES;
    assert_true(tool_run_line(w, TO "history " RANGE "--limit=6 --kind=firing,muted,failed Disk"));
    check_streams(
        w,
        "Time      Event   Receiver          Details\n"
        "02:10:00  firing                    Disk{host=\"a\\x1b[31m\\n\"}: no end is recorded\n"
        "02:20:00  muted                     inhibition; by Down\n"
        "02:30:00  failed  pager/webhook[0]  delivered after 1m5s; 1 firing\n"
        "02:35:00  failed  pager/webhook[0]  THE NEXT DELIVERY LACKED the update about 1 of these "
        "alerts; 1 firing\n"
        "02:40:00  failed  pager/webhook[0]  NOT DELIVERED; 1 firing; error: 400\n"
        "03:00:00  gap                       events may be missing since 02:50:00; peer a; 7 "
        "lost\n",
        "Warning: older events are not shown; --limit is 6.\n"
        "Warning: this range has 1 gap in which events may have been lost.\n"
        "Warning: the history does not keep events from before 02:05:00.\n"
        "Warning: recent events are missing, because the history cannot be written: disk full\n");
    check_str(param(w, 0, "cursor"), S(""));
    check_str(param(w, 5, "cursor"), S("more"));
    check_str(param(w, 5, "limit"), S("1"));
    check_str(param(w, 5, "filter"), S("alertname=\"Disk\""));
}

static void the_range_is_the_day_before_its_end(void **state)
{
    struct tool_world *w = *state;
    w->data = (const struct reply[]){{200, "{\"events\":[]}"}};
    assert_true(tool_run_line(w, TO "-o json history --limit=0 --to=2026-03-02T05:00:00+01:00"));
    check_streams(w, "[]\n", "");
    check_str(param(w, 0, "from"), S("2026-03-01T04:00:00Z"));
    check_str(param(w, 0, "limit"), S("1000"));
}

static void quiet_ids_cannot_colour_the_terminal(void **state)
{
#define SILENCE                                                                                    \
    "{\"id\":\"\\u001b[31m\",\"startsAt\":\"2026-01-05T00:00:00Z\",\"endsAt\":\"2026-01-06T00:00:" \
    "00Z\"}"
    struct tool_world *w = *state;
    w->world.is_terminal = w->world.has_colours = true;
    w->data = (const struct reply[]){{200, "[" SILENCE "]"}};
    assert_true(tool_run_line(w, TO "silence query -q"));
    check_streams(w, "\\x1b[31m\n", "");
    w->data = (const struct reply[]){{200, SILENCE}, {200, "{\"silenceID\":\"\\u001b[31m\"}"}};
    assert_true(tool_run_line(w, TO "silence update 1 -d 1h -q"));
    check_streams(w, "\\x1b[31m\n", "");
}

int test_amtool_on_call(void);
int test_amtool_on_call(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(many_alerts_take_several_requests, set_up, tear_down),
        cmocka_unit_test_setup_teardown(large_alerts_take_several_requests, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_configuration_file_has_the_defaults, set_up, tear_down),
        cmocka_unit_test_setup_teardown(failures_name_their_cause, set_up, tear_down),
        cmocka_unit_test_setup_teardown(pages_become_one_line_per_event, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_range_is_the_day_before_its_end, set_up, tear_down),
        cmocka_unit_test_setup_teardown(quiet_ids_cannot_colour_the_terminal, set_up, tear_down),
    };
    return run_group("amtool on call", tests);
}
