// Notices when another program changes the standby's files. The owner's index would otherwise no longer describe them.
#pragma once

#include "clusterd/features/data/machine/copies/model/change_watch.hpp"
#include "clusterd/features/data/machine/copies/receiving/incoming_moment.hpp"

namespace clusterd::copying {

class StoreWatch {
public:
    void watch(int directory, std::string const& path) { watch_.watch(directory, path); }
    // Call it right after a moment has been applied.
    void excuse(Homes const& homes, ChangesByHome const& own);
    // A changed path of each home that another program has changed since the last call.
    std::map<std::string, std::string> take_disturbed();
    // Another program has set an owner, a mode or a time. Some backup programs do so, and it loses no data.
    bool has_touched_files() const { return has_touched_files_; }

private:
    void take_events(ChangesByHome const& own);

    bool has_touched_files_ = false;
    ChangeWatch watch_{ChangeWatch::Closing::ignored};
    std::map<std::string, std::string> disturbed_;
};

}  // namespace clusterd::copying
