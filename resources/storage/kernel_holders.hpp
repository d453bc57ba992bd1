// Finds the loop devices and swap files that keep a filesystem from being unmounted. No signal ends them.
#pragma once

#include <string>
#include <vector>

namespace clusterd {

struct KernelHolder {
    std::string file;
    std::string description;      // Such as "the loop device /dev/loop0, which holds /srv/disk.img".
    std::string command;          // It ends the use.
    bool ends_with_user = false;  // It goes away when the process that has it open does.
};

// It reads only /proc and /sys, so it never waits for a disk.
std::vector<KernelHolder> kernel_holders_of(std::string const& point);

}  // namespace clusterd
