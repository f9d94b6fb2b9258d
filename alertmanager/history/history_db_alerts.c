// SPDX-License-Identifier: Apache-2.0
// Lists the distinct alerts of a time range. The cost depends on the number of alerts, and hardly
// on how often they have fired.
#include "alertmanager/history/history_db_internal.h"

#define READ_AHEAD_BYTES_MAX ((size_t)2 << 20)

struct listed_alert {
    struct history_position at; // one of its events in the range
    str labels;                 // p is NULL until they are read
};

struct listing {
    VEC(struct listed_alert) alerts; // sorted by fingerprint
    int64_t examined_through;
};

// Finds an event in the range for each of the next alerts. Returns false if more alerts follow.
static bool find_alerts(const struct history_scan *scan, struct history_db *db, struct arena *mem,
                        struct listing *l)
{
    // NEXT skips from one fingerprint to the next, however many events each has.
    static const char NEXT[] =
        "SELECT subject FROM keys WHERE subject >= ? AND " IS_OF_ALERT " ORDER BY subject LIMIT 1";
    static const char IN_RANGE[] = "SELECT " POSITION_COLUMNS " FROM keys WHERE subject = ?"
                                   " AND kind IN (?, ?, ?, ?) AND time >= ? AND time < ? LIMIT 1";
    bool is_first = scan->position.kind == 0;
    l->examined_through = scan->position.subject;
    for (size_t count = 0; is_first || l->examined_through < INT64_MAX; count++, is_first = false) {
        sqlite3_stmt *s = history_sql(db, NEXT, is_first ? INT64_MIN : l->examined_through + 1);
        if (!history_sql_next(db, s))
            break;
        if (count == HISTORY_ALERTS_EXAMINED_MAX)
            return false;
        l->examined_through = sqlite3_column_int64(s, 0);
        struct listed_alert alert = {0};
        s = history_sql(db, IN_RANGE, l->examined_through, HISTORY_FIRING, HISTORY_RESOLVED,
                        HISTORY_MUTED, HISTORY_ACK, scan->filter.from, scan->filter.to);
        if (history_sql_first(db, s, &alert.at))
            vec_push_in(&l->alerts, mem, alert);
    }
    return true;
}

static int position_cmp(const void *a, const void *b)
{
    return history_position_cmp((*(struct listed_alert *const *)a)->at,
                                (*(struct listed_alert *const *)b)->at);
}

// Reads the labels in the order of the events, so that each block is decompressed once.
static void read_ahead(struct history_db *db, struct listing *l, struct arena *mem)
{
    size_t count = l->alerts.count, bytes = 0;
    struct listed_alert **order = arena_array(mem, struct listed_alert *, count);
    for (size_t i = 0; i < count; i++)
        order[i] = &l->alerts.items[i];
    qsort((void *)order, count, sizeof(struct listed_alert *), position_cmp);
    for (size_t i = 0; i < count && bytes < READ_AHEAD_BYTES_MAX; i++) {
        order[i]->labels = arena_str(mem, history_db_labels_at(db, order[i]->at));
        bytes += order[i]->labels.n;
    }
}

void history_scan_alerts(struct history_scan *scan, struct history_db *db)
{
    defer(arena_done) struct arena mem = {0};
    struct listing l = {0};
    bool is_last_page = find_alerts(scan, db, &mem, &l);
    read_ahead(db, &l, &mem);
    scan->state = SCAN_STOPPED;
    for (size_t i = 0; i < l.alerts.count; i++) {
        const struct listed_alert *a = &l.alerts.items[i];
        struct history_event e = {.subject = (uint64_t)a->at.subject,
                                  .labels =
                                      a->labels.p ? a->labels : history_db_labels_at(db, a->at)};
        if (!scan->visit(scan, db, &e))
            return;
        scan->position = (struct history_position){0, a->at.subject, HISTORY_FIRING};
    }
    scan->position = (struct history_position){0, l.examined_through, HISTORY_FIRING};
    scan->state = is_last_page ? SCAN_EXHAUSTED : SCAN_STOPPED;
}
