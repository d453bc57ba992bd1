#include "clusterd/programs/worker/finishing/reset_counts.hpp"

#include "clusterd/adapters/connections/connection_keeper.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"

namespace clusterd::finishing {

ResetCounts::ResetCounts(Shared& shared) : shared_(shared) {
    shared_.parts.keeper.watch_departures([this](std::string const& resource) {
        DutyContext const& context = shared_.context;
        return [this, resource, decision = context.node.decision(),
                mark = context.recorder.history().failover_mark()](std::size_t open) {
            GroupSpec const* const group = open > 0 && decision ? find_by_name(decision->config->spec, resource).group : nullptr;
            if (group != nullptr && decision->groups.contains(group->name) && decision->groups.at(group->name).draining_to)
                add(group->name, mark, open);
        };
    });
}

void ResetCounts::add(std::string const& group, std::uint64_t mark, std::size_t connections) {
    if (connections == 0) return;
    unrecorded_.push_back({group, mark, static_cast<std::int64_t>(connections), shared_.now() + std::chrono::minutes(10)});
    record_counts();
}

void ResetCounts::record_counts() {
    std::erase_if(unrecorded_, [this](Count const& count) {
        std::string const move = shared_.context.recorder.history().departure_since(count.mark, count.group);
        if (move.empty()) return shared_.now() >= count.expiry;
        shared_.context.recorder.record_resets(move, count.connections);
        shared_.tell_peer({.step = Step::broke, .connections = count.connections, .text = move});
        return true;
    });
    if (!unrecorded_.empty())
        timer_ = shared_.context.loop.at(shared_.now() + std::chrono::milliseconds(100), [this] { record_counts(); });
}

}  // namespace clusterd::finishing
