// See third_vote.hpp.
#include "clusterd/core/model/third_vote.hpp"

#include "clusterd/core/model/protection.hpp"

#include <algorithm>
#include <array>

namespace clusterd {
namespace {

struct ThirdVoteTexts {
    std::string_view word, name, promise;
};

constexpr std::string_view full_promise = "A group never runs on both nodes, and fails over when its node is lost.";

// In the order of ThirdVote.
constexpr std::array<ThirdVoteTexts, 6> third_vote_texts{{
    {"none", "none", "A group never runs on both nodes, but all groups stop when a node or all links are lost."},
    {"disk", "quorum disk", full_promise},
    {"witness", "witness", full_promise},
    {"etcd", "etcd", full_promise},
    {"fence", "fence devices",
     "A group never runs on both nodes. It fails over from a lost or frozen node only after that node is confirmed to be off."},
    {"gateway", "gateway",
     "This vote is weaker: a group can run on both nodes if both reach the gateway but not each other. Groups with shared or "
     "replicated data, or without an address, do not fail over when their node is lost."},
}};

}  // namespace

ThirdVote third_vote_of(std::string_view quorum_disk, TiebreakerSpec const& tiebreaker) {
    if (is_etcd_witness(quorum_disk)) return ThirdVote::etcd;
    if (is_witness(quorum_disk)) return ThirdVote::witness;
    if (!quorum_disk.empty()) return ThirdVote::disk;
    if (tiebreaker.kind == TiebreakerSpec::Kind::fence) return ThirdVote::fence;
    return tiebreaker.kind == TiebreakerSpec::Kind::gateway ? ThirdVote::gateway : ThirdVote::none;
}

ThirdVote third_vote_of(Spec const& spec) {
    return third_vote_of(spec.quorum_disk.value_or(""), spec.tiebreaker);
}

std::string_view third_vote_word(ThirdVote vote) {
    return third_vote_texts.at(static_cast<std::size_t>(vote)).word;
}

std::string_view third_vote_name(ThirdVote vote) {
    return third_vote_texts.at(static_cast<std::size_t>(vote)).name;
}

std::string disk_or_witness(std::string_view quorum_disk) {
    return std::string(third_vote_name(is_witness(quorum_disk) ? ThirdVote::witness : ThirdVote::disk));
}

std::string_view promise_of(ThirdVote vote) {
    return third_vote_texts.at(static_cast<std::size_t>(vote)).promise;
}

// If each node has an address of its own (NODE=ADDRESS), the standby is in another network and would never get an answer.
bool is_probed_address(ResourceSpec const& resource) {
    // The tests link code of two compilers, each of which has its own empty map. Both iterators must come from the same one.
    AttributeMap::Map const& attributes = resource.attributes;
    auto const address = attributes.find("address");
    bool const same_on_both = address != attributes.end() && address->second.find('=') == std::string::npos;
    return resource.traits.floating_address && same_on_both && resource.possible[0] && resource.possible[1];
}

bool uses_shared_data(GroupSpec const& group) {
    return group.shares_data || std::ranges::any_of(group.resources, [](ResourceSpec const& resource) {
               return resource.traits.holds_shared_data() || resource.traits.replicated || waits_for_fence(resource);
           });
}

bool fails_over_on_gateway(GroupSpec const& group) {
    return !uses_shared_data(group) && std::ranges::any_of(group.resources, is_probed_address);
}

std::string_view why_no_gateway_failover(GroupSpec const& group) {
    return uses_shared_data(group) ? "the group uses shared or replicated data"
                                   : "the group has no IP address that both nodes can hold";
}

Duration gateway_probe_interval(Timing const& timing) {
    return std::max(timing.heartbeat, timing.permit / 10);
}

// The permit covers the difference between the moments at which the two nodes notice the loss.
Duration fencing_head_start(Spec const& spec, NodeIndex node) {
    Duration total = spec.timing.permit;
    for (FenceSpec const& fence : spec.fences)
        if (fence.node == node) total += fence.timeout;
    return total;
}

// Each turn is at least a head start after every earlier turn of the peer.
Duration fencing_turn(Spec const& spec, NodeIndex node, FencingPlace place, bool fit) {
    Duration const own = fencing_head_start(spec, node);
    Duration const both = own + fencing_head_start(spec, other(node));
    if (place == FencingPlace::first) return fit ? Duration{0} : both + own;
    if (place == FencingPlace::second) return fit ? own : 2 * both;
    return fit ? both : 2 * both + own;
}

}  // namespace clusterd
