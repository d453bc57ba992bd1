#include "resources/replication/postgres/history.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::postgres {
namespace {

std::uint64_t promotion_of(LogEnd const& end) {
    auto const found = end.promotions.find(end.timeline);
    return found == end.promotions.end() ? 0 : found->second;
}

Promotions promotions_up_to(Promotions const& promotions, Timeline last) {
    return {promotions.begin(), promotions.upper_bound(last)};
}

}  // namespace

std::string lsn_text(Lsn position) {
    return fmt::format("{:X}/{:X}", position >> 32U, position & 0xffffffffU);
}

std::string LogEnd::history() const {
    return fmt::format("{}/{}/{:016x}", system, timeline, promotion_of(*this));
}

std::string LogEnd::replica_name() const {
    return fmt::format("clusterd_{:016x}", promotion_of(*this));
}

WayBack way_back(LogEnd const& own, Timeline newest_known, PrimaryLog const& primary) {
    // PostgreSQL and pg_rewind identify a timeline by its number, so neither can be trusted if a number has two meanings.
    Timeline const newest = std::max(own.timeline, newest_known);
    if (own.system != primary.end.system || newest > primary.end.timeline) return WayBack::base_backup;
    if (promotions_up_to(own.promotions, newest) != promotions_up_to(primary.end.promotions, newest)) return WayBack::base_backup;
    if (own.lsn < primary.oldest) return WayBack::base_backup;
    if (own.timeline == primary.end.timeline) return own.lsn <= primary.end.lsn ? WayBack::follow : WayBack::base_backup;
    auto const left = primary.switch_points.find(own.timeline);
    if (left == primary.switch_points.end() || left->second < primary.oldest) return WayBack::base_backup;
    return own.lsn <= left->second ? WayBack::follow : WayBack::rewind;
}

bool is_ahead_of(LogEnd const& own, bool wrote_timeline, PrimaryLog const& primary) {
    bool const related = own.system == primary.end.system && promotion_of(own) != 0 && !primary.end.promotions.empty() &&
                         own.promotions.begin()->second == primary.end.promotions.begin()->second;
    if (!related) return false;
    if (promotions_up_to(own.promotions, own.timeline) != promotions_up_to(primary.end.promotions, own.timeline)) return true;
    if (own.timeline == primary.end.timeline) return own.lsn > primary.end.lsn;
    auto const left = primary.switch_points.find(own.timeline);
    return !wrote_timeline && left != primary.switch_points.end() && own.lsn > left->second;
}

}  // namespace clusterd::postgres
