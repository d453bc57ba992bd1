// Parses the command lines with which OCF agents call Pacemaker's tools. It is pure, and accepts any bytes.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

inline constexpr std::size_t max_crm_request = 4096;
inline constexpr std::size_t max_crm_name = 128;
inline constexpr std::size_t max_crm_value = 512;

// The tools from crm_failcount on refuse every call. They exist so that an agent does not find those of a real Pacemaker.
inline constexpr std::array crm_tool_names{"attrd_updater", "cibadmin",     "crm_attribute", "crm_master",    "crm_mon",
                                           "crm_node",      "crm_resource", "pacemakerd",    "crm_failcount", "crm_shadow",
                                           "crm_simulate",  "crm_standby",  "crm_ticket",    "crmadmin",      "stonith_admin"};

enum class CrmScope : std::uint8_t {
    transient,  // It belongs to a node, and is kept in that node's memory.
    permanent,  // It belongs to a node, and is part of the decision.
    cluster,    // It belongs to no node, and is part of the decision.
};

struct CrmCommand {
    enum class Verb : std::uint8_t {
        query,
        update,  // An empty value deletes the attribute.
        meta_attribute,
        node_name,
        node_id,
        partition,
        node_list,
        quorum,
        status_xml,
        configuration_xml,
        version,
    };
    enum class Format : std::uint8_t { crm_attribute, attrd_updater, value_only };

    Verb verb = Verb::query;
    Format format = Format::crm_attribute;
    CrmScope scope = CrmScope::transient;
    std::string node;  // It is empty for this node.
    std::string name;
    std::string value;
    std::optional<std::string> fallback;  // A query prints this if the attribute does not exist.
};

// `request` is the tool's name and its arguments, each followed by a null byte. `resource` is the calling resource.
Result<CrmCommand> parse_crm_command(std::string_view request, std::string const& resource);

bool is_crm_name(std::string_view name);
bool is_crm_value(std::string_view value);

inline std::string promotion_score_name(std::string const& resource) {
    return "master-" + resource;
}
// A score is a whole number, INFINITY, +INFINITY or -INFINITY. A negative or unreadable score does not allow a promotion.
bool score_allows_promotion(std::string_view score);

}  // namespace clusterd
