#include "clusterd/features/data/job/jobs.hpp"
#include "resources/data/seal.hpp"

namespace clusterd {

void run_seals_job(JobChannel& channel) {
    auto const points = procedures::unpack<procedures::Texts>(channel.receive());
    lift_seals_except({points.begin(), points.end()}, LiftedSeals::of_mount_points);
    channel.send("{}");
}

}  // namespace clusterd
