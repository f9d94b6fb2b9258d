// SPDX-License-Identifier: Apache-2.0
#include "vmalert/datasource/datasources.h"

bool datasources_add(struct datasources *all, struct env *env, str name,
                     const struct http_datasource_options *opt, struct err *err)
{
    struct http_datasource *client = http_datasource_new(env, opt, err);
    if (client)
        vec_push(all, (struct named_datasource){name, client});
    return client;
}

void datasources_done(struct datasources *all)
{
    for (size_t i = 0; i < all->count; i++)
        http_datasource_free(all->items[i].client);
    vec_done(all);
}

const struct named_datasource *datasources_find(const struct datasources *all, str name)
{
    for (size_t i = 0; i < all->count; i++) {
        if (str_eq(all->items[i].name, name))
            return &all->items[i];
    }
    return NULL;
}

static struct datasource target_of(const struct datasources *all, const struct query_request *r)
{
    const struct named_datasource *d = datasources_find(all, r->datasource);
    assert(d);
    return http_datasource_interface(d->client);
}

static struct query *start(void *owner, const struct query_request *r, query_done_fn *on_done,
                           void *done_owner)
{
    struct datasource target = target_of(owner, r);
    return target.start(target.owner, r, on_done, done_owner);
}

static void put_curl(void *owner, const struct query_request *r, struct buf *out)
{
    struct datasource target = target_of(owner, r);
    target.put_curl(target.owner, r, out);
}

struct datasource datasources_interface(struct datasources *all)
{
    return (struct datasource){
        .owner = all, .start = start, .cancel = http_datasource_cancel, .put_curl = put_curl};
}
