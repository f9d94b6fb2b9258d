// SPDX-License-Identifier: Apache-2.0
#include "base/model/place.h"

#include "base/core/memory/alloc.h"

#define FILLED_COUNT    3
#define MENTIONED_MAX   4
#define DETAILED_MAX    5
#define SHORT_BYTES_MAX 2
// What is searched for mentions.
#define TEXT_BYTES_MAX 1024
#define LABELS_MAX     64

#define STATE_METRICS "kube-state-metrics"

// Lists of label names, of which the first that an alert has counts.
#define WORKLOADS                                                                                  \
    "deployment statefulset daemonset job_name cronjob horizontalpodautoscaler exported_pod pod"

enum tier { TIER_CLUSTER, TIER_SERVICE, TIER_WORKLOAD, TIER_ADDRESS, TIER_VOLUME, TIER_OTHER };

static const char *const TIERS[TIER_OTHER] = {
    [TIER_CLUSTER] = "cluster environment env region datacenter site",
    [TIER_SERVICE] = "exported_namespace namespace service app",
    [TIER_WORKLOAD] = (WORKLOADS " host hostname node"),
    [TIER_ADDRESS] = "instance",
    [TIER_VOLUME] = "persistentvolumeclaim mountpoint",
};

// Returns the usual name of a label that is spelled like `cluster_id`, `k8s_pod_name` or
// `k8s.namespace.name`. Any other name is returned as it is.
static str usual_name(str name)
{
    static const char *const PREFIXES[] = {"k8s_", "k8s.", "kube_", "kubernetes_"};
    static const char *const SUFFIXES[] = {"_id", "_name", ".name", "Id", "ID", "Name"};
    if (str_eq(name, S("job_name"))) // this is a Kubernetes Job, and `job` is a scrape job
        return name;
    for (size_t i = 0; i < ARRAY_LEN(PREFIXES); i++)
        str_take_prefix(&name, str_c(PREFIXES[i]));
    for (size_t i = 0; i < ARRAY_LEN(SUFFIXES); i++) {
        if (str_ends(name, str_c(SUFFIXES[i])))
            return str_slice(name, 0, name.n - strlen(SUFFIXES[i]));
    }
    return name;
}

static enum tier tier_of(const struct label *l)
{
    str name = usual_name(l->name);
    enum tier tier = TIER_CLUSTER;
    while (tier < TIER_OTHER && !str_is_one_of(name, TIERS[tier]))
        tier++;
    return tier;
}

static str value_of(const struct place *p, const char *name)
{
    return label_view_value(p->labels, str_c(name));
}

// ---- labels that say little --------------------------------------------------------------------

static bool is_of_state_metrics(const struct place *p)
{
    return str_contains(value_of(p, "job"), S(STATE_METRICS)) ||
           str_contains(value_of(p, "service"), S(STATE_METRICS));
}

// A series gets its exporter's pod, container and namespace unless it has its own.
static bool has_exporters_pod(const struct place *p)
{
    str job = value_of(p, "job"), pod = value_of(p, "pod");
    if (is_of_state_metrics(p))
        return str_contains(pod, S(STATE_METRICS));
    return str_ends(job, S("exporter")) && str_contains(pod, job);
}

static bool is_about_node(const struct place *p)
{
    return is_of_state_metrics(p) ? value_of(p, "node").n > 0
                                  : str_ends(value_of(p, "job"), S("node-exporter"));
}

// `endpoint` may also be an application's own label, or kube-state-metrics' Endpoints object.
static bool is_scraped_port(const struct place *p, str endpoint)
{
    bool is_target = value_of(p, "instance").n > 0 && !is_of_state_metrics(p);
    return !str_contains(endpoint, S("/")) &&
           (is_target || str_starts(endpoint, S("http")) || str_ends(endpoint, S("metrics")));
}

bool place_is_scrape_label(const struct place *p, const struct label *l)
{
    bool is_in_kubernetes = value_of(p, "namespace").n > 0;
    str exporter = is_of_state_metrics(p) ? S(STATE_METRICS) : value_of(p, "job");
    if (str_is_one_of(l->name, "alertgroup metrics_path"))
        return true;
    if (str_eq(l->name, S("prometheus"))) // the operator's has the form namespace/name
        return str_contains(l->value, S("/"));
    if (str_eq(l->name, S("endpoint")))
        return is_in_kubernetes && is_scraped_port(p, l->value);
    if (str_eq(l->name, S("uid")))
        return is_in_kubernetes;
    if (str_is_one_of(l->name, "instance job"))
        return is_of_state_metrics(p);
    if (str_eq(l->name, S("service")))
        return (is_of_state_metrics(p) || has_exporters_pod(p)) && str_contains(l->value, exporter);
    if (str_eq(l->name, S("namespace"))) // a node has none of its own
        return has_exporters_pod(p) && is_about_node(p);
    if (str_eq(l->name, S("container")) && str_eq(l->value, S(STATE_METRICS)))
        return true;
    return str_is_one_of(l->name, "pod container") && has_exporters_pod(p);
}

// A mention does not count for these. Many rules mention `instance` whatever their exporter is, and
// a port has a name such as "metrics".
static bool is_never_chosen(const struct place *p, const struct label *l)
{
    if (l->value.n == 0 || str_is_one_of(l->name, "alertname alertgroup severity"))
        return true;
    bool is_address = str_is_one_of(l->name, "instance pod") && is_of_state_metrics(p);
    return (is_address || str_eq(l->name, S("endpoint"))) && place_is_scrape_label(p, l);
}

bool place_is_detail(const struct place *p, const struct label *l)
{
    for (size_t i = 0; i < p->count; i++) {
        if (str_eq(p->chosen[i]->value, l->value))
            return false;
    }
    bool may_be_name = !str_eq(l->name, S("job")) && !str_is_one_of(l->value, "true false");
    return may_be_name && tier_of(l) == TIER_OTHER && !is_never_chosen(p, l) &&
           !place_is_scrape_label(p, l);
}

static bool says_little(str value)
{
    size_t whole = str_count_digits(value, 0);
    size_t fraction = str_at(value, whole) == '.' ? 1 + str_count_digits(value, whole + 1) : 0;
    return value.n <= SHORT_BYTES_MAX || whole + fraction == value.n ||
           str_is_one_of(value, "true false");
}

void buf_put_place_label(struct buf *out, const struct place *p, const struct label *l)
{
    if (p->shows_names || says_little(l->value) || is_never_chosen(p, l) ||
        str_eq(l->name, S("uid")))
        buf_printf(out, "%.*s=", STR(l->name));
    buf_put(out, l->value);
}

void json_member_place(struct json_writer *w, const struct place *p)
{
    defer(buf_done) struct buf text = {0};
    json_member_object(w, "place");
    for (size_t i = 0; i < p->count; i++) {
        buf_clear(&text);
        buf_put_place_label(&text, p, p->chosen[i]);
        json_put_key(w, p->chosen[i]->name);
        json_put_str(w, buf_str(&text));
    }
    json_object_end(w);
}

// ---- choosing ----------------------------------------------------------------------------------

// Keeps the order of the tiers. Of two labels with one value, the one with a usual name stays.
static void choose(struct place *p, const struct label *l)
{
    size_t at = 0;
    while (at < p->count && !str_eq(p->chosen[at]->value, l->value))
        at++;
    enum tier tier = tier_of(l);
    if (at == PLACE_LABELS_MAX || (at < p->count && tier_of(p->chosen[at]) <= tier))
        return;
    p->count += at == p->count;
    for (; at > 0 && tier_of(p->chosen[at - 1]) > tier; at--)
        p->chosen[at] = p->chosen[at - 1];
    p->chosen[at] = l;
}

static bool is_in_word(str text, size_t at)
{
    char c = str_at(text, at);
    if (c == '.')
        return at > 0 && char_is_alnum(text.p[at - 1]) && char_is_alnum(str_at(text, at + 1));
    return char_is_alnum(c) || c == '-' || c == '_';
}

static bool has_word_at(str text, size_t at, str word)
{
    return str_at(word, 0) == text.p[at] && str_starts(str_skip(text, at), word) &&
           (at == 0 || !is_in_word(text, at - 1)) && !is_in_word(text, at + word.n);
}

bool place_is_mentioned(str text, str value)
{
    size_t at = 0;
    while (at < text.n && !has_word_at(text, at, value))
        at++;
    return at < text.n;
}

// Returns the length of the label dump or URL that the text begins with, or 0.
static size_t skipped_bytes(str text)
{
    if (str_starts(text, S("http://")) || str_starts(text, S("https://")))
        return MIN(str_find_any(text, 0, " \t\n"), text.n);
    if (!str_starts(text, S("map[")))
        return 0;
    size_t end = S("map[").n;
    for (int depth = 1; depth > 0 && end < text.n; end++)
        depth += (text.p[end] == '[') - (text.p[end] == ']');
    return end;
}

static void choose_mentioned(struct place *p, str text)
{
    const struct label *end = p->labels.items + MIN(p->labels.count, (size_t)LABELS_MAX);
    // Only at these bytes can a mention, a label dump or a URL begin.
    bool is_first_byte[UINT8_MAX + 1] = {['m'] = true, ['h'] = true};
    for (const struct label *l = p->labels.items; l < end; l++)
        is_first_byte[(uint8_t)str_at(l->value, 0)] = true;
    for (size_t at = 0; at < MIN(text.n, (size_t)TEXT_BYTES_MAX); at++) {
        if (!is_first_byte[(uint8_t)text.p[at]] || (at > 0 && is_in_word(text, at - 1)))
            continue;
        for (const struct label *l = p->labels.items; l < end; l++) {
            if (has_word_at(text, at, l->value) && !is_never_chosen(p, l))
                choose(p, l);
        }
        at += skipped_bytes(str_skip(text, at));
    }
}

static bool has_tier(const struct place *p, enum tier tier)
{
    for (size_t i = 0; i < p->count; i++) {
        if (tier_of(p->chosen[i]) == tier)
            return true;
    }
    return false;
}

static bool may_name_place(const struct place *p, const struct label *l)
{
    return l && l->value.n && !place_is_scrape_label(p, l);
}

struct other_spellings { // the labels whose names are spelled otherwise than usual
    const struct label *items[LABELS_MAX];
    size_t count;
};

// People read `cluster_name` more easily than `cluster_id`, so the sorted labels are taken from the
// end.
static void find_other_spellings(const struct place *p, struct other_spellings *ret)
{
    ret->count = 0;
    for (size_t i = MIN(p->labels.count, (size_t)LABELS_MAX); i-- > 0;) {
        if (usual_name(p->labels.items[i].name).n != p->labels.items[i].name.n)
            ret->items[ret->count++] = &p->labels.items[i];
    }
}

// Chooses the first of the names that the alert has, in its usual spelling or in another.
static void choose_first(struct place *p, const char *names, const struct other_spellings *others)
{
    for (str name, rest = str_c(names); rest.n;) {
        str_cut(rest, ' ', &name, &rest);
        const struct label *l = label_find(p->labels.items, p->labels.count, name);
        for (size_t i = 0; i < others->count && !may_name_place(p, l); i++)
            l = str_eq(usual_name(others->items[i]->name), name) ? others->items[i] : NULL;
        if (may_name_place(p, l)) {
            choose(p, l);
            return;
        }
    }
}

static const char *workload_names(const struct place *p)
{
    if (has_tier(p, TIER_WORKLOAD))
        return "";
    if (value_of(p, "persistentvolumeclaim").n > 0) // `node` is only the one that reports it
        return WORKLOADS;
    // Beside a namespace, `instance` and `job` usually name the exporter.
    if (value_of(p, "namespace").n > 0 && !has_exporters_pod(p))
        return TIERS[TIER_WORKLOAD];
    return WORKLOADS " host hostname node instance job";
}

struct place place_of(struct label_view labels, struct label_view annotations)
{
    struct place p = {.labels = labels};
    if (labels.count == 0)
        return p;
    str summary = label_view_value(annotations, S("summary"));
    choose_mentioned(&p, summary.n ? summary : label_view_value(annotations, S("title")));
    choose_mentioned(&p, label_view_value(annotations, S("description")));
    choose_mentioned(&p, label_view_value(annotations, S("message")));
    p.count = MIN(p.count, (size_t)MENTIONED_MAX);
    p.has_mentions = p.count > has_tier(&p, TIER_ADDRESS); // many rules add `instance` by habit
    UNZEROED struct other_spellings others;
    find_other_spellings(&p, &others);
    const char *const usual[] = {TIERS[TIER_VOLUME], workload_names(&p), TIERS[TIER_SERVICE]};
    for (size_t i = 0; i < ARRAY_LEN(usual) && p.count < FILLED_COUNT; i++)
        choose_first(&p, usual[i], &others);
    if (!has_tier(&p, TIER_ADDRESS))
        choose_first(&p, workload_names(&p), &others);
    choose_first(&p, TIERS[TIER_CLUSTER], &others); // the same pod may run in each
    return p;
}

void place_add_details(struct place *p)
{
    for (size_t i = 0; !p->has_mentions && i < p->labels.count && p->count < DETAILED_MAX; i++) {
        if (place_is_detail(p, &p->labels.items[i]))
            choose(p, &p->labels.items[i]);
    }
}

// ---- distinguishing ----------------------------------------------------------------------------

static int compare_looks(const void *left, const void *right)
{
    const struct place *a = *(struct place *const *)left, *b = *(struct place *const *)right;
    int order = str_cmp(value_of(a, "alertname"), value_of(b, "alertname"));
    order = order ? order : (int)a->count - (int)b->count;
    order = order ? order : a->shows_names - b->shows_names;
    for (size_t i = 0; order == 0 && i < a->count; i++) {
        order = str_cmp(a->chosen[i]->value, b->chosen[i]->value);
        if (order == 0 && a->shows_names)
            order = str_cmp(a->chosen[i]->name, b->chosen[i]->name);
    }
    return order;
}

struct difference {
    str name;
    size_t rank; // the lowest says the most; SIZE_MAX: there is none
};

static void find_difference(const struct place *p, const struct place *other,
                            struct difference *best)
{
    for (size_t i = 0; i < MIN(p->labels.count, (size_t)LABELS_MAX); i++) {
        const struct label *l = &p->labels.items[i];
        if (str_eq(l->value, label_view_value(other->labels, l->name)))
            continue;
        size_t flaws = (size_t)is_never_chosen(p, l) + place_is_scrape_label(p, l);
        size_t rank = flaws * (TIER_OTHER + 1) + tier_of(l);
        if (rank < best->rank || (rank == best->rank && str_cmp(l->name, best->name) < 0))
            *best = (struct difference){l->name, rank};
    }
}

static void add_label(struct place *p, str name)
{
    const struct label *l = label_find(p->labels.items, p->labels.count, name);
    for (size_t i = 0; i < p->count; i++) {
        if (p->chosen[i] == l) { // another alert has this value under another name
            p->shows_names = true;
            return;
        }
    }
    if (l && p->count < PLACE_LABELS_MAX)
        p->chosen[p->count++] = l;
}

// Adds one label to alerts that look the same. Returns false if their labels are equal.
static bool separate(struct place *const *same, size_t count)
{
    struct difference best = {.rank = SIZE_MAX};
    for (size_t i = 1; i < count; i++) {
        find_difference(same[0], same[i], &best);
        find_difference(same[i], same[0], &best);
    }
    for (size_t i = 0; i < count && best.rank != SIZE_MAX; i++)
        add_label(same[i], best.name);
    return best.rank != SIZE_MAX;
}

void places_distinguish(struct place *places, size_t count)
{
    struct place **order = mem_array(struct place *, count + 1);
    for (size_t i = 0; i < count; i++)
        order[i] = &places[i];
    bool has_changed = true;
    for (size_t round = 0; has_changed && round < PLACE_LABELS_MAX; round++) {
        has_changed = false;
        qsort((void *)order, count, sizeof(struct place *), compare_looks);
        for (size_t from = 0, to = 0; from < count; from = to) {
            while (to < count && compare_looks(&order[from], &order[to]) == 0)
                to++;
            has_changed |= separate(order + from, to - from);
        }
    }
    mem_free((void *)order);
}
