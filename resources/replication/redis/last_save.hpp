// Ends a healthy server that does not admit clusterd. Its memory may be the only current copy, so it gets time to save.
#pragma once

#include "resources/replication/redis/server.hpp"

namespace clusterd::redis {

class LastSave {
public:
    explicit LastSave(Instance& instance) : instance_(instance) {}

    // Sends SIGTERM to such a server, and waits for its exit.
    void request(Instant deadline);
    // Lets an unfinished save continue. If this returns true, no client can reach the server again, even if the save fails.
    bool detach();
    [[nodiscard]] bool is_detached() const { return pid_ != 0; }
    // The state of the detached server. It is killed if it outlives its save.
    Result<CopyState> look(Instant deadline);
    // Returns at the deadline if the save is still making progress.
    Result<Done> await(Instant deadline);
    void forget() { pid_ = 0; }

private:
    [[nodiscard]] bool is_out_of_control() const;
    [[nodiscard]] bool is_saving(int pid) const;

    Instance& instance_;
    int pid_ = 0;
};

}  // namespace clusterd::redis
