// SPDX-License-Identifier: Apache-2.0
#include "notify/integrations/pushover.h"

#include "base/text/json/json.h"
#include "base/text/unicode.h"
#include "base/text/web/url.h"
#include "notify/integrations/common/attempt.h"
#include "notify/templates/fit.h"
#include "notify/truncate.h"

#define TITLE_RUNES_MAX     250
#define MESSAGE_RUNES_MAX   1024
#define URL_RUNES_MAX       512
#define URL_TITLE_RUNES_MAX 100

// Pushover rejects a message of emergency priority with a shorter retry interval.
#define RETRY_MIN  DUR_SECONDS(30)
#define EXPIRE_MAX DUR_SECONDS(10800)

// Pushover asks for this pause before a failed request is repeated.
#define FAILURE_PAUSE DUR_SECONDS(5)

// Pushover may block an address that has more than two requests under way. It names no rate, so
// this one is too high to delay anything.
static const struct notify_rate RATE = {
    .requests = 1000, .per = DUR_SECONDS(1), .burst = 2, .under_way_max = 2};

#define PARAMS_MAX 14

static void add(struct url_params *params, const char *name, str value)
{
    assert(params->count < PARAMS_MAX);
    params->items[params->count++] = (struct url_param){str_c(name), value};
}

static str seconds(struct notify_attempt *a, dur_ns d)
{
    return arena_printf(a->mem, "%lld", (long long)(d / DUR_SECONDS(1)));
}

static str render_message(struct notify_attempt *a)
{
    const struct pushover_conf *conf = a->integration->conf;
    const struct fit fit = {.max = MESSAGE_RUNES_MAX,
                            .size_of = utf8_count,
                            .cut = truncate_runes,
                            .is_html = conf->html,
                            .may_be_empty = true};
    str message = str_trim_unicode(text_main_fit(&a->texts, "message", conf->message, &fit));
    return message.n ? message : S("(no details)"); // Pushover rejects an empty message
}

// Pushover rejects a message with an invalid priority, so an invalid one is replaced by the
// default: emergency (2) while an alert fires, and normal (0) otherwise.
static str render_priority(struct notify_attempt *a)
{
    const struct pushover_conf *conf = a->integration->conf;
    int64_t priority;
    str text;
    if (text_render(&a->texts, "priority", conf->priority, false, &text)) {
        text = str_trim(text);
        if (text.n == 0 || (str_to_i64(text, &priority) && priority >= -2 && priority <= 2))
            return text;
    }
    return attempt_is_resolved(a) ? S("0") : S("2");
}

static void add_link(struct notify_attempt *a, struct url_params *params)
{
    const struct pushover_conf *conf = a->integration->conf;
    str url = text_link(&a->texts, "url", conf->url);
    bool is_usable = url.n > 0 && utf8_count(url) <= URL_RUNES_MAX; // a cut link leads nowhere
    if (a->message.is_plain && !is_usable)
        return;
    add(params, "url", attempt_truncate(a, url, URL_RUNES_MAX, "URL"));
    str title = text_detail(&a->texts, "url_title", conf->url_title);
    add(params, "url_title", attempt_truncate(a, title, URL_TITLE_RUNES_MAX, "URL title"));
}

static str make_query(struct notify_attempt *a, str token, str user_key)
{
    const struct pushover_conf *conf = a->integration->conf;
    struct url_params params = {arena_array(a->mem, struct url_param, PARAMS_MAX), 0};
    str title = text_heading(&a->texts, "title", conf->title);
    add(&params, "token", attempt_render(a, token));
    add(&params, "user", attempt_render(a, user_key));
    add(&params, "title", attempt_truncate(a, title, TITLE_RUNES_MAX, "title"));
    if (conf->html)
        add(&params, "html", S("1"));
    if (conf->monospace)
        add(&params, "monospace", S("1"));
    add(&params, "message", render_message(a));
    add_link(a, &params);
    add(&params, "priority", render_priority(a));
    add(&params, "retry", seconds(a, MAX(conf->retry, RETRY_MIN)));
    add(&params, "expire", seconds(a, MIN(conf->expire, EXPIRE_MAX)));
    add(&params, "device", text_detail(&a->texts, "device", conf->device)); // empty: all devices
    add(&params, "sound", text_detail(&a->texts, "sound", conf->sound));
    if (conf->ttl >= DUR_SECONDS(1))
        add(&params, "ttl", seconds(a, conf->ttl));
    struct buf query = {.mem = a->mem};
    buf_put_params(&query, &params);
    return buf_str(&query);
}

// Returns whether the body of a 2xx response says that the message is lost. For a user who has
// no device any more, "status" is 1 as usual, and only "info" reports the loss.
static bool reports_loss(struct notify_attempt *a, str body)
{
    struct err ignored = ERR_INIT;
    const json *parsed = json_parse(body, false, a->mem, &ignored);
    if (!parsed)
        return false;
    const json *status = json_get(parsed, S("status"));
    return (json_is_number(status) && json_number(status) != 1) ||
           str_starts(json_str(json_get(parsed, S("info"))), S("no active devices"));
}

static void on_response(struct notify_attempt *a, const struct http_response *response)
{
    if (response->status / 100 == 2 && reports_loss(a, response->body)) {
        err_set(&a->err, ERR_INVALID, "Pushover did not deliver the message: %.*s",
                STR(response->body));
        attempt_fail(a, FAIL_PERMANENTLY, FAILURE_CLIENT);
        return;
    }
    if (response->status == 429 || response->status / 100 == 5)
        attempt_pause_at_least(a, FAILURE_PAUSE);
    attempt_judge_plain(a, response);
}

static void on_no_response(struct notify_attempt *a)
{
    attempt_pause_at_least(a, FAILURE_PAUSE);
    attempt_fail(a, FAIL_AND_RETRY, FAILURE_OTHER);
}

static void pushover_begin(struct notify_attempt *a)
{
    const struct pushover_conf *conf = a->integration->conf;
    str token = attempt_secret(a, conf->token, conf->token_file, "read token_file");
    str user_key = attempt_secret(a, conf->user_key, conf->user_key_file, "read user_key_file");
    str query = make_query(a, token, user_key);
    attempt_send(a,
                 &(struct attempt_request){
                     .url = arena_printf(a->mem, PUSHOVER_URL "?%.*s", STR(query)),
                     .content_type = S("text/plain"),
                     .on_no_response = on_no_response,
                 },
                 on_response);
}

static struct integration_shape shape(UNUSED const struct integration *integration)
{
    return (struct integration_shape){.rate = &RATE};
}

// The limit applies to the sending address, whatever the user and the token are.
static uint64_t sender_id(const struct integration *integration,
                          UNUSED const struct notify_message *m)
{
    return integration->connection;
}

const struct integration_ops PUSHOVER_OPS = {ATTEMPT_OPS("pushover", pushover_begin),
                                             .shape = shape, .sender_id = sender_id};
