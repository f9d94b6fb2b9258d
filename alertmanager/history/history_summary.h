// SPDX-License-Identifier: Apache-2.0
// history_summary.h: the figures of a time range, for each alert name, receiver and part of the
// range. docs/guides/web-ui.md defines them, and history_report.h writes them.
//
// If a group has several alert names, a notification counts once for each name that caused it. An
// alert that flaps beside a steady one therefore gets the pages, and the names' sum can exceed the
// receivers'. A repeat counts for the names of all firing alerts.
//
// Thread: the worker up to history_summary_finish, and then the core thread.
#pragma once
#include "alertmanager/history/history_db.h"
#include "base/core/containers/first_key.h"
#include "base/core/containers/list.h"
#include "base/core/containers/vec.h"
#include "base/core/numbers/time.h"

#define HISTORY_BUCKETS_MAX 1440
// A summary counts at most this many alert names, and as many receivers.
#define HISTORY_NAMES_MAX 10000

struct history_bucket {
    uint64_t episodes, delivered, failed;
    int64_t resolved; // the alerts that fired during it and have resolved since
};

struct history_name { // the figures of one alert name or receiver
    str name;
    uint64_t episodes;          // how many times an alert began to fire
    dur_ns firing_ns;           // the time in the range for which its alerts fired
    uint64_t delivered, failed; // each integration counts
    bool has_unended_episode;   // its time is in firing_ns only if it still fires on this peer

    uint64_t pages; // the next three are parts of it
    uint64_t repeats, night_pages, escalations;
    bool has_unknown_role;    // a page has no recorded role, so `escalations` may be too low
    uint64_t acknowledgeable; // the pages that are neither repeats nor escalations
    VEC(dur_ns) ack_delays;   // one for each of those that was acknowledged, in ascending order

    uint64_t last_notification, last_page; // numbers that keep either from counting twice
};
KEY_COMES_FIRST(struct history_name, name);

struct history_offset { // the caller's offset from UTC, from a time on
    time_ns since;
    int32_t east_s;
};

struct history_summary {
    VEC(struct history_offset) offsets; // in `mem`, oldest first; none: UTC

    struct history_bucket *buckets;
    size_t bucket_count;
    struct map alert_names, receivers; // struct history_name
    struct map heartbeats;             // the same for the repeats that all other figures leave out
    uint64_t gap_count;
    bool is_truncated; // a limit was reached, so some figures are missing or inexact

    // The remaining members are private.
    struct arena mem;
    struct history_scan *scan;
    uint64_t seed, notification_count, page_count, ack_count;
    bool keeps_heartbeats;
    struct map unended_starts; // by fingerprint: when its newest episode without an end began
    struct map open_pages;
    struct list open_order; // the same pages, newest first
};

// Prepares a zeroed summary, whose `offsets` may be set, and selects the events of the scan.
void history_summary_init(struct history_summary *s, struct history_scan *scan, size_t bucket_count,
                          uint64_t seed);
// Counts the event that the scan is visiting.
void history_summary_add(struct history_summary *s, struct history_db *db,
                         const struct history_event *e);
void history_summary_finish(struct history_summary *s); // after the last event
// Adds the time of an alert that still fires to a finished summary, if the filter selects it. The
// history cannot distinguish such an alert from one whose resolution it has missed.
void history_summary_add_firing(struct history_summary *s, const struct labels *labels,
                                time_ns since, time_ns now);
void history_summary_done(struct history_summary *s); // accepts a zeroed summary
