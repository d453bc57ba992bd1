#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/command/setup_verb.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/programs/clusterctl/commands/input_file.hpp"
#include "clusterd/programs/clusterctl/commands/small_verbs.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/programs/console/api/json.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>

namespace clusterd::tool {
namespace {

using console::array_member;
using console::flag_member;
using console::number_member;
using console::text_member;

constexpr char const* service_directory = "/var/lib/clusterd-witness";
constexpr char const* witness_unit = "clusterd-witness.service";

struct WitnessRequest {
    std::string directory = service_directory;
    std::vector<std::string> addresses;
    std::optional<std::uint64_t> port;
    std::string listen;
    std::string pair;
    std::string output;
    bool no_start = false;
    bool yes = false;
};

std::string witness_program() {
    auto const folder = std::filesystem::read_symlink("/proc/self/exe").parent_path();
    auto const beside = folder / "clusterd-witness";
    return access(beside.c_str(), X_OK) == 0 ? beside : folder.parent_path() / "libexec/clusterd/clusterd-witness";
}

boost::json::value run_witness_action(char const* action, WitnessRequest const& request, std::vector<std::string> arguments = {}) {
    arguments.insert(arguments.begin(), {witness_program(), action, request.directory});
    os::ProgramResult const result = os::run_program(std::move(arguments), {.timeout = std::chrono::minutes(2)});
    if (result.code == 0) return console::parse_json(result.out);
    int const code = result.code == exit_usage || result.code == exit_refused ? result.code : exit_failed;
    throw Stop{code, result.err.empty() ? result.failure : printable(trim(result.err))};
}

// Replaces "-" by the lines of standard input.
std::vector<std::string> with_standard_input(std::vector<std::string> const& values) {
    if (values != std::vector<std::string>{"-"}) return values;
    std::string const input = read_input("-");
    if (input.size() > 16384 || input.find('\0') != std::string::npos)
        throw Stop{exit_usage, "standard input must be text of at most 16 KiB, with one value in each line"};
    std::vector<std::string> lines;
    for (std::string_view const line : split_lines(input))
        if (!trim(line).empty()) lines.emplace_back(trim(line));
    return lines;
}

std::string pair_of(WitnessRequest const& request) {
    std::vector<std::string> const names = with_standard_input({request.pair});
    if (names.size() != 1) throw Stop{exit_usage, "standard input must have one line with the name of the pair"};
    return names.front();
}

bool has_witness_unit(WitnessRequest const& request) {
    return request.directory == service_directory && systemctl::is_available();
}

void control_witness_unit(std::vector<std::string> arguments) {
    arguments.emplace_back(witness_unit);
    if (auto const result = systemctl::run(arguments, std::chrono::minutes(2)); result.code != 0)
        throw Stop{exit_failed, fmt::format("'systemctl {} {}' failed: {}\nSee 'journalctl -u clusterd-witness'. If the port is in "
                                            "use, choose another one with --port.",
                                            arguments[0], witness_unit, result.failure)};
}

// A new witness that cannot start is erased again, so that a failed command leaves nothing behind.
void start_witness_unit(WitnessRequest const& request, boost::json::value const& result) {
    try {
        control_witness_unit({flag_member(result, "changed") ? "restart" : "start"});
        control_witness_unit({"enable"});
    } catch (Stop const&) {
        if (!flag_member(result, "created")) throw;
        systemctl::run({"stop", witness_unit}, std::chrono::minutes(2));
        run_witness_action("erase", request);
        throw;
    }
}

void confirm_deletion(WitnessRequest const& request, std::string const& question) {
    if (request.yes) return;
    if (!user_can_answer()) throw Stop{exit_refused, "refused: this command deletes data. To confirm, add --yes"};
    if (!user_agrees(question)) throw Stop{exit_failed, "not confirmed; nothing was changed"};
}

int print_witness_result(Options const& options, boost::json::value const& result, std::string const& text) {
    std::fputs((options.json ? boost::json::serialize(result) + "\n" : text).c_str(), stdout);
    return exit_done;
}

std::string witness_state_text(boost::json::value const& result) {
    std::string addresses;
    for (auto const& address : array_member(result, "addresses"))
        addresses += (addresses.empty() ? "" : ", ") + std::string(address.as_string());
    return fmt::format("The witness for {} (port {}) is {}.\n", addresses, number_member(result, "port"),
                       flag_member(result, "running") ? "running" : "not running");
}

int init_witness(Options const& options, WitnessRequest const& request) {
    if (request.port && (*request.port < 1 || *request.port > 65535)) throw Stop{exit_usage, "--port must be from 1 to 65535"};
    std::vector<std::string> arguments;
    for (std::string const& address : with_standard_input(request.addresses)) arguments.push_back("address=" + address);
    if (request.port) arguments.push_back("port=" + std::to_string(*request.port));
    if (!request.listen.empty()) arguments.push_back("listen=" + request.listen);
    boost::json::value result = run_witness_action("init", request, arguments);
    bool outdated = flag_member(result, "changed") && flag_member(result, "running");
    if (!request.no_start && has_witness_unit(request)) {
        start_witness_unit(request, result);
        result.as_object()["running"] = true;
        outdated = false;
    }
    std::string text = witness_state_text(result);
    if (outdated) text += "Restart the witness, so that it uses the new settings.\n";
    if (!flag_member(result, "running")) text += "Start the witness with 'clusterctl witness serve'.\n";
    text += fmt::format("Allow TCP port {} in the firewall, and add a pair with 'clusterctl witness add PAIR'.\n",
                        number_member(result, "port"));
    return print_witness_result(options, result, text);
}

void save_credentials(boost::json::value const& result, std::string const& folder) {
    std::error_code ignored;  // The first write reports a folder that cannot be used.
    std::filesystem::create_directories(folder, ignored);
    auto saved = os::replace_file(folder + "/witness-header", text_member(result, "header") + "\n");
    if (saved) saved = os::replace_file(folder + "/witness.crt", text_member(result, "ca_certificate"), {.mode = 0644});
    if (!saved) throw Stop{exit_failed, saved.error() + ". Run the command again with another --output"};
}

// The secret is printed only as JSON, so that it does not stay in a terminal's history.
int add_witness_pair(Options const& options, WitnessRequest const& request) {
    std::string const pair = pair_of(request);
    boost::json::value const result = run_witness_action("add", request, {"pair=" + pair});
    std::string const folder = request.output.empty() && !options.json ? "witness-" + pair : request.output;
    if (!folder.empty()) save_credentials(result, folder);
    std::string text = fmt::format(
        "The pair {0} {1}. Its credentials are in the directory {2}.\n\n"
        "To fetch them, run 'clusterctl witness connect HOST {0}' on a node. If you distribute them yourself:\n"
        "1. Install witness-header (mode 0600) and witness.crt in /etc/clusterd/ on one node, and delete them here.\n"
        "2. Put this element into cluster.xml:\n"
        "     <quorum url=\"{3}\" header-file=\"/etc/clusterd/witness-header\" ca-file=\"/etc/clusterd/witness.crt\"/>\n",
        pair, flag_member(result, "created") ? "was added" : "exists already", folder, text_member(result, "url"));
    if (flag_member(result, "initialised"))
        text += "\nA cluster already uses this pair. For another cluster, add a pair with another name.\n";
    else
        text += fmt::format(
            "3. For a new cluster, run this command on one node:\n"
            "     clusterctl quorum init {} --cluster {} --header-file /etc/clusterd/witness-header "
            "--ca-file /etc/clusterd/witness.crt\n",
            text_member(result, "url"), pair);
    return print_witness_result(options, result, text);
}

int list_witness_pairs(Options const& options, WitnessRequest const& request) {
    boost::json::value const result = run_witness_action("list", request);
    Table table;
    table.add({{"PAIR", Tone::faint}, {"URL", Tone::faint}, {"LAST WRITE", Tone::faint}});
    for (auto const& pair : array_member(result, "pairs"))
        table.add({{text_member(pair, "pair")},
                   {text_member(pair, "url")},
                   {flag_member(pair, "initialised") ? text_member(pair, "last_write") : "not initialised"}});
    std::string const pairs = array_member(result, "pairs").empty()
                                  ? "There are no pairs. Add one with 'clusterctl witness add PAIR'.\n"
                                  : "\n" + table.text(stdout_paint());
    return print_witness_result(options, result, witness_state_text(result) + pairs);
}

int remove_witness_pair(Options const& options, WitnessRequest const& request) {
    std::string const pair = pair_of(request);
    confirm_deletion(request,
                     fmt::format("A cluster that still uses the pair {} loses its third vote. Remove the pair?", printable(pair)));
    boost::json::value const result = run_witness_action("remove", request, {"pair=" + pair});
    return print_witness_result(options, result,
                                flag_member(result, "removed") ? fmt::format("The pair {} was removed.\n", pair)
                                                               : fmt::format("There is no pair {}; nothing to do.\n", pair));
}

int erase_witness(Options const& options, WitnessRequest const& request) {
    confirm_deletion(request, "Stop the witness, and delete its certificates?");
    boost::json::value const result = run_witness_action("erase", request);
    bool const erased = flag_member(result, "erased");
    if (erased && has_witness_unit(request)) control_witness_unit({"disable", "--now"});
    return print_witness_result(options, result, erased ? "The witness was erased.\n" : "No witness is set up; nothing to do.\n");
}

int serve_witness(Options const& /*options*/, WitnessRequest const& request) {
    std::string const program = witness_program();
    execl(program.c_str(), program.c_str(), "serve", request.directory.c_str(), nullptr);
    throw Stop{exit_failed, program + " cannot be run: " + errno_text() + ". Check that clusterd is completely installed"};
}

}  // namespace

void add_witness(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const request = std::make_shared<WitnessRequest>();
    if (char const* const path = std::getenv("CLUSTERD_WITNESS_DIRECTORY"); path != nullptr && *path != 0)
        request->directory = path;
    auto const witness = app.add_subcommand("witness", "Run a witness on this machine, as the third vote of other pairs");
    witness.require_subcommand();
    auto const command = [&](char const* name, int (*action)(Options const&, WitnessRequest const&), char const* help) {
        Syntax const verb = witness.add_subcommand(name, help);
        verb.add_option("--directory", request->directory, "The witness's data (or set $CLUSTERD_WITNESS_DIRECTORY)")
            .capture_default_str()
            .type_name("PATH");
        verb.callback([&options, &chosen, request, action] {
            chosen = [&options, request, action] {
                if (!options.remote.empty()) throw Stop{exit_usage, "run this command on the witness's machine, without --remote"};
                if (request->directory.size() > 1) request->directory = std::string(trim_end(request->directory, "/"));
                return action(options, *request);
            };
        });
        return verb;
    };
    char const* const pair_help = "The pair's name, usually the cluster's name; use - for standard input";

    Syntax const init = command("init", init_witness, "Create the witness's certificates, and start the witness's service");
    init.add_option("ADDRESS", request->addresses,
                    "An IP address or host name by which nodes reach this machine; - reads standard input")
        .required();
    init.add_option("--port", request->port, "The TCP port (default: 7781)").type_name("PORT");
    init.add_option("--listen", request->listen, "Listen only on this address instead of all addresses").type_name("ADDRESS");
    init.add_flag("--no-start", request->no_start, "Do not enable or start clusterd-witness.service");

    Syntax const add = command("add", add_witness_pair, "Add a pair and save its credentials, or save its credentials again");
    add.add_option("PAIR", request->pair, pair_help).required();
    add.add_option("--output", request->output, "The directory for the credentials (default: witness-PAIR; with --json, none)")
        .type_name("PATH");

    setup::add_witness_connect(witness, options, chosen);
    command("list", list_witness_pairs, "List the pairs, and show whether the witness is running");

    Syntax const remove = command("remove", remove_witness_pair, "Delete a pair's credentials and data");
    remove.add_option("PAIR", request->pair, pair_help).required();
    remove.add_flag("--yes", request->yes, "Do not ask for confirmation");

    command("erase", erase_witness, "Stop a witness that has no pairs, and delete its certificates")
        .add_flag("--yes", request->yes, "Do not ask for confirmation");
    command("serve", serve_witness, "Run the witness in the foreground, as clusterd-witness.service does");
}

}  // namespace clusterd::tool
