#include "clusterd/platform/machine/script_commands.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace clusterd::backups {
namespace {

constexpr std::string_view variable_letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

std::size_t length_of_name(std::string_view text) {
    return std::min(text.find_first_not_of(variable_letters), text.size());
}

class ScriptReader {
public:
    ScriptReader(std::string_view script, Variables& variables, std::function<void(Words const&)> const& take)
        : rest_(script.substr(0, longest_script)), variables_(variables), take_(take) {}

    void read() {
        while (!rest_.empty()) read_next(pop(1)[0]);
        end_command();
    }

private:
    std::string_view pop(std::size_t count) {
        std::string_view const first = rest_.substr(0, count);
        rest_.remove_prefix(first.size());
        return first;
    }

    std::string_view pop_until(char end) {
        std::string_view const inner = pop(rest_.find(end));
        pop(1);
        return inner;
    }

    void read_next(char letter) {
        if (letter == '\\') {
            if (std::string_view const escaped = pop(1); escaped != "\n") word_ += escaped;
        } else if (letter == '"') {
            is_quoted_ = !is_quoted_;
        } else if (letter == '`' || (letter == '$' && rest_.starts_with('('))) {
            take_({"sh", "-c", std::string(pop_until(letter == '`' ? '`' : ')'))});
            word_ += '$';
        } else if (letter == '$') {
            expand(rest_.starts_with('{') ? pop_until('}').substr(1) : pop(length_of_name(rest_)));
        } else if (is_quoted_) {
            word_ += letter;
        } else {
            read_unquoted(letter);
        }
    }

    void read_unquoted(char letter) {
        auto const is_one_of = [letter](std::string_view letters) { return letters.find(letter) != std::string_view::npos; };
        if (letter == '\'') {
            word_ += pop_until('\'');
        } else if (letter == '#' && (word_.empty() || word_.ends_with(' '))) {
            pop(rest_.find('\n'));
        } else if (is_in_array_ || (letter == '(' && word_.ends_with('='))) {
            is_in_array_ = letter != ')';
            word_ += is_one_of("()\n\t") ? ' ' : letter;
        } else if (is_one_of("<>")) {
            if (word_ == "1" || word_ == "2") word_.clear();
            end_word();
            pop(rest_.find_first_not_of("<>&"));
            is_redirection_ = true;
        } else if (is_one_of(";&|()\n")) {
            end_command();
        } else if (is_one_of(" \t\r")) {
            end_word();
        } else {
            word_ += letter;
        }
    }

    void expand(std::string_view reference) {
        std::string_view const form = reference.substr(length_of_name(reference));
        auto const found = variables_.find(std::string(reference.substr(0, length_of_name(reference))));
        std::string value(form.starts_with(":-") ? form.substr(2) : "$");
        if (found != variables_.end() && found->second.size() <= budget_) value = found->second;
        budget_ -= std::min(budget_, value.size());
        bool const splits = (!is_quoted_ || form == "[@]" || reference == loop_variable_) && !assigned_length();
        for (char const letter : value) splits && (letter == ' ' || letter == '\n') ? end_word() : word_.push_back(letter);
    }

    std::optional<std::size_t> assigned_length() const {
        std::string_view const start = std::string_view(word_).substr(0, 100), sign = start.substr(length_of_name(start));
        if (sign.size() == start.size() || (!sign.starts_with('=') && !sign.starts_with("+="))) return std::nullopt;
        return length_of_name(start);
    }

    void end_word() {
        if (word_.empty()) return;
        if (auto const length = assigned_length()) {
            std::string& value = variables_[word_.substr(0, *length)];
            if (word_[*length] == '=') value.clear();
            value += word_.substr(word_.find('=') + 1);
        } else if (!is_redirection_) {
            words_.push_back(word_);
        }
        word_.clear();
        is_redirection_ = false;
    }

    // The variable of a loop stands for all its values at once.
    void end_command() {
        end_word();
        is_redirection_ = false;
        Words const words = std::exchange(words_, {});
        if (words.size() > 3 && words[0] == "for") {
            std::string& values = variables_[loop_variable_ = words[1]] = words[3];
            for (std::size_t index = 4; index < words.size(); ++index) values += " " + words[index];
        } else if (!words.empty()) {
            take_(words);
        }
    }

    std::string_view rest_;
    Variables& variables_;
    std::function<void(Words const&)> const& take_;
    Words words_;
    std::string word_, loop_variable_;
    bool is_quoted_ = false, is_in_array_ = false, is_redirection_ = false;
    std::size_t budget_ = longest_script;
};

}  // namespace

void for_each_command(std::string_view script, Variables& variables, std::function<void(Words const&)> const& take) {
    ScriptReader(script, variables, take).read();
}

}  // namespace clusterd::backups
