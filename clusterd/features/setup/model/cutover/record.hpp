// What a cut-over stores on both nodes before it changes anything, so that a later command can undo it from any state. Pure.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>
#include <vector>

namespace clusterd::procedures {

inline constexpr char const* cutover_record_path = "/etc/clusterd/cutover.json";

// One instance of a resource that the old manager ran.
struct OldResource {
    std::string name = {};
    std::string node = {};
    std::string agent = {};  // As Pacemaker writes it, such as systemd:nginx.
    bool promoted = false;
    bool operator==(OldResource const&) const = default;
};

struct RecordedNode {
    std::string name = {};
    std::string host = {};                        // How the other node reaches this one.
    std::vector<std::string> units = {};          // The old manager's units, in the order of their start.
    std::vector<std::string> enabled_units = {};  // Those that started at boot.
    std::vector<std::string> files = {};          // What the cut-over creates.
    std::vector<std::string> firewall_removals = {};
};

struct CutoverRecord {
    std::string manager = {};
    std::vector<RecordedNode> nodes = {};
    std::string configuration = {};
    std::string vote_uuid = {};
    std::string witness_host = {};
    bool started_witness = false;
    std::vector<std::string> witness_firewall_removals = {};
    std::vector<OldResource> resources = {};
    bool stops_itself = false;  // The old manager stops and starts the resources. That always works, but takes seconds.
    std::string cib = {};
    std::vector<std::string> properties = {};  // Those of Pacemaker that the cut-over has switched on.
    bool finished = false;                     // The cut-over has ended, and no undo has begun.
};

std::string record_json(CutoverRecord const& record);
Result<CutoverRecord> parse_cutover_record(std::string const& json);

}  // namespace clusterd::procedures
