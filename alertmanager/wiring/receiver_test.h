// SPDX-License-Identifier: Apache-2.0
// receiver_test.h: a test message to one receiver, for `amtool receivers test`.
//
// Each integration makes one attempt, all of them at the same time, with the code that notifies.
// But it is no notification: it belongs to no group, nothing mutes it, no other member hears of it,
// and neither the notification log nor the decisions have it afterwards. A label and the
// annotations say that it is a test.
// The same labels make the same incident, so that a test with resolved alerts ends what one with
// firing ones began; and each test is a message of its own to receivers that drop repeated ones.
// Thread: core. Memory: about 10 KB per integration while it lasts.
#pragma once
#include "alertmanager/wiring/am.h"

#define RECEIVER_TEST_TIME DUR_SECONDS(20) // until the last answer
#define RECEIVER_TESTS_MAX 8               // at the same time

struct receiver_test;

struct receiver_trial { // of one integration
    struct receiver_test *test;
    const struct integration *integration;
    struct notify_attempt *attempt; // NULL: it is over
    struct notify_witness witness;
    struct arena mem;
    bool is_delivered;
    dur_ns took;
    struct err err; // of a failure
};

struct receiver_test {
    struct list node; // in am_runtime.tests
    struct env *env;
    struct label_store *labels;
    struct notify_group group;
    struct notify_alert *alerts;
    size_t alert_count;
    bool is_resolved; // all of them
    struct receiver_trial *trials;
    size_t trial_count, open_count;
    struct timer timer;
    mono_ns started_at;
    struct arena mem;
    // Called once, when all trials are over. The test is still there: receiver_test_free.
    void (*on_done)(void *owner);
    void *owner;
};

// What is to be sent, and where to: "slack[0]", "slack" for all of that kind, or empty for all.
struct receiver_test_order {
    str receiver, integration;
    struct alert_draft *alerts; // complete ones; their arrays may be changed
    size_t alert_count;         // at least one
};

// NULL: nothing was begun. Errors: ERR_NOT_FOUND, ERR_LIMIT.
struct receiver_test *receiver_test_new(struct am_runtime *runtime, struct label_store *labels,
                                        const struct receiver_test_order *order,
                                        void (*on_done)(void *owner), void *owner, struct err *err);
void receiver_test_free(struct receiver_test *t); // also while it lasts: then on_done is not called

// Their configuration goes: what has not been answered fails.
void receiver_tests_end(struct list *tests);
