#include "clusterd/simulation/copied_files.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::sim {

CopiedFiles::CopiedFiles(Cluster& cluster, std::string name) : cluster_(cluster), name_(std::move(name)) {
    cluster_.after(ms, [this] { tick(); });
}

CopiedFiles::Progress CopiedFiles::before(NodeIndex node, effect::ResourceAction const& action) {
    Side& side = sides_[at(node)];
    if (std::exchange(side.action, action.action) != action.action) side.action_ends = cluster_.now + action.timeout.count();
    Progress const unfinished = cluster_.now < side.action_ends ? Progress::waiting : Progress::overdue;
    if (action.kind == ActionKind::start) {
        if (!cluster_.permitted(node) || is_abandoned(node)) return Progress::overdue;
        bool const known_equal = are_connected() && side.copy == sides_[at(other(node))].copy;
        if (!known_equal && !mark_peer(node)) return unfinished;
        continue_from(node);
        side.in_use = true;
        side.stopping = stopped_cleanly_ = false;
        return Progress::done;
    }
    if (!side.in_use) return Progress::done;
    side.stopping = true;
    if (cluster_.permitted(node) && !is_abandoned(node)) {
        if (!send(node) && !mark_peer(node)) return unfinished;
        if (!has_every_write(other(node))) cluster_.probe("a last copy failed");
        stopped_cleanly_ = true;
    }
    side = {.copy = side.copy};
    return Progress::done;
}

void CopiedFiles::tick() {
    cluster_.after(random_.between(50, 400) * ms, [this] { tick(); });
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
        Side const& side = sides_[at(node)];
        if (!cluster_.permitted(node) || side.stopping) continue;
        if (side.in_use) {
            if (random_.chance(0.5)) send(node);
            write(node);
        } else if (sends_while_offline(node)) {
            continue_from(node);
            send(node);
        }
    }
}

void CopiedFiles::write(NodeIndex node) {
    auto const running = cluster_.machine(node).running.find(name_);
    if (!cluster_.active(node, name_) || running->second.truth != Truth::on) return;
    Ns const lag = first_unsent_at_ == never ? 0 : cluster_.now - first_unsent_at_;
    bool const peer_is_marked = lag > max_loss / 2 && mark_peer(node);
    if (lag > max_loss && !peer_is_marked) return;
    sides_[at(node)].copy = newest_ = ++writes_;
    last_write_at_ = cluster_.now;
    first_unsent_at_ = std::min(first_unsent_at_, cluster_.now);
}

bool CopiedFiles::send(NodeIndex node) {
    Side& peer = sides_[at(other(node))];
    if (!are_connected() || peer.in_use) return false;
    peer.copy = sides_[at(node)].copy;
    first_unsent_at_ = never;
    sides_[at(node)].request.clear();  // The mark may be withdrawn from now on, so further lag needs a new one.
    DecisionPtr const decision = cluster_.machine(node).node->decision();
    if (!decision) return true;
    if (auto const mark = decision->old_copies.find(name_); mark != decision->old_copies.end() && mark->second.node != node) {
        Command withdrawal{name_ + std::to_string(++orders_), Verb::outdate, name_, mark->second.mark};
        withdrawal.on = false;
        order(node, std::move(withdrawal));
    }
    return true;
}

bool CopiedFiles::sends_while_offline(NodeIndex node) const {
    if (!are_connected() || sides_[at(other(node))].in_use) return false;
    DecisionPtr const decision = cluster_.machine(node).node->decision();
    if (!decision || decision->id != id_of(cluster_.machine(other(node)).node->decision())) return false;
    GroupSpec const* const group = group_of_mark(decision->config->spec, name_);
    auto const mark = decision->old_copies.find(name_);
    if (group == nullptr || mark == decision->old_copies.end() || mark->second.node == node) return false;
    GroupDecision const& placed = decision->groups.at(group->name);
    return placed.owner == node && !placed.draining_to;
}

// Returns true once the mark is committed. A request that was refused or lost is repeated.
bool CopiedFiles::mark_peer(NodeIndex node) {
    Side& side = sides_[at(node)];
    auto const answer = cluster_.memory.commands.find(side.request);
    bool const has_ended = answer != cluster_.memory.commands.end() && answer->second.ended != never;
    if (has_ended && answer->second.outcome == Outcome::done) return true;
    if (!side.request.empty() && !has_ended && cluster_.now < side.repeat_request_at) return false;
    side.request = name_ + std::to_string(++orders_);
    side.repeat_request_at = cluster_.now + 3000 * ms;
    order(node, Command{side.request, Verb::outdate, name_, name_of(cluster_.spec(), other(node))});
    return false;
}

// The copy of `node` becomes the one that counts, and what it lacks is lost.
void CopiedFiles::continue_from(NodeIndex node) {
    if (has_every_write(node)) return;
    std::string const lacks = name_of(cluster_.spec(), node) + " uses a copy of " + name_ + " that lacks writes";
    if (!std::exchange(loss_is_accepted_, false)) {
        if (stopped_cleanly_) throw Violation("copy", lacks + " from before a clean stop");
        if (first_unsent_at_ == never || last_write_at_ - first_unsent_at_ > max_loss)
            throw Violation("copy", lacks + " of more than max-loss");
    }
    cluster_.probe("a failover lost the last writes");
    newest_ = sides_[at(node)].copy;
    first_unsent_at_ = cluster_.now - 2 * max_loss;  // The peer's copy differs now, by an amount that has no age.
}

void CopiedFiles::order(NodeIndex node, Command command) {
    std::uint64_t const worker = cluster_.machine(node).instance;
    cluster_.after(random_.between(0, 100) * ms, [this, node, worker, command = std::move(command)] {
        if (cluster_.machine(node).instance == worker) cluster_.command(node, command);
    });
}

bool CopiedFiles::is_abandoned(NodeIndex node) const {
    Machine const& machine = cluster_.machine(node);
    if (!cluster_.storage[at(node)] || !machine.node) return false;
    return machine.node->abandons_storage(group_of_mark(cluster_.spec(), name_)->name);
}

bool CopiedFiles::are_connected() const {
    if (cluster_.storage[0] > StorageFault::none || cluster_.storage[1] > StorageFault::none) return false;
    auto const is_reachable = [this](NodeIndex node) {
        return cluster_.machine(node).up() && !cluster_.machine(node).paused && !cluster_.conditions.cut[0][at(node)];
    };
    return cluster_.now >= cut_until && is_reachable(NodeIndex::a) && is_reachable(NodeIndex::b);
}

}  // namespace clusterd::sim
