#include "clusterd/features/data/machine/accounts/record_files.hpp"

#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>

namespace clusterd::accounts {
namespace {

using procedures::value_or_stop;

// No <data> has a home of this name, since a home writes % as %25.
constexpr char stored_record_name[] = "%accounts";

std::string keys_text(Keys const& keys, Record const& seen) {
    Record chosen;
    for (Key const& key : keys)
        if (seen.contains(key)) chosen[key] = seen.at(key);
    return record_text(chosen);
}

Keys keys_in(std::string const& text) {
    Keys keys;
    for (auto const& entry : value_or_stop(parse_record(text))) keys.insert(entry.first);
    return keys;
}

// The users of a share may be able to write to the top of its filesystem, so only a folder that root alone can change counts.
UniqueFd private_folder_on(std::string const& mount, bool creates) {
    UniqueFd const top(::open(mount.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    struct stat status{};
    struct stat above{};
    if (!top || ::fstat(top.get(), &status) != 0 || ::fstatat(top.get(), "..", &above, 0) != 0 || status.st_dev == above.st_dev)
        return {};
    if (creates && ::mkdirat(top.get(), "clusterd-data", 0700) == 0) ::fsync(top.get());
    UniqueFd folder(::openat(top.get(), "clusterd-data", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!folder && (errno == EROFS || (errno == ENOENT && !creates))) return {};
    if (!folder || ::fstat(folder.get(), &status) != 0 || status.st_uid != 0 || (status.st_mode & (S_IRWXG | S_IRWXO)) != 0)
        throw procedures::Stop{.message = mount + "/clusterd-data must be a directory that only root can use"};
    return folder;
}

}  // namespace

void AccountsFile::load(Record& record, Memory& memory) try {
    auto const stored = procedures::unpack<procedures::StoredAccounts>(value_or_stop(os::read_file(path_, 8 * longest_record)));
    Memory loaded{.selections = stored.selections,
                  .seen = value_or_stop(parse_record(stored.seen)),
                  .standing = keys_in(stored.standing),
                  .agreed = keys_in(stored.agreed),
                  .own = keys_in(stored.own)};
    if (stored.format != 1 || stored.written.size() != 3 || stored.backed_up.size() != 3) return;
    std::ranges::copy(stored.written, loaded.stamps.written.begin());
    std::ranges::copy(stored.backed_up, loaded.stamps.backed_up.begin());
    record = value_or_stop(parse_record(stored.record));
    memory = std::move(loaded);
} catch (procedures::Stop const&) {
    text_.clear();
}

void AccountsFile::store(Record const& record, Memory const& memory) {
    Stamps const& stamps = memory.stamps;
    std::string text =
        procedures::pack(procedures::StoredAccounts{.record = record_text(record),
                                                    .seen = record_text(memory.seen),
                                                    .standing = keys_text(memory.standing, memory.seen),
                                                    .agreed = keys_text(memory.agreed, memory.seen),
                                                    .own = keys_text(memory.own, memory.seen),
                                                    .selections = memory.selections,
                                                    .written = {stamps.written.begin(), stamps.written.end()},
                                                    .backed_up = {stamps.backed_up.begin(), stamps.backed_up.end()}});
    if (text == text_) return;
    value_or_stop(os::replace_file(path_, text));
    text_ = std::move(text);
}

Record record_on(std::string const& mount) {
    UniqueFd const folder = private_folder_on(mount, false);
    UniqueFd const file(folder ? ::openat(folder.get(), stored_record_name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1);
    struct stat status{};
    if (!file || ::fstat(file.get(), &status) != 0 || status.st_uid != 0 || !S_ISREG(status.st_mode)) return {};
    auto const text = os::read_up_to(file.get(), longest_record + 1);
    auto record = text ? parse_record(*text) : text.failure();
    if (!record) throw procedures::Stop{.message = mount + "/clusterd-data/" + stored_record_name + ": " + record.error()};
    return std::move(*record);
}

void store_record_on(std::string const& mount, Record const& record) {
    if (UniqueFd const folder = private_folder_on(mount, true))
        value_or_stop(os::replace_file_in(folder.get(), mount + "/clusterd-data", stored_record_name, record_text(record)));
}

}  // namespace clusterd::accounts
