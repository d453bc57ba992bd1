#include "clusterd/diagnosis/outside_replicas.hpp"

#include <array>

namespace clusterd {
namespace {

constexpr auto outside_state_names = std::to_array<std::string_view>({"disconnected", "connected", "streaming"});

}  // namespace

void add_outside_replicas_json(CopyState const& state, boost::json::object& copy) {
    using boost::json::value;
    OutsideReplicas const found = outside_replicas_of(state);
    boost::json::array listed;
    for (OutsideReplica const& each : found.listed)
        listed.emplace_back(boost::json::object{{"name", each.name},
                                                {"address", json_fields::text_or_null(each.address)},
                                                {"state", outside_state_names.at(static_cast<std::size_t>(each.state))},
                                                {"lag_bytes", each.lag < 0 ? value() : value(each.lag)}});
    copy["outside_replicas"] = std::move(listed);
    copy["outside_replica_count"] = found.listed.size() + found.unlisted;
    boost::json::array warnings;
    for (OutsideWarning const& each : outside_warnings_of(state))
        warnings.emplace_back(boost::json::object{{"message", each.message}, {"next", each.next}});
    copy["outside_warnings"] = std::move(warnings);
}

void read_outside_replicas(json_fields::Fields const& copy, CopyState& state) {
    if (copy.has("outside_warnings"))
        copy.each("outside_warnings",
                  [&state](json_fields::Fields const& in) { add_outside_warning(state, {in.text("message"), in.text("next")}); });
    if (!copy.has("outside_replicas")) return;
    std::vector<OutsideReplica> listed;
    copy.each("outside_replicas", [&listed](json_fields::Fields const& in) {
        OutsideReplica& each = listed.emplace_back();
        each.name = in.text("name");
        each.address = in.text_or_null("address");
        for (std::size_t index = 0; index < outside_state_names.size(); ++index)
            if (outside_state_names.at(index) == in.text("state")) each.state = static_cast<OutsideReplica::State>(index);
        if (in.has("lag_bytes")) each.lag = in.integer("lag_bytes");
    });
    std::size_t const count = copy.has("outside_replica_count") ? copy.count("outside_replica_count") : 0;
    report_outside_replicas(state, listed, count - std::min(count, listed.size()));
}

}  // namespace clusterd
