// SPDX-License-Identifier: Apache-2.0
// datasources.h: all datasources of the process behind one struct datasource, which passes each
// query to the one that query_request.datasource names.
//
// Thread: core.
#pragma once
#include "base/core/vec.h"
#include "vmalert/datasource/datasource_http.h"

struct named_datasource {
    str name; // empty: the datasource of -datasource.url
    struct http_datasource *client;
};

struct datasources { // A zeroed struct is an empty set.
    VEC_MEMBERS(struct named_datasource);
};

// Borrows the name. Errors: those of http_datasource_new.
bool datasources_add(struct datasources *all, struct env *env, str name,
                     const struct http_datasource_options *opt, struct err *err);
void datasources_done(struct datasources *all); // no query may be in flight

const struct named_datasource *datasources_find(const struct datasources *all, str name); // or NULL

// Each request must name a datasource of the set. The loader ensures that for a group that runs.
struct datasource datasources_interface(struct datasources *all);
