#include "config/default_sets.hpp"

#include "clusterd/core/model/freezing.hpp"
#include "clusterd/core/model/hold.hpp"
#include "clusterd/core/model/protection.hpp"
#include "config/attributes.hpp"
#include "config/edit/xml_text.hpp"
#include "config/parse.hpp"

#include <algorithm>
#include <map>

namespace clusterd {
namespace {

char const* rule_for_unit(ResourceSpec const& resource, Defaults defaults) {
    if (resource.attributes.contains("runs") && resource.attributes.at("runs") == "both")
        return defaults >= Defaults::v0_6 ? "its unit's own timeouts hold" : "clusterd's timeouts hold";
    return defaults >= Defaults::v0_6 ? "its unit is enabled behind a start condition, and its own timeouts and Restart= hold"
                                      : "its unit is disabled, and clusterd's timeouts and restarts hold";
}

char const* rule_for_storage(ResourceSpec const& resource, Defaults defaults) {
    if (resource.type == "file-share")
        return defaults >= Defaults::v0_6 ? "a missing directory fails only this share" : "a missing directory moves its group";
    return defaults >= Defaults::v0_6 ? "its group stays when it is full" : "failures on it move its group, also when it is full";
}

// What `is` has gained, each as a few words that precede the names of the resources.
std::vector<char const*> safeguards_gained(ResourceSpec const& was, ResourceSpec const& is) {
    auto const gains = [&](char const* name) { return !was.attributes.contains(name) && is.attributes.contains(name); };
    auto const patient = [](HealthSpec const& check) { return check.attributes.contains("patience"); };
    std::vector<char const*> gained;
    if (gains("manual-stop")) gained.push_back("'systemctl stop' is undone");
    if (gains("fault-follows")) gained.push_back("a fault that follows the group keeps moving it");
    if (gains("seal")) gained.push_back("the standby shows an empty or old directory, which a backup would take for the data");
    if (was.depends != is.depends) gained.push_back("the start does not wait for the group's filesystem");
    if (gains("server-checked")) gained.push_back("a server that hangs is not restarted");
    if (!was.health.empty() && std::ranges::count_if(was.health, patient) != std::ranges::count_if(is.health, patient))
        gained.push_back("a slow answer counts as a failure");
    if (gains("group-storage"))
        gained.push_back(is.type == "file-share" ? "a renamed directory moves the whole group"
                                                 : "a full filesystem causes failovers, and another disk of that name is mounted");
    return gained;
}

bool crosses(Defaults set, Defaults before, Defaults after) {
    return (before >= set) != (after >= set);
}

std::vector<DefaultChange> changes_of_seventh(Defaults before, Spec const& spec) {
    std::vector<DefaultChange> changes;
    if (!crosses(Defaults::v0_7, before, spec.defaults)) return changes;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.type == "filesystem" && is_on_group_storage(resource) && !rests_on_mirror(group, resource))
                changes.push_back({resource.name, spec.defaults >= Defaults::v0_7 ? "an older copy of its disk is not served"
                                                                                  : "an older copy of its disk is served"});
    return changes;
}

// Both rules need no attribute, so they are shown for the groups.
void add_rides(Defaults before, Spec const& spec, std::vector<DefaultChange>& changes) {
    if (!crosses(Defaults::v0_7, before, spec.defaults)) return;
    Spec newest = spec;
    newest.defaults = Defaults::v0_7;
    for (GroupSpec const* group : freezable_groups(newest))
        changes.push_back({group->name, spec.defaults >= Defaults::v0_7
                                            ? "without quorum it is frozen, and beside an outdated peer it needs no third vote"
                                            : "without quorum it is killed, also beside an outdated peer"});
}

}  // namespace

std::string name_of_defaults(Defaults defaults) {
    return "0." + std::to_string(5 + static_cast<int>(defaults));
}

std::vector<DefaultChange> changes_by_defaults(Defaults before, Spec const& spec) {
    std::vector<DefaultChange> changes = changes_of_seventh(before, spec);
    add_rides(before, spec, changes);
    if (!crosses(Defaults::v0_6, before, spec.defaults)) return changes;
    char const* const slow_standby = spec.defaults >= Defaults::v0_6
                                         ? "writes stop waiting for a far slower standby, which cannot take over meanwhile"
                                         : "writes keep waiting for a far slower standby";
    char const* const crawling_disk = spec.defaults >= Defaults::v0_6 ? "its group leaves a disk that completes hardly any I/O"
                                                                      : "its group stays on a disk that completes hardly any I/O";
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type == "service" && !resource.attributes.at("unit").starts_with("clusterd-cron@"))
                changes.push_back({resource.name, rule_for_unit(resource, spec.defaults)});
            if (resource.type == "file-share" || resource.type == "filesystem")
                changes.push_back({resource.name, rule_for_storage(resource, spec.defaults)});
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

std::vector<MissingSafeguard> missing_safeguards(std::string const& xml, Spec const& spec) {
    if (spec.defaults == newest_defaults) return {};
    auto const newest = parse_config(with_newest_defaults(xml), "", Standing::counts).spec;
    if (!newest) return {};
    std::map<std::string, std::vector<std::string>> resources;
    for (std::size_t group = 0; group < spec.groups.size(); ++group)
        for (std::size_t place = 0; place < spec.groups[group].resources.size(); ++place) {
            ResourceSpec const& was = spec.groups[group].resources[place];
            for (char const* const lack : safeguards_gained(was, newest->groups.at(group).resources.at(place)))
                resources[lack].push_back(was.name);
        }
    for (DefaultChange const& disk : changes_of_seventh(spec.defaults, *newest))
        resources["an older copy of a shared disk is served"].push_back(disk.subject);
    std::vector<MissingSafeguard> missing;
    missing.reserve(resources.size());
    for (auto& [lack, names] : resources) missing.push_back({lack, std::move(names)});
    return missing;
}

bool names_defaults(std::string const& xml) {
    return xml.find("defaults") != std::string::npos && editing::outline_of(xml).attribute("defaults") != nullptr;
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
