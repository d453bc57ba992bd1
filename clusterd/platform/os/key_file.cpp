#include "clusterd/platform/os/key_file.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cstdlib>
#include <memory>

namespace clusterd {
namespace {

constexpr std::size_t longest_key_file = 256;  // This includes trailing white space.

Error key_file_error(char const* action, std::string const& path, std::string const& cause) {
    return Error{fmt::format("cannot {} the key file {}: {}", action, path, cause)};
}

Result<Done> check_key_file_access(int fd, std::string const& path) {
    struct stat status{};
    if (::fstat(fd, &status) != 0) return key_file_error("examine", path, errno_text());
    if (!S_ISREG(status.st_mode)) return Error{fmt::format("the key file {} is not a regular file", path)};
    if ((status.st_mode & 077) != 0)
        return Error{fmt::format("the key file {0} has mode {1:04o}, so other users can access the key. Run: chmod 0600 {0}", path,
                                 status.st_mode & 07777)};
    if (status.st_uid != 0 && status.st_uid != ::geteuid())
        return Error{fmt::format(
            "the key file {0} belongs to user {1}, who could change the key. The file must belong to root or to the user "
            "that runs clusterd. Run: chown root {0}",
            path, status.st_uid)};
    return Done{};
}

}  // namespace

Result<KeyRing> load_keys(std::string const& path) {
    // Without O_NONBLOCK, opening a FIFO would wait for a writer.
    UniqueFd const file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file && errno == ENOENT)
        return Error{
            fmt::format("the key file {0} is missing. Copy the file from the other node. For a new cluster, create the file with "
                        "'clusterctl key new {0}' and copy the file to the same path on the other node",
                        path)};
    if (!file) return key_file_error("open", path, errno_text());
    if (auto const allowed = check_key_file_access(file.get(), path); !allowed) return allowed.failure();
    auto text = os::read_up_to(file.get(), longest_key_file + 1);
    if (!text) return key_file_error("read", path, text.error());
    auto const ring = text->size() > longest_key_file ? std::nullopt : parse_key_file(*text);
    sodium_memzero(text->data(), text->size());
    if (!ring)
        return Error{
            fmt::format("the key file {} does not contain a valid key (64 hexadecimal digits). Copy the file again from the "
                        "other node. Only if neither node has a valid key, rename the file and run: clusterctl key new",
                        path)};
    return *ring;
}

Result<Done> write_key(std::string const& path) {
    UniqueFd const file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!file && errno == EEXIST)
        return Error{
            fmt::format("{} already exists and was not changed. Both nodes need the same key, so copy this file to the "
                        "other node if that node has no key. To replace the cluster's key, run: clusterctl key rotate",
                        path)};
    if (!file) return key_file_error("create", path, errno_text());
    (void)::fchmod(file.get(), 0600);  // The umask may have removed the owner's permissions.
    if (!os::write_all(file.get(), new_key_text()) || ::fsync(file.get()) != 0) {
        Error const error = key_file_error("write", path, errno_text());
        ::unlink(path.c_str());
        return error;
    }
    (void)os::sync_directory_of(path);
    return Done{};
}

Result<Done> replace_keys(std::string const& path, KeyRing const& ring) {
    // If the path is a symbolic link, the link is kept and its target is replaced.
    std::unique_ptr<char, void (*)(void*)> const target(::realpath(path.c_str(), nullptr), std::free);
    if (!target) return key_file_error("replace", path, errno_text());
    std::string text = key_file_text(ring);
    auto const replaced = os::replace_file(target.get(), text, {.mode = 0600, .temporary_suffix = ".new"});
    sodium_memzero(text.data(), text.size());
    if (!replaced) return key_file_error("replace", path, replaced.error());
    return Done{};
}

}  // namespace clusterd
