#include "clusterd/core/model/names.hpp"
#include "clusterd/features/protect/machine/containers/containers.hpp"
#include "clusterd/features/protect/machine/found_paths.hpp"
#include "clusterd/features/protect/machine/jobs.hpp"
#include "clusterd/features/protect/machine/observation.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/seen_writes.hpp"
#include "clusterd/features/protect/machine/separations.hpp"
#include "clusterd/features/protect/machine/state.hpp"
#include "clusterd/features/standby/job/jobs.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "config/attributes.hpp"
#include "config/edit/dependencies.hpp"
#include "config/edit/sync_mounts.hpp"
#include "config/file_sets.hpp"
#include "config/parse.hpp"
#include "config/text/words.hpp"

#include <sys/resource.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd {
namespace {

using namespace applications;
using procedures::SeenWrite;
using procedures::StateReport;

class GroupStateSurvey {
public:
    GroupStateSurvey(ParseResult const& configuration, Spec const& spec, GroupSpec const& group) : spec_(spec), group_(group) {
        for (ExpectedDifference const& each : configuration.telling.expected)
            if (each.in.starts_with("state:")) requested_.without.push_back(each.in.substr(6));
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
        if (main_ == nullptr) return;
        for (SeenWrite const& write : writes)
            if (write.group == group_.name) requested_.written.push_back(write.path);
        Facts const facts = observe_state(inventory, units_, requested_, spec_);
        procedures::WatchedGroup watched{
            .name = group_.name, .users = {facts.users.begin(), facts.users.end()}, .settled = requested_.without};
        for (LeftBehind const& each : state_among(facts, spec_, group_.name)) {
            if (!lies_in(each.name, requested_.without))
                report.states.push_back({group_.name, main_->name, each.name, each.reason, command_for(each.name, facts)});
            watched.settled.push_back(each.name);
        }
        for (std::string const& path : facts.named_after_host)
            if (!lies_in(path, requested_.without))
                report.states.push_back({group_.name, main_->name, path,
                                         "it has this node's name, so the service may start empty on the other node", ""});
        add_settings_to(report, facts);
        add_jobs_to(report, facts);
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
    void add_risks_to(StateReport& report, std::vector<SeenWrite> const& risks) const {
        Texts settled = places_that_follow(spec_);
        settled.insert(settled.end(), requested_.without.begin(), requested_.without.end());
        for (procedures::UnprotectedState const& each : report.states) settled.push_back(each.name);
        for (auto const& [group, name] : risks) {
            bool const remains = name.starts_with('/') ? ::access(name.c_str(), F_OK) == 0 : group_of_unit(spec_, name) != &group_;
            if (group == group_.name && main_ != nullptr && is_protectable() && remains && !lies_in(name, settled))
                report.states.push_back({group, main_->name, name, "its plan has listed that as at risk", command_for("", {})});
        }
    }

private:
    static bool lies_in(std::string const& name, Texts const& places) {
        return std::ranges::any_of(places, [&name](std::string const& place) { return lies_within(name, place); });
    }

    void add_volumes_to(StateReport& report) {
        auto const container = std::ranges::find(group_.resources, "container", &ResourceSpec::type);
        ResourceSpec const* const named = container != group_.resources.end() ? &*container : main_;
        if (named == nullptr) return;
        std::string const command = join_words({"clusterctl", "protect", Attributes(named->attributes).text("unit", group_.name)});
        for (LeftBehind const& each : volumes_left_behind(units_, spec_, group_.name)) {
            if (lies_in(each.name, requested_.without)) continue;
            report.states.push_back({group_.name, named->name, each.name, each.reason, command});
            requested_.without.push_back(each.name);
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
    ProtectOptions requested_;
};

StateReport survey_state(procedures::StateOrder const& order) try {
    ParseResult const parsed = parse_config(order.xml, "the active configuration", Standing::counts);
    if (!parsed.spec) return {.error = "cluster-agent cannot read the active configuration"};
    auto const writes = add_seen_writes(order.state_directory, order.writes);
    MachineInventory const inventory = look_at_machine(1);
    StateReport report{.watch = {.mounts = places_that_follow(*parsed.spec)}};
    for (std::string const& name : order.groups) {
        GroupSpec const* const group = find_group(*parsed.spec, name);
        if (group == nullptr) continue;
        GroupStateSurvey survey(parsed, *parsed.spec, *group);
        survey.add_to(report, inventory, writes);
        survey.add_risks_to(report, planned_risks(order.state_directory));
    }
    return report;
} catch (procedures::Stop const& stop) {
    return {.error = stop.message};
}

}  // namespace

void run_state_job(JobChannel& channel) {
    ::setpriority(PRIO_PROCESS, 0, 10);
    channel.send(procedures::pack(survey_state(procedures::unpack<procedures::StateOrder>(channel.receive()))));
}

}  // namespace clusterd
