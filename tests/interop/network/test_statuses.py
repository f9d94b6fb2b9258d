# SPDX-License-Identifier: Apache-2.0
"""Which statuses of a webhook's response count as delivered."""

import unittest

from comparison import DELIVERED, FAILED, Comparison, Setup

SETUPS = [Setup(f"status-{status}", status, DELIVERED) for status in (200, 201, 202, 204, 299)]
SETUPS += [Setup(f"status-{status}", status, FAILED) for status in (304, 400, 404, 429, 500, 503)]


def observe(side, setups):
    sink = side.world.sink()
    sink.answers = {f"/hook/{setup.name}": setup.given for setup in setups}
    return side.notify_each({setup.name: {"webhook_configs": [{"url": sink.url(setup.name)}]} for setup in setups})


class Statuses(Comparison):
    def test_webhook(self):
        self.compare(SETUPS, observe)


if __name__ == "__main__":
    unittest.main()
