// Collects one node's part of `clusterctl report`. Whatever cannot be collected is listed, and the rest is collected anyway.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

#include <map>

namespace clusterd::tool {

struct NodeReport {
    std::string node;
    std::map<std::string, std::string> files;  // by name; secrets are already removed
    std::vector<std::string> missing;          // "journal.txt: journalctl cannot be run"
    std::string peer;                          // empty if it is not known
    std::vector<std::string> peer_addresses;
};

NodeReport collect_node_report(Options const& options);

// The form in which `clusterctl report --collect` sends its part to the other node, at most 8 MiB. It omits the peer.
std::string node_report_json(NodeReport const& report);
Result<NodeReport> parse_node_report(std::string_view json);

}  // namespace clusterd::tool
