#include "clusterd/features/databases/job/jobs.hpp"
#include "clusterd/features/databases/machine/server_units.hpp"
#include "clusterd/features/databases/machine/steps.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/own_service.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/wire/actions/data.hpp"
#include "clusterd/wire/adopted_server.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

namespace clusterd {
namespace {

void answer_about_servers(JobChannel& channel, std::string (*perform)(std::string const&), std::string const& refusal) {
    ::umask(022);
    std::string const request = channel.receive();
    if (!os::is_system_service()) return channel.send(refusal);
    // The step of an interrupted command may still be running, and must end before its undo or its repetition begins.
    UniqueFd const lock(::open("/run/clusterd/servers.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (lock) ::flock(lock.get(), LOCK_EX);
    channel.send(perform(request));
}

}  // namespace

void run_adoption_job(JobChannel& channel) {
    answer_about_servers(channel, machine::perform_database_step, "{}");
}

void run_unit_job(JobChannel& channel) {
    answer_about_servers(channel, procedures::perform_unit_step,
                         adoption_json(UnitReply{.error = "clusterd does not run as clusterd.service"}));
}

void start_released_unit(std::string const& unit) {
    UnitRequest const request{UnitStep::start, {.unit = unit}, {unit}};
    UnitReply const reply = procedures::value_or_stop(parse_unit_reply(procedures::perform_unit_step(adoption_json(request))));
    if (!reply.error.empty()) throw std::runtime_error(reply.error);
}

void offer_hand_back_actions(procedures::Performer& performer) {
    performer.offer<procedures::StartReleasedUnit>([](auto const& action) {
        if (!os::is_system_service()) throw std::runtime_error("clusterd does not run as clusterd.service");
        start_released_unit(action.unit);
    });
}

}  // namespace clusterd
