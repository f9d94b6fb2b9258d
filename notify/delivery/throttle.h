// SPDX-License-Identifier: Apache-2.0
// throttle.h: lets the deliveries of a limited destination leave at its pace (pace.h).
//
// A throttle exists while its destination is limited and in use. It closes a gate before the
// destination's slots (slots.h), and passes one delivery whenever the pace allows.
//
// A limit may be narrower than it looks, or be over. So no pause lasts longer than ten seconds
// while a page waits whose group has not been refused.
//
// A peer that was refused announces that with a claim on the destination (claims.h). The others
// then begin with one probe, since the limit may apply only to that peer's address. If they are
// refused too, they leave the queue to the first of them, and probe once a minute.
//
// A declared rate (rate.h) is shared likewise. The first peer with a queue uses it, for as long as
// its requests are accepted. The others charge the notifications that they find in the log.
//
// While a receiver fails, the destination's backlog counts as a destination of its own, which is
// paused after each probe. Live pages are not part of it. Each peer probes, since the destination
// may return for only some.
//
// Invariant: a throttle keeps its kind, since a backlog and its destination have different keys.
// A backlog's throttle never has a declared rate.
//
// Thread: core. The pace outlives a reload (egress.h); the throttles belong to their pipeline.
#pragma once
#include "notify/delivery/pipeline_internal.h"

// Returns the destination under whose limit a notification falls. Each text that a templated URL or
// channel gives for the group's first alert counts as a destination of its own. A mail server's
// limit is its sender's.
uint64_t throttle_destination(const struct integration *in, struct notify_group *group,
                              const struct notify_alerts *alerts);

// Starts the destination's throttle if it needs one. Call it before a slot is taken, and after a
// refusal. Returns whether the destination is paused. `rate` is NULL unless one is declared.
bool throttle_update(struct pipeline *p, uint64_t destination, enum gate_kind kind,
                     const struct notify_rate *rate);
void throttle_charge(struct pipeline *p, uint64_t destination); // a written request has ended
// A peer has logged a notification. `group` is NULL if this peer does not have it.
void throttle_charge_peer(struct pipeline *p, const struct integration *in,
                          struct notify_group *group, time_ns sent_at);
void throttle_accepted(struct pipeline *p, uint64_t destination, mono_ns started_at);

// A receiver failure begins when a request fails after FAILURE_GROUPS groups have, without a
// success in between.
void throttle_failed(struct pipeline *p, uint64_t backlog, uint64_t group);
void throttle_pause_backlog(struct pipeline *p, uint64_t backlog); // a probe has started
void throttle_end_failure(struct pipeline *p, uint64_t backlog);
bool throttle_is_failing(const struct pipeline *p, uint64_t backlog);

void throttles_done(struct pipeline *p);
