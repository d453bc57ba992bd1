// Writes the manual's lists of reasons, events and diagnosis codes: each is a page of docs/ with the program's table appended.
#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/diagnosis/glossary.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iostream>
#include <map>

namespace clusterd {
namespace {

// Markdown would take <quorum> for an HTML tag, and a bar for the end of a table cell.
std::string markdown(std::string_view text) {
    std::string escaped;
    bool in_code = false;
    for (char const letter : text) {
        if (letter == '`') in_code = !in_code;
        if (!in_code && (letter == '<' || letter == '|')) escaped += '\\';
        escaped += letter;
    }
    return escaped;
}

std::string reason_sections() {
    auto entries = glossary();
    std::ranges::sort(entries, {}, &GlossaryEntry::name);
    std::string text;
    for (GlossaryEntry const& entry : entries)
        if (entry.table == GlossaryEntry::Table::reason)
            text += fmt::format("\n## {}\n\n> {}\n\n* **Why**: {}\n* **To do**: {}\n", entry.name, markdown(entry.title),
                                markdown(entry.explanation), markdown(entry.next_step));
    return text;
}

std::string event_sections() {
    std::string text;
    for (auto const& kind : event_kinds())
        text += fmt::format("\n## {}\n\n{}.\n\n* **Why**: {}\n* **To do**: {}\n* **Journal**: `MESSAGE_ID={}`\n", kind.name,
                            markdown(kind.title), markdown(kind.cause), markdown(kind.next), message_id(kind.kind));
    return text;
}

std::string diagnosis_table() {
    std::string text = "\n| Code | Cause | Next step |\n|---|---|---|\n";
    for (GlossaryEntry const& entry : glossary())
        if (entry.table == GlossaryEntry::Table::diagnosis)
            text += fmt::format("| `{}` | {} | {} |\n", entry.name, markdown(entry.explanation), markdown(entry.next_step));
    return text;
}

}  // namespace
}  // namespace clusterd

int main(int argc, char** argv) try {
    if (argc != 3) {
        std::cerr << "usage: manual-lists DOCS OUTPUT\n";
        return 2;
    }
    std::map<std::string, std::string> const lists{{"/messages.md", clusterd::reason_sections()},
                                                   {"/events.md", clusterd::event_sections()},
                                                   {"/diagnosis.md", clusterd::diagnosis_table()}};
    for (auto const& [page, list] : lists) {
        std::ofstream output(argv[2] + page);
        if (output << std::ifstream(argv[1] + page).rdbuf() << list << std::flush) continue;
        std::cerr << "manual-lists: cannot write " << argv[2] << page << " from " << argv[1] << page << "\n";
        return 1;
    }
    return 0;
} catch (std::exception const& error) {
    std::cerr << "manual-lists: " << error.what() << "\n";
    return 1;
}
