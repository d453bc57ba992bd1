// The transactions that clusterd sends to etcd's JSON gateway (POST /v3/kv/txn), and the responses to them. Pure.
#pragma once

#include "clusterd/adapters/quorum/object_store.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace clusterd::etcd {

// A longer response is refused. The largest object has about 1 MiB, and Base64 adds a third.
inline constexpr std::size_t largest_response = 4U << 20U;

// Reads all keys at one revision. The read is linearizable, which is etcd's default.
std::string read_request(std::vector<std::string> const& keys);
// Writes the key only if its last change was at `revision`. Revision "0" means that the key does not exist.
std::string write_request(std::string const& key, std::string_view value, std::string const& revision);
// Deletes all keys only if the last change of the first key was at `revision`.
std::string delete_request(std::vector<std::string> const& keys, std::string const& revision);

// One object for each key. An object's `etag` is the revision of its last change, in decimal digits.
Result<std::vector<StoredObject>> parse_read_response(std::string_view body, std::vector<std::string> const& keys,
                                                      std::size_t most_bytes);
Result<ObjectStore::Answer> parse_write_response(std::string_view body);

// The cause and the next step for a response with an error status. The result is one short line of printable ASCII.
std::string explain_error_response(long status, std::string_view body);
// The reason if the response shows that certificates or credentials are at fault, and otherwise no reason.
Reason refusal_in_response(std::string const& url, long status, std::string_view body);

}  // namespace clusterd::etcd
