// SPDX-License-Identifier: Apache-2.0
// metrics.h: counters, gauges, histograms and their text exposition.
//
// A registry holds metric families, sorted by name. A family's series are its children. Look up a
// child once by its label values; updates then need no lookup or lock. Core thread only.
#pragma once
#include "base/core/numbers/time.h"
#include "base/core/strings/buf.h"

struct metrics; // the registry
struct metric_family;

enum metric_kind {
    METRIC_COUNTER,
    METRIC_GAUGE,
    METRIC_HISTOGRAM,
    METRIC_SUMMARY,   // without quantiles
    METRIC_VMRANGE,   // VictoriaMetrics' histogram with logarithmic buckets
    METRIC_QUANTILES, // VictoriaMetrics' summary with quantiles
};

#define METRIC_LABELS_MAX  8
#define METRIC_BUCKETS_MAX 32
// The most series per family. Further series share one child whose label values are all "overflow".
#define METRIC_CHILDREN_MAX 100000

struct metric { // counter or gauge
    double value;
};

struct histogram {        // without bounds, it is a summary without quantiles
    const double *bounds; // ascending upper bounds, without +Inf
    size_t bound_count;
    uint64_t *counts; // observations per bucket; bound_count + 1 elements
    uint64_t count;
    double sum;
};

struct metrics *metrics_new(void);
void metrics_free(struct metrics *m);

// Registers a family. name, help and bounds are borrowed. label_names is a comma-separated list or
// "", in which a constant label has its value: "status,version=v2". Registering the same family
// again returns it; a name reused with another kind or other labels panics.
struct metric_family *metrics_family(struct metrics *m, enum metric_kind kind, const char *name,
                                     const char *help, const char *label_names,
                                     const double *bounds, size_t bound_count);

// Returns the child with these values, one per non-constant label. A new child starts at zero. The
// pointer is valid until the child is removed.
struct metric *metric_get(struct metric_family *f, const str *values);
struct histogram *histogram_get(struct metric_family *f, const str *values);
void metric_remove(struct metric_family *f, const str *values); // a missing child is fine
void metric_remove_all(struct metric_family *f);

// Registers a callback that runs before each exposition, to set computed values.
void metrics_on_collect(struct metrics *m, void (*fn)(void *owner), void *owner);

// A counter or gauge with very many series can have a row reader in place of children. The reader
// yields the series one by one during the exposition. Its data may change between two calls.
struct metric_row {
    size_t at[2];                  // the reader's own cursor, initially zero
    str values[METRIC_LABELS_MAX]; // the label values; valid until the next call
    char text[24];                 // optional storage for one label value
    double value;
};
// Fills in the next row, or returns false at the end.
typedef bool metric_rows_fn(void *owner, const void *what, struct metric_row *row);
// Up to METRIC_SIBLINGS_MAX families may have the same reader and owner. They are siblings.
#define METRIC_SIBLINGS_MAX 8
void metric_read_rows(struct metric_family *f, metric_rows_fn *fn, void *owner, const void *what);

// Shorthands for families without labels.
struct metric *metrics_counter(struct metrics *m, const char *name, const char *help);
struct metric *metrics_gauge(struct metrics *m, const char *name, const char *help);
struct histogram *metrics_histogram(struct metrics *m, const char *name, const char *help,
                                    const double *bounds, size_t bound_count);

static inline void metric_add(struct metric *c, double x)
{
    c->value += x;
}

static inline void metric_inc(struct metric *c)
{
    c->value += 1;
}

static inline void metric_set(struct metric *g, double x)
{
    g->value = x;
}

void histogram_observe(struct histogram *h, double x);

extern const double METRIC_BUCKETS_DEFAULT[11]; // client_golang's: .005 … 10

// Prometheus text 0.0.4 as client_golang writes it: families by name, series by label values,
// labels by name. A family without children is left out. with_metadata: # HELP, # TYPE.
void metrics_expose(struct metrics *m, bool with_metadata, struct buf *out);

// OpenMetrics 1.0, with the same series. Families that its types cannot express (a counter without
// _total, vmrange buckets) get the type "unknown".
void metrics_expose_open(struct metrics *m, struct buf *out);

// VictoriaMetrics' form: whole numbers in full, labels in the order of registration with ", "
// between them, histograms by vmrange (bounds NULL) or le. with_metadata: # HELP name, # TYPE.
void metrics_expose_vm(struct metrics *m, bool with_metadata, struct buf *out);

// An exposition in any of the three formats, written in pieces. The registry may change between
// pieces. Set the first four members, and zero the rest.
struct exposition {
    struct metrics *metrics;
    bool is_vm, is_open, with_metadata;
    const char *family; // the name of the current family; NULL before the start
    size_t put_count;   // the children or rows of that family already written
    struct metric_row rows[METRIC_SIBLINGS_MAX]; // that family's, and its later siblings'
};
// Appends series until `out` has at least `full` bytes. Returns false when the exposition is done.
bool exposition_put(struct exposition *e, size_t full, struct buf *out);

// ---- VictoriaMetrics' histograms ----------------------------------------------------------------

// 18 buckets per decade from 1e-9 to 1e18, plus one at each end. Empty buckets and empty histograms
// are not exposed. Negative values and NaN are ignored.
#define VMRANGE_DECADE_MIN (-9)
#define VMRANGE_DECADE_MAX 18
#define VMRANGE_PER_DECADE 18
#define VMRANGE_BUCKETS    ((size_t)(VMRANGE_DECADE_MAX - VMRANGE_DECADE_MIN) * VMRANGE_PER_DECADE)

struct vmrange {
    uint64_t counts[VMRANGE_BUCKETS];
    uint64_t below, above;
    double sum;
};

struct vmrange *vmrange_get(struct metric_family *f, const str *values); // kind METRIC_VMRANGE
void vmrange_observe(struct vmrange *h, double x);

// ---- VictoriaMetrics' summaries -----------------------------------------------------------------

// Quantiles 0.5, 0.9, 0.97, 0.99 and 1 over the last five minutes, from a bounded sample. _sum and
// _count cover all observations. The owner must call quantile_summary_rotate every QUANTILE_WINDOW
// / 2.
#define QUANTILE_WINDOW      DUR_MINUTES(5)
#define QUANTILE_SAMPLES_MAX 256

struct quantile_window {
    double samples[QUANTILE_SAMPLES_MAX];
    uint64_t seen; // observations in this window; may exceed the number of samples
};

struct quantile_summary {
    struct quantile_window current, previous; // quantiles are computed over both halves
    uint64_t count;
    double sum;
};

struct quantile_summary *quantile_summary_get(struct metric_family *f, const str *values);
void quantile_summary_observe(struct quantile_summary *s, double x);
void quantile_summary_rotate(struct metric_family *f); // rotates every child of the family
