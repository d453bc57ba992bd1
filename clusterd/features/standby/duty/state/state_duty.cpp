#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/background_pause.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/features/standby/duty/state/left_out_state.hpp"
#include "clusterd/features/standby/duty/state/part_comparison.hpp"
#include "clusterd/features/standby/model/common_causes.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"
#include "clusterd/wire/application_state.hpp"
#include "config/attributes.hpp"
#include "config/profiles/layouts.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

using procedures::SeenWrite;
using procedures::StateReport;
using procedures::Texts;

constexpr Duration state_survey_delay = std::chrono::seconds(3);  // A service that has just started is still opening its files.
constexpr Duration state_survey_interval = std::chrono::hours(6), state_survey_timeout = std::chrono::minutes(5);
// Writes and restarts cause up to 10 surveys in quick succession, and then one every 10 minutes.
constexpr Duration state_survey_cost = std::chrono::minutes(10), state_survey_credit = 10 * state_survey_cost;
// Changes of the machine have a credit of their own, so that restarts do not delay them. An installation makes many in a row.
// Even without credit, a change is reported within two minutes.
constexpr Duration pause_between_changes = std::chrono::seconds(30);
constexpr Duration change_cost = std::chrono::seconds(80), change_credit = 10 * change_cost;
constexpr std::size_t most_state_findings = 10;
constexpr char added_disk_prefix[] = "setting:disk:";

bool is_watched_type(ResourceSpec const& resource) {
    return resource.type == "service" || resource.type == "process" || resource.type == "container" ||
           resource.type == "file-share" || resource.type == "print-queue";
}

class StateDuty final : public Duty {
public:
    StateDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        if (!context_.is_system_service) return;
        Texts groups = groups_on(context_.self);
        Texts const were_away = std::exchange(away_, groups_on(other(context_.self)));
        bool const is_reconfigured = std::exchange(configuration_, context_.node.config()->hash) != context_.node.config()->hash;
        if (groups == groups_ && !is_reconfigured) {
            if (away_ == were_away) return;
            if (groups_.empty()) task_.run_within(state_survey_delay);
            return publish();
        }
        groups_ = std::move(groups);
        std::erase_if(states_, [this](auto const& state) {
            bool const stays = state.name.starts_with('/') || state.name.starts_with(added_disk_prefix);
            return std::ranges::count(groups_, state.group) == 0 && (state.is_part || !stays);
        });
        left_out_.await_survey();
        parts_.expect({}, {});
        changes_.expect({}, 0);
        publish();
        end_survey();
        watch_job_.reset();
        order_ = first_order();
        task_.run_within(is_reconfigured && !states_.empty() ? Duration{0} : state_survey_delay);
    }

    void see(Event const& event) override {
        auto const* const change = std::get_if<event::ResourceChanged>(&event);
        if (change == nullptr || change->state != ResourceState::online || groups_.empty()) return;
        survey_soon();
        // A service that has started may have new mounts.
        watch_timer_ = context_.loop.at(now() + std::chrono::milliseconds(300), [this] { watch(); });
    }

    // A survey reads directories, which would keep a filesystem busy.
    void before(Effect const& effect) override {
        auto const* const action = std::get_if<effect::ResourceAction>(&effect);
        if (!survey_job_ || action == nullptr || action->kind != ActionKind::stop) return;
        end_survey();
        task_.run_within(state_survey_delay);
    }

    void peer_connected() override {
        left_out_.peer_connected();
        parts_.ask();
    }

    void from_peer(std::string_view payload) override {
        if (!left_out_.take_from_peer(payload)) parts_.ask();
    }

    void complete(Status& status) const override {
        for (GroupStatus& group : status.groups) {
            Texts names = left_out_.of(group.name);
            GroupSpec const* const spec = names.empty() ? nullptr : find_group(context_.node.spec(), group.name);
            if (spec != nullptr && std::ranges::any_of(spec->resources, is_watched_type)) group.left_out = std::move(names);
        }
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "survey" ? std::optional(api::Access::all) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "describe") return parts_.answer(request.body, reply);
        if (request.verb != "survey") return Duty::answer(request, reply);
        task_.run_within(Duration{0});
        reply(std::string("{}"));
    }

private:
    Instant now() const { return context_.loop.now().mono; }

    Texts groups_on(NodeIndex node) const {
        Texts groups;
        DecisionPtr const decision = context_.node.decision();
        if (!decision) return groups;
        for (GroupSpec const& group : context_.node.spec().groups) {
            auto const placed = decision->groups.find(group.name);
            if (placed != decision->groups.end() && placed->second.owner == node && placed->second.wanted_online &&
                group.possible[at(other(node))] && std::ranges::any_of(group.resources, is_watched_type))
                groups.push_back(group.name);
        }
        return groups;
    }

    // It serves until a survey has found the rest.
    procedures::WatchOrder first_order() const {
        procedures::WatchOrder order;
        for (GroupSpec const& group : context_.node.spec().groups) {
            procedures::WatchedGroup watched{.name = group.name};
            for (ResourceSpec const& each : group.resources) {
                Attributes const given(each.attributes);
                if (!given.text("mount").empty()) order.mounts.push_back(given.text("mount"));
                if (each.type == "service" && given.text("runs") != "both") watched.units.push_back(given.text("unit"));
            }
            if (std::ranges::count(groups_, group.name) > 0) order.groups.push_back(std::move(watched));
        }
        return order;
    }

    void end_survey() {
        task_.finish();
        survey_job_.reset();
    }

    void survey_soon() { task_.run_within(std::max(state_survey_delay, paid_until_ - state_survey_credit - now())); }

    void survey_after_change() {
        if ((groups_.empty() && states_.empty()) || std::exchange(has_seen_change_, true)) return;
        Duration const wait =
            std::max(surveyed_ + background_pause(pause_between_changes), changes_paid_until_ - change_credit) - now();
        changes_paid_until_ = std::max(changes_paid_until_, now()) + change_cost;
        task_.run_within(std::max(state_survey_delay, wait));
    }

    void survey() {
        if (!context_.node.config() || context_.node.spec().groups.empty()) return end_survey();
        surveyed_ = now();
        has_seen_change_ = false;
        changes_.expect({}, 0);
        if (!groups_.empty()) paid_until_ = std::min(std::max(paid_until_, now()), now() + state_survey_credit) + state_survey_cost;
        procedures::StateOrder const order{context_.node.config()->xml, context_.paths.state_dir, groups_, writes_};
        survey_job_ = context_.jobs.run("state", procedures::pack(order), state_survey_timeout,
                                        [this, sent = std::ssize(writes_)](Result<std::string> const& line) {
                                            if (take_report(line)) writes_.erase(writes_.begin(), writes_.begin() + sent);
                                            end_survey();
                                        });
    }

    bool take_report(Result<std::string> const& line) try {
        auto report = procedures::unpack<StateReport>(procedures::value_or_stop(line));
        if (!report.error.empty()) throw procedures::Stop{.message = report.error};
        states_ = std::move(report.states);
        left_out_.take_survey(groups_, report.left_out);
        failures_ = 0;
        parts_.expect(std::move(report.parts), std::move(report.question));
        changes_.expect(std::move(report.watched), report.stamp);
        publish();
        order_ = std::move(report.watch);
        watch();
        return true;
    } catch (procedures::Stop const& stop) {
        ++failures_;
        failure_ = stop.message;
        publish();
        task_.run_within(std::chrono::minutes(std::min(failures_, 10)));
        return false;
    }

    void watch() {
        if (order_.groups.empty()) return watch_job_.reset();
        auto const ended = [this](std::string const&) {
            survey_soon();
            watch_job_.reset();
        };
        if (!watch_job_) watch_job_ = context_.jobs.start("writes", {[this](std::string const& line) { take_write(line); }, ended});
        watch_job_->send(procedures::pack(order_));
    }

    void take_write(std::string const& line) try {
        if (auto write = procedures::unpack<SeenWrite>(line); !write.path.empty()) {
            writes_.push_back(std::move(write));
            task_.run_within(std::chrono::minutes(1));
        }
        survey_soon();
    } catch (procedures::Stop const&) {
        survey_soon();
    }

    static Advice acknowledgement_of(procedures::UnprotectedState const& state) {
        return ctl_step(join_words({"compare", "--acknowledge", "state:" + state.name}), First::intended);
    }

    static Advice command_for(procedures::UnprotectedState const& state, std::string const& node) {
        return advice_from("Run '{}' on {}", {shell_step(state.command, First::choice, node), node});
    }

    static Finding about(procedures::UnprotectedState const& state, std::string message, Advice next,
                         std::optional<NodeIndex> hinders = {}) {
        return advised({Cause::state_unprotected, std::move(message), "", state.group, state.resource, hinders}, std::move(next));
    }

    static Finding describe_setting(procedures::UnprotectedState const& state, std::string const& node) {
        Finding finding = about(state, fmt::format("The group {} lacks a setting: {}.", state.group, state.reason),
                                command_for(state, node) + ". To do without it, run: " + acknowledgement_of(state));
        if (state.is_advice) finding.cause = Cause::resource_message;
        return finding;
    }

    Finding describe(procedures::UnprotectedState const& state, std::string const& node) const {
        NodeIndex const peer = other(context_.self);
        if (state.is_part && state.is_advice) return describe_mail_of_standby(state, node);
        if (state.is_part)
            return about(
                state,
                fmt::format("On {}, the group {} would lack {}.", name_of(context_.node.spec(), peer), state.group, state.reason),
                (state.remedy.empty() ? command_for(state, node) : Advice("On that node, " + state.remedy)) +
                    ". To do without it, run: " + acknowledgement_of(state),
                peer);
        if (state.name.starts_with("setting:apart:"))
            return about(state, fmt::format("In the group {}, {}.", state.group, state.reason),
                         "A common directory needs a hand-back first. To accept the risk, run: " + acknowledgement_of(state));
        if (state.name.starts_with("setting:answers:"))
            return about(
                state,
                fmt::format("The group {} is not completely protected, because its answers differed in the test moves.",
                            state.group),
                advice_from("Remove the cause, and check the application after '{}'. Then run '{}' on {}.",
                            {ctl_step("move " + state.group, First::choice), shell_step(state.command, First::choice, node), node}),
                peer);
        if (state.name.starts_with("setting:")) return describe_setting(state, node);
        Finding finding = about(state,
                                fmt::format("The group {} has state in {} on {}, which would not follow it: {}.", state.group,
                                            state.name, node, state.reason),
                                (state.command.empty() ? Advice(state.remedy) : command_for(state, node)) +
                                    ". If the state does not matter, run: " + acknowledgement_of(state),
                                peer);
        finding.definite = is_upgraded_database(state) || state.is_definite;
        return finding;
    }

    Finding describe_mail_of_standby(procedures::UnprotectedState const& state, std::string const& node) const {
        Finding finding = about(state,
                                fmt::format("{} cannot send its own mail, such as cron's, because the queue is with the group {}.",
                                            name_of(context_.node.spec(), other(context_.self)), state.group),
                                command_for(state, node) + ". To do without it, run: " + acknowledgement_of(state));
        finding.cause = Cause::resource_message;
        return finding;
    }

    Finding describe_together(StatesOfOneStep const& states, std::string const& node) const {
        NodeIndex const peer = other(context_.self);
        Finding finding =
            about(states.front(), sentences_about(states, node, name_of(context_.node.spec(), peer)),
                  command_for(states.front(), node) + ". Its plan lists them all, and '--without NAME' leaves one out.", peer);
        finding.definite = std::ranges::any_of(states, [&](auto const& each) { return describe(each, node).definite; });
        return finding;
    }

    Finding describe_disk(procedures::UnprotectedState const& state, std::string const& node) const {
        bool const is_here = std::ranges::count(groups_, state.group) > 0;
        return about(state, fmt::format("The group {} has data outside its storage: on {}, {}.", state.group, node, state.reason),
                     command_for(state, node) + ". If those files do not matter, run: " + acknowledgement_of(state),
                     is_here ? other(context_.self) : context_.self);
    }

    Finding describe_unfinished(procedures::UnprotectedState const& state, std::string const& node) const {
        return advised({.cause = Cause::state_unprotected,
                        .message = fmt::format(
                            "The group {} is unfinished, because 'protect' has failed. {} is not in it, and runs only on {}.",
                            state.group, state.reason, node),
                        .group = state.group,
                        .hinders = other(context_.self),
                        .definite = true},
                       advice_from("Remove the cause, and run on {}: {}. To keep the group as it is, run: {}",
                                   {node, shell_step(state.command, First::cause_removed, node), acknowledgement_of(state)}));
    }

    // A move would start the old version on its old data.
    bool is_upgraded_database(procedures::UnprotectedState const& state) const {
        auto const added = layouts::DebianCluster::of_unit(state.name);
        GroupSpec const* const group = find_group(context_.node.spec(), state.group);
        return added && group != nullptr && std::ranges::any_of(group->resources, [&added](ResourceSpec const& each) {
                   auto const old = layouts::DebianCluster::of_unit(Attributes(each.attributes).text("unit"));
                   return old && old->name == added->name;
               });
    }

    Finding describe_left(procedures::UnprotectedState const& state, std::string const& node) const {
        return about(state,
                     fmt::format("The group {} runs on {} without its state in {}, which has stayed on {}.", state.group,
                                 name_of(context_.node.spec(), other(context_.self)), state.name, node),
                     advice_from("To keep it, run '{}' before you protect it. If it does not matter, run: {}",
                                 {ctl_step("move " + state.group + " " + node, First::choice), acknowledgement_of(state)}));
    }

    void publish() {
        std::string const& node = name_of(context_.node.spec(), context_.self);
        std::vector<Finding> findings;
        std::vector<procedures::UnprotectedState> present;
        for (procedures::UnprotectedState const& state : states_) {
            // Left state has no reason until its group has returned and is surveyed again.
            if (state.name.starts_with("setting:unfinished:"))
                findings.push_back(describe_unfinished(state, node));
            else if (state.name.starts_with(added_disk_prefix))
                findings.push_back(describe_disk(state, node));
            else if (std::ranges::count(away_, state.group) > 0)
                findings.push_back(describe_left(state, node));
            else if (std::ranges::count(groups_, state.group) > 0 && !state.reason.empty())
                present.push_back(state);
        }
        std::ranges::copy_if(parts_.missing(), std::back_inserter(present), [this](auto const& part) {
            return std::ranges::count(states_, part.name, &procedures::UnprotectedState::name) == 0;
        });
        for (StatesOfOneStep const& states : by_next_step(present)) {
            findings.push_back(states.size() == 1 ? describe(states.front(), node) : describe_together(states, node));
        }
        findings.resize(std::min(findings.size(), most_state_findings));
        if (failures_ >= 3 && !groups_.empty())
            findings.push_back(
                {.message =
                     fmt::format("The services on {} cannot be examined for state that would not follow them: {}.", node, failure_),
                 .next = "Fix that cause. clusterd tries again by itself."});
        if (std::string const& peer = name_of(context_.node.spec(), other(context_.self)); !parts_.obstacle().empty())
            findings.push_back(
                {.message = fmt::format("It is not known whether {} has all that the applications on {} use: {}.", peer, node,
                                        parts_.obstacle()),
                 .next = fmt::format("Upgrade clusterd on {} if it is older, or else check its package manager.", peer)});
        post_.report(std::move(findings));
    }

    DutyContext const context_;
    DutyPost& post_;
    Hash configuration_{};
    Texts groups_, away_;            // Those of this node, and those of the peer.
    std::vector<SeenWrite> writes_;  // No survey has stored them yet.
    std::vector<procedures::UnprotectedState> states_;
    procedures::WatchOrder order_;
    int failures_ = 0;
    std::string failure_;
    Instant paid_until_ = long_ago, changes_paid_until_ = long_ago, surveyed_ = long_ago;
    bool has_seen_change_ = false;  // Since the last survey began.
    LeftOutState left_out_{post_};
    PartComparison parts_{context_, post_, [this] { publish(); }};
    MachineChanges::Subscription changes_{context_.standby.changes(), {}, [this] { survey_after_change(); }};
    std::unique_ptr<Job> survey_job_, watch_job_;
    Loop::HandlePtr watch_timer_;
    ScheduledTask task_{context_.scheduler, {.interval = state_survey_interval, .is_heavy = true}, [this] { survey(); }};
};

}  // namespace

std::unique_ptr<Duty> make_state_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<StateDuty>(context, post);
}

}  // namespace clusterd
