# SPDX-License-Identifier: Apache-2.0
"""A datasource whose results a test edits."""

import collections
import json
import time
import urllib.parse

import mock_http


class ListedSeries(mock_http.Server):
    """`results` maps the text of a query to a list of label sets. A change is visible at once, whatever the query's time."""

    def __init__(self):
        results = self.results = collections.defaultdict(list)

        class Handler(mock_http.Handler):
            def do_POST(self):
                query, = urllib.parse.parse_qs(self.path.partition("?")[2] + "&" + self.read_body().decode())["query"]
                result = [{"metric": labels, "value": [int(time.time()), "1"]} for labels in list(results[query])]
                self.respond(200, json.dumps({"status": "success", "data": {"resultType": "vector", "result": result}}))

            do_GET = do_POST

        super().__init__(Handler, backlog=64, ignores_errors=True)
