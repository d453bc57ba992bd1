#include "clusterd/programs/worker/standby/standby.hpp"

#include "clusterd/programs/worker/standby/slow_inspections.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/programs/worker/standby/takeover_rules.hpp"
#include "clusterd/wire/readiness_words.hpp"
#include "clusterd/wire/lack_facts.hpp"
#include "clusterd/platform/os/device_name.hpp"

#include <fmt/format.h>

#include <sys/statvfs.h>
#include <algorithm>

namespace clusterd {

namespace {

constexpr Duration pace = std::chrono::seconds(45);          // With `patience`, a fault is named within a minute.
constexpr Duration patience = std::chrono::seconds(8);       // for a look; systemd is given 5 s
constexpr Duration hung_after = std::chrono::seconds(60);    // without any answer; a machine that boots may be busy for long
constexpr std::int64_t clocks_apart_ms = 2000;               // more is told: windows of failback and the history go by the wall clock
constexpr std::size_t most_warnings = 10;
constexpr std::size_t inspections_per_turn = 500;  // The loop also has heartbeats to send.
constexpr Duration pace_while_lacking = std::chrono::seconds(3);  // so that a warning does not outlast its cause for long
constexpr std::uint64_t least_free_bytes = 256 << 10;

// f_bfree includes the blocks that are reserved for root.
std::optional<Finding> why_not_writable(std::string const& directory) {
    struct statvfs fs {};
    if (statvfs(directory.c_str(), &fs) != 0) return std::nullopt;
    if ((fs.f_flag & ST_RDONLY) != 0) return Finding{.message = fmt::format("{} is on a read-only filesystem, and a takeover has to write to that directory", directory), .next = "see dmesg, and repair the filesystem", .fault = FaultKind::read_only, .device = os::device_name_of(directory)};
    bool const full = (fs.f_blocks != 0 && fs.f_bfree * fs.f_frsize < least_free_bytes) || (fs.f_files != 0 && fs.f_ffree == 0);
    if (!full) return std::nullopt;
    return Finding{.message = fmt::format("the filesystem of {} is full, and a takeover has to write to that directory", directory), .next = fmt::format("free some space; see df -h {0} and df -i {0}", directory), .fault = FaultKind::full, .device = os::device_name_of(directory)};
}

}  // namespace

Standby::Standby(Loop& loop, Scheduler& scheduler, Hosts& hosts, NodeIndex self, Callbacks callbacks, std::vector<std::string> directories)
    : loop_(loop), hosts_(hosts), self_(self), callbacks_(std::move(callbacks)), directories_(std::move(directories)), changes_(loop, scheduler),
      subscription_(changes_, {.events = true}, [this] { look(); }), task_(scheduler, {.interval = pace}, [this] { begin(); }) {
    hosts_.on_looked([this](std::string const& resource, Inspection found) { take_inspection(resource, std::move(found)); });
    task_.run_within(std::chrono::seconds(5));
}

void Standby::take_inspection(std::string const& resource, Inspection found) {
    hung_.erase(resource);
    if (awaited_.erase(resource) == 0) return;  // too late
    answered_ = loop_.now().mono;
    if (!resource.empty()) unpack_facts_of_lacks(found);
    if (!owned_.contains(resource)) {
        for (auto& l : found.lacks) next_.lacks.emplace_back(std::move(l)).resource = resource;
        for (auto& l : found.remarks) next_.remarks.emplace_back(std::move(l)).resource = resource;
    }
    for (auto& s : found.settings) next_.settings.push_back({resource, std::move(s)});
    if (!is_looking()) finish();
}

// What it stands by for: resources that may run here and whose group the other node has, or that nobody has yet.
void Standby::begin() {
    ConfigPtr const config = callbacks_.config();
    began_ = answered_ = loop_.now().mono;
    next_ = {};
    owned_.clear();
    next_.node = config->spec.nodes[at(self_)].name;
    next_.version = CLUSTERD_VERSION;
    next_.round = ++rounds_;
    for (auto& lack : callbacks_.node()) next_.lacks.push_back(std::move(lack));
    look_at_groups_from(0, config);
}

void Standby::look_at_groups_from(std::size_t place, ConfigPtr const& config) {
    next_turn_.reset();
    if (config != callbacks_.config()) {  // The hosts would not respond for resources that have been removed.
        awaited_.clear();
        return begin();
    }
    DecisionPtr const decision = callbacks_.decision();
    for (std::size_t resources = 0; place < config->spec.groups.size(); ++place) {
        if (resources >= inspections_per_turn) {
            next_turn_ = loop_.at(loop_.now().mono, [this, place, config] { look_at_groups_from(place, config); });
            return;
        }
        GroupSpec const& g = config->spec.groups[place];
        resources += g.resources.size();
        GroupDecision const* const d = decision && decision->groups.contains(g.name) ? &decision->groups.at(g.name) : nullptr;
        if (!d || !d->draining_to) look_at_group(g, d && d->owner == self_);  // what is warm of a group that moves runs here already
    }
    look_at_directories();
    patience_ = loop_.at(loop_.now().mono + patience, [this, config] { review_slow_look(config); });
}

void Standby::review_slow_look(ConfigPtr const& config) {
    if (config != callbacks_.config()) {
        awaited_.clear();
        return begin();
    }
    if (loop_.now().mono - answered_ >= hung_after || std::ranges::includes(hung_, awaited_)) return finish();
    both_.own = interim_readiness(next_, both_.own.value_or(Readiness{}), awaited_);
    tell_own();
    // A host that has been restarted has lost the request. Any other ignores the repetition.
    for (GroupSpec const& group : config->spec.groups) {
        InspectionRequests const requests(config->spec, group, both_.peer);
        for (ResourceSpec const& r : group.resources)
            if (awaited_.contains(r.name)) hosts_.look(r.name, requests.of(r, owned_.contains(r.name)));
    }
    patience_ = loop_.at(loop_.now().mono + patience, [this, config] { review_slow_look(config); });
}

void Standby::look_at_group(GroupSpec const& group, bool owned) {
    ConfigPtr const config = callbacks_.config();
    InspectionRequests const requests(config->spec, group, both_.peer);
    for (auto const& r : group.resources) {
        if (!r.possible[at(self_)] || (owned && !has_settings(r))) continue;
        if (owned) owned_.insert(r.name);
        else next_.looked_at.push_back(r.name);
        if (!owned && is_warm(r) && callbacks_.still_serves(group)) continue;
        awaited_.insert(r.name);
        hosts_.look(r.name, requests.of(r, owned));
    }
}

void Standby::look_at_directories() {
    awaited_.insert("");
    if (thread_) return;  // the previous check still hangs
    thread_ = std::make_unique<IoThread>("standby", loop_, Duration{0});
    thread_->run([this, back = thread_->back(), directories = directories_] {
        Inspection found;
        for (auto const& directory : directories)
            if (auto lack = why_not_writable(directory)) found.lacks.push_back(std::move(*lack));
        back->post([this, found] {
            thread_.reset();
            take_inspection("", found);
        });
    });
}

void Standby::finish() {
    patience_.reset();
    for (auto const& name : awaited_)
        if (!owned_.contains(name))
            next_.lacks.push_back({.message = fmt::format("the readiness check did not finish within {} s, so a device or service that the check needs may hang", hung_after / std::chrono::seconds(1)), .next = "check whether a disk or systemd has stopped responding: see dmesg and systemctl status", .resource = name});
    hung_ = std::exchange(awaited_, {});
    auto const by_resource = [](auto const& a, auto const& b) { return a.resource < b.resource; };
    std::stable_sort(next_.lacks.begin(), next_.lacks.end(), by_resource);
    std::stable_sort(next_.remarks.begin(), next_.remarks.end(), by_resource);
    std::stable_sort(next_.settings.begin(), next_.settings.end(), by_resource);
    both_.own = next_;
    callbacks_.reported(*both_.own, &*both_.own);
    tell_own();
    Instant const now = loop_.now().mono;
    // Inspections that take long are repeated less often.
    next_quick_look_ = now + std::clamp<Duration>(10 * (now - began_), pace_while_lacking, 5 * pace_while_lacking);
    task_.finish();
    look_soon_if_lacking();
}

// A difference between the nodes may be corrected on either of them.
void Standby::look_soon_if_lacking() {
    if (!both_.own || is_looking()) return;
    Readinesses const found = inspected();
    bool const peer_differs = found.peer && both_.peer && found.peer->lacks.size() > both_.peer->lacks.size();
    if (peer_differs || (found.own && !found.own->lacks.empty())) task_.run_within(next_quick_look_ - loop_.now().mono);
}

Readinesses Standby::inspected() const {
    Readinesses found = both_;
    if (DecisionPtr const decision = callbacks_.decision()) add_differences(found, callbacks_.config()->spec, *decision);
    return found;
}

Readinesses Standby::both() const {
    Readinesses all = both_;
    // What a node reports about itself, such as an unusable third vote, is a fact.
    for (auto* const node : {&all.own, &all.peer})
        if (*node)
            for (Finding& lack : (*node)->lacks) lack.definite = lack.definite || lack.resource.empty();
    DecisionPtr const decision = callbacks_.decision();
    if (!decision) return all;
    ConfigPtr const config = callbacks_.config();
    add_differences(all, config->spec, *decision);
    add_placement_limits(all, config->spec, *decision, loop_.now().wall_ms);
    return all;
}

void Standby::tell_own() {
    if (!both_.own) return;
    both_.own->wall_ms = loop_.now().wall_ms;
    callbacks_.tell(peer_line(PeerMessage::readiness, readiness_json(*both_.own)));
}

void Standby::take_peer_report(std::string_view json) {
    auto told = parse_readiness(json);
    if (!told) return;  // of another version: nothing is known of it
    // A report that was delayed looks like a clock that is behind, so a second report has to confirm it.
    std::int64_t const apart = told->wall_ms - loop_.now().wall_ms;
    bool const was_behind = std::exchange(clock_seems_behind_, apart < -clocks_apart_ms);
    bool const unconfirmed = clock_seems_behind_ && !was_behind;
    clock_apart_ms_ = unconfirmed ? 0 : apart;
    if (unconfirmed) callbacks_.tell(peer_line(PeerMessage::readiness_request));
    both_.peer = std::move(*told);
    callbacks_.reported(*both_.peer, both_.own ? &*both_.own : nullptr);
    look_soon_if_lacking();
}

void Standby::look_on_both() {
    callbacks_.tell(peer_line(PeerMessage::readiness_request));
    test_vote_and_look();
}

void Standby::test_vote_and_look() {
    callbacks_.test_vote([this] { look(); });
}

std::vector<Finding> Standby::warnings(Readinesses const& inspected, bool peer_up) const {
    std::vector<Finding> out;
    ConfigPtr const config = callbacks_.config();
    DecisionPtr const decision = callbacks_.decision();
    std::size_t untold = 0;
    auto const add = [&](std::string text, std::string group = {}, std::string about = {}) { out.size() < most_warnings ? out.push_back({Cause::standby_not_ready, std::move(text), {}, std::move(group), std::move(about)}) : void(++untold); };
    Readinesses const& found = peer_up ? inspected : both_;  // status shows the limits of placement in other ways
    for (auto const* r : {&found.own, &found.peer}) {
        if (!*r || (r == &found.peer && !peer_up)) continue;
        auto const node = find_node(config->spec, (*r)->node);
        for (Finding const& lack : (*r)->lacks) {
            std::string const& resource = lack.resource;
            Found const f = resource.empty() ? Found{} : find_by_name(config->spec, resource);
            if (!resource.empty() && !f.resource) continue;  // dropped meanwhile
            bool const has_it_now = f.group && decision && decision->groups.contains(f.group->name) && decision->groups.at(f.group->name).owner == node;
            if (has_it_now) continue;
            std::string const what = with_node_named(lack.message + (lack.next.empty() ? "" : " (" + lack.next + ")"), (*r)->node);
            add(resource.empty() ? fmt::format("{} isn't ready to take over: {}", (*r)->node, what) : fmt::format("{} would not be able to start {}: {}", (*r)->node, resource, what),
                f.group ? f.group->name : "", resource);
            if (untold > 0) continue;
            Finding& warning = out.back();
            warning.definite = lack.definite, warning.node = (*r)->node, warning.fault = lack.fault, warning.device = lack.device;
            for (NextStep step : lack.steps) {
                if (step.node.empty()) step.node = (*r)->node;
                warning.steps.push_back(std::move(step));
            }
        }
    }
    if (peer_up && both_.own && both_.peer && both_.own->version != both_.peer->version)
        add(fmt::format("the nodes run different versions of clusterd: {} on {} and {} on {}. Install the same version on both nodes", both_.own->version, both_.own->node, both_.peer->version, both_.peer->node));
    if (peer_up && both_.peer && std::abs(clock_apart_ms_) > clocks_apart_ms)
        add(fmt::format("the clocks of the nodes are {} s apart. Failback windows and the order of events depend on the clocks. Run chrony or systemd-timesyncd on both nodes", std::abs(clock_apart_ms_) / 1000));
    if (untold > 0) out.push_back({Cause::standby_not_ready, fmt::format("{} more problems would hinder a takeover. 'clusterctl check-standby' lists all problems", untold)});
    return out;
}

}  // namespace clusterd
