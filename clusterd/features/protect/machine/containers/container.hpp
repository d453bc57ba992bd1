// What an engine says about one container, and what `clusterctl protect` makes of it.
#pragma once

#include "clusterd/wire/actions/containers.hpp"

#include <map>

namespace clusterd::applications {

struct ContainerMount {
    std::string source = {}, target = {};
    std::string volume = {};  // Empty for a bind mount.
    bool is_writable = false;
    procedures::Texts flags = {};  // Such as z and rshared.
};

struct Container {
    // It lacks what only further questions to the engine can tell (containers.cpp).
    procedures::ContainerDefinition definition = {};
    std::string id = {}, created = {}, image_name = {}, pod = {};
    bool is_running = false;
    int process = 0, monitor = 0;  // The monitor is podman's conmon.
    int stop_seconds = 0;
    bool uses_host_network = false;
    bool is_transient = false;  // See container_transient_label.
    std::map<std::string, std::string> labels = {};
    std::vector<ContainerMount> mounts = {};
    std::vector<std::pair<std::string, int>> listeners = {};  // On the node, for TCP. An empty address stands for all.
    procedures::Texts published_addresses = {};
    procedures::Texts networks = {};
    procedures::Texts partners = {};  // The containers whose namespaces it uses, by id or name.
    std::string obstacle = {};        // Why it cannot be protected, and the next step.
    std::int64_t image_bytes = 0;
    std::string inspection = {};  // The engine's JSON.

    std::string const& name() const { return definition.container.name; }
    std::string const& engine() const { return definition.container.engine; }
    std::string label(std::string const& key) const { return labels.contains(key) ? labels.at(key) : ""; }
    std::string project() const { return label("com.docker.compose.project"); }
};

}  // namespace clusterd::applications
