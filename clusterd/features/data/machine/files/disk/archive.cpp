#include "clusterd/features/data/machine/files/disk/archive.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/machine/files/model/pem.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <memory>

namespace clusterd::files {
namespace {

constexpr std::uint64_t room_for_decisions = 32U << 20U;

// Returns only the hash and the size.
Entry read_and_hash(int fd, std::string const& shown, std::function<void(std::string_view)> const& take = {}) {
    crypto_generichash_state state;
    crypto_generichash_init(&state, nullptr, 0, sizeof(Hash));
    constexpr std::size_t piece = 256U << 10U;
    auto const buffer = std::make_unique_for_overwrite<char[]>(piece);
    Entry result;
    while (ssize_t const count = ::pread(fd, buffer.get(), piece, static_cast<off_t>(result.size))) {
        if (count < 0) fail_to("read", shown);
        std::string_view const bytes(buffer.get(), static_cast<std::size_t>(count));
        result.size += bytes.size();
        check_size(1, result.size);
        crypto_generichash_update(&state, reinterpret_cast<unsigned char const*>(bytes.data()), bytes.size());
        if (take) take(bytes);
    }
    crypto_generichash_final(&state, result.content.data(), result.content.size());
    return result;
}

}  // namespace

std::string archive_path(std::string const& state_directory, std::string const& set_path) {
    return fmt::format("{}/files/{:.100}-{:.16}", state_directory, name_of(set_path), hex_text(hash_of(set_path)));
}

Archive::Archive(std::string path, Disk& disk) : path_(std::move(path)), disk_(disk) {
    for (std::string const& folder : {parent_of(path_), path_}) {
        if (::mkdir(folder.c_str(), 0700) == 0)
            disk_.sync(open_in(AT_FDCWD, folder + "/..", O_RDONLY).get(), folder);
        else if (errno != EEXIST)
            fail_to("create", folder);
    }
    directory_ = open_in(AT_FDCWD, path_, O_RDONLY | O_DIRECTORY);
    if (!directory_ || ::flock(directory_.get(), LOCK_EX) != 0) fail_to("open", path_);
    for (std::string const& name : names_in_directory(directory_.get(), path_)) {
        Hash content{};
        if (name.starts_with("new-"))
            disk_.remove(directory_.get(), name, path_);
        else if (sodium_hex2bin(content.data(), content.size(), name.data(), name.size(), nullptr, nullptr, nullptr) == 0)
            durable_.insert(content);
    }
}

Ledger Archive::load() const {
    if (::faccessat(directory_.get(), "ledger", F_OK, 0) != 0 && errno == ENOENT) return {};
    auto const bytes = os::read_file(path_ + "/ledger", largest_packed);
    if (!bytes) throw Failure(bytes.error());
    std::string_view body = *bytes;
    std::string_view const checksum = pop_line(body);
    if (checksum != hex_text(hash_of(body)))
        throw Failure(fmt::format("{0}/ledger is damaged; move {0} away to begin a new history", path_));
    return unpacked<Ledger>(body);
}

void Archive::make_contents_durable() {
    if (added_.size() < files_in_a_batch || !disk_.sync_filesystem(directory_.get(), path_))
        for (Hash const& content : added_) disk_.sync(open(file_name(content), O_RDONLY).get(), path_);
    while (!added_.empty()) {
        disk_.rename(directory_.get(), file_name(*added_.begin()), hex_text(*added_.begin()), path_);
        durable_.insert(added_.extract(added_.begin()));
    }
    disk_.sync(directory_.get(), path_);
}

void Archive::save(Ledger const& ledger) {
    make_contents_durable();
    std::string const body = packed(ledger);
    UniqueFd const file = open("new-ledger", O_WRONLY | O_CREAT | O_TRUNC);
    disk_.write(file.get(), hex_text(hash_of(body)) + "\n" + body, path_);
    disk_.sync(file.get(), path_);
    disk_.rename(directory_.get(), "new-ledger", "ledger", path_);
    disk_.sync(directory_.get(), path_);
}

void Archive::keep_only(std::set<Hash> const& needed) {
    std::erase_if(durable_, [&](Hash const& content) {
        return !needed.contains(content) && disk_.remove(directory_.get(), hex_text(content), path_);
    });
}

void Archive::remove_private_keys() {
    std::set<Hash> others = durable_;
    std::erase_if(others, [this](Hash const& content) { return read(content, 0, largest_pem).contains(" PRIVATE KEY-----"); });
    keep_only(others);
}

void Archive::add(int fd, Entry& entry, std::string const& shown) {
    Entry found = read_and_hash(fd, shown);
    if (!has(found.content)) {
        UniqueFd const copy = open("new-local", O_WRONLY | O_CREAT | O_TRUNC);
        found = read_and_hash(fd, shown, [&](std::string_view bytes) { write_content(copy.get(), bytes); });
        name_content("new-local", found.content);
    }
    entry.content = found.content;
    entry.size = found.size;
}

void Archive::receive(Hash const& content, std::uint64_t offset, std::string_view bytes, bool last) {
    check_size(added_.size() / 4, offset);
    UniqueFd const file = open("new-remote", O_RDWR | O_CREAT | (offset == 0 ? O_TRUNC : 0));
    if (::lseek(file.get(), 0, SEEK_END) != static_cast<off_t>(offset)) throw Interrupted("a transfer was interrupted");
    write_content(file.get(), bytes);
    if (!last) return;
    if (read_and_hash(file.get(), path_).content != content) throw Failure("a received file does not match its hash");
    name_content("new-remote", content);
}

std::string Archive::read(Hash const& content, std::uint64_t offset, std::size_t most) const {
    UniqueFd const file = open(file_name(content), O_RDONLY);
    if (::lseek(file.get(), static_cast<off_t>(offset), SEEK_SET) < 0) fail_to("read", path_);
    auto bytes = os::read_up_to(file.get(), most);
    if (!bytes) fail_to("read", path_);
    return std::move(*bytes);
}

bool Archive::verify(Hash const& content, std::function<void(std::string_view)> const& take) {
    UniqueFd const file = open_in(directory_.get(), file_name(content), O_RDONLY);
    if (!file && errno != ENOENT) fail_to("read", path_);
    if (file && read_and_hash(file.get(), path_, take).content == content) return true;
    disk_.remove(directory_.get(), file_name(content), path_);
    durable_.erase(content);
    added_.erase(content);
    return false;
}

std::string Archive::file_name(Hash const& content) const {
    return (added_.contains(content) ? "new-" : "") + hex_text(content);
}

UniqueFd Archive::open(std::string const& name, int flags) const {
    UniqueFd file = open_in(directory_.get(), name, flags);
    if (!file) fail_to("open a file in", path_);
    return file;
}

void Archive::write_content(int fd, std::string_view bytes) {
    struct statvfs space{};
    if (::fstatvfs(fd, &space) == 0 && space.f_blocks != 0 && space.f_bavail * space.f_frsize < room_for_decisions)
        throw Failure(
            fmt::format("less than {} MiB would remain free in {}; make room there", room_for_decisions >> 20U, parent_of(path_)));
    disk_.write(fd, bytes, path_);
}

void Archive::name_content(std::string const& temporary, Hash const& content) {
    if (has(content)) return;
    disk_.rename(directory_.get(), temporary, "new-" + hex_text(content), path_);
    added_.insert(content);
}

}  // namespace clusterd::files
