// The system calls that show whether storage works. Any of them but read_disk_counters may wait for as long as the disk hangs.
#pragma once

#include "clusterd/features/data/job/stall_meter.hpp"
#include "clusterd/features/data/model/messages/storage_watch.hpp"

#include <sys/types.h>

namespace clusterd {

struct StorageLocation {
    std::string path = {};  // It is empty if there is nothing to watch.
    dev_t disk = 0;
    dev_t disk_of_file = 0;  // For a mirror in a file, whose `disk` is a loop device.
};

// What can no longer be read keeps its `known` value.
StorageLocation locate_storage(StoragePlace const& place, StorageLocation known);
DiskCounters read_disk_counters(dev_t disk);

// These return an errno, or 0. The first causes no I/O, and asks for more free space if the filesystem `was_full`.
int glance_at_directory(std::string const& path, bool was_full);
bool has_no_free_inode(std::string const& path);
int test_directory(std::string const& path);
int test_block_device(std::string const& path);

// An error such as a missing directory says nothing about the storage.
StorageFault storage_fault_of(int error);

}  // namespace clusterd
