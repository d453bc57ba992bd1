#include "clusterd/programs/clusterctl/text/data_text.hpp"

#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "config/text/sizes.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

std::string standby_text(Status const& status, GroupStatus const& group, DataStatus const& data, std::int64_t now_ms) {
    if (auto const mark = status.old_copies.find(data.resource); mark != status.old_copies.end())
        return fmt::format("the copy on {} has been outdated since {}, so the group cannot run there",
                           status.nodes[at(mark->second.node)].name, local_time(mark->second.since_wall_ms, now_ms));
    std::string promise = "a move loses nothing, a failover the last seconds";
    if (!group.owner) return promise;
    std::string const& standby = status.nodes[at(other(*group.owner))].name;
    if (data.standby_age_ms < 0) return fmt::format("{}; the age of the copy on {} is not known", promise, standby);
    if (data.standby_age_ms == 0) return fmt::format("{}; the copy on {} is up to date", promise, standby);
    return fmt::format("{}; the copy on {} is {} old", promise, standby, for_people(data.standby_age_ms));
}

}  // namespace

std::string data_summary(Status const& status, GroupStatus const& group, std::string const& resource, std::int64_t now_ms) {
    auto const data = std::ranges::find(group.data, resource, &DataStatus::resource);
    if (data == group.data.end()) return {};
    std::string text = data->path;
    if (data->storage == "copy")
        text += " is copied: " + standby_text(status, group, *data, now_ms);
    else
        text += fmt::format(" is {}: no flushed write is lost", data->storage == "mirror" ? "mirrored" : "on shared storage");
    if (data->total_bytes < 0) return text;
    return fmt::format("{}; {} of {} free", text, disk_size_text(data->free_bytes), disk_size_text(data->total_bytes));
}

}  // namespace clusterd::tool
