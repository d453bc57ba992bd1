// `clusterctl agent try TYPE NAME=VALUE...`: one health check, once, on this node. It is cluster-agent, beside this program or in
// ../libexec/clusterd, that has the agents (and curl): it is run with --try and answers for itself.
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/commands/agent_program.hpp"

#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>
#include <vector>

namespace clusterd::tool {
namespace {

int run_agent(std::vector<std::string> const& words, bool json) {
    std::string const program = agent_program();
    std::vector<std::string> arguments{program, json ? "--try-json" : "--try"};
    arguments.insert(arguments.end(), words.begin(), words.end());
    if (access(program.c_str(), X_OK) != 0)
        throw Stop{exit_failed, program + " can't be run: " + std::strerror(errno) + ". Check that the clusterd package is completely installed"};
    // Its output passes through here, because it may quote a server's reply. The check has its own timeout, of at most an hour.
    os::ProgramResult result = os::run_program(std::move(arguments), {.timeout = std::chrono::hours(2)});
    std::fputs(escape_controls(result.out, json ? Escaping::json : Escaping::lines).c_str(), stdout);
    if (result.code != 0 && result.out.empty()) {
        result.err.erase(result.err.find_last_not_of('\n') + 1);
        throw Stop{result.code == exit_usage ? exit_usage : exit_failed, result.err.empty() ? result.failure : result.err};
    }
    std::fputs(result.err.c_str(), stderr);
    return result.code < 0 ? exit_failed : result.code;
}

}  // namespace

void add_agent(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const agent = app.add_subcommand("agent", "Run a health check manually");
    agent.require_subcommand();
    auto const once = agent.add_subcommand("try", "Run a health check once on this node. Exit code 0 means ok or degraded, and 1 means failed or unknown");
    auto const words = std::make_shared<std::vector<std::string>>();
    once.add_option("AGENT", *words, "The type of health check and its attributes, such as: http url=http://10.0.0.100/ timeout=300ms. `clusterctl show agents` lists the types")
        .required()
        .type_name("AGENT NAME=VALUE...")
        .expected(1, 64);
    once.callback([&chosen, &options, words] {
        chosen = [&options, words]() { return run_agent(*words, options.json); };
    });
}

}  // namespace clusterd::tool
