#include "clusterd/simulation/rehearsal.hpp"

#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/third_vote.hpp"

#include <algorithm>
#include <cmath>

namespace clusterd::sim {

namespace {

using Kind = Trouble::Kind;

std::string const& node_name(Spec const& spec, std::optional<NodeIndex> n) {
    static std::string const both = "both nodes";
    return n ? name_of(spec, *n) : both;
}

// Long enough for whatever one trouble sets going to come to its end.
Ns settles(Spec const& spec) { return 10 * spec.timing.permit.count() + 5000 * ms; }

// ---- which schedules there are -----------------------------------------------------------------------------------------------------

std::vector<Trouble> troubles(Spec const& spec) {
    std::vector<Trouble> all;
    for (NodeIndex n : {NodeIndex::a, NodeIndex::b})
        for (Kind k : {Kind::power_lost, Kind::stopped}) all.push_back({k, n, {}, 0});
    all.push_back({Kind::links_cut, {}, {}, 0});
    if (spec.quorum_disk || third_vote_of(spec) == ThirdVote::gateway)
        for (std::optional<NodeIndex> n : {std::optional<NodeIndex>(), std::optional(NodeIndex::a), std::optional(NodeIndex::b)}) all.push_back({Kind::disk_lost, n, {}, 0});
    for (auto const& w : spec.networks)
        for (NodeIndex n : {NodeIndex::a, NodeIndex::b}) all.push_back({Kind::network_down, n, w.name, 0});
    for (auto const& g : spec.groups)
        for (auto const& r : g.resources) {
            all.push_back({Kind::dies, {}, r.name, 0});
            for (NodeIndex n : {NodeIndex::a, NodeIndex::b})
                if (r.possible[at(n)]) all.push_back({Kind::cannot_run, n, r.name, 0});
        }
    return all;
}

// Three to five, with nodes that come back and one resource dying again and again.
Schedule longer(Random& random, std::vector<Trouble> const& all, Spec const& spec) {
    Schedule s;
    for (auto more = random.between(3, 5); more > 0; --more) {
        Trouble t = random.chance(0.3) && !s.empty() ? s.back() : random.pick(all);
        if (t.kind == Kind::power_lost && !s.empty() && s.back().kind == Kind::power_lost) t = {Kind::power_back, s.back().node, {}, 0};
        t.after = random.chance(0.3) ? 0 : random.between(ms, settles(spec));
        s.push_back(std::move(t));
    }
    return s;
}

// ---- the world under a schedule ----------------------------------------------------------------------------------------------------

class Rehearsal {
public:
    Rehearsal(ConfigPtr const& config, std::uint64_t seed, std::set<std::string> const& settled) : spec_(config->spec), settled_(settled), c_(setup(config, seed)) {
        c_.checks_core_invariants = false;
        c_.conditions.emergency = {ms / 10, spec_.timing.kill.count() / 2};
        for (std::size_t i = 0; i < 2; ++i) up_[i] = true;
    }

    Verdict run(Schedule const& schedule) {
        Verdict verdict;
        try {
            c_.power_on(NodeIndex::a);
            c_.power_on(NodeIndex::b);
            begin_what_waits_for_an_order();
            wait(verdict, {});
            if (verdict.findings.empty() && !schedule.empty()) {
                for (auto const& t : schedule) {
                    c_.run_until(c_.now + t.after);
                    happen(t);
                }
                wait(verdict, schedule);
            }
        } catch (Violation const& v) {
            verdict.broken = v.what();
        }
        verdict.simulated = c_.now;
        return verdict;
    }

private:
    static Setup setup(ConfigPtr const& config, std::uint64_t seed) {
        Setup s;
        s.config = config;
        s.seed = seed;
        s.links = static_cast<int>(std::min<std::size_t>(2, config->spec.nodes[0].links.size()));
        s.initial_disk = config->spec.quorum_disk.has_value();
        return s;
    }

    void begin_what_waits_for_an_order() {
        std::uint64_t number = 0;
        for (auto const& g : spec_.groups) {
            if (g.start == GroupSpec::Start::automatic) continue;
            Command c;
            c.id = "rehearsal" + std::to_string(++number);
            c.verb = Verb::online;
            c.target = g.name;
            orders_.push_back(std::move(c));
        }
    }

    void happen(Trouble const& t) {
        std::vector<NodeIndex> const nodes = t.node ? std::vector{*t.node} : std::vector{NodeIndex::a, NodeIndex::b};
        switch (t.kind) {
        case Kind::power_lost:
            up_[at(*t.node)] = false;
            dark_[at(*t.node)] = true;
            return c_.power_cut(*t.node);
        case Kind::power_back:
            up_[at(*t.node)] = true;
            dark_[at(*t.node)] = false;
            return c_.power_on(*t.node);
        case Kind::stopped:
            up_[at(*t.node)] = false;
            return c_.leave(*t.node);
        case Kind::links_cut:
            linked_ = false;
            for (NodeIndex n : nodes) c_.cut(n, true);
            return;
        case Kind::disk_lost:
            for (NodeIndex n : nodes) {
                disk_[at(n)] = false;
                if (c_.has_gateway()) c_.conditions.cable_cut[at(n)] = true;
                else c_.disk_fails(n, true);
            }
            return;
        case Kind::network_down:
            for (NodeIndex n : nodes) c_.network(n, t.what, false);
            return;
        case Kind::cannot_run:
            for (NodeIndex n : nodes) c_.resource_breaks(n, t.what);
            return;
        case Kind::dies:
            for (NodeIndex n : nodes) c_.resource_dies(n, t.what);
            return;
        }
    }

    // Could `n` run the group, if only the configuration let it? Two votes of three, nothing of it broken there, its networks up. Without a link one
    // node runs everything or nothing, so the other one is no way out.
    bool healthy(NodeIndex n, GroupSpec const& g) const {
        if (!linked_ && c_.permitted(other(n))) return false;
        bool const votes = (up_[0] && up_[1] && linked_) || (disk_[at(n)] && !waits_for_peer_after_boot(n));
        if (!up_[at(n)] || !votes) return false;
        return std::all_of(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& r) {
            if (r.affects_group && broken(n, r.name)) return false;
            return !r.possible[at(n)] || std::none_of(spec_.networks.begin(), spec_.networks.end(), [&](NetworkSpec const& w) {
                return uses_network(r, w) && c_.conditions.networks_down[at(n)].contains(w.name);
            });
        });
    }
    // With a tiebreaker, a node that boots without its peer may have missed decisions. No configuration changes that.
    bool waits_for_peer_after_boot(NodeIndex n) const { return c_.has_tiebreaker() && c_.machine(n).resume.joined_term == 0 && c_.machine(n).stored && !c_.permitted(n); }
    bool broken(NodeIndex n, std::string const& resource) const { return c_.conditions.cannot_run[at(n)].contains(resource); }

    // All of it but what can't run there, and needn't.
    bool serves(NodeIndex n, GroupSpec const& g) const {
        if (!c_.permitted(n)) return false;
        std::set<std::string> missing;
        for (auto const& r : g.resources)
            if (!r.affects_group && (broken(n, r.name) || !r.possible[at(n)])) missing.merge(with_dependents(g, r.name));
        return std::all_of(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& r) {
            bool const of_other_site = g.possible[at(n)] && !r.possible[at(n)];
            return of_other_site || missing.contains(r.name) || c_.machine(n).running.at(r.name).truth == Truth::on;
        });
    }

    // The owner continued without this node's copy, and was then lost too. No configuration makes a start safe.
    bool was_left_behind(NodeIndex n, GroupSpec const& g) const {
        ResourceSpec const* const replicated = replicated_resource(g);
        DecisionPtr const decision = c_.machine(n).node ? c_.machine(n).node->decision() : nullptr;
        if (decision && old_storage(g, *decision, n) && !healthy(other(n), g)) return true;
        if (!decision || !replicated) return false;
        auto const mark = decision->old_copies.find(replicated->name);
        return mark != decision->old_copies.end() && mark->second.node == n && !healthy(other(n), g);
    }

    // The groups that a healthy node could run and none does.
    std::vector<std::pair<GroupSpec const*, NodeIndex>> idle() const {
        std::vector<std::pair<GroupSpec const*, NodeIndex>> found;
        for (auto const& g : spec_.groups) {
            if (settled_.contains(g.name) || serves(NodeIndex::a, g) || serves(NodeIndex::b, g)) continue;
            for (NodeIndex n : {NodeIndex::a, NodeIndex::b})
                if (healthy(n, g) && !was_left_behind(n, g) && !any_companion(spec_, g, [&](GroupSpec const& c) { return !healthy(n, c); })) {
                    found.emplace_back(&g, n);
                    break;
                }
        }
        return found;
    }

    void wait(Verdict& verdict, Schedule const& schedule) {
        Ns const until = c_.now + patience(spec_), lasts = 2 * spec_.timing.permit.count();
        Ns well_since = never;
        while (c_.now < until) {
            c_.run_until(c_.now + std::min<Ns>(spec_.timing.suspect.count(), 200 * ms));
            for (NodeIndex n : {NodeIndex::a, NodeIndex::b})
                if (dark_[at(n)]) c_.power_cut(n);  // a fence device has switched it on again: there is no power
            give_orders();
            if (!orders_.empty() || !idle().empty()) well_since = never;
            else if (well_since == never) well_since = c_.now;
            else if (c_.now - well_since >= lasts) return;
        }
        for (auto const& [group, n] : idle()) verdict.findings.push_back({group->name, schedule, n, why(*group, n)});
    }

    void give_orders() {
        for (NodeIndex n : {NodeIndex::a, NodeIndex::b}) {
            if (orders_.empty() || !c_.machine(n).node || c_.machine(n).node->status(c_.now_at(n)).permit == PermitSource::none) continue;
            for (auto const& o : orders_) c_.command(n, o);
            orders_.clear();
        }
    }

    // The first rule that explains it, as the configuration's author would look for it.
    std::string why(GroupSpec const& g, NodeIndex n) const {
        std::string const here = name_of(spec_, n), there = name_of(spec_, other(n));
        for (auto const& r : g.resources)
            if (r.affects_group && !r.possible[at(n)] && !g.possible[at(n)]) return r.name + " may run only on " + there + " (possible=\"" + there + "\"). Allow the resource on " + here + " too, or accept the downtime";
        if (c_.has_gateway() && !c_.permitted(other(n)) && !fails_over_on_gateway(g))
            return "the group does not fail over on the gateway vote, because " + std::string(why_no_gateway_failover(g)) + ". Use a witness as the third vote, or accept the downtime";
        if (!c_.permitted(n) && third_vote_of(spec_) == ThirdVote::none) return here + " has only one of two votes, and therefore has no quorum. Add a third vote with <quorum disk=\"...\"/>";
        auto const& machine = c_.machine(n);
        if (!machine.node) return "clusterd is not running on " + here;
        Status const status = machine.node->status(c_.now_at(n));
        if (status.permit == PermitSource::none) return here + " has no permit to run resources, and therefore may not run any group";
        auto const state = std::find_if(status.groups.begin(), status.groups.end(), [&](GroupStatus const& x) { return x.name == g.name; });
        if (state == status.groups.end()) return "the group is missing from the status of " + here;
        std::string failed;
        std::int64_t retry = 0;
        for (auto const& r : state->resources)
            if (r.report.state == ResourceState::failed) {
                failed = r.name;
                retry = r.report.retry_wall_ms;
            }
        std::string const again = retry == 0 ? "" : "; the next attempt is in " + std::to_string(std::max<std::int64_t>(1, (retry - c_.now_at(n).wall_ms) / 60'000)) + " min (retry-after)";
        if (state->owner == other(n) && !g.failover_backoff && state->failovers_in_window >= g.failover_limit)
            return (failed.empty() ? std::string("a resource") : failed) + " failed on " + there + ", and the group has reached its failover limit (failover-limit=\"" + std::to_string(g.failover_limit) + "\")" + again;
        if (!failed.empty()) return failed + " failed on " + node_name(spec_, state->owner) + again;
        if (!g.after.empty() && !up(g.after)) return "the group waits for group " + g.after + " (after=\"" + g.after + "\")";
        return state->cause.empty() ? "clusterd reports no reason" : "last change: " + state->cause;
    }
    bool up(std::string const& group) const {
        GroupSpec const* const g = find_group(spec_, group);
        return g && (serves(NodeIndex::a, *g) || serves(NodeIndex::b, *g));
    }

    Spec const& spec_;
    std::set<std::string> const& settled_;
    Cluster c_;
    std::vector<Command> orders_;
    std::array<bool, 2> up_{}, disk_{true, true}, dark_{};
    bool linked_ = true;
};

}  // namespace

std::string describe(Trouble const& t, Spec const& spec) {
    std::string const& node = node_name(spec, t.node);
    switch (t.kind) {
    case Kind::power_lost: return node + " loses power";
    case Kind::power_back: return node + " has power again";
    case Kind::stopped: return "clusterd is stopped on " + node;
    case Kind::links_cut: return "all links between the nodes are cut";
    case Kind::disk_lost: return node + (t.node ? " loses" : " lose") + (spec.quorum_disk ? " the " + disk_or_witness(*spec.quorum_disk) : " the gateway");
    case Kind::network_down: return "network " + t.what + " is down on " + node;
    case Kind::cannot_run: return t.what + " fails on " + node + " and cannot be restarted there";
    case Kind::dies: return t.what + " crashes";
    }
    return {};
}

Ns patience(Spec const& spec) { return 180'000 * ms + 10 * spec.timing.permit.count(); }

std::vector<Schedule> schedules(Spec const& spec, std::size_t count, std::uint64_t seed) {
    Random random(seed);
    auto const all = troubles(spec);
    std::vector<Schedule> out;
    for (auto const& t : all) out.push_back({t});
    std::vector<Schedule> pairs;
    constexpr std::size_t most = 1'000'000;  // of a configuration with thousands of resources some are enough
    for (auto const& first : all)
        for (auto const& second : all) {
            if (pairs.size() >= most) break;
            if (first == second && first.kind != Kind::dies) continue;
            Trouble later = second;
            later.after = settles(spec);
            pairs.push_back({first, second});  // in the same instant
            pairs.push_back({first, later});   // once the first is dealt with
        }
    for (std::size_t i = pairs.size(); i > 1; --i) std::swap(pairs[i - 1], pairs[random.below(i)]);
    // Pairs get at most two thirds of the rest: what takes three has its chance, too.
    std::size_t const rest = count > out.size() ? count - out.size() : 0;
    pairs.resize(std::min(pairs.size(), rest * 2 / 3));
    std::move(pairs.begin(), pairs.end(), std::back_inserter(out));
    while (out.size() < count) out.push_back(longer(random, all, spec));
    return out;
}

Verdict rehearse(ConfigPtr const& config, Schedule const& schedule, std::uint64_t seed, std::set<std::string> const& settled) {
    return Rehearsal(config, seed, settled).run(schedule);
}

Finding shortest(ConfigPtr const& config, Finding finding, std::uint64_t seed) {
    std::set<std::string> others;
    for (auto const& g : config->spec.groups)
        if (g.name != finding.group) others.insert(g.name);
    for (std::size_t i = finding.schedule.size(); i-- > 0;) {
        Schedule less = finding.schedule;
        less.erase(less.begin() + static_cast<std::ptrdiff_t>(i));
        Verdict o = rehearse(config, less, seed, others);
        if (!o.findings.empty()) finding = std::move(o.findings.front());
        i = std::min(i, finding.schedule.size());
    }
    return finding;
}

}  // namespace clusterd::sim
