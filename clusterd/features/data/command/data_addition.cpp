// `clusterctl add data`: chooses the storage, checks both nodes, and adopts the directory.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/command/mirrors/group_volume.hpp"
#include "clusterd/features/data/command/surrounding_rights.hpp"
#include "clusterd/features/data/model/data_steps.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "config/builder/problems.hpp"
#include "config/file_sets.hpp"
#include "config/parse.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/sizes.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

constexpr char mirror_storage[] = "mirror";
constexpr char copy_promise[] = "A move loses nothing. A failover returns to one consistent moment, normally at most 5 s old.";
constexpr std::int64_t spare_data_bytes = 4 << 20;

struct DataOptions {
    std::string path, group, storage, name, size, max_loss;
    bool yes = false;
    bool dry_run = false;
    std::optional<std::uint64_t> revision;
};

bool is_group_volume(ResourceSpec const& resource) {
    return resource.type == "filesystem" && lies_within(resource.attributes.at("mount"), data_directory);
}

class DataAdoption {
public:
    DataAdoption(Options const& options, DataOptions const& requested) : requested_(requested), pair_(options, requested.yes) {}

    int run() {
        settle_addition(pair_, requested_.dry_run);
        pair_.require_revision(requested_.revision);
        status_ = pair_.nodes[0]->status();
        active_ = parsed_configuration(pair_.nodes[0]->configuration());
        choose_group();
        resolve_path();
        if (ResourceSpec const* const known = data_at(active_.spec, path_)) return exists_already(*known);
        choose_name();
        write_configuration(active_.xml, copy_storage);  // It finds overlaps before the directory is read.
        size_ = surveyed(owner(), procedures::MeasureData{path_});
        choose_storage();
        place_ = {path_, data_home_on(mount_, path_)};
        check_contents();
        for (procedures::Machine* const node : {&owner(), &standby()}) check_node(*node);
        std::ranges::copy(match_standby(procedures::AccessStep::preview), std::back_inserter(notes_));
        mount_options_ = mount_options_at(pair_, owner().name, path_);
        write_configuration(volume_ ? volume_->edit.xml : active_.xml, storage_);
        return adopt();
    }

private:
    procedures::Machine& owner() const { return pair_.node(status_.nodes[at(*running_.owner)].name); }
    procedures::Machine& standby() const { return pair_.node(status_.nodes[at(other(*running_.owner))].name); }
    GroupSpec const& group() const { return *find_group(active_.spec, running_.name); }
    bool is_copy() const { return mount_.empty(); }

    // Nothing has been changed yet, so a failure is a refusal.
    template <class Action>
    typename Action::Reply surveyed(procedures::Machine& node, Action const& action) const {
        typename Action::Reply reply;
        if (auto const failure = pair_.attempt([&] { reply = node.perform(action); })) throw data_refusal(failure->message);
        return reply;
    }

    procedures::Texts match_standby(procedures::AccessStep step) const {
        return match_parents(pair_, standby().name, {step, {{.path = path_, .is_data = true}}});
    }

    void choose_group() {
        std::vector<std::string> names;
        for (GroupSpec const& each : active_.spec.groups)
            if (names.size() < 12) names.push_back(each.name);
        std::string const name = requested_.group.empty() && names.size() == 1 ? names.front() : requested_.group;
        if (find_group(active_.spec, name) == nullptr)
            throw data_refusal(fmt::format("{}. Name the service's group with --group{}, or first run 'clusterctl add service'",
                                           name.empty() ? "the data needs a group" : "there is no group " + quoted(name),
                                           names.empty() ? "" : " (" + listed(names) + ")"));
        running_ = settled_group(pair_, status_, name);
    }

    void resolve_path() {
        path_ = plain_path(requested_.path);
        if (data_at(active_.spec, path_) != nullptr) return;
        if (auto const objection = objection_to_data_path(path_)) throw data_refusal(*objection);
        std::string const real = surveyed(owner(), procedures::ResolveDataPath{path_});
        if (auto const objection = objection_to_data_path(real))
            throw data_refusal(path_ + " leads to " + real + ", and " + *objection);
        if (real != path_)
            notes_.push_back(fmt::format("{} leads to {} through a link, which {} needs too.", path_, real, standby().name));
        path_ = real;
    }

    int exists_already(ResourceSpec const& known) {
        GroupSpec const& home = *find_by_name(active_.spec, known.name).group;
        std::string const& storage = known.attributes.at("storage");
        bool const same_storage = requested_.storage.empty() || requested_.storage == storage ||
                                  (requested_.storage == mirror_storage && rests_on_mirror(home, known));
        std::string const fact = fmt::format("{} is already the resource {} in the group {}", path_, known.name, home.name);
        if (same_storage && home.name == running_.name) return pair_.finish(fact + ". Nothing to do.");
        throw data_refusal(fmt::format("{}, with storage=\"{}\". To change that, first run 'clusterctl remove {} --hand-back'",
                                       fact, storage, known.name));
    }

    // The mark on an outdated copy outlives its resource, and would apply to a new one of that name.
    void choose_name() {
        auto const is_taken = [this](std::string const& name) {
            auto const has_files_named = [&name](GroupSpec const& each) {
                return std::ranges::count(each.files, name, &FilesSpec::name) > 0;
            };
            return find_by_name(active_.spec, name).group != nullptr || find_node(active_.spec, name) ||
                   status_.old_copies.contains(name) || std::ranges::any_of(active_.spec.groups, has_files_named);
        };
        if (!requested_.name.empty() && is_taken(requested_.name))
            throw data_refusal(
                fmt::format("the name {} is in use, or an outdated copy has it. Choose another --name", requested_.name));
        std::string stem = editing::name_for_directory(path_);
        stem = (stem == "data" ? running_.name.substr(0, 40) : stem) + "-data";
        name_ = requested_.name.empty() ? stem : requested_.name;
        for (int number = 2; is_taken(name_); ++number) name_ = fmt::format("{}-{}", stem, number);
    }

    // Null if the group has no such filesystem.
    ResourceSpec const* wanted_filesystem() const {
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

    // The weaker promise is never chosen silently.
    void offer_copy(std::string const& obstacle) const {
        std::string const fact = fmt::format("no mirror can be created: {}.", trim_end(obstacle, ". "));
        std::string const offer = fmt::format("'--storage copy' works on any machine, with a weaker promise. {}", copy_promise);
        if (requested_.storage.empty() && pair_.dialog.asks()) {
            pair_.dialog.say(fmt::format("The group has no shared filesystem, and {} {}", fact, offer));
            if (pair_.dialog.ask_yes_or_no("Use copies?")) return;
            throw Stop{exit_failed, "the command was cancelled"};
        }
        throw data_refusal(fmt::format("{}\n{}", fact, trim_end(offer, ".")));
    }

    void choose_storage() {
        storage_ = copy_storage;
        if (requested_.storage == copy_storage) {
            check_copy_limits();
        } else if (ResourceSpec const* const filesystem = wanted_filesystem()) {
            storage_ = filesystem->name;
            mount_ = filesystem->attributes.at("mount");
            is_mirrored_ = rests_on_mirror(group(), *filesystem);
            if (online_among(running_, {storage_}).empty())
                throw data_refusal(fmt::format("the filesystem {0} is not mounted. First run 'clusterctl online {0}'", storage_));
        } else if (std::string const obstacle = obstacle_to_volume(pair_); !obstacle.empty()) {
            offer_copy(obstacle);
            check_copy_limits();
        } else {
            std::int64_t const bytes = requested_.size.empty() ? volume_size_for(size_.bytes) : *parse_size(requested_.size);
            volume_ = plan_volume(pair_, {running_.name, bytes});
            storage_ = volume_->filesystem;
            mount_ = volume_->mount;
            is_mirrored_ = true;
        }
        if (!requested_.size.empty() && !is_mirrored_) throw data_refusal("--size applies only to a new mirror. Omit it");
        // An interrupted run of the same command may have created it.
        if (!requested_.size.empty() && !volume_)
            notes_.push_back(
                fmt::format("The mirror exists already, and keeps its size. 'clusterctl grow {}' enlarges it.", storage_));
        if (!requested_.max_loss.empty() && !is_copy()) throw data_refusal("--max-loss applies only to '--storage copy'. Omit it");
    }

    void check_copy_limits() const {
        if (size_.entries <= static_cast<std::int64_t>(most_copied_entries) &&
            size_.bytes <= static_cast<std::int64_t>(most_copied_bytes))
            return;
        throw data_refusal(
            fmt::format("{} has {} files and {}, but copies are limited to {} files and {}. Use a mirror or a shared disk", path_,
                        size_.entries, disk_size_text(size_.bytes), most_copied_entries,
                        disk_size_text(static_cast<std::int64_t>(most_copied_bytes))));
    }

    void check_contents() {
        using procedures::DataContents;
        procedures::DataFacts const own = surveyed(owner(), procedures::LookAtData{place_});
        procedures::DataFacts const peers = surveyed(standby(), procedures::LookAtData{place_});
        if (own.contents != DataContents::filled && peers.contents == DataContents::filled)
            throw data_refusal(
                fmt::format("{0} is empty on {1}, where the group runs, but has files on {2}. To adopt those, first run "
                            "'clusterctl move {3} {2}'. Otherwise rename the directory on {2}",
                            path_, owner().name, standby().name, running_.name));
        if (peers.contents == DataContents::filled)
            notes_.push_back(
                fmt::format("{} has files of its own in {}. They stay below the mount, and are not used.", standby().name, path_));
        std::string const earlier = !own.covered_by.empty() ? own.covered_by : peers.covered_by;
        if (!earlier.empty())
            notes_.push_back(
                fmt::format("An earlier <data> was removed without --hand-back, so {}/{} may have newer data than {}. It "
                            "is kept, but not used.",
                            earlier, data_files_folder, path_));
    }

    void check_node(procedures::Machine& node) {
        bool const is_owner = &node == &owner();
        auto const found =
            surveyed(node, procedures::InspectDataTarget{path_, is_copy() ? std::string(data_directory) : mount_, size_.accounts});
        if (!found.obstacle.empty()) throw data_refusal(fmt::format("on {}, {}", node.name, found.obstacle));
        std::int64_t const needed = size_.bytes + size_.bytes / 10 + spare_data_bytes;
        if (volume_ && volume_->usable_bytes < needed)
            throw data_refusal(fmt::format("the data needs {}, but the mirror would hold only {}. Choose a larger --size",
                                           disk_size_text(needed), disk_size_text(volume_->usable_bytes)));
        if (!volume_ && (is_copy() || is_owner)) check_room(node.name, needed, found);
        if (!is_owner) check_accounts(found);
        // Only the owner has mounted the filesystem, which must support the mapping too.
        if (is_owner && !volume_) mapping_obstacle_ = found.mapping_obstacle;
    }

    void check_room(std::string const& node, std::int64_t needed, procedures::InspectDataTarget::Reply const& found) const {
        std::string const place = fmt::format("{} on {}", is_copy() ? std::string(data_directory) : mount_, node);
        char const* const remedy = is_copy() ? "Make room there" : "Make room there, or use 'clusterctl grow'";
        if (found.free_bytes < needed)
            throw data_refusal(fmt::format("the data needs {}, but {} has only {} free. {}", disk_size_text(needed), place,
                                           disk_size_text(found.free_bytes), remedy));
        if (found.free_entries >= 0 && found.free_entries < size_.entries)
            throw data_refusal(fmt::format("the data has {} files, but {} has only {} free inodes. {}", size_.entries, place,
                                           found.free_entries, remedy));
    }

    void check_accounts(procedures::InspectDataTarget::Reply const& found) {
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
            notes_.push_back(
                fmt::format("These accounts own files, but do not exist on {}: {}. Create those that the service needs.", node,
                            listed(unknown)));
        if (!mapped.empty())
            notes_.push_back(fmt::format("{} will use an ID-mapped mount, because it has other IDs for {}.", node, listed(mapped)));
    }

    void write_configuration(std::string const& xml, std::string const& storage) {
        editing::Attributes attributes{{"name", name_}, {"path", path_}, {"storage", storage}};
        if (!requested_.max_loss.empty()) attributes.emplace_back("max-loss", requested_.max_loss);
        if (!mount_options_.empty()) attributes.emplace_back("options", mount_options_);
        attributes.emplace_back("seal", "yes");
        edit_ = procedures::value_or_stop(editing::with_data(xml, running_.name, attributes), exit_refused);
        ParseResult const parsed = parse_config(edit_.xml, "the new configuration");
        for (Problem const& problem : parsed.problems)
            if (!problem.warning) throw data_refusal(problem.message);
        GroupSpec const& changed = *find_group(*parsed.spec, running_.name);
        users_ = with_dependents(changed, name_);
        users_.erase(name_);
    }

    std::string storage_text() const {
        if (is_copy()) return fmt::format("a copy on each node, in {}", data_copies_directory);
        if (volume_) return "a new mirror, in a file on each node";
        return fmt::format("the {} filesystem {}", is_mirrored_ ? "mirrored" : "shared", storage_);
    }

    void show_plan(procedures::Procedure const& procedure) {
        pair_.dialog.say(fmt::format("{} on {}, with {} {} and {}", path_, owner().name, size_.entries - 1,
                                     size_.entries == 2 ? "file" : "files",
                                     size_.bytes < (1 << 20) ? "less than 1 MiB" : disk_size_text(size_.bytes)),
                         "Data     ");
        pair_.dialog.say(storage_text(), "Storage  ");
        pair_.dialog.say(is_copy() ? copy_promise : "No flushed write is lost.", "Promise  ");
        if (is_mirrored_) pair_.dialog.say("DRBD's traffic between the nodes is not encrypted.", "         ");
        pair_.dialog.print("\nThe steps are:\n");
        pair_.list(changes_of(procedure));
        pair_.say("New lines in the configuration:");
        if (volume_)
            for (std::string const& line : volume_->edit.added) pair_.dialog.print(fmt::format("  {}\n", trim(line)));
        pair_.dialog.print("  " + edit_.added.front() + "\n\n");
        if (users_.empty())
            notes_.emplace_back("The group has no program. A service that uses the directory must be added to the group.");
        for (std::string const& note : notes_) pair_.dialog.say(note, "Note: ");
    }

    int adopt() {
        std::string const command = fmt::format("add data {} --group {}{}", path_, running_.name,
                                                requested_.storage.empty() ? "" : " --storage " + requested_.storage);
        procedures::DataAddition const plan{
            command, {name_, place_}, running_.name, owner().name, online_among(running_, users_), pair_.options.timeout};
        procedures::Procedure const procedure =
            data_addition_procedure(plan, {volume_ ? volume_->edit.xml : active_.xml, edit_.xml});
        procedures::Procedure shown = procedure;
        if (volume_)
            for (auto const* const steps : {&volume_->procedure.final_steps, &volume_->procedure.steps})
                shown.steps.insert(shown.steps.begin(), steps->begin(), steps->end());
        show_plan(shown);
        if (requested_.dry_run) return pair_.finish_dry_run(shown, {{"xml", edit_.xml}, {"storage", storage_}});
        pair_.confirm();
        match_standby(procedures::AccessStep::adopt);
        if (volume_) run_procedure(pair_, volume_->procedure);
        run_procedure(pair_, procedure);
        std::string const outcome = fmt::format("{} now follows the group {}.", path_, running_.name);
        return pair_.finish(is_copy() ? outcome + " " + await_first_copy() : outcome);
    }

    // The adoption is complete, so neither the time limit nor Ctrl-C is a failure.
    std::string await_first_copy() {
        pair_.unlock();
        std::string const& node = standby().name;
        auto const failure = procedures::failure_from([&] {
            pair_.await(pair_.options.timeout, [&] {
                bool const is_current = !pair_.nodes[0]->status().old_copies.contains(name_) &&
                                        standby().perform(procedures::LookAtData{place_}).has_files;
                return is_current ? "" : node + " is receiving its first copy";
            });
        });
        if (failure)
            return node + " has no current copy yet, so the group cannot fail over. 'clusterctl status' shows when it can.";
        // The standby's driver notices the copy a moment later, and a move would be refused until then.
        procedures::failure_from([&] {
            pair_.await(std::chrono::seconds(8), [&] {
                for (GroupStatus const& each : pair_.nodes[0]->status().groups)
                    if (each.name == running_.name) return each.note;
                return std::string();
            });
        });
        return node + " has a current copy.";
    }

    DataOptions const& requested_;
    DaemonPair pair_;
    Status status_;
    CheckedFile active_;
    GroupStatus running_;
    std::string path_, name_, mount_options_;
    procedures::DataSize size_;
    std::string storage_;  // The attribute's value.
    std::string mount_;    // Of the filesystem. It is empty for a copy.
    bool is_mirrored_ = false;
    std::optional<VolumePlan> volume_;  // Only if it is new.
    procedures::DataPlace place_;
    std::string mapping_obstacle_;
    editing::Edit edit_;
    std::set<std::string> users_;
    procedures::Texts notes_;
};

int add_data(Options const& options, DataOptions const& requested) {
    if (!requested.path.starts_with('/'))
        throw Stop{exit_usage,
                   fmt::format("{}: expected an absolute path, as in 'add data /var/lib/mosquitto'", quoted(requested.path))};
    if (auto const wrong = check_name(requested.name); wrong && !requested.name.empty())
        throw Stop{exit_usage, "--name: " + wrong->message};
    if (auto const size = parse_size(requested.size); !size && !requested.size.empty())
        throw Stop{exit_usage, "--size: " + size.error()};
    return DataAdoption(options, requested).run();
}

}  // namespace

void add_data_addition(Syntax const& add, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<DataOptions>();
    Syntax const verb = add.add_subcommand("data", "Let a directory with its contents follow a group");
    verb.add_option("PATH", requested->path, "The directory, such as /var/lib/mosquitto").required();
    verb.add_option("--group", requested->group, "The group of the service that uses the directory").type_name("NAME");
    verb.add_option("--storage", requested->storage,
                    "mirror, copy, or a filesystem of the group (default: the group's filesystem, or else a mirror)")
        .type_name("STORAGE");
    verb.add_option("--size", requested->size, "The size of a new mirror, such as 20G (default: it depends on the data)")
        .type_name("SIZE");
    verb.add_option("--max-loss", requested->max_loss,
                    "How far a copy may fall behind before it is marked as outdated (default: 30s)")
        .type_name("DURATION");
    verb.add_option("--name", requested->name, "The name of the new resource").type_name("NAME");
    verb.add_flag("--yes", requested->yes,
                  "Do not ask for confirmation. There is never a prompt if standard input is not a terminal");
    auto const dry_run = verb.add_flag("--dry-run", requested->dry_run, "Show the changes without making them");
    verb.add_option("--revision", requested->revision, "Make the change only if revision N is still active")
        .type_name("N")
        .excludes(dry_run);
    verb.callback([&options, &chosen, requested] { chosen = [&options, requested] { return add_data(options, *requested); }; });
}

}  // namespace clusterd::tool
