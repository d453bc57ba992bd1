// See disk.hpp.
#include "agents/disk.hpp"

#include "clusterd/platform/os/unique_fd.hpp"
#include "config/attributes.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <cstring>

namespace clusterd {
namespace {

constexpr std::size_t size = 4096;  // of one block: what O_DIRECT asks for everywhere
struct alignas(size) Block {
    std::array<unsigned char, size> bytes{};
};

// What this process wrote now, and nobody before: an old block read back is noticed.
void fill(Block& block) {
    std::uint64_t x = static_cast<std::uint64_t>(boot_now().ns) * 2 + static_cast<std::uint64_t>(getpid()) * 0x9e3779b97f4a7c15u + 1;
    for (unsigned char& b : block.bytes) {
        x = x * 6364136223846793005u + 1442695040888963407u;
        b = static_cast<unsigned char>(x >> 56);
    }
}

// This node or its rights are at fault, not the filesystem.
bool not_run(int error) {
    return error == EMFILE || error == ENFILE || error == ENOMEM || error == EACCES || error == EPERM;
}

class Disk final : public Agent {
public:
    explicit Disk(HealthSpec const& health) {
        Attributes const attributes(health.attributes);
        path_ = attributes.text("path");
        on_group_storage_ = attributes.yes("group-storage", false);
        min_free_ = attributes.number("min-free", 0);
    }

    CheckOutcome check(Instant deadline) override {
        Instant const begun = boot_now();
        UniqueFd const file = temporary_file(path_);
        if (!file) return error(errno, "cannot create a test file");
        Block written, read;
        fill(written);
        if (ssize_t const n = pwrite(file.get(), written.bytes.data(), size, 0); n != static_cast<ssize_t>(size))
            return error(n < 0 ? errno : ENOSPC, "cannot write the test file");
        if (fdatasync(file.get()) != 0) return error(errno, "cannot write the test file");
        if (!past_the_cache(file.get())) posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
        ssize_t n = pread(file.get(), read.bytes.data(), size, 0);
        if (n < 0 && errno == EINVAL) {  // takes the flag, but not the read
            fcntl(file.get(), F_SETFL, 0);
            n = pread(file.get(), read.bytes.data(), size, 0);
        }
        if (n < 0) return error(errno, "cannot read the test file");
        if (n != static_cast<ssize_t>(size) || read.bytes != written.bytes)
            return {Health::failed, path_ + ": the data read back differs from the data written"};
        if (boot_now() > deadline) return {Health::failed, fmt::format("{}: writing and reading 4 KiB took {} ms, which exceeds the check's timeout", path_, ms_since(begun))};
        return judge_space(begun);
    }

private:
    // Without a name where the filesystem can do that, else removed at once: nothing is left, whatever happens.
    static UniqueFd temporary_file(std::string const& folder) {
        UniqueFd file(open(folder.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
        if (file || (errno != EOPNOTSUPP && errno != EISDIR)) return file;
        std::string name = folder + "/.clusterd-check-XXXXXX";
        file.reset(mkostemp(name.data(), O_CLOEXEC));
        if (file) unlink(name.c_str());
        return file;
    }

    static bool past_the_cache(int fd) { return fcntl(fd, F_SETFL, O_DIRECT) == 0; }
    static long ms_since(Instant begun) { return static_cast<long>((boot_now() - begun).count() / 1'000'000); }

    CheckOutcome error(int e, std::string const& what) const {
        bool const is_shared = on_group_storage_ && (e == ENOSPC || e == EDQUOT || e == ENOENT || e == ENOTDIR);  // A move would not help.
        return {not_run(e) ? Health::unknown : is_shared ? Health::degraded : Health::failed, fmt::format("{}: {}: {}", path_, what, std::strerror(e))};
    }

    CheckOutcome judge_space(Instant begun) const {
        struct statvfs st {};
        if (statvfs(path_.c_str(), &st) != 0) return error(errno, "cannot determine the free space");
        if (st.f_blocks == 0) return {Health::ok, fmt::format("{}: written and read in {} ms", path_, ms_since(begun))};
        double const free = 100.0 * static_cast<double>(st.f_bavail) / static_cast<double>(st.f_blocks);
        if (free < min_free_) return {Health::degraded, fmt::format("{}: only {:.1f} % of the space is free; the attribute 'min-free' requires {} %", path_, free, min_free_)};
        return {Health::ok, fmt::format("{}: written and read in {} ms, {:.0f} % free", path_, ms_since(begun), free)};
    }

    std::string path_;
    int min_free_;
    bool on_group_storage_;
};

}  // namespace

AgentPtr make_disk_agent(HealthSpec const& health, ResourceSpec const&, GuardClient&, GuardEvents&) {
    return std::make_unique<Disk>(health);
}

}  // namespace clusterd
