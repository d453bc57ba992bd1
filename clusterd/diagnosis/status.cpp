// Writes and reads the status document, field by field.
#include "clusterd/diagnosis/status.hpp"

#include "clusterd/diagnosis/verdict_json.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/diagnosis/data_json.hpp"
#include "clusterd/diagnosis/diagnosis_json.hpp"
#include "clusterd/diagnosis/group_checks_json.hpp"
#include "clusterd/diagnosis/hold_json.hpp"
#include "clusterd/diagnosis/stay_text.hpp"
#include "clusterd/wire/json_fields.hpp"
#include "clusterd/diagnosis/takeover_evidence.hpp"
#include "clusterd/diagnosis/replication_json.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>

namespace clusterd {
namespace {

using namespace json_fields;

template <class E>
struct Spelling {
    E value;
    std::string_view text;
};

constexpr std::array resource_states{
    Spelling{ResourceState::offline, "offline"}, Spelling{ResourceState::online_pending, "online-pending"},
    Spelling{ResourceState::online, "online"},   Spelling{ResourceState::offline_pending, "offline-pending"},
    Spelling{ResourceState::failed, "failed"},   Spelling{ResourceState::unknown, "unknown"},
};
constexpr std::array group_states{
    Spelling{GroupState::offline, "offline"}, Spelling{GroupState::online_pending, "online-pending"},
    Spelling{GroupState::online, "online"},   Spelling{GroupState::offline_pending, "offline-pending"},
    Spelling{GroupState::failed, "failed"},   Spelling{GroupState::partial_online, "partial-online"},
    Spelling{GroupState::unknown, "unknown"},
};
constexpr std::array node_states{
    Spelling{NodeState::up, "up"},         Spelling{NodeState::seeking, "seeking"}, Spelling{NodeState::down, "down"},
    Spelling{NodeState::paused, "paused"}, Spelling{NodeState::unknown, "unknown"},
};
constexpr std::array quorum_states{
    Spelling{QuorumState::ok, "ok"},         Spelling{QuorumState::slow, "slow"},
    Spelling{QuorumState::failed, "failed"}, Spelling{QuorumState::uninitialised, "uninitialised"},
    Spelling{QuorumState::none, "none"},
};
constexpr std::array fence_states{Spelling{FenceState::unknown, "unknown"}, Spelling{FenceState::ready, "ready"}, Spelling{FenceState::failed, "failed"}, Spelling{FenceState::fencing, "fencing"}};
constexpr std::array permit_sources{
    Spelling{PermitSource::none, "none"},
    Spelling{PermitSource::joined, "joined"},
    Spelling{PermitSource::alone, "alone"},
};
constexpr std::array healths{
    Spelling{Health::none, "none"},     Spelling{Health::ok, "ok"},           Spelling{Health::degraded, "degraded"},
    Spelling{Health::failed, "failed"}, Spelling{Health::unknown, "unknown"},
};
constexpr std::array protections{
    Spelling{Protection::reservation, "reservation"},
    Spelling{Protection::fence, "fence"},
    Spelling{Protection::watchdog, "watchdog"},
    Spelling{Protection::permit, "permit"},
};
constexpr std::array roles{
    Spelling{Role::seeking, "seeking"},
    Spelling{Role::alone, "alone"},
    Spelling{Role::joined, "joined"},
};

template <class Table, class E>
std::string_view spelt(Table const& table, E value) {
    for (auto const& s : table) {
        if (s.value == value) return s.text;
    }
    return "unknown";  // no table lacks a value; a wrong cast shall not crash a status
}
// For Fields::choice.
template <class Table>
auto reader(Table const& table) {
    return [&table](std::string_view text) {
        std::optional<decltype(table[0].value)> found;
        for (auto const& s : table) {
            if (s.text == text) found = s.value;
        }
        return found;
    };
}

std::string hex(std::uint64_t number) {
    return fmt::format("{:016x}", number);
}

std::uint64_t unhex(Fields const& in, std::string_view name) {
    std::string const text = in.text(name);
    std::uint64_t number = 0;
    auto const [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number, 16);
    if (text.empty() || failed != std::errc{} || end != text.data() + text.size()) {
        throw Bad(in.path(name) + ": a hexadecimal string is expected");
    }
    return number;
}

json::value never_negative(std::int64_t ms) {
    return ms < 0 ? json::value(nullptr) : json::value(ms);
}

json::value node_name(Status const& s, std::optional<NodeIndex> node) {
    return node ? json::value(s.nodes[at(*node)].name) : json::value(nullptr);
}

// ---- writing ----------------------------------------------------------------------------------------------------------------

json::object node_json(NodeStatus const& n) {
    json::array links;
    for (auto const& l : n.links) {
        links.push_back(json::object{
            {"address", l.address}, {"state", l.up ? "up" : "down"}, {"last_heard_ms", never_negative(l.last_heard_ms)}});
    }
    return {{"name", n.name},     {"state", spell(n.state)}, {"incarnation", hex(n.incarnation)},
            {"paused", n.paused}, {"leaving", n.leaving},    {"flapping", n.flapping},
            {"scheduling_delay_ms", never_negative(n.scheduling_delay.count() < 0 ? -1 : to_ms(n.scheduling_delay))},
            {"disk_latency_ms", never_negative(n.disk_latency.count() < 0 ? -1 : to_ms(n.disk_latency))}, {"links", std::move(links)}};
}

json::object quorum_json(Status const& s) {
    json::array slots;
    for (std::size_t i = 0; i < s.quorum.slots.size(); ++i) {
        auto const& slot = s.quorum.slots[i];
        if (!slot) continue;
        slots.push_back(json::object{{"node", s.nodes[i].name},
                                     {"incarnation", hex(slot->incarnation)},
                                     {"beat", slot->beat},
                                     {"state", spell(slot->state)},
                                     {"alone_term", slot->alone_term},
                                     {"stopped_term", slot->stopped_term},
                                     {"newest_term", slot->newest.term},
                                     {"newest_index", slot->newest.index},
                                     {"written", rfc3339(slot->wall_ms)}});
    }
    ThirdVote const vote = third_vote_of(s.quorum.disk, s.quorum.tiebreaker);
    return {{"disk", text_or_null(s.quorum.disk)},
            {"state", spell(s.quorum.state)},
            {"latency_ms", std::max<std::int64_t>(s.quorum.latency_ms, 0)},
            {"message", s.quorum.message},
            {"third_vote", third_vote_word(vote)},
            {"promise", promise_of(vote)},
            {"gateway", text_or_null(s.quorum.tiebreaker.gateway)},
            {"gateway_responds", s.quorum.gateway_responds},
            {"slots", std::move(slots)}};
}

// There may be thousands of resources, and the loop that writes them has heartbeats to send: so these are written as text at once.
class Text {
public:
    explicit Text(std::string& out) : out_(out) {}
    void raw(std::string_view text) { out_.append(text); }
    void quoted(std::string_view text) {
        bool const plain = std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c < 0x7f && c != '"' && c != '\\'; });
        if (!plain) return raw(json::serialize(json::string(with_valid_utf8(std::string(text)))));
        out_.push_back('"');
        raw(text);
        out_.push_back('"');
    }
    void field(std::string_view name_with_colon, std::string_view value) { raw(name_with_colon), quoted(value); }
    void field(std::string_view name_with_colon, std::int64_t value) { raw(name_with_colon), raw(fmt::format_int(value).c_str()); }
    void field(std::string_view name_with_colon, bool value) { raw(name_with_colon), raw(value ? "true" : "false"); }
    void time_or_null(std::string_view name_with_colon, std::int64_t ms, bool known) { raw(name_with_colon), known ? quoted(rfc3339(ms)) : raw("null"); }
    void times(std::string_view name_with_colon, std::vector<std::int64_t> const& all) {
        raw(name_with_colon), raw("[");
        for (auto const& ms : all) raw(&ms == &all.front() ? "" : ","), quoted(rfc3339(ms));
        raw("]");
    }
    void node_or_null(std::string_view name_with_colon, Status const& s, std::optional<NodeIndex> node) { raw(name_with_colon), node ? quoted(s.nodes[at(*node)].name) : raw("null"); }

private:
    std::string& out_;
};

void write_standby(Text& out, Status const& s, NodeIndex node, ResourceReport const& report) {
    out.node_or_null(",\"standby\":{\"node\":", s, node);
    out.field(",\"state\":", spell(report.state));
    out.time_or_null(",\"since\":", report.since_wall_ms, true);
    out.field(",\"health\":", spell(report.health));
    out.field(",\"restarts_in_window\":", std::int64_t{report.restarts_in_window});
    out.field(",\"message\":", report.message);
    out.raw("}");
}

void write_resource(Text& out, Status const& s, GroupStatus const& g, ResourceStatus const& r) {
    out.field("{\"name\":", r.name);
    out.field(",\"type\":", r.type);
    out.field(",\"state\":", spell(r.report.state));
    out.time_or_null(",\"since\":", r.report.since_wall_ms, true);
    out.field(",\"health\":", spell(r.report.health));
    out.field(",\"restarts_in_window\":", std::int64_t{r.report.restarts_in_window});
    out.times(",\"restarts_count_until\":", r.restarts_until);
    out.field(",\"message\":", r.report.message);
    out.time_or_null(",\"retry\":", r.report.retry_wall_ms, r.report.retry_wall_ms != 0);
    out.field(",\"stopped\":", r.report.stopped);
    out.field(",\"waiting\":", r.report.blocked);
    out.field(",\"stale_ms\":", r.stale_ms);
    if (!r.last_failure.empty()) out.field(",\"last_failure\":", r.last_failure);
    if (!r.address.empty()) out.field(",\"address\":", r.address);
    if (r.report.probation != Probation::none) out.field(",\"probation\":", std::string_view(r.report.probation == Probation::failed ? "failed" : "begun"));
    if (r.held_offline) out.field(",\"held_offline\":", true);
    if (r.report.fault_follows) out.field(",\"fault_follows\":", true);
    if (r.report.shared_fault) out.field(",\"shared_fault\":", true);
    if (r.report.crashes != 0) out.field(",\"crashes\":", std::int64_t{r.report.crashes});
    if (r.report.stay != Stay::none) out.field(",\"stay\":", stay_name(r.report.stay));
    if (r.report.stays_until_wall_ms != 0) out.time_or_null(",\"stays_until\":", r.report.stays_until_wall_ms, true);
    if (r.hold) out.raw(",\"hold\":" + hold_json(*r.hold));
    if (r.on_standby && g.owner) write_standby(out, s, other(*g.owner), *r.on_standby);
    if (s.replicated.contains(r.name)) out.raw(",\"replication\":" + write(replication_json(s, r.name)));
    out.raw("}");
}

void write_group(Text& out, Status const& s, GroupStatus const& g) {
    out.field("{\"name\":", g.name);
    out.field(",\"state\":", spell(g.state));
    out.node_or_null(",\"owner\":", s, g.owner);
    out.field(",\"wanted\":", g.wanted_online ? std::string_view("online") : std::string_view("offline"));
    out.node_or_null(",\"draining_to\":", s, g.draining_to);
    out.field(",\"cause\":", g.cause);
    out.field(",\"note\":", g.note);
    out.field(",\"failovers_in_window\":", std::int64_t{g.failovers_in_window});
    out.times(",\"failovers_count_until\":", g.failovers_until);
    out.field(",\"failover_limit\":", std::int64_t{g.failover_limit});
    out.field(",\"failover_backoff\":", g.failover_backoff);
    out.field(",\"maintenance\":", g.maintenance_until != 0);
    out.time_or_null(",\"maintenance_until\":", g.maintenance_until, g.maintenance_until != 0 && g.maintenance_until < persistent_maintenance_ms);
    if (is_persistent_maintenance(g.maintenance_until)) out.field(",\"maintenance_persistent\":", true);
    out.field(",\"protection\":", spelt(protections, g.protection));
    out.field(",\"shared_disk\":", g.shared_disk);
    if (!g.with.empty()) out.field(",\"with\":", g.with);
    if (!g.checks.empty()) out.raw(",\"checks\":"), out.raw(group_checks_json(s, g));
    if (auto const trials = trials_of(g); !trials.empty()) out.raw(",\"trials\":"), out.raw(trials_json(trials));
    if (TrialStatus const* const evidence = takeover_evidence_of(g)) out.raw(",\"evidence\":"), out.raw(takeover_evidence_json(*evidence));
    if (!g.failover.answer.empty()) out.raw(",\"failover\":"), out.raw(failover_verdict_json(g.failover));
    if (!g.data.empty()) out.raw(",\"data\":"), out.raw(data_json(g.data));
    if (g.finishing) {
        out.node_or_null(",\"finishing\":{\"node\":", s, g.finishing->node);
        out.field(",\"connections\":", g.finishing->connections);
        out.field(",\"remaining_ms\":", g.finishing->remaining_ms);
        out.raw("}");
    }
    out.raw(",\"resources\":[");
    for (auto const& r : g.resources) {
        if (&r != &g.resources.front()) out.raw(",");
        write_resource(out, s, g, r);
    }
    out.raw("]}");
}

// ---- reading ----------------------------------------------------------------------------------------------------------------

std::int64_t instant_of(Fields const& in, std::string_view name) {
    auto const ms = parse_rfc3339(in.text(name));
    if (!ms) throw Bad(in.path(name) + ": a time such as 2026-11-22T19:57:01.042Z is expected");
    return *ms;
}

std::vector<std::int64_t> times_of(Fields const& in, std::string_view name) {
    std::vector<std::int64_t> all;
    if (!in.has(name)) return all;
    for (auto const& t : in.array(name)) {
        auto const ms = t.is_string() ? parse_rfc3339(t.get_string()) : std::nullopt;
        if (!ms) throw Bad(in.path(name) + ": times such as 2026-11-22T19:57:01.042Z are expected");
        all.push_back(*ms);
    }
    return all;
}

std::optional<NodeIndex> read_node_name(Status const& s, Fields const& in, std::string_view name) {
    if (!in.has(name)) return std::nullopt;
    std::string const text = in.text(name);
    for (auto const n : {NodeIndex::a, NodeIndex::b}) {
        if (s.nodes[at(n)].name == text) return n;
    }
    throw Bad(in.path(name) + ": '" + text + "' is not one of the two nodes");
}

Duration read_ms(Fields const& in, std::string_view name) {
    std::int64_t const n = in.integer(name);
    if (n < 0 || n > INT64_MAX / 1'000'000) throw Bad(in.path(name) + ": is out of range");
    return std::chrono::milliseconds(n);
}

NodeStatus read_node(Fields const& in) {
    NodeStatus n;
    n.name = in.text("name");
    n.state = in.choice("state", reader(node_states));
    n.incarnation = unhex(in, "incarnation");
    n.paused = in.has("paused") && in.flag("paused");
    n.leaving = in.has("leaving") && in.flag("leaving");
    n.flapping = in.has("flapping") && in.flag("flapping");
    if (in.has("scheduling_delay_ms")) n.scheduling_delay = read_ms(in, "scheduling_delay_ms");
    if (in.has("disk_latency_ms")) n.disk_latency = read_ms(in, "disk_latency_ms");
    in.each("links", [&](Fields const& l) {
        std::string const state = l.text("state");
        if (state != "up" && state != "down") throw Bad(l.path("state") + ": up or down is expected");
        n.links.push_back({l.text("address"), state == "up", l.has("last_heard_ms") ? l.integer("last_heard_ms") : -1});
    });
    return n;
}

QuorumStatus read_quorum(Status const& s, Fields const& in) {
    QuorumStatus q;
    q.disk = in.text_or_null("disk");
    q.state = in.choice("state", reader(quorum_states));
    q.latency_ms = in.has("latency_ms") ? in.integer("latency_ms") : -1;
    q.message = in.text_or_null("message");
    std::string const vote = in.has("third_vote") ? in.text("third_vote") : "";
    if (vote == third_vote_word(ThirdVote::fence)) q.tiebreaker.kind = TiebreakerSpec::Kind::fence;
    if (vote == third_vote_word(ThirdVote::gateway)) q.tiebreaker = {TiebreakerSpec::Kind::gateway, in.text_or_null("gateway")};
    q.gateway_responds = in.has("gateway_responds") && in.flag("gateway_responds");
    if (!in.has("slots")) return q;
    in.each("slots", [&](Fields const& f) {
        auto const node = read_node_name(s, f, "node");
        if (!node) throw Bad(f.path("node") + ": is missing");
        Slot slot;
        slot.incarnation = unhex(f, "incarnation");
        slot.beat = f.count("beat");
        slot.state = f.choice("state", reader(roles));
        slot.alone_term = f.count("alone_term");
        slot.stopped_term = f.count("stopped_term");
        slot.newest = {f.count("newest_term"), f.count("newest_index")};
        slot.wall_ms = instant_of(f, "written");
        q.slots[at(*node)] = slot;
    });
    return q;
}

ResourceReport read_resource_report(Fields const& in) {
    ResourceReport report;
    report.state = in.choice("state", reader(resource_states));
    report.since_wall_ms = instant_of(in, "since");
    report.health = in.choice("health", reader(healths));
    report.restarts_in_window = in.small("restarts_in_window");
    report.message = in.text_or_null("message");
    if (in.has("retry")) report.retry_wall_ms = instant_of(in, "retry");
    report.stopped = in.has("stopped") && in.flag("stopped");
    report.blocked = in.has("waiting") && in.flag("waiting");
    return report;
}

ResourceStatus read_resource(Fields const& in) {
    ResourceStatus r;
    r.name = in.text("name");
    r.type = in.text("type");
    r.report = read_resource_report(in);
    r.restarts_until = times_of(in, "restarts_count_until");
    if (in.has("stale_ms")) r.stale_ms = in.integer("stale_ms");
    r.last_failure = in.text_or_null("last_failure");
    r.address = in.text_or_null("address");
    if (in.has("probation")) r.report.probation = in.text("probation") == "failed" ? Probation::failed : Probation::begun;
    r.held_offline = in.has("held_offline") && in.flag("held_offline");
    r.report.fault_follows = in.has("fault_follows") && in.flag("fault_follows");
    r.report.shared_fault = in.has("shared_fault") && in.flag("shared_fault");
    if (in.has("crashes")) r.report.crashes = in.small("crashes");
    if (in.has("stay")) r.report.stay = stay_named(in.text("stay"));
    if (in.has("stays_until")) r.report.stays_until_wall_ms = instant_of(in, "stays_until");
    if (in.has("hold")) r.hold = read_hold(in.object("hold"));
    if (in.has("standby")) r.on_standby = read_resource_report(in.object("standby"));
    return r;
}

FinishingStatus read_finishing(Status const& s, Fields const& in) {
    return {read_node_name(s, in, "node").value_or(s.self), in.small("connections"), in.small("remaining_ms")};
}

// It adds the group's replicated resource to `s`.
GroupStatus read_group(Status& s, Fields const& in) {
    GroupStatus g;
    g.name = in.text("name");
    g.state = in.choice("state", reader(group_states));
    g.owner = read_node_name(s, in, "owner");
    g.draining_to = read_node_name(s, in, "draining_to");
    std::string const wanted = in.text("wanted");
    if (wanted != "online" && wanted != "offline") throw Bad(in.path("wanted") + ": online or offline is expected");
    g.wanted_online = wanted == "online";
    g.cause = in.text_or_null("cause");
    g.note = in.text_or_null("note");
    g.with = in.text_or_null("with");
    if (in.has("checks")) in.each("checks", [&](Fields const& check) { g.checks.push_back(read_group_check(s, check)); });
    if (in.has("trials")) in.each("trials", [&](Fields const& trial) { g.trials.push_back(read_trial_status(trial)); });
    if (in.has("evidence")) g.trials.push_back(read_takeover_evidence(in.object("evidence")));
    if (in.has("failover")) g.failover = read_failover_verdict(in.object("failover"));
    if (in.has("data")) in.each("data", [&](Fields const& data) { g.data.push_back(read_data_status(data)); });
    if (in.has("finishing")) g.finishing = read_finishing(s, in.object("finishing"));
    if (in.has("failovers_in_window")) g.failovers_in_window = in.small("failovers_in_window");
    g.failovers_until = times_of(in, "failovers_count_until");
    if (in.has("failover_limit")) g.failover_limit = in.small("failover_limit");
    g.failover_backoff = in.has("failover_backoff") && in.flag("failover_backoff");
    if (in.has("maintenance") && in.flag("maintenance")) {
        std::string const until = in.text_or_null("maintenance_until");
        auto const ms = parse_rfc3339(until);
        if (!until.empty() && !ms) throw Bad(in.path("maintenance_until") + ": a time such as 2026-11-22T19:57:01.042Z is expected");
        g.maintenance_until = until.empty() ? maintenance_without_end : *ms;
        if (in.has("maintenance_persistent") && in.flag("maintenance_persistent")) g.maintenance_until = persistent_maintenance_ms;
    }
    if (in.has("protection")) g.protection = in.choice("protection", reader(protections));
    g.shared_disk = in.has("shared_disk") && in.flag("shared_disk");
    in.each("resources", [&](Fields const& r) {
        g.resources.push_back(read_resource(r));
        if (!r.has("replication")) return;
        ReplicationStatus& replication = s.replicated[g.resources.back().name] = read_replication(s, r.object("replication"));
        replication.group = g.name;
    });
    return g;
}

Status read_status(Fields const& in) {
    Status s;
    std::size_t count = 0;
    in.each("nodes", [&](Fields const& n) {
        if (count >= 2) throw Bad("nodes: two are expected");
        s.nodes[count++] = read_node(n);
    });
    if (count != 2 || s.nodes[0].name == s.nodes[1].name) throw Bad("nodes: two nodes with different names are expected");
    s.cluster = in.text("cluster");
    auto const self = read_node_name(s, in, "node");
    if (!self) throw Bad("node: is missing");
    s.self = *self;
    s.role = in.choice("role", reader(roles));
    s.term = in.count("term");
    s.decision.index = in.count("index");
    s.decision.term = in.has("decision_term") ? in.count("decision_term") : s.term;
    s.leader = read_node_name(s, in, "leader");
    if (in.has("revision")) s.origin.revision = in.count("revision");
    if (in.has("confirm_until")) {
        auto const until = parse_rfc3339(in.text("confirm_until"));
        if (!until) throw Bad("confirm_until: a time is expected");
        s.confirm_until = *until;
    }
    Fields const permit = in.object("permit");
    s.permit = permit.choice("source", reader(permit_sources));
    s.permit_remaining_ms = permit.integer("remaining_ms");
    if (permit.has("since")) s.role_since_wall_ms = parse_rfc3339(permit.text("since")).value_or(0);
    if (permit.has("worst_margin_ms")) s.worst_margin_ms = permit.integer("worst_margin_ms");
    s.quorum = read_quorum(s, in.object("quorum"));
    in.each("groups", [&](Fields const& g) { s.groups.push_back(read_group(s, g)); });
    if (in.has("fences"))
        in.each("fences", [&](Fields const& f) {
            FenceStatus device;
            device.name = f.text("name");
            device.node = f.text("node") == s.nodes[1].name ? NodeIndex::b : NodeIndex::a;
            device.state = f.choice("state", reader(fence_states));
            device.message = f.text_or_null("message");
            if (f.has("tried")) device.looked_wall_ms = parse_rfc3339(f.text("tried")).value_or(0);
            s.fences.push_back(std::move(device));
        });
    if (in.has("old_copies"))
        in.each("old_copies", [&](Fields const& f) {
            auto const node = read_node_name(s, f, "node");
            if (!node) throw Bad(f.path("node") + ": is missing");
            s.old_copies[f.text("mirror")] = {*node, instant_of(f, "since"), f.text("mark")};
        });
    if (in.has("watchdog")) {
        Fields const watchdog = in.object("watchdog");
        s.watchdog_device = watchdog.text("device");
        s.watchdog_ms = watchdog.integer("timeout_ms");
    }
    if (in.has("facts")) read_facts(in.object("facts"), s);
    if (in.has("warnings")) {
        for (auto const& w : in.array("warnings")) {
            if (!w.is_string()) throw Bad("warnings: strings are expected");
            s.warnings.emplace_back(w.get_string());
        }
    }
    return s;
}

}  // namespace

std::string_view spell(ResourceState v) {
    return spelt(resource_states, v);
}
std::string_view spell(GroupState v) {
    return spelt(group_states, v);
}
std::string_view spell(NodeState v) {
    return spelt(node_states, v);
}
std::string_view spell(QuorumState v) {
    return spelt(quorum_states, v);
}
std::string_view spell(PermitSource v) {
    return spelt(permit_sources, v);
}
std::string_view spell(Health v) {
    return spelt(healths, v);
}
std::string_view spell(FenceState v) {
    return spelt(fence_states, v);
}
std::string_view spell(Role v) {
    return spelt(roles, v);
}

std::string status_json(Status const& s) {
    bool const permitted = s.permit != PermitSource::none && s.permit_remaining_ms > 0;
    json::array nodes;
    for (auto const& n : s.nodes) nodes.push_back(node_json(n));
    json::array warnings;
    for (auto const& w : s.warnings) warnings.push_back(json::value(w));
    json::object document{
        {"cluster", s.cluster},
        {"node", s.nodes[at(s.self)].name},
        {"self", s.nodes[at(s.self)].name},
        {"role", spell(s.role)},
        {"term", s.term},
        {"index", s.decision.index},
        {"decision_term", s.decision.term},
        {"revision", s.origin.revision},
        {"confirm_until", s.confirm_until == 0 ? json::value(nullptr) : json::value(rfc3339(s.confirm_until))},
        {"leader", node_name(s, s.leader)},
        {"permit", json::object{{"source", spell(permitted ? s.permit : PermitSource::none)},
                                {"remaining_ms", permitted ? s.permit_remaining_ms : 0},
                                {"since", s.role_since_wall_ms == 0 ? json::value(nullptr) : json::value(rfc3339(s.role_since_wall_ms))},
                                {"worst_margin_ms", never_negative(s.worst_margin_ms)}}},
        {"nodes", std::move(nodes)},
        {"quorum", quorum_json(s)},
        {"warnings", std::move(warnings)},
        {"diagnosis", diagnosis_json(s)},
    };
    if (s.facts.known) document["facts"] = facts_json(s);
    json::array fences;
    for (auto const& f : s.fences)
        fences.push_back(json::object{{"name", f.name}, {"node", s.nodes[at(f.node)].name}, {"state", spell(f.state)}, {"message", f.message}, {"tried", f.looked_wall_ms == 0 ? json::value(nullptr) : json::value(rfc3339(f.looked_wall_ms))}});
    if (!fences.empty()) document["fences"] = std::move(fences);
    json::array old_copies;
    for (auto const& [mirror, old] : s.old_copies) old_copies.push_back(json::object{{"mirror", mirror}, {"node", s.nodes[at(old.node)].name}, {"since", rfc3339(old.since_wall_ms)}, {"mark", old.mark}});
    if (!old_copies.empty()) document["old_copies"] = std::move(old_copies);
    if (!s.watchdog_device.empty()) document["watchdog"] = json::object{{"device", s.watchdog_device}, {"timeout_ms", s.watchdog_ms}};
    std::string text = write(std::move(document));
    text.pop_back();  // the closing brace
    constexpr std::size_t usual_group_bytes = 512, usual_resource_bytes = 256;
    std::size_t expected = text.size();
    for (auto const& g : s.groups) expected += usual_group_bytes + g.resources.size() * usual_resource_bytes;
    text.reserve(expected);  // A text of megabytes would be copied each time that it grows.
    Text out(text);
    out.raw(",\"groups\":[");
    for (auto const& g : s.groups) {
        if (&g != &s.groups.front()) out.raw(",");
        write_group(out, s, g);
    }
    out.raw("]}");
    return text;
}

Result<Status> parse_status(std::string_view text) {
    return read<Status>(text, "the status", read_status);
}

}  // namespace clusterd
