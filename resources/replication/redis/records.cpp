#include "resources/replication/redis/records.hpp"

#include <iomanip>
#include <sstream>

namespace clusterd::redis {
namespace {

constexpr char const* clean_stop_format = "clean-stop-1";

}  // namespace

std::string encode(CleanStop const& stop) {
    std::ostringstream text;
    text << clean_stop_format << ' ' << stop.id << ' ' << stop.keys << ' ' << stop.has_data << ' '
         << std::quoted(stop.position.history) << ' ' << stop.position.offset << ' ' << std::quoted(stop.snapshot) << ' '
         << std::quoted(stop.stamp) << '\n';
    return text.str();
}

std::optional<CleanStop> decode_clean_stop(std::string const& text) {
    std::istringstream words(text);
    std::string format;
    CleanStop stop;
    words >> format >> stop.id >> stop.keys >> stop.has_data >> std::quoted(stop.position.history) >> stop.position.offset >>
        std::quoted(stop.snapshot) >> std::quoted(stop.stamp);
    if (!words || format != clean_stop_format || stop.id == 0) return std::nullopt;
    return stop;
}

std::string encode(RunRecord const& record) {
    return std::to_string(static_cast<int>(record.phase)) + ":" + std::to_string(record.id);
}

std::optional<RunRecord> decode_run_record(std::string const& text) {
    std::istringstream words(text);
    unsigned phase = 0;
    char colon = 0;
    CopyId id = 0;
    words >> phase >> colon >> id;
    if (!words || colon != ':' || phase > static_cast<unsigned>(RunRecord::Phase::rebuilding)) return std::nullopt;
    return RunRecord{static_cast<RunRecord::Phase>(phase), id};
}

}  // namespace clusterd::redis
