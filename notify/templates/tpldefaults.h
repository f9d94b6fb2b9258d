// SPDX-License-Identifier: Apache-2.0
// tpldefaults.h: the built-in templates: "slack.default.title", "email.default.html" and so on.
// Their output equals upstream's byte for byte, except that the HTML mail has only the same text
// and links. They call each other as upstream's do, so that redefining one has the same effect. The
// text and HTML engines use the same definitions.
#pragma once
#include "base/text/gotpl/gotpl.h"

// Parses the templates into the set under the root name, which is empty. A failure (ERR_SYNTAX) is
// a bug.
bool tpldefaults_parse(struct tpl_set *set, struct err *err);

void tpldefaults_put_email(struct buf *b); // appends the email.default.* definitions
