// The changes that setup makes on one machine, each with the way to undo it. A function that fails throws Stop, and what it had
// already changed is undone together with the rest.
#pragma once

#include "clusterd/adapters/quorum/admin.hpp"

#include <functional>
#include <string>
#include <vector>

namespace clusterd::tool::setup {

// These steps of an undo also serve the way back from a cut-over.
void remove_daemon_leftovers();
void erase_quorum_disk(std::string const& path, DiskHeader const& made);

class Changes {
public:
    // Creates a file in /etc/clusterd. An existing file is accepted only if it already has this content.
    void write_file(std::string const& name, std::string const& content, bool secret);

    // Creates a file and its directories. An existing file with other content gets the suffix .replaced.
    // What is created gets `rights` (file_rights.hpp). Returns warnings.
    std::vector<std::string> install_file(std::string const& path, std::string const& content, bool secret,
                                          std::vector<std::string> const& rights = {});

    // Starts the witness on this machine, and adds the pair. Returns the URL, the header and the CA certificate.
    std::vector<std::string> add_witness(std::string const& address, std::string const& cluster);

    // Returns the new cluster's UUID.
    std::string init_vote(InitRequest const& request);

    // Admits packets from one address in each active firewall. An undo leaves the rules that already existed.
    void open_port(std::string const& from, int port, std::vector<std::string> const& protocols);
    // The commands that remove the new rules, with one argument in each line.
    std::vector<std::string> const& firewall_removals() const { return firewall_removals_; }

    // Stops and disables the units. `ran_on_both` says that it is harmless to restart them while the peer may still run them.
    void release_units(std::vector<std::string> const& units, bool ran_on_both);

    // Keeps a copy of a file or tree that clusterd is going to change. `arriving` is the other node's machine::Proposal.
    void save_files(std::string const& path, std::string const& arriving);

    void start_daemon();
    // Does nothing unless start_daemon() was called.
    void stop_daemon();

    bool empty() const { return undo_steps_.empty(); }

    // Undoes all changes, the newest first, and returns what could not be undone. Unless `peer_has_stopped`, the steps that are
    // unsafe while the peer runs clusterd first wait until the peer must have noticed the lost connection.
    std::vector<std::string> undo(bool peer_has_stopped);

private:
    void wait_for_peer_to_stop();

    std::vector<std::function<void()>> undo_steps_;
    std::vector<std::string> firewall_removals_;
    bool daemon_started_ = false;
    bool peer_may_run_ = false;
};

}  // namespace clusterd::tool::setup
