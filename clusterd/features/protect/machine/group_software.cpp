#include "clusterd/features/protect/machine/group_software.hpp"

#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/attributes.hpp"
#include "config/credential_files.hpp"
#include "config/edit/dependencies.hpp"
#include "config/text/words.hpp"
#include "config/types.hpp"

#include <unistd.h>
#include <algorithm>

namespace clusterd::applications {
namespace {

// A driver runs these only for a moment, so no process shows them.
Texts tools_of_driver(ResourceSpec const& resource) {
    auto const given = [&](char const* name) { return Attributes(resource.attributes).text(name); };
    std::string agent = given("agent");
    std::ranges::replace(agent, ':', '/');
    std::map<std::string, Texts> tools{{"container", {given("engine")}},
                                       {"filesystem", {"fsck." + given("type"), "mount." + given("type")}},
                                       {"luks", {"cryptsetup"}},
                                       {"lvm", {"lvm"}},
                                       {"mariadb", {"mariadb-backup"}},
                                       {"mirror", {"drbdadm"}},
                                       {"network-name", {"nsupdate", given("gss-keytab").empty() ? "" : "kinit"}},
                                       {"ocf", {"/usr/lib/ocf/resource.d/" + agent}},
                                       {"print-queue", {"lpadmin"}},
                                       {"vm", {"virsh"}},
                                       {"zfs", {"zpool"}}};
    return std::move(tools[resource.type]);
}

void add_program_of_command(std::string const& command, NamedSoftware& named) {
    if (auto const words = split_words(command); words && !words->empty()) named.programs.insert(words->front());
}

void add_programs_of_commands(TypeInfo const& type, AttributeMap::Map const& given, NamedSoftware& named) {
    for (Attribute const& attribute : type.attributes)
        if (attribute.kind == AttributeKind::command && !type.is_guest)
            add_program_of_command(Attributes(given).text(std::string(attribute.name)), named);
}

void add_software_of_resource(ResourceSpec const& resource, NamedSoftware& named) {
    if (descriptor_of(resource).names_unit) named.units.insert(Attributes(resource.attributes).text("unit"));
    for (std::string const& program : tools_of_driver(resource)) named.programs.insert(program);
    add_programs_of_commands(descriptor_of(resource), resource.attributes, named);
    for (HealthSpec const& check : resource.health) add_programs_of_commands(descriptor_of(check), check.attributes, named);
}

bool is_possible_on(auto const& possible, std::optional<NodeIndex> node) {
    return node ? possible[at(*node)] : possible[0] && possible[1];
}

std::vector<GroupSpec const*> groups_of_node(Spec const& spec, std::optional<NodeIndex> node, GroupSpec const* only) {
    std::vector<GroupSpec const*> groups;
    for (GroupSpec const& group : spec.groups)
        if (is_possible_on(group.possible, node) && (only == nullptr || only->name == group.name)) groups.push_back(&group);
    return groups;
}

class SoftwareSearch {
public:
    explicit SoftwareSearch(MachineInventory const& inventory) : inventory_(inventory) {}

    void add_program(std::string const& name) {
        if (std::string const path = machine::program_path(name); path.starts_with('/') && ::access(path.c_str(), F_OK) == 0)
            files.insert(path);
    }

    // systemd prints a command as "{ path=/usr/sbin/nginx ; argv[]=... }".
    void add_unit(std::string const& unit) {
        constexpr std::string_view start = "{ path=";
        auto found = systemctl::properties(unit, "FragmentPath,SourcePath,ExecStart");
        if (!found) return;
        add_program((*found)[(*found)["SourcePath"].empty() ? "FragmentPath" : "SourcePath"]);
        if (std::string const& command = (*found)["ExecStart"]; command.starts_with(start))
            add_program(command.substr(start.size(), command.find(" ;") - start.size()));
    }

    // The server of a share, a queue or a guest need not be a resource.
    void add_servers_of(ResourceSpec const& resource) {
        for (std::string const& unit :
             resource.type == "vm" ? descriptor_of(resource).server_units : editing::server_units_of(resource))
            add_unit(unit);
    }

    // The package with the program lacks the server's account and directories, which come with its unit.
    void add_database(ResourceSpec const& resource) {
        Attributes const given(resource.attributes);
        std::string const name = resource.type == "postgres" ? "postgresql@" : resource.type;
        if (std::string const program = given.text("program"); resource.type == "redis" && !program.empty())
            add_unit(file_name_of(program) + ".service");
        for (char const* const suffix : {".service", "-server.service"}) add_program("/usr/lib/systemd/system/" + name + suffix);
        Names programs;
        if (auto const server = inventory_.services.find(machine::process_unit(resource.name)); server != inventory_.services.end())
            std::ranges::copy_if(server->second.programs, std::inserter(programs, programs.end()), [](std::string const& path) {
                return zone_of(path) == Zone::software && !layouts::is_library_directory(path.substr(0, path.rfind('/')));
            });
        if (!given.text("cluster").empty())
            programs.insert(layouts::DebianCluster::named(given.text("cluster")).programs() + "/postgres");
        for (std::string const& program : programs) add_program(program);
    }

    Names files;

private:
    MachineInventory const& inventory_;
};

}  // namespace

NamedSoftware named_software(Spec const& spec, std::optional<NodeIndex> node, GroupSpec const* only) {
    NamedSoftware named;
    if (only == nullptr) {
        named.programs.insert("nft");
        for (FenceSpec const& fence : spec.fences) named.programs.insert(Attributes(fence.device.attributes).text("agent"));
    }
    for (GroupSpec const* const group : groups_of_node(spec, node, only)) {
        for (HookSpec const& hook : group->hooks) add_program_of_command(hook.command, named);
        for (GroupCheckSpec const& check : group->checks)
            add_programs_of_commands(descriptor_of(check.health), check.health.attributes, named);
        for (ResourceSpec const& resource : group->resources)
            if (is_possible_on(resource.possible, node)) add_software_of_resource(resource, named);
    }
    std::erase_if(named.programs,
                  [&spec](std::string const& program) { return program.empty() || is_on_cluster_mount(spec, program); });
    return named;
}

Names software_files(MachineInventory const& inventory, Spec const& spec, std::optional<NodeIndex> node, GroupSpec const* only) {
    NamedSoftware const named = named_software(spec, node, only);
    SoftwareSearch search(inventory);
    for (std::string const& program : named.programs) search.add_program(program);
    for (std::string const& unit : named.units) search.add_unit(unit);
    for (GroupSpec const* const group : groups_of_node(spec, node, only))
        for (ResourceSpec const& resource : group->resources)
            if (is_possible_on(resource.possible, node))
                resource.traits.replicated ? search.add_database(resource) : search.add_servers_of(resource);
    std::erase_if(search.files, [&spec](std::string const& path) { return is_on_cluster_mount(spec, path); });
    return std::move(search.files);
}

Names packages_of_group(MachineInventory const& inventory, Spec const& spec, GroupSpec const& group) {
    Names packages;
    for (auto const& [path, package] : machine::package_manager()
                                           .owners(software_files(inventory, spec, std::nullopt, &group))
                                           .value_or(std::map<std::string, std::string>()))
        if (!package.starts_with("clusterd")) packages.insert(package);
    return packages;
}

}  // namespace clusterd::applications
