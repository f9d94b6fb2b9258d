// SPDX-License-Identifier: Apache-2.0
// prompt.h: the schedule and the order of rules with -rule.promptDelay.
//
//   T   T + delay                                                     T + delay + interval
//   ├───┼─ groups that record, or ─┼─ other groups, each of which ────────────────────────┤
//          read what is recorded,     queries its own time minus the delay
//          and query T
//
// T is a multiple of the interval, so recorded samples have the same timestamps with and without
// the flag. No timestamp depends on a path or on when the process started, so replicas agree.
//
// A rule that reads what this process records is put off until a query (a probe) finds those
// samples. A storage accepts a write seconds before it shows it, so the response proves nothing.
//
// Such a rule does not wait for `ALERTS`, for a metric that it selects by a regular expression, or
// for one of another datasource or tenant. After a restart, an alerting rule that was waiting skips
// its round.
//
// A group is not prompt, and keeps its usual schedule, if it:
//
// - reads logs or Graphite;
// - has eval_delay, eval_offset, `eval_alignment: false`, or an interval that is no whole number
//   of seconds;
// - reads a metric that this process records with a longer delay, also through other rules.
//
// The delay must cover the time until a sample is visible, since a recorded result is never
// corrected. With samples that were 25 s late, a delay of 15 s lost 53 of 240 events of
// increase(x[1m]), and 30 s lost none. VictoriaMetrics 1.150 shows a sample after about 3.5 s, and
// a new series after up to 11 s. Queries have latency_offset=1ms, because its data would otherwise
// be 30 s old.
#pragma once
#include "rules/group/group.h"

// Decides which groups are prompt, and fills rules_shared.recorders. Call it whenever the groups
// change, and with none to free the map.
void prompt_set_groups(struct map *recorders, struct group *const *groups, size_t count);

// Updates g->prompt_shift, and returns when the newest timestamp that is complete at `now` is due.
time_ns prompt_plan(struct group *g, time_ns now);
time_ns prompt_query_ts(const struct group *g, time_ns eval_ts);
// Returns how much older a new alert would be when it is posted without the flag, in whole seconds.
// Its startsAt is backdated by that, since a notifier pages a brief alert only if it arrives old.
dur_ns prompt_lead(const struct group *g, time_ns ts);

struct prompt_round; // decides which rule of an iteration runs next

// on_change is called when prompt_round_next may have more to return.
struct prompt_round *prompt_round_new(struct group *g, time_ns ts, void (*on_change)(void *owner),
                                      void *owner);
void prompt_round_free(struct prompt_round *p); // NULL is fine
// Returns false if no rule can run now. A recording rule's first timestamps may be earlier than the
// round's: those that a process with the longer delay has left unrecorded.
bool prompt_round_next(struct prompt_round *p, size_t *ret_rule, time_ns *ret_ts);
// Call it after each evaluation. `is_written`: remote write has taken samples or stale markers.
void prompt_round_note(struct prompt_round *p, const struct evaluation *e, bool is_written);
// Call it instead if the round goes on without a rule that prompt_round_next has returned.
void prompt_round_skip(struct prompt_round *p);
// Like prompt_round_note, for an evaluation outside the rounds (straggler.h).
void prompt_note_progress(const struct evaluation *e, bool is_written);
bool prompt_round_is_over(const struct prompt_round *p);
