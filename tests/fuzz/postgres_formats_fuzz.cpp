// Any bytes as one of PostgreSQL's small files, or as the output of its programs.
#include "clusterd/core/model/copy_outside.hpp"
#include "clusterd/platform/databases/postgres_own_settings.hpp"
#include "resources/replication/copy_stamps.hpp"
#include "resources/replication/log_clues.hpp"
#include "resources/replication/postgres/formats.hpp"
#include "resources/replication/settings_exchange.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd::postgres;
    std::string_view const text(reinterpret_cast<char const*>(data), size);
    lsn_in(text);
    has_first_segment(text, {"000000010000000000000001"});
    parse_control_data(text);
    parse_control_head(text);
    segment_contains(text, size, slot_position(text));
    transplanted_snapshot(text.substr(0, size / 2), text.substr(size / 2));
    if (auto const seal = parse_seal(text); seal && parse_seal(format_seal(*seal)) != seal) std::abort();
    if (setting_in(clusterd::divide_postgres_settings(text).shared, "primary_conninfo")) std::abort();
    (void)clusterd::decode_settings(text);
    auto const stamps = clusterd::KnownStamps::parse(std::string(text));
    if (clusterd::KnownStamps::parse(stamps.text()) != stamps) std::abort();
    parse_switch_points(text);
    setting_in(text, "data_directory");
    variables_in(text);
    if (parse_lock_file(text).pid < 0) std::abort();
    Promotions const promotions = parse_promotions(text);
    if (parse_promotions(format_promotions(promotions)) != promotions) std::abort();
    if (setting_in(with_settings(text, {{"primary_conninfo", ""}}), "primary_conninfo") != "") std::abort();
    std::string const admitted = with_access_lines(text, "role", {"10.0.0.1"});
    if (with_access_lines(admitted, "role", {"10.0.0.1"}) != admitted) std::abort();
    if (failure_in(text).find('\n') != std::string::npos) std::abort();
    if (login_error_in(text).text.find('\n') != std::string::npos) std::abort();
    for (clusterd::Clues const& clues : {clusterd::clues_in_postgres_log(text), clusterd::clues_in_mariadb_log(text)})
        for (std::string const& clue : clues)
            if (clues.size() > clusterd::most_clues || clue.find_first_of("'\"\\{}, ") != std::string::npos) std::abort();
    clusterd::CopyState state;
    state.attributes[clusterd::outside_format::list_key] = text;
    if (clusterd::outside_replicas_of(state).listed.size() > clusterd::most_outside_replicas) std::abort();
    return 0;
}
