// SPDX-License-Identifier: Apache-2.0
// Handles the messages of a session.
#include "gossip/membership/session.h"

// A first push/pull with a member is repeated if it takes longer than EXCHANGE_SLOW, because the
// member may have missed updates meanwhile. With large states every push/pull is slow, so they are
// spaced to take at most 1/EXCHANGE_SHARE of the time.
#define EXCHANGE_SLOW  DUR_SECONDS(1)
#define EXCHANGE_SHARE 10

// ---- the accepting side --------------------------------------------------------------------

void session_reject(struct session *n, const struct err *err)
{
    struct swim *s = n->swim;
    s->streams_rejected++;
    log_debug(&s->log, "Cannot read stream", LOG_C("from", addr_text(&n->peer).c), LOG_ERR(err));
    session_end(n, err);
}

void session_reject_unread(struct session *n, const struct err *err)
{
    if (n->kind != SESSION_SERVER) {
        session_end(n, err);
        return;
    }
    defer(buf_done) struct buf message = {0};
    message_put(&message, MSG_ERR, &(struct msg_err){err_str(err)});
    session_write(n, S(""), &message);
    session_reject(n, err);
}

static void serve_ping(struct session *n, const struct msg_ping *ping)
{
    if (ping->node.n == 0 || str_eq(ping->node, n->swim->self->name)) {
        defer(buf_done) struct buf ack = {0};
        message_put(&ack, MSG_ACK, &(struct msg_ack){ping->seq_no, (str){0}});
        session_write(n, S(""), &ack);
    }
    session_finish(n);
}

// Returns the member at a stream's remote address, or NULL. Accepted streams come from any port, so
// they identify a member only if no other member has the same IP address.
static struct member *member_at(const struct swim *s, const struct addr *peer, bool is_dialled)
{
    if (is_dialled)
        return members_find_addr(&s->members, peer);
    struct member *found = NULL;
    for (size_t i = 0; i < s->members.count; i++) {
        struct member *m = s->members.items[i];
        struct addr addr = addr_normal(m->addr);
        addr.port = peer->port;
        if (!member_is_live(m) || !addr_eq(&addr, peer))
            continue;
        if (found)
            return NULL;
        found = m;
    }
    return found;
}

// Merges a received push/pull. `home` is the buffer that holds its bytes, and may be taken over.
static bool merge_remote(struct session *n, const struct pushpull *remote, struct buf *home,
                         struct err *err)
{
    struct swim *s = n->swim;
    str state = remote->user_state;
    if (!swim_merge(s, remote->states, remote->count, err))
        return false;
    struct member *from = member_at(s, &n->peer, n->kind != SESSION_SERVER);
    bool is_taken = state.n == 0 || s->ops->remote_state(s->owner, state, home, from);
    if (!from || !is_taken || n->local.is_partial)
        return true;
    mono_ns now = env_mono(s->env);
    dur_ns took = n->kind == SESSION_SERVER ? 0 : now - n->opened;
    from->wants_sync = took > EXCHANGE_SLOW && !from->is_synced;
    from->is_synced = true;
    from->sync_not_before = MAX(from->sync_not_before, now + took * EXCHANGE_SHARE);
    return true;
}

// The local state is sent before the remote one is merged, so that the peer does not get its own
// records back.
static enum scan_result serve_pushpull(struct session *n, const struct pushpull *remote,
                                       struct buf *home)
{
    struct err err = ERR_INIT;
    if (n->stream && !session_has_state(n, remote->user_state))
        return SCAN_MORE;
    n->join = remote->join;
    session_write_state(n);
    if (merge_remote(n, remote, home, &err))
        session_finish(n);
    else
        session_reject(n, &err);
    return SCAN_COMPLETE;
}

static enum scan_result serve_message(struct session *n, struct incoming_message *m,
                                      struct err *err)
{
    enum scan_result result = SCAN_BAD;
    if (m->type == MSG_PING) {
        struct msg_ping ping;
        result = read_struct(m, &ping, err);
        if (result == SCAN_COMPLETE)
            serve_ping(n, &ping);
    } else if (m->type == MSG_PUSHPULL) {
        struct pushpull remote;
        result = read_pushpull(n, m, &remote, err);
        if (result == SCAN_COMPLETE)
            result = serve_pushpull(n, &remote, m->home);
    } else if (m->type == MSG_USER) {
        str message;
        result = read_user(m, &message, err);
        if (result == SCAN_COMPLETE) {
            n->swim->ops->on_user(n->swim->owner, message, NULL);
            session_end(n, NULL);
        }
    } else {
        err_set(err, ERR_UNSUPPORTED, "Received invalid msgType (%d)", m->type);
    }
    return result;
}

static bool is_link(const struct session *n)
{
    return n->stream && !n->is_unsealed && n->in.n > 0 && n->in.p[0] == LINK_MARKER;
}

static void hand_over_link(struct session *n)
{
    struct swim *s = n->swim;
    s->ops->on_link(s->owner, take(&n->stream), &n->peer, str_skip(buf_str(&n->in), 1));
    session_end(n, NULL);
}

static void session_serve(struct session *n)
{
    struct err err = ERR_INIT;
    defer(incoming_done) struct incoming_message m = {0};
    enum scan_result result = read_label(n, &err);
    if (result == SCAN_COMPLETE && is_link(n)) {
        hand_over_link(n);
        return;
    }
    if (result == SCAN_COMPLETE) {
        result = read_message(n, &m, &err);
        if (result == SCAN_BAD) {
            session_reject_unread(n, &err);
            return;
        }
    }
    if (result == SCAN_COMPLETE)
        result = serve_message(n, &m, &err);
    if (result == SCAN_BAD)
        session_reject(n, &err);
}

// ---- the dialling side ---------------------------------------------------------------------

static enum scan_result take_response(struct session *n, struct incoming_message *m,
                                      struct pushpull *ret_pushpull, struct err *err)
{
    struct msg_err remote;
    struct msg_ack ack;
    enum scan_result result;
    if (m->type == MSG_ERR) {
        result = read_struct(m, &remote, err);
        if (result == SCAN_COMPLETE)
            return scan_fail(err, ERR_INVALID, "remote error: %.*s", STR(remote.error));
        return result;
    }
    if (n->kind == SESSION_PUSHPULL && m->type == MSG_PUSHPULL)
        return read_pushpull(n, m, ret_pushpull, err);
    if (n->kind == SESSION_PING && m->type == MSG_ACK) {
        result = read_struct(m, &ack, err);
        if (result == SCAN_COMPLETE && ack.seq_no != n->seq_no)
            return scan_fail(err, ERR_INVALID,
                             "sequence number from ack (%u) doesn't match ping (%u)", ack.seq_no,
                             n->seq_no);
        return result;
    }
    err_set(err, ERR_UNSUPPORTED, "received invalid msgType (%d)", m->type);
    return SCAN_BAD;
}

static void session_take_response(struct session *n)
{
    struct err err = ERR_INIT;
    struct pushpull remote;
    defer(incoming_done) struct incoming_message m = {0};
    enum scan_result result = read_message(n, &m, &err);
    if (result == SCAN_COMPLETE)
        result = take_response(n, &m, &remote, &err);
    n->is_merging = result == SCAN_COMPLETE && n->kind == SESSION_PUSHPULL;
    if (n->is_merging && !merge_remote(n, &remote, m.home, &err))
        result = SCAN_BAD;
    if (result == SCAN_COMPLETE)
        session_end(n, NULL);
    else if (result == SCAN_BAD)
        session_end(n, &err);
}

void session_continue(struct session *n)
{
    if (n->kind == SESSION_SERVER)
        session_serve(n);
    else
        session_take_response(n);
}
