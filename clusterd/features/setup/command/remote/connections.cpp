// The functions of helper_machine.hpp that make a connection.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/command/network_probes.hpp"
#include "clusterd/features/setup/command/plan.hpp"
#include "clusterd/features/setup/command/remote/helper_machine.hpp"
#include "clusterd/features/setup/command/remote/ssh_login.hpp"
#include "clusterd/features/setup/command/remote/sudo_caller.hpp"
#include "clusterd/features/setup/command/setup_verb.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"

#include <fmt/format.h>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

namespace clusterd::tool::setup {
namespace {

constexpr std::chrono::seconds join_handshake_limit{10};
constexpr int join_port_beside_daemon = 7783;

// The kernel ends the connection if the other machine does not respond for 20 s.
void tune_join_socket(int fd) {
    auto const set = [fd](int level, int option, int value) { ::setsockopt(fd, level, option, &value, sizeof value); };
    set(IPPROTO_TCP, TCP_NODELAY, 1);
    set(IPPROTO_TCP, TCP_USER_TIMEOUT, 20'000);
    set(SOL_SOCKET, SO_KEEPALIVE, 1);
    set(IPPROTO_TCP, TCP_KEEPIDLE, 5);
    set(IPPROTO_TCP, TCP_KEEPINTVL, 5);
}

std::unique_ptr<HelperMachine> wait_for_join(std::string const& host, ConnectOptions const& options, Dialog const& dialog) {
    Duration const timeout = options.join_timeout;
    int const port = options.beside_daemon ? join_port_beside_daemon : link_port;
    std::string const address = resolve_host(host);
    if (address.empty()) throw Stop{exit_failed, fmt::format("the name {} is not known. Use the machine's IP address", host)};
    std::string const own_address = source_address_for(address);
    UniqueFd const listener = listen_on_tcp_port(own_address, port);
    std::string const code = new_join_code();
    dialog.say(fmt::format("Run this command as root on {}. It works once, within {}. Keep it secret until then.", host,
                           format_duration(timeout)));
    dialog.print(fmt::format("\n    clusterctl join {}{} {}\n\n", port == link_port ? "" : fmt::format("--port {} ", port),
                             own_address, code));
    Instant const deadline = boot_now() + timeout;
    while (!interrupted && boot_now() < deadline) {
        if (!wait_for(listener.get(), POLLIN, boot_now() + std::chrono::milliseconds(100))) continue;
        UniqueFd connection(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
        if (!connection) continue;
        tune_join_socket(connection.get());
        auto channel = std::make_unique<Channel>(std::move(connection));
        if (channel->encrypt(JoinCipher::Side::setup, code, join_handshake_limit) &&
            channel->receive(join_handshake_limit) == helper_greeting)
            return std::make_unique<HelperMachine>(host, std::move(channel));
        if (!interrupted) dialog.say("A connection without the right code was refused. Setup keeps waiting.");
    }
    if (interrupted) throw Stop{exit_interrupted, "setup was interrupted"};
    throw Stop{exit_timed_out,
               fmt::format("{} did not join within {}. --timeout sets a longer time", host, format_duration(timeout))};
}

std::unique_ptr<HelperMachine> reach_helper(std::string const& host, ConnectOptions const& options, Dialog const& dialog) {
    if (options.join) return wait_for_join(host_without_user(host), options, dialog);
    StartedHelper started = start_over_ssh(host, options, dialog);
    if (started.machine) return std::move(started.machine);
    if (started.exit_code == exit_usage)
        throw Stop{exit_failed, host + " has an older version of clusterd. Install the same package on all machines"};
    constexpr int ssh_has_failed = 255;
    bool const has_logged_in = started.exit_code > 0 && started.exit_code != ssh_has_failed;
    std::string const failure = has_logged_in ? fmt::format("the login on {} cannot become root ({})", host, started.last_error())
                                              : fmt::format("ssh to {} failed ({})", host, started.last_error());
    if (started.errors.find("REMOTE HOST IDENTIFICATION HAS CHANGED") != std::string::npos && !dialog.asks())
        throw Stop{exit_refused,
                   fmt::format("the ssh host key of {0} has changed. If that machine was reinstalled, run 'ssh-keygen -R "
                               "{0}', and accept the new key with 'ssh {1} true'. Or add --join to connect without ssh",
                               host_without_user(host), host)};
    std::string const caller = sudo_caller();
    std::string const remedy = has_logged_in
                                   ? "Use a user who may run sudo there. Its password can be typed only on a terminal. Or"
                                   : fmt::format("Make 'ssh {} true' work for {}, or", host, caller.empty() ? "root" : caller);
    if (!dialog.asks()) throw Stop{exit_failed, fmt::format("{}. {} add --join to connect without ssh", failure, remedy)};
    dialog.say(fmt::format("Setup connects without ssh, because {}.", failure));
    return wait_for_join(host_without_user(host), options, dialog);
}

}  // namespace

std::unique_ptr<HelperMachine> connect_locally() {
    StartedHelper started = StartingHelper({.argv = {own_program(), std::string(helper_argument)}, .own_process_group = true})
                                .await_greeting("this machine");
    if (!started.machine) throw Stop{exit_failed, "setup's helper process did not start: " + started.last_error()};
    return std::move(started.machine);
}

std::unique_ptr<HelperMachine> connect_to(std::string const& host, ConnectOptions const& options, Dialog const& dialog) {
    std::unique_ptr<HelperMachine> machine = reach_helper(host, options, dialog);
    std::string const version = machine->version();
    if (version != CLUSTERD_VERSION)
        throw Stop{exit_failed, fmt::format("{} has clusterd {}, but this machine has {}. Install the same package on all machines",
                                            machine->name, version, CLUSTERD_VERSION)};
    return machine;
}

std::unique_ptr<Channel> connect_to_setup(std::string const& host, int port, std::string const& code) {
    std::string const address = resolve_host(host);
    if (address.empty()) throw Stop{exit_failed, fmt::format("the name {} is not known. Copy the line that setup printed", host)};
    UniqueFd connection;
    try {
        connection = connect_tcp(address, port);
    } catch (Stop const& stop) {
        throw Stop{exit_failed,
                   fmt::format("cannot connect to {0} on TCP port {1} ({2}). Make sure that 'clusterctl setup' is still "
                               "waiting there, and that the firewall of {0} allows that port",
                               host, port, stop.message)};
    }
    tune_join_socket(connection.get());
    auto channel = std::make_unique<Channel>(std::move(connection));
    if (!channel->encrypt(JoinCipher::Side::join, code, 3 * join_handshake_limit))
        throw Stop{exit_failed, fmt::format("no setup is waiting on {}. A join command works only once", host)};
    return channel;
}

}  // namespace clusterd::tool::setup
