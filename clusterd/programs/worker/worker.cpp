// See worker.hpp.
#include "clusterd/platform/os/own_service.hpp"
#include "clusterd/programs/worker/worker.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/programs/worker/finishing/finishing_duty.hpp"
#include "clusterd/programs/worker/permit/freeze_duty.hpp"
#include "clusterd/programs/worker/permit/gates_duty.hpp"
#include "clusterd/programs/worker/finishing/servers.hpp"
#include "clusterd/programs/worker/permit/memory.hpp"

#include <cstdlib>
#include <filesystem>

namespace clusterd {
namespace {

// The guard gives this exit status no special meaning, so it starts the next worker immediately.
constexpr int started_with_another_file = 3;
// A real-time thread must pause now and then during a step with more effects than this.
constexpr std::size_t many_effects = 1000;
// Memory is not given back while the starts that follow a new configuration are in progress.
constexpr Duration trim_memory_after = std::chrono::seconds(10);
constexpr char peer_config_name[] = "the cluster's configuration";

// The groups have no fixed setting, and comparing thousands of resources would delay a heartbeat.
std::vector<std::string> compare_fixed_settings(Spec const& before, Spec const& after) {
    auto const without_groups = [](Spec const& spec) {
        Spec settings;
        settings.cluster = spec.cluster;
        settings.nodes = spec.nodes;
        return settings;
    };
    return compare(without_groups(before), without_groups(after)).fixed;
}

}  // namespace

// ---- one step ----------------------------------------------------------------------------------------------------------------

void Worker::step(Event const& event) {
    Now const now = loop_.now();
    observe(now, event);
    Effects const effects = node_.step(now, event);
    guard_state_->publish_step(node_);  // The resume state is written before anything is done.
    revisions_.record_active();
    auto breathe = [many = effects.size() > many_effects, breather = Breather()]() mutable {
        if (many) breather.between_work();
    };
    breathe();
    if (node_.config() != active_config_) activate_configuration();  // The effects may be about resources that it adds.
    live_timing_->follow();
    managed_mounts_->follow(node_.config(), node_.decision(), node_.permit_end() > now.mono);  // Before a driver acts.
    enforcement_->sealed_ports().follow(node_.decision(), std::get_if<event::CopyObserved>(&event));
    for (Effect const& effect : effects) {
        breathe();
        if (auto const* permit = std::get_if<effect::Permit>(&effect)) counts_.permit_set(now.mono, permit->end, node_.timing().permit);
        if (duties_.withholds(effect)) continue;
        scheduler_.before(effect);
        duties_.before(effect);
        effects_->run(effect);
    }
    guard_state_->publish_stop_deadline();
    managed_units_->follow(node_.config(), node_.decision(), enforcement_->has_permit(now.mono));
    addresses_->after_step(now.mono);
    hooks_->after_step(event);
    quorum_->after_step();
    reach_->after_step(now.mono);
    live_links_->after_step();
    config_file_->after_step();
    config_changes_.complete_stored_text();
    duties_.after_step(node_.config(), node_.decision());
}

// Shows an event to the parts that follow it, before the core gets it.
void Worker::observe(Now now, Event const& event) {
    if (auto const* changed = std::get_if<event::ResourceChanged>(&event)) {
        if (changed->state == ResourceState::online)
            clients_->came(changed->resource);
        else if (changed->state != ResourceState::unknown && changed->action == 0)
            clients_->gone(changed->resource);
        // While a state is unknown, the gate stays as it is. It still closes when the permit expires.
        if (changed->state != ResourceState::unknown) addresses_->resource_changed(changed->resource, changed->state);
        if (changed->state != ResourceState::unknown)
            connections_.keeper().online(changed->resource, changed->state == ResourceState::online && !enforcement_->is_stopping());
        guard_state_->action_ended(changed->action);
    }
    if (auto const* beat = std::get_if<event::HeartbeatReceived>(&event)) fences_->heard({beat->heartbeat.incarnation, now.mono});
    if (std::holds_alternative<event::HeartbeatReceived>(event)) replica_->heard_peer();
    if (auto const* call = std::get_if<event::CopyCallEnded>(&event)) guard_state_->action_ended(call->action);
    if (auto const* checked = std::get_if<event::HealthResult>(&event)) counts_.check(node_.spec(), *checked);
    if (auto const* cycle = std::get_if<event::CycleDone>(&event); cycle && cycle->ok)
        counts_.disk_cycles.add(now.mono - cycle->started);
    scheduler_.see(event);
    duties_.see(event);
    observations_.see(now.mono, node_.spec().timing, event);
    if (observations_.take_disk_recovery())
        loop_.post([this] { standby_->look(); });  // Otherwise its warning would stay for a minute.
}

void Worker::activate_configuration() {
    ConfigPtr const previous = std::exchange(active_config_, node_.config());
    Spec const& spec = node_.spec();
    restart_if_fixed_settings_differ(previous->spec, spec);
    hosts_->configure(std::shared_ptr<Spec const>(active_config_, &spec));
    fences_->configure(spec);
    clients_->configure(spec);
    connections_.configure(spec, self_);
    addresses_->configure();
    if (!addresses_->empty()) enforcement_->require_gate(spec.timing.permit);
    enforcement_->configure_ports(spec, self_);
    live_timing_->follow();
    enforcement_->watchdog().configure(spec.watchdog);
    quorum_->configure(key_change_->ring());
    counts_.forget_all_but(spec);
    Telling const monitoring = config_reader_.monitoring_of(*active_config_);
    recorder_.alerts().configure(spec.cluster, monitoring.alerts);
    metrics_.configure(monitoring.metrics);
    trim_memory_ = loop_.at(loop_.now().mono + trim_memory_after, give_memory_back);
    networks_->configure(previous->spec);
}

// A node without stored state starts from its own file, which may be outdated in a setting that cannot change at run time, such as
// a node's name. Nothing is online yet, and the decision is stored, so the next worker starts from that.
void Worker::restart_if_fixed_settings_differ(Spec const& before, Spec const& after) {
    auto const fixed = compare_fixed_settings(before, after);
    if (fixed.empty() || !guard_state_->is_shared()) return;
    recorder_.record(Severity::warning, EventKind::start_warning, reasons::worker_restarts_for_config(fixed.front()));
    enforcement_->revoke_permit_at_guard();
    guard_state_->forget_resume_state();
    recorder_.history().flush_log();
    std::_Exit(started_with_another_file);
}

// ---- what comes from the guard, the agent hosts and the peer -------------------------------------------------------------------

void Worker::on_guard(GuardEvent const& event) {
    switch (event.kind) {
        case GuardEvent::Kind::exited:
            break;  // The agent host handles it.
        case GuardEvent::Kind::host_gone:
            hosts_->host_gone(event.host);
            break;
        case GuardEvent::Kind::leave:
            queue_.dispatch(event::LeaveRequested{});
            break;
        case GuardEvent::Kind::emergency_done:
            enforcement_->guard_reported_stop(event.proven, event.message);
            break;
        case GuardEvent::Kind::watchdog_armed:
            enforcement_->watchdog().guard_reported(event);
            break;
        case GuardEvent::Kind::closed:
            loop_.stop();
            break;  // The worker does not outlive the guard.
    }
}

void Worker::on_stray_resource(std::string const& resource, std::string const& message) {
    GroupSpec const* const group = find_by_name(node_.spec(), resource).group;
    recorder_.record(record_of(Severity::error, EventKind::stray, reasons::stray_resource_found(message),
                               {.group = group ? group->name : "", .resource = resource}));
    if (standby_) standby_->look_on_both();  // The owner's response identifies the filesystem.
}

void Worker::on_peer_connected() {
    versions_.peer_connected();
    duties_.peer_connected();
    live_links_->peer_connected();
    addresses_->peer_connected();
    reach_->peer_connected();
    connections_.peer_connected();
    recorder_.send_own_history();
    revisions_.peer_connected();
    if (standby_) standby_->peer_up();
    if (key_change_) key_change_->peer_up();
    if (replica_->up()) queue_.dispatch(event::SyncUp{});  // A failed send may have closed the channel again.
}

void Worker::route_peer_messages() {
    using Line = PeerLine const&;
    peer_.on(PeerMessage::reads_seventh_format, [this](Line) { versions_.peer_reads(Release::v0_7); });
    peer_.on(PeerMessage::has_one_behaviour, [this](Line) {
        versions_.peer_reads(Release::v0_8);
        quorum_->encrypt();
    });
    peer_.on(PeerMessage::lets_go, [this](Line) {
        versions_.peer_has_announced_all();
        queue_.dispatch(event::PeerLetsGo{});
    });
    peer_.on(PeerMessage::do_you_store, [this](Line) { queue_.dispatch(event::PeerSays{Word::do_you_store}); });
    peer_.on(PeerMessage::this_is_stored, [this](Line) { queue_.dispatch(event::PeerSays{Word::this_is_stored}); });
    peer_.on(PeerMessage::change_facts, [this](Line line) { live_links_->take_peer_facts(line.payload); });
    peer_.on(PeerMessage::macs, [this](Line line) { addresses_->take_peer_macs(line.payload); });
    peer_.on(PeerMessage::own_addresses, [this](Line line) { addresses_->take_peer_addresses(line.payload); });
    peer_.on(PeerMessage::reach, [this](Line line) { reach_->take_peer_round(line.payload); });
    peer_.on(PeerMessage::readiness_request, [this](Line) { standby_->test_vote_and_look(); });
    peer_.on(PeerMessage::readiness, [this](Line line) { standby_->take_peer_report(line.payload); });
    for (auto const type : {PeerMessage::key_news, PeerMessage::new_key})
        peer_.on(type, [this](Line line) { key_change_->take(line.text); });
    for (auto const type : {PeerMessage::quorum_disk_request, PeerMessage::quorum_disk_result})
        peer_.on(type, [this](Line line) { quorum_->next().take(line.text); });
    for (auto const type : {PeerMessage::revisions_known, PeerMessage::revisions_more, PeerMessage::revision})
        peer_.on(type, [this](Line line) { revisions_.take(line.text); });
    peer_.on(PeerMessage::client_answer, [this](Line line) { recorder_.take_peer_client_answer(line.text); });
    peer_.on(PeerMessage::duty, [this](Line line) { duties_.take(line.payload); });
    peer_.on(PeerMessage::event, [this](Line line) { recorder_.take_peer_event(line.text); });
}

ConfigPtr Worker::known_config(Hash const& hash) const {
    if (active_config_->hash == hash) return active_config_;
    auto const stored = store_->loaded().decision;
    if (stored && stored->config && stored->config->hash == hash) return stored->config;
    return nullptr;
}

// Requests that wait for an event, a plan or the metrics try again.
void Worker::wake_api(EventRecord const& event) {
    if (api_) api_->server().event_recorded(event);
}

// ---- construction ------------------------------------------------------------------------------------------------------------

Worker::Worker(AsioLoop& loop, WorkerStart start)
    : loop_(loop),
      options_(std::move(start.options)),
      self_(start.node.self),
      resumed_(start.node.resume.has_value()),
      store_(std::move(start.store)),
      node_(start.node, loop.now()),
      active_config_(node_.config()),
      peer_({.is_up = [this] { return replica_ && replica_->up(); },
             .send = [this](std::string_view line) { replica_->send_aux(line); }}),
      versions_(self_, peer_),
      queue_(loop, {.step = [this](Event const& event) { step(event); },
                    .next_wakeup = [this] { return node_.next_wakeup(); },
                    .timer_delayed = [this](Duration delay) { counts_.scheduling.add(delay); },
                    .is_withheld = [this](Event const& event, std::size_t offered) { return duties_.withholds(event, offered); }}),
      recorder_(loop, node_.spec().nodes[at(self_)].name, options_, *store_, counts_, peer_,
                {.recorded = [this](EventRecord const& event) { wake_api(event); },
                 .failover_received = [this](FailoverRecord const& failover) { queue_.dispatch(event::SyncReceived{sync::History{failover}}); },
                 .send_alert = [this](host::Alert const& alert) { hosts_->alert(alert); },
                 .alert_hangs = [this](std::uint64_t ticket) { hosts_->alert_hangs(ticket); }}),
      plans_(loop, node_, recorder_.history(), [this] { wake_api(); }),
      config_reader_(loop, std::move(start.read)),
      revisions_(loop, node_, peer_),
      metrics_(loop, recorder_, {.snapshot = [this] { return report_->metrics_snapshot(); }, .text_ready = [this] { wake_api(); }}),
      config_changes_(node_.spec().nodes[at(self_)].name, {loop, node_, queue_, recorder_, config_reader_, versions_, duties_, self_},
                      [this](effect::CommandUpdate const& update) { api_->server().command_update(update); }),
      jobs_(make_job_processes(loop, std::filesystem::read_symlink("/proc/self/exe").replace_filename("cluster-agent"))),
      duties_(loop, self_, {node_.spec().nodes[0].name, node_.spec().nodes[1].name}, peer_,
              [this](Event event, std::size_t offered) { queue_.dispatch(std::move(event), offered); }) {
    create_resource_parts(start);
    create_enforcement(start.shared);
    addresses_ = std::make_unique<FloatingAddresses>(
        self_, FloatingAddresses::Uses{loop_, node_, queue_, recorder_, peer_, *hosts_, *enforcement_});
    reach_ = std::make_unique<ReachWatch>(
        self_, ReachWatch::Uses{loop_, node_, queue_, peer_, addresses_->interfaces(), addresses_->floating()});
    clients_ = std::make_unique<ClientWatch>(loop_, node_.spec().nodes[at(self_)].name,
                                             [this](ClientAnswer const& answer) { recorder_.record(answer); });
    create_peer_parts(start);
    networks_ = std::make_unique<NetworkWatch>(self_, NetworkWatch::Uses{loop_, node_, queue_, recorder_},
                                               [this] { addresses_->keeper().healed(); });
    create_quorum_and_keys(start.keys);
    activate_configuration();
    create_standby();
    route_peer_messages();
}

// Requests end first, and then the thread that may be waiting for the guard.
Worker::~Worker() {
    effects_.reset();
    api_.reset();
    enforcement_->shut_down();
}

void Worker::create_resource_parts(WorkerStart const& start) {
    guard_ =
        std::make_unique<GuardClient>(start.guard_fd, [this](GuardEvent event) { loop_.post([this, event] { on_guard(event); }); });
    guard_state_ = std::make_unique<GuardState>(*guard_, start.shared, [this](Role role) { addresses_->keeper().role(role); });
    hosts_ = std::make_unique<Hosts>(loop_, *guard_, [this](Event event) {
        if (auto const* changed = std::get_if<event::ResourceChanged>(&event); changed && fences_->take(*changed)) return;
        queue_.dispatch(std::move(event));
    });
    hosts_->identify(self_, start.node.incarnation, guard_state_->worker_starts() > 1);
    hooks_ = std::make_unique<GroupHooks>(loop_, node_, *hosts_, recorder_, options_.run_dir);
    fences_ = std::make_unique<Fences>(
        loop_, *hosts_, self_, options_.state_dir,
        Fences::Callbacks{
            .done = [this](event::FenceDone done) { queue_.dispatch(std::move(done)); },
            .note = [this](Severity severity, Reason const& why) { recorder_.record(severity, EventKind::fence_device, why); },
            .refused = [this](event::ResourceChanged refusal) { queue_.dispatch(std::move(refusal)); },
            .status = [this] { return node_.status(loop_.now()); }});
    managed_units_ = std::make_unique<ManagedUnits>(loop_, self_, options_.run_dir);
    managed_mounts_ = std::make_unique<ManagedMounts>(loop_, self_, options_.run_dir, options_.state_dir, store_->loaded().decision);
    managed_mounts_->follow(node_.config(), node_.decision(), node_.permit_end() > loop_.now().mono);
    hosts_->on_stray([this](std::string const& resource, std::string const& message) { on_stray_resource(resource, message); });
    hosts_->on_alerted([this](host::Alerted const& result) { recorder_.alerts().answered(result.ticket, result.error, result.refused); });
}

void Worker::create_enforcement(guard::Shared* shared) {
    GateOptions gate;
    gate.table = "clusterd_" + std::to_string(at(self_));
    gate.renew_every = node_.spec().timing.permit / 4;
    enforcement_ = std::make_unique<Enforcement>(
        loop_, *guard_, shared, std::move(gate),
        Enforcement::Callbacks{.permit_to_hosts = [this](effect::Permit const& permit) { hosts_->perform(permit); },
                               .use_address_lifetimes = [this](bool needed) { hosts_->set_gate(!needed); },
                               .cancel_waiting_starts = [this] { fences_->emergency_stop(); duties_.cancel_starts(); },
                               .addresses_closed = 
                                   [this] {
                                       hosts_->forget_states(enforcement_->freezable());
                                       addresses_->keeper().nothing_online();
                                       connections_.keeper().nothing_online();
                                   },
                               .stopped =
                                   [this](event::EmergencyStopped result) {
                                       hosts_->emergency_stopped();
                                       queue_.dispatch(std::move(result));
                                   },
                               .record = [this](effect::RecordEvent const& event) { recorder_.record(event); }});
}

void Worker::create_peer_parts(WorkerStart const& start) {
    // While a link was silent, a switch may have forgotten where an address is, or learned a wrong place.
    heartbeats_ = std::make_unique<Heartbeats>(self_, start.keys.key, Heartbeats::Uses{loop_, node_, queue_, recorder_, counts_},
                                               [this] { addresses_->keeper().healed(); });
    Replica::Callbacks sync;
    sync.up = [this](Incarnation) { on_peer_connected(); };
    sync.down = [this](std::string const&) {
        if (key_change_) key_change_->peer_down();
        connections_.keeper().peer_lost();
        duties_.peer_lost();
        queue_.dispatch(event::SyncDown{});
    };
    sync.message = [this](SyncMessage message) { queue_.dispatch(event::SyncReceived{std::move(message)}); };
    sync.aux = [this](std::string const& line) { peer_.receive(line); };
    sync.known = [this](Hash const& hash) { return known_config(hash); };
    sync.parse = [this](std::string const& xml) { return config_reader_.read(xml, peer_config_name); };
    sync.parse_aside = [this](std::string xml, ConfigReader::Completion done) {
        config_reader_.read_in_background(std::move(xml), peer_config_name, Standing::counts, std::nullopt, std::move(done));
    };
    sync.note = [this](Severity severity, auto const& what) { recorder_.record(severity, EventKind::sync_problem, what); };
    sync.last_gap = [this](int link) { return heartbeats_->links().last_gap(link); };
    sync.link_up = [this](int link) { return heartbeats_->links().up(link); };
    replica_ = std::make_unique<Replica>(loop_, node_.spec(), self_, start.node.incarnation, start.keys.key, std::move(sync));
    live_timing_ = std::make_unique<LiveTiming>(
        LiveTiming::Uses{node_, *guard_state_, *enforcement_, *hosts_, *fences_, heartbeats_->links(), *replica_});
    live_links_ = std::make_unique<LiveLinks>(
        self_, options_.state_dir, LiveLinks::Uses{loop_, node_, queue_, recorder_, peer_, *enforcement_, *heartbeats_, *replica_});
}

void Worker::create_quorum_and_keys(KeyRing const& keys) {
    quorum_ = std::make_unique<QuorumAccess>(
        self_, options_.state_dir, store_->loaded().cluster, QuorumAccess::Uses{loop_, node_, queue_, peer_},
        QuorumAccess::Callbacks{.keys = [this]() -> KeyRing const& { return key_change_->ring(); },
                                .next_disk_reported = [this] { wake_api(); }});
    quorum_->configure(keys);
    KeyChange::Callbacks rotation;
    rotation.use = [this](KeyRing const& ring) {
        heartbeats_->links().use_keys(ring);
        replica_->use_keys(ring);
    };
    rotation.use_on_disk = [this](KeyRing const& ring, auto done) { quorum_->use_keys(ring, std::move(done)); };
    rotation.tell = [this](std::string const& line) { peer_.send_line(line); };
    rotation.note = [this](Severity severity, Reason const& why) { recorder_.record(severity, EventKind::key_change, why); };
    key_change_ = std::make_unique<KeyChange>(loop_, self_, node_.spec().nodes[at(other(self_))].name, options_.key, keys,
                                              std::move(rotation));
}

void Worker::create_standby() {
    standby_ = std::make_unique<Standby>(
        loop_, scheduler_, *hosts_, self_,
        Standby::Callbacks{
            .config = [this] { return node_.config(); },
            .decision = [this] { return node_.decision(); },
            .node = [this] { return report_->takeover_problems(); },
            .tell = [this](std::string const& line) { peer_.send_line(line); },
            .reported = [this](Readiness const& report, Readiness const* own) { managed_mounts_->identify(report, own); },
            .test_vote = [this](std::function<void()> done) { quorum_->test_write(std::move(done)); },
            .still_serves = [this](GroupSpec const& group) { return finishing::has_warm_servers_here(node_, group); }},
        std::vector{options_.state_dir, options_.run_dir});
}

void Worker::create_duties() {
    auto const order = [this](Event event) {
        if (auto const* given = std::get_if<event::CommandGiven>(&event)) api_->server().expect_command(given->command.id);
        queue_.dispatch(std::move(event));
    };
    auto const readiness = [this] {  // The duties' findings count even before a node's first inspection.
        Readinesses const both = standby_->both();
        return duties_.with_findings({both.own.value_or(Readiness{}), both.peer.value_or(Readiness{})});
    };
    auto const tell = [this](effect::CommandUpdate const& update) {
        duties_.before(update);
        api_->server().command_update(update);
    };
    DutyPaths const paths{options_.state_dir, options_.run_dir, options_.key};
    DutyContext const context{.self = self_, .loop = loop_, .node = node_, .paths = paths, .recorder = recorder_, .hosts = *hosts_,
                              .guard = *guard_, .standby = *standby_, .jobs = *jobs_, .scheduler = scheduler_,
                              .status = [this] { return report_->status(); }, .readiness = readiness, .order = order, .tell = tell,
                              .key_file_text = [this] { return key_file_text(key_change_->ring()); },
                              .is_system_service = os::is_system_service(),
                              .link_is_up = [this](int link) { return heartbeats_->links().up(link); }};
    for (DutyEntry const& entry : all_duties())
        duties_.add(std::string(entry.name), [&](DutyPost& post) { return entry.make(context, post); });
    duties_.add("gates", [&](DutyPost& post) { return make_gates_duty(context, post, *enforcement_); });
    duties_.add("freeze", [&](DutyPost&) { return make_freeze_duty(context, *enforcement_); });
    duties_.add("finish", [&](DutyPost& post) { return finishing::make_finishing_duty(context, post, {queue_, *enforcement_, connections_.keeper()}); });
}

Result<Done> Worker::open(StartWarnings const& warnings) {
    for (Reason const& warning : warnings.of_node) recorder_.record(Severity::warning, EventKind::start_warning, warning);
    for (Reason const& warning : warnings.of_file) recorder_.record(Severity::warning, EventKind::start_warning, warning);
    config_file_ = std::make_unique<ConfigFileWatch>(loop_, node_, revisions_, options_.config);
    create_status_report(warnings.of_node);
    create_duties();
    if (!enforcement_->address_refusal().empty()) return Error{enforcement_->address_refusal()};
    if (!addresses_->empty() && !resumed_)
        if (auto swept = addresses_->sweep(); !swept) return swept;
    return create_api_and_effects();
}

void Worker::create_status_report(std::vector<Reason> const& start_warnings) {
    StatusReport::Sources const sources{loop_,        node_,         *store_,       counts_,     recorder_,
                                        versions_,    observations_, metrics_,      *standby_,   *guard_state_,
                                        *hosts_,      *hooks_, *fences_,      *enforcement_, *addresses_, *config_file_,
                                        *heartbeats_, *replica_,     *networks_,    *quorum_,    *key_change_, duties_,
                                        config_changes_};
    report_ = std::make_unique<StatusReport>(self_, sources, start_warnings);
}

Result<Done> Worker::create_api_and_effects() {
    WorkerApi::Uses const for_api{loop_,           node_,           queue_,    recorder_, plans_,      revisions_,
                                  metrics_,        config_changes_, *standby_, *fences_,  *addresses_, heartbeats_->links(),
                                  quorum_->next(), *key_change_,    *report_,  duties_};
    try {
        api_ = std::make_unique<WorkerApi>(self_, options_.run_dir + "/clusterd.sock", for_api);
    } catch (std::exception const& error) {
        return Error{error.what()};
    }
    EffectRunner::Uses const for_effects{loop_,     node_,           *store_,     peer_,         queue_,
                                         recorder_, config_changes_, *guard_,     *guard_state_, *hosts_,
                                         *fences_,  *enforcement_,   *addresses_, *clients_,     heartbeats_->links(),
                                         *replica_, *networks_,      *quorum_,    api_->server(), *hooks_, duties_};
    effects_ = std::make_unique<EffectRunner>(for_effects);
    return Done{};
}

void Worker::start() {
    revisions_.load(options_.state_dir, *store_);
    addresses_->start(resumed_);
    guard_->ready();
    metrics_.start();
    queue_.start();
}

}  // namespace clusterd
