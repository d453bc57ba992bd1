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
constexpr off_t examined_output = 2048;
constexpr std::size_t quoted_lines = 2;

std::string tail_of(UniqueFd const& file, off_t earliest, off_t length) {
    off_t const size = lseek(file.get(), 0, SEEK_END);
    if (size < 0 || lseek(file.get(), std::max(earliest, size - length), SEEK_SET) < 0) return {};
    auto const text = os::read_up_to(file.get(), static_cast<std::size_t>(length));
    return text ? *text : std::string();
}

// A line of the log looks like "12:S 01 Jan 2025 10:00:00.000 # Text", where # marks a warning.
std::string without_log_prefix(std::string const& line) {
    std::size_t const mark = std::min(line.find(" # "), line.find(" * "));
    return mark == std::string::npos ? line : line.substr(mark + 3);
}

}  // namespace

UniqueFd ServerOutput::open_file(int flags) const {
    UniqueFd file(open(path_.c_str(), flags | O_RDWR | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0640));
    struct stat status {};
    if (!file || fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink != 1) return {};
    return file;
}

UniqueFd ServerOutput::begin() {
    UniqueFd file = open_file(O_CREAT);
    begun_at_ = file ? lseek(file.get(), 0, SEEK_END) : 0;
    return file;
}

std::string ServerOutput::last_words() const {
    std::istringstream lines(tail_of(open_file(0), begun_at_, examined_output));
    std::deque<std::string> last;
    for (std::string line; std::getline(lines, line);) {
        // After ">>>", Redis repeats an invalid line of its configuration, which may contain a password.
        if (line.empty() || line.starts_with(">>>")) continue;
        if (line.starts_with("[info]") || line.starts_with("[additional info]")) continue;  // These follow the error in an RDB file.
        last.push_back(without_log_prefix(line));
        if (last.size() > quoted_lines) last.pop_front();
    }
    std::string words;
    for (std::string const& line : last) words += (words.empty() ? "" : " / ") + line;
    std::replace_if(words.begin(), words.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
    return words;
}

void ServerOutput::limit_size() {
    UniqueFd const file = open_file(0);
    if (!file || lseek(file.get(), 0, SEEK_END) <= largest_output) return;
    std::string const newest = tail_of(file, 0, kept_output);
    if (ftruncate(file.get(), 0) == 0) (void)os::write_all(file.get(), newest);
    begun_at_ = 0;
}

}  // namespace clusterd::redis
