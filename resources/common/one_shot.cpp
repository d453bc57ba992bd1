// Runs one command of a resource through the guard; see one_shot.hpp.
#include "resources/common/one_shot.hpp"

#include "clusterd/platform/guard/start_errors.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "config/text/words.hpp"
#include "config/attributes.hpp"
#include "resources/common/login_sessions.hpp"
#include "clusterd/platform/os/secret_file.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstring>
#include <optional>

namespace clusterd {

namespace {

constexpr std::size_t output_room = 1u << 20;  // what a command and all it leaves behind may write; then its writes fail
constexpr auto end_after_kill = std::chrono::milliseconds(500);  // within what a driver may be late: its host would be killed, with all that others do in it

constexpr int output_check_ms = 20;

// A file in memory. It grows freely at first, because gawk sets O_APPEND on the standard error that it shares with its caller, and
// appending to a file of a fixed size fails. After limit(), what is written beyond it is refused, and nobody is killed for it.
class Output {
public:
    Output() : fd_(memfd_create("output", MFD_CLOEXEC | MFD_ALLOW_SEALING)) {}
    ~Output() { limit(); }  // for what the command leaves behind
    int fd() const { return fd_.get(); }

    bool is_full() const {
        struct stat status {};
        return fd_ && fstat(fd(), &status) == 0 && status.st_size >= static_cast<off_t>(output_room);
    }
    void limit() const {
        if (!fd_) return;
        fcntl(fd(), F_SETFL, 0);
        [[maybe_unused]] bool const sized = is_full() || ftruncate(fd(), output_room) == 0;
        fcntl(fd(), F_ADD_SEALS, F_SEAL_GROW | F_SEAL_SHRINK);
    }

    // The last whole lines that fit; the position is shared with the writers.
    std::string tail(std::size_t kept) const {
        off_t const written = !fd_ ? 0 : lseek(fd(), 0, SEEK_CUR);
        if (written <= 0) return {};
        off_t const from = written > static_cast<off_t>(kept) ? written - static_cast<off_t>(kept) : 0;
        std::string text(static_cast<std::size_t>(written - from), '\0');
        ssize_t const n = pread(fd(), text.data(), text.size(), from);
        text.resize(n > 0 ? static_cast<std::size_t>(n) : 0);
        if (from > 0)
            if (auto const line = text.find('\n'); line != std::string::npos && line + 1 < text.size()) text.erase(0, line + 1);
        while (!text.empty() && std::strchr("\n\r \t", text.back())) text.pop_back();  // '\0', too
        return text;
    }

private:
    UniqueFd fd_;
};

std::string next_role(std::string const& kind) {
    static std::atomic<unsigned> last{0};
    return fmt::format("{}:{}.{}", kind, getpid(), ++last);
}

}  // namespace

std::string exit_in_words(int wait_status) {
    if (WIFSIGNALED(wait_status)) {
        char const* name = sigabbrev_np(WTERMSIG(wait_status));
        return name ? fmt::format("was killed by SIG{}", name) : fmt::format("was killed by signal {}", WTERMSIG(wait_status));
    }
    return fmt::format("exited with status {}", WEXITSTATUS(wait_status));
}

Result<CommandSettings> command_settings(std::string const& resource, std::map<std::string, std::string> const& all) {
    Attributes const attributes(all);
    CommandSettings settings;
    settings.user = attributes.text("user");
    settings.working_directory = attributes.text("working-directory", "/");
    auto const environment = parse_environment(attributes.text("environment"));
    if (!environment) return Error{fmt::format("resource {}: environment {}", resource, environment.error())};
    for (auto const& [name, value] : *environment) settings.env.push_back(name + "=" + value);
    if (attributes.text("environment").find("XDG_SESSION_CLASS=") == std::string::npos) settings.env.emplace_back(no_login_session);
    std::string const file = attributes.text("environment-file");
    if (file.empty()) return settings;
    auto const lines = read_environment_file(file);
    if (!lines) return Error{fmt::format("resource {}: environment-file {}", resource, lines.error())};
    settings.env.insert(settings.env.end(), lines->begin(), lines->end());
    return settings;
}

bool lasting_start_error(std::string const& error) {
    using namespace guard::start_error;
    for (char const* what : {cannot_execute, no_such_user, cannot_become_user, cannot_enter_directory})
        if (error.find(what) != std::string::npos) return true;
    return false;
}

OneShotResult OneShot::run(std::string const& resource, std::string const& kind, std::vector<std::string> argv,
                           CommandSettings const& settings, Instant deadline) {
    Output output;
    SpawnRequest const request{resource,      next_role(kind), std::move(argv), settings.env, settings.working_directory,
                               settings.user, output.fd()};
    std::optional<int> ended;
    OneShotResult result;
    auto const subscription = events_.subscribe(resource, [&](GuardEvent const& event) {
        if (event.process.role != request.role) return;
        std::lock_guard lock(mutex_);
        ended = event.process.wait_status;
        changed_.notify_all();
    });
    {
        std::lock_guard lock(mutex_);
        if (cancelled_) {
            result.end = OneShotResult::End::cancelled;
            return result;
        }
    }
    if (auto const pid = guard_.spawn(request); !pid) {
        result.error = pid.error();
        return result;
    }
    std::unique_lock lock(mutex_);
    auto const over = [&] { return ended.has_value() || cancelled_; };
    while (!over() && ms_left(deadline) > 0) {
        changed_.wait_for(lock, std::chrono::milliseconds(std::min<int>(ms_left(deadline), output_check_ms)), over);
        if (output.is_full()) output.limit();
    }
    if (!ended) {
        result.end = cancelled_ ? OneShotResult::End::cancelled : OneShotResult::End::too_late;
        lock.unlock();
        (void)guard_.signal(resource, request.role, SIGKILL);  // where it has just ended: nothing to signal
        lock.lock();
        changed_.wait_for(lock, end_after_kill, [&] { return ended.has_value(); });
    } else {
        result.end = OneShotResult::End::exited;
        result.wait_status = *ended;
    }
    result.output = output.tail(kept_);
    return result;
}

void OneShot::cancel() {
    std::lock_guard lock(mutex_);
    cancelled_ = true;
    changed_.notify_all();
}

}  // namespace clusterd
