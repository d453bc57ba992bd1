#include "clusterd/features/standby/job/trial/excuses.hpp"

#include "agents/text.hpp"
#include "clusterd/core/model/text.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <numeric>

namespace clusterd::trial {
namespace {

constexpr std::size_t longest_quotation = 240;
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

// A line that names a file or quotes a word usually has the cause.
std::pair<int, std::size_t> specificity_of(std::string_view line) {
    bool const has_path = line.starts_with('/') || says_any(std::string(line), {" /", "[/", "'/", "\"/"});
    return {(has_path ? 2 : 0) + (line.find_first_of("'\"") != std::string_view::npos ? 1 : 0), line.size()};
}

// A long line begins with its time or place, and ends with its cause.
std::string without_middle(std::string_view line) {
    constexpr std::size_t head = 50, tail = 170;
    std::size_t const first = line.find(' ', head / 2);
    std::size_t const last = line.size() > head + tail ? line.find(' ', line.size() - tail) : 0;
    if (first > head || last <= first || last == std::string_view::npos) return one_line(line, head + tail);
    return one_line(line.substr(0, first)) + " ... " + one_line(line.substr(last + 1));
}

}  // namespace

std::string excuse_for_start(Symptoms const& symptoms, std::vector<std::string> const& hidden) {
    if (std::string excuse = local_excuse(symptoms.text, hidden); !excuse.empty()) return excuse;
    return symptoms.reached_out || says_refused(symptoms.text) ? other_servers : "";
}

std::string excuse_for_check(Symptoms const& symptoms, std::vector<std::string> const& hidden) {
    if (std::string excuse = local_excuse(symptoms.text, hidden); !excuse.empty()) return excuse;
    if (says_any(symptoms.text, {"status 4"}) || (says_refused(symptoms.text) && !symptoms.check_left_sandbox)) return {};
    return symptoms.reached_out ? other_servers : "";
}

bool is_server_error(std::string const& message) {
    return says_any(message, {"status 5", "servfail", "(refused)"});
}

std::vector<std::string_view> last_lines(std::string_view output) {
    constexpr std::size_t most_lines = 5;
    std::vector<std::string_view> lines;
    bool is_in_trace = false;
    for (std::string_view const line : split_lines(output)) {
        bool const is_indented = line.starts_with(' ') || line.starts_with('\t');
        if (line.starts_with("Traceback (")) lines.clear();
        is_in_trace = line.starts_with("Traceback (") || (is_indented && (is_in_trace || trim(line).starts_with("at ")));
        if (is_in_trace || trim(line).empty() || line.starts_with("[NOTICE]") || std::ranges::count(lines, line) > 0) continue;
        if (lines.size() == most_lines) lines.erase(lines.begin());
        lines.push_back(line);
    }
    return lines;
}

// The most specific line is chosen first, then the last one, and then as many as fit.
std::string last_words(std::string_view output) {
    std::vector<std::string_view> const lines = last_lines(output);
    std::vector<std::size_t> order(lines.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::sort(order, std::greater(), [&lines](std::size_t index) { return specificity_of(lines[index]); });
    if (!order.empty()) order.insert(order.begin() + 1, lines.size() - 1);
    std::map<std::size_t, std::string> chosen;
    std::size_t room = longest_quotation;
    for (std::size_t const index : order) {
        std::string const line = without_middle(lines[index]);
        if (line.size() <= room && chosen.emplace(index, line).second) room -= line.size();
    }
    std::string words;
    for (auto const& [index, line] : chosen) words += (words.empty() ? "" : " | ") + line;
    return words;
}

}  // namespace clusterd::trial
