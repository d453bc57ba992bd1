#include "clusterd/programs/agent/console/console_job.hpp"

#include "agents/text.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "config/parse.hpp"

#include <set>
#include <stdexcept>

namespace clusterd::console_job {
namespace {

// The second list adds the instances of templates, such as postgresql@15-main.service.
std::vector<std::string> installed_units() {
    std::set<std::string> units;
    for (auto const& [list, filter] : {std::pair("list-unit-files", "--all"), std::pair("list-units", "--state=loaded")}) {
        auto const listed = systemctl::list({list, filter, "--type=service,timer,socket"}, console_tool.timeout);
        if (!listed && units.empty()) throw std::runtime_error(listed.error());
        if (!listed) continue;
        for (systemctl::ListedUnit const& each : *listed) {
            std::string_view const unit = each.name;
            bool const is_own = unit.starts_with("systemd-") || unit.starts_with("clusterd");
            bool const is_template = unit.find("@.") != std::string_view::npos;
            if (!is_own && !is_template && unit.find('.') != std::string_view::npos) units.emplace(unit);
        }
    }
    return {units.begin(), units.end()};
}

ConsoleReply perform(std::string const& verb, ConsoleRequest const& request) {
    if (verb == "units") return {.units = installed_units()};
    if (verb == "enable")
        return enable_console(request.setup.value_or(ConsoleSetup()), request.state_directory.value_or("/var/lib/clusterd"));
    if (verb == "disable") return disable_console();
    if (verb == "log" && !request.resource) return {.logs = {log_of_unit("clusterd.service")}};
    ParseResult const parsed = parse_config(request.xml.value_or(""), "the active configuration", Standing::counts);
    if (!parsed.spec) throw std::runtime_error("cluster-agent cannot read the active configuration");
    if (verb == "services") return {.services = running_services(*parsed.spec)};
    for (GroupSpec const& group : parsed.spec->groups) {
        if (verb == "served" && group.name == request.resource) return describe_served(group);
        for (ResourceSpec const& resource : group.resources)
            if (verb == "log" && resource.name == request.resource) return {.logs = logs_of(resource)};
    }
    throw std::runtime_error("there is no resource '" + request.resource.value_or("") + "'");
}

}  // namespace

void run(JobChannel& channel) {
    std::string const line = channel.receive();
    auto const request = parse_console_request(line.substr(line.find(' ') + 1));
    try {
        channel.send(request ? console_json(perform(line.substr(0, line.find(' ')), *request)) : request.error());
    } catch (std::runtime_error const& error) {
        channel.send(one_line(error.what(), 1000));
    }
}

}  // namespace clusterd::console_job
