// SPDX-License-Identifier: Apache-2.0
#include "vmalert/cluster/report.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "base/core/invariant.h"
#include "base/text/codec/cursor.h"

#define MAGIC S("TCM") // followed by the format's digit

// The wire layout, which equals the in-memory layout on a little-endian machine. A group is decoded
// with a single copy, because shares_review reads every group of every report each time it runs.
struct __attribute__((packed)) wire_group {
    uint64_t key;
    uint8_t flags;
    uint8_t health; // this and the following members exist only in format 2
    uint32_t file;
    uint64_t name, checksum, taken_from;
};

static const size_t GROUP_BYTES[] = {[REPORT_FORMAT_1] = offsetof(struct wire_group, health),
                                     [REPORT_FORMAT_2] = sizeof(struct wire_group)};

struct report_name {
    uint64_t name;
    size_t index; // the group's position in the report
};

void report_done(struct report *r)
{
    buf_done(&r->groups);
    mem_free(take(&r->names));
}

// ---- groups ------------------------------------------------------------------------------------

void report_clear(struct report *r)
{
    buf_clear(&r->groups);
    r->files_sum = 0;
}

void report_add_group(struct report *r, const struct report_group *g)
{
    invariant(r->format == REPORT_FORMAT_2);
    const struct wire_group wire = {g->key,  (uint8_t)g->flags, (uint8_t)g->health, g->file,
                                    g->name, g->checksum,       g->taken_from};
    buf_put(&r->groups, str_from(&wire, sizeof(wire)));
    r->files_sum += g->key ^ g->checksum;
}

void report_seal(struct report *r)
{
    r->groups_sum = xxh64(buf_str(&r->groups));
}

static size_t group_count(const struct report *r)
{
    return r->groups.n ? r->groups.n / GROUP_BYTES[r->format] : 0;
}

static struct report_group group_in_format_1(const char *bytes)
{
    struct wire_group wire;
    memcpy(&wire, bytes, GROUP_BYTES[REPORT_FORMAT_1]);
    bool is_evaluated = wire.flags & REPORT_EVALUATED;
    bool is_failing = is_evaluated && !(wire.flags & REPORT_RESPONDED);
    return (struct report_group){.key = wire.key,
                                 .flags = wire.flags | (is_evaluated ? REPORT_TESTED : 0),
                                 .health = is_failing ? HEALTH_NO_DATASOURCE : HEALTH_GOOD,
                                 .taken_from = UINT64_MAX};
}

static struct report_group group_at(const struct report *r, size_t index)
{
    const char *bytes = r->groups.p + index * GROUP_BYTES[r->format];
    if (r->format == REPORT_FORMAT_1)
        return group_in_format_1(bytes);
    struct wire_group wire;
    memcpy(&wire, bytes, sizeof(wire));
    return (struct report_group){.key = wire.key,
                                 .flags = wire.flags,
                                 .health = (enum health)(wire.health % HEALTH_COUNT),
                                 .file = wire.file,
                                 .name = wire.name,
                                 .checksum = wire.checksum,
                                 .taken_from = wire.taken_from};
}

struct report_group report_find_group(const struct report *r, uint64_t key, size_t *at)
{
    while (*at * GROUP_BYTES[r->format] < r->groups.n) {
        struct report_group g = group_at(r, *at);
        if (g.key > key)
            break;
        ++*at;
        if (g.key == key)
            return g;
    }
    return (struct report_group){0};
}

static int compare_names(const void *a, const void *b)
{
    const struct report_name *x = a, *y = b;
    return (x->name > y->name) - (x->name < y->name);
}

static void index_names(struct report *r)
{
    size_t count = group_count(r);
    mem_free(take(&r->names));
    if (r->format == REPORT_FORMAT_1)
        return;
    r->names = mem_array(struct report_name, count + 1);
    for (size_t i = 0; i < count; i++)
        r->names[i] = (struct report_name){group_at(r, i).name, i};
    qsort(r->names, count, sizeof(*r->names), compare_names);
}

struct report_group report_find_rekeyed(const struct report *r, const struct report_group *local,
                                        bool has_namesake)
{
    const struct report_name wanted = {.name = local->name};
    size_t count = group_count(r), matches = 0;
    const struct report_name *n =
        r->names ? bsearch(&wanted, r->names, count, sizeof(wanted), compare_names) : NULL;
    struct report_group g = {0};
    while (n && n > r->names && n[-1].name == local->name)
        n--;
    for (; n && n < r->names + count && n->name == local->name; n++, matches++) {
        g = group_at(r, n->index);
        if (g.file == local->file)
            return g;
    }
    return matches == 1 && !has_namesake ? g : (struct report_group){0};
}

// ---- whole reports ------------------------------------------------------------------------------

static void put_groups_in_format_1(const struct report *r, struct buf *out)
{
    for (size_t i = 0; i < group_count(r); i++) {
        struct report_group g = group_at(r, i);
        buf_put_u64le(out, g.key);
        buf_put_c(out, (char)(g.flags & ~(unsigned)REPORT_TESTED));
    }
}

// Returns whether this member lacks the datasource or the notifiers for every group whose health it
// has tested. It then reports itself as leaving in format 1, because members that use that format
// ignore health, and take groups over only from a leaving member.
static bool is_out_of_service(const struct report *r)
{
    bool is_tested = false;
    for (size_t i = 0; i < group_count(r); i++) {
        struct report_group g = group_at(r, i);
        if ((g.flags & REPORT_TESTED) && g.health >= HEALTH_PARTIAL)
            return false;
        is_tested |= (g.flags & REPORT_TESTED) != 0;
    }
    return is_tested;
}

void report_put(const struct report *r, enum report_format format, uint64_t known_sum,
                struct buf *out)
{
    bool is_leaving = r->is_leaving || (format == REPORT_FORMAT_1 && is_out_of_service(r));
    const uint8_t small[] = {(uint8_t)('0' + format), r->number, r->count, r->replicas, is_leaving};
    defer(buf_done) struct buf converted = {0};
    str groups = buf_str(&r->groups);
    uint64_t sum = r->groups_sum;
    if (format == REPORT_FORMAT_1) {
        put_groups_in_format_1(r, &converted);
        groups = buf_str(&converted);
        sum = xxh64(groups);
    }
    buf_put(out, MAGIC);
    buf_put(out, str_from(small, sizeof(small)));
    buf_put_u64le(out, r->life);
    buf_put_u64le(out, r->labels_sum);
    buf_put_u64le(out, sum);
    if (format != REPORT_FORMAT_1)
        buf_put_u64le(out, r->files_sum);
    if (known_sum != sum)
        buf_put(out, groups);
}

bool report_read(struct report *r, str bytes, struct err *err)
{
    struct cursor c = cursor_from(bytes);
    struct report fresh = {.groups = r->groups, .names = r->names};
    int format = str_eq(cursor_bytes(&c, MAGIC.n), MAGIC) ? cursor_u8(&c) - '0' : 0;
    if (format != REPORT_FORMAT_1 && format != REPORT_FORMAT_2)
        return err_set(err, ERR_SYNTAX, "its response is not that of a member of this version");
    fresh.format = (enum report_format)format;
    fresh.number = cursor_u8(&c);
    fresh.count = cursor_u8(&c);
    fresh.replicas = cursor_u8(&c);
    fresh.is_leaving = cursor_u8(&c);
    fresh.life = cursor_u64le(&c);
    fresh.labels_sum = cursor_u64le(&c);
    fresh.groups_sum = cursor_u64le(&c);
    fresh.files_sum = format == REPORT_FORMAT_1 ? 0 : cursor_u64le(&c);
    str groups = cursor_rest(&c);
    bool are_new = fresh.groups_sum != r->groups_sum || fresh.format != r->format;
    if (c.failed || fresh.life == 0 || fresh.number >= CLUSTER_NUMBERS_MAX ||
        groups.n % GROUP_BYTES[format] || (are_new && xxh64(groups) != fresh.groups_sum))
        return err_set(err, ERR_SYNTAX, "its report is malformed");
    bool has_same_keys =
        fresh.format == r->format && fresh.files_sum == r->files_sum && groups.n == r->groups.n;
    *r = fresh;
    if (!are_new)
        return true;
    buf_clear(&r->groups);
    buf_put(&r->groups, groups);
    if (!has_same_keys)
        index_names(r);
    return true;
}
