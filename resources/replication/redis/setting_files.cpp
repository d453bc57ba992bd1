#include "resources/replication/redis/setting_files.hpp"

#include "clusterd/platform/os/files.hpp"
#include "resources/replication/mariadb/file_access.hpp"

#include <sys/stat.h>
#include <filesystem>
#include <sstream>

namespace clusterd::redis {
namespace {

template <class Action>
auto as_redis_user(Settings const& settings, Action const& action) -> decltype(action()) {
    if (settings.user.empty()) return action();
    auto result = mariadb::as_user(settings.user, action);
    if (!result) return result.failure();
    return *result;
}

Result<std::string> read_setting_file(Settings const& settings, std::string const& path) {
    return as_redis_user(settings, [&] { return os::read_file(path, longest_configuration); });
}

Result<Done> write_setting_file(Settings const& settings, std::string const& path, std::string const& text) {
    if (auto const before = read_setting_file(settings, path); before && *before == text) return Done{};
    return as_redis_user(settings, [&] {
        std::error_code error;
        std::string const target = std::filesystem::canonical(path, error);
        struct stat file{};
        mode_t const mode = stat(path.c_str(), &file) == 0 ? file.st_mode & 0666U : 0600U;
        return os::replace_file(error ? path : target, text, {.mode = mode, .temporary_suffix = ".clusterd~"});
    });
}

}  // namespace

Result<SettingFiles> SettingFiles::read(Settings const& settings) {
    auto const own = settings.own_configuration();
    if (!own) return own.failure();
    SettingFiles files;
    files.main_path = own->path.empty() ? settings.data + "/" + saved_settings_file : own->path;
    files.paths = own->path.empty() ? std::vector{files.main_path} : own->files;
    for (Words const& words : own->lines) add_setting(files.values, words);
    if (settings.sets_client_password()) files.values.erase("requirepass");
    auto const text = read_setting_file(settings, files.main_path);
    for (std::string const& name : saved_setting_names(text ? *text : ""))
        if (!is_owned_setting(name)) files.saved[name] = files.values.contains(name) ? files.values.at(name) : "";
    files.acl_path = path_in(*own, "aclfile");
    if (files.acl_path.empty()) return files;
    auto const users = read_setting_file(settings, files.acl_path);
    if (!users) return users.failure();
    files.paths.push_back(files.acl_path);
    files.acl_text = *users;
    add_acl_lines(files.values, files.acl_text);
    return files;
}

Result<Done> SettingFiles::save(Settings const& settings, SettingValues changes) const {
    if (!acl_path.empty()) std::erase_if(changes, [](auto const& change) { return is_user_setting(change.first); });
    changes.insert(saved.begin(), saved.end());
    if (changes == saved) return Done{};
    auto const text = access(main_path.c_str(), F_OK) == 0 ? read_setting_file(settings, main_path) : std::string();
    if (!text) return text.failure();
    // Redis does not start if a user is defined twice.
    SettingValues users = changes;
    std::erase_if(users, [](auto const& change) { return !is_user_setting(change.first); });
    if (auto written = write_setting_file(settings, main_path, with_saved_settings(*text, changes)); !written) return written;
    for (std::string const& path : paths) {
        auto const included = read_setting_file(settings, path);
        if (path == main_path || path == acl_path || !included) continue;
        std::string const shorter = without_settings(*included, users);
        auto written = shorter.size() < included->size() ? write_setting_file(settings, path, shorter) : Done{};
        if (written) continue;
        (void)write_setting_file(settings, main_path, *text);
        return written;
    }
    return Done{};
}

Result<Done> SettingFiles::save_acl_file(Settings const& settings, std::string const& text) const {
    return acl_path.empty() ? Done{} : write_setting_file(settings, acl_path, text);
}

Result<Done> SettingFiles::add_own_account(Settings const& settings) const {
    std::string const rules = settings.own_account_rules();
    if (acl_path.empty() || rules.empty()) return Done{};
    std::string const beginning = std::string("user ") + own_account + " ";
    std::string const password = rules.substr(0, rules.find(' '));
    std::string text;
    std::istringstream lines(acl_text);
    for (std::string line; std::getline(lines, line);) {
        if (!line.starts_with(beginning))
            text += line + "\n";
        else if (line.find(password) != std::string::npos && line.find(" on ") != std::string::npos && line.ends_with("+@all"))
            return Done{};
    }
    return save_acl_file(settings, text + beginning + rules + "\n");
}

}  // namespace clusterd::redis
