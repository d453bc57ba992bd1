// The worker: it creates the core and the parts around it, connects them, and fixes the order in which they take part in a step.
// Each part owns its state, and none of them knows this class.
//
// main.cpp creates one, after it has loaded everything that may refuse the start. Events are handled one at a time. The state to
// resume from is in shared memory before an event's effects are performed, and they are performed in the order the core gave them.
#pragma once

#include "clusterd/programs/worker/peer/client_connections.hpp"
#include "clusterd/programs/worker/effect_runner.hpp"
#include "clusterd/programs/worker/peer/live_links.hpp"
#include "clusterd/programs/worker/configuration/live_timing.hpp"
#include "clusterd/programs/worker/standby/managed_mounts.hpp"
#include "clusterd/programs/worker/standby/managed_units.hpp"
#include "clusterd/programs/worker/api/worker_api.hpp"
#include "clusterd/programs/worker/reach/reach_watch.hpp"

#include <memory>
#include <utility>
#include <vector>

namespace clusterd {

// What main.cpp has found: everything that could have refused the start.
struct WorkerStart {
    WorkerOptions options;
    StartState node;
    KeyRing keys;
    std::unique_ptr<StateStore> store;
    int guard_fd = -1;
    guard::Shared* shared = nullptr;
    std::pair<Hash, Telling> read;  // of the stored configuration
};

struct StartWarnings {
    std::vector<Reason> of_node;  // They are recorded, and stay in status.
    std::vector<Reason> of_file;  // About cluster.xml. They are only recorded: status has current ones.
};

class Worker {
public:
    Worker(AsioLoop& loop, WorkerStart start);
    ~Worker();
    // Gate and API may refuse the start.
    Result<Done> open(StartWarnings const& warnings);
    void start();
    // The store is opened before there is a Worker.
    void persisted(event::Persisted const& result) { queue_.dispatch(result); }

private:
    void create_resource_parts(WorkerStart const& start);
    void create_enforcement(guard::Shared* shared);
    void create_peer_parts(WorkerStart const& start);
    void create_quorum_and_keys(KeyRing const& keys);
    void create_standby();
    void create_duties();
    void create_status_report(std::vector<Reason> const& start_warnings);
    Result<Done> create_api_and_effects();
    void route_peer_messages();

    void step(Event const& event);
    void observe(Now now, Event const& event);
    void activate_configuration();
    void restart_if_fixed_settings_differ(Spec const& before, Spec const& after);
    void on_guard(GuardEvent const& event);
    void on_peer_connected();
    void on_stray_resource(std::string const& resource, std::string const& message);
    ConfigPtr known_config(Hash const& hash) const;
    void wake_api(EventRecord const& event = {});

    // The parts are destroyed from the last to the first. Many have threads, so a part must be declared after those that its
    // threads or its destructor use.
    AsioLoop& loop_;
    WorkerOptions const options_;
    NodeIndex const self_;
    bool const resumed_;  // This worker replaces one that died, so what is online is wanted.
    std::unique_ptr<StateStore> store_;
    Node node_;
    ConfigPtr active_config_;  // The one that the parts were last configured with.
    metrics::Counts counts_;
    Observations observations_;
    PeerMessages peer_;
    MixedVersions versions_;
    EventQueue queue_;
    EventRecorder recorder_;
    PlanService plans_;
    ConfigReader config_reader_;
    RevisionKeeper revisions_;
    MetricsService metrics_;
    ConfigChanges config_changes_;
    ClientConnections connections_{loop_, peer_, recorder_, counts_};
    Loop::HandlePtr trim_memory_;
    Scheduler scheduler_{loop_};
    std::unique_ptr<Standby> standby_;
    std::unique_ptr<GuardClient> guard_;
    std::unique_ptr<GuardState> guard_state_;
    std::unique_ptr<Hosts> hosts_;
    std::unique_ptr<GroupHooks> hooks_;
    std::unique_ptr<Fences> fences_;
    std::unique_ptr<ManagedUnits> managed_units_;
    std::unique_ptr<ManagedMounts> managed_mounts_;
    std::unique_ptr<Enforcement> enforcement_;
    std::unique_ptr<FloatingAddresses> addresses_;
    std::unique_ptr<ReachWatch> reach_;
    std::unique_ptr<ClientWatch> clients_;
    std::unique_ptr<ConfigFileWatch> config_file_;
    std::unique_ptr<Heartbeats> heartbeats_;
    std::unique_ptr<Replica> replica_;
    std::unique_ptr<LiveTiming> live_timing_;
    std::unique_ptr<LiveLinks> live_links_;
    std::unique_ptr<NetworkWatch> networks_;
    std::unique_ptr<QuorumAccess> quorum_;
    std::unique_ptr<KeyChange> key_change_;
    std::unique_ptr<Jobs> jobs_;
    Duties duties_;
    std::unique_ptr<StatusReport> report_;
    std::unique_ptr<WorkerApi> api_;
    std::unique_ptr<EffectRunner> effects_;
};

}  // namespace clusterd
