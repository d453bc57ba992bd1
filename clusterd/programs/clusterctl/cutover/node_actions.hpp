// What a cut-over does on one machine, through setup's helper. A helper never undoes these actions by itself, because it cannot
// know what runs on the other node. All functions throw Stop if they fail.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/clusterctl/setup/machine.hpp"
#include "config/import/import.hpp"

namespace clusterd::tool::setup {

// Both return the program's output. The second returns nothing if the program fails.
std::string run_on(Machine& machine, std::vector<std::string> const& command);
std::optional<std::string> try_on(Machine& machine, std::vector<std::string> const& command);

std::string unit_property_on(Machine& machine, std::string const& unit, std::string const& property);
// The loopback interface does not count.
bool holds_address(Machine& machine, std::string const& address);

std::vector<std::string> files_on(Machine& machine, std::string const& pattern);
std::optional<importing::FilePermissions> permissions_on(Machine& machine, std::string const& path);
std::string read_on(Machine& machine, std::string const& path);
// These changes survive a power cut. A directory for drop-ins or secrets comes and goes with its files.
void write_on(Machine& machine, std::string const& path, std::string const& content, bool secret);
void remove_on(Machine& machine, std::vector<std::string> const& paths);

// The commands that remove the firewall rules that this session has added, and their use. A rule may already be gone.
std::vector<std::string> firewall_removals_of(Machine& machine);
void remove_firewall_rules(Machine& machine, std::vector<std::string> const& removals);

// Removes the state, drop-ins and address firewall of a stopped clusterd.
void erase_daemon_on(Machine& machine);
// The UUID of the cluster that uses the quorum disk or etcd. The second function erases the vote only if it has that UUID.
std::string vote_uuid_of(Spec const& spec);
void erase_vote(Spec const& spec, std::string const& uuid);

// The helper's side of Action::cut_over.
class Changes;
Response perform_cutover_action(Request const& request, Changes const& changes);

}  // namespace clusterd::tool::setup
