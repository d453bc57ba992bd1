#include "resources/replication/mariadb/provenance.hpp"

#include "clusterd/platform/os/files.hpp"
#include "resources/replication/copy_stamps.hpp"
#include "resources/replication/mariadb/file_access.hpp"
#include "resources/replication/server_process.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <algorithm>
#include <sstream>

namespace clusterd::mariadb {
namespace {

constexpr char const* seal_file = "ibtmp1";
constexpr std::size_t record_size = 64;
constexpr std::array<std::string_view, 3> origin_words{"own", "foreign", "claimed"};

// A missing file is empty, but any other error is no evidence of anything.
std::istringstream read_record(fs::path const& path) {
    UniqueFd const file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file && errno == ENOENT) return {};
    if (!file) throw_errno(path);
    auto const text = os::read_up_to(file.get(), record_size);
    if (!text) throw_errno(path);
    return std::istringstream(*text);
}

UniqueFd open_record(fs::path const& path) {
    bool const is_new = !fs::exists(path) || fs::file_size(path) != record_size;
    if (is_new) fs::remove(path);
    UniqueFd file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600));
    if (!file) throw_errno(path);
    if (is_new) flush_directory(path.parent_path());
    return file;
}

// A record has a fixed size within one sector, so overwriting it is atomic.
void write_record(UniqueFd const& file, fs::path const& path, std::string text) {
    text.resize(record_size - 1, ' ');
    if (!os::write_all(file.get(), text + '\n') || fdatasync(file.get()) != 0) throw_errno(path);
}

// It is all zeros for a missing file.
struct statx file_facts(fs::path const& path) {
    struct statx facts{};
    if (statx(AT_FDCWD, path.c_str(), 0, STATX_BASIC_STATS | STATX_BTIME, &facts) != 0 && errno != ENOENT) throw_errno(path);
    return facts;
}

// A reboot can change device numbers, and chown changes the ctime, so neither is used.
std::uint64_t birth_of(fs::path const& path) {
    struct statx const facts = file_facts(path);
    return stable_hash(fmt::format("{} {} {}", facts.stx_ino, facts.stx_btime.tv_sec, facts.stx_btime.tv_nsec));
}

std::uint64_t sealed_births(fs::path const& data) {
    return birth_of(data / seal_file) + birth_of(data / "ibdata1");
}

std::uint64_t last_change_of(fs::path const& path) {
    struct statx const facts = file_facts(path);
    return stable_hash(
        fmt::format("{} {} {} {}", path.filename().string(), facts.stx_size, facts.stx_mtime.tv_sec, facts.stx_mtime.tv_nsec));
}

// Packages and log rotation write to the top of the directory. A database's directory has none of the characters ".+#".
std::uint64_t digest_of_files(fs::path const& data) {
    std::uint64_t sum = last_change_of(data / "ibdata1") + last_change_of(data / "ib_logfile0");
    for (fs::directory_entry const& entry : fs::directory_iterator(data)) {
        if (entry.path().filename().string().find_first_of(".+#") != std::string::npos || !entry.is_directory()) continue;
        if (faccessat(AT_FDCWD, entry.path().c_str(), R_OK | X_OK, AT_EACCESS) != 0) continue;
        for (fs::directory_entry const& file : fs::directory_iterator(entry)) sum += last_change_of(file);
    }
    return sum | 1U;
}

struct LastSeal {
    std::uint64_t serial = 0;
    std::uint64_t identity_birth = 0;
};

LastSeal read_last_seal(std::string const& path) {
    auto const text = os::read_file(path, record_size);
    LastSeal last;
    return text && std::istringstream(*text) >> last.serial >> last.identity_birth ? last : LastSeal{};
}

}  // namespace

Provenance::Provenance(fs::path data, std::string user, std::string serial_file)
    : data_(std::move(data)), user_(std::move(user)), serial_file_(std::move(serial_file)) {}

// Version 0.2.0 reads and writes only the first two words.
Result<CopyIdentity> Provenance::identity() const {
    return as_user(user_, [&] {
        if (!fs::is_directory(data_ / "mysql")) return CopyIdentity{};
        CopyId id = 0;
        std::string lifetime;
        std::string origin = "own";
        std::string sealed;
        read_record(data_ / identity_file) >> id >> lifetime >> origin >> sealed;
        auto const* const known = std::find(origin_words.begin(), origin_words.end(), origin);
        if (known == origin_words.end() || (lifetime != "process" && lifetime != "durable"))
            return CopyIdentity{.origin = Origin::foreign};
        return CopyIdentity{id, lifetime == "process", static_cast<Origin>(known - origin_words.begin()), sealed == "sealed"};
    });
}

Result<Done> Provenance::store(CopyIdentity identity) const {
    return as_user(user_, [&] {
        fs::path const path = data_ / identity_file;
        write_record(open_record(path), path,
                     fmt::format("{} {} {} {}", identity.id, identity.ends_with_process ? "process" : "durable",
                                 origin_words.at(static_cast<std::size_t>(identity.origin)), identity.sealed ? "sealed" : ""));
        return Done{};
    });
}

Result<bool> Provenance::seal_is_intact() const {
    LastSeal const last = read_last_seal(serial_file_);
    return as_user(user_, [&] {
        std::uint64_t serial = 0;
        std::uint64_t births = 0;
        std::uint64_t files = 0;
        return read_record(data_ / seal_file) >> serial >> births >> files && serial >= last.serial &&
               births == sealed_births(data_) && (files == 0 || files == digest_of_files(data_));
    });
}

Result<CopyIdentity> Provenance::examine(bool foreign_server_runs) const {
    auto const has_database = as_user(user_, [&] { return fs::is_directory(data_ / "mysql"); });
    auto found = identity();
    if (!found || (has_database && !*has_database)) return found;
    if (found->sealed) {
        auto const intact = seal_is_intact();
        if (!intact) return intact.failure();
        if (*intact) return found;
    } else if (found->origin == Origin::foreign) {
        if (found->id != 0) return found;
    } else if (!foreign_server_runs) {
        // Version 0.2.0 wrote this copy. It is a restored backup if this node has sealed another copy since.
        LastSeal const last = read_last_seal(serial_file_);
        auto const birth = as_user(user_, [&] { return birth_of(data_ / identity_file); });
        if (!birth) return birth.failure();
        if (last.serial == 0 || last.identity_birth == *birth) {
            found->sealed = static_cast<bool>(seal(*found, Moment::in_use));
            return found;
        }
    }
    CopyIdentity const foreign{.id = draw_copy_id(), .origin = Origin::foreign};
    return store(foreign) ? foreign : CopyIdentity{.origin = Origin::foreign};
}

// The seal is written before the records that refer to it, so a power cut between the steps changes no verdict.
Result<Done> Provenance::seal(CopyIdentity identity, Moment moment) const {
    std::uint64_t const serial = read_last_seal(serial_file_).serial + 1;
    auto done = as_user(user_, [&] {
        // On an overlay filesystem, a file is born when it is first opened for writing.
        UniqueFd const tablespace(open((data_ / "ibdata1").c_str(), O_RDWR | O_CLOEXEC | O_NONBLOCK));
        // The server flushes its files' content, but not their modification times.
        if (moment == Moment::stopped) flush_directory(data_, syncfs);
        std::uint64_t const files = moment == Moment::stopped ? digest_of_files(data_) : 0;
        UniqueFd const file = open_record(data_ / seal_file);
        write_record(file, data_ / seal_file, fmt::format("{} {} {}", serial, sealed_births(data_), files));
        return Done{};
    });
    identity.sealed = true;
    if (done) done = store(identity);
    if (!done || moment == Moment::staging || serial_file_.empty()) return done;
    // A full state directory must not keep the database from starting.
    if (auto const birth = as_user(user_, [&] { return birth_of(data_ / identity_file); }))
        (void)os::replace_file(serial_file_, fmt::format("{} {}\n", serial, *birth));
    return done;
}

}  // namespace clusterd::mariadb
