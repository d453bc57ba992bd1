// What keeps a node from running what it stands by for, as it says so itself: told to the other node and to clusterctl check-standby.
#pragma once

#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// Something that must be the same on both nodes. Each node reports its own value, and the worker compares them.
struct Setting {
    static constexpr char user[] = "user", group[] = "group";  // `name` is an account, and `value` its number
    static constexpr char filesystem[] = "filesystem";         // `name` is a device, and `value` the UUID on it
    static constexpr char server[] = "server";                 // `name` describes a part of a server's configuration
    static constexpr char container[] = "container";           // `name` is a container, and `value` the id of its original
    static constexpr char definite[] = "definite";             // Only from an agent host; see lack_facts.hpp. `name` is a lack's index.
    std::string kind, name;
    std::string value;  // empty: this node has none
    bool operator==(Setting const&) const = default;
};

// What an agent host needs to know about a resource's group in order to inspect the resource.
struct InspectionRequest {
    std::vector<std::string> elsewhere = {};  // the group's mount points; files below them come with the group
    bool runs_here = false;                   // this node owns the group, so only the settings are wanted
    bool provided = false;                    // it depends on a program, which may bring its device or server along
    std::vector<std::string> addresses = {}, dns_names = {};  // by which clients reach the group
    std::vector<std::string> users = {}, groups = {};         // accounts that the owner has reported for this resource
    bool may_be_enabled = false;                              // only in a preflight: the unit is about to be disabled
    bool operator==(InspectionRequest const&) const = default;
};

struct Inspection {
    std::vector<Finding> lacks = {};
    std::vector<Finding> remarks = {};  // worth knowing, but no reason to expect that a takeover fails
    std::vector<Setting> settings = {};
    bool operator==(Inspection const&) const = default;
};

struct Readiness {
    struct ResourceSetting {
        std::string resource;
        Setting setting;
        bool operator==(ResourceSetting const&) const = default;
    };
    std::string node, version;
    std::uint64_t round = 0;   // rises with each look of this process
    std::int64_t wall_ms = 0;  // the node's clock when it told this
    std::vector<std::string> looked_at;  // resources; the others run here, or may not
    std::vector<Finding> lacks;
    std::vector<Finding> remarks = {};
    std::vector<ResourceSetting> settings = {};  // also of the resources that run here
    std::vector<std::string> unchecked = {};     // Resources whose inspection has not ended yet. The empty name is the node's directories.
    bool operator==(Readiness const&) const = default;
};

// What a node knows of both: of the other one nothing where it hasn't been heard.
struct Readinesses {
    std::optional<Readiness> own, peer;
};

std::string readiness_json(Readiness const& readiness);  // one line
Result<Readiness> parse_readiness(std::string_view json);
std::string readinesses_json(Readinesses const& both);
Result<Readinesses> parse_readinesses(std::string_view json);

}  // namespace clusterd
