# SPDX-License-Identifier: Apache-2.0
"""Cases in which Tocsin differs from upstream on purpose. They keep upstream's result, and pass only if Tocsin's is another."""

# The topic, a text that only these cases have, and what Tocsin does.
DIFFERENCES = [
    ("am-config", "could not read /rocketchat_token", "token files are checked after the configuration is parsed"),
    ("am-config", "/no-slash", "a global URL is printed as written, without the slash that a receiver adds"),
    ("am-config", "app_token_file: /t", "a Slack app token is not printed again as api_url and authorization"),
    ("am-receiver-requests", '"priority":"P9"', "an unknown Opsgenie priority is left out"),
    ("ml-crypto", "padding of unequal bytes", "every byte of the padding is checked, and not only the last"),
    ("vm-instant-result", '"timestamp":0', "a timestamp with a fraction is read, and one in quotes is an error"),
    ("vm-links", "b.example/sub", "the path of a notifier's URL is hidden"),
    ("vm-rules", "missing ':' in header", "the error masks the header's value"),
]


def marks(topic, line):
    return {"differs": reason for name, text, reason in DIFFERENCES if name == topic and text in line}
