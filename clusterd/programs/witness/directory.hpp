// The layout of the witness's directory.
//
//   settings.json       the port and the addresses; `witness init` writes this file last
//   authority.pem       the key and the certificate of the witness's own CA
//   ca.crt              the certificate alone, which the nodes trust
//   server.pem          the key and the certificate of the server
//   server.lock         locked by the running server
//   pairs/NAME/secret   the pair's bearer token; the other files of that directory are the pair's objects
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::witness {

inline constexpr char const* default_directory = "/var/lib/clusterd-witness";
inline constexpr std::size_t most_pairs = 2000;
inline constexpr std::size_t secret_length = 64;

struct WitnessSettings {
    std::uint16_t port = 7781;
    std::string listen;                  // Empty means all addresses.
    std::vector<std::string> addresses;  // The names and addresses in the server's certificate.
    bool operator==(WitnessSettings const&) const = default;
};

// The exit codes are those of clusterctl.
struct Failure {
    enum Code : int { failed = 1, usage = 2, refused = 5 };
    Code code = failed;
    std::string message;
};

// Throws Failure if there is no value.
template <class Value>
Value must(Result<Value> result) {
    if (!result) throw Failure{Failure::failed, result.error()};
    return std::move(*result);
}

bool is_set_up(std::string const& directory);
// These two throw Failure.
WitnessSettings read_settings(std::string const& directory);
void write_settings(std::string const& directory, WitnessSettings const& settings);

// The descriptor is empty if another process holds the lock. Throws Failure after any other error.
UniqueFd try_server_lock(std::string const& directory);
bool server_is_running(std::string const& directory);

// A valid name is safe in a path and in a URL.
bool is_pair_name(std::string_view name);
// The size limit of an object. It is 0 if a pair has no object of that name.
std::size_t object_limit(std::string_view name);

std::string random_hex(std::size_t digits);

}  // namespace clusterd::witness
