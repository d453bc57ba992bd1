// keepalived's preprocessor: comments, `include`, `@ID` conditions, `$NAME=` definitions, `~SEQ` and `~LST`.
#include "clusterd/core/model/text.hpp"
#include "config/import/keepalived_syntax.hpp"
#include "config/import/pasted_text.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <cstdlib>

namespace clusterd::importing {
namespace {

constexpr std::size_t longest_keepalived_line = 4096;
constexpr std::size_t longest_definition = 64U << 10;
constexpr std::size_t most_included_files = 1000;
constexpr std::string_view variable_characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

std::string without_comment(std::string_view line) {
    std::string result;
    bool quoted = false;
    for (std::size_t at = 0; at < line.size(); ++at) {
        char const character = line[at];
        if (character == '\\' && at + 1 < line.size()) {
            char const next = line[++at];
            if (quoted || (next != '#' && next != '!')) result += '\\';
            result += next;
            continue;
        }
        if (!quoted && (character == '#' || character == '!')) break;
        if (character == '"') quoted = !quoted;
        result += character;
    }
    return std::string(trim(result));
}

std::string_view first_word(std::string_view text) {
    return text.substr(0, text.find_first_of(white_space));
}

// The position of the = in `$NAME=VALUE`, or 0 if the text is not a definition.
std::size_t definition_sign(std::string_view text) {
    if (!text.starts_with('$')) return 0;
    std::size_t const end = text.find_first_not_of(variable_characters, 1);
    return end != std::string_view::npos && end > 1 && text[end] == '=' ? end : 0;
}

bool is_definition(std::string_view text) {
    if (text.starts_with('@')) text = trim(text.substr(first_word(text).size()));
    return definition_sign(text) > 0;
}

std::vector<std::string> comma_list(std::string_view text) {
    std::vector<std::string> values;
    for (std::string const& value : split_at(text, ",")) values.emplace_back(trim(value));
    return values;
}

// The first row has the names of the variables, and each further row has their values for one round.
using Rounds = std::vector<std::vector<std::string>>;

Rounds list_rounds(std::string_view arguments) {
    Rounds rounds;
    if (!trim(arguments).starts_with('{')) {
        for (std::string const& value : comma_list(arguments)) rounds.push_back({value});
        return rounds;
    }
    for (std::string const& part : split_at(arguments, "}"))
        if (std::size_t const open = part.find('{'); open != std::string::npos) rounds.push_back(comma_list(part.substr(open + 1)));
    return rounds;
}

Rounds sequence_rounds(std::string_view arguments, bool hexadecimal, Place const& place) {
    constexpr long long largest = 1LL << 32;
    std::vector<std::string> const values = comma_list(arguments);
    std::vector<long long> numbers;
    for (std::size_t index = 1; index < values.size(); ++index) {
        char* rest = nullptr;
        numbers.push_back(std::strtoll(values[index].c_str(), &rest, 0));
        if (*rest != 0 || numbers.back() > largest || numbers.back() < -largest) return {};
    }
    if (numbers.empty() || numbers.size() > 3) return {};
    long long const last = numbers.back();
    long long const default_first = last < 0 ? -1 : 1;
    long long const first = numbers.size() > 1 ? numbers[0] : default_first;
    long long const default_step = last < first ? -1 : 1;
    long long const step = numbers.size() > 2 ? numbers[1] : default_step;
    if (step == 0) return {};
    if ((last - first) / step > static_cast<long long>(max_statements))
        throw Refusal{place, "the sequence has more than 100,000 values, which is the limit"};
    Rounds rounds{{values[0]}};
    for (long long value = first; step > 0 ? value <= last : value >= last; value += step)
        rounds.push_back({hexadecimal ? fmt::format("{:x}", value) : std::to_string(value)});
    return rounds;
}

class LineExpander {
public:
    LineExpander(std::string const& config_id, IncludedFiles const& included) : config_id_(config_id), included_(included) {
        variables_ = {{"_HASH", "#"}, {"_BANG", "!"}, {"_INSTANCE", config_id}};
    }

    void read_file(InputFile const& file, std::size_t depth) {
        InputFile const plain = with_plain_characters(decoded_input(file), PastedFor::keepalived, result.findings);
        std::string_view text = plain.text;
        bytes_ += file.text.size();
        if (bytes_ > max_input_bytes) throw Refusal{{file.path}, "the included files are together larger than the limit of 4 MiB"};
        std::size_t const slash = file.path.rfind('/');
        std::string const directory = slash == std::string::npos ? "." : file.path.substr(0, slash);
        for (int number = 1; !text.empty(); ++number) {
            Place const place{file.path, number};
            std::string_view const written = trim_end(pop_line(text));
            // An indented line could be a mail address with a comment.
            if (written.empty() || (written == trim(written) && after_prompt(written))) continue;
            std::string line = without_comment(written);
            char const separator = is_definition(line) ? '\n' : ' ';
            for (; line.ends_with('\\') && line.size() <= longest_definition; ++number) {
                line.back() = separator;
                line += without_comment(trim_end(pop_line(text)));
            }
            if (line.empty()) continue;
            variables_["_PWD"] = directory;
            handle(line, place, depth);
        }
    }

    ExpandedFile result;

private:
    void count(std::size_t bytes, Place const& place) {
        expanded_bytes_ += bytes + 16;
        if (expanded_bytes_ > 4 * max_input_bytes || result.lines.size() > max_statements)
            throw Refusal{place, "the file expands to more than 100,000 lines or 16 MiB, which is the limit"};
    }

    void handle(std::string_view text, Place const& place, std::size_t depth) {
        if (depth > max_nesting)
            throw Refusal{place, "includes or variables are nested more than 32 levels deep. Check whether one refers to itself"};
        text = trim(text);
        count(text.size(), place);
        if (text.empty()) return;
        if (text.size() > (is_definition(text) ? longest_definition : longest_keepalived_line))
            throw Refusal{place, "the line is too long. The limit is 4,096 bytes, or 64 KiB for a definition"};
        if (text.starts_with('@')) return condition(text, place, depth);
        if (std::size_t const sign = definition_sign(text); sign > 0) {
            variables_[std::string(text.substr(1, sign - 1))] = trim(text.substr(sign + 1));
            return;
        }
        if (text.starts_with("~SEQ") || text.starts_with("~LST")) return repeat(text, place, depth);
        if (auto const replaced = substitute(text)) {
            // The lines of a definition are handled one by one, because a line may define a variable for the next lines.
            if (replaced->find('\n') == std::string::npos) return handle(*replaced, place, depth + 1);
            for (std::string_view const line : split_lines(*replaced)) handle(line, place, depth + 1);
            return;
        }
        if (is_one_of(first_word(text), "include includer includem includew includeb includea")) return include(text, place, depth);
        if (text.find("${_ENV") != std::string_view::npos || text.find("${_RANDOM") != std::string_view::npos)
            result.findings.push_back({place, Level::error, "${_ENV} and ${_RANDOM} have no fixed value. Write the value instead"});
        result.lines.push_back({place, std::string(text)});
    }

    void condition(std::string_view text, Place const& place, std::size_t depth) {
        std::string_view const word = first_word(text);
        bool const negated = word.starts_with("@^");
        std::string const id(word.substr(negated ? 2 : 1));
        auto& ids = result.condition_ids;
        if (ids.size() < max_nesting && std::find(ids.begin(), ids.end(), id) == ids.end()) ids.push_back(id);
        bool const applies = (id == config_id_) != negated;
        (applies ? result.selected : result.skipped).insert(place);
        if (applies) handle(text.substr(word.size()), place, depth + 1);
    }

    void repeat(std::string_view text, Place const& place, std::size_t depth) {
        std::size_t const open = text.find('(');
        std::size_t const close = text.find(')');
        Rounds rounds;
        if (open < close && close != std::string_view::npos) {
            std::string_view const written = text.substr(open + 1, close - open - 1);
            std::string const arguments = substitute(written).value_or(std::string(written));
            rounds =
                text.starts_with("~LST") ? list_rounds(arguments) : sequence_rounds(arguments, text.starts_with("~SEQx"), place);
        }
        if (rounds.empty())
            throw Refusal{place, "the line must begin like ~SEQ(NAME, FIRST, STEP, LAST) or ~LST(NAME, VALUE, ...)"};
        for (std::size_t round = 1; round < rounds.size(); ++round) {
            count(16 * rounds[0].size(), place);
            rounds[round].resize(rounds[0].size());
            for (std::size_t index = 0; index < rounds[0].size(); ++index) variables_[rounds[0][index]] = rounds[round][index];
            handle(text.substr(close + 1), place, depth + 1);
        }
    }

    // Replaces each defined variable once. There is no result if the text has no such variable.
    std::optional<std::string> substitute(std::string_view text) const {
        std::string replaced;
        std::size_t copied = 0;
        for (std::size_t at = text.find('$'); at != std::string_view::npos; at = text.find('$', at + 1)) {
            bool const braces = text.substr(at).starts_with("${");
            std::size_t const start = at + (braces ? 2 : 1);
            std::size_t const end = std::min(text.find_first_not_of(variable_characters, start), text.size());
            char const next = end < text.size() ? text[end] : ' ';
            auto const variable = variables_.find(text.substr(start, end - start));
            if (variable == variables_.end() || (braces ? next != '}' : next != ' ' && next != '\t')) continue;
            replaced.append(text.substr(copied, at - copied)).append(variable->second);
            copied = braces ? end + 1 : end;
            if (replaced.size() > longest_definition) break;
        }
        if (copied == 0) return std::nullopt;
        return replaced.append(text.substr(copied));
    }

    void include(std::string_view text, Place const& place, std::size_t depth) {
        std::string pattern(trim(trim(text.substr(first_word(text).size())), "\""));
        if (!pattern.starts_with('/')) pattern = variables_["_PWD"] + "/" + pattern;
        std::vector<std::string> const paths = included_.match(pattern);
        files_ += std::max<std::size_t>(paths.size(), 1);
        if (files_ > most_included_files) throw Refusal{place, "more than 1,000 files are included, which is the limit"};
        if (paths.empty()) {
            result.findings.push_back({place, Level::differs,
                                       "include: no file matches " + pattern +
                                           ". If the node has such files, run the import there. Otherwise, remove the line"});
        }
        for (std::string const& path : paths) {
            auto const content = included_.read(path);
            if (!content) throw Refusal{place, "include: " + content.error()};
            read_file({path, *content}, depth + 1);
        }
    }

    std::string config_id_;
    IncludedFiles const& included_;
    std::map<std::string, std::string, std::less<>> variables_;
    std::size_t bytes_ = 0;
    std::size_t expanded_bytes_ = 0;
    std::size_t files_ = 0;
};

}  // namespace

ExpandedFile expand_keepalived(InputFile const& file, std::string const& config_id, IncludedFiles const& included) {
    LineExpander expander(config_id, included);
    expander.read_file(file, 0);
    return std::move(expander.result);
}

}  // namespace clusterd::importing
