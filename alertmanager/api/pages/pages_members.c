// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/pages/members, and the queries that the web UI makes of all peers. The peers respond
// with JSON, which is passed to the browser unchanged.
//
// A peer without --cluster.peer-name has a random name in the cluster. It adds its host to each
// response, and the pages name it by that host, as the history does.
#include "alertmanager/api/pages/pages.h"
#include "alertmanager/config/overlay.h"
#include "alertmanager/wiring/health.h"
#include "base/core/version.h"
#include "base/text/json/json_reader.h"

#define PROBLEMS_LISTED_MAX 8
#define HOST_BYTES_MAX      255
#define NAME_ROOM_BYTES     1024 // enough for one more fully escaped name, and the response's end

// ---- responding ---------------------------------------------------------------------------------

static void put_tally(struct json_writer *w, str key, const struct tally *t)
{
    json_put_key(w, key);
    json_object_begin(w);
    json_member_u64(w, "count", t->count);
    json_member_u64(w, "digest", t->digest >> 32);
    json_object_end(w);
}

static void put_names(struct json_writer *w, const struct state_digest_figures *figures)
{
    bool lacks_names = figures->lacks_names;
    json_member_object(w, "names");
    map_each (const struct state_digest_name, n, &figures->names) {
        if (w->out->n + NAME_ROOM_BYTES <= PEER_RESPONSE_BYTES_MAX)
            put_tally(w, n->name, &n->alerts);
        else
            lacks_names = true;
    }
    json_object_end(w);
    json_member_flag(w, "lacksNames", lacks_names);
}

static struct tally tally_members(struct am *am)
{
    struct tally t = {.count = 1};
    const struct cluster_member *all = am->cluster ? cluster_members(am->cluster, &t.count) : NULL;
    for (size_t i = 0; all && i < t.count; i++)
        t.digest += xxh64(all[i].name);
    return t;
}

static void put_peer_status(struct json_writer *w, const struct pages *p, struct arena *mem)
{
    struct am *am = p->am;
    struct tally members = tally_members(am);
    struct health_problems problems = health_problems_now(am, mem);
    json_object_begin(w);
    json_member_str(w, "version", S(TOCSIN_VERSION));
    pages_put_time(w, "startedAt", am->started_at);
    pages_put_time(w, "loadedAt", am->reload.succeeded_at);
    const struct config *c = am->runtime->config;
    json_member_fingerprint(w, "configuration",
                            (uint64_t)c->hash + (c->overlay ? c->overlay->digest : 0));
    put_tally(w, S("members"), &members);
    put_tally(w, S("alerts"), &p->digest.figures.alerts);
    put_tally(w, S("silences"), &p->digest.figures.silences);
    if (p->digest.figures.overlay_silences.count > 0)
        put_tally(w, S("overlaySilences"), &p->digest.figures.overlay_silences);
    put_tally(w, S("acknowledgements"), &p->digest.figures.acks);
    json_member_array(w, "troubles");
    for (size_t i = 0; i < problems.count && i < PROBLEMS_LISTED_MAX; i++)
        json_put_str(w, problems.items[i].meaning);
    if (problems.count > PROBLEMS_LISTED_MAX)
        json_put_str(w, S("It has more problems, which its Status page lists."));
    json_array_end(w);
    put_names(w, &p->digest.figures);
    json_object_end(w);
}

// Adds `host` to a complete response: as the last member of an object, or in a last item of the
// list of decisions. That item has no decisions, so the pages show nothing for it.
static void add_host(struct buf *text, const struct am *am, struct arena *mem)
{
    if (text->n == 0 || !am->cluster || am->opt.cluster_name.n)
        return;
    struct buf host = {.mem = mem};
    buf_put_json_str(&host, JSON_ESCAPE_HTML, am->opt.hostname);
    str end = text->p[text->n - 1] == ']'
                  ? arena_printf(mem, "%s{\"host\":%.*s,\"integration\":\"\",\"decisions\":[]}]",
                                 text->n > 2 ? "," : "", STR(buf_str(&host)))
                  : arena_printf(mem, ",\"host\":%.*s}", STR(buf_str(&host)));
    if (text->n + end.n > PEER_RESPONSE_BYTES_MAX)
        return;
    text->n--;
    buf_put(text, end);
}

static void respond_to_peer(void *owner)
{
    struct peer_request *q = owner;
    struct pages *p = q->all->ops.owner;
    struct buf text = {.mem = &q->mem};
    struct json_writer w = {.out = &text, .escape = JSON_ESCAPE_HTML};
    if (!am_is_stopping(p->am) && q->text.p[0] == PAGES_QUERY_STATUS)
        put_peer_status(&w, p, &q->mem);
    if (!am_is_stopping(p->am) && q->text.p[0] == PAGES_QUERY_DECISIONS)
        pages_put_decisions(&w, p->am, q->text);
    if (!am_is_stopping(p->am) && q->text.p[0] == PAGES_QUERY_FAILURES)
        pages_put_failures(&w, p->am);
    add_host(&text, p->am, &q->mem);
    peer_respond(q, buf_str(&text));
}

void pages_on_peer_request(void *owner, struct peer_request *q)
{
    struct pages *p = owner;
    q->waiter = (struct waiter){.on_done = respond_to_peer, .owner = q};
    if (q->text.p[0] == PAGES_QUERY_STATUS)
        state_digest_wait(&p->digest, &q->waiter);
    else
        respond_to_peer(q);
}

// ---- querying -----------------------------------------------------------------------------------

struct pending_query { // in the request's arena
    struct web_request *r;
    struct json_writer w;
    struct peer_query *query;
};

static void end_query(void *owner)
{
    peer_query_free(((struct pending_query *)owner)->query);
}

// Returns the host that add_host has put into a response, or an empty text.
static str read_host(const json *says, struct arena *mem)
{
    str host = json_str(json_get(says, S("host")));
    json_each (item, says)
        host = host.n ? host : json_str(json_get(item, S("host")));
    return arena_str(mem, str_slice(host, 0, HOST_BYTES_MAX));
}

struct reply {
    str text; // empty unless it is valid JSON
    str host;
};

static struct reply read_reply(const struct pending_query *a, str peer)
{
    defer(arena_done) struct arena tree = {0};
    str text = peer_query_response(a->query, peer);
    const json *says = json_check(text, NULL) ? json_parse(text, false, &tree, NULL) : NULL;
    struct reply reply = {says ? text : S(""), read_host(says, a->r->x->mem)};
    struct cluster *cluster = a->r->am->cluster;
    if (!cluster)
        return reply;
    cluster_note_host(cluster, peer, reply.host);
    str title = cluster_peer_title(cluster, peer);
    if (!says && !str_eq(title, peer)) // an earlier response has named the host
        reply.host = arena_str(a->r->x->mem, title);
    return reply;
}

// If peers share a host, their names also have their addresses.
static void put_member(struct pending_query *a, const struct cluster_member *m, struct reply reply,
                       bool shares_host)
{
    defer(arena_done) struct arena mem = {0};
    struct json_writer *w = &a->w;
    struct buf address = {.mem = &mem};
    if (a->r->am->cluster)
        buf_put_addr(&address, &m->addr);
    str name = reply.host.n ? reply.host : m->name;
    if (shares_host)
        name = arena_printf(&mem, "%.*s (%.*s)", STR(name), STR(buf_str(&address)));
    json_object_begin(w);
    json_member_str(w, "name", name);
    if (reply.host.n)
        json_member_str(w, "clusterName", m->name);
    json_member_nonempty(w, "address", buf_str(&address));
    json_member_flag(w, "isSelf", m->is_self);
    json_member_flag(w, "isSuspect", m->is_suspect);
    if (reply.text.n)
        json_member_raw(w, "says", reply.text);
    json_object_end(w);
}

static void put_absent(struct json_writer *w, const struct cluster *cluster, struct arena *mem)
{
    size_t count = 0;
    const struct cluster_absent *all = cluster ? cluster_missing_peers(cluster, mem, &count) : NULL;
    json_member_array(w, "absent");
    for (size_t i = 0; i < count; i++) {
        json_object_begin(w);
        json_member_str(w, "name", all[i].title);
        json_member_str(w, "cause", str_c(cluster_absence_advice(all[i].cause)));
        json_object_end(w);
    }
    json_array_end(w);
}

static void on_responses(void *owner)
{
    struct pending_query *a = owner;
    struct cluster *cluster = a->r->am->cluster;
    const struct cluster_member alone = {.name = a->query->all->name, .is_self = true};
    size_t count = 1;
    const struct cluster_member *members = cluster ? cluster_members(cluster, &count) : &alone;
    // Both lists are from this moment. A peer that leaves during the query would else be in
    // neither.
    if (a->query->request.p[0] == PAGES_QUERY_STATUS)
        put_absent(&a->w, cluster, a->r->x->mem);
    json_member_array(&a->w, "members");
    struct reply *replies = arena_array(a->r->x->mem, struct reply, count);
    for (size_t i = 0; i < count; i++)
        replies[i] = read_reply(a, members[i].name);
    for (size_t i = 0; i < count; i++) {
        bool shares_host = false;
        for (size_t k = 0; replies[i].host.n && k < count; k++)
            shares_host |= k != i && str_eq(replies[i].host, replies[k].host);
        put_member(a, &members[i], replies[i], shares_host);
    }
    json_array_end(&a->w);
    end_query(a);
    pages_response_end(a->r, &a->w);
}

void pages_query_peers(struct web_request *r, const struct json_writer *begun, str request)
{
    struct pending_query *a = arena_new(r->x->mem, struct pending_query);
    a->r = r;
    a->w = *begun;
    a->query = peer_query_new(&r->am->api->pages->queries, request, on_responses, a);
    if (a->query)
        web_on_cancel(r, end_query, a);
    else
        api_reply_text(r, 503, S(PAGES_PEERS_BUSY_TEXT));
}

static void put_lag(struct json_writer *w, str peer, const struct cluster_lag *lag)
{
    json_object_begin(w);
    json_member_str(w, "peer", peer);
    json_member_str(w, "key", lag->key);
    json_member_u64(w, "bytes", lag->bytes);
    json_member_u64(w, "ageMs", (uint64_t)(lag->age / DUR_MS(1)));
    json_member_flag(w, "isSendingState", lag->is_sending_state);
    json_object_end(w);
}

static void put_lags(struct json_writer *w, struct cluster *cluster)
{
    const struct cluster_stats *stats = cluster ? cluster_stats(cluster) : NULL;
    json_member_array(w, "lags");
    for (size_t i = 0; stats && i < stats->peer_count; i++) {
        const struct cluster_peer_stats *peer = &stats->peers[i];
        for (size_t k = 0; k < peer->lag_count; k++)
            put_lag(w, peer->name, &peer->lags[k]);
    }
    json_array_end(w);
}

void pages_get_members(struct web_request *r, UNUSED str id)
{
    struct json_writer w = pages_response_begin(r);
    put_lags(&w, r->am->cluster);
    pages_query_peers(r, &w, str_from(&(char){PAGES_QUERY_STATUS}, 1));
}
