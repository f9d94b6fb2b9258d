// SPDX-License-Identifier: Apache-2.0
// The commands for the person on call: ack, history and why.
#include "alertmanager/amtool/commands_internal.h"

static struct flag author_flag(struct amtool *t, const char *help)
{
    return (struct flag)F("author", FLAG_STR, ack.author, t->world->user, help, .short_name = 'a',
                          .placeholder = "<user>");
}

struct flags_command ack_command(struct amtool *t, struct arena *mem)
{
    const struct flags_command list[] = {
        {.name = "add",
         .help = "Acknowledge the matching alerts that `alert query` shows now. "
                 "This stops their repeats and escalations until they resolve or the duration has "
                 "passed. Prints the ID. " GROUPS_HELP,
         FLAGS(author_flag(t, "Who acknowledges."),
               F("require-comment", FLAG_BOOL, ack.needs_comment, "false",
                 "Reject an acknowledgement without a comment.", .is_hidden = true),
               F("duration", FLAG_STR, ack.duration, "4h", "How long the acknowledgement lasts.",
                 .short_name = 'd'),
               F("comment", FLAG_STR, ack.comment, NULL, "A note for the others on call.",
                 .short_name = 'c'),
               F("silenced", FLAG_BOOL, alerts.silenced, NULL, "Also acknowledge silenced alerts.",
                 .short_name = 's'),
               F("inhibited", FLAG_BOOL, alerts.inhibited, NULL,
                 "Also acknowledge inhibited alerts.", .short_name = 'i')),
         ARGS("matcher-groups", "Matchers that select the alerts; at least one.")},
        {.name = "query",
         .help = "Show acknowledged alerts. " GROUPS_HELP,
         .is_default = true,
         FLAGS(F("quiet", FLAG_BOOL, ack.is_quiet, NULL, "Print only the IDs, each once.",
                 .short_name = 'q')),
         ARGS("matcher-groups", "Matchers that select the alerts.")},
        {.name = "undo",
         .help = "Undo acknowledgements, for all of their alerts.",
         FLAGS(author_flag(t, "Who undoes them.")),
         ARGS("ack-ids", "IDs of the acknowledgements.")},
    };
    return (struct flags_command){
        .name = "ack", .help = "Show, add or undo acknowledgements.", COMMANDS(list)};
}

struct flags_command history_command(struct amtool *t, struct arena *mem)
{
    const struct flag from =
        F("from", FLAG_STR, history.from, NULL,
          "Start of the time range; 24 hours before its end by default." TIME_HELP);
    const struct flag to =
        F("to", FLAG_STR, history.to, NULL, "End of the time range; now by default." TIME_HELP);
    const struct flag receiver =
        F("receiver", FLAG_STR, history.receiver, NULL,
          "Only notifications to the receiver with this name.", .short_name = 'r');
    const struct flags_command list[] = {
        {.name = "query",
         .help = "Show what fired, who was notified and who acted, oldest first. " GROUPS_HELP,
         .is_default = true,
         FLAGS(from, to, receiver,
               F("kind", FLAG_STRS, history.kinds, NULL,
                 "Only these kinds of event, comma separated: firing, resolved, muted, delivered, "
                 "failed, acknowledgement, silence. Gaps are always shown.",
                 .short_name = 'k'),
               F("limit", FLAG_UINT, history.limit, "1000",
                 "Show only the newest events, at most this many; 0 is unlimited.",
                 .short_name = 'n')),
         ARGS("matcher-groups", "Matchers that select the alerts.")},
        {.name = "summary",
         .help = "Show the noisiest alerts and receivers, with their pages, pages at night, "
                 "acknowledgements and escalations. " GROUPS_HELP,
         FLAGS(from, to, receiver,
               F("top", FLAG_UINT, history.top, "10",
                 "Number of alerts and of receivers; at most 100."),
               F("csv", FLAG_ENUM, history.csv, NULL,
                 "Print all rows of this table as CSV, with durations in seconds.",
                 .choices = "alerts, receivers")),
         ARGS("matcher-groups", "Matchers that select the alerts.")},
    };
    return (struct flags_command){
        .name = "history", .help = "Show past alerts and notifications.", COMMANDS(list)};
}

struct flags_command why_command(struct amtool *t, struct arena *mem)
{
    return (struct flags_command){
        .name = "why",
        .help =
            "Show which receivers were notified of the matching alerts and why the others were "
            "not, "
            "the worst first, and this peer's recent decisions about their groups. " GROUPS_HELP,
        FLAGS(F("receiver", FLAG_STR, alerts.receiver, NULL,
                "Only for receivers that match this regular expression.", .short_name = 'r')),
        ARGS("matcher-groups", "Matchers of the alert's labels.")};
}
