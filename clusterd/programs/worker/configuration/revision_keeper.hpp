// Loads the history of configurations (revisions.hpp), adds each configuration that is committed, and exchanges the history with
// the peer.
#pragma once

#include "clusterd/core/node/node.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/programs/worker/configuration/revisions.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"

#include <memory>
#include <string>

namespace clusterd {

class RevisionKeeper {
public:
    RevisionKeeper(Loop& loop, Node const& node, PeerMessages const& peer);

    void load(std::string const& state_dir, StateStore& store);
    // Adds the active configuration once a decision names it. A configuration that comes only from the file is not added.
    void record_active();
    void peer_connected() const;
    void take(std::string const& line);
    Revisions const* revisions() const { return revisions_.get(); }  // Null until they are loaded.

private:
    Loop& loop_;
    Node const& node_;
    PeerMessages const& peer_;
    std::unique_ptr<IoThread> thread_;  // Decisions wait for the ConfigReader's thread, so that one must not wait for a disk.
    std::shared_ptr<Revisions> revisions_;
    ConfigPtr recorded_;
};

}  // namespace clusterd
