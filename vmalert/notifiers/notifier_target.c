// SPDX-License-Identifier: Apache-2.0
#include "vmalert/notifiers/notifier_target.h"

#include "base/core/path.h"
#include "base/model/target_url.h"
#include "base/text/web/shown_url.h"
#include "base/text/web/url.h"

#define ALERTS_PATH "api/v2/alerts"

// Returns "/<prefix>/api/v2/alerts", cleaned as by Go's path.Join.
static str joined_path(str prefix, struct arena *mem)
{
    struct buf path = {.mem = mem};
    buf_put_clean_path(&path, prefix);
    buf_put(&path, S("/" ALERTS_PATH));
    return buf_str(&path);
}

static void merge_labels(const struct notifier_target_rules *rules, str target,
                         const struct label_list *meta, struct label_list *to)
{
    str address = target, scheme = rules->scheme, path = joined_path(rules->path_prefix, to->mem);
    if (meta)
        label_list_copy(to, meta);
    if (label_list_get(to, S("__scheme__")).n) // file and HTTP discovery may set these
        scheme = label_list_get(to, S("__scheme__"));
    if (label_list_get(to, S("__alerts_path__")).n)
        path = label_list_get(to, S("__alerts_path__"));
    target_take_apart(&address, &scheme, &path);
    label_list_set_given(to, S("__address__"), address);
    label_list_set_given(to, S("__scheme__"), scheme);
    label_list_set_given(to, S("__alerts_path__"), path);
}

bool notifier_target_make(const struct notifier_target_rules *rules, str target,
                          const struct label_list *meta, struct arena *mem,
                          struct notifier_target *ret, struct err *err)
{
    struct label_list *labels = &ret->labels;
    *ret = (struct notifier_target){.labels.mem = mem};
    merge_labels(rules, target, meta, labels);
    relabel_apply(rules->relabel, labels);
    label_list_remove_meta(labels);
    label_list_sort(labels);
    str address = label_list_get(labels, S("__address__"));
    str scheme = label_list_get(labels, S("__scheme__"));
    str path = label_list_get(labels, S("__alerts_path__"));
    if (address.n == 0)
        return true;
    if (scheme.n == 0)
        scheme = S("http");
    struct url parsed;
    str url = arena_printf(mem, "%.*s://%.*s%s%.*s", STR(scheme),
                           STR(target_with_port(address, str_eq(scheme, S("https")), mem)),
                           str_starts(path, S("/")) ? "" : "/", STR(path));
    // Mask secrets: from here on the labels are only displayed.
    address = shown_target(address, mem);
    path = shown_target(path, mem);
    label_list_set_given(labels, S("__address__"), address);
    label_list_set_given(labels, S("__alerts_path__"), path);
    if (!url_parse(url, mem, &parsed, err))
        return err_wrap(err,
                        "invalid url \"%.*s\" for scheme=\"%.*s\" (\"%.*s\"), target=\"%.*s\", "
                        "metrics_path=\"%.*s\" (\"%.*s\")",
                        STR(shown_target(url, mem)), STR(rules->scheme), STR(scheme),
                        STR(shown_target(target, mem)), STR(address), STR(path));
    ret->url = url;
    return true;
}
