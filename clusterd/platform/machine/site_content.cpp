#include "clusterd/platform/machine/site_content.hpp"

#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/wire/machine_facts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <filesystem>

namespace clusterd::machine {
namespace {

// The worker polls each of these paths. If it did not, the nodes would notice the same deployment at different times.
constexpr std::size_t most_site_paths = 300;

bool is_site_content(std::filesystem::path const& path, std::vector<ProfileSite> const& known) {
    static std::set<std::string> const transient{"cache", "tmp", "temp", "log", "logs", "sessions", "__pycache__", "lost+found"};
    std::string const name = path.filename();
    if (name.starts_with('.')) return name == ".htaccess";
    return !name.ends_with('~') && !name.ends_with(".log") && !transient.contains(name) &&
           std::ranges::count(known, name, &ProfileSite::placeholder) == 0;
}

// A large file is represented by its size.
std::string text_of_site_file(std::filesystem::path const& path) {
    std::error_code error;
    if (std::filesystem::is_symlink(path, error)) return std::filesystem::read_symlink(path, error);
    auto const size = std::filesystem::file_size(path, error);
    return size > longest_text ? std::to_string(size) : text_of_file(path);
}

}  // namespace

SiteContent list_site(std::string const& root, std::vector<std::string> const& own_words,
                      std::function<bool(std::string const&)> const& admits) {
    std::vector<ProfileSite> const known = known_sites();
    SiteContent site;
    std::size_t count = 0;
    for (std::deque<std::filesystem::path> directories{root}; !directories.empty(); directories.pop_front()) {
        auto entries = unit_files::entries_of_directory(directories.front());
        std::ranges::sort(entries);
        for (std::filesystem::path const& path : entries) {
            if (!is_site_content(path, known) || !admits(path)) continue;
            if (++count > most_site_paths) return site;
            std::error_code error;
            if (std::filesystem::is_directory(std::filesystem::symlink_status(path, error))) {
                directories.push_back(path);
                continue;
            }
            std::string const name = path.lexically_relative(root), text = text_of_site_file(path);
            site.lines.push_back(fmt::format("{} (checksum {:.12})", name, digest_of(text)));
            site.essence = digest_of(fmt::format("{} {} {}", site.essence, name, without_words(text, own_words)));
        }
    }
    return site;
}

}  // namespace clusterd::machine
