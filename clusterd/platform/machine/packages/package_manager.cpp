#include "clusterd/platform/machine/packages/package_manager.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/packages/managers.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <filesystem>
#include <span>

namespace clusterd::machine {
namespace {

layouts::Family find_family() {
    for (char const* const path : {"/etc/os-release", "/usr/lib/os-release"})
        if (auto const family = family_in_os_release(text_of_file(path))) return *family;
    struct stat status{};
    bool const has_debs = ::stat(dpkg_and_apt().traits.database.c_str(), &status) == 0 && status.st_size > 0;
    return has_debs ? layouts::Family::debian : layouts::Family::red_hat;
}

// The checksums by path. The program prints "CHECKSUM  PATH" for each file that it can read.
std::map<std::string, std::string> checksums_of(std::string const& program, std::span<std::string const> paths) {
    constexpr std::size_t most_operands = 400;
    std::map<std::string, std::string> checksums;
    for (std::size_t first = 0; first < paths.size(); first += most_operands) {
        auto const some = paths.subspan(first, std::min(most_operands, paths.size() - first));
        auto const output = os::run_program(with_operands({program, "--zero"}, some), os::system_query).output(1);
        for (std::string const& line : words_between(output.value_or(""), std::string_view("\0", 1)))
            if (std::size_t const gap = line.find("  "); gap != std::string::npos)
                checksums[line.substr(gap + 2)] = line.substr(0, gap);
    }
    return checksums;
}

}  // namespace

bool PackageManager::can_install() const {
    return !program_path(traits.program).empty();
}

bool PackageManager::is_at_work() const {
    return std::ranges::any_of(traits.locks, [](std::string const& path) {
        UniqueFd const file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
        struct flock lock{};
        lock.l_type = F_WRLCK;
        // The number is 0 for a holder in another container.
        return file && ::fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK && lock.l_pid != 0;
    });
}

PackageManager::Words PackageManager::configuration(std::string const& package) const {
    Words paths = files(package);
    std::erase_if(paths, [](std::string const& path) { return !path.starts_with("/etc/"); });
    return paths;
}

PackageManager::Words PackageManager::script_command(Words action, Words const& packages) const {
    action.insert(action.begin(), {package_manager_script(), traits.format});
    action.insert(action.end(), packages.begin(), packages.end());
    return action;
}

std::string package_manager_script() {
    std::error_code error;
    auto const here = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
    bool const is_beside = std::filesystem::exists(here / "package-manager", error);
    return (is_beside ? here : here.parent_path() / "libexec/clusterd") / "package-manager";
}

PackageManager::Words package_listing(PackageManager::Words command, int worst_code) {
    return words_between(os::run_program(std::move(command), os::system_query).output(worst_code).value_or(""), "\n");
}

PackageManager::Paths files_with_checksums(std::map<std::string, std::string> const& checksums, bool equal) {
    static std::map<std::size_t, std::string> const programs{
        {32, "md5sum"}, {40, "sha1sum"}, {64, "sha256sum"}, {96, "sha384sum"}, {128, "sha512sum"}};
    std::map<std::string, PackageManager::Words> by_program;
    for (auto const& [path, checksum] : checksums)
        if (struct stat status{};
            programs.contains(checksum.size()) && ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode))
            by_program[programs.at(checksum.size())].push_back(path);
    PackageManager::Paths files;
    for (auto const& [program, paths] : by_program)
        for (auto const& [path, checksum] : checksums_of(program, paths))
            if (checksums.contains(path) && (checksums.at(path) == checksum) == equal) files.insert(path);
    return files;
}

std::optional<layouts::Family> family_in_os_release(std::string_view text) {
    for (std::string_view const line : split_lines(text)) {
        if (!line.starts_with("ID=") && !line.starts_with("ID_LIKE=")) continue;
        for (std::string const& name : words_between(line, "= \"'")) {
            if (name == "debian" || name == "ubuntu") return layouts::Family::debian;
            if (name == "rhel" || name == "fedora" || name == "centos") return layouts::Family::red_hat;
        }
    }
    return std::nullopt;
}

layouts::Family distribution_family() {
    static layouts::Family const family = find_family();
    return family;
}

PackageManager const& package_manager(layouts::Family family) {
    return family == layouts::Family::debian ? dpkg_and_apt() : rpm_and_dnf();
}

}  // namespace clusterd::machine
