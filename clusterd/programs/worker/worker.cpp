#include "clusterd/programs/worker/worker.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/adapters/quorum/witness.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "clusterd/wire/event_kinds.hpp"
#include "config/first_format.hpp"
#include "config/parse.hpp"
#include "config/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <utility>

namespace clusterd {

namespace {

constexpr std::string_view macs_word = "macs";  // a line of the shell's own to the peer: this node's interfaces
constexpr std::array<std::string_view, 2> peer_words = {"do you store", "this is stored"};  // of core's Word: likewise
constexpr std::string_view old_hosts_word = "has old agent hosts";
constexpr std::string_view lets_go_word = "lets go";  // likewise: event::PeerLetsGo. An older clusterd neither says nor reads it
constexpr Duration alive_pace = std::chrono::milliseconds(900);  // the guard's watchdog wants a sign once a second

}  // namespace

Result<ConfigPtr> make_config(std::string xml, std::string const& file_name, Standing standing, Telling* telling) {
    ParseResult parsed = parse_config(xml, file_name, standing);
    if (!parsed.spec) {
        std::string all;
        for (auto const& p : parsed.problems)
            if (!p.warning) all += (all.empty() ? "" : "\n") + format(p, file_name);
        return Error{all};
    }
    auto config = std::make_shared<Config>();
    if (standing == Standing::proposed && !parsed.rewritten.empty()) xml = std::move(parsed.rewritten);  // an older peer can read this
    config->hash = hash_config(xml);
    config->xml = std::move(xml);
    config->spec = std::move(*parsed.spec);
    if (telling) *telling = std::move(parsed.telling);
    return ConfigPtr(std::move(config));
}

// ---- birth ------------------------------------------------------------------------------------------------------------------

Worker::Worker(AsioLoop& loop, WorkerStart start)
    : loop_(loop),
      options_(std::move(start.options)),
      self_(start.node.self),
      shared_(start.shared),
      store_(std::move(start.store)),
      node_(std::make_unique<Node>(start.node, loop.now())),
      shown_config_(node_->config()),
      metrics_page_(loop, [this] { return snapshot(); }),
      late_window_(loop.now().mono),
      warnings_(std::move(start.warnings)),
      file_warnings_(std::move(start.file_warnings)),
      resumed_(start.node.resume.has_value()) {
    Spec const& spec = node_->spec();
    name_ = spec.nodes[at(self_)].name;
    read_ = std::move(start.read);
    Log log(options_.log_format);
    log.in_background(loop);
    history_.emplace(name_, options_.state_dir, *store_, std::move(log));
    guard_ = std::make_unique<GuardClient>(start.guard_fd, [this](GuardEvent e) { loop_.post([this, e] { on_guard(e); }); });
    hosts_ = std::make_unique<Hosts>(loop_, *guard_, [this](Event e) {
        if (auto const* changed = std::get_if<event::ResourceChanged>(&e); changed && fences_->take(*changed)) return;
        happen(std::move(e));
    });
    hosts_->identify(self_, start.node.incarnation);
    fences_ = std::make_unique<Fences>(loop_, *hosts_, self_, Fences::Callbacks{[this](event::FenceDone e) { happen(std::move(e)); }, [this](EventKind kind, Severity severity, std::string const& m) { note(kind, severity, m); },
                                                                              [this](event::ResourceChanged e) { happen(std::move(e)); },
                                                                              [this] { return node_->status(loop_.now()); }});
    managed_units_ = std::make_unique<ManagedUnits>(loop_, self_, options_.run_dir);
    managed_mounts_ = std::make_unique<ManagedMounts>(loop_, self_, options_.run_dir, store_->loaded().decision);
    managed_mounts_->follow(node_->config(), node_->decision(), node_->permit_end() > loop_.now().mono);
    hosts_->on_old_host([this] {
        if (!std::exchange(old_hosts_[at(self_)], true) && replica_) replica_->send_aux(old_hosts_word);
    });
    hosts_->on_stray([this](std::string const& resource, std::string const& message) {
        GroupSpec const* const group = find_by_name(node_->spec(), resource).group;
        record({Severity::error, group ? group->name : "", resource, message, EventKind::stray});
        if (standby_) standby_->look_on_both();  // the owner's answer identifies the filesystem
    });
    alerts_ = std::make_unique<Alerts>(loop_, counts_,
                                       Alerts::Callbacks{.send = [this](host::Alert const& a) { hosts_->alert(a); },
                                                         .hangs = [this](std::uint64_t ticket) { hosts_->alert_hangs(ticket); },
                                                         .note = [this](Severity s, std::string const& m) { note(alerts_fail, s, m); }});
    hosts_->on_alerted([this](std::uint64_t ticket, std::string const& error) { alerts_->answered(ticket, error); });
    emergency_thread_ = std::make_unique<IoThread>("emergency", loop_);
    gate_ = std::make_unique<Gate>(loop_, GateOptions{.table = "clusterd_" + std::to_string(at(self_)),
                                                      .renew_every = spec.timing.permit / 4,
                                                      .interfaces = {},
                                                      .notify = [this](std::string const& m) { note(EventKind::address_gate, Severity::warning, "address gate: " + m); }});
    keeper_ = std::make_unique<AddressKeeper>(
        loop_, spec.nodes[at(other(self_))].name,
        AddressKeeper::Callbacks{.announce = [this](std::string const& resource, int times) { hosts_->announce(resource, times); },
                                 .record = [this](effect::RecordEvent const& e) { record(e); },
                                 .own_macs_changed = [this] { send_own_macs(); }});
    watch_interfaces();
    clients_ = std::make_unique<ClientWatch>(loop_, name_, [this](ClientAnswer const& answer) {
        history_->answered(answer);
        for (auto const& f : history_->failovers())
            if (f.id == answer.failover) counts_.without_answer(f.group, std::chrono::milliseconds(answer.without_ms));
        if (replica_->up()) replica_->send_aux(to_line(answer));
    });
    heard_.assign(spec.nodes[at(self_)].links.size(), long_ago);
    links_ = std::make_unique<Links>(loop_, spec, self_, start.keys.key,
                                     Links::Callbacks{[this](Heartbeat const& h, int link) { heard(h, link); },
                                                      [this](Severity s, std::string m) { note(EventKind::link_problem, s, m); }});
    replica_ = std::make_unique<Replica>(
        loop_, spec, self_, start.node.incarnation, start.keys.key,
        Replica::Callbacks{.up = [this](Incarnation) { peer_reads_additions_ = old_hosts_[at(other(self_))] = false; if (old_hosts_[at(self_)]) replica_->send_aux(old_hosts_word); replica_->send_aux(reads_second_format); replica_->send_aux(lets_go_word); send_own_macs(); send_own_addresses(true); send_own_events(); if (revisions_) replica_->send_aux(revisions_->known()); if (standby_) standby_->peer_up(); if (key_change_) key_change_->peer_up(); if (replica_->up()) happen(event::SyncUp{}); },
                           .down = [this](std::string const&) { if (key_change_) key_change_->peer_down(); happen(event::SyncDown{}); },
                           .message = [this](SyncMessage m) { happen(event::SyncReceived{std::move(m)}); },
                           .aux =
                               [this](std::string const& line) {
                                   if (line == old_hosts_word) return void(old_hosts_[at(other(self_))] = true);
                                   if (line == reads_second_format) return void(peer_reads_additions_ = true);
                                   if (line == lets_go_word) return happen(event::PeerLetsGo{});
                                   for (std::size_t i = 0; i < peer_words.size(); ++i)
                                       if (line == peer_words[i]) return happen(event::PeerSays{static_cast<Word>(i)});
                                   if (take_macs(line) || take_peer_addresses(line) || (standby_ && standby_->take(line)) || (key_change_ && key_change_->take(line)) || (next_disk_ && next_disk_->take(line))) return;
                                   if (auto const answer = parse_client_answer(line)) return history_->answered(*answer);
                                   if (auto const answers = revisions_ ? revisions_->take(line) : std::nullopt) {
                                       for (auto const& a : *answers) replica_->send_aux(a);
                                       return;
                                   }
                                   auto const parsed = parse_events("{\"events\":[" + line + "]}");
                                   if (!parsed) return;
                                   for (auto const& e : *parsed)
                                       if (e.node != name_ && history_->take(e) && api_) api_->event_recorded(e);
                               },
                           .known = [this](Hash const& h) { return known_config(h); },
                           .parse = [this](std::string const& xml) { return read_config(xml, "the cluster's configuration"); },
                           .parse_aside = [this](std::string xml, auto done) { read_config_aside(std::move(xml), "the cluster's configuration", Standing::counts, std::move(done)); },
                           .note = [this](Severity s, std::string m) { note(EventKind::sync_problem, s, m); },
                           .link_up = [this](int link) { return links_->up(link); }});
    watch_networks();
    expected_cluster_ = store_->loaded().cluster;
    use_quorum_disk(start.keys);
    key_change_ = std::make_unique<KeyChange>(loop_, self_, spec.nodes[at(other(self_))].name, options_.key, start.keys,
                                              KeyChange::Callbacks{.use = [this](KeyRing const& keys) { links_->use_keys(keys); replica_->use_keys(keys); },
                                                                   .use_on_disk = [this](KeyRing const& keys, auto sealed) { quorum_ ? quorum_->use_keys(keys, std::move(sealed)) : sealed(Done{}); },
                                                                   .tell = [this](std::string const& line) { if (replica_->up()) replica_->send_aux(line); },
                                                                   .note = [this](Severity s, std::string const& m) { note(EventKind::key_change, s, m); }});
    configured();
    next_disk_ = std::make_unique<NextDisk>(loop_, name_, spec.nodes[at(other(self_))].name,
                                            NextDisk::Callbacks{.open = [this](QuorumPlace const& place) { return open_quorum_disk(place, key_change_->ring(), true); },
                                                                .tell = [this](std::string const& line) { if (replica_->up()) replica_->send_aux(line); },
                                                                .told = [this] { if (api_) api_->event_recorded({}); }});
    standby_ = std::make_unique<Standby>(loop_, *hosts_, self_,
                                         Standby::Callbacks{.config = [this] { return node_->config(); },
                                                            .decision = [this] { return node_->decision(); },
                                                            .node = [this] { return node_lacks(); },
                                                            .tell = [this](std::string const& line) {
                                                                if (replica_ && replica_->up()) replica_->send_aux(line);
                                                            },
                                                            .peer_reported = [this](Readiness const& peer) { managed_mounts_->identify(peer); }},
                                         std::vector{options_.state_dir, options_.run_dir});
}

Worker::~Worker() = default;

Result<Done> Worker::open() {
    for (auto const& w : warnings_) note(EventKind::start_warning, Severity::warning, w);
    for (auto const& w : file_warnings_) note(EventKind::start_warning, Severity::warning, w);
    config_file_ = std::make_unique<ConfigFileWatch>(loop_, options_.config);
    if (!addresses_.empty()) {
        if (!no_gate_.empty()) return Error{no_gate_};
        if (auto const swept = sweep(); !swept) return swept;
    }
    try {
        api_ = std::make_unique<ApiServer>(loop_, options_.run_dir + "/clusterd.sock", static_cast<ApiBackend&>(*this));
    } catch (std::exception const& e) {
        return Error{e.what()};
    }
    return Done{};
}

void Worker::start() {
    read_revisions();
    strays_->start(resumed_);
    guard_->ready();
    serve_metrics();
    happen(event::Tick{});
}

// ---- events -----------------------------------------------------------------------------------------------------------------

void Worker::happen(Event event) {
    queue_.push_back(std::move(event));
    if (handling_) return;  // an effect of the event under way: it waits its turn
    handling_ = true;
    while (!queue_.empty()) {
        Event const e = std::move(queue_.front());
        queue_.pop_front();
        handle(e);
    }
    handling_ = false;
    arm_timer();
}

void Worker::handle(Event const& event) {
    Now const now = loop_.now();
    if (auto const* changed = std::get_if<event::ResourceChanged>(&event)) on_resource(*changed), pending_stops_.ended(changed->action);
    if (auto const* checked = std::get_if<event::HealthResult>(&event)) counts_.check(node_->spec(), *checked);
    if (auto const* cycle = std::get_if<event::CycleDone>(&event); cycle && cycle->ok) counts_.disk_cycles.add(now.mono - cycle->started);
    observations_.see(now.mono, node_->spec().timing, event);
    if (observations_.take_disk_recovery()) loop_.post([this] { standby_->look(); });  // Otherwise its warning would stay for a minute.
    Effects const effects = node_->step(now, event);
    if (shared_) {
        ResumeState const resume = node_->resume_state();
        shared_->write_resume(&resume, sizeof resume);
        if (told_role_ != resume.role) {
            char const* const words[] = {"seeks its peer and the quorum disk", "alone: goes on without its peer", "joined with its peer"};
            told_role_ = resume.role;
            keeper_->role(resume.role);
            guard_->status_line(words[static_cast<int>(resume.role)]);
        }
        shared_->idle.store(node_->idle() ? 1 : 0);
        shared_->alive.fetch_add(1);
    }
    note_revision();
    auto breathe = [many = effects.size() > 1000, breather = Breather()]() mutable {
        if (many) breather.between_work();
    };
    breathe();
    if (node_->config() != shown_config_) configured();  // first: the effects may be about resources that it brings
    managed_mounts_->follow(node_->config(), node_->decision(), node_->permit_end() > now.mono);  // before a driver acts on it
    for (auto const& e : effects) breathe(), std::visit([this](auto const& effect) { do_effect(effect); }, e);
    if (shared_) shared_->stops_until_s.store(pending_stops_.last_deadline());
    managed_units_->follow(node_->config(), node_->decision(), permit_told_ > now.mono);
    if (std::pair const under{node_->decision(), permit_told_ > now.mono}; std::exchange(strays_reviewed_under_, under) != under) strays_->review();
    if (DecisionPtr const d = node_->decision(); quorum_ && d && d->cluster != expected_cluster_) {
        expected_cluster_ = d->cluster;
        quorum_->set_expected_uuid(expected_cluster_);
    }
}

// How late the loop comes is how long a decision may come late: the peer is told the worst of the last second.
void Worker::came(Instant due) {
    Instant const now = loop_.now().mono;
    if (due > now) return;
    late_worst_ = std::max(late_worst_, now - due);
    counts_.scheduling.add(now - due);
}

void Worker::arm_timer() {
    Instant const at = std::min(node_->next_wakeup(), loop_.now().mono + alive_pace);
    if (timer_ && at == timer_for_) return;
    came(timer_for_);  // after a pause what else has happened may be told before the time
    timer_for_ = at;
    timer_.reset();  // first: or the loop would wake up for it once more
    timer_ = loop_.at(at, [this, at] {
        Instant const now = loop_.now().mono;
        came(at);
        timer_for_ = forever;
        if (now - late_window_ >= std::chrono::seconds(1)) {
            auto const us = std::chrono::duration_cast<std::chrono::microseconds>(late_worst_).count();
            late_window_ = now;
            late_worst_ = Duration{0};
            happen(event::Measured{static_cast<std::uint32_t>(std::min<std::int64_t>(us, INT32_MAX))});
            return;
        }
        happen(event::Tick{});
    });
}

void Worker::on_guard(GuardEvent const& e) {
    switch (e.kind) {
    case GuardEvent::Kind::exited: break;  // the agent host's business
    case GuardEvent::Kind::host_gone: hosts_->host_gone(e.host); break;
    case GuardEvent::Kind::leave: happen(event::LeaveRequested{}); break;
    case GuardEvent::Kind::emergency_done: emergency_ended(e.proven, e.message, false); break;
    case GuardEvent::Kind::watchdog_armed: watchdog_armed(e); break;
    case GuardEvent::Kind::closed: loop_.stop(); break;  // the guard is gone: so are we
    }
}

// Of one that this worker asked for the guard tells twice: by its answer, and as it tells of any.
void Worker::emergency_ended(bool proven, std::string const& message, bool answer) {
    if (proven && shared_ && shared_->emergency_done_ns.load() < shared_->emergency_begun_ns.load()) return;  // another one has begun, and will tell
    std::pair const which{shared_ ? shared_->emergency_begun_ns.load() : 0, proven};
    bool const told = answer ? !stop_awaited_ : which.first != 0 && which == stop_told_;
    stop_told_ = which;
    if (told) return;
    stop_awaited_ = false;
    fences_->emergency_stop();
    nothing_is_online();
    happen(event::EmergencyStopped{proven, message});
}

std::string const* Worker::address_of(std::string const& resource) const {
    auto const it = addresses_.find(resource);
    return it == addresses_.end() ? nullptr : &it->second;
}

// The gate is open for an address exactly while its resource is online here. Where that can't be found out just now (a driver beside it has crashed), it
// stays as it is: the permit ends it all the same.
void Worker::on_resource(event::ResourceChanged const& e) {
    if (e.state == ResourceState::unknown) return;
    if (e.state == ResourceState::online) clients_->came(e.resource);
    else if (e.action == 0) clients_->gone(e.resource);
    std::string const* address = address_of(e.resource);
    if (!address) return;
    strays_->reported(e.resource, e.state);
    bool const serves = e.state == ResourceState::online && !stop_awaited_;  // an answer that was on its way opens nothing that an emergency stop has shut
    keeper_->online(e.resource, serves);
    auto const done = serves ? gate_->allow(*address) : gate_->disallow(*address);
    if (!done && gate_->state() != Gate::State::unavailable) note(EventKind::address_gate, Severity::error, "address gate: " + done.error());
}

void Worker::permit(Instant end) {
    bool const look = permit_told_ <= loop_.now().mono || end < permit_told_;  // the guard looks by itself at the end that it knows
    permit_told_ = end;
    if (shared_) {
        shared_->permit_end_ns.store(end > loop_.now().mono ? end.ns : 0);
        if (look && end > loop_.now().mono) guard_->permit_began();
    }
    gate_->permit(end);
    hosts_->perform(effect::Permit{end});
}

void Worker::nothing_is_online() {
    gate_->disallow_all();
    keeper_->nothing_online();
}

// A link over which nothing came for a while: a switch may have learned in between that an address is elsewhere, or forgotten where.
void Worker::heard(Heartbeat const& heartbeat, int link) {
    Instant const now = loop_.now().mono;
    Instant& last = heard_.at(static_cast<std::size_t>(link));
    Timing const& timing = node_->spec().timing;
    bool const back = last != long_ago && now - last > 2 * timing.suspect;
    if (last != long_ago) counts_.heartbeat(static_cast<std::size_t>(link), now - last, timing.heartbeat, timing.permit);
    last = now;
    if (back) keeper_->healed();
    // It came over another link already, and says nothing new: a step for it would cost as much again.
    if (Echo const it{heartbeat.incarnation, heartbeat.sent}; std::exchange(last_heard_, it) == it) return;
    clock_rate_.heard(heartbeat.incarnation, heartbeat.sent, now);
    happen(event::HeartbeatReceived{heartbeat, link});
}

// Waits for the guard's answer on a thread of its own: heartbeats go on meanwhile.
void Worker::emergency() {
    fences_->emergency_stop();
    nothing_is_online();
    stop_awaited_ = true;
    auto const back = emergency_thread_->back();
    emergency_thread_->run([this, back, asked = loop_.now().mono] {
        auto const stopped = guard_->emergency_stop();
        // What was left may have ended since it said so, and then that was told already.
        bool const since = shared_ && shared_->emergency_done_ns.load() >= asked.ns;
        bool const proven = stopped || since;
        back->post([this, proven, message = proven ? std::string() : stopped.error()] { emergency_ended(proven, message, true); });
    });
}

// ---- history ------------------------------------------------------------------------------------------------------------------

void Worker::record(effect::RecordEvent const& e) {
    EventRecord const r = history_->add(loop_.now(), e);
    counts_.recorded(e.kind);
    alerts_->tell(r);
    if (api_) api_->event_recorded(r);
    if (replica_ && replica_->up()) replica_->send_aux(event_json(r));
}

void Worker::note(EventKind kind, Severity severity, std::string const& message) { record({severity, "", "", message, kind}); }

void Worker::send_own_events() {
    for (auto const& e : history_->own_events(200)) replica_->send_aux(event_json(e));
    for (auto const& f : history_->own_failovers(50)) {
        replica_->send(sync::History{f});
        if (f.client_ms >= 0) replica_->send_aux(to_line({f.id, f.phases.empty() ? 0 : f.phases.back().ms, f.client_ms}));
    }
}

// The peer must know which machines are the cluster's own, so that it takes none of them for a stranger.
void Worker::send_own_macs() {
    if (!replica_ || !replica_->up() || keeper_->own_macs().empty()) return;
    std::string line(macs_word);
    for (auto const& mac : keeper_->own_macs()) line += " " + net::format_mac(mac);
    replica_->send_aux(line);
}

bool Worker::take_macs(std::string const& line) {
    auto const words = split_blanks(line);
    if (words.empty() || words.front() != macs_word) return false;
    std::vector<net::Mac> macs;
    for (std::size_t i = 1; i < words.size() && i < 1024; ++i)
        if (auto const mac = net::parse_mac(words[i])) macs.push_back(*mac);
    hosts_->peer_macs(macs);
    keeper_->peer_macs(std::move(macs));
    return true;
}

ConfigPtr Worker::known_config(Hash const& hash) const {
    if (shown_config_ && shown_config_->hash == hash) return shown_config_;
    auto const stored = store_->loaded().decision;
    if (stored && stored->config && stored->config->hash == hash) return stored->config;
    return nullptr;
}

// ---- effects ------------------------------------------------------------------------------------------------------------------

void Worker::do_effect(effect::SendHeartbeat const& e) { links_->send(e.heartbeat); }
void Worker::do_effect(effect::Say const& e) { replica_->send_aux(std::string(peer_words[static_cast<std::size_t>(e.word)])); }
void Worker::do_effect(effect::SendSync const& e) { replica_->send(e.message); }
void Worker::do_effect(effect::Persist const& e) { store_->persist(e); }
void Worker::do_effect(effect::DiskCycle const& e) {
    if (quorum_) quorum_->cycle(e.id, e.mine);
}
void Worker::do_effect(effect::DiskRead const& e) {
    if (quorum_) quorum_->read(e.id);
}
void Worker::do_effect(effect::DiskStoreDecision const& e) {
    if (quorum_) quorum_->store_decision(e.id, e.decision, e.area);
}
void Worker::do_effect(effect::DiskLoadDecisions const& e) {
    if (quorum_) quorum_->load_decisions(e.id, e.known);
}
void Worker::do_effect(effect::Permit const& e) { permit(e.end); }

void Worker::do_effect(effect::ResourceAction const& e) {
    if (e.kind == ActionKind::start && !no_gate_.empty() && address_of(e.resource)) {
        happen(event::ResourceChanged{e.resource, e.action, ResourceState::failed, no_gate_ + ". Then restart clusterd on this node", false});
        return;
    }
    pending_stops_.begun(e, loop_.now().mono);
    if (e.kind == ActionKind::stop || e.kind == ActionKind::kill) clients_->gone(e.resource);
    if (e.kind == ActionKind::stop || e.kind == ActionKind::kill) keeper_->online(e.resource, false);
    if (fences_->holds_back(e)) return;
    if (!address_of(e.resource)) return hosts_->perform(e);
    strays_->before_action(e.resource, e.kind, [this, e] {
        if (std::string const* address = address_of(e.resource); address && e.kind == ActionKind::start) (void)gate_->allow(*address);
        hosts_->perform(e);
    });
}
void Worker::do_effect(effect::Checks const& e) { hosts_->perform(e); }
void Worker::do_effect(effect::EmergencyStop const&) { emergency(); }
// By way of the loop: it is an operator's command like any other, whose answer nobody waits for.
void Worker::do_effect(effect::RevertConfiguration const& e) {
    Command command;
    command.id = revert_id + name_ + "-" + std::to_string(loop_.now().wall_ms);
    command.verb = Verb::apply;
    command.user = "clusterd";
    command.reason = "not confirmed in time";
    command.base = e.base;
    auto config = make_config(e.xml, "the configuration before", Standing::counts);
    if (!config) {  // of an older clusterd, perhaps: tried again and again, and told once
        if (std::exchange(unreverted_, e.base) != e.base) note(EventKind::config_reverted, Severity::error, "the configuration before can't be taken back: " + config.error() + "; apply one by hand, or confirm this one");
        return;
    }
    command.config = *config;
    loop_.post([this, command] { happen(event::CommandGiven{command}); });
}
void Worker::do_effect(effect::CommandUpdate const& e) {
    if (api_) api_->command_update(e);
}
void Worker::do_effect(effect::RecordEvent const& e) { record(e); }

void Worker::do_effect(effect::RecordFailover const& e) {
    FailoverRecord const r = e.mine ? history_->add(e.record) : e.record;
    if (e.mine) counts_.recorded(r);
    if (e.mine && replica_->up()) replica_->send(sync::History{r});
    bool const cut_off = std::count(networks_well_.begin(), networks_well_.end(), 0) != 0 ||
                         std::any_of(floating_.begin(), floating_.end(), [&](auto const& a) { return a.group == r.group && without_carrier_.contains(a.resource); });
    if (e.mine || history_->take(r)) clients_->over(r, node_->resume_state().role == Role::alone, cut_off);
}

void Worker::do_effect(effect::Left const&) {
    guard_->left();
    loop_.stop();
}

// ---- what the API asks ----------------------------------------------------------------------------------------------------------

void Worker::submit(Command command) {
    if (!command.config) return happen(event::CommandGiven{std::move(command)});
    read_config_aside(command.config->xml, "the configuration", Standing::proposed, [this, command](Result<ConfigPtr> const& config) mutable {
        if (!config) return do_effect(effect::CommandUpdate{command.id, Outcome::refused, "nothing was changed: " + config.error()});
        if (auto const addition = replica_->up() && !peer_reads_additions_ ? addition_to_first_format((*config)->xml) : std::nullopt)
            return do_effect(effect::CommandUpdate{command.id, Outcome::refused, fmt::format("nothing was changed: {0} runs an older clusterd, which cannot read {1}. Upgrade {0} first",
                                                                                             node_->spec().nodes[at(other(self_))].name, *addition)});
        for (std::size_t n = 0; n < old_hosts_.size(); ++n)
            if (auto const addition = old_hosts_[n] ? addition_to_first_format((*config)->xml) : std::nullopt)
                return do_effect(effect::CommandUpdate{command.id, Outcome::refused, fmt::format("nothing was changed: {0} still uses the resource drivers of the previous version, which may not understand {1}. "
                                                                                                 "First run 'systemctl restart clusterd' on {0}", node_->spec().nodes[n].name, *addition)});
        command.config = *config;
        happen(event::CommandGiven{std::move(command)});
    });
}
void Worker::abandon(std::string const& id) { happen(event::CommandAbandoned{id}); }
std::vector<EventRecord> Worker::events(std::string const& after_id, std::size_t limit) { return history_->events(after_id, limit); }
std::vector<FailoverRecord> Worker::failovers() { return history_->failovers(); }
std::string Worker::config_xml() { return node_->config() ? node_->config()->xml : ""; }

}  // namespace clusterd
