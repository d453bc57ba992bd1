// The kinds of third vote that a pair can have, and what each kind promises (docs/reference/third-vote.md).
#pragma once

#include "clusterd/core/model/spec.hpp"

namespace clusterd {

// The configuration's warnings have no codes, so its reader and the status share this part of one.
inline constexpr char gateway_warning_words[] = "with a gateway as the third vote, this group does not fail over";

enum class ThirdVote : std::uint8_t { none, disk, witness, etcd, fence, gateway };

// `quorum_disk` is empty if there is neither a disk nor a witness.
ThirdVote third_vote_of(std::string_view quorum_disk, TiebreakerSpec const& tiebreaker);
ThirdVote third_vote_of(Spec const& spec);
// The word in JSON.
std::string_view third_vote_word(ThirdVote vote);
// For people, such as "fence devices".
std::string_view third_vote_name(ThirdVote vote);
// "witness" if `quorum_disk` is the address of a witness or of etcd, and otherwise "quorum disk".
std::string disk_or_witness(std::string_view quorum_disk);
// Full sentences for people.
std::string_view promise_of(ThirdVote vote);
// A group can run on both nodes in some partition.
inline bool allows_two_owners(ThirdVote vote) {
    return vote == ThirdVote::gateway;
}

// The standby can test whether the peer still holds this resource.
bool is_probed_address(ResourceSpec const& resource);
bool uses_shared_data(GroupSpec const& group);
// The group has an address that can be probed, and no data that two owners could damage.
bool fails_over_on_gateway(GroupSpec const& group);
// Why the group does not fail over on the gateway vote, as a clause that begins with "the group".
std::string_view why_no_gateway_failover(GroupSpec const& group);

// How often a node probes the gateway and, unless it is joined, the addresses.
Duration gateway_probe_interval(Timing const& timing);
// How long `node` lets its peer go first in a race to fence: longer than all the devices for `node` can take.
Duration fencing_head_start(Spec const& spec, NodeIndex node);
// The two nodes never have the same place. `unsure` is a leader whose follower may have either of the other two.
enum class FencingPlace : std::uint8_t { first, second, unsure };
// How much longer than one permit `node` waits before it fences its peer.
Duration fencing_turn(Spec const& spec, NodeIndex node, FencingPlace place, bool fit);

}  // namespace clusterd
