// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/amtool/output.h"

#include "alertmanager/amtool/table.h"
#include "alertmanager/severity.h"
#include "base/core/controls.h"
#include "base/env.h"
#include "base/model/matcher.h"
#include "base/text/terminal.h"

struct output output_of(struct amtool *t)
{
    enum output_kind kind = str_eq(t->output, S("json"))       ? OUTPUT_JSON
                            : str_eq(t->output, S("extended")) ? OUTPUT_EXTENDED
                                                               : OUTPUT_SIMPLE;
    t->has_table = kind != OUTPUT_JSON;
    return (struct output){kind, t->date_format, t->world->has_colours, t->world->is_terminal};
}

struct json_list json_list_of(const json *array, struct arena *mem)
{
    struct json_list list = {.items = arena_array(mem, const json *, json_count(array))};
    json_each (item, array)
        list.items[list.count++] = item;
    return list;
}

static const json *member(const json *v, const char *name)
{
    return json_get_nocase(v, str_c(name));
}

static str text_of(const json *v, const char *name)
{
    return json_str(member(v, name));
}

// ---- order -------------------------------------------------------------------------------------

struct sort_item {
    struct gotime at;
    size_t index; // of equal times the first one stays the first
    const json *value;
};

static int compare_times(const void *a, const void *b)
{
    const struct sort_item *x = a, *y = b;
    int order = gotime_cmp(&x->at, &y->at);
    return order ? order : x->index < y->index ? -1 : 1;
}

static void sort_by_time(struct json_list *list, const char *name)
{
    struct arena mem = {0};
    struct sort_item *items = arena_array(&mem, struct sort_item, list->count);
    for (size_t i = 0; i < list->count; i++) {
        const json *v = list->items[i];
        items[i] = (struct sort_item){model_time(member(v, name)), i, v};
    }
    if (list->count)
        qsort(items, list->count, sizeof(*items), compare_times);
    for (size_t i = 0; i < list->count; i++)
        list->items[i] = items[i].value;
    arena_done(&mem);
}

// ---- cells -------------------------------------------------------------------------------------

// What the server sent. At a terminal it can neither start a row nor a column.
static void put_data(struct buf *text, const struct output *o, str data)
{
    if (o->is_terminal)
        buf_put_without_controls(text, data, CONTROLS_ONE_LINE);
    else
        buf_put(text, data);
}

static void put_cell(struct buf *text, const struct output *o, str cell)
{
    put_data(text, o, cell);
    buf_put_c(text, '\t');
}

static void put_time_cell(struct buf *text, const struct output *o, const json *v, const char *name)
{
    struct gotime t = model_time(member(v, name));
    buf_put_gotime(text, &t, o->date_format);
    buf_put_c(text, '\t');
}

// name="value" …, sorted by these texts; values as they are.
static void put_labels_cell(struct buf *text, const struct output *o, const json *labels)
{
    struct arena mem = {0};
    size_t count = 0;
    str *items = arena_array(&mem, str, json_count(labels));
    json_each (v, labels) {
        if (json_get(labels, json_key(v)) != v) // of equal names the last one counts
            continue;
        struct buf item = {.mem = &mem};
        buf_put(&item, json_key(v));
        buf_put(&item, S("=\""));
        buf_put(&item, json_str(v));
        buf_put_c(&item, '"');
        items[count++] = buf_str(&item);
    }
    if (count)
        qsort(items, count, sizeof(*items), str_cmp_items);
    for (size_t i = 0; i < count; i++) {
        buf_put(text, i ? S(" ") : S(""));
        put_data(text, o, items[i]);
    }
    buf_put_c(text, '\t');
    arena_done(&mem);
}

// Matchers are printed, not compiled: the server has accepted them.
static void put_matchers_cell(struct buf *text, const struct output *o, const json *list)
{
    bool is_set = o->kind == OUTPUT_EXTENDED, is_first = true;
    if (is_set)
        buf_put_c(text, '{');
    json_each (v, list) {
        struct matcher m = {.op = matcher_op_from_json(v),
                            .name = text_of(v, "name"),
                            .value = text_of(v, "value")};
        if (!is_first)
            buf_put_c(text, is_set ? ',' : ' ');
        is_first = false;
        defer(buf_done) struct buf matcher = {0};
        buf_put_matcher(&matcher, &m);
        put_data(text, o, buf_str(&matcher));
    }
    buf_put(text, is_set ? S("}\t") : S("\t"));
}

static void put_json_list(struct buf *out, const struct model *m, const struct json_list *list)
{
    struct json_writer w = {.out = out};
    json_array_begin(&w);
    for (size_t i = 0; i < list->count; i++)
        model_put(&w, m, list->items[i], NULL, 0);
    json_array_end(&w);
    buf_put_c(out, '\n');
}

static void put_json(struct buf *out, const struct model *m, const json *v)
{
    struct json_writer w = {.out = out};
    model_put(&w, m, v, NULL, 0);
    buf_put_c(out, '\n');
}

static void paint(struct buf *text, const struct output *o, size_t from, enum paint with)
{
    terminal_paint(text, from, o->has_colours ? with : PAINT_NONE);
}

static void put_titled_table(struct buf *out, const struct output *o, str text)
{
    defer(buf_done) struct buf painted = {0};
    size_t title_bytes = str_find(text, '\n');
    buf_put(&painted, str_slice(text, 0, title_bytes));
    paint(&painted, o, 0, PAINT_BOLD);
    buf_put(&painted, str_skip(text, title_bytes));
    table_put(out, buf_str(&painted));
}

// ---- alerts ------------------------------------------------------------------------------------

static enum paint paint_of_alert(const json *v)
{
    static const enum paint PAINTS[SEVERITIES] = {
        [SEVERITY_CRITICAL] = PAINT_RED, [SEVERITY_WARNING] = PAINT_YELLOW};
    const json *labels = member(v, "labels");
    if (str_eq(text_of(member(v, "status"), "state"), S("suppressed")))
        return PAINT_DIM;
    return PAINTS[severity_of(text_of(labels, "severity"), text_of(labels, "priority"))];
}

static void put_alert_row(struct buf *text, const struct output *o, const json *v)
{
    size_t from = text->n;
    if (o->kind == OUTPUT_EXTENDED) {
        put_labels_cell(text, o, member(v, "labels"));
        put_labels_cell(text, o, member(v, "annotations"));
        put_time_cell(text, o, v, "startsAt");
        put_time_cell(text, o, v, "endsAt");
        put_cell(text, o, text_of(v, "generatorURL"));
    } else {
        put_cell(text, o, json_str(json_get(member(v, "labels"), S("alertname"))));
        put_time_cell(text, o, v, "startsAt");
        put_cell(text, o, json_str(json_get(member(v, "annotations"), S("summary"))));
    }
    put_cell(text, o, text_of(member(v, "status"), "state"));
    paint(text, o, from, paint_of_alert(v));
    buf_put_c(text, '\n');
}

void output_alerts(struct buf *out, const struct output *o, struct json_list *alerts)
{
    if (o->kind == OUTPUT_JSON) {
        put_json_list(out, &MODEL_ALERT, alerts);
        return;
    }
    defer(buf_done) struct buf text = {0};
    sort_by_time(alerts, "startsAt");
    buf_put(&text, o->kind == OUTPUT_EXTENDED
                       ? S("Labels\tAnnotations\tStarts At\tEnds At\tGenerator URL\tState\t\n")
                       : S("Alertname\tStarts At\tSummary\tState\t\n"));
    for (size_t i = 0; i < alerts->count; i++)
        put_alert_row(&text, o, alerts->items[i]);
    put_titled_table(out, o, buf_str(&text));
}

// ---- silences ----------------------------------------------------------------------------------

static void put_silence_row(struct buf *text, const struct output *o, const json *v)
{
    put_cell(text, o, text_of(v, "id"));
    put_matchers_cell(text, o, member(v, "matchers"));
    if (o->kind == OUTPUT_EXTENDED)
        put_time_cell(text, o, v, "startsAt");
    put_time_cell(text, o, v, "endsAt");
    if (o->kind == OUTPUT_EXTENDED)
        put_time_cell(text, o, v, "updatedAt");
    put_cell(text, o, text_of(v, "createdBy"));
    put_cell(text, o, text_of(v, "comment"));
    buf_put_c(text, '\n');
}

void output_silences(struct buf *out, const struct output *o, struct json_list *silences)
{
    if (o->kind == OUTPUT_JSON) {
        put_json_list(out, &MODEL_SILENCE, silences);
        return;
    }
    defer(buf_done) struct buf text = {0};
    sort_by_time(silences, "endsAt");
    buf_put(&text, o->kind == OUTPUT_EXTENDED
                       ? S("ID\tMatchers\tStarts At\tEnds At\tUpdated At\tCreated By\tComment\t\n")
                       : S("ID\tMatchers\tEnds At\tCreated By\tComment\t\n"));
    for (size_t i = 0; i < silences->count; i++)
        put_silence_row(&text, o, silences->items[i]);
    put_titled_table(out, o, buf_str(&text));
}

// ---- decisions ---------------------------------------------------------------------------------

static void put_decision_row(struct buf *text, const struct output *o, const json *group,
                             const json *v)
{
    double times = json_number(member(v, "times"));
    str error = text_of(v, "error");
    put_time_cell(text, o, v, "at");
    if (o->kind == OUTPUT_EXTENDED) {
        put_time_cell(text, o, v, "since");
        put_cell(text, o, text_of(v, "member"));
        put_cell(text, o, text_of(group, "integration"));
    }
    put_cell(text, o, text_of(group, "receiver"));
    put_labels_cell(text, o, member(group, "labels"));
    put_data(text, o, text_of(v, "meaning"));
    buf_put(text, error.n ? S(" ") : S(""));
    put_data(text, o, error);
    if (times > 1)
        buf_printf(text, " (%.0f times)", times);
    buf_put(text, S("\t\n"));
}

void output_decisions(struct buf *out, const struct output *o, const struct json_list *groups)
{
    if (o->kind == OUTPUT_JSON) {
        put_json_list(out, &MODEL_DECIDED, groups);
        return;
    }
    defer(buf_done) struct buf text = {0};
    buf_put(&text, o->kind == OUTPUT_EXTENDED
                       ? S("Decided At\tSince\tMember\tIntegration\tReceiver\tGroup\tDecision\t\n")
                       : S("Decided At\tReceiver\tGroup\tDecision\t\n"));
    for (size_t i = 0; i < groups->count; i++) {
        json_each (v, member(groups->items[i], "decisions"))
            put_decision_row(&text, o, groups->items[i], v);
    }
    put_titled_table(out, o, buf_str(&text));
}

// ---- tests of receivers ------------------------------------------------------------------------

static void put_trial_row(struct buf *text, const struct output *o, const json *v)
{
    str answer = text_of(v, "answer"), error = text_of(v, "error"),
        left_out = text_of(v, "leftOut");
    bool is_delivered = json_bool(member(v, "delivered"));
    put_cell(text, o, text_of(v, "integration"));
    put_cell(text, o, text_of(v, "status"));
    size_t from = text->n;
    put_cell(text, o, is_delivered ? S("delivered") : S("FAILED"));
    paint(text, o, from, is_delivered ? PAINT_GREEN : PAINT_RED);
    put_data(text, o, is_delivered ? answer : error);
    if (left_out.n) {
        buf_put(text, S(" (without "));
        put_data(text, o, left_out);
        buf_put_c(text, ')');
    }
    buf_put_c(text, '\n');
}

void output_trials(struct buf *out, const struct output *o, const struct json_list *trials)
{
    if (o->kind == OUTPUT_JSON) {
        put_json_list(out, &MODEL_TRIAL, trials);
        return;
    }
    defer(buf_done) struct buf text = {0};
    for (size_t i = 0; i < trials->count; i++)
        put_trial_row(&text, o, trials->items[i]);
    table_put(out, buf_str(&text));
}

// ---- configuration and cluster -----------------------------------------------------------------

void output_status(struct buf *out, const struct output *o, const json *status)
{
    static const char *const INFOS[] = {"buildUser", "goVersion", "revision",
                                        "version",   "branch",    "buildDate"};
    if (o->kind == OUTPUT_JSON) {
        put_json(out, &MODEL_STATUS, status);
        return;
    }
    buf_put(out, text_of(member(status, "config"), "original"));
    buf_put_c(out, '\n');
    if (o->kind == OUTPUT_SIMPLE)
        return;
    const json *info = member(status, "versionInfo");
    for (size_t i = 0; i < ARRAY_LEN(INFOS); i++) {
        buf_printf(out, "%s ", INFOS[i]);
        buf_put(out, text_of(info, INFOS[i]));
        buf_put_c(out, '\n');
    }
    struct arena mem = {0};
    str uptime = model_time_text(model_time(member(status, "uptime")), &mem);
    buf_printf(out, "uptime %.*s\n", STR(uptime));
    arena_done(&mem);
}

struct peer {
    str host, address, name;
    struct addr ip; // of no IP address: none, which comes first
    int64_t port;
    size_t index;
};

static struct peer read_peer(const json *v, size_t index)
{
    struct peer p = {.address = text_of(v, "address"), .name = text_of(v, "name"), .index = index};
    str port;
    if (!str_cut_last(p.address, ':', &p.host, &port) || !str_to_i64(port, &p.port))
        p.port = 0;
    if (str_starts(p.host, S("[")) && str_ends(p.host, S("]")))
        p.host = str_slice(p.host, 1, p.host.n - 1);
    if (!addr_parse_ip(p.host, &p.ip))
        p.ip.ip_bytes = 0;
    return p;
}

// An IPv4 address is ordered as ::ffff:a.b.c.d.
static str ip_key(const struct addr *a, uint8_t room[16])
{
    if (a->ip_bytes != 4)
        return str_from(a->ip, a->ip_bytes);
    memset(room, 0, 10);
    memset(room + 10, 0xff, 2);
    memcpy(room + 12, a->ip, 4);
    return str_from(room, 16);
}

static int compare_peers(const void *a, const void *b)
{
    const struct peer *x = a, *y = b;
    uint8_t room_x[16], room_y[16];
    int order = str_cmp(ip_key(&x->ip, room_x), ip_key(&y->ip, room_y));
    if (order == 0 && str_eq(x->host, y->host) && x->port != y->port)
        order = x->port < y->port ? -1 : 1;
    return order ? order : x->index < y->index ? -1 : 1;
}

static void put_peers(struct buf *text, const struct output *o, const json *list)
{
    struct arena mem = {0};
    size_t count = 0;
    struct peer *peers = arena_array(&mem, struct peer, json_count(list));
    json_each (v, list) {
        peers[count] = read_peer(v, count);
        count++;
    }
    if (count)
        qsort(peers, count, sizeof(*peers), compare_peers);
    for (size_t i = 0; i < count; i++) {
        put_cell(text, o, peers[i].address);
        put_cell(text, o, peers[i].name);
        buf_put_c(text, '\n');
    }
    arena_done(&mem);
}

void output_cluster(struct buf *out, const struct output *o, const json *cluster)
{
    if (o->kind == OUTPUT_JSON) {
        put_json(out, &MODEL_CLUSTER, cluster);
        return;
    }
    defer(buf_done) struct buf text = {0};
    buf_put(&text, S("Cluster Status:\t"));
    put_data(&text, o, text_of(cluster, "status"));
    buf_put(&text, S("\nNode Name:\t"));
    put_data(&text, o, text_of(cluster, "name"));
    buf_put_c(&text, '\n');
    if (o->kind == OUTPUT_EXTENDED) {
        buf_put(&text, S("\nAddress\tName\n"));
        put_peers(&text, o, member(cluster, "peers"));
    }
    table_put(out, buf_str(&text));
}
