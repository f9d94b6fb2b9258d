// SPDX-License-Identifier: Apache-2.0
#include "base/text/codec/slow_hash.h"

#include <sodium.h>

bool slow_hash(str secret, uint64_t salt, uint64_t *ret)
{
    uint8_t salt_bytes[crypto_pwhash_argon2id_SALTBYTES] = "tocsin 1";
    uint8_t hash[crypto_pwhash_argon2id_BYTES_MIN];
    memcpy(salt_bytes + sizeof(salt_bytes) - sizeof(salt), &salt, sizeof(salt));
    if (sodium_init() < 0 ||
        crypto_pwhash_argon2id(hash, sizeof(hash), secret.p, secret.n, salt_bytes, SLOW_HASH_PASSES,
                               SLOW_HASH_MEMORY_BYTES, crypto_pwhash_argon2id_ALG_ARGON2ID13) != 0)
        return false;
    memcpy(ret, hash, sizeof(*ret));
    return true;
}
