#include "config/default_sets.hpp"

#include "config/edit/xml_text.hpp"

namespace clusterd {
namespace {

char const* rule_for_unit(ResourceSpec const& resource, Defaults defaults) {
    if (resource.attributes.contains("runs") && resource.attributes.at("runs") == "both")
        return defaults >= Defaults::v0_6 ? "its unit's own timeouts hold" : "clusterd's timeouts hold";
    return defaults >= Defaults::v0_6 ? "its unit is enabled behind a start condition, and its own timeouts and Restart= hold"
                                      : "its unit is disabled, and clusterd's timeouts and restarts hold";
}

}  // namespace

std::string name_of_defaults(Defaults defaults) {
    return defaults == Defaults::v0_6 ? "0.6" : "0.5";
}

std::vector<DefaultChange> changes_by_defaults(Defaults before, Spec const& spec) {
    std::vector<DefaultChange> changes;
    if (before == spec.defaults) return changes;
    char const* const slow_standby = spec.defaults >= Defaults::v0_6
                                         ? "writes stop waiting for a far slower standby, which cannot take over meanwhile"
                                         : "writes keep waiting for a far slower standby";
    char const* const crawling_disk = spec.defaults >= Defaults::v0_6 ? "its group leaves a disk that completes hardly any I/O"
                                                                      : "its group stays on a disk that completes hardly any I/O";
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type == "service" && !resource.attributes.at("unit").starts_with("clusterd-cron@"))
                changes.push_back({resource.name, rule_for_unit(resource, spec.defaults)});
            auto const& traits = resource.traits;
            bool const commits_wait = traits.replicated && !traits.agent_replicates && !traits.acknowledges_early;
            if (traits.mirrored || (commits_wait && resource.replication.mode == ReplicationMode::sync))
                changes.push_back({resource.name, slow_standby});
            if (traits.mirrored || traits.copied || (traits.replicated && !traits.agent_replicates))
                changes.push_back({resource.name, crawling_disk});
        }
    }
    return changes;
}

bool names_defaults(std::string const& xml) {
    return xml.find("defaults") != std::string::npos && editing::outline_of(xml).attribute("defaults") != nullptr;
}

std::optional<std::string> addition_to_fifth_format(std::string const& xml) {
    if (names_defaults(xml)) return "the attribute 'defaults' of <cluster>";
    if (xml.find("grow") == std::string::npos) return std::nullopt;
    for (editing::ElementText const& group : editing::outline_of(xml).children)
        for (editing::ElementText const& each : group.children)
            if (each.attribute("grow") != nullptr) return "the attribute 'grow' of <mirror>";
    return std::nullopt;
}

std::string with_newest_defaults(std::string const& xml) {
    editing::ElementText const cluster = editing::outline_of(xml);
    editing::TextEditor editor(xml);
    if (editing::AttributeText const* const given = cluster.attribute("defaults"))
        editor.change(*given, name_of_defaults(newest_defaults));
    else
        editor.add(cluster, "defaults", name_of_defaults(newest_defaults));
    return editor.result();
}

}  // namespace clusterd
