// Performs the core's effects, strictly in the order in which the core gave them. Each goes to the part that is responsible for it.
#pragma once

#include "clusterd/adapters/api/api.hpp"
#include "clusterd/adapters/link/link.hpp"
#include "clusterd/adapters/link/replica.hpp"
#include "clusterd/programs/worker/configuration/config_changes.hpp"
#include "clusterd/programs/worker/duties/duties.hpp"
#include "clusterd/programs/worker/history/client_watch.hpp"
#include "clusterd/programs/worker/history/group_hooks.hpp"
#include "clusterd/programs/worker/peer/network_watch.hpp"
#include "clusterd/programs/worker/permit/enforcement.hpp"
#include "clusterd/programs/worker/permit/guard_state.hpp"
#include "clusterd/programs/worker/standby/floating_addresses.hpp"
#include "clusterd/programs/worker/votes/fences.hpp"
#include "clusterd/programs/worker/votes/quorum_access.hpp"

namespace clusterd {

class EffectRunner {
public:
    struct Uses {
        AsioLoop& loop;
        Node const& node;
        StateStore& store;
        PeerMessages const& peer;
        EventQueue& queue;
        EventRecorder& recorder;
        ConfigChanges& config_changes;
        GuardClient& guard;
        GuardState& guard_state;
        Hosts& hosts;
        Fences& fences;
        Enforcement& enforcement;
        FloatingAddresses& addresses;
        ClientWatch& clients;
        Links& links;
        Replica& replica;
        NetworkWatch const& networks;
        QuorumAccess& quorum;
        ApiServer& api;
        GroupHooks& hooks;
        Duties& duties;
    };
    explicit EffectRunner(Uses const& uses) : uses_(uses) {}

    void run(Effect const& effect);

private:
    void perform(effect::Permit const& permit) { uses_.enforcement.set_permit(permit.end); }
    void perform(effect::EmergencyStop const& stop) { uses_.enforcement.begin_emergency_stop(stop.freezes); }
    void perform(effect::MayFreeze const& list) { uses_.enforcement.set_freezable(list.resources); }
    void perform(effect::Thaw const&) { uses_.enforcement.thaw(); }
    void perform(effect::SendHeartbeat const& send) { uses_.links.send(send.heartbeat); }
    void perform(effect::SendSync const& send) { uses_.replica.send(send.message); }
    void perform(effect::Say const& say);
    void perform(effect::Persist const& persist) { uses_.store.persist(persist); }
    void perform(effect::DiskCycle const& cycle);
    void perform(effect::DiskRead const& read);
    void perform(effect::DiskStoreDecision const& store);
    void perform(effect::DiskLoadDecisions const& load);
    void perform(effect::ResourceAction const& action);
    void pass_to_driver(effect::ResourceAction const& action);
    void perform(effect::Checks const& checks) { uses_.hosts.perform(checks); }
    void perform(effect::Fence const& fence) { uses_.fences.perform(fence); }
    void perform(effect::RevertConfiguration const& rollback) { uses_.config_changes.roll_back(rollback); }
    void perform(effect::CommandUpdate const& update) { uses_.api.command_update(update); }
    void perform(effect::RecordEvent const& event) { uses_.recorder.record(event); }
    void perform(effect::RecordFailover const& failover);
    void perform(effect::CopyAccess const& access) { uses_.enforcement.set_copy_access(access); }
    void perform(effect::ShowCopyView const& show) { uses_.hosts.perform(show); }
    void perform(effect::FinishConnections const&) {}  // A duty performs it.
    void perform(effect::TestStorage const&) {}        // Likewise.
    void perform(effect::Left const&);

    Uses uses_;
};

}  // namespace clusterd
