// Completes the core's status with what only the worker's other parts know: links, fence devices, the watchdog, the quorum disk and
// their warnings. The metrics and `clusterctl show timing` are made from the same sources. It changes nothing.
#pragma once

#include "clusterd/adapters/link/replica.hpp"
#include "clusterd/adapters/metrics/text.hpp"
#include "clusterd/programs/worker/api/metrics_service.hpp"
#include "clusterd/programs/worker/api/observations.hpp"
#include "clusterd/programs/worker/configuration/config_changes.hpp"
#include "clusterd/programs/worker/configuration/config_file_watch.hpp"
#include "clusterd/programs/worker/duties/duties.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/history/group_hooks.hpp"
#include "clusterd/programs/worker/peer/heartbeats.hpp"
#include "clusterd/programs/worker/peer/key_change.hpp"
#include "clusterd/programs/worker/peer/mixed_versions.hpp"
#include "clusterd/programs/worker/peer/network_watch.hpp"
#include "clusterd/programs/worker/permit/enforcement.hpp"
#include "clusterd/programs/worker/permit/guard_state.hpp"
#include "clusterd/programs/worker/standby/floating_addresses.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"
#include "clusterd/programs/worker/votes/fences.hpp"
#include "clusterd/programs/worker/votes/quorum_access.hpp"

#include <vector>

namespace clusterd {

class StatusReport {
public:
    struct Sources {
        Loop const& loop;
        Node const& node;
        StateStore const& store;
        metrics::Counts const& counts;
        EventRecorder const& recorder;
        MixedVersions const& versions;
        Observations const& observations;
        MetricsService const& metrics;
        Standby const& standby;
        GuardState const& guard_state;
        Hosts const& hosts;
        GroupHooks const& hooks;
        Fences const& fences;
        Enforcement const& enforcement;
        FloatingAddresses const& addresses;
        ConfigFileWatch const& config_file;
        Heartbeats const& heartbeats;
        Replica const& replica;
        NetworkWatch const& networks;
        QuorumAccess const& quorum;
        KeyChange const& key_change;
        Duties const& duties;
        ConfigChanges const& config_changes;
    };
    StatusReport(NodeIndex self, Sources const& sources, std::vector<Reason> start_warnings);

    Status status() const;
    // The problems of this node that would hinder the takeover of any group.
    std::vector<Finding> takeover_problems() const;
    TimingInfo timing() const;
    metrics::Snapshot metrics_snapshot() const;

private:
    void add_links(Now now, Status& status) const;
    void add_sync_warnings(Now now, Status& status) const;
    void add_quorum(Now now, Status& status) const;
    void add_restart_expiry(Now now, Status& status) const;
    void add_enforcement(Status& status) const;
    void add_node_warnings(Now now, Status& status) const;

    NodeIndex self_;
    Sources from_;
    std::vector<Reason> start_warnings_;
};

}  // namespace clusterd
