// SPDX-License-Identifier: Apache-2.0
// Encodes the API's objects, with upstream's order of keys. The characters < > & are escaped only
// inside alerts and silences, whose upstream types have their own encoders.
#include "alertmanager/api/api.h"
#include "base/text/json/json_literal.h"

void api_alert_status(struct am *am, const struct alert *a, time_ns now,
                      struct api_alert_status *ret)
{
    struct inhibit_hit hit = {0};
    *ret = (struct api_alert_status){.ack = acks_covering(am->acks, a, now)};
    if (am->runtime && inhibitor_mutes(am->runtime->inhibitor, a->labels, now, &hit))
        ret->inhibited_by = hit.source;
    silences_mutes(am->silences, a->labels, &ret->silenced_by);
}

static void json_put_fingerprint(struct json_writer *w, uint64_t fingerprint)
{
    json_put_raw(w, S("\""));
    buf_put_hex64(w->out, fingerprint);
    buf_put_c(w->out, '"');
}

void json_member_fingerprint(struct json_writer *w, const char *key, uint64_t fingerprint)
{
    json_put_key(w, str_c(key));
    json_put_fingerprint(w, fingerprint);
}

static void put_status(struct json_writer *w, const struct api_alert_status *s)
{
    bool is_held_back = s->inhibited_by || s->silenced_by.count || s->muted_by_count;
    if (!is_held_back) {
        json_put_raw(
            w, S("{\"inhibitedBy\":[],\"mutedBy\":[],\"silencedBy\":[],\"state\":\"active\"}"));
        return;
    }
    json_object_begin(w);
    json_member_array(w, "inhibitedBy");
    if (s->inhibited_by)
        json_put_fingerprint(w, s->inhibited_by->labels->fingerprint);
    json_array_end(w);
    json_member_strs(w, "mutedBy", s->muted_by, s->muted_by_count);
    json_member_strs(w, "silencedBy", s->silenced_by.items, s->silenced_by.count);
    json_member_str(w, "state", S("suppressed"));
    json_object_end(w);
}

static void put_receivers(struct json_writer *w, const struct config_receiver *const *receivers,
                          size_t count)
{
    json_array_begin(w);
    for (size_t i = 0; i < count; i++) {
        json_object_begin(w);
        json_member_str(w, "name", receivers[i]->name);
        json_object_end(w);
    }
    json_array_end(w);
}

void json_put_ack_members(struct json_writer *w, const struct ack *ack)
{
    json_member_str(w, "id", ack->id);
    json_member_str(w, "createdBy", ack->author.name);
    json_member_nonempty(w, "user", ack->author.user);
    json_member_str(w, "comment", ack->comment);
    json_member_time(w, "createdAt", ack->version, 0);
    json_member_time(w, "endsAt", ack->ends_at, 0);
}

void json_put_api_alert(struct json_writer *w, struct am *am, const struct alert *a,
                        const struct config_receiver *const *receivers, size_t receiver_count,
                        const struct api_alert_status *status)
{
    enum json_escape outside = w->escape;
    w->escape = JSON_ESCAPE_HTML;
    json_object_begin(w);
    json_member_labels(w, "annotations", a->annotations);
    json_put_next_key(w, "endsAt");
    json_put_time(w, a->ends_at.t, a->ends_at.offset_s);
    json_put_next_key(w, "fingerprint");
    json_put_fingerprint(w, a->labels->fingerprint);
    json_put_next_key(w, "receivers");
    put_receivers(w, receivers, receiver_count);
    json_put_next_key(w, "startsAt");
    json_put_time(w, a->starts_at.t, a->starts_at.offset_s);
    json_put_next_key(w, "status");
    put_status(w, status);
    json_put_next_key(w, "updatedAt");
    json_put_time(w, a->updated_at, env_utc_offset_s(am->env, a->updated_at));
    str url = symbol_str(a->generator_url);
    if (url.n) {
        json_put_next_key(w, "generatorURL");
        json_put_str(w, url);
    }
    json_put_next_key(w, "labels");
    json_put_labels(w, a->labels);
    if (status->ack) {
        json_put_next_key(w, "acknowledgement");
        json_object_begin(w);
        json_put_ack_members(w, status->ack);
        json_object_end(w);
    }
    json_object_end(w);
    w->escape = outside;
}

void json_put_silence(struct json_writer *w, const struct silence *s, time_ns now)
{
    enum json_escape outside = w->escape;
    w->escape = JSON_ESCAPE_HTML;
    json_object_begin(w);
    json_member_str(w, "id", s->id);
    json_member_object(w, "status");
    json_member_str(w, "state", silence_state_str(silence_state(s, now)));
    json_object_end(w);
    json_member_time(w, "updatedAt", s->updated_at, 0);
    if (s->annotation_count) {
        json_put_key(w, S("annotations"));
        json_put_label_array(w, s->annotations, s->annotation_count);
    }
    json_member_str(w, "comment", s->comment);
    json_member_str(w, "createdBy", s->created_by);
    json_member_nonempty(w, "user", s->user);
    json_member_time(w, "endsAt", s->ends_at, 0);
    json_member_array(w, "matchers");
    for (size_t i = 0; s->set_count && i < s->sets[0].count; i++)
        json_put_matcher(w, &s->sets[0].items[i]);
    json_array_end(w);
    json_member_time(w, "startsAt", s->starts_at, 0);
    json_member_overlay(w, s);
    json_object_end(w);
    w->escape = outside;
}

void json_member_overlay(struct json_writer *w, const struct silence *s)
{
    if (!s || !s->entry)
        return;
    json_member_object(w, "overlay");
    json_member_str(w, "name", s->entry->name);
    json_member_str(w, "file", s->entry->file);
    json_member_bool(w, "recurs", s->entry->recurs);
    json_object_end(w);
}
