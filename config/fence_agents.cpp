// See fence_agents.hpp.
#include "config/fence_agents.hpp"

#include "clusterd/core/model/fence_kind.hpp"
#include "clusterd/core/model/protection.hpp"
#include "config/attributes.hpp"
#include "config/text/values.hpp"

#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/trim.hpp>

#include <algorithm>
#include <array>
#include <charconv>

namespace clusterd {
namespace {

std::string fence_agent_name(std::string const& agent) {
    return agent.substr(agent.rfind('/') + 1);
}

std::string fence_parameter(ResourceSpec const& device, std::string const& name) {
    return Attributes(device.attributes).text("param:" + name);
}

// How long the agent waits for one change of the power state. 0 if it uses the common default of 20 s.
Duration fence_power_timeout(ResourceSpec const& device) {
    static std::map<std::string, int> const slow_agents{
        {"fence_aliyun", 60},  {"fence_aws", 60},   {"fence_azure_arm", 150}, {"fence_gce", 60},       {"fence_ibm_powervs", 30},
        {"fence_ibm_vpc", 30}, {"fence_ibmz", 300}, {"fence_kubevirt", 40},   {"fence_openstack", 60}, {"fence_sbd", 30}};
    auto const known = slow_agents.find(fence_agent_name(device.attributes.at("agent")));
    int seconds = known == slow_agents.end() ? 0 : known->second;
    std::string const given = fence_parameter(device, "power_timeout");
    std::from_chars(given.data(), given.data() + given.size(), seconds);
    return std::chrono::seconds(std::clamp(seconds, 0, 1500));
}

void warn_about_action_parameters(ResourceSpec const& device, std::vector<std::string>& warnings) {
    for (auto const& [key, value] : device.attributes) {
        if (!key.starts_with("param")) continue;
        std::string const name = key.substr(key.find(':') + 1);
        if (boost::iequals(name, "action") || boost::iequals(name, "option") || boost::iequals(name, "operation"))
            warnings.push_back(
                "<param name=\"" + name +
                "\"> is ignored, because clusterd chooses the action of each call. Delete the parameter; to keep a fenced node "
                "powered off, write action=\"off\" on <fence> itself");
    }
}

void warn_about_storage_fence(ResourceSpec const& device, Spec const& spec, std::vector<std::string>& warnings) {
    std::string const agent = fence_agent_name(device.attributes.at("agent"));
    if (agent == "fence_scsi" && !device.attributes.contains("param:key") && !device.attributes.contains("param-file:key"))
        warnings.emplace_back(
            "fence_scsi has no reservation key, and cannot compute a key without Corosync. Add <param name=\"key\"> with a "
            "different hexadecimal number for each node");
    std::string const disks = "," + fence_parameter(device, "devices") + ",";
    auto const is_fenced = [&](std::string const& disk) { return disks.find("," + disk + ",") != std::string::npos; };
    if (spec.quorum_disk && is_fenced(*spec.quorum_disk))
        warnings.emplace_back(
            "the parameter \"devices\" includes the quorum disk. A fenced node could not write its vote to the quorum disk; list "
            "only the data disks");
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type == "ocf" && waits_for_fence(resource))
                warnings.push_back("this fence device cuts only storage access, so fencing does not stop " + resource.name +
                                   " on a node that hangs. That resource may then run on both nodes, though only one node can "
                                   "write to the storage");
            if (resource.type == "disk" && rests_on_reservation(group, resource) && is_fenced(resource.attributes.at("device")))
                warnings.push_back("this device and protection=\"reservation\" of " + resource.name +
                                   " would both reserve the same disk. Use either the fence device or the reservation");
        }
}

}  // namespace

bool is_storage_fence_agent(std::string const& agent) {
    constexpr std::array agents{"fence_scsi", "fence_mpath", "fence_brocade", "fence_cisco_mds", "fence_sanbox2"};
    return std::find(agents.begin(), agents.end(), fence_agent_name(agent)) != agents.end();
}

// The two exceptions wait for the reset, and could not switch the node on again.
bool fence_method_reports_early(std::string const& agent, std::string const& method) {
    std::string const name = fence_agent_name(agent);
    if (name == "fence_sbd" || name == "fence_rcd_serial") return false;
    return boost::iequals(boost::trim_copy_if(method, boost::is_any_of(" \t\r\"")), "cycle");
}

Duration default_fence_timeout(ResourceSpec const& device, Duration usual) {
    return usual + 2 * fence_power_timeout(device);
}

std::vector<std::string> fence_warnings(FenceSpec const& fence, Spec const& spec) {
    std::vector<std::string> warnings;
    warn_about_action_parameters(fence.device, warnings);
    if (!cuts_only_storage(fence.device) &&
        fence_method_reports_early(fence.device.attributes.at("agent"), fence_parameter(fence.device, "method")))
        warnings.emplace_back(
            "the method \"cycle\" reports success before the power is off, so clusterd switches the node off and verifies that "
            "instead. Set the parameter \"method\" to \"onoff\"");
    if (Duration const needed = fence_power_timeout(fence.device); fence.timeout < needed)
        warnings.push_back("timeout is " + format_duration(fence.timeout) + ", but the agent may wait " + format_duration(needed) +
                           " (the agent's parameter 'power_timeout') for the node to power off. Remove the attribute 'timeout', or "
                           "increase the timeout");
    if (cuts_only_storage(fence.device)) warn_about_storage_fence(fence.device, spec, warnings);
    return warnings;
}

}  // namespace clusterd
