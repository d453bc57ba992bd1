#include "clusterd/features/data/model/messages/space.hpp"

#include "clusterd/wire/json_fields.hpp"

#include <algorithm>

namespace clusterd {

std::string space_json(std::vector<FilesystemSpace> const& filesystems) {
    boost::json::array list;
    for (FilesystemSpace const& each : filesystems)
        list.push_back(boost::json::object{{"resource", each.resource},
                                           {"path", each.path},
                                           {"total_bytes", each.total_bytes},
                                           {"free_bytes", each.free_bytes},
                                           {"total_inodes", each.total_inodes},
                                           {"free_inodes", each.free_inodes}});
    return json_fields::write(boost::json::object{{"filesystems", std::move(list)}});
}

Result<std::vector<FilesystemSpace>> parse_space(std::string_view line) {
    return json_fields::read<std::vector<FilesystemSpace>>(line, "the list of filesystems", [](json_fields::Fields const& all) {
        std::vector<FilesystemSpace> filesystems;
        all.each("filesystems", [&](json_fields::Fields const& each) {
            auto const amount = [&each](std::string_view name) { return std::max<std::int64_t>(each.integer(name), 0); };
            filesystems.push_back({each.text("resource"), each.text("path"), amount("total_bytes"), amount("free_bytes"),
                                   amount("total_inodes"), amount("free_inodes")});
        });
        return filesystems;
    });
}

}  // namespace clusterd
