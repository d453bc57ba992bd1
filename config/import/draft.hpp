// The result of an import while it is being built: the XML elements, the findings and the secret files.
#pragma once

#include "clusterd/core/model/third_vote.hpp"
#include "config/import/statement.hpp"

#include <map>
#include <set>
#include <span>

namespace clusterd::importing {

struct Element {
    std::string tag;
    Place origin;  // An error that validation finds in this element is reported at this place.
    std::vector<std::pair<std::string, std::string>> attributes;
    std::vector<Element> children;

    // An empty value removes the attribute.
    Element& set(std::string const& name, std::string const& value);
    std::string get(std::string_view name) const;
};

// The reason for not translating the statements that have one of these keywords (see is_one_of).
struct KnownKeywords {
    std::string_view keywords;
    Level level;
    char const* reason;
};

class Draft {
public:
    Draft(ImportOptions const& options, std::string file) : options_(options), file_(std::move(file)) {}

    ImportOptions const& options() const { return options_; }
    Place whole_file() const { return {file_}; }

    // Counts steps of work whose number is not proportional to the input's size, and refuses an input that needs too many.
    void spend(std::size_t steps);
    Element element(std::string tag, Place const& origin);
    // A valid name that resembles `wanted`, and that no other node, group or resource has.
    std::string unique_name(std::string_view wanted);

    void report(Place const& place, Level level, std::string message);
    // Reports a detail of a statement that is translated.
    void remark(Statement const& statement, Level level, std::string const& text);
    // Reports that a statement and its children are not translated.
    void list(Statement& statement, Level level, std::string const& reason);
    // Reports everything below `parent` that nobody has consumed or listed.
    void list_rest(Statement& parent, std::span<KnownKeywords const> known);

    // Returns the path at which the configuration expects the new secret file.
    std::string secret_file(std::string const& wanted_name, std::string const& content);
    // The value of a `command` attribute. A command that contains a secret is moved into a secret file.
    std::string command(std::vector<std::string> const& words, Statement const& origin);

    // Adds the nodes and the third vote, writes the XML and validates it (output.cpp).
    Imported finish();

    std::string cluster_name;
    std::vector<NodeAddresses> nodes;  // There must be two before finish() is called.
    std::vector<Element> fences;
    std::vector<Element> alerts;
    std::vector<Element> groups;
    bool fences_both_nodes = false;  // Each node has a fence device that cuts its power.

private:
    Element node_element(NodeAddresses const& node);
    ThirdVote add_quorum(Element& cluster);
    void validate(std::string const& xml, std::vector<Place> const& origins, ThirdVote vote);
    void remove_remaining_secrets(Element& element);

    ImportOptions const& options_;
    std::string file_;
    std::size_t steps_ = 0;
    std::size_t elements_ = 0;
    std::map<std::string, int> names_;  // The value is the last suffix that was tried for the name.
    std::set<Finding> findings_;
    std::map<std::string, std::string> secrets_;  // The key is the file's name.
};

// A valid name that resembles `wanted`.
std::string valid_name(std::string_view wanted);
// A command that fails while the interface is down or has no carrier.
std::vector<std::string> carrier_command(std::string const& interface);

}  // namespace clusterd::importing
