#include "clusterd/programs/worker/votes/vote_trouble.hpp"

#include "clusterd/adapters/quorum/refusal.hpp"
#include "clusterd/core/membership/disk_view.hpp"
#include "clusterd/diagnosis/general_advice.hpp"
#include "clusterd/wire/rfc3339.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

Finding trouble_of_refusal(std::string const& url, QuorumHealth const& health) {
    Advice remedy = std::string(remedy_for_refusal(health.refusal.code));
    if (!is_etcd_witness(url)) remedy = remedy + ". " + advice_on_new_witness(url);
    return advised({.message = health.refusal.message}, std::move(remedy));
}

}  // namespace

std::optional<Finding> trouble_of_readable_vote(Node const& node, Status const& status, QuorumHealth const& health) {
    if (status.quorum.disk.empty()) return std::nullopt;
    QuorumDiskView const& disk = node.quorum_disk();
    std::string const vote = disk_or_witness(status.quorum.disk);
    if (health.only_writes_fail)
        return Finding{
            .message = "it can be read but not written: " + health.message,
            .next = fmt::format("Check that the {}'s storage has free space and is not read-only, and that this node may write to "
                                "it. The vote counts again as soon as a write succeeds",
                                vote)};
    if (health.state == QuorumState::failed && health.fault == DiskFault::refused && is_witness_refusal(health.refusal.code))
        return trouble_of_refusal(status.quorum.disk, health);
    if (health.state == QuorumState::failed && health.fault != DiskFault::other) return std::nullopt;
    std::string const rejoin = fmt::format("The {} gets its vote back automatically when both nodes are up and joined", vote);
    if (disk.has_gone_back() && health.state != QuorumState::uninitialised) return Finding{.message = disk.error(), .next = rejoin};
    DecisionPtr const decision = node.decision();
    if (status.facts.disk_fault != DiskFault::no_vote || disk.fresh() || !decision || decision->stores[at(Voter::quorum_disk)] != 0)
        return std::nullopt;
    std::int64_t const when = disk.memory().withdrawn_wall_ms;
    if (when == 0)
        return Finding{
            .message = "it lost its vote when a node was stopped while it was unusable, or when a change of the third vote began",
            .next = rejoin};
    return Finding{
        .message = fmt::format("it lost its vote at {}, because a node was stopped while it was unusable", rfc3339(when)),
        .next = rejoin};
}

}  // namespace clusterd
