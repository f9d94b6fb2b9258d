// SPDX-License-Identifier: Apache-2.0
// Writes /metrics in the formats of client_golang, VictoriaMetrics and OpenMetrics.
#include <math.h>

#include "base/core/memory/alloc.h"
#include "base/core/numbers/f64.h"
#include "base/metrics/metrics_internal.h"

struct writer {
    struct buf *out;
    bool is_vm;
    const char *only_suffix; // if set, only series with this suffix are written
};

static void put_value(const struct writer *w, double x)
{
    if (w->is_vm && x == trunc(x) && fabs(x) < 0x1p63)
        buf_put_i64(w->out, (int64_t)x);
    else if (x == 0)
        buf_put_c(w->out, '0'); // never -0
    else
        buf_put_f64_shortest(w->out, x);
}

static void put_escaped(struct buf *out, str s, bool quotes_too)
{
    size_t from = 0;
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];
        if (c != '\\' && c != '\n' && (c != '"' || !quotes_too))
            continue;
        buf_put(out, str_slice(s, from, i));
        buf_put_c(out, '\\');
        buf_put(out, c == '\n' ? S("n") : str_slice(s, i, i + 1));
        from = i + 1;
    }
    buf_put(out, str_skip(s, from));
}

static void put_label(struct buf *out, str name, str value)
{
    buf_put(out, name);
    buf_put(out, S("=\""));
    put_escaped(out, value, true);
    buf_put_c(out, '"');
}

// Writes {a="x",b="y"} with an optional last label (le, vmrange, quantile). Writes nothing if there
// are no labels.
static void put_labels(const struct writer *w, const struct metric_family *f, const str *values,
                       const char *extra_name, str extra_value)
{
    if (f->label_count == 0 && !extra_name)
        return;
    buf_put_c(w->out, '{');
    for (size_t i = 0; i < f->label_count; i++) {
        const struct metric_label *label = &f->labels[w->is_vm ? i : f->by_name[i]];
        if (i)
            buf_put(w->out, w->is_vm ? S(", ") : S(","));
        put_label(w->out, label->name,
                  label->is_constant ? label->value : values[label->value_index]);
    }
    if (extra_name) {
        if (f->label_count)
            buf_put_c(w->out, ',');
        put_label(w->out, str_c(extra_name), extra_value);
    }
    buf_put_c(w->out, '}');
}

static void put_line_with(const struct writer *w, const struct metric_family *f, const str *values,
                          const char *suffix, const char *extra_name, str extra_value, double x)
{
    if (w->only_suffix && strcmp(suffix, w->only_suffix) != 0)
        return;
    buf_put(w->out, str_c(f->name));
    buf_put(w->out, str_c(suffix));
    put_labels(w, f, values, extra_name, extra_value);
    buf_put_c(w->out, ' ');
    put_value(w, x);
    buf_put_c(w->out, '\n');
}

static void put_line(const struct writer *w, const struct metric_family *f, const str *values,
                     const char *suffix, double x)
{
    put_line_with(w, f, values, suffix, NULL, S(""), x);
}

// ---- histograms and summaries --------------------------------------------------------------

static void put_histogram(const struct writer *w, const struct metric_family *f,
                          const struct metric_child *child)
{
    const struct histogram *h = child->value;
    if (f->kind == METRIC_HISTOGRAM) {
        defer(buf_done) struct buf bound = {0};
        uint64_t below = 0;
        for (size_t i = 0; i < h->bound_count; i++) {
            below += h->counts[i];
            buf_clear(&bound);
            buf_put_f64_shortest(&bound, h->bounds[i]);
            put_line_with(w, f, child->values, "_bucket", "le", buf_str(&bound), (double)below);
        }
        put_line_with(w, f, child->values, "_bucket", "le", S("+Inf"), (double)h->count);
    }
    put_line(w, f, child->values, "_sum", h->sum);
    put_line(w, f, child->values, "_count", (double)h->count);
}

// Writes the non-empty buckets and returns the total count. As upstream, the bounds come from
// repeated multiplication and have four significant digits.
static uint64_t put_vmranges(const struct writer *w, const struct metric_family *f,
                             const struct metric_child *child)
{
    const struct vmrange *h = child->value;
    uint64_t total = h->below + h->above;
    if (h->below)
        put_line_with(w, f, child->values, "_bucket", "vmrange", S("0...1.000e-09"),
                      (double)h->below);
    double factor = pow(10, 1.0 / VMRANGE_PER_DECADE);
    double upper = pow(10, VMRANGE_DECADE_MIN);
    for (size_t i = 0; i < VMRANGE_BUCKETS; i++) {
        double lower = upper;
        upper *= factor;
        if (!h->counts[i])
            continue;
        char range[48];
        int n = snprintf(range, sizeof(range), "%.3e...%.3e", lower, upper);
        put_line_with(w, f, child->values, "_bucket", "vmrange", str_from(range, (size_t)n),
                      (double)h->counts[i]);
        total += h->counts[i];
    }
    if (h->above)
        put_line_with(w, f, child->values, "_bucket", "vmrange", S("1.000e+18...+Inf"),
                      (double)h->above);
    return total;
}

static void put_vmrange(const struct writer *w, const struct metric_family *f,
                        const struct metric_child *child)
{
    const struct vmrange *h = child->value;
    uint64_t total = put_vmranges(w, f, child);
    if (total == 0)
        return;
    put_line(w, f, child->values, "_sum", h->sum);
    put_line(w, f, child->values, "_count", (double)total);
}

static int compare_doubles(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return x < y ? -1 : x > y;
}

static void put_quantiles(const struct writer *w, const struct metric_family *f,
                          const struct metric_child *child)
{
    static const struct {
        double phi;
        const char *text;
    } QUANTILES[] = {{0.5, "0.5"}, {0.9, "0.9"}, {0.97, "0.97"}, {0.99, "0.99"}, {1, "1"}};
    const struct quantile_summary *s = child->value;
    double samples[2 * QUANTILE_SAMPLES_MAX];
    size_t current = (size_t)MIN(s->current.seen, QUANTILE_SAMPLES_MAX);
    size_t previous = (size_t)MIN(s->previous.seen, QUANTILE_SAMPLES_MAX);
    size_t n = current + previous;
    memcpy(samples, s->current.samples, current * sizeof(double));
    memcpy(samples + current, s->previous.samples, previous * sizeof(double));
    qsort(samples, n, sizeof(double), compare_doubles);
    if (s->count) {
        put_line(w, f, child->values, "_sum", s->sum);
        put_line(w, f, child->values, "_count", (double)s->count);
    }
    for (size_t i = 0; i < ARRAY_LEN(QUANTILES) && n > 0; i++) {
        size_t at = MIN(n - 1, (size_t)(QUANTILES[i].phi * (double)(n - 1) + 0.5));
        put_line_with(w, f, child->values, "", "quantile", str_c(QUANTILES[i].text), samples[at]);
    }
}

// ---- families ------------------------------------------------------------------------------

static const char *kind_name(enum metric_kind kind)
{
    switch (kind) {
    case METRIC_COUNTER:
        return "counter";
    case METRIC_GAUGE:
        return "gauge";
    case METRIC_HISTOGRAM:
    case METRIC_VMRANGE:
        return "histogram";
    case METRIC_SUMMARY:
    case METRIC_QUANTILES:
        break;
    }
    return "summary";
}

static void put_child(const struct writer *w, const struct metric_family *f,
                      const struct metric_child *child)
{
    switch (f->kind) {
    case METRIC_COUNTER:
    case METRIC_GAUGE:
        put_line(w, f, child->values, "", ((const struct metric *)child->value)->value);
        return;
    case METRIC_HISTOGRAM:
    case METRIC_SUMMARY:
        put_histogram(w, f, child);
        return;
    case METRIC_VMRANGE:
        put_vmrange(w, f, child);
        return;
    case METRIC_QUANTILES:
        put_quantiles(w, f, child);
        return;
    }
}

// Orders children by their label values, with the labels sorted by name.
static int compare_children(const void *a, const void *b, void *owner)
{
    const struct metric_child *x = *(struct metric_child *const *)a;
    const struct metric_child *y = *(struct metric_child *const *)b;
    const struct metric_family *f = owner;
    for (size_t i = 0; i < f->label_count; i++) {
        const struct metric_label *label = &f->labels[f->by_name[i]];
        int order = label->is_constant
                        ? 0
                        : str_cmp(x->values[label->value_index], y->values[label->value_index]);
        if (order)
            return order;
    }
    return 0;
}

static void sort_children(struct metric_family *f)
{
    if (f->sorted && !f->sorted_is_stale)
        return;
    f->sorted = mem_resize(f->sorted, MAX(f->children.count, 1), sizeof(struct metric_child *));
    size_t count = 0;
    map_each (struct metric_child, child, &f->children)
        f->sorted[count++] = child;
    qsort_r(f->sorted, count, sizeof(struct metric_child *), compare_children, f);
    f->sorted_is_stale = false;
}

static void put_metadata(const struct writer *w, const struct metric_family *f)
{
    buf_printf(w->out, "# HELP %s", f->name);
    if (!w->is_vm) {
        buf_put_c(w->out, ' ');
        put_escaped(w->out, str_c(f->help), false);
    }
    buf_printf(w->out, "\n# TYPE %s %s\n", f->name, kind_name(f->kind));
}

static void put_open_head(const struct writer *w, const struct metric_family *f, str name,
                          const char *type)
{
    const char *suffix = w->only_suffix ? w->only_suffix : "";
    buf_printf(w->out, "# HELP %.*s%s ", STR(name), suffix);
    put_escaped(w->out, str_c(f->help), true);
    buf_printf(w->out, "\n# TYPE %.*s%s %s\n", STR(name), suffix, type);
}

static int compare_name(const void *name, const void *family)
{
    return str_cmp(*(const str *)name, str_c((*(struct metric_family *const *)family)->name));
}

// OpenMetrics names a counter's family without _total. If that suffix is missing or the shorter
// name is taken, the type is "unknown".
static void put_open_metadata(const struct metrics *m, const struct writer *w,
                              const struct metric_family *f)
{
    str name = str_c(f->name), stem, last;
    if (f->kind != METRIC_COUNTER)
        put_open_head(w, f, name, kind_name(f->kind));
    else if (str_cut_last(name, '_', &stem, &last) && str_eq(last, S("total")) &&
             !bsearch(&stem, m->families.items, m->families.count, sizeof(struct metric_family *),
                      compare_name))
        put_open_head(w, f, stem, "counter");
    else
        put_open_head(w, f, name, "unknown");
}

static void put_open_vmranges(struct writer w, const struct metric_family *f)
{
    static const char *const PARTS[] = {"_bucket", "_sum", "_count"};
    for (size_t part = 0; part < ARRAY_LEN(PARTS) && f->children.count > 0; part++) {
        w.only_suffix = PARTS[part];
        put_open_head(&w, f, str_c(f->name), "unknown");
        for (size_t i = 0; i < f->children.count; i++)
            put_child(&w, f, f->sorted[i]);
    }
}

// Writes the family's next child or row. Returns false if none is left.
static bool put_next(struct exposition *e, const struct writer *w, struct metric_family *f)
{
    sort_children(f);
    if (e->is_open && f->kind == METRIC_VMRANGE) {
        put_open_vmranges(*w, f);
        return false;
    }
    if (f->read_row ? !f->read_row(f->rows_owner, f->rows_what, &e->rows[0])
                    : e->put_count >= f->children.count)
        return false;
    if (e->put_count == 0 && e->is_open)
        put_open_metadata(e->metrics, w, f);
    else if (e->put_count == 0 && e->with_metadata)
        put_metadata(w, f);
    if (f->read_row)
        put_line(w, f, e->rows[0].values, "", e->rows[0].value);
    else
        put_child(w, f, f->sorted[e->put_count]);
    e->put_count++;
    return true;
}

// ---- siblings ------------------------------------------------------------------------------
// A rule has five series with the same labels, of which its ID is random. gzip finds equal text
// only within 32 KiB, so a scrape is less than half as large if these series stand together. Only
// VictoriaMetrics' format without metadata allows that.

struct siblings {
    struct metric_family *items[METRIC_SIBLINGS_MAX];
    size_t count;
};

// Returns the siblings of a family that has a row reader, itself included, sorted by name.
static struct siblings siblings_of(const struct metrics *m, const struct metric_family *f)
{
    struct siblings all = {0};
    for (size_t i = 0; i < m->families.count; i++) {
        struct metric_family *other = m->families.items[i];
        if (other->read_row != f->read_row || other->rows_owner != f->rows_owner)
            continue;
        assert(all.count < METRIC_SIBLINGS_MAX);
        all.items[all.count++] = other;
    }
    return all;
}

// Writes the next row of each sibling. Returns false if none has one left.
static bool put_next_rows(struct exposition *e, const struct writer *w, const struct siblings *all)
{
    bool has_put = false;
    for (size_t i = 0; i < all->count; i++) {
        const struct metric_family *f = all->items[i];
        if (!f->read_row(f->rows_owner, f->rows_what, &e->rows[i]))
            continue;
        put_line(w, f, e->rows[i].values, "", e->rows[i].value);
        has_put = true;
    }
    return has_put;
}

// ---- the whole exposition ------------------------------------------------------------------

// Continues with a family until the output has `full` bytes. Returns false if the family is done.
static bool put_family(struct exposition *e, const struct writer *w, struct metric_family *f,
                       size_t full)
{
    bool is_interleaved = f->read_row && e->is_vm && !e->with_metadata;
    const struct siblings all = is_interleaved ? siblings_of(e->metrics, f) : (struct siblings){0};
    if (is_interleaved && all.items[0] != f) // it has been written with the first sibling
        return false;
    while (is_interleaved ? put_next_rows(e, w, &all) : put_next(e, w, f)) {
        if (w->out->n >= full)
            return true;
    }
    return false;
}

bool exposition_put(struct exposition *e, size_t full, struct buf *out)
{
    const struct metrics *m = e->metrics;
    const struct writer w = {.out = out, .is_vm = e->is_vm};
    bool is_there;
    for (size_t i = 0; i < m->collectors.count && !e->family; i++)
        m->collectors.items[i].fn(m->collectors.items[i].owner);
    for (size_t i = e->family ? metrics_position(m, e->family, &is_there) : 0;
         i < m->families.count; i++) {
        e->family = m->families.items[i]->name;
        if (put_family(e, &w, m->families.items[i], full))
            return true;
        e->put_count = 0;
        memset(e->rows, 0, sizeof(e->rows));
    }
    if (e->is_open)
        buf_put(out, S("# EOF\n"));
    return false;
}

void metrics_expose(struct metrics *m, bool with_metadata, struct buf *out)
{
    exposition_put(&(struct exposition){.metrics = m, .with_metadata = with_metadata}, SIZE_MAX,
                   out);
}

void metrics_expose_open(struct metrics *m, struct buf *out)
{
    exposition_put(&(struct exposition){.metrics = m, .is_open = true}, SIZE_MAX, out);
}

void metrics_expose_vm(struct metrics *m, bool with_metadata, struct buf *out)
{
    exposition_put(
        &(struct exposition){.metrics = m, .is_vm = true, .with_metadata = with_metadata}, SIZE_MAX,
        out);
}
