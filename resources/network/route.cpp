// See route.hpp.
#include "resources/network/route.hpp"

#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/net/routes.hpp"
#include "clusterd/platform/net/subnets.hpp"
#include "resources/network/address_watch.hpp"
#include "config/attributes.hpp"
#include "resources/network/route_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

// The kernel gives the route of a local IPv6 subnet the metric 256, and network managers give it 100 or more.
constexpr std::uint32_t metric_before_ipv6_subnets = 1;

// Empty unless the route has several gateways.
std::vector<net::NextHop> next_hops_of(Attributes const& attributes) {
    auto const gateways = split_blanks(attributes.text("gateway")), weights = split_blanks(attributes.text("weights"));
    std::vector<net::NextHop> hops;
    for (std::size_t i = 0; gateways.size() > 1 && i < gateways.size(); ++i) {
        auto const gateway = parse_gateway(gateways[i]);
        auto const weight = parse_integer(i < weights.size() ? weights[i] : "1");
        if (gateway && weight) hops.push_back({*gateway, static_cast<int>(*weight)});
    }
    return hops;
}

bool same_next_hops(std::vector<net::NextHop> const& one, std::vector<net::NextHop> const& other) {
    return std::ranges::is_permutation(one, other, [](auto const& a, auto const& b) { return a.gateway == b.gateway && a.weight == b.weight; });
}

class RouteDriver final : public Driver {
public:
    RouteDriver(ResourceSpec const& resource, DriverContext context) : name_(resource.name), context_(std::move(context)) {
        Attributes const attributes(resource.attributes);
        text_ = attributes.text("destination");
        interface_ = attributes.text("interface");
        if (auto const to = parse_network(text_))
            wanted_.to = *to;
        else
            broken_ = say(to.error());  // config/ has refused it before
        if (auto const gateway = parse_gateway(attributes.text("gateway"))) wanted_.gateway = *gateway;
        wanted_.hops = next_hops_of(attributes);
        for (auto const& [name, kind] : net::route_kinds)
            if (name == attributes.text("type")) wanted_.kind = kind;
        if (auto const source = parse_address(attributes.text("source"))) wanted_.source = *source;
        wanted_.metric = static_cast<std::uint32_t>(parse_integer_or(attributes.text("metric"), wanted_.to.address.v6 ? 1024 : 0));
        if (wanted_.to.address.v6 && wanted_.metric == 0) wanted_.metric = 1024;  // as the kernel reads it
        bool const sets_ipv6_source = wanted_.to.address.v6 && wanted_.source && !wanted_.gateway && wanted_.hops.empty() && attributes.text("metric").empty();
        if (sets_ipv6_source) wanted_.metric = metric_before_ipv6_subnets;
        wanted_.table = static_cast<std::uint32_t>(parse_integer_or(attributes.text("table"), 254));
    }
    ~RouteDriver() override { watch_.end(); }

    DriverOutcome probe(Instant) override {
        watch_.end();
        DriverOutcome const outcome = look();
        return outcome.state == ResourceState::online ? watch(obstacle(forever)) : outcome;
    }

    // If no interface is named and none is found, the subnet may come with an address of the group, so that is no obstacle.
    std::string obstacle(Instant) override {
        if (!broken_.empty()) return {};
        auto const link = find_interface();
        if (!link || (!*link && interface_.empty())) return {};
        std::string const why = net::link_obstacle(*link ? (*link)->name : interface_, link->has_value(), *link && (*link)->up, *link && (*link)->carrier);
        return why.empty() ? why : say(why);
    }

    // Also repairs in place: a route of the cluster's that was changed is replaced.
    DriverOutcome start(Instant deadline) override {
        watch_.end();
        if (!broken_.empty()) return {ResourceState::failed, broken_, false};
        if (std::string const why = obstacle(deadline); !why.empty()) return {ResourceState::failed, why, false};
        DriverOutcome before = look();
        if (before.state == ResourceState::online) return watch({});
        if (before.state == ResourceState::failed) before = stop(deadline);
        if (before.state != ResourceState::offline) return {ResourceState::failed, before.message, before.restart_here};
        net::Route route = wanted_;
        if (!interface_.empty() || (!wanted_.gateway && uses_one_interface())) {
            auto const link = find_interface();
            if (!link) return {ResourceState::failed, say(link.error()), true};
            if (!*link) return {ResourceState::failed, say("no interface of this node has the route's subnet or source address; make the route depend on the ip-address resource"), true};
            route.link = (*link)->index;
        }
        if (auto const added = net::add_route(route); !added) return {ResourceState::failed, say(added.error()), true};
        DriverOutcome const after = look();
        if (after.state != ResourceState::online) return {ResourceState::failed, after.state == ResourceState::offline ? say("the route disappeared right after it was added") : after.message, true};
        return watch({});
    }

    // All of the cluster's to that network with that metric: also one that was changed.
    DriverOutcome stop(Instant) override {
        watch_.end();
        last_link_ = 0;
        if (!broken_.empty()) return {ResourceState::offline, {}, true};  // nothing could ever be started
        std::string errors;
        for (int attempt = 0; attempt < 3; ++attempt) {
            auto const stand = standing();
            if (!stand) return {ResourceState::unknown, say(stand.error()), true};
            if (stand->empty()) return {ResourceState::offline, {}, true};
            for (net::Route const& route : *stand)
                if (auto const removed = net::remove_route(route); !removed) errors = ": " + removed.error();
        }
        return {ResourceState::failed, say("the route could not be removed" + errors), true};
    }

    std::optional<net::Route> in_the_way() const {
        if (!broken_.empty()) return {};
        net::Route route = wanted_;
        if (auto const link = find_interface(); link && *link) route.link = (*link)->index;
        return net::find_colliding_route(route);
    }

private:
    static std::int64_t parse_integer_or(std::string const& text, std::int64_t fallback) {
        auto const n = parse_integer(text);
        return n ? *n : fallback;
    }
    std::string say(std::string const& what) const { return fmt::format("route to {}: {}", text_, what); }

    Result<std::vector<net::Route>> standing() const {
        auto found = net::find_routes(wanted_.to, wanted_.table);
        if (found) std::erase_if(*found, [this](net::Route const& r) { return r.metric != wanted_.metric; });
        return found;
    }

    bool uses_one_interface() const { return wanted_.kind == net::RouteKind::unicast && wanted_.hops.empty(); }

    // The named interface. Otherwise the one that the route last used, or the one in the subnet of its gateway, destination or source.
    Result<std::optional<net::Link>> find_interface() const {
        if (!interface_.empty()) return net::find_link(interface_);
        if (!uses_one_interface()) return std::optional<net::Link>{};
        if (auto last = net::find_link(last_link_); !last || *last) return last;
        auto const local = net::list_addresses();
        if (!local) return Error{local.error()};
        int link = net::link_by_subnet(*local, wanted_.gateway.value_or(wanted_.to.address));
        if (link == 0 && !wanted_.gateway && wanted_.source) link = net::link_for_floating_address(*local, *wanted_.source);
        return net::find_link(link);
    }

    bool is_on_named_interface(net::Route const& route) const {
        if (interface_.empty()) return true;
        auto const link = net::find_link(interface_);
        return !link || (*link && (*link)->index == (route.hops.empty() ? route.link : route.hops.front().link));
    }

    DriverOutcome look() const {
        if (!broken_.empty()) return {ResourceState::failed, broken_, false};
        auto const stand = standing();
        if (!stand) return {ResourceState::unknown, say(stand.error()), true};
        if (stand->empty()) return {ResourceState::offline, {}, true};
        net::Route const& route = stand->front();
        if (route.gateway != wanted_.gateway || route.source != wanted_.source || route.kind != wanted_.kind || !same_next_hops(route.hops, wanted_.hops) ||
            !is_on_named_interface(route))
            return {ResourceState::failed, say(fmt::format("the route was changed to {}; take this resource offline to remove the route", net::format_route(route))), true};
        return {ResourceState::online, {}, true};
    }

    // Why it isn't there any more.
    DriverOutcome lost(std::string const& blocked_by) const {
        if (!blocked_by.empty()) return {ResourceState::failed, blocked_by, false, blocked_by};
        if (wanted_.source) {
            auto const stands = net::find_address(*wanted_.source);
            if (stands && stands->empty()) return {ResourceState::failed, say(fmt::format("the route disappeared because the source address {} was removed", format_address(*wanted_.source))), true};
        }
        return {ResourceState::failed, say("the route was removed outside the cluster, or disappeared because the route's interface or the gateway's subnet is no longer available"), true};
    }

    // Listens first and looks then: what is removed in between is seen by one of the two.
    // A route stays while its interface has no carrier. `reported` is the obstacle that the cluster knows of.
    DriverOutcome watch(std::string reported) {
        if (auto const stand = standing(); stand && !stand->empty()) last_link_ = stand->front().link;
        auto const begun = watch_.begin(wanted_.to.address.v6, [this, reported]() mutable {
            DriverOutcome outcome = look();
            if (outcome.state == ResourceState::unknown) return true;  // the next event tells
            std::string const blocked_by = obstacle(forever);
            if (outcome.state == ResourceState::online) {
                if (std::exchange(reported, blocked_by) != blocked_by) context_.changed({ResourceState::online, {}, true, blocked_by});
                return true;
            }
            if (outcome.state == ResourceState::offline) outcome = lost(blocked_by);
            context_.changed(std::move(outcome));
            return false;
        });
        if (!begun) return {ResourceState::failed, say(begun.error()), true};
        return {ResourceState::online, {}, true};
    }

    std::string const name_;
    DriverContext const context_;
    std::string text_, interface_, broken_;
    net::Route wanted_;
    int last_link_ = 0;  // changed only while nothing is watched
    RouteWatch watch_;
};

}  // namespace

DriverPtr make_route_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<RouteDriver>(resource, std::move(context));
}

std::optional<net::Route> route_in_the_way(ResourceSpec const& resource, DriverContext context) {
    return RouteDriver(resource, std::move(context)).in_the_way();
}

}  // namespace clusterd
