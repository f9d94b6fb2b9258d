// SPDX-License-Identifier: Apache-2.0
// chat.h: the check of attachment fields, which the chat integrations share.
#pragma once
#include "alertmanager/config/receivers/kinds.h"

// Checks that each struct chat_field of the list has a title and a value. The error names
// `service`.
bool check_chat_fields(struct yaml_binder *b, const struct yaml_list *fields, const char *service);
