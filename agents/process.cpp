// Counts a resource's processes. See process.hpp.
#include "agents/process.hpp"

#include "clusterd/platform/guard/client.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <climits>
#include <vector>

namespace clusterd {
namespace {

class Process final : public Agent {
public:
    Process(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard) : resource_(resource.name), guard_(guard) {
        Attributes const attributes(health.attributes);
        min_ = attributes.number("min", 1);
        max_ = attributes.number("max", INT_MAX);
    }

    CheckOutcome check(Instant) override {
        auto const known = guard_.processes(resource_);
        auto const all = guard_.count(resource_);
        auto const still_known = guard_.processes(resource_);  // a check that ended in between wasn't counted
        if (!known || !all || !still_known)
            return {Health::unknown,
                    fmt::format("cannot count the processes of {}: {}", resource_, !known ? known.error() : !all ? all.error() : still_known.error())};
        int alive = *all;
        for (ProcessInfo const& p : *known)
            if (p.running && p.role.starts_with("check") && alive > 0 && runs(*still_known, p.pid)) --alive;
        std::string const seen = fmt::format("{} process{} running", alive, alive == 1 ? "" : "es");
        if (alive < min_) return {Health::failed, fmt::format("{}, at least {} expected", seen, min_)};
        if (alive > max_) return {Health::degraded, fmt::format("{}, at most {} expected", seen, max_)};
        return {Health::ok, seen};
    }

private:
    static bool runs(std::vector<ProcessInfo> const& all, pid_t pid) {
        return std::any_of(all.begin(), all.end(), [pid](ProcessInfo const& p) { return p.pid == pid && p.running; });
    }
    std::string const resource_;
    GuardClient& guard_;
    int min_ = 1;
    int max_ = INT_MAX;
};

}  // namespace

AgentPtr make_process_agent(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard, GuardEvents&) {
    return std::make_unique<Process>(health, resource, guard);
}

}  // namespace clusterd
