// Diagnoses replicated resources.
#include "clusterd/diagnosis/diagnosis_parts.hpp"
#include "clusterd/diagnosis/replication_status.hpp"

#include <fmt/format.h>

namespace clusterd::diagnosing {
namespace {

class CopyExaminer {
public:
    CopyExaminer(Findings& found, std::string const& resource)
        : found_(found),
          resource_(resource),
          replication_(found.status.replicated.at(resource)),
          text_(found.status, resource, found.time) {}

    // Returns true if a finding explains why the resource is not online.
    bool examine() {
        auto const primary = primary_of(replication_);
        for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
            CopyStatus const& copy = replication_.copies[at(node)];
            if (copy.kept)
                report_kept(node);
            else if (primary == other(node) && !copy.current)
                report_not_current(node);
        }
        auto const refusal = text_.refusal();
        if (refusal) add(Cause::no_current_copy, resource_ + " has no copy that may be promoted", refusal->cause, refusal->next);
        return refusal.has_value();
    }

private:
    std::string const& name(NodeIndex node) const { return found_.status.nodes[at(node)].name; }

    StatusFinding& add(Cause cause, std::string summary, std::string message, std::string next) {
        StatusFinding& finding = found_.add(cause, std::move(message), std::move(next));
        finding.summary = std::move(summary);
        finding.group = replication_.group;
        finding.resource = resource_;
        return finding;
    }

    bool blocks_commits(NodeIndex replica) const {
        return replication_.spec.mode == ReplicationMode::strict && replication_.copies[at(replica)].lag_bytes < 0;
    }

    void add_about_replica(Cause cause, NodeIndex node, std::string const& summary, std::string message, std::string next) {
        bool const blocks = primary_of(replication_) && blocks_commits(node);
        if (blocks) message += " Commits wait until the replica is connected, because of replication=\"strict\".";
        StatusFinding& finding = add(cause, blocks ? "the commits of " + resource_ + " wait for its replica" : summary,
                                     std::move(message), std::move(next));
        finding.node = name(node);
        if (blocks) finding.severity = Severity::error;
    }

    void report_kept(NodeIndex node) {
        add_about_replica(
            Cause::copy_kept, node, fmt::format("the copy of {} on {} does not replicate", resource_, name(node)),
            fmt::format("The copy of {} on {} may have data that the copy on {} lacks, so clusterd preserves the copy. "
                        "{} has no replica and cannot fail over.",
                        resource_, name(node), name(other(node)), resource_),
            fmt::format("Save what you need from the copy on {0}. Then overwrite the copy: clusterctl copy discard {1} --node {0}",
                        name(node), resource_));
    }

    std::string advice_for(NodeIndex node) const {
        CopyState const& state = replication_.copies[at(node)].state;
        if (state.role == CopyRole::unknown && found_.status.role != Role::joined)
            return fmt::format("Bring {} back. The replica then catches up automatically.", name(node));
        if (state.role == CopyRole::stopped)
            return fmt::format("If the replica does not start automatically, see 'clusterctl why {}' and the server's log on {}.",
                               resource_, name(node));
        return "The replica catches up automatically. If the replica makes no progress: clusterctl why " + resource_;
    }

    void report_not_current(NodeIndex node) {
        add_about_replica(Cause::replica_not_current, node, fmt::format("the replica of {} is not current", resource_),
                          fmt::format("Group {} cannot fail over until the replica of {} on {} is current. Its state: {}.",
                                      replication_.group, resource_, name(node), text_.condition_of(node)),
                          advice_for(node));
    }

    Findings& found_;
    std::string const& resource_;
    ReplicationStatus const& replication_;
    ReplicationText text_;
};

}  // namespace

bool examine_copies(Findings& found, std::string const& resource) {
    // Without a permit, this node's decision may be out of date.
    if (!found.status.replicated.contains(resource) || !holds_permit(found.status) || found.has(Cause::starting)) return false;
    return CopyExaminer(found, resource).examine();
}

}  // namespace clusterd::diagnosing
