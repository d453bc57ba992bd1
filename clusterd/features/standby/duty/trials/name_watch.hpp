// Asks again for the names that trials have resolved, because no event tells of a name that leaves DNS.
#pragma once

#include "clusterd/duties/scheduler.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/wire/trial_records.hpp"

#include <map>

namespace clusterd {

class NameWatch {
public:
    // When a name stops resolving, `lost` is called, and the group is forgotten.
    NameWatch(Loop& loop, Scheduler& scheduler, std::function<void(std::string const& group)> lost);

    void watch(std::string const& group, std::vector<LookedUpName> names, std::vector<std::string> const& servers);
    void forget(std::string const& group) { names_.erase(group); }

private:
    using Names = std::map<std::string, std::vector<LookedUpName>>;  // By group.

    void ask();
    void take(Names const& lost);

    Loop& loop_;
    std::function<void(std::string const& group)> lost_;
    Names names_;
    std::vector<std::string> servers_;
    std::unique_ptr<IoThread> thread_;
    ScheduledTask task_;
};

}  // namespace clusterd
