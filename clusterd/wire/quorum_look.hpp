// "Do both nodes read this disk?": what clusterctl asks a daemon, and one node's daemon the other's, before another quorum disk counts. And what each answers.
#pragma once

#include "clusterd/core/model/ids.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// As <quorum> names it.
struct QuorumPlace {
    std::string path;    // or a witness's URL
    WitnessSpec access;  // of a witness
    bool operator==(QuorumPlace const&) const = default;
};

struct QuorumSeen {
    std::string node, path;
    StoreId disk = 0;   // the identity that was read there; 0: it can't be used, for `error`
    std::string error;
    bool operator==(QuorumSeen const&) const = default;
};

std::string quorum_place_json(QuorumPlace const& place);  // one line
Result<QuorumPlace> parse_quorum_place(std::string_view json);
std::string quorum_seen_json(QuorumSeen const& seen);  // one line
Result<QuorumSeen> parse_quorum_seen(std::string_view json);
std::string quorum_look_json(std::vector<QuorumSeen> const& nodes);  // {nodes[]}
Result<std::vector<QuorumSeen>> parse_quorum_look(std::string_view json);

}  // namespace clusterd
