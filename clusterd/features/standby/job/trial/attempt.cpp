#include "clusterd/features/standby/job/trial/attempt.hpp"

#include "agents/agent.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/standby/job/clients/trial_questions.hpp"
#include "clusterd/features/standby/job/starts/unit_settings.hpp"
#include "clusterd/features/standby/job/trial/excuses.hpp"
#include "clusterd/features/standby/job/trial/file_recorder.hpp"
#include "clusterd/features/standby/job/trial/hangs.hpp"
#include "clusterd/features/standby/job/trial/sandbox_guard.hpp"
#include "clusterd/features/standby/job/trial/sandbox_systemd.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/service/description.hpp"
#include "clusterd/platform/os/log_lines.hpp"
#include "clusterd/platform/os/service_logs.hpp"
#include "config/attributes.hpp"
#include "config/text/words.hpp"
#include "resources/commands/unit_condition.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/driver.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <thread>

namespace clusterd::trial {
namespace {

constexpr Duration least_time_alive = std::chrono::seconds(1);
constexpr Duration least_start_patience = std::chrono::seconds(20);
constexpr Duration answer_patience = std::chrono::seconds(6);
constexpr Duration check_patience = std::chrono::seconds(10);  // For known servers, and at least for all others.
constexpr Duration excused_check_patience = std::chrono::seconds(2);

// The values may be secret.
std::string remark_on_drop_ins(std::string const& unit) {
    std::string remark;
    auto const service = machine::describe_service({.unit = unit}, {.drop_ins = true});
    for (std::string const& file : service.drop_ins) {
        std::set<std::string> keys;
        for (UnitSetting const& setting : read_unit_settings({file})) keys.insert(setting.key);
        if (!keys.empty()) remark += fmt::format("; the drop-in {} sets {}", file, listed(keys));
    }
    return remark;
}

struct Surroundings {
    SandboxGuard& guard;
    std::unique_ptr<SystemdManager> systemd;
    std::vector<std::string> const& hidden;
    TrialPlan const& plan;
};

// What the candidate needs, and what does not run in the sandbox.
struct Missing {
    std::string text;
    bool has_storage = false;
};

class Attempt {
public:
    Attempt(Surroundings& around, Candidate const& candidate, Missing missing, Duration usual_start)
        : around_(around),
          candidate_(candidate),
          resource_(candidate.resource),
          unit_(Attributes(resource_.attributes).text("unit")),
          missing_(std::move(missing.text)),
          lacks_storage_(missing.has_storage),
          usual_start_(usual_start) {}

    TrialAttempt run() {
        made_.status = !missing_.empty() && candidate_.is_only_tested ? test_configuration() : start_and_check();
        if (made_.status.outcome == trial_outcome::passed) made_.reach = TrialReach::passed;
        return made_;
    }

private:
    TrialStatus status(char const* outcome, std::string message) const { return {resource_.name, outcome, std::move(message)}; }

    TrialStatus judge(std::string const& message, std::string const& excuse, char const* if_excused) const {
        if (excuse.empty()) return status(trial_outcome::failed, message + remark_on_drop_ins(unit_));
        return status(if_excused, fmt::format("the sandbox lacks {}, which may explain this: {}", excuse, message));
    }

    Symptoms symptoms(std::string const& text) const { return {text, undelivered_attempts() > undelivered_before_}; }

    // How long a start may wait without doing anything, before it counts as hanging.
    Duration patience() const { return std::max(least_start_patience, 10 * usual_start_); }

    TrialStatus start_and_check() {
        if (auto const failure = unit_.empty() ? start_process() : start_unit()) return after_failed_start(*failure);
        std::this_thread::sleep_for(least_time_alive);
        TrialStatus const result =
            missing_.empty() ? status(trial_outcome::passed, "") : status(trial_outcome::started, "the sandbox lacks " + missing_);
        std::optional<TrialStatus> flaw;
        for (HealthSpec const& check : resource_.health)
            if (!flaw || flaw->outcome != trial_outcome::failed)
                if (auto found = run_check(check)) flaw = std::move(found);
        std::int64_t const start_ms = to_ms(boot_now() - began_);
        if (!flaw) flaw = ask_questions();
        if (std::string const how = how_it_ended(); !how.empty()) return after_failed_start(start_failure(how));
        made_.reach = TrialReach::started;
        made_.start_ms = start_ms;
        return flaw.value_or(result);
    }

    // The server's own test can tell a mistake in the configuration from a lack of the sandbox.
    TrialStatus after_failed_start(TrialStatus const& failure) {
        if (candidate_.test.empty() || made_.has_hung) return failure;
        TrialStatus const test = test_configuration();
        if (failure.outcome == trial_outcome::failed || test.outcome == trial_outcome::inconclusive) return failure;
        return test.outcome == trial_outcome::failed ? test : status(trial_outcome::tested, failure.message);
    }

    TrialStatus test_configuration() {
        auto const settings = command_settings(resource_.name, resource_.attributes);
        if (!settings) return status(trial_outcome::failed, settings.error());
        OneShotResult const result =
            OneShot(around_.guard, around_.guard.events())
                .run(resource_.name, "status", candidate_.test, *settings, boot_now() + std::chrono::minutes(1));
        std::string const command = join_words(candidate_.test);
        if (result.succeeded()) {
            made_.reach = TrialReach::tested;
            return status(
                trial_outcome::tested,
                fmt::format("the sandbox lacks {}, so only '{}' passed, which is weaker than a start", missing_, command));
        }
        if (result.end != OneShotResult::End::exited)
            return status(trial_outcome::inconclusive, fmt::format("'{}' did not finish", command));
        // A test may warn about the missing data and then fail for another reason.
        std::string errors;
        for (std::string_view const line : split_lines(result.output))
            if (line.find("skipping missing") == std::string_view::npos && line.find("Warning") == std::string_view::npos)
                errors.append(line).append("\n");
        std::string const excuse = excuse_for_start({.text = errors}, around_.hidden);
        made_.is_rejected = excuse.empty();
        return judge(fmt::format("'{}' failed: {}", command, last_words(errors)), excuse, trial_outcome::inconclusive);
    }

    // A server may report a failure, such as a key that does not match its certificate, only in a log that ends with the sandbox.
    os::LogSizes log_files() const { return os::log_files_of(unit_, candidate_.profile.logs); }

    std::string const& output() {
        if (unit_.empty()) return output_ = SandboxGuard::output_of(resource_.name);
        return output_ += new_journal_output();
    }

    TrialStatus start_failure(std::string const& how) {
        std::string said = output();
        std::string const warnings = unit_.empty() ? "" : warnings_about_unit(unit_);
        std::string const logged = os::text_added_to_logs(log_sizes_, log_files());
        bool const has_only_logged = os::most_telling_line(said).empty() && !os::most_telling_line(logged).empty();
        if (has_only_logged) said.clear();
        if (said.empty() || said.find("error log") != std::string::npos) said += (said.empty() ? "" : "\n") + logged;
        if (said.empty() || warnings.find("Failed at step") != std::string::npos) said = warnings;
        std::string const message = said.empty() ? how : fmt::format("{} ({})", last_words(said), how);
        std::string const evidence = fmt::format("{}\n{}", fmt::join(last_lines(said), "\n"), how);
        return judge(message, missing_.empty() ? excuse_for_start(symptoms(evidence), around_.hidden) : missing_,
                     trial_outcome::inconclusive);
    }

    std::optional<TrialStatus> start_process() {
        driver_ = make_driver(resource_,
                              {.guard = around_.guard, .events = around_.guard.events(), .changed = [](DriverOutcome const&) {}});
        DriverOutcome const outcome = driver_->start(boot_now() + resource_.online_timeout);
        if (outcome.state == ResourceState::online) return std::nullopt;
        return start_failure(outcome.message);
    }

    std::optional<TrialStatus> start_unit() {
        if (auto const allowed = UnitCondition(resource_.name, unit_).allow_start(); !allowed)
            throw std::runtime_error(allowed.error());
        new_journal_output();
        around_.systemd->deadline(boot_now() + std::min<Duration>(resource_.online_timeout, std::chrono::seconds(2)));
        auto const started = around_.systemd->start(unit_);
        std::string const job_result = around_.systemd->last_job_result();
        UnitState const state = job_result.empty() ? await_start() : state_of(unit_);
        bool const has_not_begun =
            job_result.empty() && state.active == "inactive" && state.main_code == 0 && state.load == "loaded";
        (void)around_.guard.own_cgroup(resource_.name, state.cgroup, true);
        if (started || (!state.job && state.runs())) return std::nullopt;
        if (job_result == "dependency" || has_not_begun)
            return status(trial_outcome::inconclusive,
                          fmt::format("{} needs another unit, which did not start in the sandbox", unit_));
        if (state.job && state.result == "success") return hang_of(state);
        if (job_result.empty() && state.result == "success" && state.type == "oneshot") return std::nullopt;
        std::string const how = how_it_ended();
        return start_failure(how.empty() ? started.error() : how);
    }

    // A first start may take its whole timeout, unless it waits for something that cannot come.
    UnitState await_start() const {
        for (int idle_looks = 0;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
            UnitState state = state_of(unit_);
            Duration const time = boot_now() - began_;
            if (!state.job || state.result != "success" || time > resource_.online_timeout || !password_question().empty())
                return state;
            bool const is_late = time > patience() && (usual_start_ != Duration{0} || symptoms("").reached_out);
            idle_looks = is_late && !is_working(state.cgroup) ? idle_looks + 1 : 0;
            if (idle_looks > 10) return state;
        }
    }

    TrialStatus hang_of(UnitState const& state) {
        made_.has_hung = true;
        if (std::string const question = password_question(); !question.empty())
            return status(trial_outcome::failed, fmt::format("it waits for somebody to type a password (\"{}\")", question));
        std::string const programs = programs_in(state.cgroup);
        return start_failure(fmt::format("the start hangs{}, and had not ended after {} s",
                                         programs.empty() ? "" : " in " + programs, to_ms(boot_now() - began_) / 1000));
    }

    UnitState state_of(std::string const& unit) const {
        around_.systemd->deadline(boot_now() + std::chrono::seconds(30));
        auto const state = around_.systemd->state(unit);
        if (!state) throw std::runtime_error(state.error());
        return *state;
    }

    // Empty while it runs.
    std::string how_it_ended() const {
        if (driver_) {
            DriverOutcome const outcome = driver_->probe(boot_now() + std::chrono::seconds(10));
            return outcome.state == ResourceState::online ? "" : outcome.message;
        }
        UnitState const state = state_of(unit_);
        if (state.active == "inactive" && state.type != "oneshot") return unit_ + " exited, or one of its conditions is not met";
        if (!state.runs() && state.result != "success") return fmt::format("systemd's result: {}", state.result);
        for (std::string const& part : around_.systemd->relations(unit_).consists_of)
            if (state_of(part).active == "failed") return part + " failed";
        return {};
    }

    std::string with_logged_error(std::string const& message) {
        std::string const error = os::most_telling_line(output() + "\n" + os::text_added_to_logs(log_sizes_, log_files()));
        return error.empty() ? message : message + "; it has logged: " + error;
    }

    // A health check may pass although a site or a zone is missing. It may name files on a mount that the sandbox hides.
    std::string excuse_for_worse_answer(clients::WorseAnswer const& worse, std::uint64_t refused_before) {
        if (worse.may_need_back_end) return excuse_for_answer(symptoms(worse.text), true, refused_before);
        auto const mount = std::ranges::find_if(around_.hidden, [this](std::string const& point) {
            return std::ranges::any_of(around_.plan.named, [&point](std::string const& path) { return lies_within(path, point); });
        });
        made_.is_explained = lacks_storage_;
        if (lacks_storage_) return missing_;
        return mount == around_.hidden.end() ? "" : *mount;
    }

    // Returns nothing if the answers are as good as the owner's. A server may still be loading its sites or zones.
    std::optional<TrialStatus> ask_questions() {
        for (Instant const began = boot_now();; std::this_thread::sleep_for(std::chrono::seconds(1))) {
            std::uint64_t const refused = refused_attempts();
            auto const worse =
                clients::worse_answers(around_.plan.notes, around_.plan.group, resource_.name, boot_now() + answer_patience);
            if (worse.empty()) return std::nullopt;
            auto const worst = std::ranges::min_element(worse, {}, &clients::WorseAnswer::may_need_back_end);
            std::string const excuse = excuse_for_worse_answer(*worst, refused);
            if (boot_now() - began > (made_.is_explained ? Duration{0} : answer_patience) || !how_it_ended().empty())
                return judge(with_logged_error(worst->text), excuse, trial_outcome::started);
        }
    }

    // A back end on the machine itself, such as PHP or a database, may leave no other trace than the server's error.
    std::string excuse_for_answer(Symptoms const& seen, bool may_need_back_end, std::uint64_t refused_before) {
        std::string excuse = excuse_for_check(seen, around_.hidden);
        if (excuse.empty() && may_need_back_end) excuse = excuse_for_check({with_logged_error(seen.text)}, around_.hidden);
        if (excuse.empty()) excuse = missing_;
        made_.is_explained = !excuse.empty() || (may_need_back_end && refused_attempts() > refused_before);
        return excuse.empty() && may_need_back_end ? "other servers" : excuse;
    }

    // Returns nothing if the check passes.
    std::optional<TrialStatus> run_check(HealthSpec const& check) {
        AgentPtr const agent = make_agent(check, resource_, around_.guard, around_.guard.events());
        bool const starts_quickly = !candidate_.test.empty() && check.start_period_adapts;
        Duration limit = starts_quickly ? check_patience : std::max(check.start_period, check_patience);
        if (usual_start_ != Duration{0}) limit = std::min(limit, patience());
        bool always_left_sandbox = true;
        for (Instant const began = boot_now();; std::this_thread::sleep_for(std::chrono::milliseconds(250))) {
            std::uint64_t const unrouted = unrouted_attempts();
            std::uint64_t const refused = refused_attempts();
            CheckOutcome const outcome = agent->check(boot_now() + std::max<Duration>(check.timeout, std::chrono::seconds(2)));
            if (outcome.result == Health::ok || outcome.result == Health::degraded) return std::nullopt;
            always_left_sandbox = always_left_sandbox && unrouted_attempts() > unrouted;
            Symptoms seen = symptoms(outcome.message);
            seen.check_left_sandbox = always_left_sandbox;
            std::string const excuse = excuse_for_answer(seen, is_server_error(outcome.message), refused);
            bool const is_failure = excuse.empty() && outcome.result == Health::failed;
            if (boot_now() - began < (is_failure ? limit : excused_check_patience) && how_it_ended().empty()) continue;
            if (outcome.result != Health::failed)
                return status(trial_outcome::started,
                              fmt::format("its {} check could not be run: {}", check.type, outcome.message));
            return judge(with_logged_error(fmt::format("its {} check failed: {}", check.type, outcome.message)), excuse,
                         trial_outcome::started);
        }
    }

    Surroundings& around_;
    Candidate const& candidate_;
    ResourceSpec const& resource_;
    std::string const unit_;  // Empty for a process.
    std::string const missing_;
    bool const lacks_storage_;
    Duration const usual_start_;  // It is zero if no trial has started it yet.
    Instant const began_ = boot_now();
    TrialAttempt made_;
    std::uint64_t const undelivered_before_ = undelivered_attempts();
    os::LogSizes const log_sizes_ = log_files();
    std::string output_;
    DriverPtr driver_;
};

Missing missing_for(Candidate const& candidate, TrialPlan const& plan, std::set<std::string> const& running) {
    std::set<std::string> names = candidate.needs;
    for (std::string const& name : running) names.erase(name);
    if (names.empty()) return {};
    return {(names.size() == 1 ? "the resource " : "the resources ") + listed(names),
            std::ranges::any_of(names, [&plan](std::string const& name) { return plan.storage.contains(name); })};
}

std::vector<TrialAttempt> attempt_each(TrialPlan const& plan, std::vector<TrialBaseline> const& baselines, Surroundings& around) {
    std::set<std::string> running;
    for (auto const& [name, path] : plan.copies)
        if (std::ranges::count(around.hidden, path) == 0) running.insert(name);
    std::vector<TrialAttempt> attempts;
    for (Candidate const& candidate : plan.candidates) {
        auto const baseline = std::ranges::find(baselines, candidate.resource.name, &TrialBaseline::resource);
        Duration const usual = std::chrono::milliseconds(baseline == baselines.end() ? 0 : baseline->start_ms);
        attempts.push_back(Attempt(around, candidate, missing_for(candidate, plan, running), usual).run());
        if (attempts.back().reach == TrialReach::passed) running.insert(candidate.resource.name);
    }
    return attempts;
}

}  // namespace

TrialResult attempt_starts(TrialPlan const& plan, std::vector<TrialBaseline> const& baselines,
                           std::vector<std::string> const& hidden) {
    auto systemd = plan.sandbox.with_systemd ? await_systemd() : nullptr;
    static SandboxGuard guard;
    Surroundings around{guard, std::move(systemd), hidden, plan};
    // The machine's own programs keep most of root's watches.
    FileRecorder recorder(std::min<std::size_t>(number_after(text_of_file("/proc/sys/fs/inotify/max_user_watches"), "") / 4, 9000));
    TrialResult result;
    {
        std::jthread const listener([&recorder](std::stop_token const& stop) {
            while (!stop.stop_requested()) recorder.listen(std::chrono::milliseconds(50));
        });
        result.attempts = attempt_each(plan, baselines, around);
    }
    result.files.assign(recorder.read().begin(), recorder.read().end());
    result.written.assign(recorder.written().begin(), recorder.written().end());
    return result;
}

}  // namespace clusterd::trial
