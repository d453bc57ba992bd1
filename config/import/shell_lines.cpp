// Splits shell text into commands and words. The text may contain prose or the commands' output, so little is an error.
#include "clusterd/core/model/text.hpp"
#include "config/import/pasted_text.hpp"
#include "config/import/shell_script.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::importing {
namespace {

// Manuals print root's prompt as #. That is assumed if no resource would be created otherwise.
bool hash_is_prompt(std::string_view text) {
    bool found = false;
    while (!text.empty()) {
        std::string_view const line = trim(pop_line(text));
        if (line.find(" resource create ") == std::string::npos && line.find(" configure primitive ") == std::string::npos)
            continue;
        if (!line.starts_with('#')) return false;
        found = true;
    }
    return found;
}

bool begins_with_cluster_tool(std::string_view line) {
    if (line.starts_with("sudo ")) line.remove_prefix(5);
    return line.starts_with("pcs ") || line.starts_with("crm ");
}

// The length of the word at the start of `text`, or npos if a quote or a bracket is not closed.
std::size_t shell_word_length(std::string_view text) {
    std::string closers;
    for (std::size_t at = 0; at < text.size(); ++at) {
        char const character = text[at];
        if (closers.empty() && std::string_view(" \t;&|<>()").find(character) != std::string_view::npos) return at;
        if (closers.ends_with(character))
            closers.pop_back();
        else if (closers.ends_with('\''))
            continue;
        else if (character == '\\')
            ++at;
        else if (text.substr(at, 2) == "$(" || text.substr(at, 2) == "${" || (closers.empty() && text.substr(at, 2) == "=("))
            closers += text[++at] == '(' ? ')' : '}';
        else if (character == '"' || character == '`' || (character == '\'' && !closers.ends_with('"')))
            closers += character;
    }
    return closers.empty() ? text.size() : std::string_view::npos;
}

class ShellSplitter {
public:
    ShellSplitter(InputFile const& file, Draft& draft)
        : draft_(draft), text_(file.text), place_{file.path}, hash_prompts_(hash_is_prompt(file.text)) {}

    std::vector<ShellCommand> run() {
        if (hash_prompts_) draft_.report(place_, Level::note, "a # before a command is read as root's prompt, not as a comment");
        while (!text_.empty()) {
            place_.line = lines_ + 1;
            std::string const line = continued_line();
            if (!line.empty()) split(line);
            bool const for_crm = line.find("crm ") != std::string::npos;
            if (!document_end_.empty()) read_document(std::exchange(document_end_, {}), for_crm);
        }
        return std::move(commands_);
    }

private:
    void read_document(std::string const& end, bool for_crm) {
        while (!text_.empty()) {
            place_.line = lines_ + 1;
            std::string const line = for_crm ? continued_line() : std::string(trim(next_line()));
            if (line == end) return;
            if (for_crm) split((line.starts_with("configure") ? "crm " : "crm configure ") + line);
        }
    }

    std::string_view next_line() {
        ++lines_;
        return trim_end(pop_line(text_));
    }

    std::string_view without_prompt(std::string_view line) const {
        line = trim(after_prompt(line).value_or(line));
        if (line.size() > 2 && line.starts_with('`') && line.ends_with('`')) line = trim(line, "`");
        bool const is_prompt = hash_prompts_ && line.starts_with('#') && begins_with_cluster_tool(trim(line.substr(1)));
        return is_prompt ? trim(line.substr(1)) : line;
    }

    std::string continued_line() {
        std::string line(without_prompt(next_line()));
        while (line.ends_with('\\') && !line.starts_with('#')) {
            line.pop_back();
            bool after_blank = false;
            std::string_view ahead = text_;
            std::string_view next = pop_line(ahead);
            for (; trim(next).empty() && !text_.empty(); next = pop_line(ahead)) after_blank = next_line().empty();
            if (after_blank && begins_with_cluster_tool(without_prompt(next))) break;
            next = next_line();
            line += next.substr(next.starts_with("> ") && !next.starts_with("> /") ? 1 : 0);
        }
        return line;
    }

    void split(std::string line) {
        ShellCommand command{place_, {}};
        for (std::size_t at = 0; (at = line.find_first_not_of(" \t", at)) != std::string::npos;) {
            std::string_view const rest = std::string_view(line).substr(at);
            if (rest.starts_with('#') && (command.words.empty() || !rest.starts_with("#uname "))) break;
            std::size_t const length = shell_word_length(rest);
            draft_.spend(10 + std::min(length, rest.size()) / 8);
            if (length == 0) {
                at += read_operator(rest, command);
            } else if (length != std::string_view::npos) {
                if (!is_one_of(rest.substr(0, 2), "1> 2>")) command.words.emplace_back(rest.substr(0, length));
                at += length;
            } else if (!begins_with_cluster_tool(line)) {
                command.words.push_back(std::string(rest) + unknown_value_mark);
                break;
            } else {
                std::string const more = continued_line();
                if (more.empty() || begins_with_cluster_tool(more)) throw Refusal{place_, "a quotation mark is not closed"};
                line += " " + more;
            }
        }
        finish(command);
    }

    // Returns the number of characters that belong to the operator.
    std::size_t read_operator(std::string_view text, ShellCommand& command) {
        if (text.starts_with('<') || text.starts_with('>') || text.starts_with("&>")) return read_redirection(text, command);
        // People write the brackets of sets and rules without quotes.
        draft_.spend(command.words.size());
        bool const opens = text.starts_with('(') && command.words.size() > 3 && is_one_of(command.words[0], "pcs crm sudo");
        if (opens || (text.starts_with(')') && std::ranges::count(command.words, "(") > 0)) {
            command.words.emplace_back(text.substr(0, 1));
            return 1;
        }
        if (text.starts_with("()")) command.words.emplace_back("()");
        finish(command);
        command.conditional = text.starts_with("||") || (text.starts_with("&&") && after_test_);
        return is_one_of(text.substr(0, 2), "|| && ()") ? 2 : 1;
    }

    std::size_t read_redirection(std::string_view text, ShellCommand& command) {
        std::size_t const start = std::min(text.find_first_not_of("<>&- "), text.size());
        std::string_view const target = text.substr(start, shell_word_length(text.substr(start)));
        if (start == 1 && text[0] == '<' && text.substr(0, 64).find('>') != std::string_view::npos)
            command.words.push_back(unknown_value_mark + std::string("<placeholder>"));
        // A here-document has commands only if a shell reads it.
        bool const for_shell = std::ranges::any_of(command.words, [](auto const& word) { return is_one_of(word, "ssh sh bash"); });
        draft_.spend(command.words.size());
        if (text.starts_with("<<") && !text.starts_with("<<<") && !for_shell) document_end_ = trim(target, "\"'\\");
        return start + target.size();
    }

    void finish(ShellCommand& command) {
        if (command.words.empty()) return;
        after_test_ = command.conditional || is_one_of(command.words[0], "[ [[ test grep");
        words_ += command.words.size();
        if (words_ > max_statements) throw Refusal{place_, "the file has more than 100,000 words, which is the limit"};
        commands_.push_back(std::exchange(command, {place_, {}}));
    }

    Draft& draft_;
    std::string_view text_;
    Place place_;
    bool hash_prompts_;
    bool after_test_ = false;
    int lines_ = 0;
    std::size_t words_ = 0;
    std::string document_end_;
    std::vector<ShellCommand> commands_;
};

}  // namespace

std::vector<ShellCommand> split_shell_commands(InputFile const& file, Draft& draft) {
    return ShellSplitter(file, draft).run();
}

}  // namespace clusterd::importing
