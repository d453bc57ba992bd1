// Digests of keys that do not depend on the server's version or on its encoding of the values.
// Large values are read in pieces, so a digest is valid only if its key did not change meanwhile.
#pragma once

#include "resources/replication/redis/bulk_session.hpp"

#include <span>

namespace clusterd::redis {

struct KeyDigest {
    std::string type;
    std::string hash = std::string(hash_size, '\0');
    std::int64_t first_expiry_ms = INT64_MAX;  // Of the key, or of one of its fields.
    bool opaque = false;                       // The type belongs to a module, so equal values may have different hashes.
    bool operator==(KeyDigest const&) const = default;
};

bool has_expiring_fields(BulkSession& server);
std::vector<KeyDigest> key_digests(BulkSession& server, std::span<std::string const> keys, bool expiring_fields);
std::string functions_digest(BulkSession& server);
std::string accounts_digest(BulkSession& server);

}  // namespace clusterd::redis
