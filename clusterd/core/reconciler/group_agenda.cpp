#include "clusterd/core/reconciler/group_agenda.hpp"

#include <algorithm>

namespace clusterd {

void GroupAgenda::reset(std::size_t groups) {
    *this = {};
    due_at_.assign(groups, forever);
    mark_all_changed();
}

void GroupAgenda::mark_changed(std::size_t place) {
    due_.insert(place);
    unreported_.insert(place);
}

void GroupAgenda::mark_all_changed() {
    for (std::size_t place = 0; place < due_at_.size(); ++place) {
        due_.insert(due_.end(), place);
        unreported_.insert(unreported_.end(), place);
    }
}

void GroupAgenda::set_watched(std::size_t place, bool watched) {
    if (watched)
        watched_.insert(place);
    else
        watched_.erase(place);
}

void GroupAgenda::schedule(std::size_t place, Instant wakeup, Instant expiry) {
    if (wakeup == forever)
        wakeups_.erase(place);
    else
        wakeups_[place] = wakeup;
    due_at_[place] = std::min(wakeup, expiry);
    earliest_ = std::min(earliest_, due_at_[place]);
}

void GroupAgenda::begin_round(Instant now) {
    due_.insert(watched_.begin(), watched_.end());
    if (now < earliest_) return;
    earliest_ = forever;
    for (std::size_t place = 0; place < due_at_.size(); ++place) {
        if (due_at_[place] <= now)
            due_.insert(place);
        else
            earliest_ = std::min(earliest_, due_at_[place]);
    }
}

void GroupAgenda::finish_round(Places again) {
    unreported_.merge(due_);
    due_ = std::move(again);
}

BrokenInvariant GroupAgenda::broken_invariant() const {
    for (Places const* places : {&due_, &watched_, &unreported_})
        CLUSTERD_INVARIANT(places->empty() || *places->rbegin() < due_at_.size());
    for (auto const& [place, wakeup] : wakeups_) CLUSTERD_INVARIANT(place < due_at_.size() && due_at_[place] <= wakeup);
    for (std::size_t place = 0; place < due_at_.size(); ++place)
        CLUSTERD_INVARIANT(earliest_ <= due_at_[place] || due_.contains(place));
    return nullptr;
}

}  // namespace clusterd
