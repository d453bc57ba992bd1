// `clusterctl mirror release`: frees the disks of a mirror that is not in the configuration. It deletes no data.
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/programs/clusterctl/mirrors/mirror_commands.hpp"
#include "clusterd/programs/clusterctl/mirrors/mirror_pair.hpp"

#include <fmt/format.h>

#include <map>
#include <memory>

namespace clusterd::tool {
namespace {

struct ReleaseWishes : MirrorConsent {
    std::string name;
};

int release_mirror(Options const& options, ReleaseWishes const& wishes) {
    MirrorPair const pair(options, wishes);
    std::string const name = pair.drbd_name(wishes.name);
    if (GroupSpec const* const group = group_of_mirror(pair.spec(), name))
        throw mirror_refusal(
            fmt::format("the group {} uses the mirror {}. First remove it with 'clusterctl remove'", group->name, name));
    // An unconfirmed removal is taken back, and the group would then find its mirror gone.
    if (pair.status().confirm_until != 0)
        throw mirror_refusal("the last change of the configuration is waiting for 'clusterctl confirm'");
    std::map<NodeIndex, MirrorRequest> removals;
    for (NodeIndex const node : {pair.status().self, other(pair.status().self)}) {
        try {
            // After a reboot, only this tells the state of the copy.
            if (!wishes.dry_run) pair.perform(node, {.step = MirrorStep::start, .record = {.name = name}});
        } catch (Stop const& stop) {
            pair.say("The mirror does not start: " + stop.message);
        }
        MirrorReply const seen = pair.look(node, name);
        if (!seen.record) continue;
        // An incomplete copy looks like a good filesystem. Its metadata stays, so that `add mirror --keep-data` refuses it.
        bool const current = (seen.disk_state == "UpToDate" || seen.disk_state == "Consistent") && !pair.is_outdated(node, name);
        pair.say(
            fmt::format("The disk on {}, added as {}, {}.", pair.name(node), seen.record->disk,
                        current ? "becomes an ordinary filesystem with all the data" : "may lack data, and keeps DRBD's metadata"));
        removals[node] = {.step = MirrorStep::remove,
                          .record = *seen.record,
                          .overwrite = current ? MirrorOverwrite::metadata : MirrorOverwrite::nothing};
    }
    if (removals.empty())
        throw mirror_refusal(fmt::format("'clusterctl add mirror' has made no mirror named {}. See /etc/drbd.d", name));
    if (pair.may_proceed())
        for (auto const& [node, request] : removals) pair.perform(node, request);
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
