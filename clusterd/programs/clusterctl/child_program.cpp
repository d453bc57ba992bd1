// See child_program.hpp. Input and output are anonymous files, so neither side can block the other.
#include "clusterd/programs/clusterctl/child_program.hpp"

#include "clusterd/programs/clusterctl/output.hpp"
#include "config/values.hpp"

#include <fmt/format.h>

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <thread>

namespace clusterd::tool {
namespace {

constexpr off_t most_program_output = 32 << 20;

class AnonymousFile {
public:
    AnonymousFile() = default;
    ~AnonymousFile() { close(fd); }
    AnonymousFile(AnonymousFile const&) = delete;
    AnonymousFile& operator=(AnonymousFile const&) = delete;

    off_t size() const { return lseek(fd, 0, SEEK_CUR); }
    std::string text() const {
        std::string bytes(static_cast<std::size_t>(std::clamp<off_t>(size(), 0, most_program_output)), '\0');
        bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(pread(fd, bytes.data(), bytes.size(), 0), 0)));
        return bytes;
    }

    int const fd = memfd_create("clusterctl", MFD_CLOEXEC);
};

[[noreturn]] void become_program(std::vector<std::string>& argv, int in, int out, int err) {
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    dup2(in, STDIN_FILENO);
    dup2(out, STDOUT_FILENO);
    dup2(err, STDERR_FILENO);
    std::vector<char*> pointers;
    for (std::string& word : argv) pointers.push_back(word.data());
    pointers.push_back(nullptr);
    execvp(pointers[0], pointers.data());
    write_completely(STDERR_FILENO, fmt::format("{} cannot be run: {}\n", argv[0], std::strerror(errno)));
    _exit(127);
}

std::string last_line_of(std::string text) {
    text.erase(text.find_last_not_of("\r\n") + 1);
    return text.substr(text.rfind('\n') + 1, 300);
}

}  // namespace

ProgramResult run_program(std::vector<std::string> argv, Duration timeout, std::string_view input) {
    AnonymousFile const in, out, err;
    bool const prepared = out.fd >= 0 && err.fd >= 0 && write_completely(in.fd, input) == 0 && lseek(in.fd, 0, SEEK_SET) == 0;
    pid_t const child = prepared ? fork() : -1;
    if (child < 0) return {-1, {}, {}, fmt::format("{} cannot be run: {}", argv[0], std::strerror(errno))};
    if (child == 0) become_program(argv, in.fd, out.fd, err.fd);
    auto const deadline = std::chrono::steady_clock::now() + timeout;
    int status = 0;
    while (waitpid(child, &status, WNOHANG) == 0) {
        bool const late = std::chrono::steady_clock::now() >= deadline;
        if (late || out.size() + err.size() > most_program_output) {
            kill(child, SIGKILL);  // not awaited: it may hang in the kernel, on a disk for example
            return {-1, out.text(), err.text(), late ? "timed out after " + format_duration(timeout) : "printed more than 32 MiB"};
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
    ProgramResult result{WIFEXITED(status) ? WEXITSTATUS(status) : -1, out.text(), err.text(), {}};
    if (result.code != 0) result.failure = last_line_of(result.err);
    if (result.code != 0 && result.failure.empty())
        result.failure =
            result.code < 0 ? fmt::format("killed by signal {}", WTERMSIG(status)) : fmt::format("exit code {}", result.code);
    return result;
}

}  // namespace clusterd::tool
