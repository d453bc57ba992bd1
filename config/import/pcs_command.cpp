#include "config/import/pcs_command.hpp"

#include <algorithm>

namespace clusterd::importing {

PcsCommand::PcsCommand(Place where, std::span<std::string const> words) : place(std::move(where)) {
    if (words.size() > 1000) throw Refusal{place, "the command has more than 1,000 words, which is the limit"};
    for (std::size_t index = 0; index < words.size(); ++index) {
        std::string const& word = words[index];
        std::size_t const sign = word.find('=');
        // pcs 0.9 has options where later versions have keywords.
        if (is_one_of(word, "--clone --master --promotable") && words_.size() > 3 && words_[1] == "create")
            words_.push_back(word.substr(2));
        else if (is_one_of(word, "-f -u -p --group --before --after --name --transport --token") && index + 1 < words.size())
            options[word] = words[++index];
        else if (word.starts_with("--") || word == "-h")
            options[word.substr(0, sign)] = word.substr(sign + 1);
        else
            words_.push_back(word);
    }
}

std::string PcsCommand::next() {
    if (done()) throw Refusal{place, "the command is incomplete. Check for a missing \\ at the end of the line"};
    return words_[at_++];
}

bool PcsCommand::accept(std::string_view list) {
    if (done() || !is_one_of(words_[at_], list)) return false;
    ++at_;
    return true;
}

void PcsCommand::read_pairs(Statement& parent) {
    while (at_pair()) {
        std::string const pair = next();
        std::string const name = pair.substr(0, pair.find('='));
        std::string const value = pair.substr(name.size() + 1);
        if (parent.children.size() > 1000) throw Refusal{place, "there are more than 1,000 values in one set, which is the limit"};
        std::erase_if(parent.children, [&](Statement const& child) { return child.keyword == name; });
        if (name == "id" && parent.keyword != "instance_attributes")
            parent.words = {value};
        else if (!value.empty())
            parent.add(place, name, {value});
    }
}

Statement& only_child(Statement& parent, std::string const& keyword, Place const& place) {
    auto const found = std::ranges::find(parent.children, keyword, &Statement::keyword);
    return found != parent.children.end() ? *found : parent.add(place, keyword);
}

std::string child_word(Statement const& parent, std::string_view keyword) {
    for (Statement const& child : parent.children)
        if (child.keyword == keyword) return child.word();
    return {};
}

}  // namespace clusterd::importing
