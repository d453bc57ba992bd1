#include "clusterd/core/reconciler/report_builder.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

ReportBuilder::Entry ReportBuilder::add_resource(std::string const& name) {
    reshaped_ = true;
    report_.copies.erase(name);
    return Entry(report_.resources[name] = {});
}

void ReportBuilder::remove_resource(std::string const& name) {
    reshaped_ = true;
    report_.resources.erase(name);
    report_.copies.erase(name);
}

bool ReportBuilder::set_copy(std::string const& name, CopyReport value) {
    auto const [entry, added] = report_.copies.try_emplace(name);
    if (!added && entry->second == value) return false;
    entry->second = std::move(value);
    copies_changed_ = true;
    return true;
}

void ReportBuilder::clear_group_checks() {
    if (!report_.group_checks.empty()) reshaped_ = true;
    report_.group_checks.clear();
}

void ReportBuilder::note_shutdown() {
    report_.shuts_down = reshaped_ = true;
}

void ReportBuilder::begin_update(DecisionId under, bool leaving, bool giving_up) {
    changed_ = std::exchange(reshaped_, false);
    news_ = {.whole = changed_, .after = report_.sequence, .resources = {}};
    if (std::exchange(copies_changed_, false)) changed_ = true;
    assign(report_.node, self_);
    assign(report_.incarnation, incarnation_);
    assign(report_.under, under);
    assign(report_.leaving, leaving);
    assign(report_.giving_up, giving_up);
}

void ReportBuilder::set_resource(Entry entry, std::string const& name, ResourceReport value) {
    if (*entry.value_ == value) return;
    *entry.value_ = std::move(value);
    news_.resources.push_back(&name);
    changed_ = true;
}

void ReportBuilder::set_failed_group(std::string const& group, std::string const* resource) {
    if (resource != nullptr)
        assign(report_.failed_groups[group], *resource);
    else if (report_.failed_groups.erase(group) != 0)
        changed_ = true;
}

// The sequence number follows the clock, so that it also rises when a new worker resumes the same incarnation.
bool ReportBuilder::finish_update(Instant now) {
    if (changed_) report_.sequence = std::max(report_.sequence + 1, static_cast<std::uint64_t>(now.ns));
    return std::exchange(changed_, false);
}

SyncMessage ReportBuilder::message_for_peer() const {
    if (news_.whole) return report_;
    ReportChange change{.after = news_.after,
                        .news = {.node = report_.node,
                                 .incarnation = report_.incarnation,
                                 .sequence = report_.sequence,
                                 .under = report_.under,
                                 .leaving = report_.leaving,
                                 .giving_up = report_.giving_up,
                                 .resources = {},
                                 .failed_groups = report_.failed_groups,
                                 .copies = report_.copies,
                                 .group_checks = report_.group_checks,
                                 .shuts_down = report_.shuts_down}};
    for (std::string const* name : news_.resources) change.news.resources.emplace(*name, report_.resources.at(*name));
    return change;
}

BrokenInvariant ReportBuilder::broken_invariant() const {
    CLUSTERD_INVARIANT(!changed_);
    CLUSTERD_INVARIANT(news_.after <= report_.sequence);
    CLUSTERD_INVARIANT(news_.after < report_.sequence || (!news_.whole && news_.resources.empty()));
    return nullptr;
}

}  // namespace clusterd
