// Notes the files that the sandbox's programs open and change. Call it only in the sandbox, whose overlays no other program sees.
//
// It uses inotify, which containers allow and which needs a watch for each directory. The directories nearest to the root get them.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/os/inotify.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace clusterd::trial {

class FileRecorder {
public:
    explicit FileRecorder(std::size_t most_watches);

    // Returns whether a further file was used in that time.
    bool listen(Duration time);

    std::set<std::string> const& read() const { return read_; }
    std::set<std::string> const& written() const { return written_; }

private:
    void watch_from(std::vector<std::string> directories, std::size_t most_watches);
    void note(os::Inotify::Event const& event);

    os::Inotify events_;
    std::map<int, std::string> directories_;
    std::set<std::string> read_, written_;
};

}  // namespace clusterd::trial
