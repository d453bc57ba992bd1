#include "clusterd/features/data/model/messages/space.hpp"

#include "clusterd/features/data/model/volume_size.hpp"
#include "clusterd/wire/json_fields.hpp"

#include <algorithm>

namespace clusterd {

int FilesystemSpace::percent() const {
    return std::max(percent_used(total_bytes, free_bytes), percent_used(total_inodes, free_inodes));
}

std::string space_json(GrowthOutcome const& outcome) {
    return json_fields::write(boost::json::object{{"code", outcome.code}, {"message", outcome.message}});
}

GrowthOutcome parse_growth_outcome(std::string_view line) {
    auto const outcome = json_fields::read<GrowthOutcome>(line, "the outcome", [](json_fields::Fields const& all) {
        return GrowthOutcome{all.integer("code"), all.text("message")};
    });
    return outcome ? *outcome : GrowthOutcome{1, outcome.error()};
}

std::string space_json(std::vector<FilesystemSpace> const& filesystems) {
    boost::json::array list;
    for (FilesystemSpace const& each : filesystems)
        list.push_back(boost::json::object{{"resource", each.resource},
                                           {"path", each.path},
                                           {"total_bytes", each.total_bytes},
                                           {"free_bytes", each.free_bytes},
                                           {"total_inodes", each.total_inodes},
                                           {"free_inodes", each.free_inodes},
                                           {"grows", each.grows},
                                           {"is_held", each.is_held},
                                           {"device", each.device},
                                           {"has_errors", each.has_errors}});
    return json_fields::write(boost::json::object{{"filesystems", std::move(list)}});
}

Result<std::vector<FilesystemSpace>> parse_space(std::string_view line) {
    return json_fields::read<std::vector<FilesystemSpace>>(line, "the list of filesystems", [](json_fields::Fields const& all) {
        std::vector<FilesystemSpace> filesystems;
        all.each("filesystems", [&](json_fields::Fields const& each) {
            auto const amount = [&each](std::string_view name) { return std::max<std::int64_t>(each.integer(name), 0); };
            auto const is_set = [&each](std::string_view name) { return each.has(name) && each.flag(name); };
            filesystems.push_back({each.text("resource"), each.text("path"), amount("total_bytes"), amount("free_bytes"),
                                   amount("total_inodes"), amount("free_inodes"), is_set("grows"), is_set("is_held"),
                                   each.text_or_null("device"), is_set("has_errors")});
        });
        return filesystems;
    });
}

}  // namespace clusterd
