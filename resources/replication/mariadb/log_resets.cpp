#include "resources/replication/mariadb/log_resets.hpp"

#include "clusterd/core/model/copy_orders.hpp"
#include "resources/replication/server_process.hpp"

#include <utility>

namespace clusterd::mariadb {
namespace {

constexpr char const* generation_note = ".clusterd/log-generation";
constexpr char const* generation_key = "log-generation";
constexpr char const* first_generation = "0";

std::string generation_of_peer(CopyView const& cluster) {
    return cluster.peer ? copy_property(cluster.peer->attributes, generation_key) : "";
}

}  // namespace

// The note is read only once, because a disk that fails later is no evidence of a reset.
void LogResets::load() {
    if (!is_stored_) return;
    generation_ = directory_.read_note(generation_note);
    if (generation_.empty()) generation_ = first_generation;
}

void LogResets::enter(std::string const& generation) {
    if (generation.empty()) return;
    generation_ = generation;
    is_stored_ = static_cast<bool>(directory_.write_note(generation_note, generation == first_generation ? "" : generation));
}

bool LogResets::look_at_primary(ServerStatus const& status, std::optional<LogPosition> const& received) {
    LogPosition const end = log_position(status.logged);
    bool const replica_is_ahead = received && received->history == end.history && received->offset > end.offset;
    bool const has_overtaken = !std::exchange(replica_was_ahead_, replica_is_ahead) && replica_is_ahead;
    bool const was_reset = has_overtaken || !includes(status.state, state_);
    if (was_reset) enter(std::to_string(draw_copy_id()));
    state_ = status.state;
    return was_reset;
}

bool LogResets::differs_from_peer(CopyView const& cluster) const {
    std::string const peers = generation_of_peer(cluster);
    return !peers.empty() && peers != generation_;
}

void LogResets::describe(CopyState& state) {
    if (!is_stored_) enter(generation_);
    state.attributes[generation_key] = generation_;
}

void LogResets::note_rebuild_began(CopyView const& cluster) {
    copied_ = generation_of_peer(cluster);
}

}  // namespace clusterd::mariadb
