// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/config_hash.h"
#include "base/text/codec/digest.h"

// The first six bytes of its MD5, as upstream's; of another digest where the system forbids that.
double config_hash(str text)
{
    uint8_t digest[SHA256_BYTES];
    uint64_t first = 0;
    if (!md5(text, digest))
        sha256(text, digest);
    memcpy(&first, digest, 6);
    return (double)first;
}
