# SPDX-License-Identifier: Apache-2.0
"""Made-up alerts and notifications for the tests of the receivers and the comparison."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from record import Listed, Notification
from routes import Alert

A, B, C = (Alert("DiskFull", "web", node, "warning") for node in ("n0", "n1", "n2"))


def message(at: float, destination: str, firing: Sequence[Alert] = (), resolved: Sequence[Alert] = (), starts_at: float = 1,
            **changes: Any) -> Notification:
    """A notification of a whole group, unless `changes` sets other fields."""
    alerts = [*(Listed(a, "firing", starts_at) for a in firing), *(Listed(a, "resolved", starts_at) for a in resolved)]
    group = frozenset({("alertname", alerts[0].alert.alertname), ("service", alerts[0].alert.service)})
    whole = Notification(at, "am-0", destination, "key", group, "", alerts, "firing" if firing else "resolved", "day-desk")
    return replace(whole, **changes)
