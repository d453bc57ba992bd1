// See neighbour_probe.hpp.
#include "clusterd/adapters/link/neighbour_probe.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace clusterd {

NeighbourProbe::NeighbourProbe(Loop& loop, Interface const& interface, std::set<IpAddress> neighbours, int misses,
                               std::function<void()> answered)
    : loop_(loop),
      link_{.index = interface.index, .name = interface.name, .resolves = true, .mac = interface.mac},
      neighbours_(std::move(neighbours)),
      misses_(misses),
      answered_(std::move(answered)) {}

net::Listener* NeighbourProbe::listener_for(bool v6) {
    Socket& socket = sockets_[v6 ? 1 : 0];
    if (socket.listener) return socket.listener.get();
    auto opened = net::Listener::open(link_, v6);
    if (!opened) return nullptr;
    socket.listener = std::move(*opened);
    std::vector<IpAddress> of_family;
    std::copy_if(neighbours_.begin(), neighbours_.end(), std::back_inserter(of_family), [v6](auto const& a) { return a.v6 == v6; });
    socket.listener->listen_for(of_family, {});
    socket.watch = loop_.on_readable(socket.listener->fd(), [this, &socket] { readable(*socket.listener); });
    return socket.listener.get();
}

void NeighbourProbe::ask() {
    for (Socket const& socket : sockets_)  // A response that is waiting to be read is not a miss.
        if (socket.listener) readable(*socket.listener);
    if (std::exchange(waiting_, false)) missed_ = std::min(missed_ + 1, misses_);
    for (IpAddress const& neighbour : neighbours_) {
        net::Listener const* const listener = listener_for(neighbour.v6);
        if (listener == nullptr) continue;  // A socket that cannot be opened says nothing about the network.
        listener->ask(neighbour);
        waiting_ = true;
    }
}

void NeighbourProbe::readable(net::Listener& listener) {
    constexpr int most_at_once = 32;  // A flood must not hold up the loop.
    int responses = 0;
    while (responses < most_at_once && listener.next()) ++responses;
    if (responses == 0) return;
    bool const news = !any_answers() || !has_answered_;
    waiting_ = false;
    missed_ = 0;
    has_answered_ = true;
    if (news) answered_();
}

std::string NeighbourProbe::neighbour_list() const {
    std::string list;
    for (IpAddress const& neighbour : neighbours_) list += (list.empty() ? "" : ", ") + format_address(neighbour);
    return list;
}

}  // namespace clusterd
