#include "clusterd/programs/clusterctl/commands/editing_verbs.hpp"

#include "clusterd/features/data/command/commands.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/command/disks/disk_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/databases/command/adoption.hpp"
#include "clusterd/features/databases/command/adoption_survey.hpp"
#include "clusterd/features/databases/command/hand_back.hpp"
#include "clusterd/features/protect/command/addition_command.hpp"
#include "clusterd/features/protect/command/commands.hpp"
#include "clusterd/features/protect/command/hand_back.hpp"
#include "clusterd/features/protect/command/offer.hpp"
#include "clusterd/features/protect/command/share_addition.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "clusterd/features/setup/command/answers.hpp"
#include "clusterd/platform/databases/redis_configuration.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/programs/clusterctl/commands/apply_precautions.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/edit/edits.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <ifaddrs.h>
#include <netinet/in.h>
#include <unistd.h>
#include <bit>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>

namespace clusterd::tool {
namespace {

using editing::Addition;

struct EditRequest {
    Addition addition;
    std::map<std::string, std::string> options;  // The options that have the name of an attribute.
    std::vector<std::string> settings;           // NAME=VALUE
    std::string depends;
    std::string port;
    bool read_only = false;
    bool no_files = false;
    bool no_protect = false;
    std::string primary, root_password_file;
    std::string removed;
    bool hand_back = false;
    bool keep_dependents = false;
    bool with_dependents = false;
    bool dry_run = false;
    ApplyChoices choices;
    ShareChoices share;
};

std::array<std::uint8_t, 16> address_bytes(sockaddr const* address) {
    std::array<std::uint8_t, 16> bytes{};
    if (address->sa_family == AF_INET)
        std::memcpy(bytes.data(), &reinterpret_cast<sockaddr_in const*>(address)->sin_addr, 4);
    else
        std::memcpy(bytes.data(), &reinterpret_cast<sockaddr_in6 const*>(address)->sin6_addr, 16);
    return bytes;
}

}  // namespace

std::vector<IpPrefix> subnets_of_this_machine() {
    std::vector<IpPrefix> subnets;
    ifaddrs* first = nullptr;
    if (getifaddrs(&first) != 0) return subnets;
    std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> const list(first, freeifaddrs);
    for (ifaddrs const* each = first; each != nullptr; each = each->ifa_next) {
        int const family = each->ifa_addr != nullptr && each->ifa_netmask != nullptr ? each->ifa_addr->sa_family : AF_UNSPEC;
        if (family != AF_INET && family != AF_INET6) continue;
        IpPrefix subnet{{family == AF_INET6, address_bytes(each->ifa_addr)}, 0};
        for (std::uint8_t const byte : address_bytes(each->ifa_netmask)) subnet.length += std::popcount(byte);
        subnets.push_back(subnet);
    }
    return subnets;
}

namespace {

void print_edit(editing::Edit const& edit) {
    if (edit.added.empty()) return;
    std::puts("New lines in the configuration:\n");
    for (std::string const& line : edit.added) {
        std::size_t const depth = line.find_first_not_of('\t');
        std::printf("  %s%s\n", std::string(2 * depth, ' ').c_str(), printable(line.substr(depth)).c_str());
    }
    std::puts("");
    std::fflush(stdout);
}

int show_dry_run(Options const& options, std::string const& original, Configuration const& active, CheckedFile const& file,
                 JsonObject json) {
    Preflight const preflight = ask_both_nodes(options, {original, active.spec}, {file.xml, file.spec, file.disables_units});
    if (options.json) {
        print_json(json.add_all(with_preflight(change_json(active, file), preflight)));
    } else {
        std::printf("Changes that this command would make to cluster %s:\n\n%s", active.spec.cluster.c_str(),
                    change_text(active, file, node_answers(preflight), stdout_paint()).c_str());
        show_preflight(options, preflight);
    }
    return exit_done;
}

int edit_configuration(Options const& options, EditRequest const& request, EditFunction const& change,
                       AdditionCommand* adding = nullptr) {
    std::string const original = Daemon(options.socket).get("/v1/config");
    ParseResult active = parse_config(original, "the active configuration", Standing::counts);
    if (!active.spec)
        throw Stop{exit_failed,
                   "this clusterctl cannot read the active configuration. Check that clusterctl and clusterd have "
                   "the same version"};
    auto const edit = change(original, *active.spec);
    if (!edit) throw Stop{exit_refused, "refused: " + edit.error()};
    // Applying the same text would confirm a configuration that is waiting for `clusterctl confirm`.
    if (edit->xml == original && !(request.dry_run && options.json)) {
        std::string const& fact = edit->notes.at(0);
        std::puts((options.json ? outcome_json("", "done", fact) : printable(fact) + " Nothing to do.").c_str());
        return exit_done;
    }
    if (!options.json) print_edit(*edit);
    for (std::string const& note : edit->notes) print_or_report_note(note);
    // All that this machine's checks could say about a new service is that its unit is enabled.
    bool const disables_unit = adding != nullptr && adding->disables_unit();
    CheckedFile file =
        checked_text(edit->xml, "the new configuration", disables_unit ? MachineChecks::skipped : MachineChecks::included);
    file.disables_units = disables_unit;
    if (request.dry_run) {
        JsonObject json{{"xml", file.xml}};
        if (adding != nullptr) json.add("steps", JsonValue::encoded(steps_json(adding->procedure(file.spec))));
        return show_dry_run(options, original, {std::move(*active.spec), std::move(active.telling)}, file, std::move(json));
    }
    if (adding != nullptr) return adding->apply(original, std::move(file));
    return apply_edit(options, original, std::move(file), request.choices);
}

// Takes the data directory and the port from the configuration of this machine's Redis, unless the command gives them.
void complete_from_installed_redis(Addition& addition) {
    std::map<std::string, std::string> given(addition.attributes.begin(), addition.attributes.end());
    std::vector<RedisConfiguration> candidates;
    if (!given.contains("config"))
        candidates = installed_redis_configurations();
    else if (auto named = read_redis_configuration(given["config"]))
        candidates.push_back(std::move(*named));
    for (RedisConfiguration const& own : candidates) {
        std::string const data = own.value("dir");
        std::string const port = own.value("port", "6379");
        if (!data.starts_with('/') || (given.contains("data") && given["data"] != data)) continue;
        if (given.contains("port") && given["port"] != port) continue;
        if (!given.contains("data")) addition.attributes.emplace_back("data", data);
        if (!given.contains("port") && port != "6379" && port != "0") addition.attributes.emplace_back("port", port);
        if (!own.path.starts_with("/etc/valkey/")) return;
        if (!given.contains("program")) addition.attributes.emplace_back("program", "valkey-server");
        if (!given.contains("user")) addition.attributes.emplace_back("user", "valkey");
        return;
    }
}

std::optional<int> port_to_add(std::string const& text) {
    if (text.empty()) return std::nullopt;
    auto const port = setup::parse_service_port(text);
    if (!port) throw Stop{exit_usage, "--port needs a number from 1 to 65535, or 'none'"};
    return *port;
}

Profile profile_to_add(Addition const& addition) {
    if (addition.kind != Addition::Kind::service) return {};
    auto const profiles = machine::installed_profiles();
    if (!profiles) throw Stop{exit_failed, profiles.error()};
    return profile_of_unit(*profiles, editing::unit_name(addition.subject));
}

Addition requested_addition(EditRequest const& request) {
    Addition addition = request.addition;
    for (auto const& [name, value] : request.options)
        if (!value.empty()) addition.attributes.emplace_back(name, value);
    addition.port = port_to_add(request.port);
    addition.profile = profile_to_add(addition);
    if (request.read_only) addition.attributes.emplace_back("read-only", "yes");
    for (std::string const& setting : request.settings) {
        std::size_t const equals = setting.find('=');
        if (equals == std::string::npos) throw Stop{exit_usage, "--set needs ATTRIBUTE=VALUE, such as --set stop-signal=TERM"};
        addition.attributes.emplace_back(setting.substr(0, equals), setting.substr(equals + 1));
    }
    return addition;
}

int add_resource(Options const& options, EditRequest request) {
    Addition addition = requested_addition(request);
    if (!options.socket.starts_with("https://")) {
        addition.local_subnets = subnets_of_this_machine();
        if (addition.kind == Addition::Kind::database) {
            AdoptionOptions const desired = adoption_options(addition.subject, request.primary, request.root_password_file);
            AdoptionOrder order{addition, desired, request.choices, !request.no_files, request.dry_run};
            if (auto const code = adopt_database(options, order)) return *code;
            addition = std::move(order.addition);
            if (addition.subject == "redis") complete_from_installed_redis(addition);
        }
    }
    protect::NewDirectories directories;
    if (auto const code =
            prepare_share(options, addition, request.share, request.choices, !request.no_files, request.dry_run, directories))
        return *code;
    if (addition.kind == Addition::Kind::service) {
        // `protect` has none of these options.
        bool const may_offer = addition.attributes.empty() && addition.name.empty() && !addition.depends && !addition.port &&
                               addition.health_url.empty() && addition.interface.empty() && !request.no_files &&
                               !request.no_protect && request.choices.confirm.empty() && !request.choices.revision;
        if (auto const code = protect::offer_for_addition(options, addition, request.choices, may_offer, request.dry_run))
            return *code;
    }
    if (std::string const type = database_type_of(addition.subject); addition.kind == Addition::Kind::service && !type.empty())
        fmt::print(stderr,
                   "clusterctl: note: a service's data is not replicated. Unless it is on a shared or mirrored disk, use "
                   "'clusterctl add database {}' or 'clusterctl add data'.\n",
                   addition.subject.starts_with("mysql") ? "mysql" : type);
    if (addition.kind == Addition::Kind::address)
        return edit_configuration(options, request,
                                  [&](std::string const& xml, Spec const& spec) { return with_addition(xml, spec, addition); });
    AdditionCommand adding(options, request.choices, request.dry_run, directories);
    auto const change = [&](std::string const& xml, Spec const& spec) {
        if (addition.kind == Addition::Kind::database) add_regular_comparison(options, xml, spec, addition);
        return adding.edit(xml, spec, addition, !request.no_files);
    };
    return edit_configuration(options, request, change, &adding);
}

int remove_name(Options const& options, EditRequest const& request) {
    auto dependents = request.keep_dependents ? editing::Dependents::keep : editing::Dependents::refuse;
    if (request.with_dependents) dependents = editing::Dependents::remove;
    if (request.hand_back) {
        for (auto* const hand_back : {protect::hand_back_application, hand_back_data})
            if (auto const code = hand_back(options, request.removed, dependents, request.choices, request.dry_run)) return *code;
        return hand_back_database(options, request.removed, dependents, request.choices, request.dry_run);
    }
    // An unfinished hand-back would later take this removal for its own.
    if (!request.dry_run && ::access(procedures::journal_directory("/var/lib/clusterd").c_str(), R_OK) == 0) {
        DaemonPair pair(options, true);
        if (auto const failure = pair.attempt([&pair] { settle_addition(pair, false); })) pair.warn(failure->message);
    }
    return edit_configuration(options, request, [&](std::string const& xml, Spec const& spec) {
        Result<editing::Edit> edit = editing::with_removal(xml, request.removed, dependents);
        if (edit) warn_of_released_databases(spec, *edit);
        if (edit) note_abandoned_data(spec, *edit);
        return edit;
    });
}

void add_apply_options(Syntax const& verb, EditRequest& request) {
    verb.add_flag("--yes", request.choices.yes,
                  "Do not ask for confirmation. There is never a prompt if standard input is not a terminal");
    auto const dry_run = verb.add_flag("--dry-run", request.dry_run, "Show the changes without making them");
    verb.add_option("--confirm", request.choices.confirm, "Roll the change back after DURATION unless you run `clusterctl confirm`")
        .type_name("DURATION");
    verb.add_option("--revision", request.choices.revision, "Make the change only if revision N is still active")
        .type_name("N")
        .excludes(dry_run);
}

// Returns the option --depends.
Argument add_resource_options(Syntax const& verb, EditRequest& request, Addition::Kind kind) {
    Addition& addition = request.addition;
    if (kind != Addition::Kind::address)
        verb.add_option("--address", addition.address, "The virtual IP address that clients use. It is added unless it exists")
            .type_name("ADDRESS");
    if (kind != Addition::Kind::address)
        verb.add_flag("--no-files", request.no_files, "Do not copy or change the server's configuration files");
    verb.add_option("--interface", addition.interface, "The address's interface (default: the interface in the same subnet)")
        .type_name("NAME");
    verb.add_option("--group", addition.group, "The group. It is created unless it exists").type_name("NAME");
    verb.add_option("--name", addition.name, "The name of the new resource").type_name("NAME");
    verb.add_option("--set", request.settings, "Any other attribute of the resource (see `show type`); can be repeated")
        .type_name("ATTRIBUTE=VALUE");
    add_apply_options(verb, request);
    return verb
        .add_option("--depends", request.depends,
                    "The resources that must start first, instead of the proposed ones; '' means none")
        .type_name("NAMES");
}

void add_share_options(Syntax const& share, EditRequest& request) {
    share.add_option("PATH", request.addition.subject, "The directory to share").required();
    share.add_option("--protocol", request.options["protocol"], "smb or nfs").required().type_name("NAME");
    share
        .add_option("--clients", request.options["clients"],
                    "NFS, required: the networks and hosts that may mount the export, or '*' for all")
        .type_name("LIST");
    share
        .add_option("--writers", request.share.writers,
                    "A Unix group that gets the directory if it is new. SMB then admits only the group's members")
        .type_name("NAME");
    share.add_flag("--no-protect", request.share.no_protect,
                   "Leave the server running on both nodes, even if its state and the files stay behind");
    share.add_flag("--read-only", request.read_only, "Clients can only read");
    share
        .add_option("--storage", request.share.storage,
                    "Where the server's state and the directory go: mirror, copy, or a filesystem of the group (default: the "
                    "group's storage, or else a mirror)")
        .type_name("STORAGE");
    share.add_flag("--no-sync", request.share.no_sync,
                   "SMB: acknowledge saves before they are on disk, so that a failover can lose them");
}

void add_removal(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const request = std::make_shared<EditRequest>();
    Syntax const verb =
        app.add_subcommand("remove", "Stop a group or a resource, and remove it from the configuration. No data is deleted");
    verb.add_option("GROUP|RESOURCE", request->removed, "The name of the group or resource").required();
    auto const keep = verb.add_flag("--keep-dependents", request->keep_dependents,
                                    "Keep the resources that depend on it, without that dependency");
    verb.add_flag("--with-dependents", request->with_dependents, "Also remove the resources that cannot run without it")
        .excludes(keep);
    verb.add_flag("--hand-back", request->hand_back,
                  "Keep the application running: leave its units and databases to systemd, and its data in ordinary directories");
    add_apply_options(verb, *request);
    verb.callback([&options, &chosen, request] { chosen = [&options, request] { return remove_name(options, *request); }; });
}

}  // namespace

int apply_change(Options const& options, bool dry_run, ApplyChoices const& choices, EditFunction const& change) {
    EditRequest request;
    request.dry_run = dry_run;
    request.choices = choices;
    return edit_configuration(options, request, change);
}

void add_editing(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const request = std::make_shared<EditRequest>();
    Syntax const add =
        app.add_subcommand("add", "Add a service, an address, a share, a printer, a database, data, a filesystem or a mirror");
    add.require_subcommand();
    auto const command = [&](char const* name, Addition::Kind kind, char const* help) {
        Syntax const verb = add.add_subcommand(name, help);
        Argument const depends = add_resource_options(verb, *request, kind);
        verb.callback([&options, &chosen, request, kind, depends] {
            request->addition.kind = kind;
            if (depends.given()) request->addition.depends = request->depends;
            chosen = [&options, request] { return add_resource(options, *request); };
        });
        return verb;
    };
    std::string& subject = request->addition.subject;

    Syntax const service = command("service", Addition::Kind::service, "Add a systemd unit");
    service.add_option("UNIT", subject, "The unit, such as nginx").required();
    auto const url =
        service.add_option("--health-url", request->addition.health_url, "Check the service's health by requesting this URL")
            .type_name("URL");
    service
        .add_option("--port", request->port,
                    "The TCP port for the health check, or 'none' (default: the running service's lowest port)")
        .type_name("PORT")
        .excludes(url);
    service.add_flag("--no-protect", request->no_protect,
                     "Add only the unit, even if its state stays behind or the other node lacks it");

    Syntax const address = command("address", Addition::Kind::address, "Add a virtual IP address");
    address.add_option("ADDRESS", subject, "The address, such as 10.0.0.100 or 10.0.0.100/24").required();

    Syntax const share = command("share", Addition::Kind::share, "Add a Samba share or an NFS export");
    add_share_options(share, *request);

    Syntax const database =
        command("database", Addition::Kind::database, "Adopt a database server, and replicate it to the other node");
    database.add_option("SERVER", subject, "postgres, mariadb or redis, or the unit of one of several servers").required();
    database.add_option("--primary", request->primary, "If both nodes have data: the node whose data is used").type_name("NODE");
    database
        .add_option("--root-password-file", request->root_password_file,
                    "MariaDB: a file with the password of root, if root needs one")
        .type_name("FILE");
    database
        .add_option("--password-file", request->options["password-file"],
                    "The file with the password for replication, on either node (default: a new one)")
        .type_name("FILE");
    database.add_option("--data", request->options["data"], "The data directory on each node").type_name("PATH");
    database.add_option("--cluster", request->options["cluster"], "PostgreSQL: a cluster of Debian or Ubuntu, such as 15/main")
        .type_name("NAME");
    database.add_option("--port", request->options["port"], "The server's port").type_name("PORT");

    add_data_addition(add, options, chosen);
    add_printer_addition(add, options, chosen);
    add_filesystem_addition(add, options, chosen);
    add_accounts_addition(add, options, chosen);
    add_mirror_creation(add, options, chosen);
    add_removal(app, options, chosen);
}

}  // namespace clusterd::tool
