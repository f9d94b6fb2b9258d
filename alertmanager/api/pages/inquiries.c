// SPDX-License-Identifier: Apache-2.0
//   question   01  id[8]  len name  text
//   piece      02  id[8]  len name  crc32[4]  bytes[2]  index  text
#include "alertmanager/api/pages/inquiries.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "base/core/invariant.h"
#include "base/text/codec/cursor.h"

enum message_kind { MESSAGE_QUESTION = 1, MESSAGE_PIECE = 2 };

static void put_head(struct buf *out, enum message_kind kind, uint64_t id, str name)
{
    buf_put_c(out, (char)kind);
    buf_put_be(out, id, 8);
    buf_put_uvarint(out, name.n);
    buf_put(out, name);
}

// ---- being asked -------------------------------------------------------------------------------

static void question_free(struct question *q)
{
    list_remove(&q->node);
    list_remove(&q->waiter.node);
    arena_done(&q->mem);
    mem_free(q);
}

static void pose(struct inquiries *all, uint64_t id, str asker, str text)
{
    struct question *q = mem_new(struct question);
    q->all = all;
    q->id = id;
    q->asker = arena_str(&q->mem, asker);
    q->text = arena_str(&q->mem, text);
    list_append(&all->questions, &q->node);
    all->out.on_question(all->out.owner, q);
}

static void hear_question(struct inquiries *all, uint64_t id, str asker, struct cursor *c)
{
    mono_ns now = env_mono(all->env);
    if (now >= all->second_ends_at) {
        all->second_ends_at = now + DUR_SECONDS(1);
        all->heard = 0;
    }
    if (asker.n == 0 || cursor_left(c) == 0 || cursor_left(c) > INQUIRY_TEXT_BYTES_MAX)
        cursor_fail(c);
    else if (all->heard++ < QUESTIONS_PER_SECOND_MAX)
        pose(all, id, asker, cursor_rest(c));
}

void question_answer(struct question *q, str text)
{
    struct inquiries *all = q->all;
    struct buf piece = {.mem = &q->mem};
    size_t bytes = text.n <= INQUIRY_ANSWER_BYTES_MAX ? text.n : 0;
    uint32_t crc = crc32_ieee(0, text);
    for (size_t at = 0; at < bytes; at += INQUIRY_PIECE_BYTES) {
        buf_clear(&piece);
        put_head(&piece, MESSAGE_PIECE, q->id, all->name);
        buf_put_be(&piece, crc, 4);
        buf_put_be(&piece, bytes, 2);
        buf_put_be(&piece, at / INQUIRY_PIECE_BYTES, 1);
        buf_put(&piece, str_slice(text, at, at + INQUIRY_PIECE_BYTES));
        if (str_eq(q->asker, all->name))
            inquiries_hear(all, buf_str(&piece), NULL);
        else
            all->out.tell(all->out.owner, q->asker, buf_str(&piece));
    }
    question_free(q);
}

// ---- asking ------------------------------------------------------------------------------------

static bool is_whole(const struct inquiry_answer *a)
{
    return a->text.n > 0 && a->missing == 0;
}

static bool have_all_answered(const struct inquiry *i)
{
    size_t count = 0;
    for (size_t k = 0; k < i->answer_count; k++)
        count += is_whole(&i->answers[k]);
    return count > i->all->out.count(i->all->out.owner);
}

static void on_round(void *owner)
{
    struct inquiry *i = owner;
    struct inquiries *all = i->all;
    if (i->rounds == INQUIRY_ROUNDS || have_all_answered(i)) {
        i->on_done(i->owner);
        return;
    }
    struct buf message = {.mem = &i->mem};
    put_head(&message, MESSAGE_QUESTION, i->id, all->name);
    buf_put(&message, i->text);
    env_timer_after(all->env, &i->timer, INQUIRY_REPEAT);
    if (all->out.count(all->out.owner) > 0)
        all->out.tell(all->out.owner, S(""), buf_str(&message));
    if (i->rounds++ == 0)
        pose(all, i->id, all->name, i->text);
}

struct inquiry *inquiry_new(struct inquiries *all, str text, void (*on_done)(void *owner),
                            void *owner)
{
    if (!invariant(text.n > 0 && text.n <= INQUIRY_TEXT_BYTES_MAX))
        return NULL;
    if (list_length(&all->ours) == INQUIRIES_MAX)
        return NULL;
    struct inquiry *i = mem_new(struct inquiry);
    i->all = all;
    i->id = env_random(all->env);
    i->text = arena_str(&i->mem, text);
    i->answers[i->answer_count++].member = all->name;
    i->on_done = on_done;
    i->owner = owner;
    list_append(&all->ours, &i->node);
    timer_init(&i->timer, on_round, i);
    env_timer_after(all->env, &i->timer, 0);
    return i;
}

void inquiry_free(struct inquiry *i)
{
    list_remove(&i->node);
    env_timer_cancel(i->all->env, &i->timer);
    for (size_t k = 0; k < i->answer_count; k++)
        buf_done(&i->answers[k].text);
    arena_done(&i->mem);
    mem_free(i);
}

static size_t place_of(const struct inquiry *i, str member) // answer_count: it has none
{
    size_t k = 0;
    while (k < i->answer_count && !str_eq(i->answers[k].member, member))
        k++;
    return k;
}

str inquiry_answer_of(const struct inquiry *i, str member)
{
    size_t k = place_of(i, member);
    return k < i->answer_count && is_whole(&i->answers[k]) ? buf_str(&i->answers[k].text) : S("");
}

struct piece {
    uint32_t crc;
    size_t whole_bytes, index;
    str text;
};

static void take_piece(struct inquiry *i, str member, const struct piece *p)
{
    size_t k = place_of(i, member);
    if (k == INQUIRY_ANSWERS_MAX || is_whole(&i->answers[k]))
        return;
    struct inquiry_answer *a = &i->answers[k];
    if (k == i->answer_count) {
        a->member = arena_str(&i->mem, member);
        i->answer_count++;
    }
    if (a->crc != p->crc || a->text.n != p->whole_bytes) {
        a->crc = p->crc;
        a->missing = UINT64_MAX >> (63 - (p->whole_bytes - 1) / INQUIRY_PIECE_BYTES);
        buf_clear(&a->text);
        buf_put_fill(&a->text, 0, p->whole_bytes);
    }
    memcpy(a->text.p + p->index * INQUIRY_PIECE_BYTES, p->text.p, p->text.n);
    a->missing &= ~((uint64_t)1 << p->index);
    if (is_whole(a) && have_all_answered(i))
        env_timer_after(i->all->env, &i->timer, 0);
}

static void hear_piece(struct inquiries *all, uint64_t id, str member, struct cursor *c)
{
    struct piece p;
    p.crc = cursor_u32be(c);
    p.whole_bytes = cursor_u16be(c);
    p.index = cursor_u8(c);
    p.text = cursor_rest(c);
    size_t at = p.index * INQUIRY_PIECE_BYTES;
    if (p.whole_bytes > INQUIRY_ANSWER_BYTES_MAX || at >= p.whole_bytes ||
        p.text.n != MIN(p.whole_bytes - at, (size_t)INQUIRY_PIECE_BYTES)) {
        cursor_fail(c);
        return;
    }
    list_each (node, &all->ours) {
        struct inquiry *i = list_item(node, struct inquiry, node);
        if (i->id == id)
            take_piece(i, member, &p);
    }
}

// ---- both --------------------------------------------------------------------------------------

void inquiries_init(struct inquiries *all, struct env *env, str name,
                    const struct inquiries_out *out)
{
    *all = (struct inquiries){.env = env, .name = name, .out = *out};
    list_init(&all->ours);
    list_init(&all->questions);
}

void inquiries_done(struct inquiries *all)
{
    assert(list_is_empty(&all->ours));
    list_each_safe (node, &all->questions)
        question_free(list_item(node, struct question, node));
}

bool inquiries_hear(struct inquiries *all, str message, struct err *err)
{
    struct cursor c = cursor_from(message);
    uint8_t kind = cursor_u8(&c);
    uint64_t id = cursor_be(&c, 8);
    str member = cursor_bytes(&c, cursor_uvarint(&c));
    if (member.n > UINT8_MAX)
        cursor_fail(&c);
    else if (kind == MESSAGE_QUESTION)
        hear_question(all, id, member, &c);
    else if (kind == MESSAGE_PIECE) // other kinds are for members to come
        hear_piece(all, id, member, &c);
    return !c.failed || err_set(err, ERR_SYNTAX, "malformed inquiry");
}
