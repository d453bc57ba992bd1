#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/protect/command/commands.hpp"
#include "clusterd/features/protect/command/server_first.hpp"
#include "clusterd/features/protect/command/survey.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "config/resource_types/printing.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <memory>

namespace clusterd::tool {
namespace {

struct PrinterOptions {
    std::string name, device, model, ppd, info, location;
    applications::ProtectOptions server;
};

// Root's own client.conf could name another server.
os::ProgramResult run_cups_client(procedures::Texts command) {
    command.insert(command.begin(), {"env", "LC_ALL=C", "CUPS_SERVER=/run/cups/cups.sock", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"});
    return os::run_program(std::move(command), {.timeout = std::chrono::minutes(2)});
}

void check_printer_options(PrinterOptions const& requested) {
    if (!is_queue_name(requested.name))
        throw Stop{exit_usage, "a printer's name has at most 127 characters, without spaces, /, #, quotes or commas"};
    if (!is_device_uri(requested.device))
        throw Stop{exit_usage,
                   "--device needs a URI, such as ipp://10.0.0.20/ipp/print or socket://10.0.0.20:9100. 'lpinfo -v' lists some"};
    if (!requested.ppd.empty() && ::access(requested.ppd.c_str(), R_OK) != 0)
        throw Stop{exit_usage, fmt::format("--ppd {}: {}", requested.ppd, errno_text())};
}

// Only a printer that speaks IPP can describe itself.
std::string model_of(PrinterOptions const& requested) {
    if (!requested.model.empty() || !requested.ppd.empty()) return requested.model;
    bool const speaks_ipp = requested.device.starts_with("ipp") ||
                            (requested.device.starts_with("dnssd:") && requested.device.find("._ipp") != std::string::npos);
    return speaks_ipp ? "everywhere" : "raw";
}

// lpadmin would change a queue of that name without a word.
bool has_queue_already(PrinterOptions const& requested) {
    os::ProgramResult const found = run_cups_client({"lpstat", "-v", requested.name});
    if (found.code != 0) return false;
    if (trim(found.out).ends_with(" " + requested.device)) return true;
    throw data_refusal(
        fmt::format("CUPS already has a queue {0}, with another device. Change it with lpadmin, or delete it with 'lpadmin -x {0}'",
                    requested.name));
}

// CUPS asks the printer in the background, and lpadmin succeeds even if the printer is off.
std::string obstacle_to_driver(DaemonPair& pair, std::string const& queue) {
    return pair.obstacle_to([&] {
        pair.await(std::chrono::seconds(15), [&] {
            os::ProgramResult const listed = run_cups_client({"lpoptions", "-p", queue, "-l"});
            return listed.code == 0 && !listed.out.empty() ? "" : "the printer has not described itself";
        });
    });
}

void create_queue(DaemonPair& pair, PrinterOptions const& requested) {
    std::string const model = model_of(requested);
    procedures::Texts command{"lpadmin",        "-p", requested.name,           "-E", "-v",
                              requested.device, "-o", "printer-is-shared=true", "-o", "printer-error-policy=retry-job"};
    for (auto const& [option, value] : {std::pair("-m", model), std::pair("-P", requested.ppd), std::pair("-D", requested.info),
                                        std::pair("-L", requested.location)})
        if (!value.empty()) command.insert(command.end(), {option, value});
    os::ProgramResult const result = run_cups_client(command);
    std::string obstacle;
    if (result.code != 0)
        obstacle = trim(result.err).empty() ? result.failure : std::string(split_lines(trim(result.err, " .\n")).back());
    else if (model == "everywhere")
        obstacle = obstacle_to_driver(pair, requested.name);
    if (obstacle.empty()) return static_cast<void>(run_cups_client({"sync", "--file-system", "/etc/cups"}));
    run_cups_client({"lpadmin", "-x", requested.name});
    throw Stop{exit_failed,
               fmt::format("CUPS is protected, but has not created the queue: {}. {}, and repeat the command", obstacle,
                           model == "everywhere" ? "Switch the printer on, or give --model or --ppd"
                                                 : "Check the device with 'lpinfo -v' and the model with 'lpinfo -m'")};
}

std::string where_to_print(Spec const& spec, std::string const& group, PrinterOptions const& requested) {
    procedures::Texts const addresses = protect::virtual_addresses(spec, group);
    if (addresses.empty()) return fmt::format("The group {} has no address for clients. See 'clusterctl add address'.", group);
    std::string const given = requested.server.address.substr(0, requested.server.address.find('/'));
    std::string const& host = std::ranges::count(addresses, given) > 0 ? given : addresses.front();
    return fmt::format("Clients print to ipp://{}/printers/{}.", host.find(':') == std::string::npos ? host : "[" + host + "]",
                       requested.name);
}

int add_printer(Options const& options, PrinterOptions requested) {
    check_printer_options(requested);
    if (!protect::can_protect_here(options))
        throw data_refusal("this command needs root on a node that has systemd, and apt or dnf");
    {
        DaemonPair const pair(options, true);
        Spec const spec = parsed_configuration(pair.nodes[0]->configuration()).spec;
        if (GroupSpec const* const group = protect::group_of_application(spec, {"cups.service"})) {
            procedures::Texts const addresses = protect::virtual_addresses(spec, group->name);
            std::string const given = requested.server.address.substr(0, requested.server.address.find('/'));
            if ((!requested.server.group.empty() && requested.server.group != group->name) ||
                (!given.empty() && std::ranges::count(addresses, given) == 0))
                throw data_refusal(
                    fmt::format("CUPS and all its queues are in the group {0}. Leave out --group and --address, or first run "
                                "'clusterctl add address ADDRESS --group {0}'",
                                group->name));
            protect::require_group_here(pair, group->name);
        }
    }
    bool const exists = has_queue_already(requested);
    if (::access("/var/spool/cups", F_OK) == 0) requested.server.with = {"/var/spool/cups"};
    protect::NewDirectories directories;
    protect::ProtectedServer const server = protect::protect_server_for(
        options, {.units = {"cups.service"}, .package = "cups", .requested = requested.server}, directories);
    DaemonPair pair(options, true);
    if (requested.server.dry_run) {
        if (!exists) pair.say(fmt::format("The queue {} will be created for {}.", requested.name, requested.device));
        return pair.finish_dry_run({});
    }
    std::string const advice = where_to_print(parsed_configuration(pair.nodes[0]->configuration()).spec, server.group, requested);
    if (exists) return pair.finish(fmt::format("CUPS already has the queue {}. {}", requested.name, advice));
    protect::require_group_here(pair, server.group);
    create_queue(pair, requested);
    if (requested.model.empty() && model_of(requested) == "raw")
        pair.say("The queue sends jobs unchanged, so clients need the printer's driver. --model or --ppd would give CUPS one.");
    return pair.finish(fmt::format("The queue {} moves with the group {}. {}", requested.name, server.group, advice));
}

}  // namespace

void add_printer_addition(Syntax const& add, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<PrinterOptions>();
    Syntax const verb = add.add_subcommand("printer", "Add a print queue. CUPS is protected first, with its queues and jobs");
    verb.add_option("NAME", requested->name, "The queue's name, such as laser").required();
    verb.add_option("--device", requested->device, "The printer, such as ipp://10.0.0.20/ipp/print").required().type_name("URI");
    auto const model = verb.add_option("--model", requested->model,
                                       "everywhere, raw, or a driver of 'lpinfo -m' (default: everywhere for IPP, else raw)")
                           .type_name("NAME");
    verb.add_option("--ppd", requested->ppd, "A PPD file instead of a model").type_name("FILE").excludes(model);
    verb.add_option("--info", requested->info, "The description that clients see").type_name("TEXT");
    verb.add_option("--location", requested->location, "The printer's location").type_name("TEXT");
    applications::ProtectOptions& server = requested->server;
    verb.add_option("--address", server.address, "The virtual IP address that clients use. It is added unless it exists")
        .type_name("ADDRESS");
    verb.add_option("--group", server.group, "The group. It is created unless it exists").type_name("NAME");
    verb.add_option("--storage", server.storage, "Where the queues and jobs go: mirror, copy, or a filesystem of the group")
        .type_name("STORAGE");
    verb.add_flag("--yes", server.yes, "Accept the plan that protects CUPS");
    verb.add_flag("--dry-run", server.dry_run, "Show the plan, but change nothing");
    verb.callback([&options, &chosen, requested] { chosen = [&options, requested] { return add_printer(options, *requested); }; });
}

}  // namespace clusterd::tool
