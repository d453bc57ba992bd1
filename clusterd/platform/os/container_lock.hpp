// Keeps a container from starting outside the cluster, also while clusterd is down.
//
// podman and Docker ask systemd for the unit libpod-ID.scope or docker-ID.scope before the container's program runs. A persistent
// drop-in lets that unit start only while the driver launches the container, or during maintenance on the owner. It has assertions,
// because an engine takes an unmet condition for a success. The worker removes it like any other drop-in of unit_files.hpp.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"

#include <filesystem>
#include <string>

namespace clusterd::os {

class ContainerLock {
public:
    // `container` is the resource's attribute of that name, which may be empty.
    ContainerLock(std::string resource, std::string const& container);

    // Locks the container with this id in place of the resource's earlier one. It does nothing outside clusterd.service.
    Result<Done> install(std::string const& engine, std::string const& id, Instant deadline) const;

    // The guard closes the lock too, when the permit ends.
    void open() const;
    void close() const;
    bool is_in_maintenance() const;

    // The first line of the drop-in.
    std::string const& title() const { return title_; }

private:
    std::string drop_in_text() const;
    void remove_drop_ins_except(std::string const& scope) const;

    std::string resource_;
    std::string title_;
    std::string run_dir_;
    std::filesystem::path launch_marker_;
};

}  // namespace clusterd::os
