// The parts of diagnose(). Only the files diagnosis*.cpp include this.
#pragma once

#include "clusterd/core/model/causes.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/diagnosis/diagnosis.hpp"

#include <map>

namespace clusterd::diagnosing {

// The findings so far, and the status that they are about.
class Findings {
public:
    Findings(Status const& of, TimeText const& time_text, std::size_t most_per_cause)
        : status(of),
          facts(of.facts),
          self(of.nodes[at(of.self)]),
          peer(of.nodes[at(other(of.self))]),
          time(time_text),
          most_per_cause_(most_per_cause) {}

    // The severity and the summary come from the catalogue, and so does `next` if it stays empty. The result is valid until the
    // next call.
    Finding& add(Cause cause, std::string message, Advice next = {});
    bool has(Cause cause) const { return counts_.contains(cause); }
    bool has_room_for(Cause cause) const { return !has(cause) || counts_.at(cause) < most_per_cause_; }
    bool peer_heard() const { return peer.state != NodeState::down && peer.state != NodeState::unknown; }
    std::string third_vote() const { return disk_or_witness(status.quorum.disk); }

    Status const& status;
    StatusFacts const& facts;
    NodeStatus const& self;
    NodeStatus const& peer;
    TimeText const& time;
    std::vector<Finding> all;

private:
    std::size_t most_per_cause_;
    std::map<Cause, std::size_t> counts_;
};

// In this order: each part may depend on the findings of the parts before it.
void examine_quorum(Findings& found);
// Full sentences for a node that has a fence device or a gateway as its third vote, and has no permit.
std::string why_tiebreaker_gives_no_permit(Findings const& found);
void examine_pair(Findings& found);
void examine_groups(Findings& found);
// A part of examine_groups(). Returns true if the resource is replicated, and a finding explains why no copy is promoted.
bool examine_copies(Findings& found, std::string const& resource);
// Likewise. Returns true if a hold is all that there is to say about the resource.
bool examine_hold(Findings& found, GroupStatus const& group, ResourceStatus const& resource);
// Likewise. Says why the group stays, in the resource's finding at `place`, or in a new one if there is none.
void explain_stay(Findings& found, GroupStatus const& group, ResourceStatus const& resource, std::size_t place);
void report_crashes(Findings& found, GroupStatus const& group, ResourceStatus const& resource);

// The group should be online, and is not. One that is being started counts too if no decision can reach it.
bool is_down(Findings const& found, GroupStatus const& group);
// The owner's reports come by TCP, so a worker that has started while that is blocked knows nothing of the owner's groups.
bool awaits_first_report(Findings const& found, GroupStatus const& group);
// These need the findings in their final order.
std::string headline_of(Findings const& found, Impact impact);
std::optional<bool> serves_clients(Findings const& found, Impact impact);
// The disk of a standby is only a risk.
bool shows_failed_writes(Finding const& finding);

std::string age_text(std::int64_t ms);                               // "40 ms", "12 s", "5 min", "3 h", "2 d"
std::string counted(std::size_t number, std::string_view singular);  // "1 group", "2 groups"

}  // namespace clusterd::diagnosing
