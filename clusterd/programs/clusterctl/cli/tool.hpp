// What every verb of clusterctl shares: the global options, the exit codes and the way a verb gives up.
//
// A verb family is one file with one add_...(): it declares its verbs on the command line and leaves in Chosen what is to be done.
#pragma once

#include "clusterd/programs/clusterctl/cli/syntax.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"
#include "clusterd/wire/actions/stop.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::tool {

using procedures::Exit;
using enum procedures::Exit;

// For https://...: a client's certificate with its key, and the authority that signed the node's (PEM files).
struct ClientFiles {
    std::string certificate, authority;
};

struct Options {
    std::string socket = "/run/clusterd/clusterd.sock";
    std::string remote;  // counts instead, where no socket was named
    bool json = false;
    bool no_wait = false;
    bool allows_unencrypted = false;  // data may be copied from an encrypted disk to a plain one
    bool silent = false;  // of a verb that gives commands for another one's sake
    std::string reason;  // for the record of commands
    ClientFiles files;
    std::string timeout_text = "5min";
    Duration timeout = std::chrono::minutes(5);
};

using Chosen = std::function<int()>;

// Thrown by a verb that can't go on; report_failure() prints it.
using procedures::Stop;

void add_status(Syntax const& app, Options const& options, Chosen& chosen);
void add_commands(Syntax const& app, Options const& options, Chosen& chosen);  // online, offline, move, fail, reset, pause, resume
void add_restart(Syntax const& app, Options const& options, Chosen& chosen);
void add_history(Syntax const& app, Options const& options, Chosen& chosen);   // events, failovers
void add_why(Syntax const& app, Options const& options, Chosen& chosen);
void add_explain(Syntax const& app, Options const& options, Chosen& chosen);
void add_apply(Syntax const& app, Options const& options, Chosen& chosen);     // apply, edit, confirm
void add_plan(Syntax const& app, Options const& options, Chosen& chosen);
void add_standby(Syntax const& app, Options const& options, Chosen& chosen);   // check-standby
void add_metrics(Syntax const& app, Options const& options, Chosen& chosen);
void add_drill(Syntax const& app, Options const& options, Chosen& chosen);     // drill
void add_rehearse(Syntax const& app, Options const& options, Chosen& chosen);
void add_check(Syntax const& app, Options const& options, Chosen& chosen);
void add_fence(Syntax const& app, Options const& options, Chosen& chosen);
std::string user_name();  // who gives an order, for the record
void add_quorum(Syntax const& app, Options const& options, Chosen& chosen);
void add_mirror(Syntax const& app, Options const& options, Chosen& chosen);
void add_copy(Syntax const& app, Options const& options, Chosen& chosen);
void add_key(Syntax const& app, Options const& options, Chosen& chosen);
void add_agent(Syntax const& app, Options const& options, Chosen& chosen);
void add_show(Syntax const& app, Options const& options, Chosen& chosen);
void add_report(Syntax const& app, Options const& options, Chosen& chosen);

std::string version_line();  // "clusterctl 0.1.0 (revision 0123456789ab)"

// The global options and all verbs of above.
void describe(CLI::App& app, Options& options, Chosen& chosen);

// Parses the command line, runs the chosen command and returns its exit code.
int run_command_line(int argc, char** argv);

// `clusterctl --complete WORD...` is what the shells' completion asks (packaging/completion): the words typed so far, the last one
// unfinished. Prints what could stand there, a line each, a tab and what it is behind it; ":files" where a file's name may stand.
constexpr std::string_view complete_argument = "--complete";
int complete(CLI::App const& app, Options options, std::vector<std::string> words);

// A duration as a configuration may spell it (30s, 5m, 1.5h), or a plain number of seconds.
Result<Duration> parse_timeout(std::string const& text);

}  // namespace clusterd::tool
