// Finds out whether the server rejects writes, by the error code of a write that changes nothing.
#pragma once

#include "resources/replication/lasting_fact.hpp"
#include "resources/replication/redis/client.hpp"

namespace clusterd::redis {

class WriteWatch {
public:
    explicit WriteWatch(Settings const& settings) : settings_(settings) {}

    // Call this at each look. It writes only while INFO shows a possible reason.
    void look(Info const& info, CopyState& state, Instant deadline);

private:
    std::string rejection(Instant deadline) const;
    bool is_out_of_memory(Info const& info);

    Settings const& settings_;
    Instant due_ = long_ago;
    std::string error_;
    std::optional<std::string> refusals_with_room_;  // The server's count of OOM errors when it was last seen to have room.
    LastingFact rejected_, unsaved_;
};

}  // namespace clusterd::redis
