#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/commands.hpp"
#include "clusterd/features/data/model/messages/mirrors.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::tool {
namespace {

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

}  // namespace

void offer_mirror_actions(procedures::Performer& performer, NodeDuties const& duties) {
    using namespace procedures;
    auto const send = [duties](MirrorRequest const& request) {
        bool const only_reads = request.step == MirrorStep::look || request.step == MirrorStep::inspect ||
                                request.step == MirrorStep::inspect_room || request.step == MirrorStep::measure_room;
        return duties.ask("mirror/step", mirror_json(request), parse_mirror_reply, request.step == MirrorStep::remove,
                          only_reads ? exit_refused : exit_failed);
    };
    auto const look = [send](std::string const& name) { return send({MirrorStep::look, {.name = name}}); };
    performer.offer<ReadMirror>([=](auto const& given) { return look(given.mirror); });
    performer.offer<InspectMirrorDisk>([=](auto const& given) {
        return send({.step = MirrorStep::inspect, .record = given.record, .filesystem = given.filesystem}).disk;
    });
    performer.offer<ShrinkFilesystem>(shrink_own_filesystem);
    performer.offer<PrepareMirror>([=](auto const& given) {
        send({MirrorStep::prepare, given.record, given.overwrite, given.fingerprint, given.filesystem, given.filesystem_bytes});
    });
    performer.offer<RemoveMirror>([=](auto const& given) {
        auto const record = look(given.mirror).record;
        if (record && record->id == given.id) send({MirrorStep::remove, *record, given.overwrite});
    });
    performer.offer<MakeMirrorSource>([=](auto const& given) {
        send({.step = MirrorStep::make_source, .record = given.record, .filesystem = given.filesystem});
    });
    performer.offer<InspectMirrorRoom>([=](auto const& given) { send({MirrorStep::inspect_room, given.record}); });
    performer.offer<ReserveMirrorRoom>([=](auto const& given) {
        send({.step = MirrorStep::reserve, .record = {.name = given.mirror}, .file_bytes = given.bytes});
    });
    performer.offer<EnlargeMirrorFile>([=](auto const& given) {
        send({.step = MirrorStep::enlarge, .record = {.name = given.mirror}, .file_bytes = given.bytes});
    });
    performer.offer<ResizeMirror>([=](auto const& given) {
        send({.step = MirrorStep::resize,
              .record = {.name = given.mirror},
              .file_bytes = given.enlarged_to,
              .is_alone = given.is_alone,
              .by_standby = given.by_standby});
    });
    performer.offer<MeasureMirrorRoom>(
        [=](auto const& given) { return send({MirrorStep::measure_room, given.record}).room.value(); });
    performer.offer<StartMirror>([=](auto const& given) {
        send({.step = MirrorStep::start, .record = {.name = given.mirror}, .reconnect = given.reconnect});
    });
}

}  // namespace clusterd::tool
