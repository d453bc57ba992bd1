// Any bytes as an answer of MariaDB. A list of GTIDs that is accepted must survive formatting, and must include itself.
#include "resources/replication/mariadb/answers.hpp"
#include "resources/replication/mariadb/gtid.hpp"
#include "resources/replication/mariadb/skip_notes.hpp"

#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
    using namespace clusterd::mariadb;
    std::string_view const text(reinterpret_cast<char const*>(data), size);
    if (!parse_series(text) && version_warning(text).empty()) std::abort();
    if (auto const place = parse_binlog_info(text); place && !text.starts_with(place->file)) std::abort();
    (void)parse_read_only(text);
    (void)changes_no_data(text);
    SkipNotes().read(std::string(text));
    auto const list = parse_gtids(text);
    if (!list) return 0;
    auto const again = parse_gtids(format_gtids(*list));
    if (!again || *again != *list || !includes(*list, later_of({}, *list))) std::abort();
    log_position(*list);
    return 0;
}
