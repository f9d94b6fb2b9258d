// SPDX-License-Identifier: Apache-2.0
// stored_value.h: the rounding that VictoriaMetrics applies to a stored value.
//
// VictoriaMetrics stores a 64-bit decimal mantissa and an exponent. Integers up to 2^55 are exact,
// and fractions keep 12 significant digits (15 above a million). Rule tests expect these rounded
// numbers.
#pragma once

double stored_value(double x); // infinities and NaN stay, -0 becomes 0
