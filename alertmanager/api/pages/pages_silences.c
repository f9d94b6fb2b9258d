// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/pages/silences: a window of the silences in one state, and how many are in each.
#include "alertmanager/api/pages/pages.h"
#include "alertmanager/api/pages/search.h"

static bool has_words(struct search *words, const struct silence *s)
{
    search_begin(words);
    search_read(words, s->id);
    search_read(words, s->created_by);
    search_read(words, s->user);
    search_read(words, s->comment);
    for (size_t i = 0; i < s->annotation_count; i++)
        search_read(words, s->annotations[i].value);
    for (size_t i = 0; s->set_count && i < s->sets[0].count; i++) {
        search_read(words, s->sets[0].items[i].name);
        search_read(words, s->sets[0].items[i].value);
    }
    return search_has_all(words);
}

static void put_window(struct json_writer *w, struct pages_window window,
                       const struct silence **items, size_t count, time_ns now)
{
    silences_sort_for_list(items, count, now);
    for (size_t i = 0; i < count && window.around.n; i++) {
        if (str_eq(items[i]->id, window.around))
            window.at = i;
    }
    size_t from = pages_window_from(&window, count);
    json_member_u64(w, "total", count);
    json_member_u64(w, "from", from);
    json_member_array(w, "items");
    for (size_t i = from; i < count && i < from + window.limit; i++)
        json_put_silence(w, items[i], now);
    json_array_end(w);
}

void pages_get_silences(struct web_request *r, UNUSED str id)
{
    struct api_query q;
    if (!api_query_read(r, &q))
        return;
    time_ns now = env_now(r->am->env);
    str wanted = url_param_first(&q.params, S("state"), NULL);
    const struct silence **all = NULL;
    size_t count = 0, kept = 0, by_state[SILENCE_EXPIRED + 1] = {0};
    struct search words;
    search_init(&words, &q.params, S("word"), &q.mem);
    silences_query(r->am->silences, &(struct silences_query){0}, &q.mem, &all, &count, NULL, NULL);
    for (size_t i = 0; i < count; i++) {
        if (!silence_has_matchers(all[i], &q.filter) || !has_words(&words, all[i]))
            continue;
        enum silence_state state = silence_state(all[i], now);
        by_state[state]++;
        if (str_eq(silence_state_str(state), wanted))
            all[kept++] = all[i];
    }
    struct json_writer w = pages_response_begin(r);
    json_member_u64(&w, "active", by_state[SILENCE_ACTIVE]);
    json_member_u64(&w, "pending", by_state[SILENCE_PENDING]);
    json_member_u64(&w, "expired", by_state[SILENCE_EXPIRED]);
    put_window(&w, pages_window_read(&q.params), all, kept, now);
    api_query_done(&q);
    pages_response_end(r, &w);
}
