#include "clusterd/programs/clusterctl/procedures/job_actions.hpp"

#include "clusterd/features/data/model/messages/backups.hpp"
#include "clusterd/features/data/model/messages/mirrors.hpp"
#include "clusterd/features/databases/machine/steps.hpp"
#include "clusterd/features/protect/command/offer.hpp"
#include "clusterd/features/standby/model/messages/firewall_trial.hpp"
#include "clusterd/features/tunnel/model/messages/tunnel_messages.hpp"
#include "clusterd/platform/os/child_process.hpp"
#include "clusterd/programs/clusterctl/procedures/channel.hpp"
#include "clusterd/wire/actions/answers.hpp"
#include "clusterd/wire/actions/applications.hpp"
#include "clusterd/wire/actions/databases.hpp"
#include "clusterd/wire/actions/packages.hpp"
#include "clusterd/wire/actions/parts.hpp"
#include "clusterd/wire/actions/setup/daemon.hpp"
#include "clusterd/wire/job_lines.hpp"

#include <sys/socket.h>
#include <unistd.h>
#include <filesystem>

namespace clusterd::tool::setup {
namespace {

std::string answer_of_job(char const* name, std::string const& line) {
    std::filesystem::path const folder = std::filesystem::read_symlink("/proc/self/exe").parent_path();
    std::string program = folder / "cluster-agent";
    if (::access(program.c_str(), X_OK) != 0) program = folder.parent_path() / "libexec/clusterd/cluster-agent";
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) throw Stop{exit_failed, "no socket can be created"};
    Channel channel{UniqueFd(ends[0])};
    UniqueFd theirs(ends[1]);
    os::ChildProcess const job = procedures::value_or_stop(os::ChildProcess::start(
        {.argv = {program, "job", name}, .descriptors = {{0, os::null_device}, {1, os::null_device}, {job_descriptor, ends[1]}}}));
    theirs.reset();
    channel.send(line);
    std::optional<std::string> answer = channel.receive(std::chrono::minutes(9));
    if (!answer) throw Stop{exit_failed, program + " gave no answer"};
    return std::move(*answer);
}

MirrorReply ask_mirror_job(MirrorRequest const& request) {
    MirrorReply reply = procedures::value_or_stop(parse_mirror_reply(answer_of_job("mirror", mirror_json(request))));
    if (!reply.error.empty()) throw Stop{exit_failed, reply.error};
    return reply;
}

}  // namespace

void offer_job_actions(procedures::Performer& performer) {
    using namespace procedures;
    performer.delegate<LookAtData, MeasureData, InspectDataTarget, PreviewRequirements, AskServices, DescribeParts, FindOffers,
                       FindBackups, PreviewContainers, DescribeFirewall, TryFirewall, InspectTunnel, FindEncryption>(
        [](PackedAction const& action) { return reply_or_stop(answer_of_job("data", pack(action))); });
    performer.offer<ReadMirror>([](auto const& given) { return ask_mirror_job({MirrorStep::look, {.name = given.mirror}}); });
    performer.offer<InspectMirrorRoom>([](auto const& given) { ask_mirror_job({MirrorStep::inspect_room, given.record}); });
    performer.offer<MeasureMirrorRoom>(
        [](auto const& given) { return ask_mirror_job({MirrorStep::measure_room, given.record}).room.value(); });
    performer.offer<InspectDatabases>([](auto const& given) {
        return machine::perform_database_request({DatabaseStep::inspect, {.type = given.type}, given.root_password});
    });
    performer.offer<AuditDatabase>([](auto const& given) {
        return machine::perform_database_request(
            {.step = DatabaseStep::audit, .server = given.server, .root_password = given.root_password, .needs = given.needs});
    });
    performer.offer<UnsealMountPoints>([](auto const& given) { answer_of_job("seals", pack(given.except)); });
    performer.offer<FindLeftState>([](auto const& given) { return protect::state_of_units(given.units); });
}

}  // namespace clusterd::tool::setup
