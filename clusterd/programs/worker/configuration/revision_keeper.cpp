#include "clusterd/programs/worker/configuration/revision_keeper.hpp"

#include "clusterd/adapters/link/replica.hpp"

namespace clusterd {

RevisionKeeper::RevisionKeeper(Loop& loop, Node const& node, PeerMessages const& peer) : loop_(loop), node_(node), peer_(peer) {}

// The history of a long configuration has megabytes, and a worker that replaces a dead one has only the rest of the permit.
void RevisionKeeper::load(std::string const& state_dir, StateStore& store) {
    auto const read = [state_dir, &store] { return std::make_shared<Revisions>(state_dir, store); };
    if (node_.config()->xml.size() < long_xml) {
        revisions_ = read();
        return;
    }
    thread_ = std::make_unique<IoThread>("revisions", loop_);
    thread_->run([this, back = thread_->back(), read] {
        as_any_thread();
        back->post([this, loaded = read()] {
            revisions_ = loaded;
            record_active();
            peer_.send_line(revisions_->known());
            peer_.send_line(Revisions::ask_again());
        });
    });
}

void RevisionKeeper::record_active() {
    DecisionPtr const decision = node_.decision();
    if (!revisions_ || !decision || !decision->config) return;
    if (decision->config == recorded_ || decision->config != node_.config()) return;
    recorded_ = decision->config;
    revisions_->counts(decision->origin, *decision->config);
}

void RevisionKeeper::peer_connected() const {
    if (revisions_) peer_.send_line(revisions_->known());
}

void RevisionKeeper::take(std::string const& line) {
    auto const responses = revisions_ ? revisions_->take(line) : std::nullopt;
    if (!responses) return;
    for (std::string const& response : *responses) peer_.send_line(response);
}

}  // namespace clusterd
