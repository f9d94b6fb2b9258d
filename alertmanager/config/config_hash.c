// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/config_hash.h"
#include "base/text/codec/digest.h"

// SHA-256 is used instead on systems that forbid MD5.
double config_hash(str text)
{
    uint8_t digest[SHA256_BYTES];
    uint64_t first = 0;
    if (!md5(text, digest))
        sha256(text, digest);
    memcpy(&first, digest, 6);
    return (double)first;
}
