// See alert.hpp.
#include "clusterd/programs/agent/alert.hpp"

#include "agents/curl.hpp"
#include "agents/text.hpp"
#include "clusterd/wire/api.hpp"
#include "config/values.hpp"
#include "config/words.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/secret_file.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <algorithm>
#include <cctype>
#include <csignal>

namespace clusterd {
namespace {

struct Fd {
    int fd = -1;
    Fd() = default;
    Fd(Fd const&) = delete;
    Fd& operator=(Fd const&) = delete;
    ~Fd() {
        if (fd >= 0) close(fd);
    }
};

// CLUSTERD_EVENT_ID and so on. Not CLUSTERD_RESOURCE: by that the guard knows a resource's own processes, and it would end them with it.
std::vector<std::string> environment(host::Alert const& alert) {
    std::vector<std::string> all{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8", "HOME=/root"};
    for (auto const& [name, value] : alert.fields) {
        std::string upper = name;
        std::transform(upper.begin(), upper.end(), upper.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
        all.push_back("CLUSTERD_EVENT_" + upper + "=" + value);
    }
    return all;
}

std::vector<char*> pointers(std::vector<std::string>& texts) {
    std::vector<char*> all;
    for (auto& t : texts) all.push_back(t.data());
    all.push_back(nullptr);
    return all;
}

int spawn(pid_t& pid, std::vector<std::string> argv, std::vector<std::string> env, int output) {
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&actions, output, 1);
    posix_spawn_file_actions_adddup2(&actions, output, 2);
    posix_spawn_file_actions_addclosefrom_np(&actions, 3);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setpgroup(&attributes, 0);  // ended with what it started
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
    int const error = posix_spawnp(&pid, argv[0].c_str(), &actions, &attributes, pointers(argv).data(), pointers(env).data());
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return error;
}

// Keeps the beginning of what is written, and lets the writer go on.
void read_some(int fd, std::string& text) {
    char buffer[4096];
    for (ssize_t n = 1; n > 0;) {
        n = read(fd, buffer, sizeof buffer);
        if (n > 0 && text.size() < sizeof buffer) text.append(buffer, static_cast<std::size_t>(n));
    }
}

// Not by way of the guard: what that starts counts as a resource's, and a standby on which anything of a resource runs would have to have an
// emergency stop proven before it takes over from a lost peer. That is just when alerts are sent.
std::string run_command(host::Alert const& alert) {
    auto const words = split_words(alert.command);
    if (!words || words->empty()) return "the alert's command is empty or not valid";
    Instant const deadline = boot_now() + alert.timeout;
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return "too many open files";
    Fd out, in, process;
    out.fd = ends[0];
    in.fd = ends[1];
    fcntl(out.fd, F_SETFL, O_NONBLOCK);
    pid_t pid = 0;
    if (int const error = spawn(pid, *words, environment(alert), in.fd); error != 0) return fmt::format("{} can't be run: {}", words->front(), std::strerror(error));
    close(std::exchange(in.fd, -1));
    process.fd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
    std::string said;
    pollfd fds[] = {{process.fd, POLLIN, 0}, {out.fd, POLLIN, 0}};
    for (int ms = ms_left(deadline); process.fd >= 0 && ms > 0 && !(fds[0].revents & POLLIN); ms = ms_left(deadline)) {
        poll(fds, 2, ms);
        read_some(out.fd, said);
        if (fds[1].revents & POLLHUP) fds[1].fd = -1;  // nothing more comes
    }
    bool const ended = (fds[0].revents & POLLIN) != 0;
    if (!ended) kill(-pid, SIGKILL);
    int status = 0;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    std::string const line = said.empty() ? "" : ": " + one_line(said, 200);
    if (!ended) return fmt::format("{} did not finish within {} and was killed{}", words->front(), format_duration(alert.timeout), line);
    if (WIFSIGNALED(status)) return fmt::format("{} was killed by signal {}{}", words->front(), WTERMSIG(status), line);
    if (WEXITSTATUS(status) != 0) return fmt::format("{} exited with status {}{}", words->front(), WEXITSTATUS(status), line);
    return {};
}

std::string json_of(host::Alert const& alert) {
    std::string json;
    for (auto const& [name, value] : alert.fields) json += (json.empty() ? "{" : ",") + json_text(name) + ":" + json_text(value);
    return json + "}";
}

std::size_t take(char* data, std::size_t size, std::size_t n, void* answer) {
    auto& text = *static_cast<std::string*>(answer);
    if (text.size() < 1000) text.append(data, size * n);
    return size * n;
}

// Unlike a health check it may go through a proxy (https_proxy in the daemon's environment): that is how the outside is often reached.
std::string post(host::Alert const& alert) {
    if (auto const loaded = load_curl(); !loaded) return loaded.error();
    std::string url = alert.webhook;
    if (!alert.webhook_file.empty()) {
        auto const lines = read_secret_lines(alert.webhook_file);
        if (!lines) return lines.error();
        if (lines->empty()) return alert.webhook_file + " is empty; its first line must be the webhook's URL";
        url = lines->front();
    }
    List headers;
    append(headers, "Content-Type: application/json");
    append(headers, "Expect:");
    if (!alert.header_file.empty()) {
        auto const lines = read_secret_lines(alert.header_file);
        if (!lines) return lines.error();
        for (auto const& line : *lines) append(headers, line);
    }
    Easy const easy(curl().easy_init());
    if (!easy) return "cannot initialize libcurl, probably because memory is short";
    std::string const body = json_of(alert);
    std::string answer;
    char error[CURL_ERROR_SIZE] = "";
    curl().easy_setopt(easy.get(), CURLOPT_ERRORBUFFER, error);
    curl().easy_setopt(easy.get(), CURLOPT_URL, url.c_str());
    allow_only_http(easy.get());
    curl().easy_setopt(easy.get(), CURLOPT_NOSIGNAL, 1L);
    abandon_resolver_on_timeout(easy.get());
    curl().easy_setopt(easy.get(), CURLOPT_TIMEOUT_MS, static_cast<long>(to_ms(alert.timeout)));
    curl().easy_setopt(easy.get(), CURLOPT_USERAGENT, "clusterd");
    curl().easy_setopt(easy.get(), CURLOPT_HTTPHEADER, headers.get());
    curl().easy_setopt(easy.get(), CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    curl().easy_setopt(easy.get(), CURLOPT_POSTFIELDS, body.c_str());
    curl().easy_setopt(easy.get(), CURLOPT_WRITEFUNCTION, take);
    curl().easy_setopt(easy.get(), CURLOPT_WRITEDATA, &answer);
    CURLcode const code = curl().easy_perform(easy.get());
    if (code != CURLE_OK) return one_line(*error ? error : curl().easy_strerror(code));
    long status = 0;
    curl().easy_getinfo(easy.get(), CURLINFO_RESPONSE_CODE, &status);
    if (status < 200 || status > 299) return fmt::format("the server responded with HTTP status {}{}", status, answer.empty() ? "" : ": " + one_line(answer, 200));
    return {};
}

}  // namespace

std::string send_alert(host::Alert const& alert) { return alert.command.empty() ? post(alert) : run_command(alert); }

}  // namespace clusterd
