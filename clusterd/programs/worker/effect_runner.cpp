#include "clusterd/programs/worker/effect_runner.hpp"

#include <variant>

namespace clusterd {

void EffectRunner::run(Effect const& effect) {
    std::visit([this](auto const& alternative) { perform(alternative); }, effect);
}

void EffectRunner::perform(effect::Say const& say) {
    switch (say.word) {
        case Word::do_you_store:
            return uses_.peer.send(PeerMessage::do_you_store);
        case Word::this_is_stored:
            return uses_.peer.send(PeerMessage::this_is_stored);
    }
}

void EffectRunner::perform(effect::DiskCycle const& cycle) {
    if (QuorumDisk* const disk = uses_.quorum.disk()) disk->cycle(cycle.id, cycle.mine);
}

void EffectRunner::perform(effect::DiskRead const& read) {
    uses_.quorum.read(read.id);
}

void EffectRunner::perform(effect::DiskStoreDecision const& store) {
    if (QuorumDisk* const disk = uses_.quorum.disk()) disk->store_decision(store.id, store.decision, store.area);
}

void EffectRunner::perform(effect::DiskLoadDecisions const& load) {
    if (QuorumDisk* const disk = uses_.quorum.disk()) disk->load_decisions(load.id, load.known);
}

void EffectRunner::perform(effect::ResourceAction const& action) {
    bool const is_address = uses_.addresses.contains(action.resource);
    std::string const& refusal = uses_.enforcement.address_refusal();
    if (action.kind == ActionKind::start && is_address && !refusal.empty())
        return uses_.queue.dispatch(event::ResourceChanged{action.resource, action.action, ResourceState::failed, refusal, false});
    uses_.guard_state.action_began(action, uses_.loop.now().mono);
    if (action.kind == ActionKind::stop || action.kind == ActionKind::kill) {
        uses_.clients.gone(action.resource);
        uses_.addresses.keeper().online(action.resource, false);
    }
    if (!uses_.duties.holds_back(action, [this](effect::ResourceAction const& start) { pass_to_driver(start); }))
        pass_to_driver(action);
}

void EffectRunner::pass_to_driver(effect::ResourceAction const& action) {
    if (uses_.fences.holds_back(action)) return;
    if (uses_.addresses.contains(action.resource)) return uses_.addresses.perform(action);
    uses_.hosts.perform(action);
}

void EffectRunner::perform(effect::RecordFailover const& failover) {
    auto const recorded = uses_.recorder.record(failover);
    if (!recorded) return;
    bool const cut_off = uses_.networks.any_down() || uses_.addresses.lacks_carrier(recorded->group);
    uses_.clients.over(*recorded, uses_.node.resume_state().role == Role::alone, cut_off);
}

void EffectRunner::perform(effect::Left const&) {
    uses_.hooks.shut_down([this] {
        uses_.guard.left();
        uses_.loop.stop();
    });
}

}  // namespace clusterd
