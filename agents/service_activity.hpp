// Finds out whether a service that does not answer its health check is serving others, or working.
#pragma once

#include "clusterd/core/model/outage.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace clusterd {

class GuardClient;

// The TCP connections to one port of this machine.
struct PortActivity {
    bool has_sent = false;            // The server has sent data within the given time.
    bool has_closed = false;          // It has closed a connection first within that time, as it does after an answer.
    std::set<std::uint64_t> waiting;  // The connections that it has not accepted yet.
};
PortActivity activity_at_port(int port, Duration within);
// This is far cheaper, because the kernel need not walk its table of connections.
bool has_waiting_clients(int port);

// The directories of the cgroups that hold the resource's processes.
std::vector<std::string> cgroups_of_resource(std::string const& resource, GuardClient& guard);
// How long their processes have run, or have waited for a processor, a disk or memory.
Duration time_at_work(std::vector<std::string> const& cgroups);

// Tells whether a resource works, from two readings of time_at_work(). A wait for a frozen filesystem counts as work.
class WorkMeter {
public:
    static constexpr Duration period = std::chrono::seconds(4);

    WorkMeter(std::string resource, GuardClient& guard) : resource_(std::move(resource)), guard_(guard) {}

    // The verdict on the last whole period. It is `unknown` at first, and for a resource without a cgroup.
    Activity sample();
    void restart() { sampled_at_ = forever; }
    Instant next_sample() const { return sampled_at_ == forever ? forever : sampled_at_ + period; }

private:
    std::string const resource_;
    GuardClient& guard_;
    Instant sampled_at_ = forever;
    Duration worked_{};
    Activity activity_ = Activity::unknown;
};

}  // namespace clusterd
