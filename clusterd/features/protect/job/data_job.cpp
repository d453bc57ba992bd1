#include "clusterd/features/protect/job/data_job.hpp"

#include "clusterd/adapters/actions/units.hpp"
#include "clusterd/features/databases/machine/server_units.hpp"
#include "clusterd/features/protect/job/container_actions.hpp"
#include "clusterd/features/protect/job/equipment.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/wire/adopted_server.hpp"
#include "resources/data/data_home.hpp"
#include "resources/data/data_survey.hpp"

#include <sys/stat.h>

namespace clusterd {
namespace {

void start_unit_for_daemon(procedures::StartReleasedUnit const& action) {
    // A daemon that a test or the demo has started must leave the machine's own servers alone.
    if (machine::text_of_file("/proc/self/cgroup").find("/clusterd.service") == std::string::npos)
        throw std::runtime_error("clusterd does not run as clusterd.service");
    start_released_unit(action.unit);
}

std::string perform_data_action(procedures::PackedAction const& wanted) {
    using namespace procedures;
    Performer performer({});
    performer.offer<LookAtData>([](auto const& action) { return DataHome(action.place).facts(); });
    performer.offer<ResolveDataPath>([](auto const& action) { return resolve_data_path(action.path); });
    performer.offer<MeasureData>([](auto const& action) { return measure_data(action.path); });
    performer.offer<InspectDataTarget>(inspect_data_target);
    performer.offer<PrepareData>([](auto const& action) { return DataHome(action.place).lock().prepare(); });
    performer.offer<RetireData>([](auto const& action) { return DataHome(action.place).lock().retire(); });
    performer.offer<CopyDataBack>([](auto const& action) { return DataHome(action.place).lock().copy_back(action.is_last); });
    performer.offer<DiscardCopyBack>([](auto const& action) { DataHome(action.place).lock().discard_copy_back(); });
    performer.offer<UncoverData>([](auto const& action) { DataHome(action.place).lock().uncover(); });
    performer.offer<StartReleasedUnit>(start_unit_for_daemon);
    performer.offer<ReleaseJobs>([](auto const& action) { applications::release_cron_jobs(action.unit); });
    offer_container_actions(performer);
    offer_equipment_actions(performer);
    offer_unit_actions(performer);
    return performer.perform({wanted});
}

}  // namespace

void start_released_unit(std::string const& unit) {
    UnitRequest const request{UnitStep::start, {.unit = unit}, {unit}};
    UnitReply const reply = procedures::value_or_stop(parse_unit_reply(procedures::perform_unit_step(adoption_json(request))));
    if (!reply.error.empty()) throw std::runtime_error(reply.error);
    for (std::string const& whole : machine::words_between(procedures::unit_properties(unit, "PartOf")["PartOf"], " "))
        if (auto wrapper = procedures::unit_properties(whole, "Type,UnitFileState");
            wrapper["Type"] == "oneshot" && wrapper["UnitFileState"] == "disabled")
            procedures::run_systemctl({"enable", "--now", "--", whole});
}

void run_data_job(JobChannel& channel) {
    using namespace procedures;
    ::umask(022);
    std::string const line = channel.receive();
    ActionAnswer answer;
    if (auto const failure = failure_from([&] { answer.reply = perform_data_action(unpack<PackedAction>(line)); }))
        answer.error = failure->message;
    channel.send(pack(answer));
}

}  // namespace clusterd
