// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/dispatch/marker.h"

str alert_state_str(enum alert_state s)
{
    switch (s) {
    case ALERT_UNPROCESSED:
        return S("unprocessed");
    case ALERT_ACTIVE:
        return S("active");
    case ALERT_SUPPRESSED:
        return S("suppressed");
    case ALERT_STATE_COUNT:
        break;
    }
    return S("");
}
