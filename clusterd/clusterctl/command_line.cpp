// The whole command line of clusterctl, in one place: it is parsed here, the man page is written from it (packaging/man) and the shells
// complete by it (complete.cpp).
#include "clusterd/clusterctl/daemon.hpp"
#include "clusterd/clusterctl/tool.hpp"
#include "config/values.hpp"

#include <CLI/CLI.hpp>

#include <charconv>
#include <cstdio>
#include <cstdlib>

namespace clusterd::tool {

Result<Duration> parse_timeout(std::string const& text) {
    std::int64_t seconds = 0;
    auto const [end, failed] = std::from_chars(text.data(), text.data() + text.size(), seconds);
    if (failed == std::errc{} && end == text.data() + text.size()) {
        if (seconds < 0 || seconds > 86'400 * 365) return Error{"is out of range: seconds from 0 to a year are expected"};
        return Duration{std::chrono::seconds(seconds)};
    }
    return parse_duration(text);
}

namespace {

void add_globals(CLI::App& app, Options& options) {
    if (char const* const socket = std::getenv("CLUSTERD_SOCKET"); socket != nullptr && *socket != 0) options.socket = socket;
    app.add_option("--socket", options.socket, "The daemon's socket (or $CLUSTERD_SOCKET)")
        ->capture_default_str()
        ->type_name("PATH");
    app.add_flag("--json", options.json, "JSON on stdout, for programs");
    app.add_option("--timeout", options.timeout_text, "Wait at most so long for the outcome: 30s, 500ms, 5min")
        ->capture_default_str()
        ->type_name("DURATION");
    app.add_flag("--no-wait", options.no_wait, "Give the command and don't wait for its outcome");
    app.add_option("--reason", options.reason, "Why the command is given: kept with it in the events")->type_name("TEXT");
    app.set_version_flag("--version", "clusterctl " CLUSTERD_VERSION);
}

void add_remote(CLI::App& app, Options& options) {
    app.add_option("--remote", options.remote, "Another machine's node, over TLS: https://alpha:7781 (clusterd-remote runs there)")->type_name("URL")->envname("CLUSTERD_REMOTE");
    app.add_option("--certificate", options.files.certificate, "For --remote: your certificate and its key, in one PEM file")->type_name("FILE")->envname("CLUSTERD_CERTIFICATE");
    app.add_option("--ca", options.files.authority, "For --remote: the authority of the node's certificate")->type_name("FILE")->envname("CLUSTERD_CA");
}

}  // namespace

void describe(CLI::App& app, Options& options, Chosen& chosen) {
    app.name("clusterctl");
    app.description("Operates a clusterd pair: shows what runs where, moves it, and says why it is not well.");
    app.fallthrough();  // inherited by every verb: global options may stand behind it, too
    app.require_subcommand(1);
    app.footer("Exit codes: 0 done, 1 failed, 2 usage, 3 no daemon, 4 timed out, 5 refused.");
    add_globals(app, options);
    add_remote(app, options);
    Syntax const verbs(app);
    add_status(verbs, options, chosen);
    add_commands(verbs, options, chosen);
    add_history(verbs, options, chosen);
    add_why(verbs, options, chosen);
    add_apply(verbs, options, chosen);
    add_plan(verbs, options, chosen);
    add_check(verbs, options, chosen);
    add_rehearse(verbs, options, chosen);
    add_standby(verbs, options, chosen);
    add_metrics(verbs, options, chosen);
    add_drill(verbs, options, chosen);
    add_fence(verbs, options, chosen);
    add_quorum(verbs, options, chosen);
    add_mirror(verbs, options, chosen);
    add_key(verbs, options, chosen);
    add_agent(verbs, options, chosen);
    add_show(verbs, options, chosen);
}

int run_command_line(int argc, char** argv) {
    CLI::App app;
    Options options;
    Chosen chosen;
    describe(app, options, chosen);
    if (argc > 1 && std::string_view(argv[1]) == complete_argument) return complete(app, options, {argv + 2, argv + argc});
    try {
        app.parse(argc, argv);
    } catch (CLI::ParseError const& e) {
        return app.exit(e) == 0 ? exit_done : exit_usage;
    }
    auto const timeout = parse_timeout(options.timeout_text);
    if (!timeout) {
        std::fprintf(stderr, "clusterctl: --timeout '%s' %s\n", options.timeout_text.c_str(), timeout.error().c_str());
        return exit_usage;
    }
    options.timeout = *timeout;
    wait_at_most(*timeout);
    if (!options.remote.empty() && app.get_option("--socket")->count() == 0) options.socket = options.remote;
    identify_by(options.files);
    return chosen();
}

}  // namespace clusterd::tool
