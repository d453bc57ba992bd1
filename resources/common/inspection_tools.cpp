// See inspection_tools.hpp.
#include "resources/common/inspection_tools.hpp"

#include "config/shares.hpp"

#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <set>

namespace clusterd {
namespace {

constexpr int inspection_program_timeout_ms = 6000;  // The worker waits 8 s for an inspection.
constexpr std::size_t account_buffer_size = 256U << 10;

std::vector<char*> null_terminated(std::vector<std::string>& words) {
    std::vector<char*> pointers;
    pointers.reserve(words.size() + 1);
    for (std::string& word : words) pointers.push_back(word.data());
    pointers.push_back(nullptr);
    return pointers;
}

// Returns 0 on failure. The program leads a process group of its own.
pid_t spawn_for_inspection(std::vector<std::string>& argv, std::vector<std::string>& environment, int output) {
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
    posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    sigset_t none;
    sigset_t all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
    pid_t pid = 0;
    int const error =
        posix_spawn(&pid, argv[0].c_str(), &files, &attributes, null_terminated(argv).data(), null_terminated(environment).data());
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return error == 0 ? pid : 0;
}

// Also kills whatever the program has left behind in its process group.
int exit_code_within_timeout(pid_t pid) {
    pollfd ended{static_cast<int>(syscall(SYS_pidfd_open, pid, 0)), POLLIN, 0};
    while (poll(&ended, 1, inspection_program_timeout_ms) < 0 && errno == EINTR) {
    }
    if (ended.fd >= 0) close(ended.fd);
    kill(-pid, SIGKILL);
    int status = 0;
    return waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

void add_setting_once(Setting setting, Inspection& found) {
    if (std::find(found.settings.begin(), found.settings.end(), setting) == found.settings.end())
        found.settings.push_back(std::move(setting));
}

}  // namespace

std::string find_program(std::string const& name) {
    auto const is_executable = [](std::string const& path) {
        struct stat file{};
        return stat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode) && access(path.c_str(), X_OK) == 0;
    };
    if (name.find('/') != std::string::npos) return is_executable(name) ? name : "";
    for (char const* folder : {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"})
        if (std::string path = std::string(folder) + "/" + name; is_executable(path)) return path;
    return {};
}

std::string interpreted_script(std::vector<std::string> const& command) {
    static std::set<std::string> const interpreters{"bash", "dash", "java", "node", "perl", "php", "python", "ruby", "sh"};
    static std::set<std::string> const options_instead_of_a_script{"-c", "-cp", "-e", "-m"};
    std::string name = command.empty() ? "" : command[0].substr(command[0].rfind('/') + 1);
    name.erase(name.find_last_not_of("0123456789.") + 1);
    if (!interpreters.contains(name)) return {};
    auto const first = std::find_if(command.begin() + 1, command.end(), [](std::string const& word) {
        return !word.starts_with('-') || options_instead_of_a_script.contains(word);
    });
    return first != command.end() && first->starts_with('/') && first->find(' ') == std::string::npos ? *first : "";
}

std::string InspectionOutput::last_line() const {
    std::string const text = output.substr(0, output.find_last_not_of(" \n") + 1);
    return text.substr(text.rfind('\n') + 1, 300);
}

InspectionOutput run_for_inspection(std::vector<std::string> argv, std::vector<std::string> environment) {
    InspectionOutput result;
    argv[0] = find_program(argv[0]);
    int const output = argv[0].empty() ? -1 : memfd_create("inspection", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (output < 0) return result;
    environment.insert(environment.end(), {"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"});
    for (char** variable = environ; *variable != nullptr; ++variable)
        if (std::string_view const text = *variable; !text.starts_with("PATH=") && !text.starts_with("LC_ALL="))
            environment.emplace_back(text);
    bool const limited = ftruncate(output, largest_inspected_text) == 0 && fcntl(output, F_ADD_SEALS, F_SEAL_GROW) == 0;
    if (pid_t const pid = limited ? spawn_for_inspection(argv, environment, output) : 0; pid != 0) {
        result.exit_code = exit_code_within_timeout(pid);
        result.output.resize(static_cast<std::size_t>(std::max<off_t>(lseek(output, 0, SEEK_CUR), 0)));
        if (pread(output, result.output.data(), result.output.size(), 0) < 0) result.output.clear();
    }
    close(output);
    return result;
}

std::optional<std::string> read_inspected_file(std::string const& path) {
    struct stat status{};
    if (stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return std::nullopt;
    std::ifstream file(path, std::ios::binary);
    if (!file) return std::nullopt;
    std::string text(largest_inspected_text, '\0');
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    return text.substr(0, static_cast<std::size_t>(file.gcount()));
}

std::string path_for_tests_or(char const* variable, char const* usual) {
    char const* const given = std::getenv(variable);
    return given != nullptr ? given : usual;
}

bool comes_with_group(std::string const& path, InspectionRequest const& request) {
    return std::any_of(request.elsewhere.begin(), request.elsewhere.end(),
                       [&](std::string const& mount) { return lies_in(path, mount); });
}

bool add_group_setting(std::string const& name, Inspection& found) {
    std::vector<char> buffer(account_buffer_size);
    group entry{};
    group* result = nullptr;
    getgrnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &result);
    add_setting_once({Setting::group, name, result != nullptr ? std::to_string(entry.gr_gid) : ""}, found);
    return result != nullptr;
}

bool add_user_setting(std::string const& name, Inspection& found) {
    std::vector<char> buffer(account_buffer_size);
    passwd entry{};
    passwd* result = nullptr;
    getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &result);
    add_setting_once({Setting::user, name, result != nullptr ? std::to_string(entry.pw_uid) : ""}, found);
    if (result == nullptr) return false;
    group primary{};
    group* known = nullptr;
    getgrgid_r(entry.pw_gid, &primary, buffer.data(), buffer.size(), &known);
    if (known != nullptr) add_setting_once({Setting::group, primary.gr_name, std::to_string(primary.gr_gid)}, found);
    return true;
}

}  // namespace clusterd
