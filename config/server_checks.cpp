#include "config/server_checks.hpp"

#include "config/attributes.hpp"
#include "config/safeguards.hpp"
#include "config/text/words.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// The type of the resources that need this server, or nothing.
std::string_view served_by(ResourceSpec const& service) {
    std::string const unit = service.type == "service" ? Attributes(service.attributes).text("unit") : "";
    if (unit == "cups.service") return "print-queue";
    return unit == "smbd.service" || unit == "smb.service" ? "file-share" : "";
}

// Without an address, the check asks wherever the server listens. A list of jobs needs the scheduler's answer, unlike -r.
HealthSpec usual_server_check(ResourceSpec const& served, ResourceSpec const& service) {
    HealthSpec check{.type = "smb",
                     .attributes = {{"address", ""}, {"port", "445"}},
                     .every = std::chrono::seconds(5),
                     .timeout = std::chrono::seconds(3),
                     .start_period = service.online_timeout,
                     .start_period_adapts = true};
    if (served.type == "print-queue") {
        check.type = "command";
        check.attributes = {
            {"command", join_words({"/usr/bin/lpstat", "-h", served.attributes.at("cups-socket"), "-u", "clusterd"})},
            {"refusals", "Forbidden Unauthorized"}};
    }
    check.attributes["patience"] = usual_patience;
    return check;
}

void check_server(GroupSpec& group, ResourceSpec& service) {
    // Another kind of check may pass while the server hangs.
    char const* const request = served_by(service) == "print-queue" ? "http" : "smb";
    bool const sees_hangs = service.health.empty() || std::ranges::count(service.health, request, &HealthSpec::type) > 0;
    for (ResourceSpec& each : group.resources) {
        if (each.type != served_by(service) || Attributes(each.attributes).text("protocol") == "nfs") continue;
        if (service.health.empty()) service.health.push_back(usual_server_check(each, service));
        if (sees_hangs) each.attributes["server-checked"] = "yes";
    }
}

}  // namespace

void add_server_checks(Spec& spec) {
    for (GroupSpec& group : spec.groups)
        for (ResourceSpec& service : group.resources)
            if (!served_by(service).empty()) check_server(group, service);
}

}  // namespace clusterd
