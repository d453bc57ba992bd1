#include "clusterd/features/data/duty/copies/copy_reports.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/wire/rfc3339.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::copying {
namespace {

constexpr Duration delay_shown_after = std::chrono::seconds(10);
constexpr Duration loss_shown_for = std::chrono::hours(24);

}  // namespace

std::optional<effect::RecordEvent> CopyReports::take(Now now, CopyNote const& note) {
    switch (note.news) {
        case CopyNews::sent:
        case CopyNews::nothing_to_send:
            trouble_ = {};
            break;
        case CopyNews::failed:
        case CopyNews::delayed:
            trouble_ = {note.text,
                        std::min(trouble_.shown_from, now.mono + (note.news == CopyNews::failed ? Duration{} : delay_shown_after))};
            break;
        case CopyNews::received:
            received_ = note;
            break;
        case CopyNews::condition:
            condition_ = note.condition;
            break;
        case CopyNews::disturbed:
            received_.reset();
            return event(Severity::warning, fmt::format("another program has changed {} on {}, so {} is copied from {} again",
                                                        note.text, names_.node, names_.path, names_.peer));
        case CopyNews::preserved:
            return event(Severity::info,
                         fmt::format("{} has preserved its own files of {} in {}, because they may have writes that {} lacks",
                                     names_.node, names_.path, note.text, names_.peer));
        case CopyNews::emptied:
            return event(Severity::info, fmt::format("all or most files of {} were deleted; {} keeps the previous ones in {}",
                                                     names_.path, names_.node, note.text));
        case CopyNews::prepared:
        case CopyNews::unusable:
        case CopyNews::done:
        case CopyNews::stopped:
            break;
    }
    return std::nullopt;
}

// After a reboot, only the stored time of the last change is known.
std::optional<effect::RecordEvent> CopyReports::started(Now now, CopyNote const& prepared, bool has_peer_left) {
    std::optional<CopyNote> const last = std::exchange(received_, {});
    // A peer that reboots may be gone before this start. Its handover then lies only moments back.
    bool const is_farewell = has_peer_left && last && last->is_closed && now.mono - Instant{last->at_ns} < std::chrono::minutes(1);
    if (prepared.wall_ms == 0 || (prepared.is_closed && (!peer_lost_ || is_farewell))) return std::nullopt;
    std::string loss;
    std::int64_t loss_ms = std::max<std::int64_t>(now.wall_ms - prepared.wall_ms, 0);
    if (last && !prepared.is_closed) {
        Duration const missing = std::max(peer_lost_.value_or(now.mono) - Instant{last->at_ns}, Duration{});
        loss_ms = to_ms(missing);
        loss = fmt::format("{} has taken over {} from its copy, and up to {} s of the last writes on {} may be missing",
                           names_.node, names_.path, std::chrono::ceil<std::chrono::seconds>(missing).count(), names_.peer);
    } else {
        loss = fmt::format("{} has taken over {} from its copy of {}, and lacks anything that {} has written since", names_.node,
                           names_.path, rfc3339(prepared.wall_ms), names_.peer);
    }
    missing_until_ = now.mono + loss_shown_for;
    missing_ = finding(Cause::data_missing, loss + ".");
    missing_.node = names_.node;
    missing_.loss_ms = loss_ms;
    missing_.at_wall_ms = now.wall_ms;
    return event(Severity::warning, loss);
}

void CopyReports::follow_peer(Now now, bool has_peer) {
    if (has_peer)
        peer_lost_.reset();
    else if (!peer_lost_)
        peer_lost_ = now.mono;
}

std::string CopyReports::obstacle() const {
    if (!condition_ || !condition_->is_behind) return {};
    return fmt::format("the copy of {} on {} has gone backwards; choose a copy with 'clusterctl copy use'", names_.path,
                       names_.node);
}

Finding CopyReports::finding(Cause cause, std::string message, Advice next, std::optional<NodeIndex> hinders) const {
    return advised({cause, std::move(message), "", names_.group, names_.resource, hinders, hinders.has_value()}, std::move(next));
}

void CopyReports::add_findings(Now now, bool is_owner, std::vector<Finding>& findings) const {
    if (now.mono >= trouble_.shown_from)
        findings.push_back(finding(Cause::data_not_copied,
                                   fmt::format("{} is not being copied to {}: {}.", names_.path, names_.peer, trouble_.text), {},
                                   names_.peer_index));
    if (now.mono < missing_until_) findings.push_back(missing_);
    if (condition_) add_condition(is_owner, findings);
}

void CopyReports::add_condition(bool is_owner, std::vector<Finding>& findings) const {
    auto const& [group, resource, path, node, peer, peer_index] = names_;
    std::string const behind = fmt::format(
        "The copy of {} on {} has gone backwards: it was restored from a backup, or changed by another program.", path, node);
    if (condition_->is_behind && is_owner)
        findings.push_back(finding(Cause::copy_unknown, behind + " Neither copy is overwritten until you choose one.",
                                   advice_from("To use the copy on {}, run '{}'. For the restored one, name {}.",
                                               {peer, ctl_step("copy use " + resource + " --node " + peer, First::choice), node})));
    if (condition_->is_behind && !is_owner)
        findings.push_back(
            finding(Cause::data_not_copied, behind, fmt::format("It is repaired from {} automatically.", peer), other(peer_index)));
    if (!condition_->uncopied.empty())
        findings.push_back(finding(
            Cause::data_not_copied, fmt::format("{} gets all of {} except {}.", peer, path, condition_->uncopied),
            fmt::format("Change or remove those entries. A move needs --force, and {} then keeps them.", node), peer_index));
    if (std::string const size = condition_->size_near_limit.value_or(""); is_owner && !size.empty())
        findings.push_back(
            finding(Cause::storage_filling,
                    fmt::format("The copied data of {} has {}, and copies are made for at most {} files and {} GiB.", group, size,
                                most_copied_entries, most_copied_bytes >> 30U),
                    advice_from("Move it to a mirror, with one restart: '{}'.",
                                {ctl_step(join_words({"add", "data", path, "--storage", "mirror"}), First::choice)})));
    if (!condition_->missing_accounts.empty())
        findings.push_back(finding(
            Cause::accounts_note,
            fmt::format("{} has received files of {} for accounts that it lacks: {}. They have an unused ID there.", node, path,
                        condition_->missing_accounts),
            fmt::format("Create the accounts on {}, and they get their files. For a container's volume, set owners=\"numbers\".",
                        node)));
    constexpr std::size_t most_named = 3;
    std::vector<KeptFolder> const& kept = condition_->kept;
    for (std::size_t index = 0; index < std::min(kept.size(), most_named); ++index) {
        bool const has_more = index + 1 == most_named && kept.size() > most_named;
        findings.push_back(
            finding(Cause::data_preserved,
                    fmt::format("{} keeps the files of {} that the copy from {} has replaced, in {}: {}.{}", node, path, peer,
                                kept[index].path, kept[index].contents, has_more ? " Older folders are beside it." : ""),
                    "Take what you need, and delete the folder."));
    }
}

std::optional<Duration> CopyReports::received_age(Instant now) const {
    if (!received_) return std::nullopt;
    return received_->is_closed && now - Instant{received_->at_ns} < delay_shown_after ? Duration{}
                                                                                       : now - Instant{received_->at_ns};
}

effect::RecordEvent CopyReports::event(Severity severity, std::string message) const {
    return {severity, names_.group, names_.resource, std::move(message), EventKind::note};
}

}  // namespace clusterd::copying
