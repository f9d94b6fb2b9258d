// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/amtool/typo.h"

#define WORD_BYTES_MAX 24

// Returns the edit distance: insertions, deletions, substitutions and swaps of adjacent letters
// (optimal string alignment).
static size_t count_edits(str a, str b)
{
    size_t d[WORD_BYTES_MAX + 1][WORD_BYTES_MAX + 1] = {{0}};
    if (a.n > WORD_BYTES_MAX || b.n > WORD_BYTES_MAX)
        return SIZE_MAX;
    for (size_t i = 0; i <= a.n; i++) {
        for (size_t k = 0; k <= b.n; k++) {
            if (i == 0 || k == 0) {
                d[i][k] = i + k;
                continue;
            }
            d[i][k] = MIN(d[i - 1][k], d[i][k - 1]) + 1;
            d[i][k] = MIN(d[i][k], d[i - 1][k - 1] + (a.p[i - 1] != b.p[k - 1]));
            if (i > 1 && k > 1 && a.p[i - 1] == b.p[k - 2] && a.p[i - 2] == b.p[k - 1])
                d[i][k] = MIN(d[i][k], d[i - 2][k - 2] + 1);
        }
    }
    return d[a.n][b.n];
}

str typo_proposal(const struct flags *f, const struct flags_chosen *chosen, size_t depth, str word,
                  struct arena *mem)
{
    const struct flags_command *list = depth ? chosen->path[depth - 1]->commands : f->commands;
    size_t count = depth ? chosen->path[depth - 1]->command_count : f->command_count;
    size_t fewest = word.n < 6 ? 2 : 3;
    const char *nearest = NULL;
    for (size_t i = 0; i < count && str_find(word, '=') == STR_NONE; i++) {
        str name = str_c(list[i].name);
        size_t edits = word.n >= 3 && str_starts(name, word) ? 1 : count_edits(word, name);
        if (edits < fewest && !list[i].is_hidden && !str_eq(word, name)) {
            fewest = edits;
            nearest = list[i].name;
        }
    }
    struct buf line = {.mem = mem};
    for (size_t i = 0; nearest && i <= depth; i++)
        buf_printf(&line, "%s %s", i ? "" : f->program,
                   i < depth ? chosen->path[i]->name : nearest);
    return buf_str(&line);
}
