// SPDX-License-Identifier: Apache-2.0
// File patterns over a simulated disk.
#include <fnmatch.h>

#include "tests/sim/sim_internal.h"

bool sim_glob(struct env *e, str pattern, struct arena *mem, str **ret, size_t *ret_count,
              struct err *err)
{
    struct sim_proc *p = sim_proc(e);
    struct sim_disk *d = &p->node->disk;
    if (p->is_dead)
        return err_set(err, ERR_CANCELED, "the process is dead");
    size_t count = 0;
    list_each (l, &d->files)
        count++;
    list_each (l, &d->dirs)
        count++;
    str *paths = arena_array(mem, str, count);
    const char *c_pattern = arena_c(mem, pattern);
    count = 0;
    struct list *file = d->files.next, *dir = d->dirs.next;
    while (file != &d->files || dir != &d->dirs) { // merges the two sorted lists
        str f = file != &d->files ? str_c(list_item(file, struct sim_file, link)->path) : S("");
        str g = dir != &d->dirs ? str_c(list_item(dir, struct sim_dir, link)->path) : S("");
        bool is_file = g.n == 0 || (f.n && str_cmp(f, g) < 0);
        if (fnmatch(c_pattern, is_file ? f.p : g.p, FNM_PATHNAME) == 0)
            paths[count++] = arena_str(mem, is_file ? f : g);
        if (is_file)
            file = file->next;
        else
            dir = dir->next;
    }
    *ret = paths;
    *ret_count = count;
    return true;
}
