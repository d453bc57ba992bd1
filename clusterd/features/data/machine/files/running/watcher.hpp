// Says when a set should be scanned: shortly after the last of a series of writes. It uses inotify, and polls where that fails.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/platform/os/inotify.hpp"

#include <map>
#include <set>
#include <string>

namespace clusterd::files {

class Watcher {
public:
    explicit Watcher(FilesSpec files) : files_(std::move(files)) {}

    int fd() const { return inotify_.fd(); }
    void read_events();
    void scan_begins();
    void watch_directory(int directory, std::string const& path);
    Instant scan_due() const;
    // The time of the oldest write that no scan has seen, and the path that delays the scan.
    Instant waiting_since() const { return first_event_; }
    std::string const& busy_path() const { return being_written_.empty() ? last_path_ : *being_written_.begin(); }
    bool may_have_changed() const { return first_event_ != forever || must_poll_; }

private:
    int add_watch(std::string const& path);
    void take(os::Inotify::Event const& event);

    FilesSpec files_;
    os::Inotify inotify_;
    std::map<int, std::string> directories_;
    std::set<std::pair<int, std::string>> roots_;  // The set's own name in its directory, before and after following links.
    std::set<std::string> being_written_;
    std::string last_path_;
    Instant scanned_ = long_ago, first_event_ = forever, last_event_ = long_ago, last_removal_ = long_ago;
    bool must_poll_ = false;
};

}  // namespace clusterd::files
