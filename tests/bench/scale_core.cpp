// What the core and its formats cost with N resources: two whole nodes in one process and virtual time, where everything asked for is done within
// milliseconds, and the CPU time of each step is measured. Called by tests/bench/scale; `scale_core N...` prints a line of JSON for each N.
#include "clusterd/core/node/node.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "clusterd/wire/decision.hpp"
#include "clusterd/wire/report.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/sync.hpp"
#include "config/parse.hpp"

#include <malloc.h>
#include <time.h>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace clusterd;
using namespace std::chrono_literals;

constexpr std::size_t members = 10;  // of a group
constexpr int repeated = 11;

double cpu_us() {
    timespec t{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return static_cast<double>(t.tv_sec) * 1e6 + static_cast<double>(t.tv_nsec) / 1e3;
}

std::string xml(std::size_t resources, int limit = 3) {
    std::string out = "<cluster name=\"scale\">\n  <node name=\"alpha\"> <link address=\"192.0.2.1\"/> </node>\n  <node name=\"beta\"> <link address=\"192.0.2.2\"/> </node>\n"
                      "  <quorum disk=\"/dev/quorum\"/>\n";
    for (std::size_t g = 0; g * members < resources; ++g) {
        std::string const name = "g" + std::to_string(g);
        out += "  <group name=\"" + name + "\" preferred=\"alpha\">\n";
        for (std::size_t r = 0; r < members && g * members + r < resources; ++r) {
            out += "    <dummy name=\"" + name + "-r" + std::to_string(r) + "\"" + (r == 0 ? "" : " depends=\"" + name + "-r0\"");
            out += g == 0 && r == 1 ? "> <restart limit=\"" + std::to_string(limit) + "\"/> </dummy>\n" : "/>\n";
        }
        out += "  </group>\n";
    }
    return out + "</cluster>\n";
}

ConfigPtr config_of(std::string text) {
    ParseResult parsed = parse_config(text, "scale.xml");
    if (!parsed.spec) {
        std::fprintf(stderr, "%s\n", parsed.problems.empty() ? "no configuration" : format(parsed.problems.front(), "scale.xml").c_str());
        std::exit(3);
    }
    auto config = std::make_shared<Config>();
    config->hash = hash_config(text);
    config->xml = std::move(text);
    config->spec = std::move(*parsed.spec);
    return config;
}

struct Spent {
    double sum = 0, longest = 0;
    long steps = 0;
    std::uint64_t sent = 0;  // bytes over the sync channel, unsealed
};

class World {
public:
    explicit World(ConfigPtr c) : config_(std::move(c)) {}

    void power_on(NodeIndex n) {
        StartState s;
        s.self = n;
        s.incarnation = ++last_incarnation_;
        s.seed = config_;
        s.terms = terms_[at(n)];
        s.stored = stored_[at(n)];
        s.store = 100 + at(n);
        s.cluster = s.stored ? s.stored->cluster : Uuid{};
        nodes_[at(n)].emplace(std::move(s), now());
        ++life_[at(n)];
        tell(n, 0ns, event::Tick{});
    }
    void power_cut(NodeIndex n) {
        nodes_[at(n)].reset();
        ++life_[at(n)];
        online_[at(n)] = 0;
        ordered_ = {};
        if (nodes_[at(other(n))] && std::exchange(up_, false)) tell(other(n), 1s, event::SyncDown{});
    }

    // False: that never was so.
    template <class Done>
    bool run_until(Duration at_most, Done const& done) {
        for (Instant const end = time_ + at_most; !done();) {
            if (queue_.empty() || queue_.begin()->first > end) {
                time_ = end;
                return done();
            }
            Due const due = std::move(queue_.begin()->second);
            time_ = queue_.begin()->first;
            queue_.erase(queue_.begin());
            bool const stale = due.tick != 0 && due.tick != ticks_[at(due.node)];  // it was to be woken at another time since
            if (due.life == life_[at(due.node)] && !stale) step(due.node, due.event);
        }
        return true;
    }
    void pass(Duration by) { run_until(by, [] { return false; }); }

    void tell(NodeIndex n, Duration after, Event e) { queue_.emplace(time_ + after, Due{n, life_[at(n)], std::move(e), 0}); }

    Now now() const { return {time_, 1'700'000'000'000 + to_ms(time_ - Instant{}), 720}; }
    Node& node(NodeIndex n) { return *nodes_[at(n)]; }
    std::size_t online(NodeIndex n) const { return online_[at(n)]; }  // as far as the node was told

    Spent spent;                             // since it was last set back
    std::vector<double> heartbeats;          // each step of a heartbeat, while they are wanted
    bool watch_heartbeats = false;
    std::array<std::optional<double>, 2> first_start;  // CPU time, of spent.sum: when the first start was ordered

private:
    struct Due {
        NodeIndex node;
        std::uint64_t life;
        Event event;
        std::uint64_t tick = 0;
    };

    void step(NodeIndex n, Event const& e) {
        if (auto const* c = std::get_if<event::ResourceChanged>(&e); c && c->action != 0) {
            if (c->state == ResourceState::online) ++online_[at(n)];
            else if (stopping_.erase({n, c->resource}) != 0) --online_[at(n)];
        }
        double const before = cpu_us();
        Effects const effects = nodes_[at(n)]->step(now(), e);
        Instant const wake = nodes_[at(n)]->next_wakeup();
        double const took = cpu_us() - before;
        spent.sum += took;
        spent.longest = std::max(spent.longest, took);
        ++spent.steps;
        if (watch_heartbeats && std::holds_alternative<event::HeartbeatReceived>(e)) heartbeats.push_back(took);
        for (auto const& effect : effects) std::visit([&](auto const& x) { perform(n, x); }, effect);
        ++ticks_[at(n)];
        if (wake != forever) queue_.emplace(std::max(wake, time_), Due{n, life_[at(n)], event::Tick{}, ticks_[at(n)]});
        if (!up_ && nodes_[0] && nodes_[1]) {
            up_ = true;
            for (auto i : {NodeIndex::a, NodeIndex::b}) tell(i, 1ms, event::SyncUp{});
        }
    }

    template <class Other>
    void perform(NodeIndex, Other const&) {}
    void perform(NodeIndex n, effect::SendHeartbeat const& e) {
        if (nodes_[at(other(n))]) tell(other(n), 100us, event::HeartbeatReceived{e.heartbeat, 0});
    }
    void perform(NodeIndex n, effect::SendSync const& e) {
        auto const* s = std::get_if<sync::StoreDecision>(&e.message);
        DecisionPtr const before = s ? std::exchange(ordered_[at(n)], s->decision) : nullptr;
        spent.sent += before ? encode_decision_change(*before, *s->decision).size() : encode_sync(e.message).size();  // as link/replica does
        if (up_ && nodes_[at(other(n))]) tell(other(n), 200us, event::SyncReceived{e.message});
    }
    void perform(NodeIndex n, effect::Persist const& e) {
        terms_[at(n)] = e.terms;
        if (e.decision) stored_[at(n)] = e.decision;
        tell(n, 1ms, event::Persisted{e.ticket, true, {}});
    }
    void perform(NodeIndex n, effect::DiskCycle const& e) {
        slots_[at(n)] = e.mine;
        tell(n, 1ms, event::CycleDone{e.id, true, time_, slots_[at(other(n))], {}});
    }
    void perform(NodeIndex n, effect::DiskRead const& e) {
        tell(n, 1ms, event::DiskReadDone{e.id, true, time_, slots_[at(n)], slots_[at(other(n))], 7, Uuid{1}, {}});
    }
    void perform(NodeIndex n, effect::DiskStoreDecision const& e) {
        areas_[at(n)][e.area] = e.decision;
        tell(n, 2ms, event::DiskDecisionStored{e.id, true, e.area, {}});
    }
    void perform(NodeIndex n, effect::DiskLoadDecisions const& e) {
        DecisionPtr newest;
        for (std::size_t i = 0; i < 2; ++i)
            if (slots_[i].newest.exists() && slots_[i].newest > id_of(newest)) newest = areas_[i][slots_[i].area];
        tell(n, 1ms, event::DiskDecisionsLoaded{e.id, true, newest, {}});
    }
    void perform(NodeIndex n, effect::ResourceAction const& e) {
        if (e.kind == ActionKind::prepare) return;
        if (e.kind == ActionKind::start) {
            if (!first_start[at(n)]) first_start[at(n)] = spent.sum;
        }
        if (e.kind == ActionKind::stop || e.kind == ActionKind::kill) stopping_.insert({n, e.resource});
        tell(n, 1ms, event::ResourceChanged{e.resource, e.action, e.kind == ActionKind::start ? ResourceState::online : ResourceState::offline, {}});
    }

    ConfigPtr config_;
    Instant time_{1'000'000'000};
    std::multimap<Instant, Due> queue_;
    std::array<std::optional<Node>, 2> nodes_;
    std::array<std::uint64_t, 2> life_{}, ticks_{};
    Incarnation last_incarnation_ = 10;
    std::array<Terms, 2> terms_;
    std::array<DecisionPtr, 2> stored_;
    std::array<Slot, 2> slots_;
    std::array<std::array<DecisionPtr, 2>, 2> areas_;
    std::array<std::size_t, 2> online_{};
    std::set<std::pair<NodeIndex, std::string>> stopping_;
    std::array<DecisionPtr, 2> ordered_;  // the last that was sent to the other
    bool up_ = false;
};

double part(std::vector<double> values, double share) {
    if (values.empty()) return -1;
    std::sort(values.begin(), values.end());
    return values[static_cast<std::size_t>(share * static_cast<double>(values.size() - 1))];
}

// name: [median, least, most]
class Line {
public:
    void add(char const* name, std::vector<double> const& values) {
        char text[160];
        std::snprintf(text, sizeof text, "%s\"%s\": [%.3f, %.3f, %.3f]", out_.empty() ? "" : ", ", name, part(values, 0.5), part(values, 0), part(values, 1));
        out_ += text;
    }
    void print(std::size_t n) const {
        std::printf("{\"resources\": %zu, %s}\n", n, out_.c_str());
        std::fflush(stdout);
    }

private:
    std::string out_;
};

template <class What>
std::vector<double> timed(int times, What const& what) {
    std::vector<double> took;
    for (int i = 0; i < times; ++i) {
        double const before = cpu_us();
        what();
        took.push_back(cpu_us() - before);
    }
    return took;
}

bool measure(std::size_t n, int times) {
    Line line;
    std::string const text = xml(n);
    ConfigPtr config;
    line.add("parse_us", timed(times, [&] { config = config_of(text); }));
    std::size_t const heap = mallinfo2().uordblks;
    World w(config);
    NodeIndex owner = NodeIndex::a;
    auto const failed = [&](char const* what) {
        std::fprintf(stderr, "%zu resources: %s never came about\n", n, what);
        return false;
    };
    for (auto each : {NodeIndex::a, NodeIndex::b}) w.power_on(each);
    if (!w.run_until(120s, [&] { return w.online(owner) == n; })) return failed("the first start");
    w.pass(2s);
    line.add("first_start_ms", {w.spent.sum / 1e3});
    line.add("heap_per_resource_both_nodes", {static_cast<double>(mallinfo2().uordblks - heap) / static_cast<double>(n)});

    w.watch_heartbeats = true;
    w.spent = {};
    w.pass(5s);
    w.watch_heartbeats = false;
    line.add("heartbeat_us", w.heartbeats);
    line.add("heartbeat_p99_us", {part(w.heartbeats, 0.99)});
    line.add("idle_ms_per_s", {w.spent.sum / 5e3});

    // What follows takes a second in which as much is idle as in the one before it.
    std::vector<double> us, bytes;
    auto const second = [&](auto const& begin) {
        w.spent = {};
        w.pass(1s);
        double const idle = w.spent.sum;
        w.spent = {};
        begin();
        w.pass(1s);
        us.push_back(std::max(0.0, w.spent.sum - idle));
        bytes.push_back(static_cast<double>(w.spent.sent));
    };
    for (int i = 0; i < times; ++i) second([&] { w.tell(owner, 0ns, event::ResourceChanged{"g0-r3", 0, ResourceState::failed, "died"}), w.tell(owner, 500ms, event::CommandGiven{{std::to_string(i), Verb::reset, "g0-r3", {}}}); });
    line.add("restart_us", us), line.add("restart_bytes", bytes);
    us.clear(), bytes.clear();
    for (int i = 0; i < times; ++i) second([&] { w.tell(owner, 0ns, event::CommandGiven{{"o" + std::to_string(i), i % 2 == 0 ? Verb::offline : Verb::online, "g0-r1", {}}}); });
    if (times % 2 == 1) second([&] { w.tell(owner, 0ns, event::CommandGiven{{"last", Verb::online, "g0-r1", {}}}); });
    line.add("command_us", us), line.add("command_bytes", bytes);
    us.clear(), bytes.clear();
    for (int i = 0; i < times; ++i) {
        Command c{"a" + std::to_string(i), Verb::apply, {}, {}};
        c.config = config_of(xml(n, 4 + i % 2));
        second([&] { w.tell(owner, 0ns, event::CommandGiven{c}); });
    }
    line.add("one_attribute_applied_us", us), line.add("one_attribute_applied_bytes", bytes);

    // The owner is lost, again and again: from one node to the other.
    std::vector<double> decide, orders, total;
    for (int i = 0; i < times; ++i) {
        NodeIndex const to = other(owner);
        w.first_start = {};
        w.power_cut(owner);
        if (!w.run_until(10s, [&] { return w.node(to).permit_end() > w.now().mono && w.node(to).resume_state().role == Role::alone; })) return failed("being alone");
        w.spent = {};
        if (!w.run_until(60s, [&] { return w.online(to) == n; })) return failed("a takeover");
        decide.push_back(*w.first_start[at(to)] / 1e3);
        orders.push_back(w.spent.longest / 1e3);
        total.push_back(w.spent.sum / 1e3);
        w.power_on(owner);
        owner = to;
        w.pass(3s);
    }
    line.add("takeover_until_first_order_ms", decide), line.add("takeover_longest_step_ms", orders), line.add("takeover_until_online_ms", total);

    DecisionPtr const decision = w.node(owner).decision();
    std::string encoded;
    line.add("decision_encode_us", timed(times, [&] { encoded = encode_decision(*decision); }));
    line.add("decision_decode_us", timed(times, [&] { if (!decode_decision(encoded)) std::abort(); }));
    line.add("decision_bytes", {static_cast<double>(encoded.size())});
    Status status;
    std::string json;
    line.add("status_us", timed(times, [&] { status = w.node(owner).status(w.now()); }));
    line.add("status_json_us", timed(times, [&] { json = status_json(status); }));
    line.add("status_json_bytes", {static_cast<double>(json.size())});
    line.print(n);
    return true;
}

}  // namespace

int main(int count, char** words) {
    int times = repeated;
    std::vector<std::size_t> sizes;
    for (int i = 1; i < count; ++i)
        if (std::string(words[i]) == "--once") times = 1;
        else sizes.push_back(std::strtoul(words[i], nullptr, 10));
    if (sizes.empty()) sizes = {10, 100, 1000, 10'000};
    bool good = true;
    for (std::size_t const n : sizes) good = measure(n, times) && good;
    return good ? 0 : 1;
}
