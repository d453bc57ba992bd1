// See with_secrets_of() in redact.hpp.
#include "config/edit/xml_text.hpp"
#include "config/secrets/redact.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <vector>

namespace clusterd {
namespace {

// A value is known by its element's name, its attribute and its redacted text. Several with the same key keep their order.
struct KeyedValue {
    std::string key;
    editing::AttributeText const* text;
};

// NOLINTNEXTLINE(misc-no-recursion): a valid configuration has only a few levels.
void add_keyed_values(editing::ElementText const& element, std::string owner, std::vector<KeyedValue>& values) {
    if (element.attribute("name") != nullptr) owner = element.value("name");
    for (editing::AttributeText const& each : element.attributes)
        values.push_back({fmt::format("{} {} {} {}", owner, element.tag, each.name, each.value), &each});
    for (editing::ElementText const& child : element.children) add_keyed_values(child, owner, values);
}

std::vector<KeyedValue> keyed_values(editing::ElementText const& root) {
    std::vector<KeyedValue> values;
    add_keyed_values(root, "", values);
    return values;
}

}  // namespace

Result<std::string> with_secrets_of(std::string_view active, std::string_view edited) {
    std::string const shown = Redactor().configuration(active);
    editing::ElementText const real_root = editing::outline_of(active), shown_root = editing::outline_of(shown),
                               edited_root = editing::outline_of(edited);
    std::map<std::string, std::vector<editing::AttributeText const*>> originals;
    for (auto const& [real, redacted] : std::views::zip(keyed_values(real_root), keyed_values(shown_root)))
        if (redacted.text->value.contains(redaction_mark)) originals[redacted.key].push_back(real.text);
    std::vector<KeyedValue> hidden = keyed_values(edited_root);
    std::erase_if(hidden, [](KeyedValue const& each) { return !each.text->value.contains(redaction_mark); });
    for (KeyedValue const& each : hidden)
        if (std::ranges::count(hidden, each.key, &KeyedValue::key) != std::ssize(originals[each.key]))
            return Error{fmt::format(
                "the attribute '{}' in line {} contains {}, but has been changed, added or moved, so its secret is unknown. Write "
                "the secret there. 'sudo clusterctl show config' prints it",
                each.text->name, 1 + std::ranges::count(edited.substr(0, each.text->quote), '\n'), redaction_mark)};
    std::string whole(edited);
    for (KeyedValue const& each : hidden | std::views::reverse) {
        editing::AttributeText const* const real = originals[each.key].back();
        originals[each.key].pop_back();
        whole.replace(each.text->quote, each.text->end - each.text->quote, active.substr(real->quote, real->end - real->quote));
    }
    return whole;
}

}  // namespace clusterd
