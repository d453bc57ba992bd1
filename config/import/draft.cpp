#include "config/import/draft.hpp"

#include "config/secrets/secret_spans.hpp"
#include "config/text/words.hpp"

#include <algorithm>
#include <cctype>

namespace clusterd::importing {

char const* level_name(Level level) {
    constexpr char const* names[] = {"ignored", "note", "differs", "error"};
    return names[static_cast<std::size_t>(level)];
}

Level Imported::worst() const {
    Level worst = Level::ignored;
    for (Finding const& finding : findings) worst = std::max(worst, finding.level);
    return worst;
}

Element& Element::set(std::string const& name, std::string const& value) {
    auto const found = std::find_if(attributes.begin(), attributes.end(), [&](auto const& each) { return each.first == name; });
    if (found == attributes.end()) {
        if (!value.empty()) attributes.emplace_back(name, value);
    } else if (value.empty()) {
        attributes.erase(found);
    } else {
        found->second = value;
    }
    return *this;
}

std::string Element::get(std::string_view name) const {
    for (auto const& [key, value] : attributes)
        if (key == name) return value;
    return {};
}

std::string valid_name(std::string_view wanted) {
    constexpr std::size_t longest = 56;  // A suffix must still fit.
    std::string name;
    for (char const character : wanted.substr(0, longest)) {
        if (std::isalnum(static_cast<unsigned char>(character)) != 0)
            name += character;
        else if (!name.empty())
            name += character == '_' || character == '.' ? character : '-';
    }
    if (name.empty()) return "unnamed";
    return is_one_of(name, "and or not") ? name + "-1" : name;
}

std::vector<std::string> carrier_command(std::string const& interface) {
    return {"sh", "-c", R"(ip -o link show dev "$1" | grep -q LOWER_UP)", "sh", interface};
}

void Draft::spend(std::size_t steps) {
    constexpr std::size_t most = 5'000'000;
    steps_ += steps;
    if (steps_ > most) throw Refusal{whole_file(), "the configuration has too many references, loops or variables to be imported"};
}

Element Draft::element(std::string tag, Place const& origin) {
    if (++elements_ > max_elements) throw Refusal{origin, "the result would have more than 20,000 elements, which is the limit"};
    return {std::move(tag), origin, {}, {}};
}

std::string Draft::unique_name(std::string_view wanted) {
    std::string const base = valid_name(wanted);
    std::string name = base;
    while (!names_.try_emplace(name, 1).second) name = base + "-" + std::to_string(++names_[base]);
    return name;
}

void Draft::report(Place const& place, Level level, std::string message) {
    findings_.insert({place, level, std::move(message)});
}

void Draft::remark(Statement const& statement, Level level, std::string const& text) {
    report(statement.place, level, statement.label() + ": " + text);
}

void Draft::list(Statement& statement, Level level, std::string const& reason) {
    statement.fate = Fate::listed;
    remark(statement, level, reason);
}

void Draft::list_rest(Statement& parent, std::span<KnownKeywords const> known) {
    for (Statement& child : parent.children) {
        if (child.fate == Fate::consumed) list_rest(child, known);
        if (child.fate == Fate::overridden) list(child, Level::ignored, "another statement sets this value and takes precedence");
        if (child.fate != Fate::pending) continue;
        auto const entry =
            std::find_if(known.begin(), known.end(), [&](auto const& each) { return is_one_of(child.keyword, each.keywords); });
        if (entry != known.end())
            list(child, entry->level, entry->reason);
        else
            list(child, Level::differs, "this statement has no translation here, and is left out");
    }
}

std::string Draft::secret_file(std::string const& wanted_name, std::string const& content) {
    std::string const base = valid_name(wanted_name);
    std::string name = base;
    for (int suffix = 2; secrets_.try_emplace(name, content).first->second != content; ++suffix) {
        spend(10);
        name = base + "-" + std::to_string(suffix);
    }
    return options_.secrets_directory + "/" + name;
}

std::string Draft::command(std::vector<std::string> const& words, Statement const& origin) {
    std::string line = join_words(words);
    spend(line.size());
    if (find_secrets(line).empty()) return line;
    std::string const program = words[0].substr(words[0].rfind('/') + 1);
    std::string const path = secret_file(program + "-command", "exec env -- " + line + " \"$@\"\n");
    remark(origin, Level::note, "the command seems to contain a secret, so the command is in the secret file " + path);
    return join_words({"/bin/sh", path});
}

}  // namespace clusterd::importing
