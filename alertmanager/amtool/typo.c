// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/amtool/typo.h"

#include "base/text/typo_distance.h"

str typo_proposal(const struct flags *f, const struct flags_chosen *chosen, size_t depth, str word,
                  struct arena *mem)
{
    const struct flags_command *list = depth ? chosen->path[depth - 1]->commands : f->commands;
    size_t count = depth ? chosen->path[depth - 1]->command_count : f->command_count;
    size_t fewest = word.n < 6 ? 2 : 3;
    const char *nearest = NULL;
    for (size_t i = 0; i < count && str_find(word, '=') == STR_NONE; i++) {
        str name = str_c(list[i].name);
        size_t edits =
            word.n >= 3 && str_starts(name, word) ? 1 : typo_distance(word, name, fewest);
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
