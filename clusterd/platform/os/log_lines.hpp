// Reads the lines of any server's log. Pure. The callers limit the size.
#pragma once

#include "clusterd/core/model/text.hpp"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::os {

// From the least to the most telling.
enum class LogKind : unsigned char { other, error, missing_file, denied_file, exhaustion };

struct LogLine {
    LogKind kind = LogKind::other;
    std::string text = {};        // Printable, and without its time, its process and its client.
    std::string_view cause = {};  // The words that show an exhaustion.
    bool is_for_client = false;   // A client may have chosen the paths in it.
};

// The words that begin with one slash, except in comments.
inline std::vector<std::string> absolute_paths_in(std::string_view text) {
    constexpr std::string_view separators = " \t\r\"'`;,=:<>()[]";
    std::vector<std::string> paths;
    for (std::string_view line : split_lines(text))
        while (!(line = trim(line, separators)).empty() && !line.starts_with('#')) {
            std::string_view const word = line.substr(0, line.find_first_of(separators));
            if (word.starts_with('/') && !word.starts_with("//")) paths.emplace_back(word);
            line.remove_prefix(word.size());
        }
    return paths;
}

// The first of the phrases that the text contains, or nothing.
inline std::string_view phrase_in(std::string_view text, std::initializer_list<std::string_view> phrases) {
    auto const* const found =
        std::ranges::find_if(phrases, [text](std::string_view each) { return text.find(each) != std::string_view::npos; });
    return found == phrases.end() ? std::string_view() : *found;
}

// A limit for each client is no exhaustion of the server.
inline std::string_view exhaustion_in(std::string_view lower) {
    if (!phrase_in(lower, {"connections from", "per ip"}).empty()) return {};
    return phrase_in(lower, {"too many open",        "no space left",         "insufficient system storage",
                             "disk is full",         "read-only file sys",    "input/output error",
                             "cannot allocate mem",  "out of memory",         "out of filedescriptors",
                             "too many connections", "too many clients",      "max number of clients",
                             "max_connections exce", "connections are not",   "reached maxrequestworkers",
                             "reached pm.max_child", "process_limit (",       "maximum number of connections reached",
                             "start new thread",     "connection limit reac", "database is locked",
                             "readonly database",    "image is malformed",    "address already in use"});
}

inline LogKind kind_of_log_line(std::string_view lower) {
    auto const says = [lower](std::initializer_list<std::string_view> phrases) { return !phrase_in(lower, phrases).empty(); };
    if (says({" http/1.", " http/2", "ignor", "skipping", "debug"})) return LogKind::other;
    if (!exhaustion_in(lower).empty()) return LogKind::exhaustion;
    if (says({"permission denied", "eacces"})) return LogKind::denied_file;
    if (says({"no such file", "file not found", "enoent"})) return LogKind::missing_file;
    return says({"error", "fail", "fatal", "panic", "emerg", "crit]", "alert]", "exception", "cannot", "can't", "could not",
                 "unable", "denied", "refused", "timed out", "no server"})
               ? LogKind::error
               : LogKind::other;
}

// Times, levels and process numbers come first, in brackets or as words that consist mostly of digits.
inline std::string_view without_log_preamble(std::string_view line) {
    for (;;) {
        line = trim(line);
        std::size_t const end = line.find(line.starts_with('[') ? ']' : ' ');
        if (end == std::string_view::npos) return line;
        auto const digits = std::ranges::count_if(line.substr(0, end), [](char each) { return each >= '0' && each <= '9'; });
        if (!line.starts_with('[') && 2 * static_cast<std::size_t>(digits) < end) return line;
        line.remove_prefix(end + 1);
    }
}

inline LogLine read_log_line(std::string_view line) {
    constexpr std::size_t longest_read = 600, longest_text = 220;
    line = line.substr(0, longest_read);
    bool const is_for_client = !phrase_in(line, {"client: ", "[client ", "request"}).empty();
    std::string text(line.substr(0, std::min(line.find(", client: "), line.find(", referer: "))));
    std::ranges::replace_if(text, [](char each) { return each < ' ' || each > '~'; }, ' ');
    std::string lower = text;
    for (char& each : lower)
        if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
    LogKind const kind = kind_of_log_line(lower);
    return {kind, std::string(trim_end(without_log_preamble(text).substr(0, longest_text), ". ")),
            kind == LogKind::exhaustion ? exhaustion_in(lower) : std::string_view(), is_for_client};
}

// The last of the most telling lines. It is empty if none is an error.
inline std::string most_telling_line(std::string_view log) {
    LogLine best{LogKind::error};
    for (std::string_view const line : split_lines(log))
        if (LogLine read = read_log_line(line); read.kind >= best.kind) best = std::move(read);
    return best.text;
}

}  // namespace clusterd::os
