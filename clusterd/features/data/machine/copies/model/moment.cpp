#include "clusterd/features/data/machine/copies/model/moment.hpp"

#include "clusterd/features/data/machine/files/disk/disk.hpp"
#include "config/resource_types/data_layout.hpp"

#include <unistd.h>
#include <climits>

namespace clusterd::copying {
namespace {

// The first name beyond the limit is allowed, so that a moment can remove it.
bool is_plain_relative_path(std::string_view path) {
    if (path.size() > longest_copied_path + 1 + NAME_MAX || path.find('\0') != std::string_view::npos) return false;
    for (;;) {
        std::string_view const name = path.substr(0, path.find('/'));
        if (name.empty() || name.size() > NAME_MAX || name == "." || name == "..") return false;
        if (name.size() == path.size()) return true;
        path.remove_prefix(name.size() + 1);
    }
}

}  // namespace

void append_record(std::string& records, Record const& record) {
    std::string const bytes = files::packed(record);
    if (bytes.size() > longest_record) throw Failure("the attributes of " + record.path + " are larger than 1 MiB");
    wire::Writer length;
    length.count(bytes.size());
    records.append(length.view()).append(bytes);
}

void take_records(std::string_view& records, RecordSink const& sink) {
    constexpr std::size_t length_size = 4;
    while (records.size() >= length_size) {
        std::size_t const length = wire::Reader(records).u32();
        if (length > longest_record) throw Failure("a record of a copy is too long");
        if (records.size() < length_size + length) return;
        sink(files::unpacked<Record>(records.substr(length_size, length)));
        records.remove_prefix(length_size + length);
    }
}

void read_records(int fd, std::string const& shown, RecordSink const& sink) {
    constexpr std::size_t piece = 256U << 10U;
    std::string buffer;
    for (off_t offset = 0;;) {
        std::size_t const kept = buffer.size();
        buffer.resize(kept + piece);
        ssize_t const count = ::pread(fd, buffer.data() + kept, piece, offset);
        if (count < 0) files::fail_to("read", shown);
        if (count == 0 && kept > 0) throw Failure(shown + " ends within a record");
        if (count == 0) return;
        offset += count;
        std::string_view rest(buffer.data(), kept + static_cast<std::size_t>(count));
        take_records(rest, sink);
        buffer = std::string(rest);
    }
}

std::string root_of_home(std::string const& home) {
    return home + "/" + std::string(data_files_folder);
}

std::string home_of_path(std::string const& path) {
    std::string home = path.substr(0, path.find('/'));
    if (!is_plain_relative_path(path) || !(path + "/").starts_with(root_of_home(home) + "/"))
        throw Failure("a path of a copy is too long, or leads out of its directory");
    return home;
}

CopyPosition position_in(Positions const& positions, std::string const& home) {
    return positions.contains(home) ? positions.at(home) : CopyPosition{};
}

}  // namespace clusterd::copying
