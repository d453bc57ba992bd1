#include "clusterd/features/protect/machine/neighbours.hpp"

#include "clusterd/features/protect/machine/database_choice.hpp"
#include "clusterd/features/protect/machine/homes.hpp"
#include "clusterd/features/protect/machine/mail_agent.hpp"
#include "clusterd/features/protect/machine/mentions.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/plan.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/machine/survey.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/database_type.hpp"
#include "config/text/values.hpp"

#include <algorithm>

namespace clusterd::applications {
namespace {

constexpr std::uint32_t nobody_user_id = 65534;

// Any program of the machine may send mail or look up a name.
bool serves_the_machine(std::string const& unit) {
    return matches_any(
        {"postfix*", "exim*", "sendmail*", "opensmtpd*", "unbound*", "named.*", "dnsmasq*", "winbind*", "*node?exporter*"}, unit);
}

// A client that connects to a virtual address finds its server on either node.
machine::SocketTables without_virtual_connections(machine::SocketTables tables, Spec const& spec) {
    for (GroupSpec const& group : spec.groups)
        for (std::string const& address : machine::floating_addresses(group))
            std::erase_if(tables.tcp, [&address](net::SocketEntry const& each) {
                return each.peer_port != 0 && address.starts_with(format_address(each.peer) + "/");
            });
    return tables;
}

// A mail server reads a list manager's tables only when mail arrives, so just its settings show the connection.
std::string data_in_settings_of(Profile const& profile, Facts const& facts) {
    for (std::string const& pattern : profile.configuration)
        for (std::string const& top : machine::paths_matching(pattern)) {
            Names files =
                files_in_tree(top, {}, [](std::string const& file, struct stat const&) { return !machine::is_dormant(file); });
            files.insert(top);
            for (std::string const& file : files)
                for (std::string const& named : paths_in(machine::text_of_file(file)))
                    for (auto const& [path, found] : facts.paths)
                        if (lies_within(named, path) && lies_within(path, "/var/lib") && found.clue >= Clue::used &&
                            std::ranges::find_first_of(found.users, facts.users) != found.users.end() &&
                            treatment_of(path, found) == Treatment::data)
                            return path;
        }
    return {};
}

Texts packages_with(Names const& files) {
    Names packages;
    for (auto const& [path, package] : machine::package_manager().owners(files).value_or(std::map<std::string, std::string>()))
        packages.insert(package);
    return {packages.begin(), packages.end()};
}

}  // namespace

Neighbours::Neighbours(MachineInventory const& inventory, Spec const& spec, Names const& units, ServiceDescription const& own,
                       FoundPaths const& paths)
    : inventory_(inventory),
      spec_(spec),
      units_(units),
      own_(own),
      paths_(paths),
      sockets_(without_virtual_connections(inventory.sockets, spec)),
      used_(sockets_.servers_of(inventory.services, own, paths.mentioned(), paths.mentioned_ports())) {
    std::erase_if(used_, [this](std::string const& server) {
        return is_passed_over(server) && !sockets_.servers_of(inventory_.services, own_, {}, {}).contains(server);
    });
}

bool Neighbours::is_other(std::string const& unit) const {
    return unit.ends_with(".service") && !units_.contains(unit) && !is_shared_server(unit) &&
           !inventory_.services.at(unit).processes.empty();
}

bool Neighbours::has_client_of(std::string const& server, ServiceDescription const& client) const {
    return std::ranges::any_of(inventory_.profiles, [&](Profile const& profile) {
        return matches_any(profile.units, server) && std::ranges::any_of(client.programs, [&](std::string const& path) {
                   return matches_any(profile.clients, file_name_of(path));
               });
    });
}

// PHP loads all its drivers, and an application's defaults may name a server that its own settings replace.
bool Neighbours::is_passed_over(std::string const& server) const {
    return database_type_of(server) == "mariadb" && has_chosen_sqlite(paths_);
}

bool Neighbours::has_library_for(std::string const& server) const {
    return has_client_of(server, own_) && !is_passed_over(server);
}

bool Neighbours::has_other_client(std::string const& server) const {
    return std::ranges::any_of(inventory_.services, [&](auto const& other) {
        return other.first != server && is_other(other.first) && !is_monitor(other.first) &&
               sockets_.servers_of(inventory_.services, other.second, {}, {}).contains(server);
    });
}

// By their names in the inventory, each with the name for a person.
std::map<std::string, std::string> Neighbours::moving_servers(Names const& named, ProtectOptions const& requested) const {
    std::map<std::string, std::string> servers;
    for (std::string const& unit : units_) servers[unit] = unit;
    for (auto const& [unit, service] : inventory_.services)
        if (is_other(unit) && !database_type_of(unit).empty() && group_of_unit(spec_, unit) == nullptr &&
            std::ranges::count(requested.without, unit) == 0 && (named.contains(unit) || uses(unit) || has_library_for(unit)))
            servers[unit] = unit;
    for (GroupSpec const& group : spec_.groups)
        for (ResourceSpec const& each : group.resources)
            if (group.name == requested.group && each.traits.replicated) servers[machine::process_unit(each.name)] = each.name;
    return servers;
}

std::vector<ClientFacts> Neighbours::clients(Names const& named, ProtectOptions const& requested) const {
    std::vector<ClientFacts> clients;
    auto const servers = moving_servers(named, requested);
    for (auto const& [unit, service] : inventory_.services) {
        if (!is_other(unit) || !database_type_of(unit).empty()) continue;
        GroupSpec const* const group = group_of_unit(spec_, unit);
        if (group != nullptr && group->name == requested.group) continue;
        UnitMentions const& mentions = mentions_of_unit(inventory_, unit);
        Names const used = sockets_.servers_of(inventory_.services, service, mentions.paths, mentions.ports);
        for (auto const& [server, name] : servers) {
            bool const has_library = !serves_the_machine(unit) && has_client_of(server, service);
            if (!used.contains(server) && !has_library) continue;
            clients.push_back({unit, (used.contains(server) ? "it uses " : "it has loaded the client library of ") + name,
                               group == nullptr ? "" : group->name, is_monitor(unit)});
            break;
        }
    }
    return clients;
}

std::vector<ServerFacts> Neighbours::servers(Names const& named) const {
    std::vector<ServerFacts> servers;
    for (auto const& [unit, service] : inventory_.services) {
        if (!is_other(unit)) continue;
        ServerFacts server{.unit = unit, .database = database_type_of(unit)};
        server.is_used = named.contains(unit) || uses(unit) || has_library_for(unit);
        server.is_unrelated =
            !server.is_used && !units_.empty() && (!paths_.mentions_database(server.database) || is_passed_over(unit));
        bool const is_machines = serves_the_machine(unit) && group_of_unit(spec_, unit) == nullptr;
        if (server.database.empty() && (!server.is_used || is_machines)) continue;
        if (GroupSpec const* const group = group_of_unit(spec_, unit)) server.group = group->name;
        Names files = service.programs;
        files.insert(properties_of(unit)["FragmentPath"]);
        server.packages = packages_with(files);
        servers.push_back(std::move(server));
    }
    // A replicated server is a process of the cluster, and has no unit.
    for (GroupSpec const& group : spec_.groups)
        for (ResourceSpec const& each : group.resources)
            if (each.traits.replicated)
                servers.push_back({each.type + ".service", each.type,
                                   uses(machine::process_unit(each.name)) || has_library_for(each.type + ".service"), group.name});
    return servers;
}

std::string Neighbours::delivery_of(std::string const& unit, Facts const& facts, Names const& packages) const {
    return inventory_.mail && inventory_.mail->unit == unit ? delivery_to(*inventory_.mail, facts, packages, inventory_) : "";
}

// Another instance of a template is another application, unless the two share their data.
std::string Neighbours::kinship_of(std::string const& unit, Facts const& facts, Names const& packages) const {
    ServiceDescription const& service = inventory_.services.at(unit);
    if (uses(unit) && !serves_the_machine(unit) && !has_other_client(unit)) return "the application uses it";
    for (auto const& [path, found] : facts.paths)
        if (found.clue >= Clue::used && treatment_of(path, found) == Treatment::data && !path.starts_with("/var/lib/misc") &&
            !file_written_in(service, path).empty())
            return "it writes in " + path;
    for (std::string const& program : service.programs)
        if (auto const* const tree = tree_around(facts, program);
            tree != nullptr && treatment_of(tree->first, tree->second) == Treatment::data)
            return "it runs from " + tree->first;
    if (std::string const path = data_in_settings_of(profile_of_unit(inventory_.profiles, unit), facts); !path.empty())
        return "its configuration names " + path;
    if (std::string reason = delivery_of(unit, facts, packages); !reason.empty()) return reason;
    if (unit.find('@') != std::string::npos) return {};
    auto properties = properties_of(unit);
    if (properties["UnitFileState"] == "disabled") return {};
    std::string const package = package_of(properties[properties["SourcePath"].empty() ? "FragmentPath" : "SourcePath"]);
    if (packages.contains(package)) return "it comes from the package " + package;
    bool const has_own_account = std::ranges::all_of(service.users, [&facts](std::uint32_t user) {
        return facts.users.contains(user) && user != machine::system_names().web_server_id && user != nobody_user_id &&
               (user < 1000 || user > 60000);
    });
    return package.empty() && has_own_account ? "it has the application's account" : "";
}

std::map<std::string, std::string> Neighbours::companions(Facts const& facts, Names const& packages,
                                                          std::vector<ClientFacts> const& clients) const {
    std::map<std::string, std::string> found;
    for (auto const& [unit, service] : inventory_.services) {
        if (!is_other(unit) || !database_type_of(unit).empty() || group_of_unit(spec_, unit) != nullptr) continue;
        std::string reason = kinship_of(unit, facts, packages);
        if (auto const client = std::ranges::find(clients, unit, &ClientFacts::unit);
            reason.empty() && client != clients.end() && !client->is_monitor)
            reason = client->reason;
        if (reason.empty()) continue;
        // A timer's job runs only now and then.
        auto properties = properties_of(unit);
        if (properties["ActiveState"] == "active" && properties["Transient"] != "yes" &&
            properties["TriggeredBy"].find(".timer") == std::string::npos)
            found[unit] = std::move(reason);
    }
    return found;
}

std::string Neighbours::writer_in(std::string const& directory) const {
    for (auto const& [unit, service] : inventory_.services)
        if (is_other(unit) && !file_written_in(service, directory).empty() &&
            properties_of(unit)["TriggeredBy"].find(".timer") == std::string::npos)
            return unit;
    return {};
}

bool Neighbours::shares_account(std::uint32_t user) const {
    return user == nobody_user_id || std::ranges::any_of(inventory_.services, [&](auto const& other) {
               auto const& [unit, service] = other;
               return !units_.contains(unit) && unit != machine::system_names().cron_unit && service.users.contains(user) &&
                      (((unit.starts_with("user@") || unit.empty()) && is_person(user)) || group_of_unit(spec_, unit) != nullptr ||
                       (!unit.empty() && !machine::listeners_of(service.processes).empty()));
           });
}

}  // namespace clusterd::applications
