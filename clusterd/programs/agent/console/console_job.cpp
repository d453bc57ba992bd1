#include "clusterd/programs/agent/console/console_job.hpp"

#include "agents/text.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "config/parse.hpp"

#include <set>
#include <stdexcept>

namespace clusterd::console_job {
namespace {

// The second list adds the instances of templates, such as postgresql@15-main.service.
std::vector<std::string> installed_units() {
    std::set<std::string> units;
    for (auto const& [list, filter] : {std::pair("list-unit-files", "--all"), std::pair("list-units", "--state=loaded")}) {
        auto const output =
            output_of({"systemctl", list, filter, "--type=service,timer,socket", "--plain", "--no-legend", "--full"});
        if (!output && units.empty()) throw std::runtime_error(output.error());
        if (!output) continue;
        for (std::string_view const line : split_lines(*output)) {
            std::string_view const unit = line.substr(0, line.find(' '));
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
    for (GroupSpec const& group : parsed.spec->groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.name == request.resource) return {.logs = logs_of(resource)};
    throw std::runtime_error("there is no resource '" + request.resource.value_or("") + "'");
}

}  // namespace

Result<std::string> output_of(std::vector<std::string> const& argv) {
    auto result = os::run_child({.argv = argv, .environment = os::environment_with({"LC_ALL=C.UTF-8"})},
                                {.timeout = std::chrono::minutes(1), .max_output = 16U << 20U});
    if (!result) return Error{argv.front() + " cannot be run: " + result.error()};
    if (result->success()) return std::move(result->output);
    return Error{result->output.empty() ? argv.front() + " failed or did not finish" : one_line(trim(result->output))};
}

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
