// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/wiring/senders.h"

#include <stdio.h>

#include "base/env/env.h"

// Senders repeat their alerts about once a minute. A person's single attempt is forgotten before
// the shipped rule fires.
#define REJECTION_KEPT DUR_MINUTES(5)

static struct sender *find(struct senders *s, str name)
{
    name.n = MIN(name.n, sizeof(s->items[0].name) - 1);
    for (size_t i = 0; i < SENDERS_MAX; i++) {
        if (str_eq(str_c(s->items[i].name), name))
            return &s->items[i];
    }
    return NULL;
}

static struct sender *reuse(struct sender *entry, str name)
{
    if (entry) {
        *entry = (struct sender){0};
        snprintf(entry->name, sizeof(entry->name), "%.*s", STR(name));
    }
    return entry;
}

static struct sender *find_or_add(struct senders *s, str name)
{
    return find(s, name) ?: reuse(find(s, S("")), name);
}

static struct sender *find_unrejected(struct senders *s, struct env *env)
{
    for (size_t i = 0; i < SENDERS_MAX; i++) {
        if (!sender_is_rejected(&s->items[i], env))
            return &s->items[i];
    }
    return NULL;
}

void senders_note_accepted(struct senders *s, str name)
{
    struct sender *sender = find_or_add(s, name);
    if (!sender)
        return;
    sender->was_accepted = true;
    sender->why_rejected = NULL;
}

static struct addr host_of(struct addr a)
{
    a.port = 0;
    return a;
}

bool senders_note_rejected(struct senders *s, struct env *env, str name, const struct addr *from,
                           const char *why)
{
    struct sender *sender = find_or_add(s, name) ?: reuse(find_unrejected(s, env), name);
    if (!sender)
        return false;
    bool is_new = !sender_is_rejected(sender, env);
    if (is_new)
        sender->rejected_since = env_now(env);
    sender->rejected_until = env_mono(env) + REJECTION_KEPT;
    sender->rejected_from = host_of(*from);
    sender->why_rejected = why;
    return is_new;
}

bool senders_was_accepted(struct senders *s, str name)
{
    const struct sender *sender = find(s, name);
    return sender && sender->was_accepted;
}

bool senders_was_last_rejected_from(struct senders *s, str name, const struct addr *from)
{
    const struct sender *sender = find(s, name);
    struct addr host = host_of(*from);
    return sender && addr_eq(&sender->rejected_from, &host);
}

bool sender_is_rejected(const struct sender *sender, struct env *env)
{
    return sender->why_rejected && env_mono(env) < sender->rejected_until;
}
