// SPDX-License-Identifier: Apache-2.0
#define BANNED_ALLOW_IMPURE
#include "base/io/process/memory_limit.h"

#include <unistd.h>

#include "base/core/arena.h"
#include "base/core/buf.h"

#define PROC_FILE_BYTES_MAX ((size_t)4 << 20) // a node's mountinfo has thousands of lines

// ---- cgroups: cgroups(7), proc_pid_mountinfo(5) ------------------------------------------------

struct hierarchy {
    const char *file_system;
    const char *controller; // empty for cgroup v2
    const char *limit_files[2];
};

// memory.high counts as a limit, because above it the kernel stalls a process that has nothing to
// reclaim.
static const struct hierarchy HIERARCHIES[] = {
    {"cgroup", "memory", {"memory.limit_in_bytes"}},
    {"cgroup2", "", {"memory.max", "memory.high"}},
};

// Returns the file's content, or an empty string if it cannot be read.
static str read_text(struct arena *mem, const char *root, str directory, const char *name)
{
    struct buf path = {.mem = mem}, text = {.mem = mem};
    buf_printf(&path, "%s%.*s/%s", root, STR(directory), name);
    FILE *file = fopen(arena_c(mem, buf_str(&path)), "re");
    if (!file)
        return S("");
    char piece[4096];
    for (size_t n; text.n < PROC_FILE_BYTES_MAX && (n = fread(piece, 1, sizeof(piece), file)) > 0;)
        buf_put(&text, str_from(piece, n));
    fclose(file);
    return buf_str(&text);
}

static bool has_controller(str list, const struct hierarchy *h)
{
    do {
        if (str_eq(str_take_until(&list, ','), str_c(h->controller)))
            return true;
    } while (list.n);
    return false;
}

// Lines of /proc/self/cgroup: "4:cpu,memory:/path".
static bool find_cgroup(str lines, const struct hierarchy *h, str *ret_path)
{
    while (lines.n) {
        str line = str_take_until(&lines, '\n');
        str_take_until(&line, ':');
        if (has_controller(str_take_until(&line, ':'), h)) {
            *ret_path = str_trim_right(line, '/');
            return true;
        }
    }
    return false;
}

// Lines of /proc/self/mountinfo: "36 35 0:30 /cgroup /mount/point rw shared:1 - cgroup none
// rw,memory". A container has its own cgroup at the mount point.
static bool find_mount(str lines, const struct hierarchy *h, str *ret_cgroup, str *ret_point)
{
    while (lines.n) {
        str line = str_take_until(&lines, '\n');
        size_t dash = str_find_str(line, S(" - "));
        if (dash == STR_NONE)
            continue;
        str tail = str_skip(line, dash + 3), file_system = str_take_until(&tail, ' ');
        str_take_until(&tail, ' ');
        if (!str_eq(file_system, str_c(h->file_system)) ||
            (h->controller[0] && !has_controller(tail, h)))
            continue;
        for (int i = 0; i < 3; i++)
            str_take_until(&line, ' ');
        *ret_cgroup = str_trim_right(str_take_until(&line, ' '), '/');
        *ret_point = str_take_until(&line, ' ');
        return true;
    }
    return false;
}

// In cgroup v1, memory.stat has the lowest limit of all ancestors, including those above the mount
// point, such as an ECS task or a pod. cgroup v2 has no such line.
static uint64_t inherited_limit(str stat)
{
    uint64_t limit;
    while (stat.n) {
        str line = str_take_until(&stat, '\n');
        if (str_eq(str_take_until(&line, ' '), S("hierarchical_memory_limit")) &&
            str_to_u64(line, &limit))
            return limit;
    }
    return MEMORY_LIMIT_NONE;
}

static uint64_t lowest_limit(struct arena *mem, const char *root, const struct hierarchy *h,
                             str mount_point, str path)
{
    uint64_t lowest = MEMORY_LIMIT_NONE, limit;
    if (h->controller[0])
        lowest = inherited_limit(read_text(mem, root, mount_point, "memory.stat"));
    str name;
    do {
        struct buf directory = {.mem = mem};
        buf_printf(&directory, "%.*s%.*s", STR(mount_point), STR(path));
        for (size_t i = 0; i < ARRAY_LEN(h->limit_files) && h->limit_files[i]; i++) {
            str text = read_text(mem, root, buf_str(&directory), h->limit_files[i]);
            if (str_to_u64(str_trim(text), &limit)) // "max" does not parse, and is skipped
                lowest = MIN(lowest, limit);
        }
    } while (str_cut_last(path, '/', &path, &name));
    return lowest;
}

uint64_t memory_cgroup_limit(const char *root)
{
    defer(arena_done) struct arena mem = {0};
    str cgroups = read_text(&mem, root, S("/proc/self"), "cgroup");
    str mounts = read_text(&mem, root, S("/proc/self"), "mountinfo");
    uint64_t lowest = MEMORY_LIMIT_NONE;
    for (const struct hierarchy *h = HIERARCHIES; h < HIERARCHIES + ARRAY_LEN(HIERARCHIES); h++) {
        str path, mounted, mount_point;
        if (!find_cgroup(cgroups, h, &path) || !find_mount(mounts, h, &mounted, &mount_point))
            continue;
        path = str_starts(path, mounted) ? str_skip(path, mounted.n) : S("");
        uint64_t limit = lowest_limit(&mem, root, h, mount_point, path);
        lowest = MIN(lowest, limit);
    }
    return lowest;
}

// ---- all limits --------------------------------------------------------------------------------

bool memory_parse_gomemlimit(str text, uint64_t *ret)
{
    static const char *const UNITS[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    if (text.n == 0 || str_eq(text, S("off"))) {
        *ret = MEMORY_LIMIT_NONE;
        return true;
    }
    size_t digits = 0;
    while (digits < text.n && char_is_digit(text.p[digits]))
        digits++;
    uint64_t count;
    if (!str_to_u64(str_slice(text, 0, digits), &count))
        return false;
    for (size_t i = 0; i < ARRAY_LEN(UNITS); i++) {
        if (digits < text.n && !str_eq(str_skip(text, digits), str_c(UNITS[i])))
            continue;
        // Kubernetes' downward API and some charts write 0 for a container without a limit.
        *ret = count == 0 || count > UINT64_MAX >> (10 * i) ? MEMORY_LIMIT_NONE : count << (10 * i);
        return true;
    }
    return false;
}

struct memory_limits memory_limits_read(void)
{
    struct memory_limits limits = {memory_cgroup_limit(""), MEMORY_LIMIT_NONE, MEMORY_LIMIT_NONE};
    memory_parse_gomemlimit(str_c(getenv("GOMEMLIMIT")), &limits.gomemlimit);
    long pages = sysconf(_SC_PHYS_PAGES), page_bytes = sysconf(_SC_PAGESIZE);
    if (pages > 0 && page_bytes > 0)
        limits.physical = (uint64_t)pages * (uint64_t)page_bytes;
    if (limits.cgroup >= limits.physical) // v1 writes a huge number for "none"
        limits.cgroup = MEMORY_LIMIT_NONE;
    return limits;
}

static uint64_t part_of(uint64_t limit, double ratio)
{
    return limit == MEMORY_LIMIT_NONE ? limit : (uint64_t)((double)MIN(limit, INT64_MAX) * ratio);
}

struct memory_budget_sizes memory_budget_sizes(struct memory_limits limits,
                                               struct memory_flags flags)
{
    double ratio = flags.ratio > 0 && flags.ratio <= 1 ? flags.ratio : MEMORY_RATIO_DEFAULT;
    uint64_t hard = MIN(limits.cgroup, limits.physical);
    uint64_t limit = limits.cgroup != MEMORY_LIMIT_NONE ? hard : MIN(hard, limits.gomemlimit);
    uint64_t bytes =
        flags.bytes ? MIN(flags.bytes, part_of(hard, MEMORY_RATIO_DEFAULT)) : part_of(limit, ratio);
    uint64_t load_bytes = MIN(bytes, part_of(limits.gomemlimit, ratio));
    if (limits.cgroup != MEMORY_LIMIT_NONE)
        bytes = MIN(bytes, hard - MIN(flags.headroom_bytes, hard / 4));
    return (struct memory_budget_sizes){bytes, load_bytes};
}
