#include "config/import/statement.hpp"

#include "config/text/characters.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd::importing {

std::string const& Statement::word(std::size_t index) const {
    static std::string const none;
    return index < words.size() ? words[index] : none;
}

std::string Statement::label() const {
    constexpr std::size_t longest = 64;
    std::string const text = keyword.substr(0, std::min(keyword.find('='), longest));
    return children.empty() || words.empty() ? text : text + " " + words[0].substr(0, longest);
}

Statement& Statement::add(Place const& where, std::string name, std::vector<std::string> values) {
    return children.emplace_back(Statement{where, std::move(name), std::move(values), {}, Fate::pending});
}

Statement* Statement::take(std::string_view name) {
    Statement* last = nullptr;
    for (Statement& child : children) {
        if (child.keyword != name) continue;
        if (last != nullptr && last->fate == Fate::pending) last->fate = Fate::overridden;
        last = &child;
    }
    if (last != nullptr && last->fate != Fate::listed) last->fate = Fate::consumed;
    return last;
}

std::string Statement::take_word(std::string_view name, std::string const& fallback) {
    Statement const* const found = take(name);
    return found != nullptr && !found->words.empty() ? found->word() : fallback;
}

std::vector<Statement*> Statement::take_all(std::string_view name) {
    std::vector<Statement*> found;
    for (Statement& child : children) {
        if (child.keyword != name) continue;
        if (child.fate != Fate::listed) child.fate = Fate::consumed;
        found.push_back(&child);
    }
    return found;
}

std::vector<Statement*> Statement::take_entries(std::string_view name) {
    std::vector<Statement*> entries;
    for (Statement* const block : take_all(name)) {
        for (Statement& entry : block->children) {
            if (entry.fate != Fate::listed) entry.fate = Fate::consumed;
            entries.push_back(&entry);
        }
    }
    return entries;
}

Error Refusal::error() const {
    return {place.file + (place.line > 0 ? ":" + std::to_string(place.line) : "") + ": " + message};
}

std::string_view checked_text(InputFile const& file) {
    if (file.text.size() > max_input_bytes) throw Refusal{{file.path}, "the file is larger than the limit of 4 MiB"};
    if (file.text.find('\0') != std::string::npos)
        throw Refusal{{file.path}, "the file contains a zero byte, so it is not a configuration in UTF-8 or ASCII"};
    std::string_view text = file.text;
    if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
    return text;
}

bool is_one_of(std::string_view word, std::string_view list) {
    while (!list.empty()) {
        std::string_view const entry = list.substr(0, list.find(' '));
        if (entry.ends_with('*') ? word.starts_with(entry.substr(0, entry.size() - 1)) : word == entry) return true;
        list.remove_prefix(std::min(list.size(), entry.size() + 1));
    }
    return false;
}

std::vector<std::string> split_at(std::string_view text, std::string_view separators) {
    std::vector<std::string> parts;
    while (!text.empty()) {
        std::string_view const part = text.substr(0, text.find_first_of(separators));
        if (!part.empty()) parts.emplace_back(part);
        text.remove_prefix(std::min(text.size(), part.size() + 1));
    }
    return parts;
}

std::optional<std::int64_t> whole_number(std::string_view text) {
    if (text.starts_with('+')) text.remove_prefix(1);
    // The length is limited so that sums and products of these numbers cannot overflow.
    if (text.empty() || text.size() > 11) return std::nullopt;
    std::int64_t number = 0;
    auto const [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
    return number;
}

bool is_true(std::string_view text) {
    return is_one_of(ascii_lower(text), "true yes on y 1");
}

}  // namespace clusterd::importing
