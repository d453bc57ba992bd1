#include "clusterd/features/data/machine/copies/home_texts.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "config/text/sizes.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::copying {
namespace {

std::string file_size_text(std::int64_t bytes) {
    if (bytes < 1024) return fmt::format("{} byte{}", bytes, bytes == 1 ? "" : "s");
    return bytes < 1 << 20 ? fmt::format("{} KiB", bytes / 1024) : disk_size_text(bytes);
}

std::string contents_of_kept(Homes const& homes, std::string const& folder) {
    std::multimap<std::int64_t, std::string, std::greater<>> by_size;
    std::int64_t total = 0;
    homes.walk(folder, [&](WalkedEntry const& entry) {
        if (entry.is_directory() || entry.path == folder) return;
        by_size.emplace(entry.status.st_size, entry.path.substr(folder.size() + 1));
        total += entry.status.st_size;
    });
    std::vector<std::string> items;
    for (auto const& [size, path] : by_size) items.push_back(fmt::format("{} ({})", path, file_size_text(size)));
    if (items.empty()) return "no file";
    return brief_list(items) + (items.size() > 1 ? fmt::format(", {} in all", file_size_text(total)) : "");
}

}  // namespace

std::string brief_list(std::vector<std::string> const& items) {
    constexpr std::size_t most_named = 5, longest_item = 240;
    std::string text;
    for (std::size_t index = 0; index < std::min(items.size(), most_named); ++index) {
        std::string item = items[index];
        if (item.size() > longest_item) item.replace(longest_item / 2, item.size() - longest_item, "...");
        text.append(index == 0 ? "" : ", ").append(item);
    }
    std::ranges::replace_if(text, [](unsigned char character) { return character < ' ' || character == 0x7F; }, '?');
    return items.size() > most_named ? fmt::format("{} and {} more", text, items.size() - most_named) : text;
}

std::string application_path(std::string const& directory, std::string const& path) {
    return directory + path.substr(root_of_home(path.substr(0, path.find('/'))).size());
}

std::vector<KeptFolder> KeptInventory::list(Homes const& homes, std::string const& home) {
    std::vector<KeptFolder> folders;
    auto earlier = std::exchange(counted_, {});
    for (std::string const& name : names_in_folder(homes.path_of(home))) {
        if (!name.starts_with(kept_prefix)) continue;
        std::string const folder = files::joined(home, name);
        Counted& counted = counted_[name] = earlier[name];
        if (boot_now() - counted.at > std::chrono::minutes(10)) counted = {contents_of_kept(homes, folder), boot_now()};
        folders.insert(folders.begin(), {homes.path_of(folder), counted.contents});
    }
    return folders;
}

}  // namespace clusterd::copying
