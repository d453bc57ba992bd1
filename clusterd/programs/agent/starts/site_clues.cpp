// See site_clues.hpp.
#include "clusterd/programs/agent/starts/site_clues.hpp"

#include "agents/text.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/programs/agent/starts/line_formats.hpp"
#include "clusterd/programs/agent/starts/start_jobs.hpp"
#include "resources/common/inspection_tools.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <ctime>
#include <filesystem>
#include <set>

namespace clusterd {
namespace {

constexpr std::size_t most_site_clues = 3;

std::set<std::string> roots_of_enabled_sites(ProfileSite const& site) {
    std::set<std::string> roots;
    for (std::string const& file : machine::expand_paths(site.files))
        for (std::string const& root : machine::document_roots(read_inspected_file(file).value_or(""), {site.directive}))
            roots.insert(root);
    return roots;
}

// An overlay is a trial's stand-in for the machine's filesystem.
std::string remark_on_mount_over(std::string const& path) {
    std::string remark;
    if (auto const mounts = os::read_mount_table())
        for (os::MountEntry const& mount : *mounts)
            if ((path + "/").starts_with(mount.mount_point + "/"))
                remark = fmt::format(" (a filesystem{} is mounted on {}, and may hide the files)",
                                     mount.type == "overlay" ? "" : " of the type " + mount.type, mount.mount_point);
    return remark;
}

std::string recent_error_in(std::string const& log) {
    constexpr off_t tail_size = 4096;
    constexpr std::time_t recent_seconds = 60;
    UniqueFd const file(::open(log.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW));
    struct stat status{};
    if (!file || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode)) return {};
    if (status.st_mtime < std::time(nullptr) - recent_seconds) return {};
    ::lseek(file.get(), -tail_size, SEEK_END);  // A shorter file stays at its start.
    auto const tail = os::read_up_to(file.get(), tail_size);
    return tail ? one_line(last_logged_error(*tail), 200) : "";
}

}  // namespace

std::string flaw_of_document_root(std::string const& root, std::string const& placeholder) {
    std::error_code error;
    if (!std::filesystem::exists(root, error)) return "does not exist";
    if (std::filesystem::is_empty(root, error)) return "is empty";
    for (char const* const name : {"index.php", "index.html", "index.htm", placeholder.c_str()})
        if (auto const size = std::filesystem::file_size(root + "/" + name, error); !error)
            return size == 0 ? std::string("has an empty ") + name : "";
    return "has no index file";
}

std::vector<std::string> site_clues(Profile const& profile) {
    std::vector<std::string> clues;
    for (std::string const& log : machine::expand_paths(profile.logs))
        if (std::string const error = clues.empty() ? recent_error_in(log) : ""; !error.empty())
            clues.push_back("the server last logged: " + error);
    if (!profile.site) return clues;
    for (std::string const& root : roots_of_enabled_sites(*profile.site))
        if (std::string const flaw = flaw_of_document_root(root, profile.site->placeholder);
            !flaw.empty() && clues.size() < most_site_clues)
            clues.push_back(fmt::format("the document root {} {}{}", root, flaw, remark_on_mount_over(root)));
    return clues;
}

void run_clues_job(JobChannel& channel) {
    std::string text;
    for (std::string const& clue : site_clues(machine::unit_profile(channel.receive())))
        text.append(text.empty() ? "" : "; ").append(clue);
    channel.send(one_line(text, 350));
}

}  // namespace clusterd
