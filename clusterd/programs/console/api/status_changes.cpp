#include "clusterd/programs/console/api/status_changes.hpp"

#include "clusterd/programs/console/api/json.hpp"

#include <utility>

namespace clusterd::console {
namespace {

// Everything except the numbers and the slots of the quorum disk.
void append_states(json::value const& value, std::string& fingerprint) {
    if (value.is_object()) {
        for (auto const& [name, inner] : value.get_object())
            if (name != "slots") append_states(inner, fingerprint);
    } else if (value.is_array()) {
        for (json::value const& inner : value.get_array()) append_states(inner, fingerprint);
    } else if (!value.is_number()) {
        fingerprint += json::serialize(value);
    }
}

}  // namespace

StatusChanges::Change StatusChanges::compare(std::string const& status, Clock::time_point now) {
    json::value document = parse_json(status);
    if (!document.is_object()) return {};
    std::vector<std::string> names;
    std::vector<std::string> groups;
    json::array changed;
    for (json::value const& group : array_member(document, "groups")) {
        std::string text = json::serialize(group);
        if (groups.size() < groups_.size() && groups_[groups.size()] != text) changed.push_back(group);
        names.push_back(text_member(group, "name"));
        groups.push_back(std::move(text));
    }
    document.get_object().erase("groups");
    std::string fingerprint = std::to_string(number_member(document, "revision"));
    append_states(document, fingerprint);

    bool const complete = fingerprint_.empty() || names != names_;
    bool const worth_sending = !changed.empty() || fingerprint != fingerprint_ || now - sent_ >= std::chrono::seconds(1);
    names_ = std::move(names);
    groups_ = std::move(groups);
    fingerprint_ = std::move(fingerprint);
    if (complete || worth_sending) sent_ = now;
    if (complete || !worth_sending) return {complete, {}};
    document.get_object()["groups"] = std::move(changed);
    return {false, json::serialize(document)};
}

}  // namespace clusterd::console
