#include "config/client_address.hpp"

#include "config/nfs_server.hpp"
#include "config/text/values.hpp"

#include <cstdlib>
#include <map>

namespace clusterd {

std::optional<ClientAddress> client_address(GroupSpec const& group) {
    if (!nfs_server_with_grace(group).empty()) return std::nullopt;
    auto const of = [](HealthSpec const& h, char const* name) { return h.attributes.contains(name) ? h.attributes.at(name) : std::string(); };
    std::map<std::string, std::string> own;
    for (auto const& r : group.resources)
        if (r.type == "ip-address") own.emplace(r.attributes.at("address").substr(0, r.attributes.at("address").find('/')), r.name);
    for (auto const& r : group.resources)
        for (auto const& h : r.health) {
            std::string address = of(h, "address");
            int port = std::atoi(of(h, "port").c_str());
            if (h.type == "http") {
                auto const url = parse_url(of(h, "url"));
                if (!url) continue;
                address = url->host;
                port = url->port;
            }
            if (own.contains(address) && port > 0 && port <= UINT16_MAX) return ClientAddress{r.name, address, static_cast<std::uint16_t>(port), own.at(address)};
        }
    return std::nullopt;
}

}  // namespace clusterd
