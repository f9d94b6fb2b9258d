// SPDX-License-Identifier: Apache-2.0
// access.h: the file that --web.access-file names, which gives roles to callers.
//
// A caller has one of two kinds of name. A login is what the web configuration has verified: the
// user of a password, or the name in a client certificate. A user is a person whom a login proxy
// has named in a header, together with that person's groups. A login never matches a user of the
// same name, so an account at the proxy that is called "vmalert" cannot post alerts.
//
// A rejected sender stops all paging. So the file is checked strictly, and applies whole or not at
// all. Every error names a line.
//
// Thread: any; the rules never change after parsing. A lookup is a binary search for each name.
#pragma once
#include "base/model/webconf.h"

#define ACCESS_FILE_BYTES_MAX ((size_t)4 << 20)

// The roles are bits, because one caller may have several.
enum access_role {
    ACCESS_UNSTATED = 0, // on a route whose author forgot to state a role; only an admin may use it
    ACCESS_VIEWER = 1 << 0,
    ACCESS_RESPONDER = 1 << 1,
    ACCESS_SENDER = 1 << 2,
    ACCESS_ADMIN = 1 << 3,
    ACCESS_NO_ROLE = 1 << 4, // on a route for everybody whom the web configuration lets in
};

const char *access_role_name(enum access_role role); // of the four roles that the file can grant

struct access_grant {
    str role_name;
    struct str_list logins, users, groups;
    bool is_for_anonymous;
    bool keeps_author;                 // the caller acts for others, and may name any author
    struct yaml_str_map silences_need; // the equality matchers that each silence must have
    const struct yaml_node *node;

    enum access_role role;
    unsigned included_roles; // `role`, and the roles whose routes it may also use
};

struct access_proxy {
    struct str_list logins;
    str secret; // identifies a proxy that has no login
    str groups_header;
    const struct yaml_node *node; // NULL: the file has no proxy
};

struct access_rules {
    struct access_proxy proxy;
    struct yaml_list grants; // of struct access_grant
    const struct yaml_node *node;
    struct access_entry *entries; // every name in the grants, sorted
    size_t entry_count;
};

// The rules live in `mem`, and borrow from `text`. Errors: ERR_SYNTAX, ERR_INVALID, ERR_LIMIT.
bool access_parse(str text, struct arena *mem, struct access_rules *ret, struct err *err);

extern const struct yaml_struct ACCESS_YAML; // the file's keys

// Reports each name that was probably pasted with a character that does not belong to it.
typedef void access_mistake_fn(void *owner, const struct err *mistake);
void access_find_unmatchable_names(const struct access_rules *rules, access_mistake_fn *on_mistake,
                                   void *owner);

// These two compare the rules with a web configuration. A zeroed `web` stands for none.
// The first reports each login that `web` could not admit, which is probably a typo.
void access_find_unusable_logins(const struct access_rules *rules, const struct webconf *web,
                                 access_mistake_fn *on_mistake, void *owner);
bool access_check_senders(const struct access_rules *rules, const struct webconf *web,
                          struct err *err); // fails if no sender at all can log in

enum grantee_kind { GRANTEE_ANONYMOUS, GRANTEE_LOGIN, GRANTEE_USER, GRANTEE_GROUP };

struct access_entry {
    enum grantee_kind kind;
    str name; // empty for GRANTEE_ANONYMOUS
    const struct access_grant *grant;
};

// Returns the consecutive entries with this name.
const struct access_entry *access_find(const struct access_rules *rules, enum grantee_kind kind,
                                       str name, size_t *ret_count);
bool access_has_sender(const struct access_rules *rules, str login);
