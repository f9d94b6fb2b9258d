// SPDX-License-Identifier: Apache-2.0
// C wrappers around libre2.
#include "base/text/regex/regex_re2.h"

#include <re2/re2.h>
#include <re2/set.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

static RE2::Options options_with(int64_t bytes_max)
{
    RE2::Options options; // UTF-8 and Perl's syntax, as in Go
    options.set_log_errors(false);
    options.set_max_mem(bytes_max);
    return options;
}

struct re2_program {
    std::string pattern;
    int64_t bytes_max;
    std::once_flag compiled;
    std::unique_ptr<RE2> re2;

    const RE2 &get()
    {
        std::call_once(compiled,
                       [this] { re2 = std::make_unique<RE2>(pattern, options_with(bytes_max)); });
        return *re2;
    }
};

struct re2_program *re2_program_new(const char *pattern, size_t n, size_t program_bytes_max)
{
    return new re2_program{{pattern, n}, static_cast<int64_t>(program_bytes_max), {}, {}};
}

void re2_program_free(struct re2_program *p)
{
    delete p;
}

static const struct problem {
    RE2::ErrorCode code;
    enum re2_error kind;
    const char *text;
} PROBLEMS[] = {
    {RE2::NoError, RE2_OK, ""},
    {RE2::ErrorBadEscape, RE2_BAD_PIECE, "invalid escape sequence"},
    {RE2::ErrorBadCharClass, RE2_BAD_PIECE, "invalid character class"},
    {RE2::ErrorBadCharRange, RE2_BAD_PIECE, "invalid character class range"},
    {RE2::ErrorMissingBracket, RE2_BAD_PIECE, "missing closing ]"},
    {RE2::ErrorMissingParen, RE2_BAD_PARENTHESES, "missing closing )"},
    {RE2::ErrorUnexpectedParen, RE2_BAD_PARENTHESES, "unexpected )"},
    {RE2::ErrorTrailingBackslash, RE2_BAD_PIECE, "trailing backslash at end of expression"},
    {RE2::ErrorRepeatArgument, RE2_BAD_PIECE, "missing argument to repetition operator"},
    {RE2::ErrorRepeatSize, RE2_BAD_PIECE, "invalid repeat count"},
    {RE2::ErrorRepeatOp, RE2_BAD_PIECE, "invalid nested repetition operator"},
    {RE2::ErrorBadPerlOp, RE2_BAD_PIECE, "invalid or unsupported Perl syntax"},
    {RE2::ErrorBadUTF8, RE2_BAD_UTF8, "invalid UTF-8"},
    {RE2::ErrorBadNamedCapture, RE2_BAD_PIECE, "invalid named capture"},
    {RE2::ErrorPatternTooLarge, RE2_TOO_LARGE, "expression too large"},
    {RE2::ErrorInternal, RE2_BAD_PIECE, "internal error"}, // also for any other code
};

static const problem &problem_of(const RE2 &re2)
{
    const problem *p = PROBLEMS;
    while (p->code != re2.error_code() && p->code != RE2::ErrorInternal)
        p++;
    return *p;
}

const char *re2_program_error(struct re2_program *p)
{
    return problem_of(p->get()).text;
}

enum re2_error re2_program_compile(struct re2_program *p, const char **ret_piece, size_t *ret_n)
{
    const RE2 &re2 = p->get();
    *ret_piece = re2.error_arg().data();
    *ret_n = re2.error_arg().size();
    return problem_of(re2).kind;
}

size_t re2_program_group_count(struct re2_program *p)
{
    int count = p->get().NumberOfCapturingGroups();
    return count > 0 ? static_cast<size_t>(count) : 0;
}

int re2_program_group_index(struct re2_program *p, const char *name, size_t n)
{
    const auto &groups = p->get().NamedCapturingGroups();
    auto found = groups.find(std::string(name, n));
    return found == groups.end() ? -1 : found->second;
}

bool re2_program_find(struct re2_program *p, const char *text, size_t n, size_t start, size_t *ret,
                      size_t count)
{
    re2::StringPiece groups[RE2_FIND_GROUPS_MAX];
    size_t asked = re2_program_group_count(p) + 1;
    asked = count < asked ? count : asked;
    asked = asked < RE2_FIND_GROUPS_MAX ? asked : RE2_FIND_GROUPS_MAX;
    if (!p->get().Match(re2::StringPiece(text, n), start, n, RE2::UNANCHORED, groups,
                        static_cast<int>(asked)))
        return false;
    for (size_t i = 0; i < count; i++) {
        bool took_part = i < asked && groups[i].data() != nullptr;
        ret[2 * i] = took_part ? static_cast<size_t>(groups[i].data() - text) : SIZE_MAX;
        ret[2 * i + 1] = took_part ? ret[2 * i] + groups[i].size() : SIZE_MAX;
    }
    return true;
}

const char *re2_program_pattern(const struct re2_program *p, size_t *ret_n)
{
    *ret_n = p->pattern.size();
    return p->pattern.data();
}

size_t re2_program_size(struct re2_program *p)
{
    return static_cast<size_t>(p->get().ProgramSize());
}

struct re2_set {
    RE2::Set set;
    std::vector<int> found;
};

struct re2_set *re2_set_new(size_t bytes_max)
{
    return new re2_set{{options_with(static_cast<int64_t>(bytes_max)), RE2::ANCHOR_BOTH}, {}};
}

void re2_set_free(struct re2_set *s)
{
    delete s;
}

bool re2_set_add(struct re2_set *s, const char *pattern, size_t n)
{
    return s->set.Add(re2::StringPiece(pattern, n), nullptr) >= 0;
}

bool re2_set_compile(struct re2_set *s)
{
    return s->set.Compile();
}

bool re2_set_match(struct re2_set *s, const char *text, size_t n, const int **ret,
                   size_t *ret_count)
{
    RE2::Set::ErrorInfo error{RE2::Set::kNoError};
    re2::StringPiece piece(text, n);
    // Usually nothing matches, so first run the test that does not allocate.
    bool has_any = s->set.Match(piece, nullptr, &error) && s->set.Match(piece, &s->found, &error);
    *ret = s->found.data();
    *ret_count = has_any ? s->found.size() : 0;
    return error.kind == RE2::Set::kNoError;
}
