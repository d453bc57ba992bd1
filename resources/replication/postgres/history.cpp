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

}  // namespace clusterd::postgres
