// Redis's settings and users as names with values, and the editing of their lines in a file. Pure.
//
// A user has the name "user NAME". A value is the rest of the line, quoted as in a configuration file.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace clusterd::redis {

using SettingValues = std::map<std::string, std::string>;
using Words = std::vector<std::string>;

inline bool is_user_setting(std::string const& name) {
    return name.starts_with("user ");
}
// Whether clusterd sets it, so that it is neither reloaded nor copied.
bool is_owned_setting(std::string const& name);

// Adds the words of one line, unless clusterd owns the setting. It replaces or extends an earlier line, as it does in Redis.
void add_setting(SettingValues& values, Words const& words);
// Adds the lines of an ACL file or of ACL LIST, which have no quoting.
void add_acl_lines(SettingValues& values, std::string const& text);
// The command that gives a running server this value.
Words command_for_setting(std::string const& name, std::string const& value);

// The names that with_saved_settings() has ever written into this text.
std::set<std::string> saved_setting_names(std::string const& text);
std::string without_settings(std::string const& text, SettingValues const& values);
// Moves the settings to the end, where they override included files. An empty value removes the setting.
std::string with_saved_settings(std::string const& text, SettingValues const& values);

}  // namespace clusterd::redis
