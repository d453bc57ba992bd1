// Questions to the user, who sits at a terminal or at the web console.
//
// The console sets CLUSTERD_QUESTIONS and makes standard input a socket. Each question is then written to that socket as one line
// of JSON, with the members `text`, `kind` and `proposal`, and the answer is read from it as from a terminal.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>

namespace clusterd::tool {

// `plan` is yes or no, or else +NAME or -NAME to change the plan.
enum class QuestionKind : std::uint8_t { text, secret, yes_or_no, plan };

struct UserQuestion {
    std::string text;
    QuestionKind kind = QuestionKind::text;
    std::string proposal = {};
    std::string prompt_end = ": ";  // On a terminal, it follows the text.
};

bool console_relays_questions();
bool user_can_answer();

// Returns one line, which may be empty. A terminal gets the prompt on `out`. Throws Stop after Ctrl-C and at the end of the input.
std::string answer_to(UserQuestion const& question, std::FILE* out);

// Asks on standard error, because standard output may be a file. Everything but "y" and "yes" means no.
bool user_agrees(std::string const& question);

}  // namespace clusterd::tool
