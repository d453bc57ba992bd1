#include "resources/replication/redis/records.hpp"

#include <iomanip>
#include <sstream>

namespace clusterd::redis {
namespace {

constexpr char const* clean_stop_format = "clean-stop-1";
constexpr char const* files_record_format = "files-1";

void write_stamp(std::ostream& text, std::string const& name, FileStamp const& stamp) {
    text << std::quoted(name) << ' ' << stamp.inode << ' ' << stamp.created_ns << ' ' << stamp.modified_ns << ' ' << stamp.size
         << '\n';
}

bool read_stamp(std::istream& words, std::string& name, FileStamp& stamp) {
    return static_cast<bool>(words >> std::quoted(name) >> stamp.inode >> stamp.created_ns >> stamp.modified_ns >> stamp.size);
}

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

std::string encode(FilesRecord const& record) {
    std::ostringstream text;
    text << files_record_format << ' ' << static_cast<int>(record.phase) << ' ';
    write_stamp(text, record.boot, record.itself);
    for (auto const& [name, stamp] : record.files) write_stamp(text, name, stamp);
    return text.str();
}

std::optional<FilesRecord> decode_files_record(std::string const& text) {
    std::istringstream words(text);
    std::string format;
    unsigned phase = 0;
    FilesRecord record;
    words >> format >> phase;
    if (!read_stamp(words, record.boot, record.itself) || format != files_record_format ||
        phase > static_cast<unsigned>(FilesRecord::Phase::stopped))
        return std::nullopt;
    record.phase = static_cast<FilesRecord::Phase>(phase);
    FileStamp stamp;
    for (std::string name; read_stamp(words, name, stamp);) record.files[name] = stamp;
    return record;
}

}  // namespace clusterd::redis
