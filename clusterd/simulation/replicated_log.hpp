// The data of a simulated replicated service: two servers with a log each, and the writes that clients were promised.
//
// It knows nothing of time or of the cluster. replicated_service.hpp drives it.
#pragma once

#include "clusterd/core/model/copy_work.hpp"

#include <vector>

namespace clusterd::sim {

struct LoggedWrite {
    std::uint64_t number = 0;  // It is unique, so two logs that agree in one entry agree in all earlier ones.
    std::int64_t accepted_at = 0;
};

// The first `length` entries of some log.
struct LogPrefix {
    std::size_t length = 0;
    std::uint64_t last = 0;

    static LogPrefix of(std::vector<LoggedWrite> const& log, std::size_t length) {
        return {length, length == 0 ? 0 : log[length - 1].number};
    }
    bool is_in(std::vector<LoggedWrite> const& log) const {
        return length == 0 || (log.size() >= length && log[length - 1].number == last);
    }
};

struct SimulatedServer {
    CopyRole role = CopyRole::stopped;
    CopyId id = 0;
    std::vector<LoggedWrite> log;
    std::string history;
    bool following = false;
    bool streaming = false;
    bool needs_rebuild = false;
    bool incomplete = false;  // A rebuild has begun to change the data in place.
    std::map<std::string, std::string> attributes;
    bool foreign = false;
    bool foreign_server = false;
    bool accepts_writes = false;  // A primary that is being demoted does not.
    bool waits = false;           // Commits wait for the replica.
    std::optional<LogPosition> final_position;
    std::optional<std::uint64_t> acknowledged;
    std::uint64_t life = 0;  // It changes whenever the process ends, which voids the work that was in progress.

    LogPosition position() const { return {history, log.size()}; }
    bool is_prefix_of(SimulatedServer const& primary) const { return LogPrefix::of(log, log.size()).is_in(primary.log); }

    void end_process() {
        role = CopyRole::stopped;
        following = streaming = accepts_writes = waits = false;
        acknowledged.reset();
        ++life;
    }

    CopyState state() const {
        CopyState state;
        state.role = role;
        state.id = id;
        state.has_data = !log.empty();
        state.position = position();
        state.port = 1;
        state.following = following;
        state.streaming = streaming;
        state.needs_rebuild = needs_rebuild;
        state.foreign = foreign;
        state.foreign_server = foreign_server;
        state.final_position = final_position;
        state.acknowledged = acknowledged;
        state.attributes = attributes;
        if (incomplete) state.attributes[copy_incomplete_key] = "1";
        return state;
    }
};

}  // namespace clusterd::sim
