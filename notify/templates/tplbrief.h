// SPDX-License-Identifier: Apache-2.0
// tplbrief.h: the methods of the notification data on which readable.tmpl is built.
//
// A layout is a template that writes a draft (markup.h) from a brief (brief.h). It is fitted to a
// limit inside the call, so a field that calls it, a preview and amtool all give the same text.
#pragma once
#include "base/text/gotpl/gotpl.h"

tpl_call_fn tplbrief_brief; // .Brief
// .ComposeTitle layout markup runes: one line, which is cut before it is escaped.
tpl_call_fn tplbrief_compose_title;
// .ComposeText layout markup bytes: runs the layout with ever smaller briefs until the text fits.
tpl_call_fn tplbrief_compose_text;

str tplbrief_file(void); // the text of readable.tmpl
