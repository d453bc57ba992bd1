#include "clusterd/programs/clusterctl/text/dialog.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"

namespace clusterd::tool::setup {

Dialog::Dialog(bool json, bool yes) : out_(json ? stderr : stdout), paint_(stdout_paint()), asks_(!yes && user_can_answer()) {
    if (json) paint_.colour = false;
}

void Dialog::say(std::string const& text, std::string const& label, Tone tone) const {
    char const* const tone_name = tone == Tone::good ? "good" : tone == Tone::warn || tone == Tone::bad ? "warning" : "plain";
    if (report_to_console("note", {{"label", trim_end(label, ": ")}, {"text", printable(text)}, {"tone", tone_name}})) return;
    std::string const body = paint_.terminal ? wrapped(text, std::min(paint_.width, 110) - 1, columns_of(label)) : printable(text);
    std::fputs((printable(label) + paint_(tone, body) + "\n").c_str(), out_);
    std::fflush(out_);
}

void Dialog::print(std::string const& lines) const {
    if (report_to_console("lines", {{"text", escape_controls(lines, Escaping::lines)}})) return;
    std::fputs(escape_controls(lines, Escaping::lines).c_str(), out_);
    std::fflush(out_);
}

std::string Dialog::read_answer(UserQuestion const& question) const {
    return answer_to(question, out_);
}

std::string Dialog::ask_until_valid(UserQuestion const& question, Validator const& validate) const {
    while (asks_) {
        std::string answer(trim(read_answer(question)));
        if (answer.empty()) answer = question.proposal;
        if (answer.empty()) continue;
        auto const error = validate(answer);
        if (!error) return answer;
        say("'" + answer + "' " + error->message + ".", "  ", Tone::warn);
    }
    return question.proposal;
}

std::string Dialog::ask(std::string const& question, std::string const& proposal, Validator const& validate) const {
    return ask_until_valid({question, QuestionKind::text, proposal, proposal.empty() ? ": " : " [" + proposal + "]: "}, validate);
}

std::string Dialog::ask_secret(std::string const& question) const {
    return read_answer({question, QuestionKind::secret});
}

bool Dialog::ask_yes_or_no(std::string const& question, std::string const& proposal) const {
    auto const validate = [](std::string const& text) -> std::optional<Error> {
        if (text == "yes" || text == "y" || text == "Y" || text == "no" || text == "n" || text == "N") return std::nullopt;
        return Error{"is neither yes nor no"};
    };
    std::string const prompt_end = proposal.empty() ? " (yes/no): " : " (yes/no) [" + proposal + "]: ";
    std::string const answer = ask_until_valid({question, QuestionKind::yes_or_no, proposal, prompt_end}, validate);
    return answer.starts_with('y') || answer == "Y";
}

}  // namespace clusterd::tool::setup
