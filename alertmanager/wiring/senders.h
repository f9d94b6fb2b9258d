// SPDX-License-Identifier: Apache-2.0
// senders.h: remembers whose posts of alerts were accepted, and whose are being rejected.
//
// A rejected sender pages nobody, so it is a health problem. Its name stands for its credentials,
// as in "login vmalert", so the replicas of one sender share an entry.
// Thread: core. Memory: fixed.
#pragma once
#include "base/core/str.h"
#include "base/core/time.h"

#define SENDERS_MAX 64 // further rejected senders are only logged and counted

struct env;

struct sender {
    char name[136]; // may be cut; empty if the entry is free
    bool was_accepted;
    const char *why_rejected;
    time_ns rejected_since;
    mono_ns rejected_until; // the rejection is forgotten then
};

struct senders {
    struct sender items[SENDERS_MAX];
};

void senders_note_accepted(struct senders *s, str name);
void senders_note_rejected(struct senders *s, struct env *env, str name, const char *why);
bool senders_was_accepted(struct senders *s, str name); // at any time since the start
bool sender_is_rejected(const struct sender *sender, struct env *env);
