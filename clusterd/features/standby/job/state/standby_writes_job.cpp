#include "clusterd/features/protect/machine/newest_write.hpp"
#include "clusterd/features/standby/job/jobs.hpp"

#include <sys/resource.h>

namespace clusterd {

void run_standby_writes_job(JobChannel& channel) {
    ::setpriority(PRIO_PROCESS, 0, 10);
    auto directories = procedures::unpack<procedures::StandbyDirectories>(channel.receive());
    for (procedures::StandbyDirectory& each : directories) applications::find_newest_write(each);
    channel.send(procedures::pack(directories));
}

}  // namespace clusterd
