// SPDX-License-Identifier: Apache-2.0
#include "base/model/severity.h"

str severity_str(enum severity s)
{
    static const char *const NAMES[SEVERITIES] = {"critical", "warning", "info", "other"};
    return str_c(NAMES[s]);
}

#define WORD_BYTES_MAX 16
#define UNKNOWN_RANK   3

// From the most severe to the least. The index is the rank.
static const struct {
    enum severity severity;
    const char *words;
    const char *digits; // on a numbered scale
} RANKS[SEVERITY_RANKS] = {
    {SEVERITY_CRITICAL, "critical crit page fatal emergency disaster", "0"},
    {SEVERITY_CRITICAL, "", "1"},
    {SEVERITY_CRITICAL, "error high major", ""},
    [UNKNOWN_RANK] = {SEVERITY_OTHER, "", ""},
    {SEVERITY_WARNING, "", "2"},
    {SEVERITY_WARNING, "warning warn medium average", "3"},
    {SEVERITY_WARNING, "minor ticket", ""},
    {SEVERITY_INFO, "info information informational notice low", "4"},
    {SEVERITY_INFO, "", "56789"},
    {SEVERITY_OTHER, "none", ""},
};

// Returns the digit of a word such as "p1" or "sev-2", or 0 for any other word. A bare number does
// not count, because some scales have their most severe step at the top.
static char digit_on_scale(str word)
{
    str scale = str_slice(word, 0, word.n - 1);
    bool is_scale = str_is_one_of(scale, "p s sev sev- sev_ severity prio priority");
    if (!is_scale)
        return '\0';
    return word.p[word.n - 1];
}

size_t severity_rank(str severity, str priority)
{
    str value = severity.n ? severity : priority;
    if (value.n == 0)
        return SEVERITY_RANKS - 1;
    if (value.n > WORD_BYTES_MAX)
        return UNKNOWN_RANK;

    char lower[WORD_BYTES_MAX];
    for (size_t i = 0; i < value.n; i++)
        lower[i] = char_to_lower(value.p[i]);
    str word = str_from(lower, value.n);
    char digit = digit_on_scale(word);
    for (size_t rank = 0; rank < SEVERITY_RANKS; rank++) {
        if (digit ? char_is_one_of(digit, RANKS[rank].digits)
                  : str_is_one_of(word, RANKS[rank].words))
            return rank;
    }
    return UNKNOWN_RANK;
}

enum severity severity_of(str severity, str priority)
{
    return RANKS[severity_rank(severity, priority)].severity;
}
