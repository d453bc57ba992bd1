// A change can pass its validation and still break the service on both nodes, so status names it while the group is in trouble.
#pragma once

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/status.hpp"

#include <algorithm>
#include <map>
#include <string>

namespace clusterd::files {

class RecentCopies {
public:
    void add(std::string const& group, std::string const& set, std::string const& change, Instant now) {
        newest_[group] = {set, change, now};
    }

    void complete(Status& status, Instant now) const {
        for (GroupStatus const& group : status.groups) {
            auto const copy = newest_.find(group.name);
            if (copy == newest_.end() || now - copy->second.time > std::chrono::hours(1) || !is_in_trouble(status, group)) continue;
            status.warn(Cause::resource_message,
                        "The files of " + group.name + " changed within the last hour: " + copy->second.change + ".",
                        "The change may be unrelated. '" + ctl_step("files log " + copy->second.set) + "' lists the versions.",
                        group.name);
        }
    }

private:
    struct Copy {
        std::string set, change;
        Instant time;
    };

    static bool is_in_trouble(Status const& status, GroupStatus const& group) {
        auto const fails = [](ResourceStatus const& resource) {
            return resource.report.state == ResourceState::failed || resource.report.health == Health::failed ||
                   resource.report.health == Health::degraded;
        };
        auto const concerns_it = [&group](Finding const& warning) {
            return warning.group == group.name &&
                   (warning.cause == Cause::trial_failed || warning.cause == Cause::start_failed ||
                    warning.cause == Cause::http_status_changed || warning.cause == Cause::service_unreachable);
        };
        return std::ranges::any_of(group.resources, fails) || std::ranges::any_of(status.typed_warnings, concerns_it);
    }

    std::map<std::string, Copy> newest_;  // By group.
};

}  // namespace clusterd::files
