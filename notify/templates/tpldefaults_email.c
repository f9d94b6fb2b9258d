// SPDX-License-Identifier: Apache-2.0
// The default mail. Its text, lines and links are an interface, since ticket systems read them. It
// has no heading or list elements, which converters to plain text would decorate.
//
// The styles match tocsin.email.html in readable.tmpl. They are inline, since some mail clients
// drop the style sheet, which has only the dark colours.
#include "notify/templates/tpldefaults.h"

#define PAIRS "{{ range .SortedPairs }}{{ .Name }} = {{ .Value }}<br>{{ end }}\n"

// Lists the Firing or Resolved alerts, if there are any.
#define SECTION(which)                                                                             \
    "{{ with .Alerts." which " -}}\n"                                                              \
    "<p style=\"margin: 20px 0 8px; font-size: 18px;\">"                                           \
    "<b>[{{ len . }}] " which "</b></p>\n"                                                         \
    "{{ range . -}}\n"                                                                             \
    "<div style=\"padding: 10px 0; border-top: 1px solid #8c959f;\">\n"                            \
    "<b>Labels</b><br>\n"                                                                          \
    "{{ with .Labels }}" PAIRS "{{ end }}"                                                         \
    "{{ with .Annotations }}<b>Annotations</b><br>\n" PAIRS "{{ end }}"                            \
    "<a href=\"{{ .GeneratorURL }}\" style=\"color: #0b57d0;\">Source</a>\n"                       \
    "</div>\n"                                                                                     \
    "{{ end }}{{ end }}"

static const char TOP[] =
    "<!DOCTYPE html>\n"
    "<html lang=\"en\">\n"
    "<head>\n"
    "<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<meta name=\"color-scheme\" content=\"light dark\">\n"
    "<title>{{ template \"__subject\" . }}</title>\n"
    "<style>\n"
    "@media (prefers-color-scheme: dark) {\n"
    "  body { background: #16181d !important; color: #e8eaed !important; }\n"
    "  a { color: #9cc2ff !important; }\n"
    "}\n"
    "</style>\n"
    "</head>\n"
    "<body style=\"margin: 0; background: #ffffff; color: #1b1f24;\">\n"
    "<div role=\"main\" style=\"max-width: 600px; margin: 0 auto; padding: 16px; "
    "font: 16px/1.45 system-ui, Arial, sans-serif; word-break: break-word;\">\n"
    "<div style=\"padding-left: 12px; font-size: 18px; font-weight: 700; line-height: 1.25; "
    "border-left: 8px solid {{ if .Alerts.Firing }}#b42318{{ else }}#067647{{ end }};\">\n"
    "{{ $count := len .Alerts }}{{ $count }} {{ if le $count 1 }}alert{{ else }}alerts{{ end }} "
    "for\n"
    "{{ range .GroupLabels.SortedPairs }} {{ .Name }}={{ .Value }}\n{{ end }}"
    "</div>\n"
    "<p><a href=\"{{ template \"__alertmanagerURL\" . }}\" style=\"display: inline-block; "
    "padding: 10px 14px; border: 1px solid; border-radius: 6px; color: #0b57d0; font-weight: 600; "
    "text-decoration: none;\">View in {{ template \"__alertmanager\" . }}</a></p>\n";

static const char BOTTOM[] =
    "<p style=\"font-size: 14px;\"><a href=\"{{ .ExternalURL }}\" style=\"color: #57606a;\">"
    "Sent by {{ template \"__alertmanager\" . }}</a></p>\n"
    "</div>\n"
    "</body>\n"
    "</html>\n";

void tpldefaults_put_email(struct buf *b)
{
    buf_put(b, S("{{ define \"email.default.subject\" }}{{ template \"__subject\" . }}{{ end }}"));
    buf_printf(b, "{{ define \"email.default.html\" }}%s%s%s%s{{ end }}", TOP, SECTION("Firing"),
               SECTION("Resolved"), BOTTOM);
}
