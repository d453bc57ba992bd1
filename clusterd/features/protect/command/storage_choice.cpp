#include "clusterd/features/protect/command/storage_choice.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/command/mirrors/group_volume.hpp"
#include "clusterd/features/protect/command/own_command.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "config/attributes.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/sizes.hpp"

#include <fmt/format.h>

namespace clusterd::tool::protect {
namespace {

constexpr char promise_of_copies[] =
    "Copied. A move loses nothing, and a failover normally at most 5 s.\n"
    "Each copy pauses the programs briefly, which can disturb docker exec or a timed wait. A mirror needs no pause.";

// The request, or the storage that the group has for it.
std::string storage_of_group(GroupSpec const* group, std::string const& desired) {
    if (group == nullptr || (!desired.empty() && desired != "mirror")) return desired;
    for (ResourceSpec const& each : group->resources) {
        if (is_data(each) && desired.empty()) return each.attributes.at("storage");
        if (each.type == "filesystem" && lies_within(each.attributes.at("mount"), data_directory)) return each.name;
    }
    for (ResourceSpec const& each : group->resources)
        if (each.type == "filesystem" && desired.empty() && matches_any({"ext[34]", "xfs"}, each.attributes.at("type")))
            return each.name;
    return desired;
}

std::string directory_of(StorageChoice const& choice) {
    return choice.mount.empty() ? std::string(data_directory) : choice.mount;
}

void require_room(procedures::Machine& node, StorageChoice const& choice, std::string const& path, std::int64_t bytes) {
    std::int64_t const needed = bytes + bytes / 10 + (16 << 20);
    std::int64_t const room = node.perform(procedures::InspectDataTarget{path, directory_of(choice)}).free_bytes;
    if (room < needed)
        throw data_refusal(fmt::format("the data needs {}, but {} on {} has only {} free. Make room there", disk_size_text(needed),
                                       directory_of(choice), node.name, disk_size_text(room)));
}

// Returns the size of all the data.
std::int64_t check_directories(TerminalPair& pair, bool is_copy, Facts const& facts, Plan& plan) {
    std::int64_t bytes = 0;
    for (std::string const& path : plan.data) {
        PathFacts const& found = facts.paths.at(path);
        bytes += found.bytes;
        if (is_copy && (found.entries > static_cast<std::int64_t>(most_copied_entries) ||
                        found.bytes > static_cast<std::int64_t>(most_copied_bytes)))
            throw data_refusal(
                fmt::format("{} is too large for copies, which are limited to {} files and {}. Use a mirror or a shared disk", path,
                            most_copied_entries, disk_size_text(static_cast<std::int64_t>(most_copied_bytes))));
        procedures::DataPlace const place{path, data_home_on("", path)};
        auto const own = pair.nodes[0]->perform(procedures::LookAtData{place});
        auto const peers = pair.nodes[1]->perform(procedures::LookAtData{place});
        if (own.contents != procedures::DataContents::filled && peers.contents == procedures::DataContents::filled)
            throw data_refusal(
                fmt::format("{0} is empty here, but has files on {1}. Run the command there, rename the directory "
                            "there, or add '--without {0}'",
                            path, pair.nodes[1]->name));
        if (peers.contents == procedures::DataContents::filled)
            plan.notes.push_back(
                fmt::format("{} has files of its own in {}. They are kept, but not used.", pair.nodes[1]->name, path));
        if (std::string const earlier = own.covered_by.empty() ? peers.covered_by : own.covered_by; !earlier.empty())
            plan.notes.push_back(fmt::format("{} may have newer data than {}. It is kept, but not used.", earlier, path));
    }
    return bytes;
}

// The weaker promise is never chosen silently.
void settle_for_copies(TerminalPair const& pair, std::string const& obstacle) {
    std::string const facts = fmt::format(
        "mirror can be created for the data: {}.\nCopies work on any machine. A move then loses nothing, but a failover normally "
        "loses the last writes, of at most 5 s.",
        trim_end(obstacle, ". "));
    if (!pair.dialog.asks())
        throw data_refusal(fmt::format("no {} To accept that, run:\n  {}\nOr remove that obstacle, and repeat the command", facts,
                                       own_command_with("--storage", "copy", true)));
    for (std::string const text = "No " + facts; std::string_view const line : split_lines(text))
        pair.dialog.say(std::string(line));
    if (!pair.dialog.ask_yes_or_no("Use copies?")) throw Stop{exit_failed, "the command was cancelled"};
}

void plan_new_mirror(TerminalPair& pair, DaemonPair* daemons, Plan const& plan, StorageChoice& choice) {
    if (daemons != nullptr)
        plan_volume(*daemons, {plan.group, choice.new_mirror_bytes});
    else
        for (auto const& node : pair.nodes) require_room(*node, choice, plan.data.front(), choice.new_mirror_bytes);
    choice.promise = fmt::format("On a new mirror of {}, whose traffic is not encrypted. No flushed write is lost.",
                                 disk_size_text(choice.new_mirror_bytes));
}

}  // namespace

std::string obstacle_to_directory(TerminalPair& pair, std::string const& path) {
    for (auto const& node : pair.nodes) {
        std::string const obstacle = node->perform(procedures::InspectDataTarget{path, std::string(data_directory)}).obstacle;
        if (!obstacle.empty()) return fmt::format("on {}, {}", node->name, obstacle);
    }
    return pair.obstacle_to([&] { pair.nodes[0]->perform(procedures::MeasureData{path}); });
}

StorageChoice choose_storage(TerminalPair& pair, DaemonPair* daemons, Spec const& spec, std::string& desired, Facts const& facts,
                             Plan& plan) {
    if (plan.data.empty()) return {};
    StorageChoice choice{.name = storage_of_group(find_group(spec, plan.group), desired)};
    if (std::string const obstacle = choice.name.empty() || choice.name == "mirror" ? obstacle_to_volume(pair) : "";
        !obstacle.empty()) {
        settle_for_copies(pair, obstacle);
        choice.name = desired = copy_storage;
    }
    std::int64_t const bytes = check_directories(pair, choice.name == copy_storage, facts, plan);
    if (choice.name == copy_storage) {
        choice.promise = promise_of_copies;
        for (auto const& unit : facts.units)
            for (std::string const& loss : machine::unit_profile(unit.name).losses)
                if (std::ranges::count(plan.notes, loss) == 0) plan.notes.push_back(loss);
        require_room(*pair.nodes[1], choice, plan.data.front(), bytes);
    } else if (choice.name.empty() || choice.name == "mirror") {
        choice.new_mirror_bytes = volume_size_for(bytes);
        plan_new_mirror(pair, daemons, plan, choice);
        return choice;
    } else {
        Found const found = find_by_name(spec, choice.name);
        if (found.resource == nullptr || found.resource->type != "filesystem" || found.group->name != plan.group)
            throw data_refusal(fmt::format("the group {} has no filesystem '{}'. Use '--storage mirror' or '--storage copy'",
                                           plan.group, choice.name));
        choice.mount = found.resource->attributes.at("mount");
        choice.promise = fmt::format("On the filesystem {}. No flushed write is lost.", choice.name);
    }
    require_room(*pair.nodes[0], choice, plan.data.front(), bytes);
    return choice;
}

void require_mappable_accounts(DaemonPair& pair, StorageChoice const& choice, Plan const& plan) {
    if (choice.name == copy_storage) return;
    for (std::string const& path : plan.data) {
        if (plan.numbered.contains(path)) continue;
        procedures::DataAccounts const own = pair.nodes[0]->perform(procedures::MeasureData{path}).accounts;
        auto const found = pair.nodes[1]->perform(procedures::InspectDataTarget{path, directory_of(choice), own});
        if (found.accounts != own && !found.mapping_obstacle.empty())
            throw data_refusal(
                fmt::format("the owners of {} have other IDs on {}, and ID-mapped mounts do not work: {}. Give them the "
                            "same IDs, or use '--storage copy'",
                            path, pair.nodes[1]->name, found.mapping_obstacle));
    }
}

void create_storage(DaemonPair& pair, std::string const& group, StorageChoice& choice) {
    if (choice.new_mirror_bytes == 0) return;
    VolumePlan const volume = plan_volume(pair, {group, choice.new_mirror_bytes});
    run_procedure(pair, volume.procedure);
    choice.name = volume.filesystem;
    choice.mount = volume.mount;
}

}  // namespace clusterd::tool::protect
