// SPDX-License-Identifier: Apache-2.0
// Words for members like us, and how we know them: by the meta data in their alive messages, which
// upstream passes on and never reads.
//
//   "AMX1"  features, varint  …        what follows is for members to come
#include "base/text/cursor.h"
#include "gossip/cluster_internal.h"

#define META_MAGIC     S("AMX1")
#define FEATURE_CLAIMS 1 // reads the channel "clm"

str direct_meta(void)
{
    return S("AMX1\x01");
}

static bool is_listener(const struct cluster *c, const struct member *m)
{
    if (m == c->swim->self || !member_is_live(m) || !str_starts(m->meta, META_MAGIC))
        return false;
    struct cursor features = cursor_from(str_skip(m->meta, META_MAGIC.n));
    return cursor_uvarint(&features) & FEATURE_CLAIMS;
}

size_t channel_listeners(const struct channel *ch, size_t *ret_ahead)
{
    const struct cluster *c = ch->cluster;
    size_t count = 0;
    *ret_ahead = 0;
    for (size_t i = 0; i < c->swim->members.count; i++) {
        const struct member *m = c->swim->members.items[i];
        if (!is_listener(c, m))
            continue;
        count++;
        *ret_ahead += str_cmp(m->name, c->swim->self->name) < 0;
    }
    return count;
}

void channel_tell(struct channel *ch, str message)
{
    channel_tell_member(ch, S(""), message);
}

void channel_tell_member(struct channel *ch, str name, str message)
{
    struct cluster *c = ch->cluster;
    defer(buf_done) struct buf packet = {0};
    buf_put_c(&packet, MSG_USER);
    part_put(&packet, &(struct part){ch->key, message});
    for (size_t i = 0; i < c->swim->members.count; i++) {
        const struct member *m = c->swim->members.items[i];
        if (is_listener(c, m) && (name.n == 0 || str_eq(m->name, name)))
            swim_send_packet(c->swim, &m->addr, buf_str(&packet), true);
    }
}
