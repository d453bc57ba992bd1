#include "clusterd/programs/worker/configuration/inherited_access.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"

#include <fmt/format.h>

#include <set>

namespace clusterd {

void InheritedAccess::follow(ConfigPtr const& config) {
    if (config == config_) return;
    config_ = config;
    undecided_ = undecided_access(config->xml);
    is_unwritten_ = !undecided_.empty() && !omitted_access(config->xml).empty();
}

void InheritedAccess::warn(Status& status) const {
    std::set<std::string> unverified;
    for (AccessAttribute const& each : undecided_) {
        GroupSpec const* const group = find_by_name(config_->spec, each.resource).group;
        bool const is_export = each.name == "clients";
        if (each.name == "tls-verify") {
            if (!unverified.insert(each.resource).second) continue;
            status.warn(
                {.cause = Cause::access_differs,
                 .message = each.resource + ": Its checks accept any certificate, which was the default before version 0.8.0.",
                 .next = R"(With 'clusterctl edit', replace each tls-verify = 'no' with tls-verify="yes" or tls-verify="no".)",
                 .group = group != nullptr ? group->name : "",
                 .resource = each.resource});
            continue;
        }
        status.warn(
            {.cause = Cause::access_differs,
             .message = fmt::format("{}: Every host can {}, which was the default before version 0.8.0.", each.resource,
                                    is_export ? "mount the export" : "connect"),
             .next = fmt::format("With 'clusterctl edit', replace {0} = '{1}' with {2}. To keep it open, write {0}=\"{1}\".",
                                 each.name, each.open,
                                 is_export ? "the hosts and networks that may, as in clients=\"10.0.0.0/24\""
                                           : "reach=\"nodes\", or with reach=\"group\" if clients use the group's address"),
             .group = group != nullptr ? group->name : "",
             .resource = each.resource});
    }
}

}  // namespace clusterd
