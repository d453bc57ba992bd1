// The nodes of a running pair, reached through their daemons. The first node is the one that clusterctl is connected to.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/programs/clusterctl/commands/config_file.hpp"
#include "clusterd/programs/clusterctl/procedures/terminal_pair.hpp"
#include "clusterd/wire/json_builder.hpp"

namespace clusterd::tool {

// Work that needs no undo after a crash keeps its journals in memory, and so neither waits for other procedures nor blocks them.
enum class Journals : std::uint8_t { stored, in_memory };

class DaemonPair final : public TerminalPair {
public:
    // Throws Stop while another procedure runs on either node.
    DaemonPair(Options const& given, bool yes, Journals journals = Journals::stored);

    // False if a node is down, or if the caller is not root on a node. The journals are then only in memory.
    bool stores_journals() const { return static_cast<bool>(lock_); }
    // The procedure has ended, and other commands may run while this one only waits.
    void unlock() { lock_.reset(); }

    void require_revision(std::optional<std::uint64_t> revision) const;
    // Both print the command's result, and return its exit code. `json` gets the member "steps".
    int finish(std::string const& message) const;
    int finish_dry_run(procedures::Procedure const& procedure, JsonObject json = {}) const;

private:
    UniqueFd lock_;
};

CheckedFile parsed_configuration(std::string xml);

// The actions of wire/actions/cluster.hpp, which setup's helper offers too.
void offer_cluster_actions(procedures::Performer& performer, Options const& options);

}  // namespace clusterd::tool
