// See attempt.hpp.
#include "clusterd/programs/agent/trial/attempt.hpp"

#include "agents/agent.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/programs/agent/starts/site_clues.hpp"
#include "clusterd/programs/agent/starts/unit_settings.hpp"
#include "clusterd/programs/agent/trial/excuses.hpp"
#include "clusterd/programs/agent/trial/sandbox_guard.hpp"
#include "clusterd/programs/agent/trial/sandbox_systemd.hpp"
#include "clusterd/programs/agent/trial/steps.hpp"
#include "config/attributes.hpp"
#include "config/text/words.hpp"
#include "resources/commands/unit_condition.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/driver.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <stdexcept>
#include <thread>

namespace clusterd::trial {
namespace {

constexpr Duration least_time_alive = std::chrono::seconds(1);
constexpr Duration check_patience = std::chrono::seconds(10);  // For known servers, and at least for all others.
constexpr Duration excused_check_patience = std::chrono::seconds(2);

using LogSizes = std::map<std::string, std::uintmax_t>;

// A server may report a failure, such as a key that does not match its certificate, only in a log that ends with the sandbox.
LogSizes sizes_of_error_logs(Profile const& profile) {
    LogSizes sizes;
    for (std::string const& path : machine::expand_paths(profile.logs)) {
        std::error_code error;
        auto const size = std::filesystem::file_size(path, error);
        if (!error && !std::filesystem::is_symlink(path, error)) sizes[path] = size;
    }
    return sizes;
}

std::string new_lines_of_error_logs(Profile const& profile, LogSizes before) {
    std::string lines;
    for (auto const& [path, size] : sizes_of_error_logs(profile))
        if (size > before[path]) lines += file_text(path).erase(0, before[path]);
    return lines;
}

// The values may be secret.
std::string remark_on_drop_ins(std::string const& unit) {
    std::string remark;
    for (std::string const& file : drop_ins_of_unit(unit)) {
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
};

class Attempt {
public:
    // `missing` lists the resources that the candidate needs and that do not run in the sandbox.
    Attempt(Surroundings& around, Candidate const& candidate, std::string missing)
        : around_(around),
          candidate_(candidate),
          resource_(candidate.resource),
          unit_(Attributes(resource_.attributes).text("unit")),
          missing_(std::move(missing)) {}

    TrialStatus run() {
        if (!missing_.empty() && !candidate_.test.empty()) return test_configuration();
        if (auto const failure = unit_.empty() ? start_process() : start_unit()) return *failure;
        std::this_thread::sleep_for(least_time_alive);
        TrialStatus result =
            missing_.empty() ? status(trial_outcome::passed, "") : status(trial_outcome::started, "the sandbox lacks " + missing_);
        for (HealthSpec const& check : resource_.health)
            if (missing_.empty() && result.outcome != trial_outcome::failed) result = run_check(check).value_or(result);
        std::string const how = how_it_ended();
        return how.empty() ? result : start_failure(how);
    }

private:
    TrialStatus status(char const* outcome, std::string message) const { return {resource_.name, outcome, std::move(message)}; }

    TrialStatus judge(std::string const& message, std::string const& excuse, char const* if_excused) const {
        if (excuse.empty()) return status(trial_outcome::failed, message + remark_on_drop_ins(unit_));
        return status(if_excused, fmt::format("the sandbox lacks {}, which may explain this: {}", excuse, message));
    }

    Symptoms symptoms(std::string const& text) const {
        return {text, undelivered_attempts() > undelivered_before_, candidate_.is_known_server};
    }

    TrialStatus test_configuration() {
        auto const settings = command_settings(resource_.name, resource_.attributes);
        if (!settings) return status(trial_outcome::failed, settings.error());
        OneShotResult const result =
            OneShot(around_.guard, around_.guard.events())
                .run(resource_.name, "status", candidate_.test, *settings, boot_now() + std::chrono::minutes(1));
        std::string const command = join_words(candidate_.test);
        if (result.succeeded())
            return status(
                trial_outcome::tested,
                fmt::format("the sandbox lacks {}, so only '{}' was run, which is weaker than a start", missing_, command));
        if (result.end != OneShotResult::End::exited)
            return status(trial_outcome::inconclusive, fmt::format("'{}' did not finish", command));
        // A test may warn about the missing data and then fail for another reason.
        std::string errors;
        for (std::string_view const line : split_lines(result.output))
            if (line.find("skipping missing") == std::string_view::npos && line.find("Warning") == std::string_view::npos)
                errors.append(line).append("\n");
        return judge(fmt::format("'{}' failed: {}", command, last_words(errors)),
                     excuse_for_start(symptoms(errors), around_.hidden), trial_outcome::inconclusive);
    }

    TrialStatus start_failure(std::string const& how) const {
        std::string said = unit_.empty() ? SandboxGuard::output_of(resource_.name) : new_journal_output();
        std::string const warnings = unit_.empty() ? "" : warnings_about_unit(unit_);
        std::string const logged = new_lines_of_error_logs(candidate_.profile, log_sizes_);
        if (said.empty() || said.find("error log") != std::string::npos) said += (said.empty() ? "" : "\n") + logged;
        if (said.empty() || warnings.find("Failed at step") != std::string::npos) said = warnings;
        std::string const message = said.empty() ? how : fmt::format("{} ({})", last_words(said), how);
        return judge(message, missing_.empty() ? excuse_for_start(symptoms(message), around_.hidden) : missing_,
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
        around_.systemd->deadline(boot_now() + resource_.online_timeout);
        auto const started = around_.systemd->start(unit_);
        UnitState const state = state_of(unit_);
        (void)around_.guard.own_cgroup(resource_.name, state.cgroup, true);
        if (started) return std::nullopt;
        if (around_.systemd->last_job_result() == "dependency" || (state.job && state.active == "inactive"))
            return status(trial_outcome::inconclusive,
                          fmt::format("{} needs another unit, which did not start in the sandbox", unit_));
        return start_failure(state.active == "failed" ? how_it_ended() : started.error());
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
        if (!state.runs() && state.result != "success") return fmt::format("{} failed with the result '{}'", unit_, state.result);
        for (std::string const& part : around_.systemd->relations(unit_).consists_of)
            if (state_of(part).active == "failed") return part + " failed";
        return {};
    }

    std::string with_clues(std::string message) const {
        for (std::string const& clue : site_clues(unit_.empty() ? Profile{} : candidate_.profile)) message += "; " + clue;
        return message;
    }

    // A check that accepts any status passes even if the site's files are missing. They may be on a mount that the sandbox hides.
    std::optional<TrialStatus> compare_with_owner(HealthSpec const& check, CheckOutcome const& outcome) const {
        int const usual = Attributes(check.attributes).number("usual-status", outcome.http_status);
        bool const is_empty = outcome.http_status == 200 && check.attributes.contains("usual-content") && outcome.empty_page;
        if (!is_empty && (outcome.http_status / 100 != 4 || usual >= 400)) return std::nullopt;
        auto const mount = std::ranges::find_if(around_.hidden, [](std::string const& path) {
            return !is_within_any(path, {"/run", "/dev", "/boot", "/efi", "/etc", "/snap", "/tmp", "/var/lib"});
        });
        std::string const symptom =
            is_empty ? "it responds with an empty page, which usually has content"
                     : fmt::format("it responds with HTTP status {} instead of the usual {}", outcome.http_status, usual);
        return judge(with_clues(symptom) + "; check the site's files and their permissions",
                     mount == around_.hidden.end() ? "" : *mount, trial_outcome::started);
    }

    // Returns nothing if the check passes.
    std::optional<TrialStatus> run_check(HealthSpec const& check) {
        AgentPtr const agent = make_agent(check, resource_, around_.guard, around_.guard.events());
        bool const starts_quickly = candidate_.is_known_server && check.start_period_adapts;
        Duration const patience = starts_quickly ? check_patience : std::max(check.start_period, check_patience);
        bool always_left_sandbox = true;
        for (Instant const began = boot_now();; std::this_thread::sleep_for(std::chrono::milliseconds(250))) {
            std::uint64_t const unrouted = unrouted_attempts();
            CheckOutcome const outcome = agent->check(boot_now() + std::max<Duration>(check.timeout, std::chrono::seconds(2)));
            if (outcome.result == Health::ok || outcome.result == Health::degraded) return compare_with_owner(check, outcome);
            always_left_sandbox = always_left_sandbox && unrouted_attempts() > unrouted;
            Symptoms seen = symptoms(outcome.message);
            seen.check_left_sandbox = always_left_sandbox;
            std::string const excuse = excuse_for_check(seen, around_.hidden);
            bool const is_failure = excuse.empty() && outcome.result == Health::failed;
            if (boot_now() - began < (is_failure ? patience : excused_check_patience) && how_it_ended().empty()) continue;
            if (outcome.result != Health::failed)
                return status(trial_outcome::started,
                              fmt::format("its {} check could not be run: {}", check.type, outcome.message));
            return judge(with_clues(fmt::format("its {} check failed: {}", check.type, outcome.message)), excuse,
                         trial_outcome::started);
        }
    }

    Surroundings& around_;
    Candidate const& candidate_;
    ResourceSpec const& resource_;
    std::string const unit_;  // Empty for a process.
    std::string const missing_;
    std::uint64_t const undelivered_before_ = undelivered_attempts();
    LogSizes const log_sizes_ = sizes_of_error_logs(candidate_.profile);
    DriverPtr driver_;
};

}  // namespace

std::vector<TrialStatus> attempt_starts(TrialPlan const& plan, std::vector<std::string> const& hidden) {
    auto systemd = plan.sandbox.with_systemd ? await_systemd() : nullptr;
    static SandboxGuard guard;
    Surroundings around{guard, std::move(systemd), hidden};
    std::set<std::string> running;
    std::vector<TrialStatus> results;
    for (Candidate const& candidate : plan.candidates) {
        std::set<std::string> missing = candidate.needs;
        for (std::string const& name : running) missing.erase(name);
        std::string names = listed(missing);
        if (!names.empty()) names.insert(0, missing.size() == 1 ? "the resource " : "the resources ");
        results.push_back(Attempt(around, candidate, names).run());
        if (results.back().outcome == trial_outcome::passed) running.insert(candidate.resource.name);
    }
    return results;
}

}  // namespace clusterd::trial
