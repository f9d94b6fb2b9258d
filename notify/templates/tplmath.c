// SPDX-License-Identifier: Apache-2.0
#include "notify/templates/tplmath.h"

#include "base/text/go/gofmt.h"

#include <math.h>

#define PLACES_MAX 15 // the decimal digits that a double always keeps

enum operation { ADD, SUBTRACT, MULTIPLY, DIVIDE, REMAINDER, MINIMUM, MAXIMUM };

static void put_decimal(const struct tpl_value *v, struct buf *out)
{
    buf_put_f64(out, v->f, 'f', -1);
}

const struct tpl_type TPL_DECIMAL = {
    .name = S_INIT("float64"), .kind = TPL_KIND_FLOAT, .put_text = put_decimal};

// ---- operands and results ----------------------------------------------------------------------

// A duration is no operand: its unit, the nanosecond, would surprise.
static bool is_integer(const struct tpl_value *v)
{
    return tpl_kind_of(v) == TPL_KIND_INT && v->type != &TPL_DURATION;
}

static bool to_float(const struct tpl_value *v, double *ret, struct err *err)
{
    enum tpl_kind kind = tpl_kind_of(v);
    if (kind == TPL_KIND_STRING)
        return (str_to_f64(str_trim(v->s), ret) && isfinite(*ret)) ||
               err_set(err, ERR_INVALID, "\"%.*s\" is not a number", STR(v->s));
    if (is_integer(v) || kind == TPL_KIND_FLOAT) {
        *ret = is_integer(v) ? (double)v->i : v->f;
        return true;
    }
    defer(buf_done) struct buf name = {0};
    tpl_put_type_name(&name, v);
    return err_set(err, ERR_INVALID, "a value of type %.*s is not a number%s", STR(buf_str(&name)),
                   v->type == &TPL_DURATION ? "; use its method Seconds" : "");
}

static bool overflow(struct err *err)
{
    return err_set(err, ERR_INVALID, "the result is out of range");
}

static bool return_float(double f, struct tpl_value *ret, struct err *err)
{
    *ret = (struct tpl_value){.type = &TPL_DECIMAL, .f = f == 0 ? 0 : f}; // never "-0"
    return isfinite(f) || overflow(err);
}

// ---- operations --------------------------------------------------------------------------------

// Returns false if the result overflows. A divisor is not 0.
static bool apply_integer(enum operation op, int64_t x, int64_t y, int64_t *ret)
{
    switch (op) {
    case ADD:
        return !ckd_add(ret, x, y);
    case SUBTRACT:
        return !ckd_sub(ret, x, y);
    case MULTIPLY:
        return !ckd_mul(ret, x, y);
    case DIVIDE:
        if (x == INT64_MIN && y == -1)
            return false;
        *ret = x / y;
        break;
    case REMAINDER:
        *ret = y == -1 ? 0 : x % y; // INT64_MIN % -1 would trap
        break;
    case MINIMUM:
        *ret = MIN(x, y);
        break;
    case MAXIMUM:
        *ret = MAX(x, y);
        break;
    }
    return true;
}

static double apply_float(enum operation op, double x, double y)
{
    switch (op) {
    case ADD:
        return x + y;
    case SUBTRACT:
        return x - y;
    case MULTIPLY:
        return x * y;
    case DIVIDE:
        return x / y;
    case REMAINDER:
        return fmod(x, y);
    case MINIMUM:
        return MIN(x, y);
    case MAXIMUM:
        break;
    }
    return MAX(x, y);
}

// Applies the operation to the operands from left to right.
static bool fold(enum operation op, const struct tpl_value *args, size_t count,
                 struct tpl_value *ret, struct err *err)
{
    bool are_integers = true;
    for (size_t i = 0; i < count; i++)
        are_integers = are_integers && is_integer(&args[i]);
    double x = 0, y = 0;
    if (!to_float(&args[0], &x, err))
        return false;
    int64_t integer = are_integers ? args[0].i : 0;
    for (size_t i = 1; i < count; i++) {
        if (!to_float(&args[i], &y, err))
            return false;
        if (y == 0 && (op == DIVIDE || op == REMAINDER))
            return err_set(err, ERR_INVALID, "division by zero");
        if (!are_integers)
            x = apply_float(op, x, y);
        else if (!apply_integer(op, integer, args[i].i, &integer))
            return overflow(err);
    }
    if (!are_integers)
        return return_float(x, ret, err);
    *ret = tpl_int(integer);
    return true;
}

#define FOLD(fn, op)                                                                               \
    bool fn(TPL_ARGS)                                                                              \
    {                                                                                              \
        return fold(op, args, count, ret, err);                                                    \
    }

FOLD(tplmath_add, ADD)
FOLD(tplmath_sub, SUBTRACT)
FOLD(tplmath_mul, MULTIPLY)
FOLD(tplmath_div, DIVIDE)
FOLD(tplmath_mod, REMAINDER)
FOLD(tplmath_min, MINIMUM)
FOLD(tplmath_max, MAXIMUM)

// ---- conversions -------------------------------------------------------------------------------

bool tplmath_int(TPL_ARGS)
{
    int64_t i = 0;
    double f = 0;
    if (is_integer(&args[0])) {
        i = args[0].i;
    } else if (tpl_kind_of(&args[0]) != TPL_KIND_STRING || !str_to_i64(str_trim(args[0].s), &i)) {
        if (!to_float(&args[0], &f, err))
            return false;
        if (fabs(f) >= 0x1p63)
            return overflow(err);
        i = (int64_t)f;
    }
    *ret = tpl_int(i);
    return true;
}

bool tplmath_float64(TPL_ARGS)
{
    double f = 0;
    return to_float(&args[0], &f, err) && return_float(f, ret, err);
}

bool tplmath_round(TPL_ARGS)
{
    double f = 0;
    int64_t places = count > 1 ? args[1].i : 0;
    if (count > 2 || places < 0 || places > PLACES_MAX)
        return err_set(err, ERR_INVALID, "want a number, and then 0 to %d places", PLACES_MAX);
    if (!to_float(&args[0], &f, err))
        return false;
    double scale = pow(10, (double)places);
    bool has_fraction = fabs(f * scale) < 0x1p52;
    return return_float(has_fraction ? round(f * scale) / scale : f, ret, err);
}
