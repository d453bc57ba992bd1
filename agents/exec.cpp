// Runs a monitoring plugin through the guard. See exec.hpp.
#include "agents/exec.hpp"

#include "agents/plugin.hpp"
#include "agents/program.hpp"
#include "config/text/words.hpp"
#include "config/attributes.hpp"
#include "clusterd/platform/os/secret_file.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

class Exec final : public Agent {
public:
    Exec(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard, GuardEvents& events)
        : program_(guard, events, resource.name), outcome_of_(health.type == "command" ? command_outcome : plugin_outcome) {
        Attributes const attributes(health.attributes);
        environment_file_ = attributes.text("environment-file");
        if (auto words = split_words(attributes.text("refusals"))) refusals_ = *words;
        if (auto words = split_words(attributes.text("command")); words && !words->empty()) argv_ = *words;
    }

    CheckOutcome check(Instant deadline) override {
        if (argv_.empty()) return {Health::unknown, "the check has no command"};
        std::vector<std::string> env;
        if (!environment_file_.empty()) {
            auto lines = read_environment_file(environment_file_);
            if (!lines) return {Health::unknown, "the check can't be run: " + lines.error()};
            env = *lines;
        }
        if (!refusals_.empty()) env.emplace_back("LC_ALL=C");
        auto const run = program_.run(argv_, std::move(env), deadline);
        if (run.end == ProgramResult::End::not_run) return {Health::unknown, fmt::format("{} can't be run: {}", argv_[0], run.error)};
        if (run.end == ProgramResult::End::too_late) return {Health::failed, fmt::format("{} did not finish in time and was killed", argv_[0])};
        for (std::string const& refusal : refusals_)
            if (run.output.contains(refusal)) return {Health::ok, fmt::format("the server answers, and refuses the check ({})", refusal)};
        CheckOutcome outcome = outcome_of_(run.wait_status, run.output);
        if (run.flooded) outcome.message += " (the command wrote more than 1 MiB; further output was discarded)";
        return outcome;
    }

private:
    Program program_;
    CheckOutcome (*outcome_of_)(int wait_status, std::string_view output);
    std::string environment_file_;
    std::vector<std::string> argv_;
    std::vector<std::string> refusals_;  // Only a default check has them: what its program prints if the server denies it access.
};

}  // namespace

AgentPtr make_exec_agent(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard, GuardEvents& events) {
    return std::make_unique<Exec>(health, resource, guard, events);
}

}  // namespace clusterd
