// SPDX-License-Identifier: Apache-2.0
// Go's filepath.Glob. Unlike in glob(3), '*' also matches names that begin with a dot, a class is
// negated by '^' and not '!', and a bad pattern is an error even if nothing could match. Results
// are sorted per directory.
#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>

#include "base/core/alloc.h"
#include "base/core/path.h"
#include "base/core/utf8.h"
#include "base/core/vec.h"
#include "base/io/files/files.h"

struct names {
    struct arena *mem;
    VEC_MEMBERS(str); // on the heap; the strings are in mem
};

static void names_done(struct names *n)
{
    vec_done(n);
}

// ---- matching ------------------------------------------------------------------------------

// Reads one possibly escaped rune of a character class. Returns false for a bad pattern.
static bool class_rune(str *pattern, uint32_t *ret)
{
    if (pattern->n == 0 || pattern->p[0] == '-' || pattern->p[0] == ']')
        return false;
    if (pattern->p[0] == '\\') {
        *pattern = str_skip(*pattern, 1);
        if (pattern->n == 0)
            return false;
    }
    size_t width;
    *ret = utf8_decode(*pattern, &width);
    if (*ret == RUNE_ERROR && width == 1)
        return false;
    *pattern = str_skip(*pattern, width);
    return pattern->n > 0;
}

// Matches a character class. *pattern starts after the '[' and is advanced past the ']'.
static bool class_match(str *pattern, uint32_t rune, bool *ret_matches)
{
    bool is_negated = str_starts(*pattern, S("^"));
    if (is_negated)
        *pattern = str_skip(*pattern, 1);
    bool matches = false;
    for (size_t ranges = 0;; ranges++) {
        if (str_starts(*pattern, S("]")) && ranges > 0)
            break;
        uint32_t low, high;
        if (!class_rune(pattern, &low))
            return false;
        high = low;
        if (pattern->p[0] == '-') {
            *pattern = str_skip(*pattern, 1);
            if (!class_rune(pattern, &high))
                return false;
        }
        matches |= low <= rune && rune <= high;
    }
    *pattern = str_skip(*pattern, 1);
    *ret_matches = matches != is_negated;
    return true;
}

// Matches one pattern element other than a star at the start of *name. Returns false for a bad
// pattern.
static bool element_match(str *pattern, str *name, bool *ret_matches)
{
    size_t width = 1;
    uint32_t rune = name->n ? utf8_decode(*name, &width) : '/';
    bool can_match = name->n > 0;
    char c = pattern->p[0];
    *pattern = str_skip(*pattern, 1);
    if (c == '[') {
        if (!class_match(pattern, rune, ret_matches))
            return false;
        *ret_matches &= can_match && rune != '/';
    } else if (c == '?') {
        *ret_matches = can_match && rune != '/';
    } else {
        if (c == '\\') {
            if (pattern->n == 0)
                return false;
            c = pattern->p[0];
            *pattern = str_skip(*pattern, 1);
        }
        width = 1;
        *ret_matches = can_match && name->p[0] == c;
    }
    if (*ret_matches)
        *name = str_skip(*name, width);
    return true;
}

// Matches the elements up to the next star. Returns false for a bad pattern. It always reads the
// whole chunk, so that a syntax error is found whatever the name is.
static bool chunk_match(str *pattern, str *name, bool *ret_matches)
{
    bool all = true;
    while (pattern->n && pattern->p[0] != '*') {
        str rest = all ? *name : S("");
        bool one;
        if (!element_match(pattern, &rest, &one))
            return false;
        all &= one;
        if (all)
            *name = rest;
    }
    *ret_matches = all;
    return true;
}

// Matches a whole name. Only the latest star needs to backtrack, so the worst case is quadratic.
static bool name_match(str pattern, str name, bool *ret_matches)
{
    bool has_star = false;
    *ret_matches = false;
    for (;;) {
        str chunk = pattern;
        str from = name;
        bool matches;
        if (!chunk_match(&chunk, &from, &matches))
            return false;
        bool is_end = chunk.n == 0;
        while (!(matches && (!is_end || from.n == 0)) && has_star && name.n && name.p[0] != '/') {
            name = str_skip(name, 1);
            chunk = pattern;
            from = name;
            if (!chunk_match(&chunk, &from, &matches))
                return false;
        }
        if (!matches || (is_end && from.n)) {
            // No match, but the rest of the pattern is still checked for syntax errors.
            for (str nothing = S(""); chunk.n; chunk = str_skip(chunk, chunk.p[0] == '*')) {
                if (!chunk_match(&chunk, &nothing, &matches))
                    return false;
                if (chunk.n == 0)
                    break;
            }
            return true;
        }
        if (is_end) {
            *ret_matches = true;
            return true;
        }
        has_star = true;
        pattern = str_skip(chunk, 1);
        name = from;
    }
}

// ---- walking -------------------------------------------------------------------------------

static bool has_meta(str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (strchr("*?[\\", s.p[i]) && s.p[i])
            return true;
    }
    return false;
}

// Call it when an access to `dir`, or to a name in it, has failed.
static void note_failure(struct names *found, str dir)
{
    if (errno != ENOENT && errno != ENOTDIR)
        vec_push(found,
                 arena_printf(found->mem, "%.*s" GLOB_UNLISTED, STR(path_clean(dir, found->mem))));
}

// Appends the matching entries of one directory, sorted. Returns false for a bad pattern.
static bool glob_dir(struct names *found, str dir, str pattern)
{
    DIR *d = opendir(dir.n ? arena_c(found->mem, dir) : ".");
    if (!d) {
        note_failure(found, dir);
        return true;
    }
    size_t first = found->count;
    bool is_fine = true;
    for (struct dirent *entry; is_fine && (errno = 0, entry = readdir(d)) != NULL;) {
        str name = str_c(entry->d_name);
        bool matches;
        if (str_eq(name, S(".")) || str_eq(name, S("..")))
            continue;
        is_fine = name_match(pattern, name, &matches);
        if (is_fine && matches && found->count < GLOB_MATCHES_MAX)
            vec_push(found, arena_str(found->mem, name));
    }
    bool is_cut_short = errno != 0;
    if (is_cut_short) {
        found->count = first;
        note_failure(found, dir);
    }
    closedir(d);
    if (is_cut_short || found->count == first)
        return is_fine;
    qsort(found->items + first, found->count - first, sizeof(str), str_cmp_items);
    for (size_t i = first; i < found->count; i++)
        found->items[i] = path_clean(arena_printf(found->mem, "%.*s%s%.*s", STR(dir),
                                                  dir.n ? "/" : "", STR(found->items[i])),
                                     found->mem);
    return is_fine;
}

static bool glob_into(struct names *found, str pattern)
{
    bool matches;
    if (!name_match(pattern, S(""), &matches))
        return false;
    size_t slash = str_find_last(pattern, '/');
    str dir = slash == STR_NONE ? S("") : str_slice(pattern, 0, MAX(slash, 1));
    str last = slash == STR_NONE ? pattern : str_skip(pattern, slash + 1);
    if (str_find(pattern, '\0') != STR_NONE)
        return true;
    if (!has_meta(pattern)) {
        struct stat st;
        if (lstat(arena_c(found->mem, pattern), &st) == 0)
            vec_push(found, arena_str(found->mem, pattern));
        else
            note_failure(found, dir);
        return true;
    }
    if (!has_meta(dir))
        return glob_dir(found, dir, last);
    defer(names_done) struct names dirs = {.mem = found->mem};
    if (!glob_into(&dirs, dir)) // the recursion ends because `dir` is shorter
        return false;
    for (size_t i = 0; i < dirs.count; i++) {
        if (str_ends(dirs.items[i], S(GLOB_UNLISTED)))
            vec_push(found, dirs.items[i]);
        else if (!glob_dir(found, dirs.items[i], last))
            return false;
    }
    return true;
}

// Appends the results, each with a final NUL.
static bool put_matches(str pattern, UNUSED size_t bytes_max, struct buf *out, struct err *err)
{
    defer(arena_done) struct arena mem = {0};
    defer(names_done) struct names found = {.mem = &mem};
    if (!glob_into(&found, pattern))
        return err_set(err, ERR_SYNTAX, "syntax error in pattern");
    for (size_t i = 0; i < found.count; i++) {
        buf_put(out, found.items[i]);
        buf_put_c(out, '\0');
    }
    return true;
}

bool files_glob(UNUSED struct env *env, str pattern, struct arena *mem, str **ret,
                size_t *ret_count, struct err *err)
{
    if (pattern.n > PATH_MAX)
        return err_set(err, ERR_LIMIT, "pattern is longer than %d bytes", PATH_MAX);
    defer(names_done) struct names found = {.mem = mem};
    defer(buf_done) struct buf text = {0};
    if (!io_query_file((struct file_query){put_matches, pattern, 0}, &text, err))
        return false;
    for (str rest = arena_str(mem, buf_str(&text)), path; str_cut(rest, '\0', &path, &rest);)
        vec_push(&found, path);
    *ret = arena_array(mem, str, MAX(found.count, 1));
    if (found.count)
        memcpy(*ret, found.items, found.count * sizeof(str));
    *ret_count = found.count;
    return true;
}
