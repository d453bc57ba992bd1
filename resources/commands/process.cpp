// A command, started and watched by the guard. See process.hpp.
#include "resources/commands/process.hpp"

#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "config/text/words.hpp"
#include "config/attributes.hpp"
#include "resources/commands/daemon_watch.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/common/status_watch.hpp"
#include "clusterd/platform/net/sockets.hpp"

#include <fmt/format.h>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <optional>

namespace clusterd {
namespace {

// Whether it is ready: often at first, for clients wait; its exit comes by itself.
constexpr auto look_soon = std::chrono::milliseconds(1), look_again = std::chrono::milliseconds(10);

// A command that exits with status 0 this soon, or before it is ready, may have gone into the background.
constexpr Duration time_to_daemonise = std::chrono::seconds(10);

int signal_number(std::string const& name) {
    for (int s = 1; s < NSIG; ++s)
        if (char const* known = sigabbrev_np(s); known && name == known) return s;
    return SIGTERM;
}

bool connects(int family, void const* address, socklen_t size) {
    int const fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return false;
    bool done = connect(fd, static_cast<sockaddr const*>(address), size) == 0;
    if (!done && errno == EINPROGRESS) {
        pollfd p{fd, POLLOUT, 0};
        int error = 0;
        socklen_t length = sizeof error;
        done = poll(&p, 1, 100) == 1 && getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &length) == 0 && error == 0;
    }
    close(fd);
    return done;
}

bool port_answers(IpAddress const& address, std::uint16_t port) {
    if (!address.v6) {
        sockaddr_in v4{};
        v4.sin_family = AF_INET;
        v4.sin_port = htons(port);
        std::memcpy(&v4.sin_addr, address.bytes.data(), sizeof v4.sin_addr);
        return connects(AF_INET, &v4, sizeof v4);
    }
    sockaddr_in6 v6{};
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(port);
    std::memcpy(&v6.sin6_addr, address.bytes.data(), sizeof v6.sin6_addr);
    return connects(AF_INET6, &v6, sizeof v6);
}

// By whatever it says but 5xx. A server may take a connection before any process of it is there to answer: then this waits a little.
bool http_answers(IpAddress const& address, std::uint16_t port, std::string const& path) {
    Instant const deadline = boot_now() + std::chrono::milliseconds(200);
    Endpoint const to = endpoint(format_address(address), port);
    Connection connection(to);
    if (connection.open(deadline).result != Health::ok || connection.say("GET " + path + " HTTP/1.0\r\nHost: localhost\r\n\r\n", deadline).result != Health::ok) return false;
    std::string answer;
    while (answer.size() < 12 && connection.hear(answer, deadline) == Connection::Heard::more) continue;
    return answer.starts_with("HTTP/1.") && answer.size() >= 12 && answer[9] != '5';
}

std::vector<IpAddress> loopback_addresses() { return {*parse_address("127.0.0.1"), *parse_address("::1")}; }

// Those of the addresses that this node has now. At any other, the peer would answer.
std::vector<IpAddress> present_among(std::vector<IpAddress> addresses) {
    if (addresses.empty()) return addresses;
    auto const local = net::list_addresses();
    std::erase_if(addresses, [&](IpAddress const& address) {
        return !local || std::none_of(local->begin(), local->end(), [&](net::AddressOnLink const& a) { return a.address == address; });
    });
    return addresses;
}

// A file as it is now: one left by an earlier run is told from a new one.
struct FileSeen {
    bool exists = false;
    ino_t inode = 0;
    std::int64_t changed_ns = 0;
    bool operator==(FileSeen const&) const = default;
};
FileSeen look_at_file(std::string const& path) {
    struct stat st {};
    if (stat(path.c_str(), &st) != 0) return {};
    return {true, st.st_ino, st.st_ctim.tv_sec * 1'000'000'000LL + st.st_ctim.tv_nsec};
}

class Process final : public Driver {
public:
    Process(ResourceSpec resource, DriverContext context)
        : resource_(std::move(resource)),
          context_(std::move(context)),
          attributes_(resource_.attributes),
          stop_timeout_(attributes_.duration("stop-timeout", std::chrono::seconds(10))) {
        if (auto ready = parse_ready(attributes_.text("ready", "started"))) ready_ = *ready;
        if (auto words = split_words(attributes_.text("command"))) argv_ = *words;
        if (auto words = split_words(attributes_.text("stop-command"))) stop_argv_ = *words;
        for (std::string const& word : split_blanks(attributes_.text("group-addresses")))
            if (auto const address = parse_address(word)) group_addresses_.push_back(*address);
        subscription_ = context_.events.subscribe(resource_.name, [this](GuardEvent const& event) { on_exit(event.process); });
    }

    DriverOutcome probe(Instant) override {
        if (!has_failed_ && follows_daemon()) return online();
        unwatch();
        auto const known = context_.guard.processes(resource_.name);
        auto const alive = context_.guard.count(resource_.name);
        if (!known || !alive) return unknown(known ? alive.error() : known.error());
        int left = *alive;
        for (ProcessInfo const& p : *known)
            if (p.role == "main" && p.running)
                return watch(p.pid) ? online() : ended();
            else if (p.running && p.role.starts_with("check") && left > 0)
                --left;
        for (ProcessInfo const& p : *known)  // the guard forgets one that was stopped: this one ended by itself
            if (p.role == "main") return left > 0 && went_into_background(p) ? follow_daemon() : failed("the process " + exit_in_words(p.wait_status));
        if (left > 0) return failed(fmt::format("the main process has exited, but {} of the resource's other processes are still running", left));
        return {ResourceState::offline, {}, true};
    }

    DriverOutcome start(Instant deadline) override {
        if (!has_failed_ && follows_daemon()) return online();
        unwatch();
        auto const known = context_.guard.processes(resource_.name);
        if (!known) return unknown(known.error());
        for (ProcessInfo const& p : *known)
            if (p.role == "main" && p.running && watch(p.pid)) return online();
            else if (went_into_background(p) && follow_daemon().state == ResourceState::online) return online();
        // What an earlier run left (a killed master's workers) would hold its ports and files.
        if (auto gone = end_all(); gone.state != ResourceState::offline)
            return {ResourceState::failed, gone.message, gone.restart_here};
        if (argv_.empty()) return {ResourceState::failed, say("the command is empty"), false};
        auto const settings = command_settings(resource_.name, resource_.attributes);
        if (!settings) return {ResourceState::failed, settings.error(), false};
        if (ready_.port != 0 && !choose_ready_addresses())
            return failed(fmt::format("another program is already listening on port {}; see `ss -ltnp sport = {}`",
                                      ready_.port, ready_.port));
        FileSeen const before = ready_.kind == ReadyWhen::Kind::file ? look_at_file(ready_.path) : FileSeen{};
        forget_exit();
        auto const pid =
            context_.guard.spawn({resource_.name, "main", argv_, settings->env, settings->working_directory, settings->user, -1});
        if (!pid) return {ResourceState::failed, say(pid.error()), !lasting_start_error(pid.error())};
        return wait_ready(*pid, before, before_deadline(deadline));
    }

    DriverOutcome stop(Instant deadline) override {
        unwatch();
        auto const known = context_.guard.processes(resource_.name);
        if (!known) return unknown(known.error());
        Instant const limit = std::min(boot_now() + stop_timeout_, before_deadline(deadline));
        for (ProcessInfo const& p : *known)
            if (p.role == "main" && p.running) ask_to_end(p.pid, before_deadline(deadline));
            else if (went_into_background(p)) ask_daemon_to_end(before_deadline(deadline));
        bool const is_forced = stop_timeout_ > Duration{0} && ms_left(limit) == 0;
        DriverOutcome outcome = end_all();
        if (is_forced && outcome.message.empty()) outcome.message = say("the process did not stop in time, and was killed, so it may not have saved its state");
        return outcome;
    }

    DriverOutcome kill(Instant) override {
        unwatch();
        return end_all();
    }

private:
    std::string say(std::string const& what) const { return fmt::format("process {}: {}", resource_.name, what); }
    DriverOutcome online() const { return {ResourceState::online, {}, true}; }
    DriverOutcome failed(std::string const& what) const { return {ResourceState::failed, say(what), true}; }
    DriverOutcome unknown(std::string const& what) const { return {ResourceState::unknown, say(what), true}; }

    // On the guard client's thread.
    void on_exit(ProcessInfo const& process) {
        if (process.role != "main") return;
        bool tell = false;
        {
            std::lock_guard lock(mutex_);
            last_exit_ = process;
            tell = watched_ == process.pid;
            if (tell) watched_ = 0;
            exited_.notify_all();
            if (tell && process.wait_status == 0 && boot_now() < may_daemonise_until_) return watch_daemon();
            if (tell) has_failed_ = true;
        }
        if (tell) context_.changed(failed("the process " + exit_in_words(process.wait_status)));
    }

    bool has_exited(pid_t pid) const { return last_exit_ && last_exit_->pid == pid; }  // with mutex_

    // False: it has ended meanwhile.
    bool watch(pid_t pid) {
        std::lock_guard lock(mutex_);
        if (has_exited(pid)) return false;
        watched_ = pid;
        return true;
    }
    void unwatch() {
        {
            std::lock_guard lock(mutex_);
            watched_ = 0;
        }
        daemon_.end();
    }
    void forget_exit() {  // its number may be given to the next one
        std::lock_guard lock(mutex_);
        last_exit_.reset();
        has_failed_ = false;
        may_daemonise_until_ = boot_now() + time_to_daemonise;
    }
    int exit_status() const {
        std::lock_guard lock(mutex_);
        return last_exit_->wait_status;
    }
    DriverOutcome ended() { return exit_status() == 0 ? follow_daemon() : failed("the process " + exit_in_words(exit_status())); }

    bool went_into_background(ProcessInfo const& p) const { return p.role == "main" && !p.running && p.wait_status == 0 && !has_failed_; }

    bool follows_daemon() const {
        std::lock_guard lock(mutex_);
        return daemon_.begun();
    }

    DriverOutcome follow_daemon() {
        if (!BackgroundProcess::find(context_.guard, resource_.name)) return without_daemon("");
        watch_daemon();
        return online();
    }

    void watch_daemon() {
        daemon_.begin([this](bool found) {
            has_failed_ = true;
            context_.changed(found ? failed("the background process exited; see the program's own log") : without_daemon(""));
        });
    }

    // The command exited with status 0, and no daemon was found.
    DriverOutcome without_daemon(std::string const& when) const {
        auto const known = context_.guard.processes(resource_.name);
        auto const alive = context_.guard.count(resource_.name);
        bool const left_some = known && alive && *alive > 0 && std::none_of(known->begin(), known->end(), [](ProcessInfo const& p) { return p.running; });
        if (left_some && !BackgroundProcess::can_be_found())
            return {ResourceState::failed, say("the command went into the background, and clusterd cannot monitor a background process without cgroup v2. The command must stay in the foreground, as with nginx -g 'daemon off;'"), false};
        return failed("the process exited with status 0" + when + " and left nothing running. If the command only starts another program, use <script> or <service>, or make the command stay in the foreground");
    }

    // Leaves out the addresses at which another program already answers. False if that program is in this one's way.
    bool choose_ready_addresses() {
        auto const taken = [this](IpAddress const& address) { return port_answers(address, ready_.port); };
        ready_loopback_ = loopback_addresses();
        bool const loopback_taken = std::erase_if(ready_loopback_, taken) > 0;
        ready_addresses_ = group_addresses_;
        for (IpAddress const& address : present_among(group_addresses_))
            if (taken(address)) std::erase(ready_addresses_, address);
        return !loopback_taken || !present_among(ready_addresses_).empty();
    }

    bool answers() const {
        auto const at_any = [this](std::vector<IpAddress> const& addresses) {
            return std::any_of(addresses.begin(), addresses.end(), [this](IpAddress const& address) {
                return ready_.kind == ReadyWhen::Kind::http ? http_answers(address, ready_.port, ready_.path) : port_answers(address, ready_.port);
            });
        };
        if (at_any(ready_loopback_)) return true;
        if (auto const present = present_among(ready_addresses_); !present.empty()) return at_any(present);
        // A warm start may listen only on an address that has not arrived, where nobody can connect yet.
        return !ready_addresses_.empty() && std::ranges::any_of(net::listening_sockets(), [this](net::SocketEntry const& each) {
            return each.port == ready_.port && std::ranges::count(ready_addresses_, each.address) > 0;
        });
    }

    bool is_ready(FileSeen const& before) const {
        switch (ready_.kind) {
            case ReadyWhen::Kind::started:
                return true;
            case ReadyWhen::Kind::tcp:
            case ReadyWhen::Kind::http:
                return answers();
            case ReadyWhen::Kind::file: {
                FileSeen const now = look_at_file(ready_.path);
                return now.exists && now != before;
            }
        }
        return false;
    }

    bool exits_within(pid_t pid, std::chrono::milliseconds time) {
        std::unique_lock lock(mutex_);
        return exited_.wait_for(lock, time, [&] { return has_exited(pid); });
    }

    DriverOutcome wait_ready(pid_t pid, FileSeen const& before, Instant deadline) {
        std::unique_ptr<BackgroundProcess> daemon;
        for (auto pause = look_soon;; pause = std::min(2 * pause, look_again)) {
            if (is_ready(before)) return watch(pid) ? online() : ended();
            if (daemon ? daemon->wait_for_exit(boot_now() + pause) : exits_within(pid, pause)) {
                if (exit_status() != 0) return failed(fmt::format("the process {} before it was ready", exit_in_words(exit_status())));
                bool const followed = daemon != nullptr;
                daemon = BackgroundProcess::find(context_.guard, resource_.name);
                if (!daemon) {
                    has_failed_ = true;
                    return followed ? failed("the background process exited before it was ready; see the program's own log") : without_daemon(" before it was ready");
                }
            }
            if (ms_left(deadline) > 0) continue;
            end_all();
            return failed(
                fmt::format("the process started, but did not become ready ({}) in time; increase the attribute 'online-timeout', or check the program's log",
                            attributes_.text("ready")));
        }
    }

    // Until it has ended, stop-timeout is over or the deadline comes.
    void ask_to_end(pid_t pid, Instant deadline) {
        Instant const until = std::min(boot_now() + stop_timeout_, deadline);
        if (!stop_argv_.empty()) {
            run_stop_command(until);
        } else if (!context_.guard.signal(resource_.name, "main", signal_number(attributes_.text("stop-signal", "TERM")))) {
            return;  // it has ended by itself
        }
        std::unique_lock lock(mutex_);
        while (!has_exited(pid) && ms_left(until) > 0)
            exited_.wait_for(lock, std::chrono::milliseconds(ms_left(until)), [&] { return has_exited(pid); });
    }

    void ask_daemon_to_end(Instant deadline) {
        Instant const until = std::min(boot_now() + stop_timeout_, deadline);
        auto const daemon = BackgroundProcess::find(context_.guard, resource_.name);
        if (!daemon) return;
        if (!stop_argv_.empty()) run_stop_command(until);
        else if (!daemon->send_signal(signal_number(attributes_.text("stop-signal", "TERM")))) return;
        daemon->wait_for_exit(until);
    }

    void run_stop_command(Instant until) {
        if (auto const settings = command_settings(resource_.name, resource_.attributes))
            OneShot(context_.guard, context_.events).run(resource_.name, "stop", stop_argv_, *settings, until);
    }

    // Whatever is left is killed; offline once the guard counts none.
    DriverOutcome end_all() {
        return end_processes(context_.guard, resource_.name, [this](std::string const& what) { return say(what); });
    }

    ResourceSpec const resource_;
    DriverContext const context_;
    Attributes const attributes_;
    Duration const stop_timeout_;
    ReadyWhen ready_;
    std::vector<std::string> argv_, stop_argv_;
    std::vector<IpAddress> group_addresses_;
    std::vector<IpAddress> ready_loopback_, ready_addresses_;  // where this start looks for the port
    mutable std::mutex mutex_;
    std::condition_variable exited_;
    std::optional<ProcessInfo> last_exit_;       // of a main process, ever
    pid_t watched_ = 0;                          // its exit is a failure; 0 = none
    Instant may_daemonise_until_ = long_ago;
    std::atomic<bool> has_failed_ = false;       // since the last start; what is left in the cgroup is then no daemon
    DaemonWatch daemon_{context_.guard, resource_.name};
    GuardEvents::SubscriptionPtr subscription_;  // last: ends before what its function uses
};

}  // namespace

DriverPtr make_process_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<Process>(resource, std::move(context));
}

}  // namespace clusterd
