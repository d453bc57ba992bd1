// See glossary.hpp.
#include "clusterd/diagnosis/glossary.hpp"

#include "clusterd/core/model/causes.hpp"
#include "clusterd/core/model/reason.hpp"
#include "clusterd/diagnosis/event_kinds.hpp"

#include <cctype>

namespace clusterd {
namespace {

std::string_view step_or_no_action(std::string_view next_step) {
    return next_step.empty() ? "No action is needed." : next_step;
}

std::string message_with_placeholders(ReasonCode code) {
    Reason sample{code, {""}};
    for (char const letter : catalogue_entry(code).fields) {
        if (letter == ' ')
            sample.fields.emplace_back();
        else
            sample.fields.back() += static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
    }
    return text_of(sample);
}

}  // namespace

std::vector<GlossaryEntry> glossary() {
    using enum GlossaryEntry::Table;
    std::vector<GlossaryEntry> entries;
    for (EventKindInfo const& kind : event_kinds())
        entries.push_back({event_kind, std::string(kind.name), std::string(kind.title), kind.cause, kind.next});
    for (CauseInfo const& cause : all_causes())
        entries.push_back(
            {diagnosis, std::string(cause.code), std::string(cause.summary), cause.explanation, step_or_no_action(cause.next)});
    for (std::size_t index = 1; index < reason_catalogue().size(); ++index) {
        auto const code = static_cast<ReasonCode>(index);
        ReasonEntry const& entry = catalogue_entry(code);
        entries.push_back(
            {reason, reason_name(code), message_with_placeholders(code), entry.explanation, step_or_no_action(entry.next_step)});
    }
    return entries;
}

std::vector<GlossaryEntry> glossary_entries_named(std::string_view name) {
    std::vector<GlossaryEntry> entries = glossary();
    std::erase_if(entries, [name](GlossaryEntry const& entry) { return entry.name != name; });
    return entries;
}

}  // namespace clusterd
