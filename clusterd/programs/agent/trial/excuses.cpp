// See excuses.hpp.
#include "clusterd/programs/agent/trial/excuses.hpp"

#include "agents/text.hpp"
#include "clusterd/core/model/text.hpp"

#include <algorithm>
#include <cctype>

namespace clusterd::trial {
namespace {

constexpr char const* other_servers = "the network and other servers";

bool says_any(std::string text, std::initializer_list<std::string_view> phrases) {
    for (char& letter : text) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    return std::ranges::any_of(phrases, [&](std::string_view phrase) { return text.find(phrase) != std::string::npos; });
}

bool names_path(std::string const& text, std::string const& path) {
    auto const continues_name = [](char letter) {
        return std::isalnum(static_cast<unsigned char>(letter)) != 0 || letter == '-' || letter == '_';
    };
    for (std::size_t place = text.find(path); place != std::string::npos; place = text.find(path, place + 1))
        if ((place == 0 || !continues_name(text[place - 1])) && !continues_name(text[place + path.size()])) return true;
    return false;
}

std::string local_excuse(std::string const& text, std::vector<std::string> const& hidden) {
    for (std::string const& path : hidden)
        if (names_path(text, path) || (path.starts_with("/run/") && names_path(text, "/var" + path))) return path;
    if (says_any(text, {"no space left", "cannot allocate memory"})) return "the machine's memory and disk space";
    if (says_any(text, {"operation not permitted", "/proc/sys", " /sys/", "sysctl:", "modprobe:"}))
        return "privileges over the machine";
    return {};
}

bool says_refused(std::string const& text) {
    return says_any(text, {"connection refused", "econnrefused", "n't connect", "not connect", "to connect"});
}

}  // namespace

std::string excuse_for_start(Symptoms const& symptoms, std::vector<std::string> const& hidden) {
    if (std::string excuse = local_excuse(symptoms.text, hidden); !excuse.empty()) return excuse;
    bool const names_network =
        says_any(symptoms.text, {"host not found", "not resolve", "to resolve", "name resolution", "unreachable",
                                 "service not known", "invalid address", "unknown interface"});
    if (says_refused(symptoms.text) || (symptoms.reached_out && (names_network || !symptoms.explains_itself))) return other_servers;
    return {};
}

std::string excuse_for_check(Symptoms const& symptoms, std::vector<std::string> const& hidden) {
    if (std::string excuse = local_excuse(symptoms.text, hidden); !excuse.empty()) return excuse;
    if (says_any(symptoms.text, {"status 4"}) || (says_refused(symptoms.text) && !symptoms.check_left_sandbox)) return {};
    // A back end on the machine itself, such as PHP or a database, leaves no other trace than the server's error.
    return symptoms.reached_out || says_any(symptoms.text, {"status 5", "servfail", "(refused)"}) ? other_servers : "";
}

std::string last_words(std::string_view output) {
    constexpr std::size_t most_lines = 5;
    std::vector<std::string_view> lines = split_lines(output);
    std::erase_if(lines, [](std::string_view line) { return trim(line).empty() || line.starts_with("[NOTICE]"); });
    lines.erase(std::unique(lines.begin(), lines.end()), lines.end());
    std::string words;
    for (std::size_t index = lines.size() - std::min(lines.size(), most_lines); index < lines.size(); ++index)
        words += (words.empty() ? "" : " | ") + one_line(lines[index], 250);
    return words;
}

}  // namespace clusterd::trial
