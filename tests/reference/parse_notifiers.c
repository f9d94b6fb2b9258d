// SPDX-License-Identifier: Apache-2.0
// Parses its argument as vmalert parses a -notifier.config file, without starting any discovery.
#include "vmalert/notifiers/notifier_config.h"

#include <stdio.h>

int main(int argc, char **argv)
{
    struct err err = ERR_INIT;
    assert(argc == 2);
    struct notifier_config *config = notifier_config_parse(str_c(argv[1]), &err);
    if (!config) {
        fprintf(stderr, "%.*s\n", STR(err_str(&err)));
        return 1;
    }
    notifier_config_unref(config);
    return 0;
}
