// The three stores that vote, as indexes into Decision::stores. A NodeIndex selects the same element as its node's Voter.
#pragma once

#include "clusterd/core/model/ids.hpp"

namespace clusterd {

enum class Voter : std::uint8_t { node_a, node_b, quorum_disk };
constexpr std::size_t at(Voter voter) {
    return static_cast<std::size_t>(voter);
}
static_assert(at(Voter::node_a) == at(NodeIndex::a) && at(Voter::node_b) == at(NodeIndex::b));

// The id of each voter's store. A voter whose id is 0 has no vote.
using Votes = std::array<StoreId, 3>;

}  // namespace clusterd
