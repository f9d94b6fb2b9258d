// SPDX-License-Identifier: Apache-2.0
// CMake runs this program before it builds. It prints libcurl's TLS library, and exits with 1
// unless that is an OpenSSL with the same major version as the headers.
#include <curl/curl.h>
#include <openssl/opensslv.h>
#include <stdio.h>
#include <string.h>

int main(void)
{
    const char *library = curl_version_info(CURLVERSION_NOW)->ssl_version;
    if (!library)
        library = "no TLS library";
    fputs(library, stdout);
    char wanted[32];
    snprintf(wanted, sizeof(wanted), "OpenSSL/%d.", OPENSSL_VERSION_MAJOR);
    const char *found = strstr(library, wanted);
    if (!found)
        return 1;
    // A libcurl with several TLS libraries puts the inactive ones in parentheses.
    return found > library && found[-1] == '(';
}
