// Splits keepalived's lines into words, and builds the tree of its blocks.
#include "clusterd/core/model/text.hpp"
#include "config/import/keepalived_syntax.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd::importing {
namespace {

struct KeepalivedWord {
    std::string text;
    bool quoted = false;
};

// Removes an escape sequence, without its backslash, from the front of `text` and returns the character that it stands for.
char pop_escape(std::string_view& text) {
    bool const hexadecimal = text.starts_with('x');
    std::string_view const digits = hexadecimal ? text.substr(1, 2) : text.substr(0, 3);
    unsigned code = 0;
    if (auto const read = std::from_chars(digits.data(), digits.data() + digits.size(), code, hexadecimal ? 16 : 8);
        read.ec == std::errc()) {
        text.remove_prefix(static_cast<std::size_t>(read.ptr - text.data()));
        return static_cast<char>(code);
    }
    char const letter = text.front();
    text.remove_prefix(1);
    if (letter == 'c' && !text.empty()) {
        char const control = static_cast<char>(text.front() & 0x1f);
        text.remove_prefix(1);
        return control;
    }
    std::size_t const index = std::string_view("abEfnrtv").find(letter);
    return index == std::string_view::npos ? letter : "\a\b\033\f\n\r\t\v"[index];
}

KeepalivedWord pop_keepalived_word(std::string_view& text, bool resolve_escapes) {
    KeepalivedWord word;
    char quote = 0;
    while (!text.empty() && (quote != 0 || white_space.find(text.front()) == std::string_view::npos)) {
        char const character = text.front();
        text.remove_prefix(1);
        if (character == '\\' && !text.empty() && resolve_escapes) {
            word.text += pop_escape(text);
        } else if (character == '\\' && !text.empty()) {
            word.text += {character, text.front()};
            text.remove_prefix(1);
        } else if (character == quote) {
            quote = 0;
        } else if (quote == 0 && (character == '"' || character == '\'')) {
            quote = character;
            word.quoted = true;
        } else {
            word.text += character;
        }
    }
    return word;
}

std::vector<KeepalivedWord> keepalived_words(std::string_view text, bool resolve_escapes) {
    std::vector<KeepalivedWord> words;
    for (text = trim(text); !text.empty(); text = trim(text)) words.push_back(pop_keepalived_word(text, resolve_escapes));
    return words;
}

// Old versions of keepalived accept `real_server 10.0.0.1 80{`, and many files are written like that.
void detach_opening_brace(std::vector<KeepalivedWord>& words) {
    if (words.empty() || words[0].text == "auth_pass") return;
    KeepalivedWord& last = words.back();
    if (last.quoted || last.text.size() < 2 || last.text.find('{') != last.text.size() - 1) return;
    last.text.pop_back();
    words.push_back({"{"});
}

class BlockBuilder {
public:
    explicit BlockBuilder(Draft& draft) : draft_(draft) {}

    void add_line(Line const& line) {
        std::vector<KeepalivedWord> words = keepalived_words(line.text, false);
        detach_opening_brace(words);
        bool begins_statement = true;
        for (KeepalivedWord& word : words) {
            bool const is_brace = !word.quoted && (word.text == "{" || word.text == "}");
            if (begins_statement && word.text != "{") supply_missing_brace();
            if (is_brace && word.text == "{")
                open_block(line.place);
            else if (is_brace)
                close_block(line.place);
            else if (begins_statement)
                add_statement(line.place, std::move(word.text));
            else
                open_.back()->children.back().words.push_back(std::move(word.text));
            begins_statement = is_brace;
        }
    }

    Statement finish() {
        if (open_.size() > 1) {
            draft_.remark(*open_.back(), Level::differs,
                          "the block has no closing brace, so it extends to the end of the file. Check that the file is complete");
        }
        return std::move(root_);
    }

private:
    void add_statement(Place const& place, std::string keyword) {
        if (++statements_ > max_statements) throw Refusal{place, "the file has more than 100,000 statements, which is the limit"};
        awaits_brace_ = open_.size() == 1
                            ? is_one_of(keyword, "global_defs vrrp_instance vrrp_script vrrp_sync_group virtual_server")
                            : is_one_of(keyword, "virtual_ipaddress track_script authentication");
        open_.back()->add(place, std::move(keyword));
    }

    void supply_missing_brace() {
        if (!awaits_brace_ || open_.back()->children.empty()) return;
        Statement const& block = open_.back()->children.back();
        draft_.remark(block, Level::note, "the opening brace is missing. keepalived assumes one, and so does the import");
        open_block(block.place);
    }

    void open_block(Place const& place) {
        awaits_brace_ = false;
        if (open_.back()->children.empty()) throw Refusal{place, "a keyword is missing before the opening brace"};
        if (open_.size() > max_nesting) throw Refusal{place, "blocks are nested more than 32 levels deep, which is the limit"};
        open_.push_back(&open_.back()->children.back());
    }

    void close_block(Place const& place) {
        awaits_brace_ = false;
        if (open_.size() > 1)
            open_.pop_back();
        else
            draft_.report(place, Level::ignored, "this closing brace belongs to no block, and keepalived ignores it too");
    }

    Draft& draft_;
    Statement root_;
    std::vector<Statement*> open_{&root_};  // Only the innermost block grows, so these pointers stay valid.
    std::size_t statements_ = 0;
    bool awaits_brace_ = false;
};

}  // namespace

Statement parse_keepalived_blocks(std::vector<Line> const& lines, Draft& draft) {
    BlockBuilder builder(draft);
    for (Line const& line : lines) builder.add_line(line);
    return builder.finish();
}

std::vector<std::string> split_keepalived_command(std::string_view text) {
    std::vector<std::string> command;
    for (KeepalivedWord& word : keepalived_words(text, true)) command.push_back(std::move(word.text));
    return command;
}

}  // namespace clusterd::importing
