// Whether this node's CUPS could serve a queue to the clients of the group.
#include "config/attributes.hpp"
#include "config/resource_types/shares.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_parts.hpp"
#include "resources/common/server_settings.hpp"
#include "resources/shares/print_queue.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>

namespace clusterd {
namespace {

bool cups_list_covers(std::vector<std::string> const& list, std::string const& wanted) {
    return std::any_of(list.begin(), list.end(), [&](std::string const& entry) { return entry == "*" || entry == wanted; });
}

// cupsd accepts requests for an address, its own host name and names in .local. For other names it needs an alias.
void check_cups_names(CupsSettings const& settings, std::string const& file, InspectionRequest const& request, Inspection& found) {
    for (std::string name : request.dns_names) {
        name = smb_folded(name.ends_with('.') ? name.substr(0, name.size() - 1) : name);
        if (!cups_list_covers(settings.names, name) && !name.ends_with(".local"))
            found.lacks.push_back(
                {.message = fmt::format("CUPS would respond \"400 Bad Request\" to clients that use the name {}", name),
                 .next = fmt::format("add \"ServerAlias {}\" to {}, then run: systemctl restart cups", name, file)});
    }
    if (request.dns_names.empty() && settings.names.empty())
        found.remarks.push_back(
            {.message = "CUPS has no ServerAlias, so CUPS responds \"400 Bad Request\" to clients that use a DNS name for the "
                        "group's address",
             .next = fmt::format("if clients use a DNS name, add \"ServerAlias NAME\" to {} on both nodes", file)});
}

void check_cups_access(std::string const& file, InspectionRequest const& request, Inspection& found) {
    auto const text = read_inspected_file(file);
    if (!text) return;
    CupsSettings const settings = read_cups_settings(*text);
    for (std::string const& address : request.addresses)
        if (!cups_list_covers(settings.listen_hosts, address))
            found.lacks.push_back(
                {.message = "CUPS would not listen on " + address,
                 .next = fmt::format("replace \"Listen localhost:631\" with \"Port 631\" in {}, then restart cups", file)});
    if (settings.denies_remote_clients)
        found.lacks.push_back({.message = "CUPS does not allow access from other machines",
                               .next = fmt::format("add \"Allow @LOCAL\" to <Location /> in {}, then restart cups", file)});
    check_cups_names(settings, file, request, found);
}

}  // namespace

void inspect_print_server(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found) {
    Attributes const attributes(resource.attributes);
    for (char const* program : {"lpadmin", "lpstat", "cupsenable", "cupsaccept"})
        if (find_program(program).empty())
            return found.lacks.push_back(
                {.message = std::string(program) + " isn't installed", .next = "install the package cups", .definite = true});
    std::string const socket = attributes.text("cups-socket", usual_cups_socket);
    if (!request.provided && !cups_is_listening(socket))
        found.lacks.push_back({.message = "CUPS is not running: nothing listens on " + socket,
                               .next = "systemctl enable --now cups",
                               .definite = true});
    if (std::string const ppd = attributes.text("ppd");
        !ppd.empty() && !comes_with_group(ppd, request) && access(ppd.c_str(), R_OK) != 0)
        found.lacks.push_back({.message = ppd + " cannot be read", .next = "let a <files> element copy the file"});
    // A cupsd with another socket has its configuration in an unknown place.
    std::string const file = path_for_tests_or("CLUSTERD_CUPSD_CONF", socket == usual_cups_socket ? "/etc/cups/cupsd.conf" : "");
    if (attributes.yes("shared", true) && !comes_with_group(file, request) &&
        !(request.addresses.empty() && request.dns_names.empty()))
        check_cups_access(file, request, found);
}

}  // namespace clusterd
