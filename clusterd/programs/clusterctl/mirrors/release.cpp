// `clusterctl mirror release`: frees the disks of a mirror that is not in the configuration. It deletes no data.
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/programs/clusterctl/mirrors/mirror_commands.hpp"
#include "clusterd/programs/clusterctl/mirrors/mirror_survey.hpp"

#include <fmt/format.h>

#include <memory>

namespace clusterd::tool {
namespace {

struct ReleaseWishes : MirrorConsent {
    std::string name;
};

int release_mirror(Options const& options, ReleaseWishes const& wishes) {
    DaemonPair pair(options, wishes.yes);
    MirrorSurvey const survey = survey_mirrors(pair, wishes);
    std::string const name = survey.drbd_name(wishes.name);
    if (GroupSpec const* const group = group_of_mirror(survey.active.spec, name))
        throw mirror_refusal(
            fmt::format("the group {} uses the mirror {}. First remove it with 'clusterctl remove'", group->name, name));
    // An unconfirmed removal is taken back, and the group would then find its mirror gone.
    if (survey.status.confirm_until != 0)
        throw mirror_refusal("the last change of the configuration is waiting for 'clusterctl confirm'");
    procedures::MirrorRelease plan{name};
    for (NodeIndex const node : {survey.status.self, other(survey.status.self)}) {
        // After a reboot, only this tells the state of the copy.
        auto const start = [&] { pair.node(survey.name(node)).perform(procedures::StartMirror{name}); };
        if (auto const failure = wishes.dry_run ? std::nullopt : pair.attempt(start))
            pair.say("The mirror does not start: " + failure->message);
        MirrorReply const seen = pair.node(survey.name(node)).perform(procedures::ReadMirror{name});
        if (!seen.record) continue;
        // An incomplete copy looks like a good filesystem. Its metadata stays, so that `add mirror --keep-data` refuses it.
        bool const current = (seen.disk_state == "UpToDate" || seen.disk_state == "Consistent") && !survey.is_outdated(node, name);
        pair.say(
            fmt::format("The disk on {}, added as {}, {}.", survey.name(node), seen.record->disk,
                        current ? "becomes an ordinary filesystem with all the data" : "may lack data, and keeps DRBD's metadata"));
        plan.halves.push_back(
            {survey.name(node), {name, seen.record->id, current ? MirrorOverwrite::metadata : MirrorOverwrite::nothing}});
    }
    if (plan.halves.empty() && survey.completed && survey.completed->command == release_procedure(plan).command)
        return pair.finish("The disks are released.");
    if (plan.halves.empty())
        throw mirror_refusal(fmt::format("'clusterctl add mirror' has made no mirror named {}. See /etc/drbd.d", name));
    if (wishes.dry_run) return pair.finish_dry_run(release_procedure(plan));
    pair.confirm();
    run_procedure(pair, release_procedure(plan));
    return pair.finish("The disks are released.");
}

}  // namespace

void add_mirror_release(Syntax const& mirror, Options const& options, Chosen& chosen) {
    auto const wishes = std::make_shared<ReleaseWishes>();
    Syntax const verb =
        mirror.add_subcommand("release", "Free the disks of a mirror that was removed from the configuration. No data is deleted");
    verb.add_option("NAME", wishes->name, "The name of the DRBD resource").required();
    wishes->add_flags(verb);
    verb.callback([&options, &chosen, wishes] { chosen = [&options, wishes] { return release_mirror(options, *wishes); }; });
}

}  // namespace clusterd::tool
