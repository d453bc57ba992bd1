// The side of a move that passes the packets of the old connections on to the old owner.
#pragma once

#include "clusterd/programs/worker/finishing/shared.hpp"

namespace clusterd::finishing {

class NewOwner {
public:
    explicit NewOwner(Shared& shared) : shared_(shared) {}

    void take(Message const& message);
    void resource_is_online(std::string const& resource);
    void end_all();
    bool is_idle() const { return arrivals_.empty(); }
    std::optional<FinishingStatus> status_of(std::string const& group) const;

private:
    struct Arrival {
        FinishingGroup group;
        Message open;
        Instant until;
    };
    void begin(Message const& open);
    void end(std::string const& group, bool resets_clients);

    Shared& shared_;
    std::map<std::string, Arrival> arrivals_;
};

}  // namespace clusterd::finishing
