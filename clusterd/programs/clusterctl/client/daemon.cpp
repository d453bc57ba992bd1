// HTTP over the daemon's Unix socket, or HTTPS to a clusterd-remote.
#include "clusterd/programs/clusterctl/client/daemon.hpp"

#include "clusterd/programs/clusterctl/client/local_request.hpp"
#include "clusterd/programs/clusterctl/client/remote_request.hpp"
#include "clusterd/wire/api.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <thread>

namespace clusterd::tool {

std::atomic<bool> interrupted{false};

void catch_interrupts(std::initializer_list<int> also) {
    struct sigaction action {};
    action.sa_handler = [](int) { interrupted = true; };
    for (int const signal : {SIGINT, SIGTERM}) sigaction(signal, &action, nullptr);
    for (int const signal : also) sigaction(signal, &action, nullptr);
}

namespace {

ClientFiles client_files;
Duration longest_answer = std::chrono::seconds(10);

}  // namespace

Stop no_answer(std::string const& where) {
    return {exit_timed_out, fmt::format("the daemon at {} accepts the connection but does not respond. The daemon may be frozen or overloaded. Check with 'systemctl status clusterd'", where)};
}
Stop answer_too_large() { return {exit_failed, "the daemon's response is larger than the limit of 16 MiB"}; }

Stop failure_of(Reply const& reply) {
    bool const refused = reply.status == 403 || reply.status == 409;
    return {.code = refused ? exit_refused : exit_failed, .message = error_of(reply.body), .reason_code = error_code_of(reply.body)};
}

void identify_by(ClientFiles files) {
    client_files = std::move(files);
}

void wait_at_most(Duration timeout) {
    longest_answer = std::min(longest_answer, std::max<Duration>(timeout, std::chrono::seconds(1)));  // a daemon that is well needs a moment, too
}
Duration answer_within() { return longest_answer; }

struct Daemon::Impl {
    std::optional<LocalDaemon> local;
    std::optional<RemoteDaemon> remote;
};

Daemon::Daemon(std::string socket) : impl_(std::make_unique<Impl>()) {
    if (socket.starts_with("https://"))
        impl_->remote.emplace(std::move(socket), client_files);
    else
        impl_->local.emplace(std::move(socket));
}

Daemon::~Daemon() = default;

Reply Daemon::request(std::string const& method, std::string const& path, std::string const& body, Duration patience) {
    Reply reply = impl_->remote ? impl_->remote->request(method, path, body, patience) : impl_->local->request(method, path, body, patience);
    if (reply.status == 403) throw failure_of(reply);
    return reply;
}

std::string Daemon::get(std::string const& path, Duration patience) {
    Reply reply = request("GET", path, "", patience);
    if (!reply.ok()) throw failure_of(reply);
    return std::move(reply.body);
}

std::string Daemon::post(std::string const& path, std::string const& body) {
    Reply reply = request("POST", path, body, answer_within());
    if (!reply.ok()) throw failure_of(reply);
    return std::move(reply.body);
}

std::string Daemon::escaped(std::string const& text) {
    constexpr std::string_view plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
    std::string out;
    for (char const c : text) {
        if (plain.find(c) != std::string_view::npos) {
            out.push_back(c);
        } else {
            out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
        }
    }
    return out;
}

bool outlives_a_restart(Stop const& stop) {
    using Clock = std::chrono::steady_clock;
    static std::optional<Clock::time_point> since;
    if (stop.code != exit_no_daemon) return since.reset(), stop.code == exit_done;
    if (!since) since = Clock::now();
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
    return Clock::now() - *since < std::chrono::seconds(30);
}

}  // namespace clusterd::tool
