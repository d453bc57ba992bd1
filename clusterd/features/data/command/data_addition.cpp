// `clusterctl add data`: chooses the storage, checks both nodes, and adopts the directory.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/added_disk_adoption.hpp"
#include "clusterd/features/data/command/copy_effort.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/command/data_planning.hpp"
#include "clusterd/features/data/command/surrounding_rights.hpp"
#include "clusterd/features/data/model/data_steps.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "config/builder/problems.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/sizes.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

class DataAdoption : DataPlanning {
public:
    using DataPlanning::DataPlanning;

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
    procedures::Texts match_standby(procedures::AccessStep step) const {
        return match_parents(pair_, standby().name, {step, {{.path = path_, .is_data = true}}});
    }

    void choose_group() {
        std::vector<std::string> names;
        for (GroupSpec const& each : active_.spec.groups)
            if (names.size() < 12) names.push_back(each.name);
        std::string name = requested_.group.empty() && names.size() == 1 ? names.front() : requested_.group;
        if (ResourceSpec const* const known = data_at(active_.spec, plain_path(requested_.path)); known != nullptr && name.empty())
            name = find_by_name(active_.spec, known->name).group->name;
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
        if (auto const code = home.name == running_.name ? adopt_added_disks(*this, known) : std::nullopt) return *code;
        if (same_storage && home.name == running_.name) return pair_.finish(fact + ". Nothing to do.");
        if (known.traits.copied && home.name == running_.name) return leave_copies(*this);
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
            notes_.push_back(fmt::format("{} has files of its own in {}. They are kept, but not used.", standby().name, path_));
        if (!own.more().disk.empty()) notes_.push_back(own_disk_note(owner().name, path_, own.more().disk));
        if (!peers.more().disk.empty()) notes_.push_back(own_disk_note(standby().name, path_, peers.more().disk));
        std::string const earlier = !own.covered_by.empty() ? own.covered_by : peers.covered_by;
        if (!earlier.empty())
            notes_.push_back(
                fmt::format("An earlier <data> was removed without --hand-back, so {}/{} may have newer data than {}. It "
                            "is kept, but not used.",
                            earlier, data_files_folder, path_));
    }

    void write_configuration(std::string const& xml, std::string const& storage) {
        editing::Attributes attributes{{"name", name_}, {"path", path_}, {"storage", storage}};
        if (!requested_.max_loss.empty()) attributes.emplace_back("max-loss", requested_.max_loss);
        if (!mount_options_.empty()) attributes.emplace_back("options", mount_options_);
        edit_ = procedures::value_or_stop(editing::with_data(xml, running_.name, attributes), exit_refused);
        users_ = with_dependents(*find_group(checked_edit(), running_.name), name_);
        users_.erase(name_);
    }

    int adopt() {
        procedures::DataAddition const plan{
            command(), {name_, place_}, running_.name, owner().name, online_among(running_, users_), pair_.options.timeout};
        procedures::Procedure const procedure =
            data_addition_procedure(plan, {volume_ ? volume_->edit.xml : active_.xml, edit_.xml});
        if (auto const code = propose(procedure)) return *code;
        match_standby(procedures::AccessStep::adopt);
        if (volume_) run_procedure(pair_, volume_->procedure);
        run_procedure(pair_, procedure);
        mention_original(pair_, owner(), path_);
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

    std::string name_, mount_options_;
    procedures::DataPlace place_;
};

int add_data(Options const& options, DataOptions requested) {
    requested.place = take_volume_place(requested.storage);
    if (requested.place.starts_with("/dev/") && !requested.size.empty())
        throw Stop{exit_usage, "a mirror takes the whole disk. Omit --size"};
    if (!requested.path.starts_with('/'))
        throw Stop{exit_usage,
                   fmt::format("{}: expected an absolute path, as in 'add data /var/lib/mosquitto'", quoted(requested.path))};
    if (auto const wrong = check_name(requested.name); wrong && !requested.name.empty())
        throw Stop{exit_usage, "--name: " + wrong->message};
    if (auto const size = parse_size(requested.size); !size && !requested.size.empty())
        throw Stop{exit_usage, "--size: " + size.error()};
    DaemonPair pair(options, requested.yes);
    return DataAdoption(pair, requested).run();
}

}  // namespace

void add_data_addition(Syntax const& add, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<DataOptions>();
    Syntax const verb =
        add.add_subcommand("data", "Let a directory with its contents follow a group, or move copied data to other storage");
    verb.add_option("PATH", requested->path, "The directory, such as /var/lib/mosquitto").required();
    verb.add_option("--group", requested->group, "The group of the service that uses the directory").type_name("NAME");
    verb.add_option("--storage", requested->storage,
                    "mirror, copy, or a filesystem of the group (default: the group's filesystem, or else a mirror). mirror:PLACE "
                    "names a directory, a volume group or an empty disk")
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
