// SPDX-License-Identifier: Apache-2.0
// regex_re2.h: a C interface to libre2.
//
// A program is compiled on first use, by any thread, so patterns that regex.c matches by itself use
// none of libre2's memory.
#pragma once
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

struct re2_program;

// The errors for which libre2 names no part of the pattern have a kind of their own.
enum re2_error { RE2_OK, RE2_BAD_PIECE, RE2_BAD_PARENTHESES, RE2_BAD_UTF8, RE2_TOO_LARGE };

// Copies the pattern.
struct re2_program *re2_program_new(const char *pattern, size_t n, size_t program_bytes_max);
void re2_program_free(struct re2_program *p); // NULL is fine

// Compiles at once. On error, *ret_piece is the faulty part of the pattern, owned by the program.
enum re2_error re2_program_compile(struct re2_program *p, const char **ret_piece, size_t *ret_n);
const char *re2_program_error(struct re2_program *p); // in Go's words, which API clients get

size_t re2_program_group_count(struct re2_program *p);
int re2_program_group_index(struct re2_program *p, const char *name, size_t n); // -1: none

// Finds the leftmost match at or after `start`. Writes a pair of byte offsets per group to ret[0 …
// 2 × count), with SIZE_MAX for a group that did not match.
bool re2_program_find(struct re2_program *p, const char *text, size_t n, size_t start, size_t *ret,
                      size_t count);

#define RE2_FIND_GROUPS_MAX 65

const char *re2_program_pattern(const struct re2_program *p, size_t *ret_n);
size_t re2_program_size(struct re2_program *p); // the number of instructions

// Patterns that are matched together against a whole text. They are numbered from 0 as added.
struct re2_set;

struct re2_set *re2_set_new(size_t bytes_max);
void re2_set_free(struct re2_set *s);                               // NULL is fine
bool re2_set_add(struct re2_set *s, const char *pattern, size_t n); // false if it is invalid
bool re2_set_compile(struct re2_set *s);                            // false: too large
// Gets the numbers of the matching patterns, valid until the next call. Returns false if libre2 ran
// out of memory.
bool re2_set_match(struct re2_set *s, const char *text, size_t n, const int **ret,
                   size_t *ret_count);

#ifdef __cplusplus
}
#endif
