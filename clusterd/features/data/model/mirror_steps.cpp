#include "clusterd/features/data/model/mirror_steps.hpp"

#include "clusterd/operations/procedures/configuration_steps.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

ProcedureStep preparing_step(std::string const& node, PrepareMirror const& half, std::string const& change, bool has_shrunk) {
    return {"prepare the disk of " + node, change, fmt::format("Preparing {} on {}", half.record.disk, node),
            [=](MachinePair& pair) {
                PrepareMirror action = half;
                if (has_shrunk) action.fingerprint = pair.node(node).perform(InspectMirrorDisk{half.record}).fingerprint;
                pair.node(node).perform(action, RemoveMirror{half.record.name, half.record.id, half.overwrite});
            }};
}

// Once the configuration has changed, either disk may have taken writes. These inverses run before those that would erase the
// disks, which then find no mirror. A copy that may be incomplete keeps its metadata, so that `--keep-data` refuses it.
void withdraw_mirror(MachinePair& pair, MirrorAddition const& plan) {
    restore_revision(pair, plan.revision, plan.proposed);
    Status const status = pair.nodes[0]->status();
    if (status.origin.revision == plan.revision) return;
    auto const mark = status.old_copies.find(plan.mirror);
    bool const is_outdated = mark != status.old_copies.end() && mark->second.node == index_in(status, plan.source);
    pair.node(plan.source)
        .on_undo(RemoveMirror{plan.mirror, plan.id, is_outdated ? MirrorOverwrite::nothing : MirrorOverwrite::metadata});
    pair.node(plan.target).on_undo(RemoveMirror{plan.mirror, plan.id, MirrorOverwrite::nothing});
    pair.say(fmt::format("Both disks keep their contents. The filesystem is on the disk of {}.",
                         is_outdated ? plan.target : plan.source));
}

}  // namespace

void await_mirror_connection(MachinePair& pair, std::string const& node, MirrorRecord const& record, Duration timeout) {
    std::string const obstacle =
        fmt::format("DRBD has not connected. Open TCP port {} in both nodes' firewalls, and see 'dmesg'", record.port);
    pair.await(
        std::min<Duration>(timeout, std::chrono::minutes(1)),
        [&] { return pair.node(node).perform(ReadMirror{record.name}).connected ? "" : obstacle; }, exit_failed);
}

Procedure mirror_procedure(MirrorAddition const& plan, MirrorMeans const& means) {
    char const* const command = plan.mount.starts_with(mirror_mounts_directory) ? "add data" : "add mirror";
    Procedure procedure{.kind = "add mirror", .command = command, .plan = pack(plan), .undone = "The mirror was removed again."};
    ProcedureSteps& steps = procedure.steps;
    MirrorRecord const& record = means.source.record;
    if (means.source.overwrite == MirrorOverwrite::metadata)
        procedure.undone += fmt::format(" The filesystem is still on {} on {}.", record.disk, plan.source);
    if (means.shrinks_by > 0)
        steps.push_back(
            {"shrink the filesystem",
             fmt::format("The filesystem is checked, and shrinks by {} KiB to make room for DRBD. A power cut during that "
                         "step can damage it.",
                         means.shrinks_by / 1024),
             "Checking and shrinking the filesystem", [=](MachinePair& pair) {
                 pair.node(plan.source).perform(ShrinkFilesystem{record.disk, means.source.filesystem_bytes});
             }});
    // The source comes first. If both nodes see one shared disk, the other node then finds it changed, and does not erase it.
    steps.push_back(preparing_step(plan.source, means.source, means.source_change, means.shrinks_by > 0));
    steps.push_back(preparing_step(plan.target, means.target, means.target_change, false));
    steps.push_back({"connect the disks", means.link_change, "Connecting the disks", [=](MachinePair& pair) {
                         await_mirror_connection(pair, plan.source, record, plan.timeout);
                         pair.node(plan.source).perform(MakeMirrorSource{record, means.filesystem});
                     }});
    steps.push_back({"apply the configuration", "", "", [=](MachinePair& pair) { pair.apply(means.proposed, means.active); }});
    steps.push_back({"mount the filesystem", "", "Mounting " + plan.mount,
                     [=](MachinePair& pair) { await_mount(pair, plan.resources, plan.timeout); }});
    procedure.has_passed_the_point = [=](MachinePair& pair) { return keeps_resources(pair, plan.resources, plan.proposed); };
    procedure.way_back.push_back({"remove the resources", "", "", [=](MachinePair& pair) { withdraw_mirror(pair, plan); }});
    return procedure;
}

// A disk that has joined the mirror may take writes at once, so it has no inverse.
Procedure restoration_procedure(MirrorRestoration const& plan, std::optional<PrepareMirror> const& half) {
    Procedure procedure{.kind = "mirror restore",
                        .command = "mirror restore " + plan.mirror,
                        .plan = pack(plan),
                        .undone = "The mirror still lacks its disk on " + plan.target + "."};
    if (half)
        procedure.steps.push_back({"prepare the disk", "", "", [=](MachinePair& pair) { pair.node(plan.target).perform(*half); }});
    procedure.has_passed_the_point = [=](MachinePair& pair) {
        return pair.node(plan.target).perform(ReadMirror{plan.mirror}).has_disk();
    };
    // A disk that has failed meanwhile needs another restoration, which this one must not block.
    procedure.final_steps.push_back({"connect the disks", "", "", [=](MachinePair& pair) {
                                         for (auto const& node : pair.nodes)
                                             if (node->perform(ReadMirror{plan.mirror}).has_disk())
                                                 node->perform(StartMirror{plan.mirror, true});
                                     }});
    return procedure;
}

Procedure release_procedure(MirrorRelease const& plan) {
    Procedure procedure{
        .kind = "mirror release", .command = "mirror release " + plan.mirror, .plan = pack(plan), .undone = "Nothing was changed."};
    for (ReleasedHalf const& half : plan.halves)
        procedure.final_steps.push_back(
            {"release the disk of " + half.node, "", "", [=](MachinePair& pair) { pair.node(half.node).perform(half.removal); }});
    return procedure;
}

}  // namespace clusterd::procedures
