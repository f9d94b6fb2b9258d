// SPDX-License-Identifier: Apache-2.0
// stored_value.h: what VictoriaMetrics gives back of a number that was written to it.
//
// It keeps a decimal mantissa of 64 bits and an exponent: integers up to 2^55 stay as they are, of
// fractions 12 significant digits (15 above a million). Tests of rules are written against such
// numbers.
#pragma once

double stored_value(double x); // infinities and NaN stay, -0 becomes 0
