#include "clusterd/core/node/frozen_groups.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

bool FrozenGroups::is_frozen(std::string const& group) const {
    return is_frozen() && std::ranges::count(listed_, group, &GroupSpec::name) > 0;
}

std::string FrozenGroups::names() const {
    constexpr std::size_t most_named = 5;
    std::string text;
    for (std::size_t i = 0; i < std::min(listed_.size(), most_named); ++i) text += (i == 0 ? "" : ", ") + listed_[i]->name;
    return listed_.size() > most_named ? text + " and others" : text;
}

// A node gets a group back only by a decision of its own, or by a move. It therefore always sees one that shows the loss.
bool FrozenGroups::may_keep(GroupSpec const& group) const {
    auto const shows_loss = [&](DecisionPtr const& decision) {
        if (!decision) return false;
        bool const is_same_config = decision->config->hash == config_->hash && decision->origin.revision == revision_;
        return !is_same_config || !decision->making_way.empty() || !stays_on(group, *decision, node_.self());
    };
    return !seen_.must_kill && std::ranges::none_of(seen_.decisions, shows_loss);
}

void FrozenGroups::advance(bool leaving, Effects& out) {
    if (!node_.spec().has_marker && listed_.empty() && !owed_stop_ && !peer_may_be_frozen_) return;
    if (emergency_.kills_all()) {
        listed_.clear();
        owed_stop_ = {};
    }
    Replication const& replication = node_.replication;
    bool const is_overdue = is_frozen() && node_.now.mono >= next_wakeup();
    Seen const seen{.decisions = {replication.acting(), replication.stored(), replication.base(), replication.found()},
                    .config = node_.config,
                    .may_list = node_.may_start() && !is_frozen() && !owed_stop_,
                    .must_kill = leaving || node_.membership.forced() || is_overdue};
    if (std::exchange(seen_, seen) != seen) seen.may_list ? list_anew(out) : drop_lost_groups(out);
    if (emergency_.in_progress()) return;
    if (owed_stop_) return emergency_.order_keeping_frozen(std::exchange(owed_stop_, {}), out);
    if (is_frozen() && node_.may_start()) thaw(out);
}

// In maintenance, nothing would add the addresses again.
void FrozenGroups::list_anew(Effects& out) {
    if (std::exchange(config_, node_.config) != node_.config) freezable_ = freezable_groups(config_->spec);
    Decision const& acting = *node_.replication.acting();
    revision_ = acting.origin.revision;
    bool const had_any = !listed_.empty();
    listed_.clear();
    peer_may_be_frozen_ = false;
    for (GroupSpec const* group : freezable_) {
        GroupDecision const* const placed = node_.decided(*group);
        if (placed == nullptr || !placed->wanted_online || placed->maintenance_until != 0) continue;
        if (may_keep(*group)) listed_.push_back(group);
        peer_may_be_frozen_ = peer_may_be_frozen_ || stays_on(*group, acting, node_.peer());
    }
    if (had_any || !listed_.empty()) tell_guard(out);
}

void FrozenGroups::drop_lost_groups(Effects& out) {
    std::string lost;
    std::erase_if(listed_, [&](GroupSpec const* group) {
        if (may_keep(*group)) return false;
        lost += (lost.empty() ? "" : ", ") + group->name;
        return true;
    });
    if (lost.empty()) return;
    tell_guard(out);
    if (!is_frozen() && !emergency_.in_progress()) return;
    bool const is_overdue = is_frozen() && node_.now.mono >= next_wakeup();
    Reason const why = is_overdue        ? reasons::freeze_lasted_too_long()
                       : seen_.must_kill ? reasons::freeze_ended_by_operator()
                                         : reasons::frozen_group_was_lost();
    owed_stop_ = reasons::frozen_groups_killed(lost, why);
    out.emplace_back(record_of(Severity::warning, EventKind::frozen, owed_stop_));
}

void FrozenGroups::tell_guard(Effects& out) const {
    effect::MayFreeze list;
    for (GroupSpec const* group : listed_)
        for (ResourceSpec const& resource : group->resources)
            if (!resource.traits.floating_address) list.resources.push_back(resource.name);
    out.emplace_back(std::move(list));
}

void FrozenGroups::note_stop(bool has_frozen, Effects& out) {
    if (!has_frozen) listed_.clear();
    seen_ = {};  // The guard may have forgotten the list.
    if (listed_.empty()) {
        since_ = forever;
        return;
    }
    for (GroupSpec const* group : listed_) reconciler_.freeze(node_.now, *group, text_of(reasons::resource_is_frozen()));
    if (is_frozen()) return;
    since_ = node_.now.mono;
    out.emplace_back(record_of(Severity::warning, EventKind::frozen, reasons::groups_are_frozen(names())));
}

void FrozenGroups::thaw(Effects& out) {
    std::int64_t const lasted_ms = to_ms(node_.now.mono - std::exchange(since_, forever));
    out.emplace_back(effect::Thaw{});
    for (GroupSpec const* group : listed_) reconciler_.thaw(node_.now, *group);
    out.emplace_back(record_of(Severity::info, EventKind::thawed, reasons::groups_are_thawed(names(), (lasted_ms + 500) / 1000)));
}

}  // namespace clusterd
