#include "clusterd/features/data/machine/accounts/account_files.hpp"

#include "clusterd/platform/os/administrators.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <filesystem>
#include <thread>

namespace clusterd::accounts {
namespace {

constexpr auto account_files = std::to_array({"/etc/passwd", "/etc/group", "/etc/shadow"});
constexpr std::size_t most_sudoers_files = 1000;

std::int64_t nanoseconds_of(timespec const& time) {
    return std::min<std::int64_t>(time.tv_sec, 9'000'000'000) * 1'000'000'000 + time.tv_nsec;
}

std::string text_if_present(std::string const& path) {
    std::error_code error;
    return std::filesystem::is_regular_file(path, error) ? procedures::value_or_stop(os::read_file(path, longest_table)) : "";
}

// The lock of lckpwdf(3). vipw holds it while its editor is open, but replaces the file at once, so the wait is short.
UniqueFd lock_account_files() {
    UniqueFd file(::open("/etc/.pwd.lock", O_RDONLY | O_CLOEXEC));
    struct flock lock{};
    lock.l_type = F_RDLCK;
    for (int attempt = 0; file && attempt < 200 && ::fcntl(file.get(), F_SETLK, &lock) != 0; ++attempt)
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return file;
}

Names read_sudoers() {
    Names names;
    Texts files{"/etc/sudoers"};
    auto const add = [&files](std::string const& file) {
        if (files.size() < most_sudoers_files && std::ranges::count(files, file) == 0) files.push_back(file);
    };
    for (auto const& entry : unit_files::entries_of_directory("/etc/sudoers.d")) add(entry);
    for (std::size_t index = 0; index < files.size(); ++index) {
        std::filesystem::path const folder = std::filesystem::path(files[index]).parent_path();
        Sudoers found = parse_sudoers(text_if_present(files[index]));
        names.merge(found.names);
        for (std::string const& file : found.files) add(folder / file);
        for (std::string const& directory : found.directories)
            for (auto const& entry : unit_files::entries_of_directory(folder / directory)) add(entry);
    }
    // The console's administrators equal root too.
    for (std::string const& line : os::administrator_lines()) names.insert(os::administrator_name(line));
    return names;
}

}  // namespace

Stamps read_stamps() {
    Stamps stamps;
    for (std::size_t index = 0; index < account_files.size(); ++index) {
        std::string const path = account_files.at(index);
        struct stat status{};
        if (::stat(path.c_str(), &status) == 0) stamps.written.at(index) = nanoseconds_of(status.st_mtim);
        if (::stat((path + "-").c_str(), &status) == 0) stamps.backed_up.at(index) = nanoseconds_of(status.st_ctim);
    }
    return stamps;
}

Look look_at_accounts() {
    UniqueFd const lock = lock_account_files();
    for (int attempt = 0; attempt < 100; ++attempt) {
        Stamps const stamps = read_stamps();
        Tables tables =
            parse_tables(text_if_present(account_files[0]), text_if_present(account_files[1]), text_if_present(account_files[2]));
        if (stamps != read_stamps()) continue;
        if (!tables.users.contains("root") || tables.groups.empty())
            throw procedures::Stop{.message = "/etc/passwd or /etc/group is incomplete"};
        tables.sudoers = read_sudoers();
        return {std::move(tables), stamps};
    }
    throw procedures::Stop{.message = "the account files change all the time"};
}

}  // namespace clusterd::accounts
