// The options of `clusterctl setup` and `clusterctl join`, and the command `join`. See setup_verb.hpp.
#include "clusterd/features/setup/command/setup_verb.hpp"

#include "clusterd/features/protect/command/protect_verb.hpp"
#include "clusterd/features/setup/command/procedure.hpp"
#include "clusterd/features/setup/command/remote/helper.hpp"
#include "clusterd/features/setup/command/session.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::tool::setup {
namespace {

int join_setup(Options const& options, std::string const& host, int port, std::string code) {
    if (auto const error = check_host(host))
        throw Stop{exit_usage, "'" + host + "' is not an address. Copy the line that setup printed"};
    if (::geteuid() != 0) throw Stop{exit_refused, "join changes this machine, so it needs root. Run the command with sudo"};
    Dialog const dialog(options.json, false);
    catch_interrupts({SIGHUP});
    std::signal(SIGPIPE, SIG_IGN);
    if (code.empty() && dialog.asks()) code = dialog.ask_secret("The code that setup printed");
    if (!is_join_code(code))
        throw Stop{exit_usage, "the code must be four groups of eight characters. Copy the whole line that setup printed"};
    std::unique_ptr<Channel> const channel = connect_to_setup(host, port, code);
    HelperOutcome const outcome = serve_setup(*channel, [&](std::string const& progress) { dialog.say(progress); });
    int const failure = interrupted ? exit_interrupted : exit_failed;
    if (outcome.end == HelperOutcome::End::never_contacted)
        throw Stop{interrupted ? exit_interrupted : exit_refused,
                   "setup on " + host + " did not accept the code. Copy the whole line again"};
    if (outcome.end == HelperOutcome::End::unchanged)
        throw Stop{failure, "setup ended without changing this machine. See its output on " + host};
    if (outcome.end == HelperOutcome::End::unfinished && outcome.not_undone.empty())
        throw Stop{failure, "setup did not finish. Run it again on " + host};
    if (outcome.end != HelperOutcome::End::kept && !outcome.not_undone.empty())
        throw Stop{failure, fmt::format("setup did not finish, and these changes could not be undone: {}",
                                        fmt::join(outcome.not_undone, "; "))};
    if (outcome.end == HelperOutcome::End::undone)
        throw Stop{failure, "setup did not finish, and its changes on this machine were undone. See its output on " + host};
    std::puts(options.json ? "{\"changed\":true}" : "Setup has finished, and this machine is ready.");
    return exit_done;
}

void add_package_option(Syntax const& verb, Answers& answers) {
    verb.add_option("--package", answers.package, "Install this .deb or .rpm file over ssh on each machine that lacks clusterd")
        .type_name("FILE");
}

void add_vote_options(Syntax const& verb, Answers& answers) {
    verb.add_option("--witness", answers.witness,
                    "Third vote: set up a witness on this third machine, which needs the clusterd package")
        .type_name("HOST");
    verb.add_option("--quorum-disk", answers.quorum_disk, "Third vote: an empty shared disk that has this path on both machines")
        .type_name("PATH");
    auto const etcd =
        verb.add_option("--etcd", answers.etcd, "Third vote: the client URLs of an etcd cluster, separated by commas");
    etcd.type_name("URLS");
    auto const file = [&](char const* name, std::string& value, std::string const& what) {
        verb.add_option(name, value, "A file with " + what + ". Setup copies the file to both nodes").type_name("FILE").needs(etcd);
    };
    file("--etcd-ca-file", answers.etcd_ca_file, "the CA certificate of etcd");
    file("--etcd-certificate-file", answers.etcd_certificate_file, "a client certificate for etcd");
    file("--etcd-key-file", answers.etcd_key_file, "the private key of that client certificate");
    file("--etcd-header-file", answers.etcd_header_file, "additional HTTP headers for etcd");
    auto const agent =
        verb.add_option("--fence-agent", answers.fence_agent, "Third vote: fence devices with this agent, such as fence_ipmilan");
    agent.type_name("PROGRAM");
    verb.add_option(
            "--fence-param", answers.fence_parameters,
            "A parameter of the device that powers off the named node, or of both devices. Repeat the option for each parameter")
        .type_name("[NODE:]NAME=VALUE")
        .needs(agent);
    verb.add_option("--fence-secret", answers.fence_secret_files,
                    "Like --fence-param, for a secret value in the first line of a file")
        .type_name("[NODE:]NAME=FILE")
        .needs(agent);
    verb.add_option("--fence-timeout", answers.fence_timeout,
                    "How long a fencing may take. The standby waits this long before it fences the owner (default: 30s)")
        .type_name("DURATION")
        .needs(agent);
    verb.add_option("--gateway", answers.gateway,
                    "Third vote: only a router. This vote is weaker, and does not prevent every split brain")
        .type_name("ADDRESS");
    verb.add_option(
            "--shares-data", answers.shares_data,
            "Whether the service writes to shared or replicated data. Such a service never fails over on the vote of a gateway")
        .type_name("yes|no");
    verb.add_option("--overwrite", answers.overwrite,
                    "Destroy the third vote's present content. To confirm, give the disk's path, or else the cluster's name")
        .type_name("TEXT");
}

void add_setup(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const answers = std::make_shared<Answers>();
    auto const verb = app.add_subcommand("setup", "Turn this machine and another one into a running pair, and test a failover");
    verb.add_option("--peer", answers->peer, "The other machine, as HOST or USER@HOST for ssh").type_name("HOST");
    verb.add_option("--address", answers->address, "The virtual IP address: an unused address that clients will use")
        .type_name("ADDRESS");
    verb.add_option("--service", answers->services,
                    "A systemd service that moves with the address, or 'none'. Repeat the option for more services")
        .type_name("UNIT");
    verb.add_option("--protect", answers->protect,
                    "A running application to protect with its data, files and jobs. Repeat the option for each of its units")
        .type_name("UNIT");
    verb.add_flag("--no-protect", answers->no_protect, "Move only the services, even if their state stays behind");
    protect::add_plan_options(verb, answers->storage, answers->replicate, answers->with, answers->without);
    verb.add_option("--database", answers->database, "Adopt this database server, and replicate it to the other machine")
        .type_name("postgres|mariadb|redis");
    verb.add_option("--primary", answers->primary, "If both machines' databases have data: the host name of the right one")
        .type_name("TEXT");
    verb.add_option("--root-password-file", answers->root_password_file,
                    "MariaDB: a file with the password of root, if root needs one")
        .type_name("FILE");
    auto const from = verb.add_option("--from", answers->from, "Take the running services over from this cluster manager");
    from.type_name("keepalived|pacemaker");
    verb.add_flag("--accept-differences", answers->accept_differences,
                  "With --yes: continue although clusterd would behave differently")
        .needs(from);
    verb.add_flag("--undo", answers->undo, "Give the services back to the manager that --from replaced, and remove the cluster");
    add_vote_options(verb, *answers);
    verb.add_option("--port", answers->port, "The TCP port for the first service's health check, or 'none' (default: detected)")
        .type_name("PORT");
    verb.add_option("--finish-connections", answers->finish_connections,
                    "How long open connections may finish after a move (default: 60s for web servers and proxies that run "
                    "on both machines, and otherwise 0s)")
        .type_name("DURATION")
        .excludes(from);
    verb.add_option("--name", answers->name, "The cluster's name (default: both host names)").type_name("TEXT");
    verb.add_option("--group", answers->group, "The group's name (default: the first service's name)").type_name("TEXT");
    verb.add_option("--link", answers->links,
                    "A link for heartbeats. Repeat the option for more links (default: every shared subnet)")
        .type_name("LOCAL,PEER");
    verb.add_option("--private-link", answers->private_links,
                    "Do not encrypt the replication on the link with this address, because nobody else can reach its cable")
        .type_name("ADDRESS");
    verb.add_option("--timing", answers->timing,
                    "default, fast, ultra, vm, wan, or a permit such as 3s (default: chosen from measurements)")
        .type_name("PROFILE");
    verb.add_flag("--join", answers->join, "Do not use ssh. Print a one-time 'clusterctl join' command for each other machine");
    add_package_option(verb, *answers);
    verb.add_flag("--open-ports", answers->open_ports, "Open the cluster's own ports in ufw or firewalld without asking");
    verb.add_flag("--no-files", answers->no_files, "Do not keep the service's configuration files equal on both nodes");
    verb.add_flag("--no-test", answers->skip_test, "Do not test a failover");
    verb.add_flag("--keep-key", answers->keep_key, "If setup replaces a reinstalled node: do not rotate the key");
    verb.add_flag("--dry-run", answers->dry_run, "Test the machines and print the plan and the configuration, but change nothing");
    verb.add_flag("--yes", answers->yes, "Ask no questions, and accept the proposed answers");
    verb.footer(
        "On a terminal, setup asks for what is missing. Example:\n"
        "  clusterctl setup --peer 10.0.0.12 --address 10.0.0.100 --service nginx --witness 10.0.0.9");
    verb.callback([&options, &chosen, answers] { chosen = [&options, answers] { return run_setup(options, *answers); }; });
}

}  // namespace

void add_setup_and_join(Syntax const& app, Options const& options, Chosen& chosen) {
    add_setup(app, options, chosen);
    auto const words = std::make_shared<std::array<std::string, 2>>();
    auto const verb =
        app.add_subcommand("join", "Let a waiting 'clusterctl setup' on another machine set up this machine, without ssh");
    verb.add_option("ADDRESS", words->at(0), "The address of the machine on which setup is waiting").required();
    verb.add_option("CODE", words->at(1), "The one-time code that setup printed. Omit the code to type it at a prompt");
    auto const port = std::make_shared<int>(link_port);
    verb.add_option("--port", *port, "The TCP port on which setup is waiting").type_name("PORT").range(1, UINT16_MAX);
    verb.callback([&options, &chosen, words, port] {
        chosen = [&options, words, port] { return join_setup(options, words->at(0), *port, words->at(1)); };
    });
}

void add_replace_node(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const answers = std::make_shared<Answers>();
    auto const node = std::make_shared<std::string>();
    auto const verb = app.add_subcommand("replace-node", "Bring a blank machine into the pair in place of a lost node");
    verb.add_option("NODE", *node, "The lost node. The new machine needs its host name and addresses, and the clusterd package")
        .required();
    verb.add_option("--host", answers->peer, "The new machine, as HOST or USER@HOST for ssh (default: the node's first link)")
        .type_name("HOST");
    verb.add_flag("--join", answers->join, "Do not use ssh. Print a one-time 'clusterctl join' command for the new machine");
    add_package_option(verb, *answers);
    verb.add_flag("--open-ports", answers->open_ports, "Open the cluster's own ports in ufw or firewalld without asking");
    verb.add_flag("--keep-key", answers->keep_key,
                  "Do not rotate the key. This is safe only if the old machine can never start again");
    verb.add_flag("--dry-run", answers->dry_run, "Print the plan and the missing packages, but change nothing");
    verb.add_flag("--yes", answers->yes, "Ask no questions");
    verb.callback([&options, &chosen, answers, node] {
        chosen = [&options, answers, node] { return run_replace_node(options, *node, *answers); };
    });
}

void add_witness_connect(Syntax const& witness, Options const& options, Chosen& chosen) {
    auto const answers = std::make_shared<Answers>();
    auto const verb =
        witness.add_subcommand("connect", "On a node: start a witness on another machine, and make it this pair's third vote");
    verb.add_option("HOST", answers->witness, "The witness's machine, as HOST or USER@HOST for ssh").required();
    auto const pair =
        verb.add_option("PAIR", answers->name, "Only add a pair of this name to the witness, and fetch its credentials");
    verb.add_flag("--open-ports", answers->open_ports, "Open the witness's port in its ufw or firewalld without asking")
        .excludes(pair);
    verb.add_flag("--dry-run", answers->dry_run, "Print the plan, but change nothing").excludes(pair);
    verb.add_flag("--yes", answers->yes, "Ask no questions");
    verb.add_flag("--join", answers->join, "Do not use ssh. Print a one-time 'clusterctl join' command for the witness's machine");
    add_package_option(verb, *answers);
    verb.callback(
        [&options, &chosen, answers] { chosen = [&options, answers] { return run_witness_connect(options, *answers); }; });
}

int run_helper() {
    Channel channel{UniqueFd(STDIN_FILENO), UniqueFd(STDOUT_FILENO)};
    return serve_setup(channel, [](std::string const&) {}).not_undone.empty() ? exit_done : exit_failed;
}

}  // namespace clusterd::tool::setup
