// Reads the text of `crm configure show`, as described in crm(8). See pacemaker_syntax.hpp.
#include "clusterd/core/model/text.hpp"
#include "config/import/pacemaker_syntax.hpp"
#include "config/import/pasted_text.hpp"
#include "config/text/characters.hpp"
#include "config/text/words.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

struct CrmToken {
    Place place;
    std::string text;
};

// Parses the words of one statement.
class CrmStatement {
public:
    explicit CrmStatement(std::vector<CrmToken> tokens) : tokens_(std::move(tokens)) {}

    void add_to(Statement& root) {
        accept("sudo");
        accept("crm");
        accept("configure");
        if (done() || is_one_of(peek(), "commit verify show status end quit exit bye")) return;
        std::string const keyword = ascii_lower(next());
        if (is_one_of(keyword, "fencing_topology fencing-topology")) return fencing_levels(root);
        Statement& statement = root.add(place(), keyword);
        if (keyword == "node")
            node(statement);
        else if (is_one_of(keyword, "primitive rsc_template"))
            primitive(statement);
        else if (is_one_of(keyword, "group clone ms master"))
            container(statement);
        else if (keyword == "location")
            location(statement);
        else if (is_one_of(keyword, "colocation collocation order"))
            relation(statement);
        else if (is_one_of(keyword, "property rsc_defaults op_defaults"))
            properties(statement);
        else if (is_one_of(keyword, "rsc_ticket tag alert bundle monitor user role acl_target acl_group xml"))
            at_ = tokens_.size();
        else
            refuse("'" + statement.label() +
                   "' does not begin a statement of crm. Check for a missing \\ at the end of the line above");
        if (!done())
            throw Refusal{tokens_[at_].place, "this line has a word that does not belong into a '" + keyword + "' statement"};
    }

private:
    bool done() const { return at_ >= tokens_.size(); }
    std::string peek() const { return done() ? "" : tokens_[at_].text; }
    // This is the place of the word that was read last.
    Place const& place() const { return tokens_[at_ > 0 ? at_ - 1 : 0].place; }
    [[noreturn]] void refuse(std::string message) const { throw Refusal{place(), std::move(message)}; }

    std::string next() {
        if (done()) refuse("the statement is incomplete. Check for a missing \\ at the end of the line");
        return tokens_[at_++].text;
    }

    bool accept(std::string_view word) {
        if (done() || ascii_lower(peek()) != word) return false;
        ++at_;
        return true;
    }

    bool at_pair() const { return peek().find('=') != std::string::npos; }
    bool at_label() const { return peek().ends_with(':') && !at_pair(); }
    bool at_section() const { return is_one_of(peek(), "params meta utilization attributes operations op op_params op_meta"); }
    std::string next_label() { return std::string(trim_end(next(), ":")); }

    void pair(Statement& parent) {
        std::string const text = next();
        std::size_t const sign = text.find('=');
        std::string name = text.substr(0, sign);
        if (name.starts_with('@')) name = "$nvpair";
        if (name.starts_with('$') && name.find(':') != std::string::npos) name.erase(0, name.find(':') + 1);
        if (name == "$role") name = "role";
        std::string const value = sign == std::string::npos ? "" : text.substr(sign + 1);
        if (name != "$id")
            parent.add(place(), name, {value});
        else if (parent.words.empty())
            parent.words = {value};
    }

    void pairs(Statement& parent) {
        while (at_pair()) pair(parent);
    }

    void pair_set(Statement& set) {
        while (at_label()) {
            std::string const label = next_label();
            if (whole_number(label) || is_one_of(label, "inf -inf"))
                set.add(place(), "$score", {label});
            else
                set.words = {label};
        }
        while (!done() && !at_section()) {
            if (accept("rule"))
                rule(set.add(place(), "$rule"));
            else
                pair(set);
        }
    }

    // crm stores a word without = as an instance attribute without a value, unless the word names one of the operation's own
    // fields.
    void operation_attributes(Statement& operation) {
        for (pairs(operation); !done() && !at_section(); pairs(operation)) {
            if (peek().find(':') != std::string::npos || peek().starts_with('@') || peek() == "rule") return;
            std::string const word = next();
            if (is_one_of(word, "interval timeout on-fail role enabled start-delay"))
                refuse("'" + word + "' has no value. Write " + word + "=VALUE without spaces");
            operation.add(place(), "instance_attributes").add(place(), word);
        }
    }

    void sections(Statement& owner) {
        if (peek().starts_with("description=")) pair(owner);
        while (!done()) {
            if (accept("op")) {
                Statement& operation = owner.add(place(), "op", {next()});
                operation.add(place(), "name", operation.words);
                operation_attributes(operation);
                while (accept("op_params") || accept("op_meta")) operation_attributes(operation);
            } else if (accept("operations")) {
                if (next().starts_with("$id-ref")) owner.add(place(), "operations");
            } else if (accept("meta")) {
                pair_set(owner.add(place(), "meta_attributes"));
            } else if (accept("utilization")) {
                pair_set(owner.add(place(), "utilization"));
            } else if (accept("params") || accept("attributes") || at_pair()) {
                pair_set(owner.add(place(), "instance_attributes"));
            } else {
                return;
            }
        }
    }

    void node(Statement& statement) {
        if (at_label() || peek().starts_with("$id=")) next();
        std::vector<std::string> const parts = split_at(next(), ":");
        if (parts.empty()) refuse("the node has no name");
        statement.words = {parts[0]};
        statement.add(place(), "uname", {parts[0]});
        if (parts.size() > 1) statement.add(place(), "type", {parts[1]});
        sections(statement);
    }

    void primitive(Statement& statement) {
        if (statement.keyword == "rsc_template") statement.keyword = "template";
        statement.words = {next()};
        std::string const agent = next();
        std::size_t const first = agent.find(':');
        if (agent.starts_with('@')) {
            statement.add(place(), "template", {agent.substr(1)});
        } else {
            std::string const standard = first == std::string::npos ? "ocf" : agent.substr(0, first);
            std::string type = agent.substr(first + 1);
            statement.add(place(), "class", {standard});
            if (standard == "ocf") {
                std::size_t const second = type.find(':');
                statement.add(place(), "provider", {second == std::string::npos ? "heartbeat" : type.substr(0, second)});
                type.erase(0, second + 1);
            }
            statement.add(place(), "type", {type});
        }
        sections(statement);
    }

    void container(Statement& statement) {
        if (statement.keyword == "ms") statement.keyword = "master";
        statement.words = {next()};
        while (!done() && !at_section() && !at_pair()) {
            std::string const member = next();
            statement.add(place(), "member", {member});
        }
        sections(statement);
    }

    void properties(Statement& statement) {
        if (statement.keyword != "property") return pair_set(statement.add(place(), "meta_attributes"));
        statement.keyword = "cluster_property_set";
        pair_set(statement);
    }

    void rule(Statement& statement) {
        pairs(statement);
        if (at_label()) {
            std::string const score = next_label();
            statement.add(place(), "score", {score});
        }
        while (true) {
            expression(statement);
            if (!is_one_of(peek(), "and or")) return;
            std::string const operation = next();
            statement.add(place(), "boolean-op", {operation});
        }
    }

    void expression(Statement& rule) {
        std::string const first = next();
        if (first == "date") {
            rule.add(place(), "date_expression");
            if (is_one_of(next(), "lt gt")) next();
            while (
                is_one_of(peek(), "start=* end=* hours=* monthdays=* weekdays=* yeardays=* months=* weeks=* years=* weekyears=*"))
                next();
            return;
        }
        Statement& expression = rule.add(place(), "expression");
        bool const unary = is_one_of(first, "defined not_defined");
        std::string const second = next();
        expression.add(place(), "attribute", {unary ? second : first});
        expression.add(place(), "operation", {unary ? first : second.substr(second.find(':') + 1)});
        if (unary) return;
        std::string const value = next();
        expression.add(place(), "value", {value});
    }

    void location(Statement& statement) {
        statement.keyword = "rsc_location";
        statement.words = {next()};
        if (accept("{")) {
            resource_sets(statement, "role");
            accept("}");
        } else {
            std::string const resource = next();
            statement.add(place(), resource.starts_with('/') ? "rsc-pattern" : "rsc", {resource});
        }
        pairs(statement);
        if (at_label()) {
            std::string const score = next_label();
            std::string const name = next();
            statement.add(place(), "score", {score});
            statement.add(place(), "node", {name});
            pairs(statement);
        }
        while (accept("rule")) rule(statement.add(place(), "rule"));
    }

    void relation(Statement& statement) {
        bool const is_order = statement.keyword == "order";
        statement.keyword = is_order ? "rsc_order" : "rsc_colocation";
        statement.words = {next()};
        if (at_label()) {
            std::string const score = next_label();
            statement.add(place(), is_one_of(ascii_lower(score), "mandatory optional serialize") && is_order ? "kind" : "score",
                          {score});
        }
        resource_sets(statement, is_order ? "action" : "role");
        pairs(statement);
    }

    // Each resource outside brackets becomes a set of its own, which means the same as a sequence.
    void resource_sets(Statement& statement, char const* qualifier) {
        bool bracketed = false;
        while (!done() && peek() != "}" && (bracketed || !at_pair())) {
            if (at_pair()) {
                std::string const option = std::string(trim_end(peek(), ")]"));
                bracketed = option == next();
                statement.children.back().add(place(), option.substr(0, option.find('=')), {option.substr(option.find('=') + 1)});
                continue;
            }
            std::string const word = next();
            std::vector<std::string> const parts = split_at(trim(word, "()[]"), ":");
            if (word.starts_with('(') || word.starts_with('[')) {
                bracketed = true;
                statement.add(place(), "resource_set").add(place(), "sequential", {"false"});
                if (word.starts_with('[')) statement.children.back().add(place(), "require-all", {"false"});
            }
            if (!parts.empty()) {
                Statement& set = bracketed ? statement.children.back() : statement.add(place(), "resource_set");
                set.add(place(), "resource_ref", {parts[0]});
                if (parts.size() > 1) set.add(place(), qualifier, {parts[1]});
            }
            if (word.ends_with(')') || word.ends_with(']')) bracketed = false;
        }
    }

    void fencing_levels(Statement& root) {
        std::string target;
        int index = 0;
        while (!done()) {
            std::string const word = next();
            if (word.ends_with(':') || word.starts_with("attr:") || word.starts_with("pattern:")) {
                target = word;
                index = 0;
                continue;
            }
            Statement& level = root.add(place(), "fencing-level");
            if (!target.empty())
                level.add(place(), target.ends_with(':') ? "target" : "target-pattern", {std::string(trim_end(target, ":"))});
            level.add(place(), "index", {std::to_string(++index)});
            level.add(place(), "devices", {word});
        }
    }

    std::vector<CrmToken> tokens_;
    std::size_t at_ = 0;
};

// The line without its prompt. The result is empty for a comment, and for a shell's command other than crm.
std::string_view crm_part(std::string_view line) {
    auto const command = after_prompt(line);
    if (!command) return line.starts_with('#') ? "" : line;
    return line.starts_with("crm(") || command->find("crm configure ") != std::string_view::npos ? *command : "";
}

bool begins_crm_statement(std::string_view text) {
    std::string_view const line = trim(pop_line(text));
    return is_one_of(line.substr(0, line.find(' ')),
                     "#* crm* node primitive group clone ms location colocation order property rsc_* op_defaults commit");
}

// Reads one statement with its continuation lines, and advances `text` and `number`.
std::vector<CrmToken> pop_crm_tokens(std::string_view& text, std::string const& path, int& number) {
    constexpr std::size_t longest_line = 8192;
    std::vector<CrmToken> tokens;
    std::string pending;  // A quoted value may span several lines.
    for (bool continues = true; continues;) {
        std::string_view line = trim(pop_line(text));
        Place const place{path, ++number};
        if (tokens.empty() && pending.empty()) {
            line = crm_part(line);
            if (line.empty()) break;
        } else if (line.empty() && !text.empty() && !begins_crm_statement(text)) {
            continue;  // Web pages put blank lines after a backslash.
        }
        continues = line.ends_with('\\') && !text.empty();
        pending += trim_end(line, "\\");
        if (pending.size() > longest_line) throw Refusal{place, "the line is longer than 8,192 bytes, which is the limit"};
        auto const words = split_words(pending);
        if (!words && !continues) throw Refusal{place, "a quotation mark is not closed"};
        if (!words) continue;
        for (std::string const& word : *words) tokens.push_back({place, word});
        if (tokens.size() > max_statements) throw Refusal{place, "the statement has more than 100,000 words, which is the limit"};
        pending.clear();
    }
    return tokens;
}

}  // namespace

void add_crm_statement(std::vector<std::string> const& words, Place const& place, Statement& root) {
    std::vector<CrmToken> tokens;
    for (std::string const& word : words) tokens.push_back({place, word});
    CrmStatement(std::move(tokens)).add_to(root);
}

Statement parse_crm(InputFile const& file) {
    std::string_view text = checked_text(file);
    Statement root;
    std::size_t words = 0;
    for (int number = 0; !text.empty();) {
        std::vector<CrmToken> tokens = pop_crm_tokens(text, file.path, number);
        words += tokens.size();
        if (words > max_statements) throw Refusal{{file.path, number}, "the file has more than 100,000 words, which is the limit"};
        CrmStatement(std::move(tokens)).add_to(root);
    }
    return root;
}

}  // namespace clusterd::importing
