// SPDX-License-Identifier: Apache-2.0
#include "base/io/mail.h"

#include "base/core/alloc.h"
#include "base/env.h"

static bool open_one(struct mailbox *m)
{
    uv_mutex_lock(&m->lock);
    struct list *node = list_take_first(&m->arrived);
    uv_mutex_unlock(&m->lock);
    if (!node)
        return false;
    const struct letter *l = list_item(node, struct letter, link);
    l->open(l->owner);
    return true;
}

static void on_bell(uv_async_t *bell)
{
    uint64_t began = uv_hrtime();
    while (open_one(container_of(bell, struct mailbox, bell))) {
        if (uv_hrtime() - began >= SLICE_TIME) {
            uv_async_send(bell);
            return;
        }
    }
}

void mailbox_init(struct mailbox *m, uv_loop_t *loop)
{
    list_init(&m->arrived);
    list_init(&m->outgoing);
    if (uv_async_init(loop, &m->bell, on_bell) != 0 || uv_mutex_init(&m->lock) != 0)
        panic("cannot make a mailbox");
}

void mailbox_close(struct mailbox *m)
{
    assert(list_is_empty(&m->arrived) && list_is_empty(&m->outgoing));
    uv_mutex_destroy(&m->lock);
    uv_close((uv_handle_t *)&m->bell, NULL);
}

void mailbox_open_all(struct mailbox *m)
{
    while (open_one(m))
        continue;
}

void mailbox_flush(struct mailbox *m)
{
    for (struct list *node; (node = list_take_first(&m->outgoing)) != NULL;) {
        struct letter *l = list_item(node, struct letter, link);
        mail_send(l->to, l, l->open, l->owner);
    }
}

void mail_send(struct mailbox *to, struct letter *l, void (*open)(void *owner), void *owner)
{
    *l = (struct letter){.to = to, .open = open, .owner = owner};
    uv_mutex_lock(&to->lock);
    list_append(&to->arrived, &l->link);
    uv_mutex_unlock(&to->lock);
    uv_async_send(&to->bell);
}

void mail_send_later(struct mailbox *from, struct mailbox *to, struct letter *l,
                     void (*open)(void *owner), void *owner)
{
    *l = (struct letter){.to = to, .open = open, .owner = owner};
    list_append(&from->outgoing, &l->link);
}

struct call {
    struct letter letter;
    void (*fn)(void *owner);
    void *owner;
    uv_sem_t is_done;
};

static void on_call(void *owner)
{
    struct call *c = owner;
    c->fn(c->owner);
    mailbox_flush(c->letter.to);
    uv_sem_post(&c->is_done);
}

void mail_call(struct mailbox *from, struct mailbox *to, void (*fn)(void *owner), void *owner)
{
    struct call c = {.letter.to = to, .fn = fn, .owner = owner};
    if (uv_sem_init(&c.is_done, 0) != 0)
        panic("cannot make a semaphore");
    mailbox_flush(from);
    if (to == from)
        on_call(&c);
    else
        mail_send(to, &c.letter, on_call, &c);
    uv_sem_wait(&c.is_done);
    uv_sem_destroy(&c.is_done);
}
