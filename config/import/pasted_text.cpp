#include "config/import/pasted_text.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/text/characters.hpp"
#include "config/text/encoding.hpp"

#include <algorithm>
#include <set>

namespace clusterd::importing {
namespace {

// Web pages turn both the -- of an option and the minus of a score into one dash.
char const* plain_dash(std::string_view before, std::string_view after) {
    std::string const next = ascii_lower(after.substr(0, 3));
    bool const is_option = before.ends_with(' ') && next != "inf" && next.find_first_not_of("abcdefghijklmnopqrstuvwxyz") >= 2;
    return is_option ? "--" : "-";
}

// crm colours its output on a terminal.
std::string without_colour_codes(std::string_view text) {
    std::string plain;
    for (std::size_t start = text.find('\033'); start != std::string_view::npos; start = text.find('\033')) {
        std::size_t const end = std::min(text.find_first_not_of("[(0123456789;", start + 1), text.size() - 1);
        plain += text.substr(0, is_one_of(text.substr(end, 1), "m K B") ? start : end + 1);
        text.remove_prefix(end + 1);
    }
    return plain.append(text);
}

class PasteCleaner {
public:
    PasteCleaner(PastedFor reader, std::vector<Finding>& findings) : reader_(reader), findings_(findings) {}

    void add_line(std::string_view line, Place const& place) {
        quote_ = 0;
        in_comment_ = false;
        while (!line.empty()) {
            Character const character = character_at(line, 0);
            std::string_view const written = line.substr(0, character.bytes);
            line.remove_prefix(written.size());
            if (character.kind == CharacterClass::ascii) follow(written[0]);
            if (character.kind < CharacterClass::dash) {
                text += written;
                continue;
            }
            auto const plain = replacement(character, line);
            text += plain.value_or(written);
            report(character, plain.has_value(), place);
        }
        text += '\n';
    }

    std::string text;

private:
    void follow(char character) {
        if (character == quote_)
            quote_ = 0;
        else if (quote_ == 0 && (character == '"' || character == '\''))
            quote_ = character;
        else if (quote_ == 0 && reader_ == PastedFor::keepalived && (character == '#' || character == '!'))
            in_comment_ = true;
    }

    std::optional<std::string_view> replacement(Character const& character, std::string_view rest) const {
        if (quote_ != 0) return std::nullopt;
        if (character.kind == CharacterClass::space) return " ";
        if (character.kind == CharacterClass::invisible) return "";
        if (reader_ == PastedFor::keepalived) return std::nullopt;
        if (character.kind == CharacterClass::dash) return plain_dash(text, rest);
        return std::u32string_view(U"‘’‚‛′´‹›＇").find(character.code) == std::u32string_view::npos ? "\"" : "'";
    }

    void report(Character const& character, bool replaced, Place const& place) {
        if (in_comment_ || !reported_.emplace(character.code, replaced).second) return;
        std::string const advice = character_advice(character);
        std::string const found = "this is the first line with " + advice.substr(0, advice.find(';'));
        if (!replaced)
            findings_.push_back({place, Level::note, found + " in a value. The character is kept, so check that it is meant"});
        else if (reader_ == PastedFor::pacemaker)
            findings_.push_back({place, Level::note, found + ". The import reads the plain text that was meant"});
        else
            findings_.push_back({place, Level::differs,
                                 found + ". The import reads the plain text that was meant, but keepalived misreads such lines. "
                                         "Check whether the node's own file has the character"});
    }

    PastedFor reader_;
    std::vector<Finding>& findings_;
    std::set<std::pair<char32_t, bool>> reported_;
    char quote_ = 0;
    bool in_comment_ = false;
};

}  // namespace

InputFile decoded_input(InputFile const& file) {
    if (file.text.size() > max_input_bytes) checked_text(file);
    DecodedText decoded = decode_config(file.text);
    if (decoded.problem) throw Refusal{{file.path, decoded.problem->line}, decoded.problem->message};
    InputFile const whole{file.path, std::move(decoded.text)};
    std::string text = without_colour_codes(checked_text(whole));
    if (text.find('\n') == std::string::npos) std::replace(text.begin(), text.end(), '\r', '\n');
    std::erase(text, '\r');
    return {file.path, std::move(text)};
}

std::optional<std::string_view> after_prompt(std::string_view line) {
    constexpr auto none = std::string_view::npos;
    line = trim(line);
    std::size_t const sign = line.find_first_of("#$>%");
    if (sign == none) return std::nullopt;
    std::string_view const prompt = trim(line.substr(0, sign));
    std::string_view const command = trim(line.substr(sign + 1));
    if (prompt.starts_with('[') && prompt.ends_with(']')) return command;
    if (prompt.find_first_of(" \t=\"'") != none) return std::nullopt;
    if (prompt.starts_with("crm(") || prompt.find('@', 1) != none || prompt.find(":~") != none) return command;
    if (!line.substr(sign + 1).starts_with(' ') || line.starts_with('#')) return std::nullopt;
    bool const runs_tool = prompt.size() == sign && is_one_of(command.substr(0, command.find(' ')), "pcs crm sudo");
    return runs_tool || line.starts_with("$ ") ? std::optional(command) : std::nullopt;
}

InputFile with_plain_characters(InputFile const& file, PastedFor reader, std::vector<Finding>& findings) {
    PasteCleaner cleaner(reader, findings);
    Place place{file.path};
    for (std::string_view text = file.text; !text.empty();) {
        std::string_view const line = pop_line(text);
        ++place.line;
        cleaner.add_line(trim(line).starts_with("```") ? "" : line, place);
    }
    if (!cleaner.text.empty()) cleaner.text.pop_back();
    return {file.path, std::move(cleaner.text)};
}

}  // namespace clusterd::importing
