// Configurations that are applied while all else goes on: how they are drawn.
#include "tests/sim/scenario.hpp"

#include "clusterd/core/model/names.hpp"

#include <algorithm>

namespace clusterd::sim {

namespace {

ResourceSpec* named(Spec& spec, std::string const& name) {
    for (auto& g : spec.groups)
        for (auto& r : g.resources)
            if (r.name == name) return &r;
    return nullptr;
}

void rename_in(Dependency& d, std::string const& from, std::string const& to) {
    if (d.kind == Dependency::Kind::name && d.name == from) d.name = to;
    for (auto& c : d.children) rename_in(c, from, to);
}

bool is_needed(GroupSpec const& g, std::string const& name) { return with_dependents(g, name).size() > 1; }

void drop_one(Spec& spec, Random& r) {
    auto& g = spec.groups[r.below(spec.groups.size())];
    auto const free_one = std::find_if(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& x) { return !is_needed(g, x.name); });
    if (g.resources.size() > 1 && free_one != g.resources.end()) g.resources.erase(free_one);
}

// What web has, with the addresses of both swapped, or under another name, or in the other group.
void touch_addresses(Spec& spec, Random& r) {
    ResourceSpec* const web = named(spec, "web-ip");
    ResourceSpec* const mail = named(spec, "mail-ip");
    if (!web || !mail) return;
    switch (r.below(3)) {
    case 0: std::swap(web->attributes["address"], mail->attributes["address"]); break;
    case 1:
        for (auto& g : spec.groups)
            for (auto& x : g.resources) rename_in(x.depends, "web-ip", "web-address");
        web->name = "web-address";
        break;
    default: {
        ResourceSpec moved = *mail;
        moved.depends = {};
        for (auto& g : spec.groups) std::erase_if(g.resources, [](ResourceSpec const& x) { return x.name == "mail-ip"; });
        spec.groups[0].resources.push_back(std::move(moved));
        break;
    }
    }
}

ResourceSpec another(std::string name) {
    ResourceSpec r;
    r.name = std::move(name);
    r.type = "process";
    r.online_timeout = std::chrono::seconds(10);
    r.offline_timeout = std::chrono::seconds(3);
    r.retry_after = std::chrono::seconds(5);
    r.restart.period = std::chrono::seconds(60);
    return r;
}

void change_in_place(Spec& spec, Random& r) {
    auto& g = spec.groups[r.below(spec.groups.size())];
    auto& x = g.resources[r.below(g.resources.size())];
    switch (r.below(4)) {
    case 0: x.restart.limit = static_cast<int>(r.below(5)); break;
    case 1: g.preferred = g.preferred ? std::nullopt : std::optional(NodeIndex::b); break;
    case 2: g.priority = static_cast<int>(r.below(4)); break;
    default:
        if (x.health.empty()) x.health.push_back({"tcp", {}, std::chrono::seconds(1), std::chrono::milliseconds(500), 2, 0});
        else x.health.clear();
        break;
    }
}

}  // namespace

ConfigPtr other_config(Config const& first, Random& r, std::uint64_t number) {
    auto config = std::make_shared<Config>(first);
    config->hash[1] = static_cast<std::uint8_t>(number + 1);
    config->xml = "<cluster number=\"" + std::to_string(number) + "\"/>";
    Spec& spec = config->spec;
    for (auto changes = 1 + r.below(3); changes > 0; --changes) {
        switch (r.below(6)) {
        case 0: {
            auto& g = spec.groups[r.below(spec.groups.size())];
            g.resources[r.below(g.resources.size())].attributes["option"] = std::to_string(number);
            break;
        }
        case 1: drop_one(spec, r); break;
        case 2:
            if (!named(spec, "extra")) spec.groups[r.below(spec.groups.size())].resources.push_back(another("extra"));
            break;
        case 3: touch_addresses(spec, r); break;
        case 4: change_in_place(spec, r); break;
        default:
            if (named(spec, "more-server")) break;
            spec.groups.push_back({});
            spec.groups.back().name = "more";
            spec.groups.back().resources.push_back(another("more-server"));
            break;
        }
    }
    for (auto& g : spec.groups)  // an address that went elsewhere leaves nothing behind that needs it
        for (auto& x : g.resources)
            std::erase_if(x.depends.children, [&](Dependency const& d) {
                return std::none_of(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& y) { return y.name == d.name; });
            });
    return config;
}

}  // namespace clusterd::sim
