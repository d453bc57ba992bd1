// The administrator's configuration and ACL files. The server's user can choose their paths, so they are changed and passed on
// only with that user's rights.
#pragma once

#include "resources/replication/redis/setting_lines.hpp"
#include "resources/replication/redis/settings.hpp"

namespace clusterd::redis {

struct SettingFiles {
    static Result<SettingFiles> read(Settings const& settings);

    // Writes the changes into the configuration, as CONFIG REWRITE would. The result depends only on the values, so that both
    // nodes arrive at the same file.
    Result<Done> save(Settings const& settings, SettingValues changes) const;
    Result<Done> save_acl_file(Settings const& settings, std::string const& text) const;
    // Redis takes its users either from the configuration or from the ACL file, so that file must have clusterd's account too.
    Result<Done> add_own_account(Settings const& settings) const;

    std::string main_path;
    std::string acl_path;
    std::vector<std::string> paths;  // All files, including those two.
    std::string acl_text;
    SettingValues values;
    SettingValues saved;  // The values that CONFIG REWRITE has ever changed.
};

}  // namespace clusterd::redis
