#include "clusterd/features/standby/job/starts/address_holders.hpp"

#include "clusterd/platform/net/neighbours.hpp"
#include "clusterd/platform/net/subnets.hpp"
#include "config/attributes.hpp"

#include <algorithm>
#include <thread>

namespace clusterd {
namespace {

constexpr int holder_probes = 3;
constexpr Duration holder_probe_pause = std::chrono::milliseconds(80);

// The addresses of one family on one interface. They are probed together, because there may be thousands.
struct ProbedNetwork {
    std::unique_ptr<net::Listener> listener;
    std::vector<IpAddress> addresses;
    std::vector<std::string> resources;  // In the same order.
};

class HolderSearch {
public:
    HolderSearch(std::vector<net::AddressOnLink> local, std::vector<net::Mac> own_macs)
        : local_(std::move(local)), own_macs_(std::move(own_macs)) {}

    void add(ResourceSpec const& resource) {
        Attributes const attributes(resource.attributes);
        auto const wanted = parse_address_prefix(attributes.text("address"));
        if (!wanted || !attributes.yes("probe-conflict", true)) return;
        IpAddress const& address = wanted->address;
        if (std::ranges::count(local_, address, &net::AddressOnLink::address) != 0) {
            found_[resource.name] = {.resource = resource.name, .address = format_address(address)};
            return;
        }
        std::string const interface = attributes.text("interface");
        auto const link = interface.empty() ? net::find_link(net::link_by_subnet(local_, address)) : net::find_link(interface);
        if (!link || !*link || !(*link)->resolves) return;
        std::pair const key{(*link)->index, address.v6};
        if (!networks_.contains(key)) {
            auto opened = net::Listener::open(**link, address.v6);
            if (!opened) return;
            networks_[key].listener = std::move(*opened);
        }
        networks_[key].addresses.push_back(address);
        networks_[key].resources.push_back(resource.name);
    }

    std::vector<AddressHolder> run() {
        for (auto& [key, network] : networks_) network.listener->listen_for(network.addresses, own_macs_);
        for (int round = 0; round < holder_probes && !networks_.empty(); ++round) {
            for (auto& [key, network] : networks_)
                for (IpAddress const& address : network.addresses) network.listener->ask(address);
            std::this_thread::sleep_for(holder_probe_pause);
            for (auto& [key, network] : networks_) read_answers(network);
        }
        std::vector<AddressHolder> holders;
        for (auto& [name, holder] : found_) holders.push_back(std::move(holder));
        return holders;
    }

private:
    void read_answers(ProbedNetwork& network) {
        while (auto const claim = network.listener->next()) {
            auto const place = std::ranges::find(network.addresses, claim->address) - network.addresses.begin();
            std::string const& resource = network.resources.at(static_cast<std::size_t>(place));
            found_[resource] = {resource, format_address(claim->address), net::format_mac(claim->mac),
                                network.listener->link().name};
        }
    }

    std::vector<net::AddressOnLink> local_;
    std::vector<net::Mac> own_macs_;
    std::map<std::pair<int, bool>, ProbedNetwork> networks_;
    std::map<std::string, AddressHolder> found_;
};

}  // namespace

std::vector<AddressHolder> find_address_holders(std::vector<ResourceSpec> const& addresses) {
    if (addresses.empty()) return {};
    auto local = net::list_addresses();
    auto own_macs = net::local_macs();
    if (!local || !own_macs) return {};
    HolderSearch search(std::move(*local), std::move(*own_macs));
    for (ResourceSpec const& resource : addresses) search.add(resource);
    return search.run();
}

}  // namespace clusterd
