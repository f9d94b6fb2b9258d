// SPDX-License-Identifier: Apache-2.0
#include "notify/integrations/common/chat.h"

#include "base/text/unicode.h"
#include "notify/integrations/common/response.h"

void chat_put_decoration(struct notify_attempt *a, struct json_writer *w, const char *name,
                         str text)
{
    json_member_nonempty(w, name, text_decoration(&a->texts, name, text));
}

str chat_pretext(struct notify_attempt *a, str text)
{
    str pretext = text_detail(&a->texts, "pretext", text);
    bool may_mention = str_contains(pretext, S("@")) || str_contains(pretext, S("<!"));
    return !a->message.is_plain || may_mention ? pretext : S("");
}

static void put_field(struct notify_attempt *a, struct json_writer *w,
                      const struct chat_field *field, const bool *are_short)
{
    json_object_begin(w);
    chat_put_decoration(a, w, "title", field->title);
    chat_put_decoration(a, w, "value", field->value);
    if (field->is_short.is_set || are_short)
        json_member_bool(w, "short", field->is_short.is_set ? field->is_short.value : *are_short);
    json_object_end(w);
}

void chat_put_fields(struct notify_attempt *a, struct json_writer *w,
                     const struct yaml_list *fields, const bool *are_short)
{
    if (fields->count == 0 || a->message.is_plain)
        return;
    json_member_array(w, "fields");
    for (size_t i = 0; i < fields->count; i++)
        put_field(a, w, YAML_LIST_AT(fields, struct chat_field, i), are_short);
    json_array_end(w);
}

str chat_where(struct notify_attempt *a, str channel)
{
    struct buf where = {.mem = a->mem};
    buf_put(&where, S("channel "));
    buf_put_quoted(&where, channel);
    return buf_str(&where);
}

const json *chat_response(struct notify_attempt *a, str body, str flag, bool *ret_is_taken,
                          str *ret_error)
{
    const json *v = json_parse(body, false, a->mem, &a->err), *taken = json_get_nocase(v, flag);
    *ret_is_taken = json_bool(taken);
    if (v && (json_is_object(v) || json_is_null(v)) &&
        (json_is_bool(taken) || json_is_null(taken)) && response_text(v, S("error"), ret_error))
        return v;
    if (v)
        err_set(&a->err, ERR_SYNTAX, "json: a value is of another type");
    err_wrap(&a->err, "could not unmarshal JSON response \"%.*s\"", STR(body));
    return NULL;
}
