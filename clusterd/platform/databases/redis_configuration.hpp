// Reads a Redis server's configuration files, for the times when there is no server to ask.
// A file has at most 1 MiB, and a configuration consists of at most 100 files.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// Splits a line as Redis does. A comment, or a line with an unclosed quote, has no words. Pure.
std::vector<std::string> redis_configuration_words(std::string_view line);

struct RedisConfiguration {
    std::string path;                                  // It is empty if the server has no file.
    std::map<std::string, std::string> values;         // The first argument in each setting's last line.
    std::vector<std::vector<std::string>> lines = {};  // The words of every setting, in the order in which Redis reads them.
    std::vector<std::string> files = {};

    [[nodiscard]] std::string value(std::string const& name, std::string const& fallback = {}) const;
    [[nodiscard]] bool is_on(std::string const& name) const;
};

// Included files are read too.
Result<RedisConfiguration> read_redis_configuration(std::string const& path);

// The readable configurations in the places where the packages keep them. The packages' main files come first.
std::vector<RedisConfiguration> installed_redis_configurations();

}  // namespace clusterd
