#include "clusterd/platform/databases/redis_configuration.hpp"

#include "clusterd/platform/os/files.hpp"
#include "config/profiles/layouts.hpp"

#include <glob.h>
#include <strings.h>
#include <algorithm>
#include <cctype>
#include <charconv>
#include <filesystem>
#include <optional>
#include <set>
#include <sstream>

namespace clusterd {
namespace {

constexpr std::size_t longest_redis_file = 1U << 20;
constexpr int most_redis_files = 100;
constexpr std::string_view redis_blanks = " \t\r\n";

// `rest` begins after a backslash in double quotes, and is not empty.
char take_redis_escape(std::string_view& rest) {
    char const letter = rest.front();
    rest.remove_prefix(1);
    unsigned char byte = 0;
    if (letter == 'x' && rest.size() >= 2 && std::from_chars(rest.data(), rest.data() + 2, byte, 16).ptr == rest.data() + 2) {
        rest.remove_prefix(2);
        return static_cast<char>(byte);
    }
    std::size_t const control = std::string_view("nrtba").find(letter);
    return control == std::string_view::npos ? letter : "\n\r\t\b\a"[control];
}

std::optional<std::string> take_redis_word(std::string_view& rest) {
    std::string word;
    char quote = 0;
    while (!rest.empty()) {
        char const c = rest.front();
        rest.remove_prefix(1);
        if (quote != 0 ? c == quote : redis_blanks.find(c) != std::string_view::npos) return word;
        bool const escapes = c == '\\' && !rest.empty() && (quote == '"' || (quote == '\'' && rest.front() == '\''));
        if (quote == 0 && (c == '"' || c == '\''))
            quote = c;
        else
            word += escapes ? take_redis_escape(rest) : c;
    }
    if (quote != 0) return std::nullopt;
    return word;
}

Result<Done> add_redis_file(RedisConfiguration& configuration, std::string const& path, int& files) {
    if (++files > most_redis_files) return Error{configuration.path + " includes itself, or more than 100 files"};
    auto const text = os::read_file(path, longest_redis_file);
    if (!text) return text.failure();
    configuration.files.push_back(path);
    std::istringstream lines(*text);
    for (std::string line; std::getline(lines, line);) {
        std::vector<std::string> words = redis_configuration_words(line);
        if (words.size() < 2) continue;
        for (char& c : words[0]) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
        configuration.values[words[0]] = words[1];
        configuration.lines.push_back(words);
        if (words[0] != "include") continue;
        // The setting `dir` changes the server's working directory at once.
        for (std::string const& included :
             os::glob_paths(std::filesystem::path("/") / configuration.value("dir") / words[1], GLOB_NOMAGIC))
            if (auto const added = add_redis_file(configuration, included, files); !added) return added.failure();
    }
    return Done{};
}

}  // namespace

std::vector<std::string> redis_configuration_words(std::string_view line) {
    std::vector<std::string> words;
    for (;;) {
        line.remove_prefix(std::min(line.size(), line.find_first_not_of(redis_blanks)));
        if (line.empty() || (words.empty() && line.front() == '#')) return words;
        std::optional<std::string> word = take_redis_word(line);
        if (!word) return {};
        words.push_back(std::move(*word));
    }
}

std::string RedisConfiguration::value(std::string const& name, std::string const& fallback) const {
    auto const found = values.find(name);
    return found == values.end() ? fallback : found->second;
}

bool RedisConfiguration::is_on(std::string const& name) const {
    return strcasecmp(value(name).c_str(), "yes") == 0;
}

Result<RedisConfiguration> read_redis_configuration(std::string const& path) {
    RedisConfiguration configuration{path, {}};
    int files = 0;
    if (auto const added = add_redis_file(configuration, path, files); !added) return added.failure();
    return configuration;
}

std::vector<RedisConfiguration> installed_redis_configurations() {
    std::vector<RedisConfiguration> installed;
    std::set<std::string> seen;
    for (char const* pattern : layouts::redis_configurations) {
        for (std::string const& path : os::glob_paths(pattern, GLOB_NOMAGIC)) {
            if (!seen.insert(path).second) continue;
            auto found = read_redis_configuration(path);
            if (found && !found->values.contains("sentinel")) installed.push_back(std::move(*found));
        }
    }
    return installed;
}

}  // namespace clusterd
