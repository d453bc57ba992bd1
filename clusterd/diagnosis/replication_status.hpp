// Describes the state of a replicated resource. The status, the diagnosis and `clusterctl copy` all use these sentences.
#pragma once

#include "clusterd/diagnosis/diagnosis.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

std::string_view spell(CopyRole role);
std::string_view spell(ReplicationMode mode);

ReplicationMode mode_for_clients(Status const& status, std::string const& resource);

// The node whose server is the primary, as far as the reporting node knows.
std::optional<NodeIndex> primary_of(ReplicationStatus const& replication);

// Why no copy is promoted, although the group should be online.
struct PromotionRefusal {
    std::string cause;  // One or more full sentences.
    Advice next;
};

class ReplicationText {
public:
    // `resource` must be a key of `status.replicated`.
    ReplicationText(Status const& status, std::string resource, TimeText time_text);

    // An example is "primary on alpha; replica on beta: current, sync, 0 B behind".
    std::string summary() const;
    // One line for each replica outside the pair, such as "outside replica dr (10.9.0.4) of alpha: streaming, 0 B behind".
    std::vector<std::string> outside_lines() const;
    // An example is "outdated since 14:02:11, rebuilding (copied 40 %)".
    std::string condition_of(NodeIndex node) const;
    // A sentence that says what is lost if the copy on `node` is promoted although the copy is not current.
    std::string loss_on(NodeIndex node) const;
    std::optional<PromotionRefusal> refusal() const;
    // The commands that choose each of the copies.
    Advice choice_between(NodeIndex first) const;
    bool is_wanted() const;

private:
    CopyStatus const& copy(NodeIndex node) const { return replication_.copies[at(node)]; }
    std::string const& name(NodeIndex node) const { return status_.nodes[at(node)].name; }
    bool reports(NodeIndex node) const { return copy(node).state.role != CopyRole::unknown; }
    bool is_blocked(NodeIndex node) const;
    PromotionRefusal refusal_without_current_copy(NodeIndex last_primary) const;
    std::optional<PromotionRefusal> refusal_after_failed_start() const;
    std::string activity_of(NodeIndex node) const;
    Advice accept_command(NodeIndex node) const;
    std::optional<PromotionRefusal> refusal_at_first_start() const;

    Status const& status_;
    std::string resource_;
    ReplicationStatus const& replication_;
    TimeText time_;
};

}  // namespace clusterd
