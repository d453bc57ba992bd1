// Reads the output of `pcs config`, whose layout differs between pcs 0.9, 0.10 and 0.11. See pacemaker_syntax.hpp.
#include "clusterd/core/model/text.hpp"
#include "config/import/pacemaker_syntax.hpp"
#include "config/import/pasted_text.hpp"
#include "config/import/pcs_command.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

using PcsWords = std::vector<std::string>;

// Rewrites "(score:50)" as "score=50", and drops the "(ID)" after an operation.
std::string without_pcs_brackets(std::string_view text) {
    std::string pairs;
    for (std::size_t open = text.rfind(" ("); text.ends_with(')') && open != std::string_view::npos; open = text.rfind(" (")) {
        std::string inner(text.substr(open + 2, text.size() - open - 3));
        text = trim_end(text.substr(0, open));
        if (inner.starts_with("Options:")) inner.erase(0, 8);
        if (inner == "non-symmetrical") inner = "symmetrical=false";
        if (std::size_t const colon = inner.find(':'); colon < inner.find('='))
            inner = inner.substr(0, colon) + "=" + std::string(trim(std::string_view(inner).substr(colon + 1)));
        if (inner.find('=') != std::string::npos) pairs.insert(0, " " + inner);
    }
    return std::string(text) + pairs;
}

// pcs puts double quotes around a value with spaces, and escapes nothing.
PcsWords pcs_config_words(std::string_view text) {
    PcsWords words;
    for (text = trim(text); !text.empty(); text = trim(text)) {
        std::size_t end = text.find_first_of(" \t");
        std::size_t const sign = text.substr(0, end).find("=\"");
        if (sign != std::string_view::npos) end = std::min(text.find("\" ", sign + 2), text.size() - 1) + 1;
        std::string word(text.substr(0, end));
        text.remove_prefix(word.size());
        if (sign != std::string_view::npos && word.ends_with('"')) word = word.substr(0, word.size() - 1).erase(sign + 1, 1);
        if (!word.starts_with("(id:")) words.emplace_back(word.starts_with('\'') ? trim(word, "',") : word);
    }
    return words;
}

bool is_pcs_query(std::string_view command) {
    return command.find("pcs ") < 6 && std::ranges::any_of(
                                           split_at(command.substr(0, 256), " "),
                                           [](std::string const& word) { return is_one_of(word, "config show --full"); });
}

// Each line becomes a statement below the last line with less indentation. Its keyword is the heading before a colon, if any.
Statement pcs_config_outline(InputFile const& file) {
    Statement top;
    std::vector<std::pair<std::size_t, Statement*>> open;
    Place place{file.path};
    std::size_t words = 0;
    for (std::string_view text = file.text; !text.empty();) {
        std::string_view const whole = pop_line(text);
        std::string_view const line = trim(whole);
        ++place.line;
        if (line.empty() || line.starts_with('#') || line.starts_with("No ")) continue;
        std::string_view const command = after_prompt(line).value_or(line);
        if (command.empty() || is_pcs_query(command)) continue;
        if (line.size() > 8192) throw Refusal{place, "the line is longer than 8,192 bytes, which is the limit"};
        std::string_view const margin = whole.substr(0, whole.find_first_not_of(white_space));
        std::size_t const indentation = margin.size() + 7 * static_cast<std::size_t>(std::ranges::count(margin, '\t'));
        while (!open.empty() && open.back().first >= indentation) open.pop_back();
        if (open.size() > max_nesting) throw Refusal{place, "lines are nested more than 32 levels deep, which is the limit"};
        std::size_t const colon = line.find(':');
        std::string heading(colon < line.find_first_of("=('") ? line.substr(0, colon) : "");
        std::string_view const rest = line.substr(heading.empty() ? 0 : colon + 1);
        std::replace(heading.begin(), heading.end(), ' ', '_');
        Statement& added =
            (open.empty() ? top : *open.back().second)
                .add(place, heading,
                     heading == "Description" ? PcsWords{std::string(trim(rest))} : pcs_config_words(without_pcs_brackets(rest)));
        open.emplace_back(indentation, &added);
        words += 1 + added.words.size();
        if (words > max_statements) throw Refusal{place, "the file has more than 100,000 words, which is the limit"};
    }
    return top;
}

// The words of a line and of all lines below it.
PcsWords all_pcs_words(Statement const& line) {
    PcsWords words = line.words;
    for (Statement const& child : line.children)
        for (std::string& word : all_pcs_words(child)) words.push_back(std::move(word));
    return words;
}

PcsWords pcs_words_of(std::initializer_list<PcsWords> parts) {
    PcsWords words;
    for (PcsWords const& part : parts) words.insert(words.end(), part.begin(), part.end());
    return words;
}

class PcsConfigReader {
public:
    explicit PcsConfigReader(Draft& draft) : draft_(draft) {}

    void read_section(Statement const& section) {
        std::string const& name = section.keyword;
        if (is_one_of(name, "Attributes Operations Meta_Attr*"))
            throw Refusal{section.place, "the text has lost its indentation. Import the output of 'pcs cluster cib' instead"};
        if (name == "Resources") top_resources += section.children.size();
        if (is_one_of(name, "Resource Group Clone Master Bundle")) {
            ++top_resources;
            return read_resource(section);
        }
        if (name == "Cluster_Name") draft_.cluster_name = section.word();
        if (name == "Cluster_Properties") return read_pairs(section, root.add(section.place, "cluster_property_set"));
        if (is_one_of(name, "Resources_Defaults Operations_Defaults")) return read_defaults(section);
        if (is_one_of(name, "Corosync_Nodes Pacemaker_Nodes")) {
            if (!all_pcs_words(section).empty()) nodes = {section.place, name, all_pcs_words(section), {}};
            return;
        }
        if (is_one_of(name, "Cluster_Name Cluster_UUID Quorum Tags Node_Attributes")) return;
        if (!section.words.empty()) unknown(section);
        for (Statement const& line : section.children) read_entry(name, line);
    }

    Statement root;
    Statement nodes;
    std::size_t top_resources = 0;

private:
    void unknown(Statement const& line) {
        draft_.report(line.place, Level::differs, "this line has no translation, and is left out with the lines indented below it");
    }

    void read_entry(std::string const& section, Statement const& line) {
        if (is_one_of(section, "Resources Stonith_Devices")) return read_resource(line);
        if (section == "Location_Constraints") return read_location(line);
        if (section == "Fencing_Levels") return read_levels(line);
        if (is_one_of(section, "Order* Colocation*")) return read_relation(section.starts_with('O') ? "order" : "colocation", line);
        if (section != "Alerts") return unknown(line);
        root.add(line.place, "alert");
    }

    // A word before the first pair is an id. A word after a pair continues its value, because old versions print no quotes.
    static void add_pairs(Statement const& line, Statement& set) {
        Statement* last = nullptr;
        for (std::string const& word : line.words) {
            if (std::size_t const sign = word.find('='); sign != std::string::npos && !word.starts_with('-'))
                last = &set.add(line.place, word.substr(0, sign), {word.substr(sign + 1)});
            else if (last != nullptr)
                last->words[0] += " " + word;
        }
    }

    static void read_pairs(Statement const& line, Statement& set) {
        add_pairs(line, set);
        for (Statement const& child : line.children) {
            if (child.keyword.empty())
                read_pairs(child, set);
            else
                set.add(child.place, child.keyword == "Rule" ? "$rule" : child.keyword, child.words);
        }
    }

    void read_defaults(Statement const& section) {
        Statement& defaults = root.add(section.place, section.keyword.starts_with('R') ? "rsc_defaults" : "op_defaults");
        if (section.children.empty() || !section.children[0].keyword.starts_with("Meta_Attr"))
            return read_pairs(section, defaults.add(section.place, "meta_attributes"));
        for (Statement const& set : section.children) read_pairs(set, defaults.add(set.place, "meta_attributes"));
    }

    static void read_operations(Statement const& line, Statement& primitive) {
        bool const is_heading = !line.keyword.empty() && line.keyword != "Operations";
        std::string const name = is_heading ? line.keyword : line.word();
        if (!name.empty() && name.find('=') == std::string::npos)
            primitive.add(line.place, "op", {name}).add(line.place, "name", {name});
        if (!primitive.children.empty()) add_pairs(line, primitive.children.back());
        for (Statement const& child : line.children) read_operations(child, primitive);
    }

    void read_resource(Statement const& line) {
        static std::map<std::string, std::string> const kinds{
            {"Resource", "primitive"}, {"Group", "group"}, {"Clone", "clone"}, {"Master", "master"}};
        static std::map<std::string, std::string> const sets{{"Attributes", "instance_attributes"},
                                                             {"Meta_Attrs", "meta_attributes"},
                                                             {"Meta_Attributes", "meta_attributes"},
                                                             {"Utilization", "utilization"}};
        if (!kinds.contains(line.keyword)) return unknown(line);
        Statement resource{line.place, kinds.at(line.keyword), {line.word()}, {}};
        add_pairs(line, resource);
        for (Statement const& child : line.children) {
            if (sets.contains(child.keyword)) {
                read_pairs(child, resource.add(child.place, sets.at(child.keyword)));
            } else if (child.keyword == "Operations") {
                read_operations(child, resource);
            } else if (child.keyword == "Description") {
                resource.add(child.place, "description", child.words);
            } else {
                if (kinds.contains(child.keyword)) resource.add(child.place, "member", {child.word()});
                read_resource(child);
            }
        }
        root.children.push_back(std::move(resource));
    }

    void read_levels(Statement const& target) {
        for (Statement const& line : target.children) {
            PcsWords words = pcs_words_of({split_at(line.keyword, "_"), line.words});
            std::erase(words, "-");
            if (words.size() < 3 || words[0] != "Level") return unknown(line);
            PcsCommand command(line.place,
                               pcs_words_of({{"level", "add", words[1], target.word()}, {words.begin() + 2, words.end()}}));
            apply_pcs_resource(command, true, root, draft_);
        }
    }

    void constrain(Statement const& line, PcsWords const& words) {
        PcsCommand command(line.place, words);
        if (words.size() < 4 || !apply_pcs_constraint(command, root, draft_)) unknown(line);
    }

    void read_relation(std::string const& kind, Statement const& line) {
        if (line.keyword == "Resource_Sets") {
            for (Statement const& child : line.children) read_relation(kind, child);
            return;
        }
        if (line.keyword != "Set_Constraint") {
            PcsWords words = pcs_words_of({{kind}, all_pcs_words(line)});
            std::erase(words, "resource");
            return constrain(line, words);
        }
        PcsWords sets{kind};
        PcsWords options{"setoptions"};
        for (Statement child : line.children) {
            bool const is_set = child.keyword == "Resource_Set";
            if (is_set) child.words = {"set"};
            for (std::string& word : all_pcs_words(child)) (is_set ? sets : options).push_back(std::move(word));
        }
        constrain(line, pcs_words_of({sets, options}));
    }

    void read_location(Statement const& line) {
        if (line.keyword == "Resource") return read_placements(line, line.word());
        PcsCommand sentence(line.place, all_pcs_words(line));
        std::string const role = sentence.peek(1) == "resource" ? sentence.next() : "";
        if (!sentence.accept("resource") || sentence.peek() == "pattern") return unknown(line);
        std::string const resource = sentence.next();
        bool const avoids = sentence.accept("avoids");
        if (!avoids && !sentence.accept("prefers")) return read_placements(line, resource);
        sentence.accept("node");
        std::string const node = sentence.next();
        if (!sentence.accept("with") || !sentence.accept("score")) return unknown(line);
        PcsWords words{"location", "add", resource, resource, node, (avoids ? "-" : "") + sentence.next(), "role=" + role};
        words.insert(words.end(), sentence.rest().begin(), sentence.rest().end());
        constrain(line, words);
    }

    void read_placements(Statement const& parent, std::string const& resource) {
        for (Statement const& line : parent.children) {
            draft_.spend(resource.size());
            if (line.keyword == "Rule")
                read_rule(line, resource, parent.keyword == "Constraint" ? parent.word() : "");
            else if (is_one_of(line.keyword, "Enabled_on Disabled_on Node") && !line.words.empty())
                constrain(line, pcs_words_of({{"location", "add", resource, resource}, line.words}));
            else if (is_one_of(line.keyword, "Enabled_on Disabled_on Constraint Rules"))
                read_placements(line, resource);
            else
                unknown(line);
        }
    }

    void read_rule(Statement const& rule, std::string const& resource, std::string const& id) {
        PcsWords words = pcs_words_of({{"location", resource, "rule", "constraint-id=" + id}, rule.words});
        char const* const conjunction = std::erase(words, "boolean-op=or") > 0 ? "or" : "and";
        for (Statement const& line : rule.children) {
            if (line.keyword != "Expression") return unknown(rule);
            if (&line != &rule.children.front()) words.emplace_back(conjunction);
            for (std::string const& word : line.words)
                if (!word.starts_with("id=")) words.push_back(word);
        }
        constrain(rule, words);
    }

    Draft& draft_;
};

}  // namespace

Statement parse_pcs_config(InputFile const& file, Draft& draft) {
    PcsConfigReader reader(draft);
    Statement const outline = pcs_config_outline(file);
    for (Statement const& section : outline.children) reader.read_section(section);
    auto const count = [&](std::string_view headings) {
        return std::ranges::count_if(outline.children, [&](Statement const& each) { return is_one_of(each.keyword, headings); });
    };
    if (count("Cluster_Name Location_Constraints Order* Colocation*") == 0)
        draft.report(draft.whole_file(), reader.top_resources > 1 ? Level::differs : Level::note,
                     "this text has only resources, so any constraints that keep them together or place them are missing. Import "
                     "the whole output of 'pcs config'");
    for (std::string const& name : reader.nodes.words) reader.root.add(reader.nodes.place, "node", {name});
    return std::move(reader.root);
}

}  // namespace clusterd::importing
