#include "clusterd/features/standby/job/trial/trial_plan.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "config/attributes.hpp"
#include "config/profiles/layouts.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/resource_types/data.hpp"
#include "config/text/interfaces.hpp"
#include "config/text/words.hpp"
#include "config/types.hpp"

#include <sys/stat.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::trial {
namespace {

std::vector<std::string> command_words(std::string_view command) {
    auto words = split_words(command);
    return words ? std::move(*words) : std::vector<std::string>();
}

bool only_root_can_write(std::filesystem::path const& tree) {
    auto const is_roots = [](std::filesystem::path const& path) {
        struct stat status{};
        return ::stat(path.c_str(), &status) == 0 && status.st_uid == 0 && (status.st_mode & 022) == 0;
    };
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator it(tree, error), end; !error && it != end; it.increment(error))
        if (!is_roots(it->path())) return false;
    return is_roots(tree);
}

std::vector<std::string> test_of_database(std::string const& unit) {
    std::string const name = std::filesystem::path(unit).stem();
    if (name == "mariadb") return {"sh", "-c", "mariadbd --help --verbose --user=mysql >/dev/null"};
    auto const cluster = layouts::DebianCluster::of_unit(name);
    if (!cluster) return {};
    // To print one setting, the server has to read them all.
    return {cluster->programs() + "/postgres", "-C", "port", "-D", cluster->configuration()};
}

std::vector<std::string> test_of_unit(std::string const& unit, Profile const& profile) {
    return profile.tests.empty() ? test_of_database(unit) : command_words(machine::installed_test(profile).command);
}

std::vector<std::string> test_of_command(std::string const& command, Profile const& profile) {
    auto const test = std::ranges::find_if(profile.tests, [](ProfileTest const& each) { return !each.option.empty(); });
    std::vector<std::string> words = command_words(command);
    if (test == profile.tests.end() || words.empty()) return {};
    words.insert(words.begin() + 1, test->option);
    return words;
}

Candidate candidate_for(GroupSpec const& group, ResourceSpec const& resource, std::string const& node) {
    Attributes const given(resource.attributes);
    Candidate candidate{
        .resource = resource, .needs = with_dependencies(group, resource.name), .profile = machine::resource_profile(resource)};
    candidate.test = descriptor_of(resource).names_unit ? test_of_unit(given.text("unit"), candidate.profile)
                                                        : test_of_command(given.text("command"), candidate.profile);
    candidate.is_only_tested = !candidate.test.empty() && candidate.profile.tests.empty();
    for (FilesSpec const& files : group.files)
        if (files.reload == resource.name && !files.validate.empty() && only_root_can_write(files.path))
            candidate.test = command_words(files.validate);
    for (ResourceSpec const& other : group.resources) {
        if (&other == &resource || other.traits.leads_clients_here || other.type == "dummy") candidate.needs.erase(other.name);
        if (other.traits.floating_address)
            candidate.resource.attributes["group-addresses"] +=
                without_prefix_lengths(addresses_on(other.attributes.at("address"), node)) + " ";
    }
    // These look at the machine or its neighbours, not at the service.
    std::erase_if(candidate.resource.health, [](HealthSpec const& check) {
        return descriptor_of(check).checks_the_node || descriptor_of(check).names_unit || check.type == "ping" ||
               check.type == "arp";
    });
    return candidate;
}

// A node that takes over from a lost peer has the addresses of all groups.
void add_to_sandbox(SandboxPlan& sandbox, ResourceSpec const& resource, std::string const& node) {
    Attributes const given(resource.attributes);
    if (resource.traits.floating_address)
        sandbox.addresses.push_back({addresses_on(given.text("address"), node), interface_on(given.text("interface"), node)});
    if (descriptor_of(resource).mounts) sandbox.shared_mounts.push_back(given.text("mount"));
    if (given.text("agent").ends_with(":Filesystem") && given.text("param:directory").starts_with('/'))
        sandbox.shared_mounts.push_back(given.text("param:directory"));
    if (resource.type == "zfs")
        if (auto const mounts = os::read_mount_table())
            for (os::MountEntry const& mount : *mounts)
                if (lies_within(mount.source, given.text("pool"))) sandbox.shared_mounts.push_back(mount.mount_point);
}

}  // namespace

TrialPlan plan_trial(Spec const& spec, GroupSpec const& group, TrialOrder const& order, bool with_copies) {
    TrialPlan plan{.group = group.name};
    for (GroupSpec const& each : spec.groups)
        for (ResourceSpec const& resource : each.resources) add_to_sandbox(plan.sandbox, resource, order.node);
    for (ResourceSpec const& resource : group.resources) {
        if (descriptor_of(resource).mounts) plan.storage.insert(resource.name);
        if (is_data(resource)) {
            bool const has_copy = with_copies && resource.traits.copied;
            plan.sandbox.copies.push_back({data_path_of(resource), has_copy ? resource.attributes.at("device") : ""});
            if (has_copy) plan.copies[resource.name] = data_path_of(resource);
        }
        if (std::ranges::find(order.resources, resource.name) == order.resources.end()) continue;
        plan.candidates.push_back(candidate_for(group, resource, order.node));
        if (descriptor_of(resource).names_unit) plan.sandbox.with_systemd = true;
    }
    std::ranges::stable_sort(plan.candidates, {}, [](Candidate const& candidate) { return candidate.needs.size(); });
    return plan;
}

}  // namespace clusterd::trial
