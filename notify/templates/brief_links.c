// SPDX-License-Identifier: Apache-2.0
// Makes a message's links: to the alerts, to a silence, and to runbooks and dashboards.
#include "base/model/matcher.h"
#include "base/text/web/url.h"
#include "notify/templates/brief_internal.h"

str brief_alert_url(const struct maker *m, const struct tpldata_alert *a)
{
    struct buf url = {.mem = m->mem};
    tpldata_put_alert_url(m->s->data, a, &url);
    return buf_str(&url);
}

// A URL cannot be cut. The alert's page has the same links.
str brief_fitting_url(const struct maker *m, const struct tpldata_alert *a, str url)
{
    if (!markup_is_web_url(url))
        return S("");
    return url.n <= m->room.url_bytes ? url : brief_alert_url(m, a);
}

// Returns a matcher for exactly these values. The value "" matches an alert without the label.
static struct matcher match_any_of(const struct maker *m, const char *name,
                                   const struct label_values *values)
{
    if (values->count == 1)
        return (struct matcher){MATCH_EQ, str_c(name), values->items[0], NULL};
    struct buf regex = {.mem = m->mem};
    for (size_t i = 0; i < values->count; i++) {
        str value = str_slice(values->items[i], 0, m->room.url_bytes); // a longer one never fits
        buf_put(&regex, i ? S("|") : S(""));
        buf_put(&regex, tpldata_quote_receiver(value, m->mem));
    }
    return (struct matcher){MATCH_RE, str_c(name), buf_str(&regex), NULL};
}

// Returns matchers for the alert names and for the labels that the subject shares. The array has
// room for two more matchers.
static struct matchers subject_matchers(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    struct matchers all = {arena_array(m->mem, struct matcher, s->labels.count + 3), 0};
    if (s->names.count > 1 && s->names.count <= VALUES_MAX)
        all.items[all.count++] = match_any_of(m, "alertname", &s->names);
    for (size_t i = 0; i < s->labels.count; i++) {
        const struct label *l = &s->labels.items[i];
        all.items[all.count++] = (struct matcher){MATCH_EQ, l->name, l->value, NULL};
    }
    return all;
}

// Returns nothing if there are no matchers, or if their text is too long for a link.
static str filter_text(const struct maker *m, const struct matchers *all)
{
    struct buf out = {.mem = m->mem, .max = m->room.url_bytes};
    if (all->count)
        buf_put_matchers(&out, all);
    return out.is_full ? S("") : buf_str(&out);
}

// A person silences two warnings at 10:00. A critical alert in the same place at 10:30 must still
// page. The silence therefore covers only the names and severities of the subject. Returns nothing
// if no link can say that.
static str silence_filter(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    if (MAX(s->names.count, MAX(s->severities.count, s->priorities.count)) > VALUES_MAX)
        return S("");
    struct matchers all = subject_matchers(m);
    if (all.count == 0)
        return S("");
    if (s->names.count == 1 && s->names.items[0].n == 0) // no alert has a name
        all.items[all.count++] = match_any_of(m, "alertname", &s->names);
    if (tplkv_get(&s->labels, S("severity")).n == 0) // the severities differ, or no alert has one
        all.items[all.count++] = match_any_of(m, "severity", &s->severities);
    if (s->priorities.count > 1)
        all.items[all.count++] = match_any_of(m, "priority", &s->priorities);
    return filter_text(m, &all);
}

// Returns a link to a page of the web UI, or nothing if the link is too long. A login proxy loses
// the fragment, so the query parameter `param` repeats the filter. Upstream's peers read only the
// fragment. `param` is NULL for a shorter link that does not survive a login.
static str filter_url(const struct maker *m, const char *page, const char *param, str filter)
{
    struct buf url = {.mem = m->mem};
    buf_printf(&url, "%.*s/", STR(m->s->data->external_url));
    if (param) {
        buf_printf(&url, "?%s=", param);
        buf_put_query_escaped(&url, filter);
    }
    buf_printf(&url, "#/%s?filter=", page);
    buf_put_query_escaped(&url, filter);
    bool fits = filter.n > 0 && url.n <= m->room.url_bytes;
    return fits && markup_is_web_url(buf_str(&url)) ? buf_str(&url) : S("");
}

// Returns a link to the list of the subject's alerts, or else to the most severe alert.
static str details_url(const struct maker *m)
{
    if (m->s->firing.count <= 1)
        return brief_alert_url(m, m->s->worst);
    const struct matchers all = subject_matchers(m);
    str filter = filter_text(m, &all), url = filter_url(m, "alerts", "alerts", filter);
    if (url.n == 0)
        url = filter_url(m, "alerts", NULL, filter);
    return url.n ? url : brief_alert_url(m, m->s->worst);
}

// If the matchers do not fit, the link shows the alerts, where the person can choose what to
// silence.
static str silence_url(const struct maker *m)
{
    str url = filter_url(m, "silences/new", "silence", silence_filter(m));
    return url.n ? url : details_url(m);
}

static str add_link(struct brief *b, str name, str url)
{
    assert(b->link_count < BRIEF_LINKS_MAX);
    if (markup_is_web_url(url))
        b->links[b->link_count++] = (struct brief_link){name, url};
    return url;
}

void brief_make_links(const struct maker *m, struct brief *b)
{
    const struct tpldata_alert *a = m->s->worst;
    struct buf ack = {.mem = m->mem};
    bool is_firing = b->firing.count > 0;
    str dashboard = first_of(&a->annotations, DASHBOARD);
    b->links = arena_array(m->mem, struct brief_link, BRIEF_LINKS_MAX);
    tpldata_put_ack_url(b->data, &ack);
    b->ack_url = add_link(b, S("Acknowledge"), buf_str(&ack));
    if (is_firing)
        b->runbook_url =
            add_link(b, S("Runbook"), brief_fitting_url(m, a, first_of(&a->annotations, RUNBOOK)));
    b->dashboard_url = add_link(b, S("Dashboard"), brief_fitting_url(m, a, dashboard));
    b->graph_url = add_link(b, S("Graph"), brief_fitting_url(m, a, a->generator_url));
    if (is_firing)
        b->silence_url = add_link(b, S("Silence"), silence_url(m));
    b->details_url = details_url(m);
    if (!is_firing) // otherwise the page that acknowledges shows the alerts
        add_link(b, S("Details"), b->details_url);
    b->link_count = MIN(b->link_count, m->room.links);
}
