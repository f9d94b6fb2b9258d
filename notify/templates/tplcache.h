// SPDX-License-Identifier: Apache-2.0
// tplcache.h: the templated texts of a configuration, each compiled at its first use and kept.
//
// The cache is keyed by the text, so receivers with equal fields share one entry. A text that does
// not parse is cached with its error. Texts come from the configuration and from files that it
// names, so there are few. Once the cache is full, a new text is compiled at each use.
//
// Thread: core. The cache lives as long as the configuration; the base set must outlive it.
#pragma once
#include "base/text/gotpl/gotpl.h"

#define TPLCACHE_TEXTS_MAX 16384
#define TPLCACHE_BYTES_MAX ((size_t)32 << 20) // the total size of the cached texts

struct tplcache;

struct tplcache *tplcache_new(const struct tpl_set *base);
void tplcache_free(struct tplcache *c); // NULL is fine

// Like tpl_render with the cache's base set.
bool tplcache_render(struct tplcache *c, str text, const struct tpl_run *run, struct buf *out,
                     struct err *err);

size_t tplcache_count(const struct tplcache *c); // the number of cached texts
