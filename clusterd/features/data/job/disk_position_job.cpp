#include "clusterd/features/data/job/jobs.hpp"
#include "resources/storage/position_block.hpp"

namespace clusterd {

void run_disk_position_job(JobChannel& channel) {
    auto const order = procedures::unpack<procedures::Texts>(channel.receive());
    auto const position = order.size() == 3 ? DiskPosition::parse(order[2]) : std::nullopt;
    if (!position) return;
    bool const reads = order[1].empty();
    channel.send(
        (reads ? read_disk_position(order[0], *position) : advance_disk_position(order[0], order[1], *position, false)).line());
}

}  // namespace clusterd
