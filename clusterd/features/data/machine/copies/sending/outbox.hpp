// Carries records to the standby in batches. During a pause it holds them back, so that no service waits for the network.
#pragma once

#include "clusterd/features/data/machine/copies/model/moment.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

namespace clusterd::copying {

class RecordOutbox {
public:
    // What does not fit into memory waits in an unnamed file in `directory`.
    RecordOutbox(std::string directory, std::function<void(RecordsCall const&)> send)
        : directory_(std::move(directory)), send_(std::move(send)) {}

    void add(Record const& record);
    void hold() { is_held_ = true; }
    // Sends everything, and ends a hold.
    void flush();
    std::uint64_t records_so_far() const { return count_; }

private:
    void end_batch();

    std::string directory_;
    std::function<void(RecordsCall const&)> send_;
    RecordsCall batch_;
    std::vector<RecordsCall> held_;
    UniqueFd overflow_;
    bool is_held_ = false;
    std::uint64_t count_ = 0;
};

}  // namespace clusterd::copying
