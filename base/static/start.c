// SPDX-License-Identifier: Apache-2.0
// What only the static programs need. They must never load a library of the host: it would bring a
// second glibc into the process, and crash it.
#include <nss.h>

// base/service/zoneinfo.h has the format. libraries.sh writes the file.
const char ZONEINFO_BUILT_IN[] = {
#embed "root/zones.bin" suffix(, 0)
};

// For base/io/process/library_metrics.h. libraries.sh writes this file too.
const char PACKAGES_BUILT_IN[] = {
#embed "contents.txt" suffix(, 0)
};

// glibc would load the modules that /etc/nsswitch.conf names. "files" and "dns" are built in.
__attribute__((constructor)) static void use_built_in_name_services(void)
{
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("services", "files");
    __nss_configure_lookup("passwd", "files");
}

// The host's openssl.cnf may name providers and engines, which OpenSSL would load. The linker makes
// OpenSSL call this in the place of the function that reads that file.
int __wrap_CONF_modules_load_file_ex(void);
int __wrap_CONF_modules_load_file_ex(void)
{
    return 1;
}

// Here librdkafka shares cJSON with base/text/json, and would replace the allocator that json.c has
// set before main. So only the first call counts.
void __real_cJSON_InitHooks(void *hooks);
void __wrap_cJSON_InitHooks(void *hooks);
void __wrap_cJSON_InitHooks(void *hooks)
{
    static bool is_set;
    if (!is_set)
        __real_cJSON_InitHooks(hooks);
    is_set = true;
}
