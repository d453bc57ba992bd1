#include "clusterd/features/protect/machine/containers/containers.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/containers/census.hpp"
#include "clusterd/features/protect/machine/containers/inspection.hpp"
#include "clusterd/features/protect/machine/containers/surroundings.hpp"
#include "clusterd/platform/machine/container_engine.hpp"
#include "clusterd/platform/machine/service/connections.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/container_cgroups.hpp"
#include "config/attributes.hpp"
#include "config/edit/edits.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace clusterd::applications {
namespace {

[[noreturn]] void refuse_container(Container const& container, std::string const& why) {
    throw procedures::Stop{procedures::exit_refused,
                           fmt::format("refused: the container {} cannot be protected: {}", container.name(), why)};
}

std::string engine_answer(Container const& container, Texts arguments) {
    return procedures::value_or_stop(machine::ask_engine(container.engine(), std::move(arguments)));
}

// The name that the container was created from may now stand for a newer image.
std::string image_reference(Container const& container) {
    for (std::string const& name : {container.image_name, container.image_name + ":latest"})
        if (std::ranges::count(container.definition.image_names, name) > 0) return container.image_name;
    return container.definition.image;
}

void add_engine_objects(Container& container) {
    auto const add = [&container](Result<procedures::EngineObject> object) {
        if (!object) refuse_container(container, object.error());
        container.definition.objects.push_back(std::move(*object));
    };
    for (std::string const& network : container.networks)
        add(network_in(engine_answer(container, {"network", "inspect", network})));
    for (ContainerMount const& mount : container.mounts) {
        if (!mount.volume.empty()) add(volume_in(engine_answer(container, {"volume", "inspect", mount.volume})));
        if (std::error_code error; mount.volume.empty() && std::filesystem::is_directory(mount.source, error))
            container.definition.directories.push_back(mount.source);
    }
}

// A pod that shares nothing, such as podman-compose's, only groups its containers.
void require_plain_container(Container const& container, Spec const& spec) {
    if (!container.obstacle.empty()) refuse_container(container, container.obstacle);
    if (!container.label("com.docker.swarm.task.id").empty())
        refuse_container(container, "Docker Swarm runs it. Run it with Compose");
    if (!container.pod.empty() &&
        !trim(engine_answer(container, {"pod", "inspect", "--format={{.InfraContainerID}}", container.pod})).empty())
        refuse_container(container, "it is part of a pod. Run the pod's containers on a podman network instead");
    auto const cgroups = os::container_cgroups();
    if (!cgroups.contains(container.id) && container.engine() == "docker")
        refuse_container(container, "clusterd finds no cgroup (version 2) by which it could kill it. Boot with cgroup v2");
    if (cgroups.contains(container.id) && !cgroups.at(container.id).ends_with(".scope"))
        refuse_container(container, fmt::format("systemd does not manage its cgroup, so nothing could keep it from starting on the "
                                                "standby. Remove the setting 'cgroupfs' from {}, and create the container again",
                                                container.engine() == "docker" ? "/etc/docker/daemon.json" : "containers.conf"));
    Texts const own = machine::own_addresses();
    for (std::string const& address : container.published_addresses) {
        bool const is_virtual = std::ranges::any_of(spec.groups, [&address](GroupSpec const& group) {
            return std::ranges::any_of(group.resources, [&address](ResourceSpec const& each) {
                return each.traits.floating_address && Attributes(each.attributes).text("address").starts_with(address + "/");
            });
        });
        if (!is_virtual && std::ranges::count(own, address) > 0)
            refuse_container(container, fmt::format("it publishes a port on {}, which only this node has. Publish the port without "
                                                    "an address",
                                                    address));
    }
}

Texts processes_of_container(Container const& container) {
    auto const cgroups = os::container_cgroups();
    Texts processes{std::to_string(container.process)};
    if (auto const own = cgroups.find(container.id); own != cgroups.end())
        for (char const* const below : {"", "/container"})
            std::ranges::copy(machine::processes_in_cgroup_directory(own->second + below), std::back_inserter(processes));
    return processes;
}

class ContainerObserver {
public:
    ContainerObserver(ContainerCensus const& census, Spec const& spec, std::string group)
        : census_(census), spec_(spec), group_(std::move(group)) {}

    Facts run() {
        for (Container const& container : census_.all())
            if (census_.is_chosen(container)) observe(container);
        for (Container const& other : census_.all())
            if (!census_.is_chosen(other)) observe_outsider(other);
        for (std::string const& unit : census_.unclear_units())
            facts_.doubts.emplace_back(unit + ":containers",
                                       "the unit may start containers, but none was found, so none is protected");
        return std::move(facts_);
    }

private:
    ResourceSpec const* managed_as(Container const& container) const {
        std::string const unit = census_.starter_of(container) == nullptr ? "" : census_.starter_of(container)->unit;
        if (group_of_unit(spec_, unit) != nullptr)
            refuse_container(container, fmt::format("its unit {} is a <service>, whose containers the cluster cannot end. Remove "
                                                    "that resource, start the unit, and repeat the command",
                                                    unit));
        for (GroupSpec const& group : spec_.groups)
            if (ResourceSpec const* const resource = resource_of_container(group, container)) {
                if (group.name != group_) refuse_container(container, "it is already in the group " + group.name);
                return resource;
            }
        return nullptr;
    }

    void observe(Container container) {
        ResourceSpec const* const resource = managed_as(container);
        add_mounts_of(container, facts_);
        // The configuration of any other <container> says how each node gets it.
        if (resource != nullptr && !resource->attributes.contains("former-restart")) return;
        procedures::ContainerDefinition& definition = container.definition;
        if (resource != nullptr) definition.container.resource = resource->name;
        if (Starter const* const starter = census_.starter_of(container)) {
            definition.container.former_unit = starter->unit;
            container.is_transient = container.is_transient || starter->creates_containers;
            add_files_of_starter(*starter, facts_);
        }
        require_plain_container(container, spec_);
        define(container);
        add_files_of_project(container, facts_);
        add_engine_of(container, facts_);
        observe_own_files(container);
        if (std::string const server = local_server_of(container); !server.empty())
            facts_.advice.push_back(fmt::format(
                "{} is connected to {} on this machine. If that server must move too, name its unit.", container.name(), server));
        if (container.uses_host_network)
            for (UnitListener const& each : machine::listeners_of(processes_of_container(container)))
                container.listeners.emplace_back(each.address, each.port);
        networks_.insert(container.networks.begin(), container.networks.end());
        projects_.insert(container.project());
        facts_.containers.push_back({std::move(definition), container.listeners, container.image_name, container.image_bytes,
                                     container.stop_seconds, resource != nullptr});
    }

    void define(Container& container) const {
        ImageFacts const image = image_in(engine_answer(container, {"image", "inspect", container.definition.image}));
        container.definition.image_names = image.names;
        container.image_bytes = image.bytes;
        std::map<std::string, std::string> partners;
        for (std::string const& reference : container.partners) {
            Container const* const partner = census_.find(container.engine(), reference);
            if (partner == nullptr || !census_.is_chosen(*partner))
                refuse_container(container, fmt::format("it needs the container {}, which does not run. Start that", reference));
            partners[reference] = partner->name();
        }
        write_creation(container, image_reference(container), partners);
        if (!container.obstacle.empty()) refuse_container(container, container.obstacle);
        add_engine_objects(container);
    }

    // A container that is deleted at each stop has never kept such files.
    void observe_own_files(Container& container) {
        if (container.is_transient || !container.label(procedures::container_transient_label).empty()) return;
        Texts const files = own_files_in(engine_answer(container, {"diff", container.id}), container.mounts);
        if (files.empty()) return;
        container.definition.has_own_files = true;
        std::string const more = files.size() > 1 ? fmt::format(" and {} more files", files.size() - 1) : "";
        facts_.doubts.emplace_back(
            container.name() + ":files",
            fmt::format("it has written {}{} outside its volumes, and each node keeps its own", files.front(), more));
    }

    void observe_outsider(Container const& other) {
        if (!other.project().empty() && projects_.contains(other.project()) && other.label("com.docker.compose.oneoff") != "True")
            facts_.advice.push_back(fmt::format("{} is not running, so the cluster will not start it.", other.name()));
        if (!other.is_running) return;
        for (ContainerMount const& mount : other.mounts)
            if (auto const shared = facts_.paths.find(mount.source); shared != facts_.paths.end() && shared->second.is_volume)
                shared->second.other_user = "the container " + other.name();
        for (std::string const& network : other.networks)
            if (networks_.contains(network))
                facts_.doubts.emplace_back(other.name(),
                                           fmt::format("this container shares the network {}, and stays here. To protect "
                                                       "it too, add its name to the command",
                                                       network));
    }

    ContainerCensus const& census_;
    Spec const& spec_;
    std::string const group_;
    Names networks_, projects_;
    Facts facts_;
};

}  // namespace

Facts observe_containers(Texts& names, Spec const& spec, std::string const& group) {
    GroupSpec const* const known = find_group(spec, group);
    ContainerCensus census;
    std::erase_if(names, [&](std::string const& name) { return census.choose(name); });
    std::erase_if(names, [&](std::string const& name) { return known != nullptr && group_of_container(spec, name) == known; });
    if (known != nullptr) census.choose_resources(*known);
    census.complete();
    return ContainerObserver(census, spec, group).run();
}

void add_containers(Facts& facts, Facts containers) {
    facts.containers = std::move(containers.containers);
    for (auto& [path, found] : containers.paths)
        if (!facts.paths.contains(path) || !facts.paths.at(path).is_wanted || found.is_volume)
            facts.paths.insert_or_assign(path, std::move(found));
    facts.packages.merge(containers.packages);
    std::ranges::move(containers.advice, std::back_inserter(facts.advice));
    std::ranges::move(containers.doubts, std::back_inserter(facts.doubts));
}

std::vector<LeftBehind> volumes_left_behind(Texts const& units, Spec const& spec, std::string const& group) {
    if (os::container_cgroups().empty() && !std::filesystem::exists("/run/libpod")) return {};
    ContainerCensus census;
    for (std::string const& unit : units) census.choose_unit(editing::unit_name(unit));
    if (GroupSpec const* const known = find_group(spec, group)) census.choose_resources(*known);
    Texts covered = places_that_follow(spec);
    std::vector<LeftBehind> left;
    for (Container const& container : census.all())
        for (ContainerMount const& mount : census.is_chosen(container) ? container.mounts : std::vector<ContainerMount>()) {
            std::string const path = place_of_state(mount);
            if (path.empty() || std::ranges::any_of(covered, [&path](std::string const& each) { return lies_within(path, each); }))
                continue;
            left.push_back({path, fmt::format("the container {} has it as a volume", container.name())});
            covered.push_back(path);
        }
    return left;
}

}  // namespace clusterd::applications
