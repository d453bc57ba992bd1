#include "resources/replication/redis/server_output.hpp"

#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <deque>
#include <sstream>

namespace clusterd::redis {
namespace {

constexpr off_t largest_output = 8 << 20;
constexpr off_t kept_output = 1 << 20;
constexpr off_t examined_output = 4096;
constexpr std::size_t quoted_lines = 2;

std::string tail_of(UniqueFd const& file, off_t earliest, off_t length) {
    off_t const size = lseek(file.get(), 0, SEEK_END);
    if (size < 0 || lseek(file.get(), std::max({off_t{0}, earliest, size - length}), SEEK_SET) < 0) return {};
    auto const text = os::read_up_to(file.get(), static_cast<std::size_t>(length));
    return text ? *text : std::string();
}

// A line of the log looks like "12:S 01 Jan 2025 10:00:00.000 # Text", where # marks a warning.
std::string without_log_prefix(std::string const& line) {
    std::size_t const mark = std::min(line.find(" # "), line.find(" * "));
    return mark == std::string::npos ? line : line.substr(mark + 3);
}

UniqueFd only_if_plain(UniqueFd file) {
    struct stat status{};
    if (!file || fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink != 1) return {};
    return file;
}

std::string last_lines(std::string const& text) {
    std::istringstream lines(text);
    std::deque<std::string> last;
    for (std::string line; std::getline(lines, line);) {
        // After ">>>", Redis repeats an invalid line of its configuration, which may contain a password.
        if (line.empty() || line.starts_with(">>>")) continue;
        if (line.starts_with("[info]") || line.starts_with("[additional info]")) continue;  // These follow an error in an RDB file.
        last.push_back(without_log_prefix(line));
        if (last.size() > quoted_lines) last.pop_front();
    }
    std::string words;
    for (std::string const& line : last) words += (words.empty() ? "" : " / ") + line;
    std::replace_if(words.begin(), words.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
    return words;
}

// Redis has the same exit status for every failure. If another version uses other words, the damage is only not repaired.
bool reports_damaged_data(std::string const& text) {
    auto const phrases = {"Bad file format reading the append only file", "Unexpected end of file reading the append only file",
                          "Internal error in RDB reading", "Wrong signature trying to load DB"};
    return std::any_of(phrases.begin(), phrases.end(), [&](char const* phrase) { return text.find(phrase) != std::string::npos; });
}

}  // namespace

UniqueFd ServerOutput::open_log() const {
    UniqueFd file = only_if_plain(UniqueFd(open(log_.path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)));
    struct stat status{};
    if (!file || fstat(file.get(), &status) != 0 || status.st_uid != user_) return {};
    return file;
}

UniqueFd ServerOutput::open_output(int flags) const {
    return only_if_plain(directory_.open_file(output_file, flags));
}

UniqueFd ServerOutput::begin(std::string log, uid_t user) {
    log_.path = std::move(log);
    user_ = user;
    log_.begun_at = lseek(open_log().get(), 0, SEEK_END);
    UniqueFd file = open_output(O_WRONLY | O_APPEND | O_CREAT);
    output_.begun_at = lseek(file.get(), 0, SEEK_END);
    return file;
}

StartFailure ServerOutput::start_failure() const {
    std::string const logged = tail_of(open_log(), log_.begun_at, examined_output);
    std::string const text = logged.empty() ? tail_of(open_output(O_RDONLY), output_.begun_at, examined_output) : logged;
    if (text.empty()) return {"see the server's log"};
    return {last_lines(text) + "; see " + (logged.empty() ? output_ : log_).path, reports_damaged_data(text)};
}

void ServerOutput::limit_size() {
    UniqueFd const file = open_output(O_RDWR | O_APPEND);
    if (!file || lseek(file.get(), 0, SEEK_END) <= largest_output) return;
    std::string const newest = tail_of(file, 0, kept_output);
    if (ftruncate(file.get(), 0) == 0) (void)os::write_all(file.get(), newest);
    output_.begun_at = 0;
}

}  // namespace clusterd::redis
