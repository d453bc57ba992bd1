#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/stored_document.hpp"
#include "clusterd/features/standby/model/suspect_packages.hpp"
#include "clusterd/features/update/duty/duties.hpp"
#include "clusterd/features/update/model/data_versions.hpp"
#include "clusterd/features/update/model/migration.hpp"
#include "clusterd/programs/worker/standby/machine_changes.hpp"

#include <algorithm>

namespace clusterd::ops {
namespace {

constexpr Duration version_survey_delay = std::chrono::seconds(3);  // A group that has just arrived is still starting.
constexpr Duration longest_survey_before_leaving = std::chrono::seconds(10);

bool has_its_data(GroupSpec const& group, GroupDecision const& placed) {
    return placed.wanted_online && std::ranges::none_of(group.resources, [&placed](ResourceSpec const& each) {
               return (each.type == "data" || each.traits.holds_shared_data() || each.traits.replicated) &&
                      placed.held_offline.contains(each.name);
           });
}

class DataVersionsDuty final : public Duty {
public:
    DataVersionsDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {
        if (auto const stored = parse_versions<DataVersions>(file_.load())) known_ = saved_ = *stored;
        Now const now = context_.loop.now();
        std::int64_t const boot_ms = now.wall_ms - to_ms(now.mono - Instant{});
        for (Tenure& each : known_.tenures)
            if (each.from_ms < boot_ms) each.to_ms = std::min(each.to_ms, boot_ms);
    }

    void follow() override {
        DecisionPtr const decision = context_.node.decision();
        if (!context_.is_system_service || !decision) return;
        if (auto const old = std::exchange(config_, context_.node.config()); old != config_) read_configuration(old != nullptr);
        int worked_on = 0;
        for (std::string const& group : groups_) {
            auto const placed = decision->groups.find(group);
            bool const is_here = !is_leaving_ && placed != decision->groups.end() && placed->second.owner == context_.self &&
                                 has_its_data(*find_group(config_->spec, group), placed->second);
            if (is_here != known_.has_data_of(group)) survey_within(is_here ? version_survey_delay : Duration{0});
            known_.follow_group(group, is_here, context_.loop.now().wall_ms);
            if (is_here && (placed->second.maintenance_until != 0 || placed->second.pinned_to)) ++worked_on;
        }
        // An upgrade has probably ended, and a reboot may follow.
        if (std::exchange(worked_on_, worked_on) > worked_on) survey_within(Duration{0});
        publish();
    }

    // The peer must hear of an upgrade that came just before a reboot, or it would advise a second migration.
    void intercept(EventOffer& offer) override {
        if (!std::holds_alternative<event::LeaveRequested>(offer.event())) return;
        bool const has_data = std::ranges::count(known_.tenures, INT64_MAX, &Tenure::to_ms) > 0;
        is_leaving_ = true;
        follow();
        if (has_data && !groups_.empty())
            task_.run_now([request = offer.withhold(longest_survey_before_leaving)] { request.release(); });
    }

    void peer_connected() override { post_.tell_peer(versions_json(DataVersions{known_.marks})); }

    void from_peer(std::string_view payload) override {
        if (auto const theirs = parse_versions<DataVersions>(payload)) known_.merge(theirs->marks);
        publish();
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "now" || verb == "accept" ? std::optional(api::Access::all) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "now" && post_.has_peer())
            return post_.ask(other(context_.self), {request.duty, "own", "{}"}, std::chrono::seconds(20),
                             [this, reply](Result<std::string> const&) { answer({"", "own"}, reply); });
        if (request.verb != "accept")
            return task_.run_now([this, reply] {
                reply(is_current_ ? Result<std::string>(versions_json(known_)) : Error{"the installed packages cannot be read"});
            });
        auto const migrated = parse_versions<DataVersions>(request.body);
        if (!migrated) return reply(migrated.failure());
        for (PackageVersion const& each : migrated->installed) known_.accept(each);
        publish();
        reply(std::string("{}"));
    }

private:
    // A new application's version is recorded at once, because a failover before that would hide a skipped migration.
    void read_configuration(bool has_changed) {
        groups_ = applications_with_state(config_->spec);
        std::string const applications = describe_applications(config_->spec, groups_);
        if (std::exchange(survey_.applications, applications) == applications) return;
        survey_.database.clear();
        survey_within(has_changed ? Duration{0} : version_survey_delay);
    }

    void survey_within(Duration delay) {
        is_current_ = false;
        task_.run_within(delay);
    }

    void survey() {
        changes_.expect({}, 0);
        is_current_ = groups_.empty();
        if (is_current_) return task_.finish();
        asked_ = known_.questions();
        VersionSurvey order = survey_;
        order.orders = asked_;
        job_ = context_.jobs.run("data-versions", versions_json(order), std::chrono::minutes(2),
                                 [this](Result<std::string> const& line) {
                                     auto const found = line ? parse_versions<VersionSurvey>(*line) : line.failure();
                                     is_current_ = found && found->applications == survey_.applications;
                                     if (is_current_) {
                                         survey_ = *found;
                                         known_.take_installed(survey_.installed);
                                         changes_.expect({survey_.database}, survey_.stamp);
                                         publish();
                                     } else {
                                         task_.run_within(std::chrono::minutes(1));
                                     }
                                     task_.finish();
                                     job_.reset();
                                 });
    }

    std::set<std::string> groups_that_failed_on_peer() const {
        std::set<std::string> names;
        if (DecisionPtr const decision = context_.node.decision())
            for (auto const& [name, placed] : decision->groups)
                if (machine::has_failed_on(placed, name_of(config_->spec, other(context_.self)))) names.insert(name);
        return names;
    }

    void publish() {
        if (!config_) return;
        auto const is_gone = [this](auto const& each) { return std::ranges::count(groups_, each.group) == 0; };
        std::erase_if(known_.marks, is_gone);
        std::erase_if(known_.tenures, is_gone);
        if (is_current_ && known_.questions() != asked_) task_.run_within(Duration{0});
        if (is_current_)
            post_.report(known_.findings(name_of(config_->spec, context_.self), post_.has_peer(),
                                         survey_.orders.value_or(std::vector<VersionOrder>()), groups_that_failed_on_peer()));
        if (known_.marks != saved_.marks) peer_connected();
        if (std::exchange(saved_, known_) != known_) file_.save();
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    std::vector<std::string> groups_;
    VersionSurvey survey_;
    std::vector<VersionOrder> asked_;
    DataVersions known_, saved_;
    bool is_current_ = false, is_leaving_ = false;
    int worked_on_ = 0;
    StoredDocument file_{context_.loop, context_.paths.state_dir + "/data-versions.json", [this] { return versions_json(known_); }};
    std::unique_ptr<Job> job_;
    ScheduledTask task_{context_.scheduler, {}, [this] { survey(); }};
    MachineChanges::Subscription changes_{context_.standby.changes(), {}, [this] { survey_within(Duration{0}); }};
};

}  // namespace

std::unique_ptr<Duty> make_data_versions_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<DataVersionsDuty>(context, post);
}

}  // namespace clusterd::ops
