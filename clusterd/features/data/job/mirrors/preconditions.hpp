// What a node needs for its half of a mirror, besides DRBD. Each check throws std::runtime_error, and changes nothing.
#pragma once

#include "clusterd/features/data/model/messages/mirror_step.hpp"

namespace clusterd::mirrors {

// Neither the cluster nor /etc/fstab has another use for the disk.
void check_disk_is_spare(std::string const& disk, MirrorSurroundings const& surroundings);
void check_mount_point(std::string const& mount);
// The address exists on this node, and the port is free. Port 0 is always free.
void check_can_listen(std::string const& address, std::uint16_t port);
// It notices a firewall that drops packets, but not one that answers like a closed port.
bool has_own_address(std::string const& address);
void check_peer_port(std::string const& address, std::uint16_t port);
// For a mirror's file outside the usual folder: the directory must exist, and only root may be able to change the path.
void check_chosen_directory(std::string const& file);

}  // namespace clusterd::mirrors
