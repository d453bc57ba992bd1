// Writes a plan into the configuration, with the edits of `add`.
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/protect/command/container_stages.hpp"
#include "clusterd/features/protect/command/conversion.hpp"
#include "clusterd/features/protect/command/plan_output.hpp"
#include "clusterd/features/protect/command/profile_settings.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "config/default_access.hpp"
#include "config/edit/accounts_edit.hpp"
#include "config/edit/files_element.hpp"
#include "config/edit/finishing.hpp"
#include "config/parse.hpp"
#include "config/profiles/trial_choice.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

namespace clusterd::tool::protect {
namespace {

using procedures::value_or_stop;

Spec spec_or_stop(std::string const& xml) {
    ParseResult parsed = parse_config(xml, "the new configuration", Standing::counts);
    for (Problem const& problem : parsed.problems)
        if (!problem.warning) throw procedures::Stop{procedures::exit_refused, problem.message};
    return std::move(parsed.spec.value());
}

Names names_in_use(Spec const& spec) {
    Names names{spec.nodes[0].name, spec.nodes[1].name};
    for (GroupSpec const& group : spec.groups) {
        names.insert(group.name);
        for (FilesSpec const& files : group.files) names.insert(files.name);
        for (ResourceSpec const& resource : group.resources) names.insert(resource.name);
    }
    return names;
}

std::string take_name(Names& taken, std::string const& path, char const* suffix) {
    std::string const stem = editing::name_for_directory(path) + suffix;
    std::string name = stem;
    for (int number = 2; !taken.insert(name).second; ++number) name = fmt::format("{}-{}", stem, number);
    return name;
}

// The directory's name, after that of its parent if another directory has the same.
std::string distinct_name_of(std::filesystem::path const& path, Texts const& all) {
    auto const has_same_name = [&path](std::filesystem::path const& other) { return other.filename() == path.filename(); };
    std::string const name = path.filename();
    return std::ranges::count_if(all, has_same_name) > 1 ? path.parent_path().filename().string() + "-" + name : name;
}

std::string add_unit_to(ApplicationEdit& edit, editing::Addition addition, std::string const& unit, Texts const& needed) {
    addition.subject = unit;
    addition.depends = fmt::format("{}", fmt::join(needed, " "));
    Spec const spec = spec_or_stop(edit.xml);
    if (!is_cron_unit(unit) && gets_trials(unit, addition.profile)) addition.attributes.emplace_back("trial", "yes");
    Names taken = names_in_use(spec);
    if (!unit.ends_with(".service")) addition.name = take_name(taken, unit, "");
    if (is_cron_unit(unit)) addition.name = take_name(taken, addition.group, "-cron");
    editing::Edit const added = value_or_stop(editing::with_addition(edit.xml, spec, addition));
    edit.xml = added.xml;
    edit.units.push_back({added.resource, unit});
    return added.resource;
}

// The kernel assigns its ports for outgoing requests, and others after the next start.
std::string fixed_udp_ports(UnitFacts const& unit) {
    constexpr int first_assigned = 32768, last_assigned = 60999;
    constexpr std::size_t most = 64;
    std::set<int> ports;
    for (int const port : unit.udp_ports)
        if ((port < first_assigned || port > last_assigned) && ports.size() < most) ports.insert(port);
    return fmt::format("{}", fmt::join(ports, " "));
}

void add_containers_to(ApplicationEdit& edit, Plan const& plan, std::string const& address, Texts const& needed) {
    if (plan.containers.empty()) return;
    Names taken = names_in_use(spec_or_stop(edit.xml));
    Texts names;
    for (ContainerFacts const& each : plan.containers) {
        std::string const& name = each.definition.container.name;
        names.push_back(take_name(taken, name, taken.contains(name) ? "-container" : ""));
        edit.units.push_back({names.back(), ""});
    }
    editing::ElementText const root = editing::outline_of(edit.xml);
    editing::TextEditor editor(edit.xml);
    for (editing::ElementText const& each : root.children)
        if (each.tag == "group" && each.value("name") == plan.group)
            editor.append(each, container_elements(plan, names, needed, address));
    edit.xml = with_same_reach(editor.result(), edit.xml);
}

// A volume's directory is called _data, and an anonymous volume has 64 digits as its name.
std::string stem_of_data(Plan const& plan, std::string const& path) {
    constexpr std::size_t longest_volume_name = 40;
    auto const volume = plan.volumes.find(path);
    if (volume == plan.volumes.end() || volume->second.empty()) return path;
    return volume->second.size() > longest_volume_name ? plan.group : volume->second;
}

// The servers that such a unit needs come before it in the plan.
Names units_before_address(Plan const& plan, Profiles const& profiles) {
    Names units;
    for (auto unit = plan.services.rbegin(); unit != plan.services.rend(); ++unit)
        if (units.contains(unit->name) || profile_of_unit(profiles, unit->name).precedes_address) {
            units.insert(unit->name);
            units.insert(unit->needs.begin(), unit->needs.end());
        }
    return units;
}

// The group's address is not there yet when such a unit is first checked.
std::optional<int> port_on_loopback(UnitFacts const& unit, Profile const& profile) {
    std::set<int> ports;
    for (auto const& [address, port] : unit.listeners)
        if ((port < 32768 || port > 60999) && (address.empty() || address == "0.0.0.0" || address == "127.0.0.1"))
            ports.insert(port);
    if (profile.port != 0 && (unit.listeners.empty() || ports.contains(profile.port))) return profile.port;
    return ports.empty() ? std::nullopt : std::optional(*ports.begin());
}

// Adds the unit's sockets, and returns the resources that the unit waits for.
Texts add_prerequisites_to(ApplicationEdit& edit, editing::Addition const& plain, UnitFacts const& unit, Texts const& first) {
    Texts needed = first;
    for (std::string const& socket : unit.sockets)
        if (!unit.bound_sockets.contains(socket)) needed.push_back(add_unit_to(edit, plain, socket, first));
    for (procedures::ProtectedUnit const& server : edit.units)
        if (std::ranges::count(unit.needs, server.unit) > 0) needed.push_back(server.resource);
    return needed;
}

void add_units_to(ApplicationEdit& edit, Plan const& plan, std::string const& address) {
    Spec const spec = spec_or_stop(edit.xml);
    Texts base, storage, services;
    for (ResourceSpec const& each : find_group(spec, plan.group)->resources) {
        bool const is_its_address = each.traits.floating_address && each.attributes.contains("address") &&
                                    each.attributes.at("address").starts_with(address.substr(0, address.find('/')) + "/");
        if (is_its_address || each.traits.replicated || each.type == "filesystem") base.push_back(each.name);
        if (each.traits.replicated || each.type == "filesystem") storage.push_back(each.name);
    }
    add_containers_to(edit, plan, address, base);
    Profiles const profiles = machine::load_profiles().profiles;
    Names const early = units_before_address(plan, profiles);
    editing::Addition plain;
    plain.group = plan.group;
    for (UnitFacts const& unit : plan.services) {
        Texts const needed = add_prerequisites_to(edit, plain, unit, early.contains(unit.name) ? storage : base);
        editing::Addition checked = plain;
        checked.listeners = unit.listeners;
        checked.has_processes = unit.has_processes;
        if (std::string const ports = fixed_udp_ports(unit); !ports.empty()) checked.attributes.emplace_back("udp-ports", ports);
        checked.profile = profile_of_unit(profiles, unit.name);
        if (early.contains(unit.name)) checked.port = port_on_loopback(unit, checked.profile);
        if (starts_warm(plan, *find_group(spec, plan.group), profiles)) checked.attributes.emplace_back("warm", "yes");
        services.push_back(add_unit_to(edit, checked, unit.name, needed));
        edit.xml = with_reloads(edit.xml, plan, checked.profile, services.back());
    }
    if (!early.empty()) edit.xml = with_servers_before_address(edit.xml, *find_group(spec_or_stop(edit.xml), plan.group), profiles);
    // A node that lacks a job's program must still serve. A restart of a service does not end the cron jobs.
    plain.attributes.emplace_back("affects-group", "no");
    for (std::string const& timer : plan.timers)
        add_unit_to(edit, plain, timer, services.empty() || is_cron_unit(timer) ? base : services);
}

}  // namespace

Result<std::string> with_address_and_files(std::string const& xml, Plan const& plan, editing::Addition const& address) try {
    std::string addressed =
        address.subject.empty() ? xml : value_or_stop(editing::with_addition(xml, spec_or_stop(xml), address)).xml;
    if (editing::AccountsAddition const all{.group = plan.group, .ids = plan.account_ids}; plan.adds_accounts)
        addressed = value_or_stop(editing::with_accounts(addressed, spec_or_stop(addressed), all)).xml;
    if (plan.files.empty()) return addressed;
    Names taken = names_in_use(spec_or_stop(addressed));
    Texts lines;
    for (FilesSpec files : plan.files) {
        // The plain name is left for the application's own directory.
        std::filesystem::path const path = files.path;
        bool const is_beside_others = matches_any({"/etc/default", "/etc/sysconfig", "/etc/pam.d"}, path.parent_path().string());
        files.name = take_name(
            taken, is_beside_others ? path.filename().string() + "-" + path.parent_path().stem().string() : files.path, "-files");
        lines.push_back(editing::files_element(files));
    }
    editing::ElementText const root = editing::outline_of(addressed);
    editing::TextEditor editor(addressed);
    for (editing::ElementText const& each : root.children)
        if (each.tag == "group" && each.value("name") == plan.group) editor.append(each, lines);
    spec_or_stop(editor.result());
    return editor.result();
} catch (procedures::Stop const& stop) {
    return Error{stop.message};
}

Result<ApplicationEdit> with_application(std::string const& xml, Plan const& plan, std::string const& address,
                                         std::string const& storage, Names const& marked) try {
    // Data and jobs are on one node only, so a group that gets them must stop its services before it moves.
    ApplicationEdit edit{.xml = plan.data.empty() && plan.timers.empty() ? xml : editing::without_warm_starts(xml, plan.group)};
    add_units_to(edit, plan, address);
    Names taken = names_in_use(spec_or_stop(edit.xml));
    taken.insert(marked.begin(), marked.end());
    for (std::string const& path : plan.data) {
        std::string const stem = plan.volumes.contains(path) ? stem_of_data(plan, path) : distinct_name_of(path, plan.data);
        edit.data[path] = take_name(taken, stem, "-data");
        editing::Attributes attributes{{"name", edit.data[path]}, {"path", path}, {"storage", storage}};
        if (plan.numbered.contains(path)) attributes.emplace_back("owners", "numbers");
        if (plan.mount_options.contains(path)) attributes.emplace_back("options", plan.mount_options.at(path));
        edit.xml = value_or_stop(editing::with_data(edit.xml, plan.group, attributes)).xml;
    }
    spec_or_stop(edit.xml);
    return edit;
} catch (procedures::Stop const& stop) {
    return Error{stop.message};
}

}  // namespace clusterd::tool::protect
