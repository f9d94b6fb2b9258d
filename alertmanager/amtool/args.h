// SPDX-License-Identifier: Apache-2.0
// args.h: what the arguments of a command mean: matchers, labels, the time of a silence.
//
// Every argument is one matcher, or several in braces: {a=b,c=~d}. The first one may be a bare
// text, which stands for the label alertname. Warnings about doubtful spellings go to the log,
// which is stderr: upstream writes them to stdout, where they spoil the output. With --verbose each
// matcher is logged.
#pragma once
#include "alertmanager/amtool/amtool.h"
#include "base/model/labels.h"
#include "base/model/matcher.h"
#include "base/text/go/gotime.h"

// Makes each argument one matcher: takes braces apart, and a first one that is no matcher becomes
// alertname="…". Errors: ERR_SYNTAX, also of a first one that begins as a matcher and is none: as
// an alertname it would make a silence that silences nothing.
bool args_complete(struct amtool *t, struct flag_strs *args, struct err *err);
// The same for an alert's labels, which know no braces: {a=b} is an alertname, as upstream's.
bool args_complete_labels(struct amtool *t, struct flag_strs *args, struct err *err);
// For `alert query` and `silence query`, as upstream: whatever the first one is if it is no matcher
// becomes alertname="…". The server reads the others. Gives back a first one that may have been
// meant as a matcher; else empty.
str args_complete_query(struct amtool *t, struct flag_strs *args);
// Says so where the query found nothing.
void args_warn(struct amtool *t, str doubtful, size_t found);

// A query with the parameter `filter` for each argument, and room for `extra` more parameters.
struct url_params args_filters(struct amtool *t, size_t extra);
void args_add_param(struct url_params *p, const char *name, str value); // into that room

// The matchers of all arguments, in their order; the first one has been logged by args_complete.
// They live in t->mem; the caller calls matchers_done, also after an error. Errors: ERR_SYNTAX.
bool args_matchers(struct amtool *t, const struct flag_strs *args, struct matchers *ret,
                   struct err *err);

struct label_array {
    struct label *items; // in t->mem, sorted by name, each name once
    size_t count;
};

// Arguments that are name=value: of equal names the last one counts. `complaint` is the error for
// another operator. Errors: ERR_SYNTAX, ERR_INVALID.
bool args_labels(struct amtool *t, const struct flag_strs *args, const char *complaint,
                 struct label_array *ret, struct err *err);

#define ARGS_LABELS_COMPLAINT      "labels must be specified as key=value pairs"
#define ARGS_ANNOTATIONS_COMPLAINT "annotations must be specified as key=value pairs"

// RFC 3339. Errors: ERR_SYNTAX with Go's text.
bool args_time(str text, struct gotime *ret, struct err *err);

struct span {
    struct gotime start, end;
};

// The alert that the arguments and --annotation describe, as the API takes a list of one. A time of
// year 1 is unset. Errors: as args_labels.
bool args_alert(struct amtool *t, const struct span *span, str *ret, struct err *err);

// Changes what is given: --start, --end, and --duration, which counts from the start and yields to
// --end. Errors: ERR_SYNTAX, ERR_INVALID ("silence cannot start after it ends" …).
bool args_span(const struct silence_flags *flags, struct span *span, struct err *err);
