// Keeps the core's VoteMemory in the state directory, without making the loop or a takeover wait.
#pragma once

#include "clusterd/core/membership/vote_memory.hpp"
#include "clusterd/platform/loop/io_thread.hpp"

#include <memory>
#include <string>

namespace clusterd {

// Blocks. The memory is empty if the file cannot be read.
VoteMemory load_vote_memory(std::string const& state_dir);

class VoteMemoryFile {
public:
    VoteMemoryFile(Loop& loop, std::string const& state_dir, VoteMemory const& loaded);

    void update(VoteMemory const& memory);

private:
    void save();

    Loop& loop_;
    std::string path_;
    VoteMemory wanted_, saved_;
    Loop::HandlePtr delay_;
    std::unique_ptr<IoThread> thread_;  // It exists while the file is written.
};

}  // namespace clusterd
