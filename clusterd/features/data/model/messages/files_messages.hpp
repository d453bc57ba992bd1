// What clusterctl, the worker and the job that copies files tell each other, as JSON.
#pragma once

#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::files {

// The first character of a line between the worker and the job. The worker passes a `peer` line on without reading it.
namespace tag {
inline constexpr char setup = 'S', roles = 'R', request = 'Q', note = 'N', peer = 'P';
}

struct SetSetup {
    std::string name = {}, path = {}, group = {}, validate = {};
    std::vector<std::string> exclude = {};
    bool reloads = false;
    std::string reload_unit = {};
    // The floating addresses and the mount points that a standby lacks.
    std::optional<std::vector<std::string>> addresses = {}, mounts = {};
    bool operator==(SetSetup const&) const = default;
};

struct JobSetup {
    std::string state_directory = {};
    bool is_first_node = false;
    std::vector<std::string> nodes = {};
    std::vector<SetSetup> sets = {};
};

struct JobRoles {
    std::int64_t session = 0;             // It identifies the connection to the peer, and is 0 without one.
    std::vector<std::string> owned = {};  // Names of sets.
    bool operator==(JobRoles const&) const = default;
};

// The body of each request to the duty `files`.
struct Order {
    std::optional<std::string> name = {};
    std::optional<std::string> from = {};
    std::optional<std::vector<std::string>> paths = {};
    std::optional<std::int64_t> version = {};
    std::optional<bool> force = {};
    std::optional<std::string> confirm = {};  // The token of the preview. Without it, `push` and `revert` only make a preview.
};

struct JobRequest {
    std::int64_t id = 0;
    std::string verb = {}, user = {};
    Order order = {};
};

enum class NoteKind : std::uint8_t { findings, writing, whole, event, reload, answer };

struct JobNote {
    NoteKind kind = {};
    std::string name = {};
    std::int64_t id = 0;
    std::string text = {};
    std::vector<Finding> findings = {};
};

struct ShownDifference {
    std::string path = {}, reason = {}, diff = {};
};

struct ShownVersion {
    std::int64_t version = 0;
    std::string time = {}, origin = {}, changed = {};
};

// `unknown` means that the nodes cannot compare the set at the moment.
enum class SetState : std::uint8_t { unknown, equal, different, done, failed };

struct SetReport {
    std::string name = {}, path = {}, group = {};
    SetState state = {};
    std::string message = {};
    std::string token = {};
    std::vector<ShownDifference> differences = {};
    std::int64_t omitted = 0;  // Further differences.
    std::vector<ShownVersion> versions = {};
};

struct SetReports {
    std::vector<SetReport> sets = {};
};

template <class Message>
std::string json_of(Message const& message);
template <class Message>
Result<Message> from_json(std::string_view text);

}  // namespace clusterd::files
