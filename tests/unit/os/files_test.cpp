#include "clusterd/platform/os/files.hpp"

#include "tests/unit/os/support.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fcntl.h>
#include <sys/stat.h>

namespace clusterd::test {
namespace {

using testing::HasSubstr;

bool is_open_descriptor(int fd) {
    return ::fcntl(fd, F_GETFD) >= 0;
}

TEST(UniqueFd, OnlyTheLastOwnerClosesTheDescriptor) {
    int const fd = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    UniqueFd last;
    {
        UniqueFd first(fd);
        last = std::move(first);
    }
    EXPECT_TRUE(is_open_descriptor(fd));
    errno = EDOM;
    last.reset();
    EXPECT_EQ(errno, EDOM);
    EXPECT_FALSE(last);
    EXPECT_FALSE(is_open_descriptor(fd));
}

TEST(Files, ADescriptorIsReadUpToTheLimit) {
    std::string const content(100'000, 'x');
    auto const file = os::memory_file("test", content);
    ASSERT_TRUE(file) << file.error();
    EXPECT_EQ(os::read_up_to(file->get(), 10)->size(), 10U);
    EXPECT_EQ(*os::read_up_to(file->get(), 1'000'000), content.substr(10));
    EXPECT_FALSE(os::read_up_to(-1, 10));
}

TEST(Files, AFileOverTheLimitIsRefused) {
    ScratchDirectory const directory;
    std::ofstream(directory / "file") << "12345";
    EXPECT_EQ(*os::read_file(directory / "file", 5), "12345");
    EXPECT_THAT(os::read_file(directory / "file", 4).error(), HasSubstr("limit of 4 bytes"));
    EXPECT_THAT(os::read_file(directory / "missing", 4).error(), HasSubstr(directory / "missing"));
}

TEST(Files, AFileInProcIsReadAlthoughItsSizeIsZero) {
    EXPECT_THAT(*os::read_file("/proc/self/status", 1U << 20), HasSubstr("Pid:"));
}

TEST(Files, AFifoIsRefusedWithoutWaitingForAWriter) {
    ScratchDirectory const directory;
    ASSERT_EQ(::mkfifo((directory / "fifo").c_str(), 0600), 0);
    EXPECT_THAT(os::read_file(directory / "fifo", 10).error(), HasSubstr("not a regular file"));
}

TEST(Files, AFailedWriteLeavesErrnoSet) {
    UniqueFd const full(::open("/dev/full", O_WRONLY | O_CLOEXEC));
    EXPECT_FALSE(os::write_all(full.get(), "x"));
    EXPECT_EQ(errno, ENOSPC);
}

TEST(Files, ReplacingSetsTheModeAndDoesNotFollowALeftoverLink) {
    ScratchDirectory const directory;
    std::ofstream(directory / "other") << "untouched";
    std::filesystem::create_symlink(directory / "other", directory / "file.tmp");
    auto const replaced = os::replace_file(directory / "file", "new", {.mode = 0666});
    ASSERT_TRUE(replaced) << replaced.error();
    EXPECT_EQ(content_of(directory / "file"), "new");
    EXPECT_EQ(content_of(directory / "other"), "untouched");
    EXPECT_EQ(std::filesystem::status(directory / "file").permissions(), std::filesystem::perms{0666});
}

TEST(Files, AFailedSyncKeepsTheOldContentAndRemovesTheTemporaryFile) {
    ScratchDirectory const directory;
    std::ofstream(directory / "file") << "old";
    auto const failing_sync = [](int) {
        errno = EIO;
        return -1;
    };
    auto const replaced = os::replace_file(directory / "file", "new", {.sync = failing_sync});
    ASSERT_FALSE(replaced);
    EXPECT_THAT(replaced.error(), HasSubstr("Input/output error"));
    EXPECT_EQ(content_of(directory / "file"), "old");
    EXPECT_FALSE(std::filesystem::exists(directory / "file.tmp"));
}

}  // namespace
}  // namespace clusterd::test
