// A simulated pair whose groups can be frozen. Its group `app` has a server and an address, and runs on alpha.
#pragma once

#include "tests/hand_built_types.hpp"
#include "tests/sim/ride_through.hpp"
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

#include <functional>

namespace clusterd::sim {

inline GroupSpec riding_group(std::string const& name) {
    GroupSpec group;
    group.name = name;
    group.preferred = a;
    for (auto const& [suffix, type] : {std::pair("-ip", "ip-address"), {"-server", "process"}}) {
        ResourceSpec& resource = group.resources.emplace_back();
        resource.name = name + suffix;
        set_type(resource, type);
    }
    group.resources[0].attributes["address"] = name;
    group.resources[1].depends.children.push_back({Dependency::Kind::name, name + "-ip", {}});
    return group;
}

inline ConfigPtr riding_config(bool mirrors, std::function<void(Spec&)> const& change = [](Spec&) {}) {
    Config plain = *config();
    plain.spec.groups = {riding_group("app")};
    auto made = std::make_shared<Config>(*with_ride_through(plain, mirrors));
    change(made->spec);
    return made;
}

class RidingPair : public Pair {
public:
    explicit RidingPair(ConfigPtr with, std::uint64_t seed = 1) : Pair(std::move(with), seed) {
        c.conditions.comes_back = true;  // The mirror's own link does not fail by chance.
        run(5 * s);
        EXPECT_TRUE(serves(a));
        watch_server();
    }

    bool serves(NodeIndex node) { return c.active(node, "app-ip") && on(node, "app-server") && !is_frozen(node); }
    bool is_frozen(NodeIndex node) { return c.machine(node).running.at("app-server").frozen; }
    [[nodiscard]] bool has_same_server() const { return has_same_server_; }  // Alpha's has never ended.
    Status status(NodeIndex node) { return c.machine(node).node->status(c.now_at(node)); }
    void cut_links(bool is_cut) {
        c.cut(a, is_cut);
        c.cut(b, is_cut);
    }
    void fail_third_vote(bool fails) {
        c.disk_fails(a, fails);
        c.disk_fails(b, fails);
    }
    void switch_is_off(bool is_off) {
        cut_links(is_off);
        fail_third_vote(is_off);
    }
    Ns time_until(std::function<bool()> const& condition, Ns limit = 30 * s) {
        Ns const began = c.now;
        while (!condition() && c.now < began + limit) run(ms);
        return c.now - began;
    }

private:
    void watch_server() {
        has_same_server_ = on(a, "app-server");
        if (has_same_server_) c.after(5 * ms, [this] { watch_server(); });
    }

    bool has_same_server_ = true;
};

}  // namespace clusterd::sim
