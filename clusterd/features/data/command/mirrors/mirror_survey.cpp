#include "clusterd/features/data/command/mirrors/mirror_survey.hpp"

#include "clusterd/features/protect/model/unfinished.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool {

void MirrorConsent::add_flags(Syntax const& verb) {
    verb.add_flag("--yes", yes, "Do not ask for confirmation. There is never a prompt if standard input is not a terminal");
    verb.add_flag("--dry-run", dry_run, "Check both nodes and show the plan, but change nothing");
}

void MirrorConsent::add_erase_option(Syntax const& verb) {
    verb.add_option("--erase", erase, "Destroy the data on the named node's disk; can be repeated").type_name("NODE");
}

bool MirrorConsent::may_erase(std::string const& node) const {
    return std::ranges::count(erase, node) > 0;
}

MirrorSurvey survey_mirrors(DaemonPair& pair, MirrorConsent const& consent) {
    if (pair.options.socket.starts_with("https://"))
        throw mirror_refusal("this command changes disks. Run it as root on one of the nodes");
    for (std::string const& node : consent.erase)
        if (node != pair.nodes[0]->name && node != pair.nodes[1]->name)
            throw Stop{exit_usage, fmt::format("--erase {}: expected the name of a node, {} or {}", node, pair.nodes[0]->name,
                                               pair.nodes[1]->name)};
    return {settle_addition(pair, consent.dry_run), pair.nodes[0]->status(), parsed_configuration(pair.nodes[0]->configuration())};
}

bool MirrorSurvey::is_outdated(NodeIndex node, std::string const& mirror) const {
    auto const mark = status.old_copies.find(mirror);
    return mark != status.old_copies.end() && mark->second.node == node;
}

std::string MirrorSurvey::drbd_name(std::string const& name) const {
    for (GroupSpec const& group : active.spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.traits.mirrored && resource.name == name) return resource.attributes.at("drbd");
    return name;
}

void require_drbd(procedures::Machine& node) {
    node.perform(procedures::ReadMirror{"any"});
}

Stop mirror_refusal(std::string const& why) {
    return {exit_refused, "refused: " + why};
}

std::string disk_contents_text(std::string const& path, std::string const& node, MirrorDisk const& disk) {
    std::vector<std::string> contents = disk.contents;
    for (std::string& each : contents) {
        if (each == "gpt" || each == "dos" || each == "PMBR") each = fmt::format("a partition table ({})", each);
        if (each == "drbd") each = "DRBD's metadata";
    }
    return fmt::format("{} on {} ({}) {}{}", path, node, disk_size_text(disk.bytes), contents.empty() ? "is blank" : "holds ",
                       fmt::join(contents, " and "));
}

}  // namespace clusterd::tool
