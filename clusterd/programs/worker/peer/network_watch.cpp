#include "clusterd/programs/worker/peer/network_watch.hpp"

#include <utility>

namespace clusterd {

NetworkWatch::NetworkWatch(NodeIndex self, Uses uses, std::function<void()> recovered)
    : self_(self), uses_(uses), recovered_(std::move(recovered)) {
    watch();
}

void NetworkWatch::configure(Spec const& previous) {
    Spec const& spec = uses_.node.spec();
    if (previous.networks == spec.networks && local_networks(spec, self_) == watched_) return;
    uses_.loop.post([this] { watch(); });  // This call may come from a callback of the object that watch() replaces.
}

void NetworkWatch::watch() {
    down_.clear();
    watched_ = local_networks(uses_.node.spec(), self_);
    Networks::Callbacks callbacks;
    callbacks.changed = [this](int network, bool up, std::string message) { changed(network, up, std::move(message)); };
    callbacks.note = [this](Severity severity, auto const& what) {
        uses_.recorder.record(severity, EventKind::network_down, what);
    };
    networks_ = std::make_unique<Networks>(uses_.loop, watched_.networks, std::move(callbacks), watched_.next_hops);
}

void NetworkWatch::changed(int network, bool up, std::string message) {
    auto const position = static_cast<std::size_t>(network);
    bool const was_down = down_.erase(position) != 0;
    if (!up) down_.insert(position);
    uses_.queue.dispatch(event::NetworkState{network, up, std::move(message)});
    if (up && was_down) recovered_();
}

std::vector<std::string> NetworkWatch::names_of_down() const {
    auto const& networks = uses_.node.spec().networks;
    std::vector<std::string> names;
    for (std::size_t const position : down_)
        if (position < networks.size()) names.push_back(networks[position].name);
    return names;
}

}  // namespace clusterd
