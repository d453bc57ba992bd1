#include "clusterd/features/data/command/data_planning.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/features/data/command/backup_plan.hpp"
#include "clusterd/features/data/command/copy_effort.hpp"
#include "clusterd/features/data/command/encrypted_places.hpp"
#include "config/builder/problems.hpp"
#include "config/edit/finishing.hpp"
#include "config/file_sets.hpp"
#include "config/parse.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/sizes.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

constexpr char copy_promise[] = "A move loses nothing. The other copy is of one consistent moment, normally at most 5 s old.";
constexpr std::int64_t spare_data_bytes = 4 << 20;

bool is_group_volume(ResourceSpec const& resource) {
    return resource.type == "filesystem" && lies_within(resource.attributes.at("mount"), data_directory);
}

}  // namespace

void DataPlanning::choose_storage() {
    storage_ = copy_storage;
    if (requested_.storage == copy_storage) {
        check_copy_limits();
    } else if (ResourceSpec const* const filesystem = wanted_filesystem()) {
        storage_ = filesystem->name;
        mount_ = filesystem->attributes.at("mount");
        is_mirrored_ = rests_on_mirror(group(), *filesystem);
        if (online_among(running_, {storage_}).empty())
            throw data_refusal(fmt::format("the filesystem {0} is not mounted. First run 'clusterctl online {0}'", storage_));
    } else if (std::string const obstacle = obstacle_to_volume(pair_, requested_.place); !obstacle.empty()) {
        offer_copy(obstacle);
        check_copy_limits();
    } else {
        std::int64_t const bytes =
            requested_.size.empty() ? volume_size_for(size_.bytes, size_.entries) : *parse_size(requested_.size);
        require_volume_place(pair_, requested_.place, bytes, active_.spec, {path_});
        VolumeSize const chosen = requested_.size.empty() ? default_volume_size(pair_, requested_.place, bytes) : VolumeSize{bytes};
        ceiling_ = chosen.ceiling;
        volume_ = plan_volume(pair_, {running_.name, chosen.bytes, size_.entries, requested_.place, ceiling_ != 0});
        storage_ = volume_->filesystem;
        mount_ = volume_->mount;
        is_mirrored_ = true;
    }
    for (std::string const& path : paths())
        require_encrypted_places(pair_, owner().name, {passage_of_data(active_.spec, path, storage_, requested_.place)});
    if (!requested_.size.empty() && !is_mirrored_) throw data_refusal("--size applies only to a new mirror. Omit it");
    // An interrupted run of the same command may have created it.
    if (!(requested_.size + requested_.place).empty() && !volume_)
        notes_.push_back(
            fmt::format("The mirror exists already, and keeps its size and place. 'clusterctl grow {}' enlarges it.", storage_));
    if (!requested_.max_loss.empty() && !is_copy()) throw data_refusal("--max-loss applies only to '--storage copy'. Omit it");
}

void DataPlanning::check_node(procedures::Machine& node) {
    bool const is_owner = &node == &owner();
    auto const found =
        surveyed(node, procedures::InspectDataTarget{path_, is_copy() ? std::string(data_directory) : mount_, size_.accounts});
    if (!found.obstacle.empty() && copied_.empty()) throw data_refusal(fmt::format("on {}, {}", node.name, found.obstacle));
    std::int64_t const needed = size_.bytes + size_.bytes / 10 + spare_data_bytes;
    if (volume_ && volume_->usable_bytes < needed)
        throw data_refusal(fmt::format("the data needs {}, but the mirror would hold only {}. Choose a larger --size or disk",
                                       disk_size_text(needed), disk_size_text(volume_->usable_bytes)));
    if (!volume_ && (is_copy() || is_owner)) check_room(node.name, needed, found);
    if (!is_owner) check_accounts(found);
    // Only the owner has mounted the filesystem, which must support the mapping too.
    if (is_owner && !volume_) mapping_obstacle_ = found.mapping_obstacle;
}

Spec DataPlanning::checked_edit() const {
    ParseResult const parsed = parse_config(edit_.xml, "the new configuration");
    for (Problem const& problem : parsed.problems)
        if (!problem.warning) throw data_refusal(problem.message);
    return *parsed.spec;
}

procedures::Texts DataPlanning::paths() const {
    procedures::Texts paths;
    for (auto const& each : copied_) paths.push_back(each.first);
    return paths.empty() ? procedures::Texts{path_} : paths;
}

std::string DataPlanning::shown_paths() const {
    return listed(paths());
}

std::string DataPlanning::command() const {
    return fmt::format("add data {} --group {}{}{}", join_words({path_}), running_.name,
                       requested_.storage.empty() ? "" : " --storage " + requested_.storage,
                       requested_.place.empty() ? "" : ":" + requested_.place);
}

std::optional<int> DataPlanning::propose(procedures::Procedure const& procedure) {
    procedures::Procedure shown = procedure;
    if (volume_)
        for (auto const* const steps : {&volume_->procedure.final_steps, &volume_->procedure.steps})
            shown.steps.insert(shown.steps.begin(), steps->begin(), steps->end());
    show_plan(shown);
    if (requested_.dry_run) return pair_.finish_dry_run(shown, {{"xml", edit_.xml}, {"storage", storage_}});
    pair_.confirm();
    return std::nullopt;
}

ResourceSpec const* DataPlanning::wanted_filesystem() const {
    std::vector<ResourceSpec const*> found;
    std::vector<std::string> names;
    for (ResourceSpec const& each : group().resources) {
        if (each.type != "filesystem") continue;
        bool const is_mirrored = rests_on_mirror(group(), each);
        if (each.name == requested_.storage ||
            (is_group_volume(each) && (requested_.storage.empty() || requested_.storage == mirror_storage)))
            return &each;
        names.push_back(each.name);
        if (requested_.storage.empty() && (is_mirrored || each.attributes.at("device").starts_with("/dev/")))
            found.push_back(&each);
    }
    if (found.size() > 1) throw data_refusal("the group has several filesystems. Choose one with --storage: " + listed(names));
    if (requested_.storage.empty() || requested_.storage == mirror_storage) return found.empty() ? nullptr : found.front();
    names.insert(names.end(), {mirror_storage, copy_storage});
    throw data_refusal(fmt::format("the group {} has no filesystem {}. --storage takes one of these: {}", running_.name,
                                   quoted(requested_.storage), listed(names)));
}

void DataPlanning::offer_copy(std::string const& obstacle) const {
    std::string const fact = fmt::format("no mirror can be created: {}.", trim_end(obstacle, ". "));
    if (!copied_.empty()) throw data_refusal(fact + " A shared disk works too; see 'clusterctl add filesystem'");
    std::string const offer = fmt::format("'--storage copy' works on any machine, with a weaker promise. {}", copy_promise);
    if (requested_.storage.empty() && pair_.dialog.asks()) {
        pair_.dialog.say(fmt::format("The group has no shared filesystem, and {} {}", fact, offer));
        if (pair_.dialog.ask_yes_or_no("Use copies?")) return;
        throw Stop{exit_failed, "the command was cancelled"};
    }
    throw data_refusal(fmt::format("{}\n{}", fact, trim_end(offer, ".")));
}

void DataPlanning::check_copy_limits() const {
    if (size_.entries <= static_cast<std::int64_t>(most_copied_entries) &&
        size_.bytes <= static_cast<std::int64_t>(most_copied_bytes))
        return;
    throw data_refusal(fmt::format(
        "{} has {} files and {}, but copies are limited to {} files and {}. Use a mirror or a shared disk", path_, size_.entries,
        disk_size_text(size_.bytes), most_copied_entries, disk_size_text(static_cast<std::int64_t>(most_copied_bytes))));
}

void DataPlanning::check_room(std::string const& node, std::int64_t needed,
                              procedures::InspectDataTarget::Reply const& found) const {
    std::string const place = fmt::format("{} on {}", is_copy() ? std::string(data_directory) : mount_, node);
    char const* const remedy = is_copy() ? "Make room there" : "Make room there, or use 'clusterctl grow'";
    if (found.free_bytes < needed)
        throw data_refusal(fmt::format("the data needs {}, but {} has only {} free. {}", disk_size_text(needed), place,
                                       disk_size_text(found.free_bytes), remedy));
    if (found.free_entries >= 0 && found.free_entries < size_.entries)
        throw data_refusal(fmt::format("the data has {} files, but {} has only {} free inodes. {}", size_.entries, place,
                                       found.free_entries, remedy));
}

void DataPlanning::check_accounts(procedures::InspectDataTarget::Reply const& found) {
    std::string const& node = standby().name;
    std::string const obstacle = found.mapping_obstacle.empty() ? mapping_obstacle_ : found.mapping_obstacle;
    std::set<std::string> mapped, unknown;
    for (std::size_t index = 0; index < size_.accounts.size(); ++index) {
        procedures::DataAccount const& own = size_.accounts[index];
        std::int64_t const peers_id = found.accounts.at(index).id;
        std::string const noun = own.is_group ? "group" : "user";
        char const letter = own.is_group ? 'g' : 'u';
        // A service cannot start without its account, but a person's files can wait for theirs.
        if (peers_id < 0 && is_copy() && own.id >= 1000)
            unknown.insert(own.name);
        else if (peers_id < 0)
            throw data_refusal(
                fmt::format("the {0} {1} owns files in {2}, but does not exist on {3}. Install the service's package "
                            "there, or run '{0}add --system -{4} {5} {1}' there",
                            noun, own.name, path_, node, letter, own.id));
        if (peers_id == own.id || is_copy()) continue;
        std::string const fact =
            fmt::format("{} {} has the ID {} on {} and {} on {}", noun, own.name, own.id, owner().name, peers_id, node);
        if (!obstacle.empty())
            throw data_refusal(
                fmt::format("the {}, and ID-mapped mounts do not work: {}. Run '{}mod -{} {} {}' on {}, or use "
                            "'--storage copy'",
                            fact, obstacle, noun, letter, own.id, own.name, node));
        mapped.insert(own.name);
    }
    if (!unknown.empty())
        notes_.push_back(fmt::format("These accounts own files, but do not exist on {}: {}. Create those that the service needs.",
                                     node, listed(unknown)));
    if (!mapped.empty())
        notes_.push_back(fmt::format("{} will use an ID-mapped mount, because it has other IDs for {}.", node, listed(mapped)));
}

std::string DataPlanning::storage_text() const {
    if (is_copy()) return fmt::format("a copy on each node, in {}", data_copies_directory);
    if (volume_)
        return fmt::format("a new mirror of {}, {} on each node", disk_size_text(volume_->bytes),
                           volume_place_text(requested_.place));
    return fmt::format("the {} filesystem {}", is_mirrored_ ? "mirrored" : "shared", storage_);
}

void DataPlanning::show_plan(procedures::Procedure const& procedure) {
    pair_.dialog.say(fmt::format("{} on {}, with {} {} and {}", shown_paths(), owner().name, size_.entries - 1,
                                 size_.entries == 2 ? "file" : "files",
                                 size_.bytes < (1 << 20) ? "less than 1 MiB" : disk_size_text(size_.bytes)),
                     "Data     ");
    pair_.dialog.say(storage_text(), "Storage  ");
    if (ceiling_ != 0) pair_.dialog.say(ceiling_text(ceiling_), "         ");
    if (is_copy()) pair_.dialog.say(copy_promise, "Promise  ");
    Spec const planned = checked_edit();
    FailoverDesign const design = failover_design(third_vote_of(planned), *find_group(planned, running_.name));
    pair_.dialog.say(verdict_sentences(planned_verdict(design)), "Failover ");
    pair_.dialog.say(copy_time_text(size_), "Time     ");
    show_backup_plan(pair_, {paths(), is_copy(), requested_.place});
    pair_.dialog.print("\nThe steps are:\n");
    pair_.list(changes_of(procedure));
    pair_.dialog.print("New lines in the configuration:\n");
    if (volume_)
        for (std::string const& line : volume_->edit.added) pair_.dialog.print(fmt::format("  {}\n", trim(line)));
    for (std::string const& line : edit_.added) pair_.dialog.print("  " + line + "\n");
    pair_.dialog.print("\n");
    if (users_.empty())
        notes_.emplace_back("The group has no program. A service that uses the directory must be added to the group.");
    if (group().finish_connections != Duration{0}) notes_.emplace_back(editing::end_of_finishing_note);
    for (std::string const& note : notes_) pair_.dialog.say(note, "Note: ");
}

}  // namespace clusterd::tool
