// SPDX-License-Identifier: Apache-2.0
#include "vmalert/cluster/report.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "base/text/cursor.h"

#define MAGIC S("TCM") // and the format's digit

// A group:  u64 key  u8 flags │ u8 health  u32 file  u64 name  u64 checksum  u64 taken_from
//           ◄─── format 1 ───►
static const size_t GROUP_BYTES[] = {[REPORT_FORMAT_1] = 9, [REPORT_FORMAT_2] = 38};

struct report_name {
    uint64_t name;
    size_t index; // of the group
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
    assert(r->format == REPORT_FORMAT_2);
    buf_put_u64le(&r->groups, g->key);
    buf_put_c(&r->groups, (char)g->flags);
    buf_put_c(&r->groups, (char)g->health);
    buf_put_u32le(&r->groups, g->file);
    buf_put_u64le(&r->groups, g->name);
    buf_put_u64le(&r->groups, g->checksum);
    buf_put_u64le(&r->groups, g->taken_from);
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

static struct report_group group_at(const struct report *r, size_t index)
{
    struct cursor c = cursor_from(str_skip(buf_str(&r->groups), index * GROUP_BYTES[r->format]));
    struct report_group g = {.key = cursor_u64le(&c)};
    g.flags = cursor_u8(&c);
    if (r->format == REPORT_FORMAT_1) {
        bool is_evaluated = g.flags & REPORT_EVALUATED;
        g.health =
            is_evaluated && !(g.flags & REPORT_ANSWERED) ? HEALTH_NO_DATASOURCE : HEALTH_GOOD;
        g.taken_from = UINT64_MAX;
        g.flags |= is_evaluated ? REPORT_TESTED : 0;
        return g;
    }
    g.health = (enum health)(cursor_u8(&c) % HEALTH_COUNT);
    g.file = cursor_u32le(&c);
    g.name = cursor_u64le(&c);
    g.checksum = cursor_u64le(&c);
    g.taken_from = cursor_u64le(&c);
    return g;
}

struct report_group report_find_group(const struct report *r, uint64_t key, size_t *at)
{
    for (size_t count = group_count(r); *at < count;) {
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

struct report_group report_find_rekeyed(const struct report *r, const struct report_group *ours,
                                        bool has_namesake)
{
    const struct report_name wanted = {.name = ours->name};
    size_t count = group_count(r), matches = 0;
    const struct report_name *n =
        r->names ? bsearch(&wanted, r->names, count, sizeof(wanted), compare_names) : NULL;
    struct report_group g = {0};
    while (n && n > r->names && n[-1].name == ours->name)
        n--;
    for (; n && n < r->names + count && n->name == ours->name; n++, matches++) {
        g = group_at(r, n->index);
        if (g.file == ours->file)
            return g;
    }
    return matches == 1 && !has_namesake ? g : (struct report_group){0};
}

// ---- the whole ---------------------------------------------------------------------------------

static void put_groups_in_format_1(const struct report *r, struct buf *out)
{
    for (size_t i = 0; i < group_count(r); i++) {
        struct report_group g = group_at(r, i);
        buf_put_u64le(out, g.key);
        buf_put_c(out, (char)(g.flags & ~(unsigned)REPORT_TESTED));
    }
}

// Members that ignore health take over only from one that is leaving.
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
        return err_set(err, ERR_SYNTAX, "it does not answer as a member of this version does");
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
