// SPDX-License-Identifier: Apache-2.0
// inquiries.h: a question to all members, and their answers.
//
// Browsers seldom reach each member, and members know nothing of each other's web passwords: so
// they ask each other where they gossip. An answer comes in pieces of a packet each. All may be
// lost, late or doubled; the question is repeated until everybody has answered or the time is over.
// Thread: core. Wire: docs/wire/gossip.md. Memory: bounded by the limits below.
#pragma once
#include "base/core/waiter.h"
#include "base/env/env.h"

#define INQUIRY_REPEAT           DUR_MS(500)
#define INQUIRY_ROUNDS           4
#define INQUIRY_TEXT_BYTES_MAX   64 // of a question
#define INQUIRY_PIECE_BYTES      800
#define INQUIRY_ANSWER_BYTES_MAX ((size_t)64 * INQUIRY_PIECE_BYTES)
#define INQUIRY_ANSWERS_MAX      64 // to one question; further members seem not to answer
#define INQUIRIES_MAX            32 // of ours at a time
#define QUESTIONS_PER_SECOND_MAX 64 // of others; further ones are dropped, as if the network had

struct question { // to us
    struct list node;
    struct inquiries *all;
    uint64_t id;
    str asker, text;
    struct waiter waiter; // for whoever answers later; taken off when the question is freed
    struct arena mem;
};

struct inquiries_out {
    void *owner;
    size_t (*count)(void *owner);                         // other members that may answer
    void (*tell)(void *owner, str member, str message);   // no name: all of them
    void (*on_question)(void *owner, struct question *q); // question_answer, now or later
};

struct inquiries {
    struct env *env;
    struct inquiries_out out;
    str name; // ours; borrowed
    struct list ours, questions;
    mono_ns second_ends_at;
    size_t heard; // questions in this second
};

struct inquiry_answer {
    str member;
    uint32_t crc;     // of the whole: pieces of two answers are not mixed
    uint64_t missing; // a bit for each piece
    struct buf text;
};

struct inquiry {
    struct list node;
    struct inquiries *all;
    uint64_t id;
    str text;
    struct inquiry_answer answers[INQUIRY_ANSWERS_MAX];
    size_t answer_count;
    unsigned rounds;
    struct timer timer;
    struct arena mem;
    void (*on_done)(void *owner);
    void *owner;
};

void inquiries_init(struct inquiries *all, struct env *env, str name,
                    const struct inquiries_out *out);
void inquiries_done(struct inquiries *all); // ours have been freed

// A message of another member; any bytes may come. Errors: ERR_SYNTAX.
bool inquiries_hear(struct inquiries *all, str message, struct err *err);

// Asks all members and ourselves. on_done is called once, never inside this call, and frees it.
// NULL: there are INQUIRIES_MAX already.
struct inquiry *inquiry_new(struct inquiries *all, str text, void (*on_done)(void *owner),
                            void *owner);
void inquiry_free(struct inquiry *i);                       // also before it is done
str inquiry_answer_of(const struct inquiry *i, str member); // empty: none has come whole

// Frees the question. An empty text, or one that is too long, is not sent.
void question_answer(struct question *q, str text);
