// The worker: one core, its event queue, and every room that performs effects. The only place where the two meet.
//
// main.cpp makes one, having loaded what may refuse the start. Events come in one at a time; the state to resume from is in shared
// memory before an event's effects are performed; effects are performed in the order the core gave them.
#pragma once

#include "clusterd/adapters/gate/keeper.hpp"
#include "clusterd/adapters/api/api.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/adapters/gate/gate.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/guard/shared.hpp"
#include "clusterd/adapters/hosts/hosts.hpp"
#include "clusterd/adapters/link/link.hpp"
#include "clusterd/adapters/link/networks.hpp"
#include "clusterd/adapters/link/replica.hpp"
#include "clusterd/adapters/quorum/quorum.hpp"
#include "clusterd/adapters/metrics/server.hpp"
#include "clusterd/programs/worker/alerts.hpp"
#include "clusterd/programs/worker/client_watch.hpp"
#include "clusterd/programs/worker/clock_rate.hpp"
#include "clusterd/programs/worker/config_file_watch.hpp"
#include "clusterd/programs/worker/fences.hpp"
#include "clusterd/programs/worker/local_network.hpp"
#include "clusterd/programs/worker/managed_mounts.hpp"
#include "clusterd/programs/worker/managed_units.hpp"
#include "clusterd/programs/worker/pending_stops.hpp"
#include "clusterd/programs/worker/history.hpp"
#include "clusterd/programs/worker/key_change.hpp"
#include "clusterd/programs/worker/metrics_page.hpp"
#include "clusterd/programs/worker/revisions.hpp"
#include "clusterd/programs/worker/standby.hpp"
#include "clusterd/programs/worker/stray_addresses.hpp"
#include "clusterd/platform/loop/loop_asio.hpp"
#include "clusterd/programs/worker/next_disk.hpp"
#include "clusterd/programs/worker/observations.hpp"
#include "clusterd/programs/worker/options.hpp"
#include "clusterd/adapters/store/store.hpp"

#include <deque>
#include <map>
#include <optional>

namespace clusterd {

enum class Standing;  // config/parse.hpp

// What main.cpp has found: everything that could have refused the start.
struct WorkerStart {
    WorkerOptions options;
    StartState node;
    KeyRing keys;
    std::unique_ptr<StateStore> store;
    int guard_fd = -1;
    guard::Shared* shared = nullptr;
    std::vector<std::string> warnings;
    std::vector<std::string> file_warnings;  // About cluster.xml. They are only logged: status has current ones.
    std::pair<Hash, Telling> read;  // of the stored configuration
};

// Makes a configuration of XML, refusing what has errors. Any thread. `telling`: what it says of metrics and alerts, too.
Result<ConfigPtr> make_config(std::string xml, std::string const& file_name, Standing standing, Telling* telling = nullptr);

class Worker : private ApiBackend {
public:
    Worker(AsioLoop& loop, WorkerStart start);
    ~Worker() override;
    // Gate and API may refuse the start.
    Result<Done> open();
    void start();                          // the first events
    void persisted(event::Persisted const& e) { happen(e); }  // the store is opened before there is a Worker

private:
    void happen(Event event);
    void handle(Event const& event);
    void perform(Effect const& effect);
    void came(Instant due);
    void arm_timer();
    void on_guard(GuardEvent const& e);
    void on_resource(event::ResourceChanged const& e);
    void permit(Instant end);
    void emergency();
    void emergency_ended(bool proven, std::string const& message, bool answer);
    void configured();
    void start_anew_if_fixed_differs(Spec const& was, Spec const& is);
    void use_quorum_disk(KeyRing const& keys);
    std::unique_ptr<QuorumDisk> open_quorum_disk(QuorumPlace const& place, KeyRing const& keys, bool only_look = false);
    void read_config_aside(std::string xml, char const* file_name, Standing standing, std::function<void(Result<ConfigPtr> const&)> done);
    Result<ConfigPtr> read_config(std::string const& xml, std::string const& file_name);
    void read_revisions();
    void note_revision();
    std::vector<Lack> node_lacks() const;
    void say_until_when_restarts_count(Now now, Status& s) const;
    void add_link_status(Now now, Status& s) const;
    void add_quorum_status(Now now, Status& s) const;
    void add_node_warnings(Status& s) const;
    std::string clock_rate_concern() const;  // empty: there is none
    void arm_watchdog(WatchdogSpec const& wanted);
    void watchdog_armed(GuardEvent const& e);
    void watch_networks();
    metrics::Snapshot snapshot();  // this and the next: worker_metrics.cpp
    void serve_metrics();
    void heard(Heartbeat const& heartbeat, int link);
    Result<Done> open_gate();
    Result<Done> sweep();
    void watch_interfaces();  // this and the next six: worker_addresses.cpp
    void configure_addresses();
    void interfaces_changed();
    void report_carrier_changes();
    bool belongs_here(AddressKeeper::Address const& address) const;
    void send_own_addresses(bool even_if_unchanged);
    bool take_peer_addresses(std::string const& line);
    void send_own_macs();
    bool take_macs(std::string const& line);
    void nothing_is_online();
    void record(effect::RecordEvent const& e);
    void note(EventKind kind, Severity severity, std::string const& message);
    void send_own_events();
    ConfigPtr known_config(Hash const& hash) const;
    std::string const* address_of(std::string const& resource) const;

    void do_effect(effect::SendHeartbeat const& e);
    void do_effect(effect::SendSync const& e);
    void do_effect(effect::Say const& e);
    void do_effect(effect::Persist const& e);
    void do_effect(effect::DiskCycle const& e);
    void do_effect(effect::DiskRead const& e);
    void do_effect(effect::DiskStoreDecision const& e);
    void do_effect(effect::DiskLoadDecisions const& e);
    void do_effect(effect::Permit const& e);
    void do_effect(effect::ResourceAction const& e);
    void do_effect(effect::Checks const& e);
    void do_effect(effect::EmergencyStop const& e);
    void do_effect(effect::RevertConfiguration const& e);
    void do_effect(effect::CommandUpdate const& e);
    void do_effect(effect::RecordEvent const& e);
    void do_effect(effect::RecordFailover const& e);
    void do_effect(effect::Fence const& e) { fences_->perform(e); }
    void do_effect(effect::Left const& e);

    // ApiBackend
    Status status() override;
    void submit(Command command) override;
    void abandon(std::string const& id) override;
    std::vector<EventRecord> events(std::string const& after_id, std::size_t limit) override;
    std::vector<FailoverRecord> failovers() override;
    TimingInfo timing() override;
    std::vector<NodeAddress> node_addresses() override;
    Readinesses readiness() override { return standby_->both(); }
    void look_at_readiness() override { standby_->look_on_both(); }
    bool revisions_read() override { return revisions_ != nullptr; }
    std::vector<ConfigRevision> revisions() override { return revisions_->all(); }
    std::optional<std::string> revision_xml(std::uint64_t revision) override { return revisions_->xml(revision); }
    std::optional<PlanAnswer> plan(Command const& command) override;  // worker_plan.cpp
    std::shared_ptr<std::string const> metrics() override;  // worker_metrics.cpp
    std::string config_xml() override;
    Result<Done> fence(std::string const& node, bool confirmed, std::string const& user) override;
    Result<Done> switch_on(std::string const& node, std::string const& user) override;
    QuorumVote quorum_vote() override { return node_->decision() ? QuorumVote{node_->decision()->cluster, node_->decision()->stores[2]} : QuorumVote{}; }
    std::optional<std::vector<QuorumSeen>> look_at_quorum_disk(QuorumPlace const& place, bool first, bool last) override { return next_disk_->look(place, first, last); }
    std::string force_preview() override;
    Result<Done> force() override;
    KeyInfo key() override { return key_change_->info(links_->other_key_heard()); }
    Result<Done> change_key() override { return key_change_->begin(); }
    void refused(std::string const& message) override { note(EventKind::access_refused, Severity::warning, message); }

    AsioLoop& loop_;
    WorkerOptions options_;
    NodeIndex self_;
    std::string name_;
    guard::Shared* shared_;
    std::unique_ptr<StateStore> store_;
    std::unique_ptr<Node> node_;
    ConfigPtr shown_config_;  // the one the rooms were set up with
    std::optional<History> history_;
    Hash unreverted_{};  // of this one it was told that the configuration before it can't be read
    bool planning_ = false;
    Instant planned_at_;
    std::optional<std::pair<std::string, PlanAnswer>> planned_;  // the question, and its answer until it is fetched
    std::unique_ptr<IoThread> plan_thread_, read_thread_, revisions_thread_;
    Telling telling_;  // of shown_config_
    std::pair<Hash, Telling> read_;  // of the configuration read last: reading thousands of resources again would hold a heartbeat up
    metrics::Counts counts_;
    MetricsPage metrics_page_;
    std::unique_ptr<metrics::Server> metrics_port_;
    std::optional<MetricsSpec> metrics_served_;  // as last tried
    std::string metrics_problem_;
    Loop::HandlePtr metrics_retry_, trim_;
    std::unique_ptr<Alerts> alerts_;
    std::unique_ptr<Standby> standby_;
    std::shared_ptr<Revisions> revisions_;  // null: not read yet
    ConfigPtr recorded_config_;  // the newest in revisions_
    std::unique_ptr<GuardClient> guard_;
    std::unique_ptr<Hosts> hosts_;
    std::unique_ptr<Fences> fences_;
    std::unique_ptr<ManagedUnits> managed_units_;
    PendingStops pending_stops_;
    std::unique_ptr<ManagedMounts> managed_mounts_;
    std::unique_ptr<Gate> gate_;
    std::unique_ptr<AddressKeeper> keeper_;
    std::unique_ptr<Interfaces> interfaces_;
    std::unique_ptr<StrayAddresses> strays_;
    std::unique_ptr<ClientWatch> clients_;
    Observations observations_;
    std::unique_ptr<ConfigFileWatch> config_file_;
    ClockRate clock_rate_;  // the peer's
    std::unique_ptr<Links> links_;
    std::unique_ptr<Replica> replica_;
    std::unique_ptr<Networks> networks_;
    std::unique_ptr<QuorumDisk> quorum_;
    QuorumPlace shown_quorum_;
    std::unique_ptr<NextDisk> next_disk_;
    std::unique_ptr<KeyChange> key_change_;
    std::unique_ptr<IoThread> emergency_thread_;
    std::array<bool, 2> old_hosts_{};            // by node: agent hosts of version 0.1.0 have survived an upgrade in place
    bool peer_reads_additions_ = false;          // in this sync session; see config/first_format.hpp
    bool needs_gate_ = false;                    // there is, or was, an address
    bool stop_awaited_ = false;                  // by the core, which asked for it
    std::pair<std::int64_t, bool> stop_told_{};  // to the core: when it began, and whether it was proven
    std::unique_ptr<ApiServer> api_;

    std::deque<Event> queue_;
    bool handling_ = false;
    Loop::HandlePtr timer_;
    Instant timer_for_ = forever;
    Instant permit_told_ = long_ago;
    Instant late_window_;         // scheduling delay: the worst of the last second
    Duration late_worst_{0};
    std::map<std::string, std::string> addresses_;  // ip-address resource -> its address as the gate takes it
    std::vector<AddressKeeper::Address> floating_;
    std::set<std::string> without_carrier_;  // ip-address resources
    std::vector<NodeAddress> own_addresses_, peer_addresses_;
    std::pair<DecisionPtr, bool> strays_reviewed_under_;  // the decision, and whether there was a permit
    LocalNetworks watched_networks_;
    std::vector<std::string> warnings_;
    std::vector<std::string> file_warnings_;
    std::optional<WatchdogSpec> watchdog_;  // as the guard was told
    int watchdog_seconds_ = 0;  // armed; 0: it isn't
    std::string watchdog_problem_;
    std::optional<Role> told_role_;  // in the service manager's status line
    std::vector<Instant> heard_;     // of each link
    Echo last_heard_;                // of any link
    std::vector<std::uint8_t> networks_well_;
    std::string no_gate_;  // why no address may come online here; empty: they may
    bool const resumed_;             // follows a worker that died: what stands is its, and wanted
    Uuid expected_cluster_{};  // the disk of another one is refused
};

}  // namespace clusterd
