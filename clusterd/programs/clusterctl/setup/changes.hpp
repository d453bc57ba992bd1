// The changes that setup makes on one machine, each with the way to undo it. A function that fails throws Stop, and what it had
// already changed is undone together with the rest.
#pragma once

#include "clusterd/adapters/quorum/admin.hpp"

#include <functional>
#include <string>
#include <vector>

namespace clusterd::tool::setup {

class Changes {
public:
    // Creates a file in /etc/clusterd. An existing file is accepted only if it already has this content.
    void write_file(std::string const& name, std::string const& content, bool secret);

    // Creates a file and its directories. An existing file with other content gets the suffix .replaced.
    void install_file(std::string const& path, std::string const& content, bool secret);

    // Starts the witness on this machine, and adds the pair. Returns the URL, the header and the CA certificate.
    std::vector<std::string> add_witness(std::string const& address, std::string const& cluster);

    // Returns the new cluster's UUID.
    std::string init_vote(InitRequest const& request);

    // Stops and disables the units. `ran_on_both` says that it is harmless to restart them while the peer may still run them.
    void release_units(std::vector<std::string> const& units, bool ran_on_both);

    // Keeps a copy of a file or tree that clusterd is going to change.
    void save_files(std::string const& path);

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
    bool daemon_started_ = false;
    bool peer_may_run_ = false;
};

}  // namespace clusterd::tool::setup
