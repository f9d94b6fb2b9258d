// SPDX-License-Identifier: Apache-2.0
#include "vmalert/flags/external_labels.h"

bool external_labels_parse(const struct flag_strs *flag, struct arena *mem,
                           const struct label **ret, size_t *ret_count, struct err *err)
{
    struct label *labels = arena_array(mem, struct label, flag->count + 1);
    size_t count = 0;
    for (size_t i = 0; i < flag->count; i++) {
        str name, value;
        if (flag->items[i].n == 0)
            continue;
        if (!str_cut(flag->items[i], '=', &name, &value))
            return err_set(
                err, ERR_INVALID,
                "missing '=' in `-label`. Write -external.label=name=value, not \"%.*s\"",
                STR(flag->items[i]));
        labels[count++] = (struct label){name, value};
    }
    *ret = labels;
    *ret_count = label_sort_unique(labels, count);
    return true;
}
