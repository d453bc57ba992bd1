// `pcs constraint`. A constraint gets the id that pcs would give it, because later commands remove constraints by their ids.
#include "config/import/pacemaker_cluster.hpp"
#include "config/import/pcs_command.hpp"
#include "config/text/characters.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

class PcsConstraints {
public:
    PcsConstraints(PcsCommand& command, Statement& root, Draft& draft)
        : command_(command), place_(command.place), root_(root), draft_(draft) {}

    bool apply() {
        if (command_.accept("remove delete rm")) return remove_by_id();
        std::string const kind = command_.next();
        made_ = {place_, "rsc_" + kind, {}, {}};
        if (kind == "location") return command_.accept("remove delete") ? remove_by_id() : location();
        if (!is_one_of(kind, "colocation order")) return false;
        if (command_.accept("remove delete")) return remove_by_resources();
        if (command_.peek() == "set") return sets();
        command_.accept("add");
        return kind == "order" ? order() : colocation();
    }

private:
    bool finish(std::string const& id) {
        command_.read_pairs(made_);
        if (made_.words.empty()) made_.words = {id};
        if (command_.done()) root_.children.push_back(made_);
        return command_.done();
    }

    bool remove_by_id() {
        while (!command_.done()) {
            std::string const id = command_.next();
            draft_.spend(root_.children.size());
            if (std::erase_if(root_.children,
                              [&](auto const& each) { return each.keyword.starts_with("rsc_") && each.word() == id; }) == 0)
                draft_.report(place_, Level::differs, "the import knows no constraint with this id, and removes none");
        }
        return true;
    }

    bool remove_by_resources() {
        std::set<std::string> names;
        while (!command_.done()) names.insert(command_.next());
        return 0 < std::erase_if(root_.children, [&](Statement const& each) {
                   auto const named = [&](char const* side) { return names.contains(child_word(each, side)); };
                   return each.keyword == made_.keyword && (named("first") || named("then") || (named("rsc") && named("with-rsc")));
               });
    }

    // Reads a resource with its optional role or action, and returns the resource.
    std::string side(std::string const& name, std::string const& suffix, std::string_view qualifiers) {
        std::string const following = command_.peek(1);
        bool const name_follows = !following.empty() && !is_one_of(following, "with then") && !parse_score(following) &&
                                  following.find('=') == std::string::npos;
        if (name_follows && is_one_of(ascii_lower(command_.peek()), qualifiers))
            made_.add(place_, name + suffix, {command_.next()});
        return made_.add(place_, name, {command_.next()}).word();
    }

    bool colocation() {
        constexpr std::string_view roles = "master slave promoted unpromoted started stopped";
        std::string const follower = side("rsc", "-role", roles);
        command_.accept("with");
        std::string const leader = side("with-rsc", "-role", roles);
        made_.add(place_, "score", {"INFINITY"});
        command_.read_pairs(made_);
        if (parse_score(command_.peek())) only_child(made_, "score", place_).words = {command_.next()};
        return finish("colocation-" + follower + "-" + leader + "-" + child_word(made_, "score"));
    }

    bool order() {
        constexpr std::string_view actions = "start stop promote demote";
        std::string const first = side("first", "-action", actions);
        command_.accept("then");
        std::string const then = side("then", "-action", actions);
        // Unlike Pacemaker, pcs does not let the second action default to the first.
        if (child_word(made_, "then-action").empty()) made_.add(place_, "then-action", {"start"});
        command_.read_pairs(made_);
        command_.accept("symmetrical");
        if (command_.accept("nonsymmetrical")) made_.add(place_, "symmetrical", {"false"});
        std::string const strength = child_word(made_, "kind") + child_word(made_, "score");
        return finish("order-" + first + "-" + then + "-" + (strength.empty() ? "mandatory" : strength));
    }

    bool sets() {
        if (made_.keyword == "rsc_colocation") made_.add(place_, "score", {"INFINITY"});
        while (command_.accept("set")) {
            Statement& set = made_.add(place_, "resource_set");
            for (; !command_.done() && !is_one_of(command_.peek(), "set setoptions"); command_.read_pairs(set))
                if (!command_.at_pair()) set.add(place_, "resource_ref", {command_.next()});
        }
        command_.accept("setoptions");
        return finish("set");
    }

    bool location() {
        std::string const id = command_.accept("add") ? command_.next() : "";
        std::string const written = command_.next();
        std::string const resource = written.substr(written.find('%') + 1);
        made_.add(place_, written.starts_with("regexp%") ? "rsc-pattern" : "rsc", {resource});
        if (!id.empty()) {
            made_.add(place_, "node", {command_.next()});
            if (!command_.at_pair()) made_.add(place_, "score", {command_.next()});
            return finish(id);
        }
        if (command_.accept("rule")) return rule() && finish("location-" + resource);
        bool const avoids = command_.accept("avoids");
        if (!avoids && !command_.accept("prefers")) return false;
        while (!command_.done()) prefer(resource, command_.next(), avoids);
        return true;
    }

    // A new score for the same resource and node replaces the previous one.
    void prefer(std::string const& resource, std::string const& entry, bool avoids) {
        std::string const node = entry.substr(0, entry.find('='));
        std::string score = node == entry ? "INFINITY" : entry.substr(node.size() + 1);
        if (avoids) score = score.starts_with('-') ? score.substr(1) : "-" + score.substr(score.starts_with('+') ? 1 : 0);
        draft_.spend(root_.children.size() + resource.size());
        std::erase_if(root_.children, [&](Statement const& each) {
            return each.keyword == "rsc_location" && child_word(each, "rsc") == resource && child_word(each, "node") == node;
        });
        Statement& added = root_.children.emplace_back(made_);
        added.words = {"location-" + resource + "-" + node + "-" + score};
        added.add(place_, "node", {node});
        added.add(place_, "score", {score});
    }

    bool rule() {
        Statement& added = made_.add(place_, "rule");
        command_.read_pairs(added);
        if (Statement const* const id = added.take("constraint-id")) made_.words = id->words;
        if ((child_word(added, "score") + child_word(added, "score-attribute")).empty()) added.add(place_, "score", {"INFINITY"});
        // Since pcs 0.12, the expression is one word.
        std::string text;
        while (!command_.done()) text += command_.next() + " ";
        PcsCommand words(place_, split_at(text, " "));
        while (words.rest().size() > 1 && !is_one_of(words.peek(), "date date-spec (*")) {
            Statement& expression = added.add(place_, "expression");
            bool const unary = is_one_of(words.peek(), "defined not_defined");
            expression.add(place_, unary ? "operation" : "attribute", {words.next()});
            expression.add(place_, unary ? "attribute" : "operation", {words.next()});
            words.accept("string integer number version");
            if (!unary) expression.add(place_, "value", {words.next()});
            if (!is_one_of(words.peek(), "and or")) return words.done();
            added.add(place_, "boolean-op", {words.next()});
        }
        return false;
    }

    PcsCommand& command_;
    Place place_;
    Statement& root_;
    Draft& draft_;
    Statement made_;
};

}  // namespace

bool apply_pcs_constraint(PcsCommand& command, Statement& root, Draft& draft) {
    return PcsConstraints(command, root, draft).apply();
}

}  // namespace clusterd::importing
