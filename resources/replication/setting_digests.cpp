#include "resources/replication/setting_digests.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "resources/common/state_file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sodium.h>

#include <sys/stat.h>
#include <array>
#include <filesystem>
#include <sstream>

namespace clusterd {
namespace {

constexpr std::size_t longest_digest_file = 4U << 20;

std::string stamp_of_settings_path(std::string const& path, int depth) {
    struct stat file{};
    if (stat(path.c_str(), &file) != 0) return "-";
    std::string stamp = fmt::format("{}:{}:{}.{};", file.st_ino, file.st_size, file.st_mtim.tv_sec, file.st_mtim.tv_nsec);
    if (!S_ISDIR(file.st_mode) || depth == 0) return stamp;
    for (auto const& entry : unit_files::entries_of_directory(path)) stamp += stamp_of_settings_path(entry, depth - 1);
    return stamp;
}

}  // namespace

std::string short_digest(std::string const& text) {
    std::array<unsigned char, crypto_generichash_BYTES_MIN> hash{};
    crypto_generichash(hash.data(), hash.size(), reinterpret_cast<unsigned char const*>(text.data()), text.size(), nullptr, 0);
    return fmt::format("{:02x}", fmt::join(hash, ""));
}

SettingDigests::SettingDigests(std::string const& kind, std::string const& resource)
    : path_(StateFile::usual_path(kind, resource)) {
    auto const text = os::read_file(path_, longest_digest_file);
    known_ = static_cast<bool>(text);
    std::istringstream lines(text ? *text : "");
    std::string digest;
    for (std::string name; std::getline(lines, digest, ' ') && std::getline(lines, name);) digests_[name] = digest;
}

void SettingDigests::reset(Values const& values) {
    update(values, changes(values));
}

void SettingDigests::update(Values const& values, std::set<std::string> const& names) {
    if (known_ && names.empty()) return;
    known_ = true;
    for (std::string const& name : names) {
        digests_.erase(name);
        if (values.contains(name)) digests_[name] = short_digest(values.at(name));
    }
    if (path_.empty()) return;
    std::string text;
    for (auto const& [name, digest] : digests_) text += fmt::format("{} {}\n", digest, name);
    std::error_code ignored;
    std::filesystem::create_directories(std::filesystem::path(path_).parent_path(), ignored);
    if (!os::replace_file(path_, text)) std::filesystem::remove(path_, ignored);
}

std::set<std::string> SettingDigests::changes(Values const& values) const {
    std::set<std::string> names;
    for (auto const& [name, value] : values)
        if (!digests_.contains(name) || digests_.at(name) != short_digest(value)) names.insert(name);
    for (auto const& [name, digest] : digests_)
        if (!values.contains(name)) names.insert(name);
    return names;
}

std::string stamp_of_files(std::vector<std::string> const& paths) {
    std::string stamp;
    for (std::string const& path : paths) stamp += stamp_of_settings_path(path, 2);
    return stamp;
}

}  // namespace clusterd
