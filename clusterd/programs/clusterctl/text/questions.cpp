#include "clusterd/programs/clusterctl/text/questions.hpp"

#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>
#include <array>
#include <cstdlib>
#include <optional>

namespace clusterd::tool {
namespace {

class HiddenInput {
public:
    HiddenInput() {
        ::tcgetattr(STDIN_FILENO, &saved_);
        termios hidden = saved_;
        hidden.c_lflag = (hidden.c_lflag & ~static_cast<tcflag_t>(ECHO)) | ECHONL;
        ::tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    }
    ~HiddenInput() { ::tcsetattr(STDIN_FILENO, TCSANOW, &saved_); }
    HiddenInput(HiddenInput const&) = delete;
    HiddenInput& operator=(HiddenInput const&) = delete;

private:
    termios saved_{};
};

void show_question(UserQuestion const& question, std::FILE* out) {
    constexpr std::array kinds{"text", "secret", "yes-no", "plan"};
    std::fflush(stdout);
    if (!console_relays_questions()) {
        std::fputs(printable(question.text + question.prompt_end).c_str(), out);
        std::fflush(out);
        return;
    }
    auto const kind = kinds.at(static_cast<std::size_t>(question.kind));
    std::string const line = JsonObject{{"text", question.text}, {"kind", kind}, {"proposal", question.proposal}}.text() + "\n";
    ::send(STDIN_FILENO, line.data(), line.size(), MSG_NOSIGNAL);
}

// The terminal limits a line to 4,096 bytes, and the console to fewer.
std::optional<std::string> typed_line(UserQuestion const& question, std::FILE* out) {
    std::optional<HiddenInput> hidden;
    if (question.kind == QuestionKind::secret) hidden.emplace();
    show_question(question, out);
    std::string line;
    while (!interrupted) {
        pollfd readable{STDIN_FILENO, POLLIN, 0};
        if (::poll(&readable, 1, 100) <= 0) continue;
        char character = 0;
        ssize_t const size = ::read(STDIN_FILENO, &character, 1);
        if (size == 1 && character == '\n') return line;
        if (size == 1) line += character;
        if (size == 0 || (size < 0 && errno != EINTR)) break;
    }
    std::fputs("\n", out);
    std::fflush(out);
    return std::nullopt;
}

}  // namespace

bool console_relays_questions() {
    struct stat input{};
    return std::getenv("CLUSTERD_QUESTIONS") != nullptr && ::fstat(STDIN_FILENO, &input) == 0 && S_ISSOCK(input.st_mode);
}

bool user_can_answer() {
    return ::isatty(STDIN_FILENO) == 1 || console_relays_questions();
}

std::string answer_to(UserQuestion const& question, std::FILE* out) {
    auto line = typed_line(question, out);
    if (!line) throw Stop{exit_interrupted, "the command was cancelled"};
    return std::move(*line);
}

bool user_agrees(std::string const& question) {
    auto const line = typed_line({.text = question, .kind = QuestionKind::yes_or_no, .prompt_end = " [y/N] "}, stderr);
    return line == "y" || line == "Y" || line == "yes";
}

}  // namespace clusterd::tool
