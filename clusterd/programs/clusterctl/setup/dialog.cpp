// See dialog.hpp.
#include "clusterd/programs/clusterctl/setup/dialog.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"

#include <poll.h>
#include <termios.h>
#include <unistd.h>

namespace clusterd::tool::setup {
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

}  // namespace

Dialog::Dialog(bool json, bool yes)
    : out_(json ? stderr : stdout), paint_(stdout_paint()), asks_(!yes && ::isatty(STDIN_FILENO) == 1) {
    if (json) paint_.colour = false;
}

void Dialog::say(std::string const& text, std::string const& label, Tone tone) const {
    std::string const body = paint_.terminal ? wrapped(text, std::min(paint_.width, 110) - 1, columns_of(label)) : printable(text);
    std::fputs((printable(label) + paint_(tone, body) + "\n").c_str(), out_);
    std::fflush(out_);
}

void Dialog::print(std::string const& lines) const {
    std::fputs(escape_controls(lines, Escaping::lines).c_str(), out_);
    std::fflush(out_);
}

std::string Dialog::read_answer(std::string const& prompt) const {
    print(printable(prompt));
    // The terminal limits a line to 4,096 bytes.
    std::string answer;
    while (!interrupted) {
        pollfd readable{STDIN_FILENO, POLLIN, 0};
        if (::poll(&readable, 1, 100) <= 0) continue;
        char character = 0;
        ssize_t const size = ::read(STDIN_FILENO, &character, 1);
        if (size == 1 && character == '\n') return answer;
        if (size == 1) answer += character;
        if (size == 0 || (size < 0 && errno != EINTR)) break;
    }
    print("\n");
    throw Stop{exit_interrupted, "the command was cancelled"};
}

std::string Dialog::ask(std::string const& question, std::string const& proposal, Validator const& validate) const {
    while (asks_) {
        std::string answer(trim(read_answer(question + (proposal.empty() ? "" : " [" + proposal + "]") + ": ")));
        if (answer.empty()) answer = proposal;
        if (answer.empty()) continue;
        auto const error = validate(answer);
        if (!error) return answer;
        say("'" + answer + "' " + error->message + ".", "  ", Tone::warn);
    }
    return proposal;
}

std::string Dialog::ask_secret(std::string const& question) const {
    HiddenInput const hidden;
    return read_answer(question + ": ");
}

bool Dialog::ask_yes_or_no(std::string const& question) const {
    std::string const answer = ask(question + " (yes/no)", "", [](std::string const& text) -> std::optional<Error> {
        if (text == "yes" || text == "y" || text == "Y" || text == "no" || text == "n" || text == "N") return std::nullopt;
        return Error{"is neither yes nor no"};
    });
    return answer.starts_with('y') || answer == "Y";
}

}  // namespace clusterd::tool::setup
