#include "clusterd/programs/clusterctl/console/console_verb.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"

#include <arpa/inet.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <memory>

namespace clusterd::tool {
namespace {

struct ConsoleOptions {
    std::string address = "127.0.0.1";
    std::optional<std::uint64_t> port;
    std::vector<std::string> host_names;
    std::string fleet;
    std::string peer_url;
    std::string assets;
    std::vector<std::string> operators, admins, administrators, revoked;
    bool enable = false;
    bool disable = false;
    bool read_only = false;
    bool check_input = false;
};

void check_console_options(Options const& options, ConsoleOptions const& console) {
    if (options.socket.starts_with("https://"))
        throw Stop{exit_usage, "the console runs on a node and cannot use --remote. Open " + options.socket + " in a browser"};
    in6_addr parsed{};
    if (inet_pton(AF_INET, console.address.c_str(), &parsed) != 1 && inet_pton(AF_INET6, console.address.c_str(), &parsed) != 1)
        throw Stop{exit_usage, "--address " + console.address + ": an IPv4 or IPv6 address is expected"};
    if (console.port.value_or(0) > 65535) throw Stop{exit_usage, "--port must be a number from 0 to 65535"};
    if (console.enable && console.port && *console.port < 1024)
        throw Stop{exit_usage, "with --enable, --port must be at least 1024, because the permanent console is unprivileged"};
    for (std::string const& user : console.revoked)
        if (std::ranges::count(console.administrators, user) + std::ranges::count(console.operators, user) != 0)
            throw Stop{exit_usage, "--revoke " + user + " contradicts the role for that user. Run two commands"};
    if (console.read_only && !console.administrators.empty())
        throw Stop{exit_usage, "--read-only allows no changes, so it excludes --administrator"};
    if (!console.fleet.empty() && options.files.certificate.empty())
        throw Stop{exit_usage, "--fleet needs --certificate, because the other pairs accept only clients with a certificate"};
}

[[noreturn]] void become_console(Options const& options, ConsoleOptions const& console) {
    auto const status = parse_status(Daemon(options.socket).get("/v1/status"));
    auto const self = std::filesystem::read_symlink("/proc/self/exe");
    auto program = self.parent_path() / "clusterd-console";
    if (access(program.c_str(), X_OK) != 0) program = self.parent_path().parent_path() / "libexec/clusterd/clusterd-console";
    std::vector<std::string> arguments{program,
                                       "clusterctl=" + self.string(),
                                       "socket=" + options.socket,
                                       "certificate=" + options.files.certificate,
                                       "ca=" + options.files.authority,
                                       "user=" + user_name(),
                                       "cluster=" + (status ? status->cluster : ""),
                                       "address=" + console.address,
                                       "port=" + (console.port ? std::to_string(*console.port) : ""),
                                       "fleet=" + console.fleet,
                                       "peer-url=" + console.peer_url,
                                       "assets=" + console.assets,
                                       console.read_only ? "read-only=yes" : "read-only=no",
                                       options.json ? "json=yes" : "json=no"};
    for (std::string const& name : console.host_names) arguments.push_back("host=" + name);
    std::vector<char*> argv;
    for (std::string& argument : arguments) argv.push_back(argument.data());
    argv.push_back(nullptr);
    execv(argv.front(), argv.data());
    throw Stop{exit_failed, program.string() + " cannot be run: " + errno_text() + ". Check that clusterd is completely installed"};
}

void add_role_options(Syntax const& verb, Argument const& enable, ConsoleOptions& console) {
    verb.add_option("--administrator", console.administrators,
                    "Let this user change everything in the console. That equals root on both nodes")
        .type_name("USER")
        .needs(enable);
    verb.add_option("--operator", console.operators,
                    "Let this user move, start and stop groups, as a member of the group clusterd-admin on both nodes")
        .type_name("USER")
        .needs(enable);
    verb.add_option("--admin", console.admins, "The same as --operator").type_name("USER").needs(enable);
    verb.add_option("--revoke", console.revoked, "Take every role away from this user").type_name("USER").needs(enable);
}

ConsoleSetup wanted_setup(ConsoleOptions const& console) {
    ConsoleSetup wanted{.names = console.host_names, .admins = console.operators, .read_only = console.read_only};
    if (!console.administrators.empty()) wanted.administrators = console.administrators;
    if (!console.revoked.empty()) wanted.revoked = console.revoked;
    if (console.port) wanted.port = static_cast<std::uint16_t>(*console.port);
    return wanted;
}

}  // namespace

void add_console(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const console = std::make_shared<ConsoleOptions>();
    auto const verb = app.add_subcommand("console", "Start the web console with your rights, and print a link that logs you in");
    auto const enable =
        verb.add_flag("--enable", console->enable, "Run the console permanently on both nodes, with TLS and Linux passwords");
    add_role_options(verb, enable, *console);
    verb.add_flag("--disable", console->disable, "Turn the permanent console off on both nodes").excludes(enable);
    verb.add_option("--address", console->address,
                    "The address to listen on. The configuration can be changed only if this is a loopback address")
        .capture_default_str()
        .type_name("ADDRESS")
        .excludes(enable);
    verb.add_option("--port", console->port, "The TCP port (default: 7782, or a free port if 7782 is in use; with --enable, 7781)")
        .type_name("PORT");
    verb.add_option("--host", console->host_names, "Another host name that browsers use to reach the console").type_name("NAME");
    verb.add_flag("--read-only", console->read_only, "Allow no actions, even if you have the right to run them");
    verb.add_option("--fleet", console->fleet, "A file that lists other pairs to show. It needs --certificate and usually --ca")
        .type_name("FILE")
        .excludes(enable);
    verb.add_option("--peer-url", console->peer_url, "The peer's console, which the page offers if this node fails")
        .type_name("URL")
        .excludes(enable);
    verb.add_option("--assets", console->assets, "Serve the page from this directory instead of the installed one")
        .type_name("PATH")
        .excludes(enable);
    verb.add_flag("--check-input", console->check_input,
                  "For the console's own use: check the configuration on standard input without running any agent, and print JSON");
    verb.callback([&options, &chosen, console] {
        std::ranges::copy(console->admins, std::back_inserter(console->operators));
        chosen = [&options, console] {
            if (console->check_input) return check_console_input(options);
            check_console_options(options, *console);
            if (!console->enable && !console->disable) become_console(options, *console);
            return switch_permanent_console(options, console->enable, wanted_setup(*console));
        };
    });
}

}  // namespace clusterd::tool
