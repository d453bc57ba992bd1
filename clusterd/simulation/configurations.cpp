// Another configuration comes to count while all else goes on: what must hold when a node goes over to it.
#include "clusterd/simulation/cluster.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"

namespace clusterd::sim {

// An address is the same whatever the resource is called that holds it.
std::string const& Cluster::what_it_holds(ResourceSpec const& r) {
    auto const it = r.attributes.find("address");
    return it == r.attributes.end() ? r.name : it->second;
}

void Cluster::check_held_once() const {
    std::map<std::string, std::string> holders;
    for (auto const& m : machines)
        for (auto const& [name, r] : m.running) {
            if (!active(m.self, name) || may_be_on_both(*r.spec) || two_owners_excused(name)) continue;
            auto const [other_one, first] = holders.emplace(what_it_holds(*r.spec), std::string(name_of(m.self)) + "'s " + name);
            if (!first) throw Violation("1", other_one->first + " is held by " + other_one->second + " and by " + name_of(m.self) + "'s " + name);
        }
}

// The shell's part: a command like any other, of the configuration with that text.
void Cluster::revert(Machine& m, effect::RevertConfiguration const& e) {
    auto const config = memory.by_xml.find(e.xml);
    if (config == memory.by_xml.end()) throw Violation("config", std::string(name_of(m.self)) + " takes back a configuration that never counted: " + e.xml);
    Command c;
    c.id = "revert" + std::to_string(++next_revert_);
    c.verb = Verb::apply;
    c.user = "clusterd";
    c.config = config->second;
    c.base = e.base;
    probe("a configuration was taken back unconfirmed");
    NodeIndex const n = m.self;
    std::uint64_t const instance = m.instance;
    after(ms, [this, n, instance, c] {
        if (machine(n).instance == instance) command(n, c);
    });
}

void Cluster::left_behind(Machine const& m) {
    throw Violation("config", std::string(name_of(m.self)) + " goes over to a configuration that drops or replaces " + m.left_behind + " while it is there");
}

// The node has gone over to another configuration: nothing that it drops or replaces may be there. At a process's start, what was killed
// in vain may: its kernel keeps it, whoever is asked. Anything else is to be stopped at once then (start_worker).
void Cluster::configured(Machine& m, bool at_start) {
    ConfigPtr const before = m.config;
    m.config = m.node->config();
    if (m.config == before) return;
    memory.configurations.push_back(m.config);
    probe("a node went over to another configuration");
    auto const must_be_off = [&](std::string const& name, Running const& r) {
        if (r.truth == Truth::off || (at_start && r.truth == Truth::dying)) return;
        m.left_behind = name;
        if (!at_start) left_behind(m);
    };
    for (auto& [name, r] : m.running) {
        if (r.dropped || find_by_name(m.config->spec, name).resource) continue;
        must_be_off(name, r);
        r.dropped = true;
    }
    for (auto const& g : m.config->spec.groups)
        for (auto const& x : g.resources) {
            Running& r = m.running[x.name];
            if (r.spec && !r.dropped) {
                Found const was = find_by_name(before->spec, x.name);
                bool const goes_on = was.resource && was.group->name == g.name && goes_on_as(*r.spec, x);
                if (!goes_on) must_be_off(x.name, r);
                else probe(was.resource && *was.resource == x ? "a resource went on under another configuration" : "a resource was changed in place");
            }
            bool const other_checks = r.spec && r.spec->health != x.health;
            r.dropped = false;
            r.spec = &x;
            r.address = x.traits.floating_address;
            if (other_checks && r.checks) run_checks(m, {x.name, true});
        }
}

}  // namespace clusterd::sim
