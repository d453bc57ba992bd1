#include "clusterd/programs/console/local/privileged_process.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/cluster/call_line.hpp"
#include "clusterd/programs/console/local/channel.hpp"
#include "clusterd/programs/console/local/gatekeeper.hpp"
#include "clusterd/programs/console/local/network_process.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <stdexcept>
#include <thread>

namespace clusterd::console {
namespace {

constexpr int most_concurrent_calls = 64;

// Killed and reaped on destruction.
class WebServerProcess {
public:
    explicit WebServerProcess(LocalSettings const& settings) {
        int sockets[2] = {-1, -1};
        int log_ends[2] = {-1, -1};
        if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0 || pipe2(log_ends, O_CLOEXEC) != 0)
            throw std::runtime_error("cannot start the web server: " + errno_text());
        control.reset(sockets[0]);
        log.reset(log_ends[0]);
        UniqueFd const child_control(sockets[1]);
        UniqueFd const child_log(log_ends[1]);
        pid_t const parent = getpid();
        pid_ = fork();  // The child executes no other program, so os::ChildProcess cannot start it.
        if (pid_ < 0) throw std::runtime_error("cannot start the web server: " + errno_text());
        if (pid_ > 0) return;
        // The child keeps no descriptor of the caller, least of all the terminal.
        for (int const standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) dup2(child_log.get(), standard);
        constexpr int control_number = 3;
        dup2(child_control.get(), control_number);
        closefrom(control_number + 1);
        run_network_process(settings, control_number, parent);
    }
    ~WebServerProcess() {
        kill(pid_, SIGKILL);
        waitpid(pid_, nullptr, 0);
    }
    WebServerProcess(WebServerProcess const&) = delete;
    WebServerProcess& operator=(WebServerProcess const&) = delete;

    std::uint16_t wait_for_port() const {
        std::uint16_t port = 0;
        if (recv(control.get(), &port, sizeof port, 0) == sizeof port) return port;
        auto const message = os::read_up_to(log.get(), 4096);
        throw std::runtime_error(message && !message->empty() ? std::string(trim(*message)) : "the web server did not start");
    }

    UniqueFd control;
    UniqueFd log;

private:
    pid_t pid_ = -1;
};

// The threads of the calls share it, because they may outlive run_privileged_process().
struct CallService {
    CallService(ClusterSettings const& settings, Identity caller) : cluster(settings), gatekeeper(cluster, std::move(caller)) {}
    DirectCluster cluster;
    Gatekeeper gatekeeper;
    std::atomic<int> calls = 0;
};

void answer_call(std::shared_ptr<CallService> const& service, UniqueFd const& line) {
    serve_call(line.get(), [&service](SignedCall const& message) { return service->gatekeeper.answer(message, Clock::now()); });
    --service->calls;
}

Identity caller_identity(LocalSettings const& settings) {
    Role role = settings.read_only ? Role::look : role_of_this_process(settings.cluster.socket);
    if (!is_loopback_address(settings.address)) role = std::min(role, Role::operate);
    return {printable_ascii(settings.user), role};
}

std::string base_url(std::string host, std::uint16_t port) {
    char name[256] = "";
    if ((host == "0.0.0.0" || host == "::") && gethostname(name, sizeof name - 1) == 0) host = name;
    return fmt::format("http://{}:{}/", host.find(':') == std::string::npos ? host : "[" + host + "]", port);
}

void print_introduction(LocalSettings const& settings, Identity const& caller, std::uint16_t port) {
    constexpr char const* rights[] = {"read-only access", "the right to operate the cluster, but not to change its configuration",
                                      "the right to operate the cluster and to change its configuration"};
    fmt::print(stderr, "The console is running for {}, with {}.\n", caller.user, rights[static_cast<int>(caller.role)]);
    if (settings.address == "127.0.0.1")
        fmt::print(stderr, "From another machine, first open a tunnel: ssh -L {0}:127.0.0.1:{0} THIS-NODE\n", port);
    fmt::print(stderr, "Each link works once, within 15 minutes. Press Enter for another link, or Ctrl-C to stop.\n");
}

UniqueFd stop_signals() {
    sigset_t signals;
    sigemptyset(&signals);
    for (int const number : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&signals, number);
    sigprocmask(SIG_BLOCK, &signals, nullptr);
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGTTIN, SIG_IGN);  // In the background, reading the terminal then fails instead of stopping the process.
    return UniqueFd(signalfd(-1, &signals, SFD_CLOEXEC));
}

// Stops watching the descriptor at its end.
std::string read_if_ready(pollfd& watched) {
    if (watched.revents == 0) return {};
    char buffer[4096];
    ssize_t const size = read(watched.fd, buffer, sizeof buffer);
    if (size <= 0) watched.fd = -1;
    return {buffer, static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

}  // namespace

void run_privileged_process(LocalSettings const& settings) {
    WebServerProcess const server(settings);
    std::uint16_t const port = server.wait_for_port();
    UniqueFd const signals = stop_signals();
    Identity const caller = caller_identity(settings);
    auto const service = std::make_shared<CallService>(settings.cluster, caller);
    auto const print_url = [&] {
        std::string const url = base_url(settings.address, port) + "#token=" + service->gatekeeper.new_token(Clock::now());
        (void)os::write_all(STDOUT_FILENO, (settings.json ? JsonObject{{"url", url}}.text() : url) + "\n");
    };
    if (!is_loopback_address(settings.address))
        fmt::print(stderr, "warning: the connection is not encrypted. Prefer an ssh tunnel, or clusterd-remote with TLS.\n");
    if (!settings.json) print_introduction(settings, caller, port);
    print_url();
    pollfd watched[] = {
        {signals.get(), POLLIN, 0}, {server.control.get(), POLLIN, 0}, {server.log.get(), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
    auto& [stop, calls, log, input] = watched;
    while (true) {
        if (poll(watched, std::size(watched), -1) < 0) continue;
        if (stop.revents != 0) return;
        std::string const logged = read_if_ready(log);
        for (std::string_view const line : split_lines(logged)) std::fprintf(stderr, "%s\n", printable_ascii(line).c_str());
        for (char const typed : read_if_ready(input))
            if (typed == '\n') print_url();
        if (calls.revents == 0) continue;
        UniqueFd line = accept_call(calls.fd);
        if (!line) throw std::runtime_error("the console's web server has stopped unexpectedly. Start the console again");
        if (service->calls >= most_concurrent_calls) continue;
        ++service->calls;
        std::thread(answer_call, service, std::move(line)).detach();
    }
}

}  // namespace clusterd::console
