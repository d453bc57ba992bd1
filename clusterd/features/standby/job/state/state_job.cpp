#include "clusterd/core/model/names.hpp"
#include "clusterd/features/protect/machine/containers/containers.hpp"
#include "clusterd/features/protect/machine/found_paths.hpp"
#include "clusterd/features/protect/machine/group_software.hpp"
#include "clusterd/features/protect/machine/host_names.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/observation.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/seen_writes.hpp"
#include "clusterd/features/protect/machine/separations.hpp"
#include "clusterd/features/protect/machine/state.hpp"
#include "clusterd/features/protect/machine/trust_stores.hpp"
#include "clusterd/features/protect/machine/ways.hpp"
#include "clusterd/features/standby/job/jobs.hpp"
#include "clusterd/features/standby/job/state/expected_parts.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "config/attributes.hpp"
#include "config/edit/dependencies.hpp"
#include "config/edit/sync_mounts.hpp"
#include "config/file_sets.hpp"
#include "config/parse.hpp"
#include "config/profiles/database_type.hpp"
#include "config/resource_types/data.hpp"
#include "config/text/words.hpp"
#include "resources/data/added_disks.hpp"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd {
namespace {

using namespace applications;
using procedures::SeenWrite;
using procedures::StateReport;

constexpr std::size_t most_expected_parts = 2000, most_watched_settings = 1000;

class GroupStateSurvey {
public:
    GroupStateSurvey(ParseResult const& configuration, Spec const& spec, GroupSpec const& group) : spec_(spec), group_(group) {
        for (ExpectedDifference const& each : configuration.telling.expected)
            if (each.in.starts_with("state:") && holds_for_group(each.values, group.name))
                requested_.without.push_back(each.in.substr(6));
            else if (each.in.find(":/") != std::string::npos && !each.in.starts_with("state:"))
                acknowledged_.push_back(each.in.substr(each.in.find(":/") + 1));
        left_out_ = requested_.without;
        // Each node has its own state of a resource that runs on both.
        for (ResourceSpec const& each : group.resources) {
            Attributes const given(each.attributes);
            if (given.text("runs") == "both" || (each.type != "service" && each.type != "process")) continue;
            Texts const behind =
                each.type == "service" ? services_behind({given.text("unit")}) : Texts{machine::process_unit(each.name)};
            units_.insert(units_.end(), behind.begin(), behind.end());
            if (!behind.empty() && (main_ == nullptr || (given.text("unit").ends_with(".service") && !is_protectable())))
                main_ = &each;
        }
        requested_.unreplicated = {units_.begin(), units_.end()};
        requested_.group = group.name;
        for (ResourceSpec const& each : group.resources)
            if (each.type == "file-share") requested_.shared.push_back(each.attributes.at("path"));
    }

    void add_to(StateReport& report, MachineInventory const& inventory, std::vector<SeenWrite> const& writes) {
        add_volumes_to(report);
        add_servers_to(report);
        if (main_ == nullptr) return add_database_packages_to(report, inventory);
        for (SeenWrite const& write : writes)
            if (write.group == group_.name) requested_.written.push_back(write.path);
        Facts const facts = observe_state(inventory, units_, requested_, spec_);
        procedures::WatchedGroup watched{
            .name = group_.name, .users = {facts.users.begin(), facts.users.end()}, .settled = requested_.without};
        for (LeftBehind const& each : state_among(facts, spec_, group_.name)) {
            add_state_to(report, each, facts);
            watched.settled.push_back(each.name);
        }
        for (std::string const& path : facts.named_after_host)
            if (!lies_in(path, requested_.without))
                report.states.push_back({.group = group_.name,
                                         .resource = main_->name,
                                         .name = path,
                                         .reason = "it has this node's name, so the service may start empty on the other node",
                                         .remedy = host_name_remedy,
                                         .is_definite = is_only_one_of_its_kind(path)});
        add_settings_to(report, facts);
        add_jobs_to(report, facts);
        add_parts_to(report, facts);
        if (is_protectable())
            std::ranges::move(expected_services(facts, requested_, spec_, model_of_parts(facts)), std::back_inserter(report.parts));
        for (std::string const& file : requested_.written) watched.settled.push_back(root_of_path(file));
        for (UnitFacts const& unit : facts.units) watched.units.push_back(unit.name);
        for (GroupSpec const& group : spec_.groups)
            for (FilesSpec const& files : group.files) watched.settled.push_back(files.path);
        for (auto const& [path, found] : facts.paths) {
            if (found.is_local || found.is_remote) watched.settled.push_back(path);
            if ((found.is_home || treatment_of(path, found) == Treatment::data) && !lies_in(path, watched.settled))
                watched.candidates.push_back(path);
        }
        if (facts.is_stateless) {
            watched.users.clear();
            watched.candidates.clear();
        }
        report.watch.groups.push_back(std::move(watched));
    }

    // An idle application may show no sign of these.
    void add_risks_to(StateReport& report, std::vector<SeenWrite> const& risks) {
        Texts settled = places_that_follow(spec_);
        settled.insert(settled.end(), requested_.without.begin(), requested_.without.end());
        for (procedures::UnprotectedState const& each : report.states) settled.push_back(each.name);
        for (auto const& [group, name] : risks) {
            bool const remains = name.starts_with('/') ? ::access(name.c_str(), F_OK) == 0 : group_of_unit(spec_, name) != &group_;
            if (name.starts_with(unfinished_prefix)) continue;
            if (group != group_.name || main_ == nullptr || !is_protectable() || !remains || lies_in(name, settled)) continue;
            report.states.push_back({group, main_->name, name, "its plan has listed that as at risk", command_for("", {})});
            if (name.starts_with('/') && ::access((name + "/").c_str(), F_OK) == 0) stored.push_back({group, name});
        }
    }

    // The application still runs on this node, wherever the group is.
    void add_unfinished_to(StateReport& report, std::string const& risk) const {
        std::string const name = risk.substr(0, risk.find(' ')), unit = name.substr(unfinished_prefix.size());
        bool const is_replicated = std::ranges::count(group_.resources, database_type_of(unit), &ResourceSpec::type) > 0;
        bool const has_arrived = is_replicated || group_of_unit(spec_, unit) != nullptr ||
                                 std::ranges::any_of(group_.resources, [&unit](ResourceSpec const& each) {
                                     return Attributes(each.attributes).text("container") == unit;
                                 });
        if (!has_arrived && name != risk && !lies_in(name, left_out_))
            report.states.push_back({group_.name, "", name, unit, risk.substr(name.size() + 1)});
    }

    // The group runs elsewhere, and may show no sign there of what it lacks.
    void add_left_state_to(StateReport& report, std::vector<SeenWrite> const& left) const {
        Texts settled = places_that_follow(spec_);
        settled.insert(settled.end(), requested_.without.begin(), requested_.without.end());
        for (GroupSpec const& group : spec_.groups)
            for (FilesSpec const& files : group.files) settled.push_back(files.path);
        for (auto const& [group, name] : left) {
            if (group != group_.name || lies_in(name, settled)) continue;
            if (name.starts_with('/') ? ::access(name.c_str(), F_OK) != 0 : group_of_unit(spec_, name) != nullptr) continue;
            report.states.push_back({group, main_ == nullptr ? "" : main_->name, name});
            if (name.starts_with('/')) report.watched.push_back(name);
        }
    }

    std::vector<SeenWrite> stored;  // The data that a move would leave on this node.

private:
    static bool lies_in(std::string const& name, Texts const& places) {
        return std::ranges::any_of(places, [&name](std::string const& place) { return lies_within(name, place); });
    }

    void add_state_to(StateReport& report, LeftBehind const& state, Facts const& facts) {
        if (!lies_in(state.name, requested_.without))
            report.states.push_back({group_.name, main_->name, state.name, state.reason, command_for(state.name, facts)});
        // As in the plan, a doubt that the administrator has dismissed is no loss.
        if (!state.name.starts_with('/') || treatment_of(state.name, facts.paths.at(state.name)) == Treatment::data)
            add_if_left_out(report, state.name);
        stored.push_back({group_.name, state.name});
    }

    void add_if_left_out(StateReport& report, std::string const& name) const {
        auto const is_known = [&](SeenWrite const& each) { return each.group == group_.name && each.path == name; };
        if (lies_in(name, left_out_) && std::ranges::none_of(report.left_out, is_known))
            report.left_out.push_back({group_.name, name});
    }

    void add_volumes_to(StateReport& report) {
        auto const container = std::ranges::find(group_.resources, "container", &ResourceSpec::type);
        ResourceSpec const* const named = container != group_.resources.end() ? &*container : main_;
        if (named == nullptr) return;
        std::string const command = join_words({"clusterctl", "protect", Attributes(named->attributes).text("unit", group_.name)});
        for (LeftBehind const& each : volumes_left_behind(units_, spec_, group_.name)) {
            add_if_left_out(report, each.name);
            if (lies_in(each.name, requested_.without)) continue;
            report.states.push_back({group_.name, named->name, each.name, each.reason, command});
            requested_.without.push_back(each.name);
            stored.push_back({group_.name, each.name});
        }
    }

    void add_settings_to(StateReport& report, Facts const& facts) const {
        for (LeftBehind const& each : separations_among(facts, places_that_follow(spec_)))
            if (!lies_in(each.name, requested_.without))
                report.states.push_back({group_.name, main_->name, each.name, each.reason, ""});
        for (ServerSetting const& each : facts.settings)
            if (!lies_in(each.name, requested_.without))
                report.states.push_back(
                    {group_.name, main_->name, each.name, each.text, command_for("", facts), !each.is_required});
        if (Texts const names = editing::unsynced_filesystems(group_, paths_to_sync(facts, requested_)); !names.empty())
            report.states.push_back({group_.name, main_->name, sync_setting,
                                     "Mount " + listed(names) + " with the option sync, so that a failover loses no saved file",
                                     command_for("", facts), true});
    }

    // A job that was added later would find no data after a move, and would not run where the data is.
    void add_jobs_to(StateReport& report, Facts const& facts) const {
        JobMarks marks;
        marks.omits_backups = true;
        for (ResourceSpec const& each : group_.resources)
            if (each.type == "data") marks.paths.insert(each.attributes.at("path"));
        NamedPaths named;
        for (JobFacts const& job : marks.paths.empty() ? std::vector<JobFacts>() : find_jobs(marks, named)) {
            std::string text = machine::text_of_file(job.name);
            for (std::string const& file : job.files) text += machine::text_of_file(file);
            bool const has_guard = text.find("is-owner") != std::string::npos || text.find("cron-shell") != std::string::npos;
            bool const is_known = std::ranges::count(report.states, job.name, &procedures::UnprotectedState::name) > 0;
            if (has_guard || is_known || !job.package.empty() || group_of_unit(spec_, job.name) != nullptr ||
                lies_in(job.name, requested_.without))
                continue;
            report.states.push_back({group_.name, main_->name, job.name,
                                     "it is a job that uses the group's data, but runs only on this node", command_for("", facts)});
        }
    }

    procedures::UnprotectedState model_of_parts(Facts const& facts) const {
        return {group_.name, main_->name, "", "", command_for("", facts), false, true};
    }

    void add_database_packages_to(StateReport& report, MachineInventory const& inventory) const {
        auto const database =
            std::ranges::find_if(group_.resources, [](ResourceSpec const& each) { return each.traits.replicated; });
        if (database == group_.resources.end()) return;
        Facts const facts{.packages = packages_of_group(inventory, spec_, group_)};
        std::ranges::move(
            expected_parts(facts, requested_, spec_,
                           {.group = group_.name, .resource = database->name, .is_part = true, .remedy = "install it"}),
            std::back_inserter(report.parts));
    }

    // `compare` and the trials are enough for a group without state.
    void add_parts_to(StateReport& report, Facts const& facts) const {
        auto const has_state = [](ResourceSpec const& each) { return each.type == "data" || each.traits.replicated; };
        if (!is_protectable() || std::ranges::none_of(group_.resources, has_state)) return;
        procedures::UnprotectedState const model = model_of_parts(facts);
        for (UnitFacts const& unit : facts.units) {
            if (unit.reason.empty()) continue;
            report.states.push_back(model);
            report.states.back().name = unit.name;
            report.states.back().reason = fmt::format("{} ({})", unit.name, unit.reason);
        }
        for (procedures::ExpectedPart& part : expected_parts(facts, requested_, spec_, model))
            if (!lies_in(part.name, acknowledged_) && report.parts.size() < most_expected_parts)
                report.parts.push_back(std::move(part));
        for (std::string const& file : facts.settings_files)
            report.watched.insert(report.watched.end(), {file, file.substr(0, file.rfind('/'))});
        for (auto const& [path, named] : facts.named)
            if (zone_of(path) == Zone::settings) report.watched.push_back(path);
    }

    // A server that runs on both nodes is two servers.
    void add_servers_to(StateReport& report) {
        for (ResourceSpec const& each : group_.resources) {
            Texts const units = editing::server_units_of(each);
            auto const is_settled = [this](std::string const& unit) {
                return group_of_unit(spec_, unit) != nullptr || lies_in(unit, requested_.without);
            };
            if (units.empty() || std::ranges::any_of(units, is_settled)) continue;
            char const* const state = each.type == "print-queue" ? "waiting jobs and queue settings"
                                      : Attributes(each.attributes).text("protocol") == "smb"
                                          ? "passwords, share permissions, SID and domain membership"
                                          : "records of clients and their locks";
            report.states.push_back({group_.name, each.name, units.front(), std::string("each node's server has its own ") + state,
                                     "clusterctl protect " + stem_of_unit(units.front())});
            requested_.without.push_back(units.front());
        }
    }

    bool is_protectable() const { return Attributes(main_->attributes).text("unit").ends_with(".service"); }

    std::string command_for(std::string const& name, Facts const& facts) const {
        bool const is_path = name.starts_with('/');
        if (!is_protectable())
            return join_words({"clusterctl", "add", is_path ? "data" : "database", name, "--group", group_.name});
        std::string const unit = Attributes(main_->attributes).text("unit");
        Texts words{"clusterctl", "protect", unit.substr(0, unit.rfind('.'))};
        if (is_path && zone_of(name) != Zone::cache && treatment_of(name, facts.paths.at(name)) < Treatment::files)
            words.insert(words.end(), {"--with", name});
        return join_words(words);
    }

    Spec const& spec_;
    GroupSpec const& group_;
    ResourceSpec const* main_ = nullptr;  // The findings name it.
    Texts units_;
    Texts acknowledged_;  // These files may differ between the nodes.
    Texts left_out_;      // The administrator's choices. The survey adds what it has reported to `requested_.without`.
    ProtectOptions requested_;
};

// The disk matters on either node: the standby would mount it at its next boot.
void add_disks_to(StateReport& report, Spec const& spec, std::vector<ExpectedDifference> const& acknowledged) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& each : group.resources) {
            if (!is_data(each)) continue;
            std::string const path = data_path_of(each);
            for (procedures::AddedDisk const& disk : disks_added_to(path)) {
                std::string const name = "setting:disk:" + disk.point;
                bool const is_managed = disk.point != path && std::ranges::count(report.watch.mounts, disk.point) > 0;
                if (is_managed || std::ranges::count(acknowledged, "state:" + name, &ExpectedDifference::in) > 0) continue;
                std::string const reason =
                    disk.is_seen ? fmt::format("{} is mounted on {}, so the files there do not follow", disk.device, disk.point)
                                 : fmt::format("/etc/fstab mounts {} on {}, but its files are not served", disk.device, disk.point);
                report.states.push_back({group.name, each.name, name, reason, join_words({"clusterctl", "add", "data", path})});
                report.watched.emplace_back("/etc/fstab");
            }
        }
}

// A package, a unit, a job or a link that is new changes one of these.
Texts places_of_novelties() {
    Texts places = directories_of_usual_links();
    std::ranges::copy(machine::cron_files(), std::back_inserter(places));
    for (char const* const pattern : {"/etc/cron.*", "/etc/systemd/system", "/etc/systemd/system/*.target.wants"})
        std::ranges::copy(machine::paths_matching(pattern), std::back_inserter(places));
    places.insert(places.end(), trust_store_paths.begin(), trust_store_paths.end());
    places.insert(places.end(), {"/etc/fstab", "/etc/postfix/main.cf", "/etc/exim4/update-exim4.conf.conf", "/etc/msmtprc",
                                 "/etc/aliases", machine::system_names().cron_tables, machine::package_manager().traits.database});
    return places;
}

// A look at a filesystem of the cluster would keep it busy.
void stamp_paths(StateReport& report, Texts const& paths) {
    for (std::string const& path : Names(paths.begin(), paths.end())) {
        auto const holds_it = [&path](std::string const& mount) { return lies_within(path, mount); };
        if (std::ranges::any_of(report.watch.mounts, holds_it) || report.watched.size() >= most_watched_settings) continue;
        report.watched.push_back(path);
        report.stamp += machine::stamp_of(path);
    }
}

void add_question_to(StateReport& report) {
    procedures::DescribeParts question;
    for (procedures::ExpectedPart const& part : report.parts) {
        question.names.push_back(part.name);
        if (part.state.starts_with(file_state) && part.state != file_state) question.hashed.push_back(part.name);
    }
    if (!report.parts.empty()) report.question = procedures::pack(question);
}

StateReport survey_state(procedures::StateOrder const& order) try {
    ParseResult const parsed = parse_config(order.xml, "the active configuration", Standing::counts);
    if (!parsed.spec) return {.error = "cluster-agent cannot read the active configuration"};
    auto const writes = add_seen_writes(order.state_directory, order.writes);
    StateReport report{.watch = {.mounts = places_that_follow(*parsed.spec)}};
    if (!order.groups.empty()) stamp_paths(report, places_of_novelties());
    Texts const stamped = std::exchange(report.watched, {});
    MachineInventory const inventory = order.groups.empty() ? MachineInventory() : look_at_machine(1);
    std::vector<SeenWrite> stored;
    for (std::string const& name : order.groups) {
        GroupSpec const* const group = find_group(*parsed.spec, name);
        if (group == nullptr) continue;
        GroupStateSurvey survey(parsed, *parsed.spec, *group);
        survey.add_to(report, inventory, writes);
        survey.add_risks_to(report, planned_risks(order.state_directory));
        std::ranges::move(survey.stored, std::back_inserter(stored));
    }
    auto const left = exchange_local_state(order.state_directory, order.groups, std::move(stored));
    for (GroupSpec const& group : parsed.spec->groups)
        if (std::ranges::count(left, group.name, &SeenWrite::group) > 0)
            GroupStateSurvey(parsed, *parsed.spec, group).add_left_state_to(report, left);
    for (auto const& [name, risk] : planned_risks(order.state_directory))
        if (GroupSpec const* const group = find_group(*parsed.spec, name); group != nullptr && risk.starts_with(unfinished_prefix))
            GroupStateSurvey(parsed, *parsed.spec, *group).add_unfinished_to(report, risk);
    add_disks_to(report, *parsed.spec, parsed.telling.expected);
    stamp_paths(report, std::exchange(report.watched, stamped));
    add_question_to(report);
    return report;
} catch (procedures::Stop const& stop) {
    return {.error = stop.message};
} catch (std::runtime_error const& error) {
    return {.error = error.what()};
}

}  // namespace

void run_state_job(JobChannel& channel) {
    ::setpriority(PRIO_PROCESS, 0, 10);
    constexpr std::string_view description = "describe ";
    std::string const line = channel.receive();
    if (line.starts_with(description))
        channel.send(
            procedures::pack(describe_parts(procedures::unpack<procedures::DescribeParts>(line.substr(description.size())))));
    else
        channel.send(procedures::pack(survey_state(procedures::unpack<procedures::StateOrder>(line))));
}

}  // namespace clusterd
