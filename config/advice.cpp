// See advice.hpp.
#include "config/advice.hpp"

#include "config/depends.hpp"
#include "config/fence_agents.hpp"
#include "config/problems.hpp"
#include "config/words.hpp"

#include <algorithm>
#include <set>

namespace clusterd {
namespace {

Problem advice_for(ResourceSpec const& resource, std::string const& text) {
    std::string const tag = resource.type == "fence-device" ? "fence" : resource.type;
    return {resource.line, true, "<" + tag + " name=" + quoted(resource.name) + ">: " + text};
}

bool provides_storage(ResourceSpec const& resource) {
    if (resource.type == "ocf") return resource.attributes.at("agent").ends_with(":Filesystem");
    return resource.type == "filesystem" || resource.type == "disk" || resource.type == "mirror";
}

bool may_use_storage(ResourceSpec const& resource) {
    std::string const& type = resource.type;
    return type == "process" || type == "service" || type == "script" || type == "ocf" || type == "file-share" ||
           type == "filesystem";
}

// A group with only storage and addresses needs no order, and neither do filesystems that are mounted side by side.
void advise_on_unused_storage(GroupSpec const& group, std::vector<Problem>& advice) {
    std::set<std::string> needed;
    for (ResourceSpec const& resource : group.resources)
        for (std::string const& name : names_in(resource.depends)) needed.insert(name);
    for (ResourceSpec const& storage : group.resources) {
        if (!provides_storage(storage) || needed.contains(storage.name)) continue;
        bool const block_device = storage.type == "disk" || storage.type == "mirror";
        auto const user = std::find_if(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& other) {
            return may_use_storage(other) && (block_device || !provides_storage(other)) && !needed.contains(other.name);
        });
        if (user == group.resources.end()) continue;
        advice.push_back(advice_for(storage, "nothing depends on " + storage.name + ", so " + quoted(user->name) +
                                                 " may start before it is online. The order of resources in a group has no effect; "
                                                 "add depends=" +
                                                 quoted(storage.name) + " to those that use it, or order=\"listed\" to the group"));
    }
}

// Plugins are named check_* or live in a plugin directory. They may be wrapped in sudo, timeout or an interpreter. A script that
// says `exit 2` follows their convention as well.
bool looks_like_a_plugin(std::string const& command) {
    for (std::string_view const sign : {"/nagios/", "/nagios-plugins/", "/monitoring-plugins/", "/icinga", "exit 2"})
        if (command.find(sign) != std::string::npos) return true;
    auto const words = split_words(command);
    return words && std::any_of(words->begin(), words->end(), [](std::string const& word) {
               // keepalived's track scripts are often called check_NAME.sh, and report a failure with exit status 1.
               bool const track_script = word.ends_with(".sh") || word.find("keepalived") != std::string::npos;
               return word.substr(word.rfind('/') + 1).starts_with("check_") && !track_script;
           });
}

void advise_on_checks(ResourceSpec const& resource, std::vector<Problem>& advice) {
    for (HealthSpec const& check : resource.health) {
        if (check.type == "tcp" && check.attributes.at("port") == "3306")
            advice.push_back(
                advice_for(resource,
                           "<health type=\"tcp\"> on port 3306 disconnects without logging in. MariaDB and MySQL count "
                           "that as an error, and block the node's address after max_connect_errors (100) of them. Use "
                           "<health type=\"mariadb\">"));
        if (check.type != "exec" || looks_like_a_plugin(check.attributes.at("command"))) continue;
        advice.push_back(
            advice_for(resource,
                       "the command of <health type=\"exec\"> does not look like a monitoring plugin. Its exit status 1 "
                       "only means degraded, which restarts and moves nothing; only 2 means failed. Use <health "
                       "type=\"command\"> if every status other than 0 is a failure"));
    }
}

}  // namespace

std::vector<Problem> advice_on(Spec const& spec) {
    std::vector<Problem> advice;
    for (FenceSpec const& fence : spec.fences)
        for (std::string const& warning : fence_warnings(fence, spec)) advice.push_back(advice_for(fence.device, warning));
    for (GroupSpec const& group : spec.groups) {
        advise_on_unused_storage(group, advice);
        for (ResourceSpec const& resource : group.resources) {
            advise_on_checks(resource, advice);
            if (resource.type != "ocf") continue;
            if (auto const warning = ocf_outlives_permit(group, resource)) advice.push_back(advice_for(resource, *warning));
        }
    }
    return advice;
}

}  // namespace clusterd
