// SPDX-License-Identifier: Apache-2.0
// sources.h: reads and parses the files of a configuration, and expands their variables.
//
// The main file lists patterns under `include`. The included files follow it in the order of the
// patterns, and by name within one pattern. They include nothing themselves.
//
// An empty included file is rejected, because a generator that fails often leaves one. A comment
// makes it valid. If several includes match one file, the matchers of all of them apply. They
// change no group key if a route's own matchers imply them, as team="db" implies team=~"db|cache".
// A variable may supply a number or a boolean, but cannot add keys or list items.
#pragma once
#include "alertmanager/config/finding.h"

#define CONFIG_BYTES_MAX ((size_t)16 << 20) // for all files, and again for their variables
#define CONFIG_FILES_MAX 10000

#define CONFIG_PATTERN_ADVICE "a relative pattern starts at the directory of this file"

struct config_options;
struct env;

struct config_sources {
    VEC_MEMBERS(struct config_source *); // those that parsed: main, included, overlay
    struct str_list patterns;            // of `include`, resolved against the main file's directory
    struct str_list *matches; // for each pattern its files, also those that another one has added
    VEC(const struct yaml_node *) empty_patterns; // those that added no file
    VEC(str) unlisted;                            // directories that a pattern could not list
    uint32_t ignored_line; // where a second document begins in the main file; 0: it has none
    bool is_complete;      // every file was read and parsed
};

// Fills *ret as far as it can, also if it fails. *err gets the first error, and opt->findings gets
// all of them.
bool config_sources_read(str text, str path, const struct config_options *opt, struct arena *mem,
                         struct config_sources *ret, struct err *err);

// Returns the patterns of a list at the top level of the main file, which need not be a valid
// configuration. They are resolved against the file's directory.
struct str_list config_sources_patterns(const struct config_sources *s, const char *key,
                                        struct arena *mem);

// Returns true if the pattern with this index matches the included file.
bool config_sources_match(const struct config_sources *s, size_t pattern, str path);

// A digest of a set of files is the sum of these values.
uint64_t config_file_digest(str path, str text);
uint64_t config_sources_digest(const struct config_sources *s); // without the overlay
// Returns the digest that a configuration with these patterns, and its template files, would have
// if they were loaded now. A server calls it in a file task.
uint64_t config_files_digest_now(struct env *env, str path, struct str_list includes,
                                 struct str_list templates);
