// Collects the paths that inotify reports as changed. It misses writes through mmap, which open_writers.hpp finds.
#pragma once

#include "clusterd/features/data/machine/copies/model/tree_index.hpp"
#include "clusterd/platform/os/inotify.hpp"

namespace clusterd::copying {

class ChangeWatch {
public:
    // Closing a file that was open for writing is the only sign of a brief mapping, but does not prove a change.
    enum class Closing : std::uint8_t { counts, ignored };
    explicit ChangeWatch(Closing closing = Closing::counts) : closing_(closing) {}

    void watch(int directory, std::string const& path);

    struct Changes {
        std::map<std::string, Depth> paths = {};     // A directory comes before its contents.
        std::set<std::string> only_attributes = {};  // These of the paths have had no other event.
        bool is_complete = true;                     // Otherwise, events were lost, and everything must be examined.
    };
    // The changes since the last call.
    Changes take();

private:
    void note(os::Inotify::Event const& event, Changes& changes);

    os::Inotify inotify_;
    Closing closing_;
    std::unordered_map<int, std::string> directories_;
    bool lacks_watches_ = false;
};

}  // namespace clusterd::copying
