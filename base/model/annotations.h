// SPDX-License-Identifier: Apache-2.0
// annotations.h: the annotations that vmalert adds to an alert, and that Alertmanager reads.
#pragma once

#define RECOVERY_VALUE_ANNOTATION "tocsin_recovery_value"
