#include "clusterd/programs/worker/copies/copy_reports.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/wire/rfc3339.hpp"
#include "config/resource_types/data.hpp"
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
        case CopyNews::kept_folders:
            kept_ = note;
            break;
        case CopyNews::preserved:
            return event(Severity::info,
                         fmt::format("{} has preserved its own files of {} in {}, because they may have writes that "
                                     "never reached {}",
                                     names_.node, names_.path, note.text, names_.peer));
        case CopyNews::emptied:
            return event(Severity::info, fmt::format("all or most files of {} were deleted; {} keeps the previous ones in {}",
                                                     names_.path, names_.node, note.text));
        case CopyNews::prepared:
        case CopyNews::unusable:
            break;
    }
    return std::nullopt;
}

// After a reboot, only the stored time of the last change is known.
std::optional<effect::RecordEvent> CopyReports::started(Now now, CopyNote const& prepared) {
    std::optional<CopyNote> const last = std::exchange(received_, {});
    if (prepared.wall_ms == 0 || (prepared.is_closed && !peer_lost_)) return std::nullopt;
    if (last && !prepared.is_closed) {
        Duration const missing = std::max(peer_lost_.value_or(now.mono) - Instant{last->at_ns}, Duration{});
        missing_ = fmt::format("{} has taken over {} from its copy, and up to {} s of the last writes on {} may be missing",
                               names_.node, names_.path, std::chrono::ceil<std::chrono::seconds>(missing).count(), names_.peer);
    } else {
        missing_ = fmt::format("{} has taken over {} from its copy of {}, and lacks anything that {} has written since",
                               names_.node, names_.path, rfc3339(prepared.wall_ms), names_.peer);
    }
    missing_until_ = now.mono + loss_shown_for;
    return event(Severity::warning, missing_);
}

void CopyReports::follow_peer(Now now, bool has_peer) {
    if (has_peer)
        peer_lost_.reset();
    else if (!peer_lost_)
        peer_lost_ = now.mono;
}

void CopyReports::add_findings(Now now, std::vector<Finding>& findings) const {
    auto const add = [&](Cause cause, std::string message, std::string next = {}) -> Finding& {
        return findings.emplace_back(Finding{cause, std::move(message), std::move(next), names_.group, names_.resource});
    };
    if (now.mono >= trouble_.shown_from) {
        Finding& finding =
            add(Cause::data_not_copied, fmt::format("{} is not being copied to {}: {}.", names_.path, names_.peer, trouble_.text));
        finding.hinders = names_.peer_index;
        finding.definite = true;
    }
    if (now.mono < missing_until_) add(Cause::data_missing, missing_ + ".");
    if (kept_.count > 0)
        add(Cause::data_preserved,
            fmt::format("{} keeps its files of {} from before a failover in {}{}.", names_.node, names_.path, kept_.text,
                        kept_.count > 1 ? fmt::format(", and {} older states beside it", kept_.count - 1) : ""),
            fmt::format("Take what you need, and delete the folder. To list the differences, run on {}: {}", names_.node,
                        join_words({"diff", "-rq", kept_.text, data_home_on("", names_.path) + "/files"})));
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
