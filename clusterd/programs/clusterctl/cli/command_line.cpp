// The whole command line of clusterctl, in one place: it is parsed here, the man page is written from it (packaging/man) and the shells
// complete by it (complete.cpp).
#include "clusterd/features/standby/command/commands.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/programs/clusterctl/console/console_verb.hpp"
#include "clusterd/features/data/command/files_verb.hpp"
#include "clusterd/features/setup/command/importing/import_verb.hpp"
#include "clusterd/features/update/command/operations_verb.hpp"
#include "clusterd/features/protect/command/commands.hpp"
#include "clusterd/features/databases/command/commands.hpp"
#include "clusterd/features/protect/command/protect_verb.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/commands/small_verbs.hpp"
#include "clusterd/programs/clusterctl/commands/editing_verbs.hpp"
#include "clusterd/programs/clusterctl/cli/failure.hpp"
#include "clusterd/programs/clusterctl/cli/first_help.hpp"
#include "clusterd/programs/clusterctl/cli/name_advice.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/features/setup/command/setup_verb.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/cli/usage.hpp"
#include "clusterd/revision.hpp"
#include "config/text/spelling.hpp"
#include "config/text/values.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <sstream>

namespace clusterd::tool {

Result<Duration> parse_timeout(std::string const& text) {
    std::int64_t seconds = 0;
    auto const [end, failed] = std::from_chars(text.data(), text.data() + text.size(), seconds);
    if (failed == std::errc{} && end == text.data() + text.size()) {
        if (seconds < 0 || seconds > 86'400 * 365) return Error{"is out of range: the duration must be between 0 seconds and one year"};
        return Duration{std::chrono::seconds(seconds)};
    }
    return parse_duration(standard_duration(text).value_or(text));
}

std::string version_line() { return std::string("clusterctl " CLUSTERD_VERSION " (revision ") + clusterd_revision + ")"; }

namespace {

// CLI11 prints each description on one line, however long it is.
class WrappingFormatter : public CLI::Formatter {
public:
    std::string make_description(CLI::App const* app) const override { return fitted(app->get_description(), 0, 0) + "\n"; }
    std::string make_option_desc(CLI::Option const* option) const override { return fitted(option->get_description(), get_column_width(), 0); }
    std::string make_option_opts(CLI::Option const* option) const override {
        std::string const text = CLI::Formatter::make_option_opts(option);
        return text.substr(0, text.find(" Excludes:"));  // An error names the conflict if there is one.
    }
    std::string make_subcommand(CLI::App const* command) const override {
        constexpr std::size_t column = 18;
        return fmt::format("  {:{}} {}\n", command->get_name(), column - 3, fitted(command->get_description(), column, column));
    }

private:
    static std::string fitted(std::string const& text, std::size_t column, std::size_t indent) {
        return wrapped(text, stdout_paint().width - static_cast<int>(column - indent), static_cast<int>(indent));
    }
};

void add_globals(CLI::App& app, Options& options) {
    if (char const* const socket = std::getenv("CLUSTERD_SOCKET"); socket != nullptr && *socket != 0) options.socket = socket;
    app.add_option("--socket", options.socket, "The path of the daemon's socket (or set $CLUSTERD_SOCKET)")
        ->capture_default_str()
        ->type_name("PATH");
    app.add_flag("--json", options.json, "Print JSON instead of text");
    app.add_option("--timeout", options.timeout_text, "How long to wait for the result, such as 500ms, 30s or 5min")
        ->capture_default_str()
        ->type_name("DURATION");
    app.add_flag("--no-wait", options.no_wait, "Submit the command without waiting for the result");
    app.add_flag("--allow-unencrypted", options.allows_unencrypted, "Copy data from an encrypted disk to one that is not");
    app.add_option("--reason", options.reason, "A comment that is recorded with the command in the event history")->type_name("TEXT");
    app.set_version_flag("--version", version_line());
}

void add_remote(CLI::App& app, Options& options) {
    app.add_option("--remote", options.remote, "Connect over TLS to a node that runs clusterd-remote, such as https://alpha:7781")->type_name("URL")->envname("CLUSTERD_REMOTE");
    app.add_option("--certificate", options.files.certificate, "For --remote: one PEM file that contains your certificate and your private key")->type_name("FILE")->envname("CLUSTERD_CERTIFICATE");
    app.add_option("--ca", options.files.authority, "For --remote: the CA certificate that signed the node's certificate")->type_name("FILE")->envname("CLUSTERD_CA");
}

CommandOutline outline_of(CLI::App const& app) {
    CommandOutline outline{app.get_name(), {}, {}, {}};
    for (CLI::Option const* option : app.get_options()) {
        int const values = option->get_items_expected_max();
        for (auto const& name : option->get_lnames()) outline.options.push_back({"--" + name, values > 0});
        for (auto const& name : option->get_snames()) outline.options.push_back({"-" + name, values > 0});
        if (option->get_positional()) outline.positionals.push_back({option->get_name(true), option->get_required(), values > 1});
    }
    for (CLI::App const* below : app.get_subcommands({})) outline.commands.push_back(outline_of(*below));
    return outline;
}

// The arguments and option values of the command that was parsed.
std::vector<TypedName> typed_names(CLI::App const& app) {
    CLI::App const* verb = &app;
    std::string command;
    while (!verb->get_subcommands().empty()) {
        verb = verb->get_subcommands().front();
        command += (command.empty() ? "" : " ") + verb->get_name();
    }
    std::vector<TypedName> names;
    for (CLI::Option const* option : verb->get_options()) {
        std::string const placeholder = option->get_positional() ? option->get_name(true) : option->get_type_name();
        for (std::string const& value : option->results()) names.push_back({command, placeholder, value});
    }
    return names;
}

int print_help(CLI::App const& app, std::vector<std::string> const& words, bool all = false) {
    if (words.empty() && !all) {
        std::fputs(first_help, stdout);
        return exit_done;
    }
    CLI::App const* verb = &app;
    std::string before;
    for (std::string const& word : words) {
        auto const named = verb->get_subcommands([&word](CLI::App const* each) { return each->get_name() == word; });
        if (named.empty() && !verb->get_options([](CLI::Option const* each) { return each->get_positional(); }).empty()) break;
        if (named.empty() && !verb->get_subcommands({}).empty()) throw Stop{exit_usage, explain_usage_error(outline_of(app), words, "")};
        if (named.empty()) break;
        before += (before.empty() ? "" : " ") + verb->get_name();
        verb = named.front();
    }
    // App::help() would describe the command that was parsed, which is `help` itself.
    std::fputs(app.get_formatter()->make_help(verb, before.empty() ? verb->get_name() : before + " " + verb->get_name(), CLI::AppFormatMode::Normal).c_str(), stdout);
    return exit_done;
}

void add_help_and_version(CLI::App& app, Options const& options, Chosen& chosen) {
    auto const words = std::make_shared<std::vector<std::string>>();
    auto const help = Syntax(app).add_subcommand("help", "List the commands, or describe one command");
    help.add_option("COMMAND", *words, "The command, such as `move` or `quorum init`");
    auto const all = std::make_shared<bool>(false);
    help.add_flag("--all", *all, "List all commands and the options that they share");
    help.callback([&app, &chosen, words, all] { chosen = [&app, words, all] { return print_help(app, *words, *all); }; });
    Syntax(app).add_subcommand("version", "Print the version and the revision of clusterctl").callback([&options, &chosen] {
        chosen = [&options] {
            if (options.json) print_json({{"version", CLUSTERD_VERSION}, {"revision", clusterd_revision}});
            else std::puts(version_line().c_str());
            return int{exit_done};
        };
    });
}

// False if there is nothing left to do, because --help or --version was answered.
bool parse_command_line(CLI::App& app, Options& options, int argc, char** argv) {
    std::vector<std::string> const words(argv + 1, argv + argc);
    try {
        app.parse(argc, argv);
        return true;
    } catch (CLI::Success const& e) {
        std::ostringstream text;
        app.exit(e, text, text);
        std::fputs(e.get_name() == "CallForHelp" && app.get_subcommands().empty() ? first_help : text.str().c_str(), stdout);
        return false;
    } catch (CLI::ParseError const& e) {
        options.json = std::count(words.begin(), words.end(), "--json") > 0;
        if (options.json) expect_json_on_stdout();
        if (words.empty()) print_help(app, {});
        throw Stop{exit_usage, words.empty() ? "a command is required" : explain_usage_error(outline_of(app), words, e.what())};
    }
}

int run_chosen(CLI::App const& app, Options& options, Chosen const& chosen) {
    if (options.json) expect_json_on_stdout();
    auto const timeout = parse_timeout(options.timeout_text);
    if (!timeout) throw Stop{exit_usage, "--timeout '" + options.timeout_text + "' " + timeout.error()};
    options.timeout = *timeout;
    wait_at_most(*timeout);
    if (!options.remote.empty() && app.get_option("--socket")->count() == 0) options.socket = options.remote;
    identify_by(options.files);
    try {
        return chosen();
    } catch (Stop const& stop) {
        throw with_name_advice(stop, typed_names(app), options);
    }
}

}  // namespace

void describe(CLI::App& app, Options& options, Chosen& chosen) {
    app.name("clusterctl");
    app.formatter(std::make_shared<WrappingFormatter>());
    app.description("Operates a two-node clusterd cluster: shows the status, starts, stops and moves groups, and explains problems.");
    app.fallthrough();  // inherited by every verb: global options may stand behind it, too
    app.require_subcommand(1);
    app.footer("Exit codes: 0 done, 1 failed, 2 usage, 3 no daemon, 4 timed out, 5 refused.");
    add_globals(app, options);
    add_remote(app, options);
    Syntax const verbs(app);
    setup::add_setup_and_join(verbs, options, chosen);
    setup::add_replace_node(verbs, options, chosen);
    add_status(verbs, options, chosen);
    add_commands(verbs, options, chosen);
    add_reload(verbs, options, chosen);
    add_history(verbs, options, chosen);
    add_why(verbs, options, chosen);
    add_explain(verbs, options, chosen);
    add_apply(verbs, options, chosen);
    add_editing(verbs, options, chosen);
    protect::add_protect(verbs, options, chosen);
    protect::add_is_owner(verbs, options, chosen);
    add_standalone(verbs, options, chosen);
    add_plan(verbs, options, chosen);
    add_check(verbs, options, chosen);
    add_import(verbs, options, chosen);
    add_rehearse(verbs, options, chosen);
    add_standby(verbs, options, chosen);
    add_compare(verbs, options, chosen);
    add_metrics(verbs, options, chosen);
    add_alert(verbs, options, chosen);
    add_drill(verbs, options, chosen);
    add_update(verbs, options, chosen);
    add_operations(verbs, options, chosen);
    add_clients(verbs, options, chosen);
    add_fence(verbs, options, chosen);
    add_quorum(verbs, options, chosen);
    add_witness(verbs, options, chosen);
    add_mirror(verbs, options, chosen);
    add_copy(verbs, options, chosen);
    add_files(verbs, options, chosen);
    add_key(verbs, options, chosen);
    add_agent(verbs, options, chosen);
    add_show(verbs, options, chosen);
    add_export(verbs, options, chosen);
    add_report(verbs, options, chosen);
    add_console(verbs, options, chosen);
    add_help_and_version(app, options, chosen);
}

int run_command_line(int argc, char** argv) {
    CLI::App app;
    Options options;
    Chosen chosen;
    describe(app, options, chosen);
    if (argc > 1 && std::string_view(argv[1]) == complete_argument) return complete(app, options, {argv + 2, argv + argc});
    if (argc == 2 && argv[1] == setup::helper_argument) return setup::run_helper();
    if (argc == 5 && argv[1] == unit_order_argument) return follow_unit_order(argv[2], argv[3], argv[4]);
    try {
        return parse_command_line(app, options, argc, argv) ? run_chosen(app, options, chosen) : exit_done;
    } catch (Stop const& stop) {
        return report_failure(stop, options.json);
    } catch (std::exception const& e) {
        return report_failure({exit_failed, e.what()}, options.json);
    }
}

}  // namespace clusterd::tool
