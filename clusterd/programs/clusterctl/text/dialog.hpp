// Setup's screen: its progress, and its questions.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"

#include <cstdio>
#include <functional>
#include <optional>

namespace clusterd::tool::setup {

using Validator = std::function<std::optional<Error>(std::string const&)>;

class Dialog {
public:
    // With `json`, everything goes to standard error. With `yes`, or if nobody can answer, no question is asked.
    Dialog(bool json, bool yes);

    bool asks() const { return asks_; }

    // Prints a paragraph, wrapped on a terminal. `label` fills the start of the first line, and the other lines are indented by it.
    void say(std::string const& text, std::string const& label = {}, Tone tone = Tone::plain) const;
    // Prints whole lines without wrapping them.
    void print(std::string const& lines) const;

    // Repeats the question until the answer is valid. An empty answer takes the proposal. If no question may be asked, the result
    // is the proposal. All questions throw Stop after Ctrl-C and at the end of the input.
    std::string ask(std::string const& question, std::string const& proposal, Validator const& validate) const;
    // The answer is not shown, and may be empty.
    std::string ask_secret(std::string const& question) const;
    // The proposal is "yes" or "no". Without one, the caller must check asks(), and otherwise fail with the option that decides.
    bool ask_yes_or_no(std::string const& question, std::string const& proposal = {}) const;
    // Any line, also an empty one. The caller has checked asks().
    std::string read_answer(UserQuestion const& question) const;

private:
    std::string ask_until_valid(UserQuestion const& question, Validator const& validate) const;

    std::FILE* out_;
    Paint paint_;
    bool asks_;
};

}  // namespace clusterd::tool::setup
