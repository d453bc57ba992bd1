#include "clusterd/programs/clusterctl/procedures/duty_actions.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/model/messages/mirrors.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/procedures/data_actions.hpp"
#include "clusterd/wire/actions/additions.hpp"
#include "clusterd/wire/actions/databases.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <thread>

namespace clusterd::tool {
namespace {

struct NodeDuties {
    std::string socket, node;

    // A node refuses some steps until it has activated the configuration without the resource.
    template <class Answer>
    Answer ask(std::string const& path, std::string const& body, Result<Answer> (*parse)(std::string_view), bool follows_removal,
               int code = exit_failed) const {
        Daemon daemon(socket);
        Reply reply = try_duty(daemon, path, body, node);
        for (int round = 0; follows_removal && reply.status == 409 && round < 150; ++round) {
            std::this_thread::sleep_for(std::chrono::milliseconds(200));
            reply = try_duty(daemon, path, body, node);
        }
        if (reply.status == 404)
            throw Stop{exit_failed,
                       "the running clusterd is too old for this command. Upgrade it, and run 'systemctl reload clusterd'"};
        if (!reply.ok()) throw failure_of(reply);
        auto answer = parse(reply.body);
        if (answer && answer->error.empty()) return std::move(*answer);
        throw Stop{code, fmt::format("{}on {}, {}", code == exit_refused ? "refused: " : "", node,
                                     answer ? answer->error : answer.error())};
    }

    DatabaseReply database(DatabaseRequest const& request) const {
        return ask("adoption/step", database_json(request), parse_database_reply,
                   needs_unmanaged_server(request.step) && request.step != DatabaseStep::set_aside);
    }
    DatabaseReply start(DatabaseStep step, procedures::ReleaseDatabase const& given) const {
        return database({step, given.server, "", given.password_file, given.own_addresses, given.peer_addresses});
    }
    UnitReply unit(UnitStep step, std::string const& name) const {
        return ask("hand-back/unit", adoption_json(UnitRequest{step, {.unit = name}}), parse_unit_reply, false);
    }
    MirrorReply mirror(MirrorRequest const& request) const {
        bool const only_reads =
            request.step == MirrorStep::look || request.step == MirrorStep::inspect || request.step == MirrorStep::inspect_room;
        return ask("mirror/step", mirror_json(request), parse_mirror_reply, request.step == MirrorStep::remove,
                   only_reads ? exit_refused : exit_failed);
    }
};

void offer_database_duty(procedures::Performer& performer, NodeDuties const& duties) {
    using namespace procedures;
    using enum DatabaseStep;
    // The adopted server's return must not depend on the other node's server.
    auto const or_leave = [&performer](std::function<void()> const& work) {
        if (auto const failure = failure_from(work)) performer.leave(failure->message);
    };
    performer.offer<InspectDatabases>(
        [=](auto const& given) { return duties.database({inspect, {.type = given.type}, given.root_password}); });
    performer.offer<AuditDatabase>([=](auto const& given) {
        return duties.database({.step = audit, .server = given.server, .root_password = given.root_password, .needs = given.needs});
    });
    performer.offer<TidyDatabase>([=](auto const& given) { return duties.database({tidy, given.server}).notes; });
    performer.offer<EquipDatabase>([=](auto const& given) { return duties.database({equip, given.server}).notes; });
    performer.offer<AdmitToDatabase>(
        [=](auto const& given) { duties.database({admit, given.server, given.root_password, given.password_file}); });
    performer.offer<MakeRoomForDatabase>([=](auto const& given) { duties.database({make_room, given.server}); });
    performer.offer<RetireDatabase>([=](auto const& given) { duties.database({retire, given.server}); });
    performer.offer<ReleaseDatabase>([=](auto const& given) { return duties.start(release, given).notes; });
    performer.offer<StopDatabase>([=](auto const& given) { duties.database({stop, given.server}); });
    performer.offer<ResumeDatabase>([=](auto const& given) { or_leave([&] { duties.start(resume, given.stopped); }); });
    performer.offer<SetDatabaseAside>([=](auto const& given) {
        return duties.database({.step = set_aside, .server = given.server, .aside = given.aside}).notes;
    });
    performer.offer<PutDatabaseBack>([=](auto const& given) {
        or_leave([&] { duties.database({.step = put_back, .server = given.server, .aside = given.aside}); });
    });
}

// These programs run here and in their own process group, because neither a job's time limit nor Ctrl-C may end them.
void shrink_own_filesystem(procedures::ShrinkFilesystem const& action) {
    auto const run_to_end = [](std::vector<std::string> const& argv, int worst_code) {
        auto const done = os::run_child({.argv = argv, .own_process_group = true}, {.timeout = std::chrono::hours(1000)});
        if (!done || done->status.code < 0 || done->status.code > worst_code)
            throw Stop{exit_failed, fmt::format("'{}' failed: {}", fmt::join(argv, " "), trim(done ? done->output : done.error()))};
    };
    run_to_end({"/sbin/e2fsck", "-f", "-p", action.disk}, 1);
    run_to_end({"/sbin/resize2fs", action.disk, fmt::format("{}K", action.bytes / 1024)}, 0);
}

void offer_mirror_duty(procedures::Performer& performer, NodeDuties const& duties) {
    using namespace procedures;
    auto const look = [duties](std::string const& name) { return duties.mirror({MirrorStep::look, {.name = name}}); };
    performer.offer<ReadMirror>([=](auto const& given) { return look(given.mirror); });
    performer.offer<InspectMirrorDisk>([=](auto const& given) {
        return duties.mirror({.step = MirrorStep::inspect, .record = given.record, .filesystem = given.filesystem}).disk;
    });
    performer.offer<ShrinkFilesystem>(shrink_own_filesystem);
    performer.offer<PrepareMirror>([=](auto const& given) {
        duties.mirror(
            {MirrorStep::prepare, given.record, given.overwrite, given.fingerprint, given.filesystem, given.filesystem_bytes});
    });
    performer.offer<RemoveMirror>([=](auto const& given) {
        auto const record = look(given.mirror).record;
        if (record && record->id == given.id) duties.mirror({MirrorStep::remove, *record, given.overwrite});
    });
    performer.offer<MakeMirrorSource>([=](auto const& given) {
        duties.mirror({.step = MirrorStep::make_source, .record = given.record, .filesystem = given.filesystem});
    });
    performer.offer<InspectMirrorRoom>([=](auto const& given) { duties.mirror({MirrorStep::inspect_room, given.record}); });
    performer.offer<ReserveMirrorRoom>([=](auto const& given) {
        duties.mirror({.step = MirrorStep::reserve, .record = {.name = given.mirror}, .file_bytes = given.bytes});
    });
    performer.offer<EnlargeMirrorFile>([=](auto const& given) {
        duties.mirror({.step = MirrorStep::enlarge, .record = {.name = given.mirror}, .file_bytes = given.bytes});
    });
    performer.offer<ResizeMirror>([=](auto const& given) { duties.mirror({MirrorStep::resize, {.name = given.mirror}}); });
    performer.offer<StartMirror>([=](auto const& given) {
        duties.mirror({.step = MirrorStep::start, .record = {.name = given.mirror}, .reconnect = given.reconnect});
    });
}

}  // namespace

void offer_duty_actions(procedures::Performer& performer, std::string const& socket, std::string const& node) {
    NodeDuties const duties{socket, node};
    offer_data_duty(performer, socket, node);
    offer_database_duty(performer, duties);
    offer_mirror_duty(performer, duties);
    performer.offer<procedures::InspectService>([=](auto const& given) { return duties.unit(UnitStep::inspect, given.unit); });
    performer.offer<procedures::RetireService>([=](auto const& given) { duties.unit(UnitStep::retire, given.unit); });
}

}  // namespace clusterd::tool
