// A moment is one consistent state of a group's copied directories (docs/internals/data.md). It travels, and waits on the
// standby's disk, as a list of records that lead to it from the previous moment. A path has the form HOME/files/...
#pragma once

#include "clusterd/features/data/machine/files/model/packing.hpp"
#include "clusterd/wire/copy_messages.hpp"

#include <functional>

namespace clusterd::copying {

using files::Failure;
using files::Interrupted;

inline constexpr std::size_t block_size = 4096;
inline constexpr std::size_t longest_record = 1U << 20U;
inline constexpr std::size_t longest_copied_path = 8192;
inline constexpr std::uint64_t largest_file_size = (std::uint64_t{1} << 44U) - block_size;  // As on ext4.

// Long work calls it often. It throws Interrupted if the work has become pointless.
using Proceed = std::function<void()>;

// Everything about a file, directory, link or FIFO but its content.
struct Item {
    files::Entry entry = {};
    bool is_fifo = false;  // The entry then describes a file.
    std::int64_t modified_ns = 0;

    bool has_content() const { return entry.is_file() && !is_fifo; }
};
BOOST_DESCRIBE_STRUCT(Item, (), (entry, is_fifo, modified_ns))

// Within one moment, `file` numbers the regular files that it touches. Renamed files and hard links thus need no new content.
enum class RecordKind : std::uint8_t {
    create,  // The file is new and empty.
    use,     // The file is the one that had `path` in the previous moment.
    write,   // It has `bytes` at `offset`.
    zero,    // It has a hole of `size` bytes at `offset`.
    resize,  // It has `size` bytes.
    set,     // `path` is the packed Item in `bytes`, and a name of the file if the item has content.
    remove,  // Nothing is at `path` or below it.
};

struct Record {
    RecordKind kind = {};
    std::uint64_t file = 0;
    std::uint64_t offset = 0, size = 0;
    std::string path = {}, bytes = {};
};
BOOST_DESCRIBE_STRUCT(Record, (), (kind, file, offset, size, path, bytes))

using RecordSink = std::function<void(Record const&)>;

void append_record(std::string& records, Record const& record);
// Removes the complete records from the start of `records`. It throws Failure for a malformed one.
void take_records(std::string_view& records, RecordSink const& sink);
// The same for a whole file.
void read_records(int fd, std::string const& shown, RecordSink const& sink);

std::string root_of_home(std::string const& home);
// The home that a path belongs to. It throws Failure unless the path lies in a home's folder `files`.
std::string home_of_path(std::string const& path);

// A path of the standby's tree. Paths of the same regular file have the same `file`, and only the first has `blocks`.
struct Listed {
    std::string path = {};
    files::EntryKind kind = {};
    std::uint64_t item_digest = 0;
    std::uint64_t file = 0, size = 0;
    std::string blocks = {};  // See BlockDigests::packed().
};
BOOST_DESCRIBE_STRUCT(Listed, (), (path, kind, item_digest, file, size, blocks))

// Begins a series of moments. The standby drops an incomplete moment, and reads its own tree.
struct OpenCall {
    std::set<std::string> homes = {};
    std::uint64_t seed = 0;  // Of all digests.
};
BOOST_DESCRIBE_STRUCT(OpenCall, (), (homes, seed))

// Returns the next part of that tree, and at last nothing.
struct ListCall {
    static constexpr char letter = 'L';
    using Answer = std::vector<Listed>;
};
BOOST_DESCRIBE_STRUCT(ListCall, (), ())

struct RecordsCall {
    static constexpr char letter = 'R';
    using Answer = bool;
    std::string records = {};
};
BOOST_DESCRIBE_STRUCT(RecordsCall, (), (records))

// Makes the records since the last commit the standby's tree. Without records, it says that the tree is still equal.
struct CommitCall {
    std::int64_t age_ms = 0;
    std::set<std::string> closed = {};   // The homes that nothing writes to any longer.
    std::set<std::string> emptied = {};  // The homes that lose all or most of their files.
};
BOOST_DESCRIBE_STRUCT(CommitCall, (), (age_ms, closed, emptied))

using Positions = std::map<std::string, CopyPosition>;  // By home.
CopyPosition position_in(Positions const& positions, std::string const& home);

struct StandbyHistory {
    Positions known = {};
    std::set<std::string> behind = {};
};
BOOST_DESCRIBE_STRUCT(StandbyHistory, (), (known, behind))

// An OpenCall with the owner's history. The standby opens no series if it knows a newer position than the owner's files have.
struct BeginCall {
    static constexpr char letter = 'B';
    using Answer = StandbyHistory;
    OpenCall open = {};
    Positions positions = {}, known = {};
};
BOOST_DESCRIBE_STRUCT(BeginCall, (), (open, positions, known))

// The CommitCall of such a series. It returns the paths whose owner or attributes the standby could not set.
struct MomentCall {
    static constexpr char letter = 'M';
    using Answer = std::set<std::string>;
    CommitCall commit = {};
    Positions positions = {};
    std::set<std::string> broken = {};     // The homes that may have lost something that the standby has.
    std::set<std::string> shrinking = {};  // The homes that have been losing files.
};
BOOST_DESCRIBE_STRUCT(MomentCall, (), (commit, positions, broken, shrinking))

}  // namespace clusterd::copying
