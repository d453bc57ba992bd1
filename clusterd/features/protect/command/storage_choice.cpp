#include "clusterd/features/protect/command/storage_choice.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/copy_effort.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/command/mirrors/group_volume.hpp"
#include "clusterd/features/data/command/mirrors/mirror_tools.hpp"
#include "clusterd/features/protect/command/own_command.hpp"
#include "clusterd/features/protect/command/review.hpp"
#include "clusterd/features/tunnel/command/encryption_check.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"
#include "config/attributes.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/sizes.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

constexpr char promise_of_copies[] =
    "Copied, normally within 5 s, and within 30 s at the worst. A move loses nothing.\n"
    "Only saved files are copied. A failover also loses what a program has not saved yet, as a power cut does.\n"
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

void require_room(procedures::Machine& node, StorageChoice const& choice, std::string const& path, std::int64_t bytes,
                  std::int64_t entries) {
    std::int64_t const needed = bytes + bytes / 10 + (16 << 20);
    auto const found = node.perform(procedures::InspectDataTarget{path, directory_of(choice)});
    if (found.free_entries >= 0 && found.free_entries < entries)
        throw data_refusal(fmt::format("the data has {} files, but {} on {} has only {} free inodes. Make room there", entries,
                                       directory_of(choice), node.name, found.free_entries));
    std::int64_t const room = found.free_bytes;
    if (room < needed)
        throw data_refusal(fmt::format("the data needs {}, but {} on {} has only {} free. Make room there", disk_size_text(needed),
                                       directory_of(choice), node.name, disk_size_text(room)));
}

// Returns the size of all the data. The observation has counted only a part of a large tree.
procedures::DataSize check_directories(TerminalPair& pair, StorageChoice& choice, Facts const& facts, Plan& plan) {
    bool const is_copy = choice.name == copy_storage;
    procedures::DataSize size;
    for (std::string const& path : plan.data) {
        procedures::DataSize found{facts.paths.at(path).entries, facts.paths.at(path).bytes};
        if (is_long_copy(found)) found = pair.nodes[0]->perform(procedures::MeasureData{path});
        size.bytes += found.bytes;
        size.entries += found.entries;
        if (is_copy && (found.entries > static_cast<std::int64_t>(most_copied_entries) ||
                        found.bytes > static_cast<std::int64_t>(most_copied_bytes)))
            throw data_refusal(
                fmt::format("{} is too large for copies, which are limited to {} files and {}. Use a mirror or a shared disk", path,
                            most_copied_entries, disk_size_text(static_cast<std::int64_t>(most_copied_bytes))));
        procedures::DataPlace const place{path, data_home_on("", path)};
        auto const own = pair.nodes[0]->perform(procedures::LookAtData{place});
        auto const peers = pair.nodes[1]->perform(procedures::LookAtData{place});
        if (own.contents != procedures::DataContents::filled && peers.contents == procedures::DataContents::filled) {
            report_avoidable(path);
            throw data_refusal(
                fmt::format("{0} is empty here, but has files on {1}. Run the command there, rename the directory "
                            "there, or add '--without {0}'",
                            path, pair.nodes[1]->name));
        }
        if (peers.contents == procedures::DataContents::filled)
            plan.notes.push_back(
                fmt::format("{} has files of its own in {}. They are kept, but not used.", pair.nodes[1]->name, path));
        if (is_long_copy(found) || !own.more().disk.empty()) choice.large.push_back(path);
        if (!own.more().disk.empty()) plan.notes.push_back(own_disk_note(pair.nodes[0]->name, path, own.more().disk));
        if (!peers.more().disk.empty()) plan.notes.push_back(own_disk_note(pair.nodes[1]->name, path, peers.more().disk));
        if (std::string const earlier = own.covered_by.empty() ? peers.covered_by : own.covered_by; !earlier.empty())
            plan.notes.push_back(fmt::format("{} may have newer data than {}. It is kept, but not used.", earlier, path));
    }
    if (is_long_copy(size))
        plan.notes.push_back(fmt::format("The data has {} files, and needs {}. {}", size.entries - std::ssize(plan.data),
                                         disk_size_text(size.bytes), copy_time_text(size)));
    return size;
}

// The weaker promise is never chosen silently.
void settle_for_copies(TerminalPair const& pair, std::string const& obstacle) {
    std::string const facts = fmt::format(
        "mirror can be created for the data: {}.\nCopies work on any machine. A move then loses nothing, but a failover "
        "loses the last writes: normally 5 s of them, and at most 30 s.",
        trim_end(obstacle, ". "));
    if (!pair.dialog.asks())
        throw for_lack_of_answer(
            data_refusal(fmt::format("no {} To accept that, run:\n  {}\nOr remove that obstacle, and repeat the command", facts,
                                     own_command_with("--storage", "copy", true))));
    for (std::string const text = "No " + facts; std::string_view const line : split_lines(text))
        pair.dialog.say(std::string(line));
    if (!pair.dialog.ask_yes_or_no("Use copies?")) throw Stop{exit_failed, "the command was cancelled"};
}

void plan_new_mirror(TerminalPair& pair, DaemonPair* daemons, Spec const& spec, Plan const& plan, procedures::DataSize const& size,
                     StorageChoice& choice) {
    choice.new_mirror_bytes = volume_size_for(size.bytes, size.entries);
    Texts following(plan.data.begin(), plan.data.end());
    for (FilesSpec const& files : plan.files) following.push_back(files.path);
    require_volume_place(pair, choice.place, choice.new_mirror_bytes, spec, following);
    VolumeSize const chosen = default_volume_size(pair, choice.place, choice.new_mirror_bytes);
    choice.new_mirror_bytes = chosen.bytes;
    choice.grows = chosen.ceiling != 0;
    if (daemons == nullptr) require_encryption(pair, spec, {.is_mirror = true});
    std::string link = daemons == nullptr ? link_of_first_volume(spec) : "";
    if (daemons != nullptr) {
        VolumePlan const volume = plan_volume(*daemons, {plan.group, choice.new_mirror_bytes, size.entries, choice.place});
        if (std::int64_t const needed = size.bytes + size.bytes / 10; volume.usable_bytes < needed)
            throw data_refusal(fmt::format("the data needs {}, but the mirror would hold only {}. Choose a larger disk",
                                           disk_size_text(needed), disk_size_text(volume.usable_bytes)));
        choice.new_mirror_bytes = volume.bytes;
        link = volume.link;
    }
    if (choice.grows) link.insert(0, ceiling_text(chosen.ceiling) + "\n");
    bool const knows_size = daemons != nullptr || !choice.place.starts_with("/dev/");
    choice.promise = fmt::format("On a new mirror{}{}.\n{}", knows_size ? " of " + disk_size_text(choice.new_mirror_bytes) : "",
                                 choice.place.empty() ? "" : ", " + volume_place_text(choice.place) + " on each node", link);
    if (std::string const tools = MirrorTools(pair).notice(); !tools.empty()) choice.promise += "\n" + tools;
}

}  // namespace

std::string obstacle_to_directory(TerminalPair& pair, std::string const& path) {
    for (auto const& node : pair.nodes) {
        std::string const obstacle = node->perform(procedures::InspectDataTarget{path, std::string(data_directory)}).obstacle;
        if (!obstacle.empty()) return fmt::format("on {}, {}", node->name, obstacle);
    }
    return pair.obstacle_to([&] { pair.nodes[0]->perform(procedures::MeasureData{path}); });
}

bool gets_filesystem(TerminalPair& pair, GroupSpec const* group, std::string desired) {
    std::string const place = take_volume_place(desired), name = storage_of_group(group, desired);
    return name.empty() || name == "mirror" ? obstacle_to_volume(pair, place).empty() : name != copy_storage;
}

StorageChoice choose_storage(TerminalPair& pair, DaemonPair* daemons, Spec const& spec, std::string& desired, Facts const& facts,
                             Plan& plan) {
    if (plan.data.empty()) return {};
    std::string kind = desired;
    StorageChoice choice{.place = take_volume_place(kind)};
    choice.name = storage_of_group(find_group(spec, plan.group), kind);
    if (std::string const obstacle = choice.name.empty() || choice.name == "mirror" ? obstacle_to_volume(pair, choice.place) : "";
        !obstacle.empty()) {
        // Setup asks only once, for its whole plan.
        if (daemons == nullptr && pair.dialog.asks())
            plan.notes.push_back(
                fmt::format("The data is copied, so a failover can lose the last writes. No mirror can be created: {}.",
                            trim_end(obstacle, ". ")));
        else
            settle_for_copies(pair, obstacle);
        choice.name = desired = copy_storage;
    }
    procedures::DataSize const size = check_directories(pair, choice, facts, plan);
    if (choice.name == copy_storage) {
        choice.promise = promise_of_copies;
        for (auto const& unit : facts.units)
            for (std::string const& loss : machine::unit_profile(unit.name).losses)
                if (std::ranges::count(plan.notes, loss) == 0) plan.notes.push_back(loss);
        require_room(*pair.nodes[1], choice, plan.data.front(), size.bytes, size.entries);
    } else if (choice.name.empty() || choice.name == "mirror") {
        plan_new_mirror(pair, daemons, spec, plan, size, choice);
        return choice;
    } else {
        Found const found = find_by_name(spec, choice.name);
        if (found.resource == nullptr || found.resource->type != "filesystem" || found.group->name != plan.group)
            throw data_refusal(fmt::format("the group {} has no filesystem '{}'. Use '--storage mirror' or '--storage copy'",
                                           plan.group, choice.name));
        choice.mount = found.resource->attributes.at("mount");
        choice.promise = fmt::format("On the filesystem {}.", choice.name);
    }
    require_room(*pair.nodes[0], choice, plan.data.front(), size.bytes, size.entries);
    return choice;
}

std::string advice_on_copies(Spec const& spec, std::string const& group, std::string const& desired) {
    GroupSpec const* const found = find_group(spec, group);
    if (found == nullptr || desired.empty() || desired == copy_storage) return {};
    for (ResourceSpec const& each : found->resources)
        if (each.traits.copied)
            return fmt::format("{0} is still copied. To change its storage, run 'clusterctl add data {0} --storage {1}'.",
                               join_words({data_path_of(each)}), desired);
    return {};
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

}  // namespace clusterd::tool::protect
