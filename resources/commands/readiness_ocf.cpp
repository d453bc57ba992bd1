// Probes an OCF agent on the standby. Most agents validate their parameters and programs before they look for the service.
#include "clusterd/platform/os/secret_file.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/ocf_metadata.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_parts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

// Empty if this exit code does not mean that a start would fail.
std::string_view ocf_probe_problem(int exit_code) {
    switch (exit_code) {
        case 2:
            return "the resource's parameters are invalid for this node (2)";
        case 4:
            return "permissions are insufficient (4)";
        case 5:
            return "required software is not installed (5)";
        case 6:
            return "the resource's configuration is invalid (6)";
        default:
            return {};
    }
}

// The environment in which the driver probes (ocf.cpp).
Result<std::vector<std::string>> ocf_probe_environment(ResourceSpec const& resource, std::string const& root,
                                                       std::string const& provider, std::string const& type) {
    std::vector<std::string> environment{"OCF_ROOT=" + root,
                                         "OCF_RA_VERSION_MAJOR=1",
                                         "OCF_RA_VERSION_MINOR=1",
                                         "OCF_RESOURCE_INSTANCE=" + resource.name,
                                         "OCF_RESOURCE_PROVIDER=" + provider,
                                         "OCF_RESOURCE_TYPE=" + type,
                                         "HA_RSCTMP=/run/resource-agents",
                                         "HA_LOGFACILITY=none",
                                         "OCF_RESKEY_CRM_meta_timeout=5000",
                                         "OCF_RESKEY_CRM_meta_interval=0"};
    for (auto const& [name, value] : resource.attributes) {
        std::string const variable = "OCF_RESKEY_" + name.substr(name.find(':') + 1) + "=";
        if (name.starts_with("param:")) environment.push_back(variable + value);
        if (!name.starts_with("param-file:")) continue;
        auto const secret = read_secret_file(value);
        if (!secret) return Error{secret.error()};
        environment.push_back(variable + secret->substr(0, secret->find_first_of("\r\n")));
    }
    return environment;
}

// The agent may complain about a file that is missing only because the other node has the filesystem.
bool ocf_needs_group_files(ResourceSpec const& resource, InspectionRequest const& request, std::string const& output) {
    auto const names_a_mount = [&](std::string const& text) {
        return std::any_of(request.elsewhere.begin(), request.elsewhere.end(),
                           [&](std::string const& mount) { return text.find(mount) != std::string::npos; });
    };
    return names_a_mount(output) || std::any_of(resource.attributes.begin(), resource.attributes.end(),
                                                [&](auto const& attribute) { return names_a_mount(attribute.second); });
}

}  // namespace

void inspect_ocf_agent(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found) {
    std::string agent = Attributes(resource.attributes).text("agent");
    if (agent.starts_with("ocf:")) agent.erase(0, 4);
    std::size_t const colon = agent.find(':');
    if (colon == std::string::npos) return;
    std::string const root = path_for_tests_or("CLUSTERD_OCF_ROOT", "/usr/lib/ocf");
    std::string const provider = agent.substr(0, colon);
    std::string const type = agent.substr(colon + 1);
    std::string const path = fmt::format("{}/resource.d/{}/{}", root, provider, type);
    if (access(path.c_str(), X_OK) != 0)
        return found.lacks.push_back({.message = path + (access(path.c_str(), F_OK) == 0 ? " isn't executable" : " does not exist"),
                                      .next = "install the package resource-agents as on the other node",
                                      .definite = true});
    if (ocf_is_promotable(resource)) return;  // The agent runs on the standby anyway, and its probe would change its score.
    auto const environment = ocf_probe_environment(resource, root, provider, type);
    if (!environment) {
        auto& list = ocf_needs_group_files(resource, request, environment.error()) ? found.remarks : found.lacks;
        return list.push_back(
            {.message = environment.error(), .next = "the file must exist on both nodes, be owned by root and have mode 0600"});
    }
    InspectionOutput const probe = run_for_inspection({path, "monitor"}, *environment);
    std::string_view const problem = ocf_probe_problem(probe.exit_code);
    if (problem.empty()) return;
    std::string const what =
        fmt::format("the agent {} reports that {}{}{}", agent, problem, probe.output.empty() ? "" : ": ", probe.last_line());
    if (ocf_needs_group_files(resource, request, probe.output))
        found.remarks.push_back(
            {.message = what,
             .next = "the only cause may be that the group's filesystem is mounted on the other node. Run 'clusterctl "
                     "drill' to test a start on this node"});
    else
        found.lacks.push_back({.message = what, .next = "install and configure the resource's software as on the other node"});
}

}  // namespace clusterd
