// One view of the three tables that explain a name: event kinds, diagnosis codes and reason codes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct GlossaryEntry {
    enum class Table : std::uint8_t { event_kind, diagnosis, reason };

    Table table = Table::event_kind;
    std::string name;
    std::string title;  // For a reason, this is its message, with the names of its fields in capitals.
    std::string_view explanation;
    std::string_view next_step;  // Never empty.
};

// The event kinds, then the diagnosis codes, then the reason codes.
std::vector<GlossaryEntry> glossary();
// A name can be in more than one table: `fencing` is both an event kind and a diagnosis code.
std::vector<GlossaryEntry> glossary_entries_named(std::string_view name);

}  // namespace clusterd
