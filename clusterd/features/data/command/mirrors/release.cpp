// `clusterctl mirror release`: frees the disks of a mirror that is not in the configuration. It keeps one copy of all data.
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_survey.hpp"

#include <fmt/format.h>

#include <memory>

namespace clusterd::tool {
namespace {

struct ReleaseOptions : MirrorConsent {
    std::string name;
};

MirrorOverwrite release_disk(DaemonPair& pair, std::string const& node, MirrorRecord const& record, bool current) {
    pair.say(
        fmt::format("The disk on {}, added as {}, {}.", node, record.disk,
                    current ? "becomes an ordinary filesystem with all the data" : "may lack data, and keeps DRBD's metadata"));
    return current ? MirrorOverwrite::metadata : MirrorOverwrite::nothing;
}

MirrorOverwrite release_file(DaemonPair& pair, std::string const& node, MirrorRecord const& record, bool current, bool is_duplicate,
                             bool erases) {
    std::string const file = fmt::format("{} on {} ({})", record.disk, node, disk_size_text(*record.file_bytes));
    if (erases || is_duplicate) {
        pair.say(file + (erases ? " is DELETED." : " is deleted, because the other node keeps the same data."));
        return MirrorOverwrite::everything;
    }
    pair.say(fmt::format("{} {}. Delete it when you do not need it.", file,
                         current ? "stays, and 'mount -o loop' opens it" : "stays, but may lack data"));
    return current ? MirrorOverwrite::metadata : MirrorOverwrite::nothing;
}

int release_mirror(Options const& options, ReleaseOptions const& requested) {
    DaemonPair pair(options, requested.yes);
    MirrorSurvey const survey = survey_mirrors(pair, requested);
    std::string const name = survey.drbd_name(requested.name);
    if (GroupSpec const* const group = group_of_mirror(survey.active.spec, name))
        throw mirror_refusal(
            fmt::format("the group {} uses the mirror {}. First remove it with 'clusterctl remove'", group->name, name));
    // An unconfirmed removal is taken back, and the group would then find its mirror gone.
    if (survey.status.confirm_until != 0)
        throw mirror_refusal("the last change of the configuration is waiting for 'clusterctl confirm'");
    procedures::MirrorRelease plan{name};
    bool keeps_current_file = false;
    for (NodeIndex const node : {survey.status.self, other(survey.status.self)}) {
        // After a reboot, only this tells the state of the copy.
        auto const start = [&] { pair.node(survey.name(node)).perform(procedures::StartMirror{name}); };
        if (auto const failure = requested.dry_run ? std::nullopt : pair.attempt(start))
            pair.say("The mirror does not start: " + failure->message);
        MirrorReply const seen = pair.node(survey.name(node)).perform(procedures::ReadMirror{name});
        if (!seen.record) continue;
        // An incomplete copy looks like a good filesystem. Its metadata stays, so that `add mirror --keep-data` refuses it.
        bool const current = (seen.disk_state == "UpToDate" || seen.disk_state == "Consistent") && !survey.is_outdated(node, name);
        bool const erases = requested.may_erase(survey.name(node));
        if (erases && !seen.record->file_bytes) throw Stop{exit_usage, "--erase only deletes the files of a mirror, and not disks"};
        if (seen.record->file_bytes && !seen.has_file.value_or(false)) {
            pair.say(fmt::format("{} on {} is missing.", seen.record->disk, survey.name(node)));
            plan.halves.push_back({survey.name(node), {name, seen.record->id, MirrorOverwrite::nothing}});
            continue;
        }
        // Without a connection, two copies can both be current and yet differ.
        bool const is_duplicate = keeps_current_file && current && seen.connected;
        MirrorOverwrite const fate = seen.record->file_bytes
                                         ? release_file(pair, survey.name(node), *seen.record, current, is_duplicate, erases)
                                         : release_disk(pair, survey.name(node), *seen.record, current);
        keeps_current_file = fate == MirrorOverwrite::metadata;
        plan.halves.push_back({survey.name(node), {name, seen.record->id, fate}});
    }
    if (plan.halves.empty() && survey.completed && survey.completed->command == release_procedure(plan).command)
        return pair.finish("The disks are released.");
    if (plan.halves.empty())
        throw mirror_refusal(fmt::format("'clusterctl add mirror' has made no mirror named {}. See /etc/drbd.d", name));
    if (requested.dry_run) return pair.finish_dry_run(release_procedure(plan));
    pair.confirm();
    run_procedure(pair, release_procedure(plan));
    return pair.finish("The disks are released.");
}

}  // namespace

void add_mirror_release(Syntax const& mirror, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<ReleaseOptions>();
    Syntax const verb =
        mirror.add_subcommand("release", "Free the disks of a mirror that was removed from the configuration. The data is kept");
    verb.add_option("NAME", requested->name, "The name of the DRBD resource").required();
    verb.add_option("--erase", requested->erase, "Delete the named node's file of a mirror in files; can be repeated")
        .type_name("NODE");
    requested->add_flags(verb);
    verb.callback(
        [&options, &chosen, requested] { chosen = [&options, requested] { return release_mirror(options, *requested); }; });
}

}  // namespace clusterd::tool
