#include "clusterd/programs/witness/object_files.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/witness/directory.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <tuple>

namespace clusterd::witness {
namespace {

constexpr std::size_t version_length = 32;
constexpr std::string_view sized_version = "512ed0b1ec";  // The object's length follows this prefix.
constexpr std::size_t length_digits = 6;
constexpr std::size_t most_reserved_bytes = 64U << 10U;  // For each file.
constexpr char const* restored_marker = "restored";
constexpr std::array slot_names{"slot-1", "slot-2"};

// Objects with the same size limit share a spare file.
std::string spare_of(std::string const& name) {
    return "spare-" + std::to_string(object_limit(name));
}

bool allocate_blocks(UniqueFd const& file, std::size_t bytes) {
    struct stat facts = {};
    if (!file || ::fstat(file.get(), &facts) != 0) return false;
    auto const wanted = static_cast<off_t>(bytes);
    return facts.st_blocks * 512 >= wanted || ::fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, wanted) == 0 || errno == EOPNOTSUPP;
}

// Returns the file's creation time if that is later than its modification time.
std::optional<timespec> creation_after_last_write(UniqueFd const& file) {
    struct statx facts = {};
    if (!file || ::statx(file.get(), "", AT_EMPTY_PATH, STATX_BTIME | STATX_MTIME, &facts) != 0) return std::nullopt;
    auto const &created = facts.stx_btime, &written = facts.stx_mtime;
    if ((facts.stx_mask & STATX_BTIME) == 0 ||
        std::tie(created.tv_sec, created.tv_nsec) <= std::tie(written.tv_sec, written.tv_nsec))
        return std::nullopt;
    return timespec{created.tv_sec, created.tv_nsec};
}

// A file also looks like a copy if it is written after the clock was set back.
bool sync_as_original(UniqueFd const& file) {
    if (auto const created = creation_after_last_write(file)) {
        std::array const times{*created, *created};
        if (::futimens(file.get(), times.data()) != 0) return false;
    }
    return ::fsync(file.get()) == 0;
}

}  // namespace

UniqueFd ObjectFiles::open(std::string const& name, int flags) const {
    return UniqueFd(::openat(directory_.get(), name.c_str(), flags | O_CLOEXEC | O_NOFOLLOW, 0600));
}

Error ObjectFiles::failure(std::string const& name, char const* what) const {
    return Error{fmt::format("{}/{} cannot be {}: {}", path_, name, what, errno_text())};
}

// An exchange that failed, or whose server was killed, may be visible without being durable.
Result<Done> ObjectFiles::sync() {
    synced_ = synced_ || ::fsync(directory_.get()) == 0;
    return synced_ ? Result<Done>(Done{}) : failure("", "synced");
}

Result<PairObject> ObjectFiles::read(std::string const& name) {
    if (auto const synced = sync(); !synced) return synced.failure();
    UniqueFd const file = open(name, O_RDONLY);
    if (!file) return errno == ENOENT ? Result<PairObject>(PairObject{}) : failure(name, "opened");
    auto const content = os::read_up_to(file.get(), version_length + 1 + object_limit(name));
    if (!content) return failure(name, "read");
    if (content->find_first_not_of("0123456789abcdef") != version_length || (*content)[version_length] != '\n')
        return Error{path_ + "/" + name + " is damaged. While both nodes are up, run 'clusterctl quorum replace' with --force"};
    std::size_t length = std::string::npos;
    char const* const digits = content->data() + sized_version.size();
    if (content->starts_with(sized_version)) std::from_chars(digits, digits + length_digits, length, 16);
    return PairObject{'"' + content->substr(0, version_length) + '"', content->substr(version_length + 1, length)};
}

Result<PairObject> ObjectFiles::write(std::string const& name, std::string const& bytes) {
    if (auto const synced = sync(); !synced) return synced.failure();
    std::string version = fmt::format("{}{:0{}x}", sized_version, bytes.size(), length_digits);
    version += random_hex(version_length - version.size());
    std::string const spare = spare_of(name);
    UniqueFd const file = open(spare, O_WRONLY | O_CREAT);
    struct stat facts = {};
    if (!file || ::fstat(file.get(), &facts) != 0) return failure(spare, "opened");
    std::string content = version + "\n" + bytes;
    content.resize(std::clamp(static_cast<std::size_t>(facts.st_size), content.size(), content.size() + object_limit(name)));
    if (!os::write_all(file.get(), content) || !sync_as_original(file)) return failure(name, "written");
    synced_ = false;
    int const directory = directory_.get();
    if (::renameat2(directory, spare.c_str(), directory, name.c_str(), RENAME_EXCHANGE) != 0) {
        // The object is new, or the filesystem cannot exchange files.
        reserved_ = false;
        if (::renameat(directory, spare.c_str(), directory, name.c_str()) != 0) return failure(name, "replaced");
    }
    if (auto const synced = sync(); !synced) return synced.failure();
    return PairObject{'"' + version + '"', bytes};
}

Result<Done> ObjectFiles::reserve() {
    if (reserved_) return Done{};
    std::error_code error;
    for (std::filesystem::directory_iterator entry(path_, error), end; !error && entry != end; entry.increment(error)) {
        std::string const name = entry->path().filename();
        if (object_limit(name) == 0) continue;
        std::size_t const bytes = std::min(version_length + 1 + object_limit(name), most_reserved_bytes);
        for (std::string const& each : {name, spare_of(name)})
            if (UniqueFd const file = open(each, each == name ? O_WRONLY : O_WRONLY | O_CREAT); !allocate_blocks(file, bytes))
                return failure(each, "given its reserved space");
    }
    reserved_ = !error;
    return Done{};
}

Result<bool> ObjectFiles::is_restored_copy() {
    if (open(restored_marker, O_RDONLY)) return true;
    if (errno != ENOENT) return failure(restored_marker, "opened");
    // A file of version 0.2.0 may have been moved here long ago, and an upgrade must not cost the witness its vote.
    auto const is_copy = [this](char const* name) {
        UniqueFd const file = open(name, O_RDONLY);
        auto const beginning = os::read_up_to(file.get(), sized_version.size());
        return beginning && *beginning == sized_version && creation_after_last_write(file).has_value();
    };
    if (std::ranges::none_of(slot_names, is_copy)) return false;
    if (!open(restored_marker, O_WRONLY | O_CREAT)) return failure(restored_marker, "created");
    synced_ = false;
    if (auto const synced = sync(); !synced) return synced.failure();
    return true;
}

Result<Done> ObjectFiles::accept_copy() {
    for (char const* const name : slot_names)
        if (UniqueFd const file = open(name, O_WRONLY); file && !sync_as_original(file)) return failure(name, "written");
    if (::unlinkat(directory_.get(), restored_marker, 0) != 0 && errno != ENOENT) return failure(restored_marker, "removed");
    synced_ = false;
    return sync();
}

}  // namespace clusterd::witness
