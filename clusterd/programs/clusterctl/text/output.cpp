#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"

#include "config/text/characters.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>
#include <cerrno>
#include <cstdio>

namespace clusterd::tool {
namespace {

// The marks U+200E and U+200F are not included: right-to-left text needs them, and they reorder nothing by themselves.
bool controls_a_terminal(char32_t code) {
    return (code >= 0x80 && code <= 0x9f) || (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

bool keeps_ascii_control(std::string_view text, std::size_t at, Escaping escaping) {
    if (escaping == Escaping::lines) return text[at] == '\n' || text[at] == '\t' || text.substr(at).starts_with("\r\n");
    return escaping != Escaping::line;
}

// The number of bytes at the end of `text` that begin a character whose other bytes are still to come.
std::size_t unfinished_character_size(std::string_view text) {
    for (std::size_t size = 1; size <= 3 && size <= text.size(); ++size) {
        auto const byte = static_cast<unsigned char>(text[text.size() - size]);
        if ((byte & 0xc0U) == 0x80U) continue;
        std::size_t const needed = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : byte >= 0xc0 ? 2 : 1;
        return needed > size ? size : 0;
    }
    return 0;
}

struct OutputFilter {
    int fd = -1;
    Escaping escaping = Escaping::lines;
    std::string unfinished;
    int error = 0;

    bool write_unchanged(std::string_view bytes) {
        if (error == 0) error = write_completely(fd, bytes);
        return error == 0;
    }
};

OutputFilter stdout_filter{STDOUT_FILENO}, stderr_filter{STDERR_FILENO};

ssize_t write_filtered(void* cookie, char const* data, std::size_t size) {
    auto& filter = *static_cast<OutputFilter*>(cookie);
    std::string text = filter.unfinished + std::string(data, size);
    std::size_t const complete = text.size() - unfinished_character_size(text);
    filter.unfinished = text.substr(complete);
    text.resize(complete);
    return filter.write_unchanged(escape_controls(text, filter.escaping)) ? static_cast<ssize_t>(size) : 0;
}

void replace_stream(std::FILE*& stream, OutputFilter& filter, int buffering) {
    std::FILE* const filtered = fopencookie(&filter, "w", {nullptr, write_filtered, nullptr, nullptr});
    if (filtered == nullptr) return;
    std::setvbuf(filtered, nullptr, buffering, BUFSIZ);
    stream = filtered;
}

}  // namespace

std::string escape_controls(std::string_view text, Escaping escaping) {
    std::string out;
    out.reserve(text.size());
    for (std::size_t at = 0; at < text.size();) {
        auto const byte = static_cast<unsigned char>(text[at]);
        if (byte < 0x80) {
            out += (byte >= 0x20 && byte != 0x7f) || keeps_ascii_control(text, at, escaping) ? text[at] : '?';
            ++at;
            continue;
        }
        Character const character = character_at(text, at);
        auto const code = static_cast<unsigned>(character.code);
        if (character.bytes == 1)
            out += escaping == Escaping::json ? "\\ufffd" : fmt::format("<0x{:02X}>", byte);
        else if (controls_a_terminal(character.code))
            out += escaping == Escaping::json ? fmt::format("\\u{:04x}", code) : fmt::format("<U+{:04X}>", code);
        else
            out += text.substr(at, character.bytes);
        at += character.bytes;
    }
    return out;
}

void filter_output() {
    // If a standard descriptor were left closed, the daemon's socket would get its number, and with it our output.
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd)
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDONLY) < 0) break;
    bool const terminal = isatty(STDOUT_FILENO) == 1;
    stdout_filter.escaping = terminal ? Escaping::terminal : Escaping::lines;
    replace_stream(stdout, stdout_filter, terminal || console_relays_questions() ? _IOLBF : _IOFBF);
    replace_stream(stderr, stderr_filter, _IONBF);
}

void expect_json_on_stdout() {
    stdout_filter.escaping = Escaping::json;
}

void print_exactly(std::string_view bytes) {
    std::fflush(stdout);
    stdout_filter.write_unchanged(isatty(STDOUT_FILENO) == 1 ? escape_controls(bytes, Escaping::lines) : std::string(bytes));
}

void print_json(JsonObject const& object) {
    std::puts(object.text().c_str());
}

int finish_output() {
    std::fflush(stdout);
    stdout_filter.write_unchanged(escape_controls(stdout_filter.unfinished, stdout_filter.escaping));
    stdout_filter.unfinished.clear();
    return stdout_filter.error;
}

int write_completely(int fd, std::string_view bytes) {
    while (!bytes.empty()) {
        ssize_t const written = write(fd, bytes.data(), bytes.size());
        if (written >= 0) {
            bytes.remove_prefix(static_cast<std::size_t>(written));
        } else if (errno == EAGAIN) {
            pollfd writable{fd, POLLOUT, 0};
            poll(&writable, 1, -1);
        } else if (errno != EINTR) {
            return errno;
        }
    }
    return 0;
}

}  // namespace clusterd::tool
