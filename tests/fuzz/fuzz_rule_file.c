// SPDX-License-Identifier: Apache-2.0
// A file gives groups whose rules know their lines, or a reason why not.
#include "rules/file/rule_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rule_file_text file = {.name = S("f"), .text = str_from(data, size)};
    const struct rule_file_options opt = {.default_interval = DUR_MINUTES(1)};
    struct err err = ERR_INIT;
    defer(rule_files_unref_p) struct rule_files *f = rule_files_parse(&file, 1, &opt, &err);
    assert((f != NULL) == (err.code == ERR_NONE));
    for (size_t i = 0; f && i < f->group_count; i++) {
        for (size_t j = 0; j < f->groups[i].rule_count; j++) {
            struct rule_lines lines = f->groups[i].rules[j].lines;
            assert(1 <= lines.first && lines.first <= lines.last && lines.last <= size);
        }
    }
    return 0;
}
