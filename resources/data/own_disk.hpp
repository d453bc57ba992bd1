// A local disk that is mounted on a data path. It makes way for the cluster's mount, and returns with the hand-back.
//
// The link `path` in /var/lib/clusterd-data/disks/HOME allows that. The disk is then *parked*: mounted on `original` in that
// folder, which its line in /etc/fstab names too. A disk that the user has unmounted from there is never touched again.
// The caller holds the home's lock for a change. All failures throw runtime_error.
#pragma once

#include <string>

namespace clusterd {

// Does nothing unless /etc/fstab has that mount point.
void change_fstab_point(std::string const& from, std::string const& to);

class OwnDisk {
public:
    explicit OwnDisk(std::string path);

    // Its name, such as /dev/vdb1. It is empty unless the disk is on the path or parked.
    std::string device() const;
    bool is_on_path() const;
    bool is_parked() const;
    bool may_yield() const;
    // Why the disk on the path cannot make way for good, or empty.
    std::string obstacle() const;
    std::string parking() const { return folder_ + "/original"; }

    void allow_yielding() const;
    void forget() const;
    // Both do nothing unless the disk may yield, and complete a call that was interrupted.
    void park() const;
    void bring_back() const;

private:
    std::string path_, folder_;
};

}  // namespace clusterd
