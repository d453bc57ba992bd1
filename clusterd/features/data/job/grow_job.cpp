#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/model/messages/space.hpp"
#include "clusterd/platform/os/run_program.hpp"

#include <algorithm>

namespace clusterd {

void run_grow_job(JobChannel& channel) {
    auto const order = procedures::unpack<procedures::Texts>(channel.receive());
    os::ProgramResult const done =
        os::run_program({"clusterctl", "--socket", order.at(0), "grow", "--as-needed", order.at(2), "--", order.at(1)},
                        {.timeout = std::chrono::hours(1), .searches_path = false});
    std::string_view text = trim(done.code == 0 ? done.out : done.err.empty() ? done.failure : done.err);
    text = done.code == 0 ? text.substr(text.rfind('\n') + 1) : text.substr(0, text.find('\n'));
    for (std::string_view const prefix : {"clusterctl: ", "refused: "})
        if (text.starts_with(prefix)) text.remove_prefix(prefix.size());
    channel.send(space_json(GrowthOutcome{done.code, std::string(trim_end(text, ". "))}));
}

}  // namespace clusterd
