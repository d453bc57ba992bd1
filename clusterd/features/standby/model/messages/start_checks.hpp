// The documents of the duties in duty/starts, which find out whether the next start of something would work.
// Each is one line of JSON, of at most 8 MiB.
#pragma once

#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/result.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// ---- Failed starts. The state directory stores the list.

struct FailedStart {
    std::string resource = {};
    std::string cause = {};
    std::string definition = {};  // A hash of the part of the resource's configuration that failed.
    bool by_check = false;        // The resource came online, but a health check never passed.
};
struct FailedStarts {
    std::vector<FailedStart> starts = {};
};
struct PassedStart {
    std::string resource = {};
};

// ---- The preflight: could the resources of a proposed configuration start?

inline constexpr std::size_t largest_preflight_request = 1U << 20U;

struct RunningResource {
    std::string resource = {}, node = {};
};
struct PreflightRequest {
    std::string proposed = {};
    std::vector<std::string> resources = {};
    std::string active = {};                    // It is needed only for `running`.
    std::vector<RunningResource> running = {};  // The change stops or adjusts these, so what they occupy is no problem.
    std::optional<bool> disables_units = {};    // The command itself disables the new resources' units.
};
struct AddressHolder {
    std::string resource = {}, address = {};
    std::string mac = {}, interface = {};  // They are empty if the node that was asked has the address itself.
};
struct PreflightOfNode {
    std::string node = {};
    std::string error = {};  // Why the answer is missing or incomplete.
    std::vector<std::string> checked = {};
    std::vector<Finding> problems = {};
    std::vector<std::string> absent_secrets = {};  // The cluster copies these files if the other node has them.
    std::optional<std::vector<AddressHolder>> address_holders = {};
};
struct Preflight {
    std::vector<PreflightOfNode> nodes = {};
};

// ---- The self-check of a running node.

struct WatchedServer {
    std::string resource = {};
    std::vector<std::string> units = {};  // It works through these servers, which clusterd does not start.
    std::string pid_file = {};
    bool moves = false;  // It runs only here, so its ports must be free on the peer.
};
struct ServerPort {
    std::string resource = {};
    std::string address = {};  // As in /proc/net/tcp or tcp6.
    int port = 0;
    bool operator==(ServerPort const&) const = default;
};
struct ServerPorts {
    std::vector<ServerPort> ports = {};
};
struct SelfCheckRequest {
    std::string node = {}, peer = {};
    std::string key_file = {}, key_hash = {};
    std::string state_dir = {}, run_dir = {};
    std::vector<std::string> paths = {}, secret_files = {};
    bool needs_curl = false;
    std::string programs_stamp = {};  // From the previous result. Unchanged programs are not examined again.
    std::vector<WatchedServer> servers = {};
    std::vector<ServerPort> peer_ports = {};
};
struct SelfCheckResult {
    std::vector<Finding> needs = {};
    std::vector<Finding> replaced = {};  // `message` is the program. `next` is empty unless clusterd cannot restart it.
    std::vector<ServerPort> ports = {}, taken = {};
    std::string programs_stamp = {};
    bool installing = false;                // A package manager is at work.
    std::vector<std::string> watched = {};  // A change of one of these paths calls for another check.
    std::uint32_t stamp = 0;                // The sum of their machine::stamp_of().
};

// Defined for the documents above that are not part of another one, and for PreflightOfNode.
template <class Document>
std::string start_check_json(Document const& document);
template <class Document>
Result<Document> parse_start_check(std::string_view json);

}  // namespace clusterd
