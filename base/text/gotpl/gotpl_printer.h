// SPDX-License-Identifier: Apache-2.0
// gotpl_printer.h: the state of printing values, shared by gotpl_print.c and gotpl_format.c.
#pragma once
#include "base/text/go/gofmt.h"
#include "base/text/gotpl/gotpl_internal.h"

struct printer {
    struct buf *b;
    struct gofmt f;
    bool is_erroring; // inside %!v(…), where String methods are not called
};

// `depth` is 0 for an argument, and greater for its elements and fields.
void print_value(struct printer *p, const struct tpl_value *v, uint32_t verb, int depth);
