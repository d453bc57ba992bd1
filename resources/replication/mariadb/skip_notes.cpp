#include "resources/replication/mariadb/skip_notes.hpp"

#include "resources/replication/mariadb/gtid.hpp"

#include <sstream>

namespace clusterd::mariadb {
namespace {

std::optional<std::uint64_t> offset_in_note(std::string_view note) {
    constexpr std::string_view label = "GTID position '";
    std::size_t const found = note.find(label);
    if (found == std::string_view::npos) return std::nullopt;
    note.remove_prefix(found + label.size());
    auto const position = parse_gtids(note.substr(0, note.find('\'')));
    return position ? std::optional(log_position(*position).offset) : std::nullopt;
}

}  // namespace

void SkipNotes::read(std::string const& lines) {
    std::istringstream text(lines);
    for (std::string line; std::getline(text, line);) {
        line.erase(0, line.find('['));
        if (line.starts_with("[Note] 'SQL_SLAVE_SKIP_COUNTER=")) skipped = true;
        if (line.starts_with("[Note] Slave SQL thread exiting")) stopped_at = offset_in_note(line);
        if (!line.starts_with("[Note] Slave SQL thread initialized")) continue;
        skipped = skipped || (stopped_at && offset_in_note(line) > stopped_at);
        stopped_at.reset();
    }
}

}  // namespace clusterd::mariadb
