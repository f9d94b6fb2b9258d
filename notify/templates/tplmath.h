// SPDX-License-Identifier: Apache-2.0
// tplmath.h: the arithmetic functions of notification templates; tplfuncs.c lists them.
//
// An operand is an integer, a float, or a string with a number. The result is an integer if all
// operands are integers, and otherwise a float. A string always counts as a float, so the result's
// type does not depend on a label's value, and a `printf` or `gt` that works once always works.
// Errors: ERR_INVALID (an operand that is no finite number, division by zero, overflow).
#pragma once
#include "base/text/gotpl/gotpl.h"

// The type of float results. Unlike TPL_F64, it prints without an exponent.
extern const struct tpl_type TPL_DECIMAL;

tpl_call_fn tplmath_add, tplmath_sub, tplmath_mul, tplmath_div, tplmath_mod; // two operands or more
tpl_call_fn tplmath_min, tplmath_max;
tpl_call_fn tplmath_int;     // rounds towards zero; exact for a string with a 64-bit integer
tpl_call_fn tplmath_float64; // one operand
tpl_call_fn tplmath_round;   // an operand, and optionally the number of decimal places
