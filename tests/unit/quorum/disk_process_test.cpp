// The process that makes the quorum disk's system calls: the real program, at a file.
#include "clusterd/adapters/quorum/disk_process.hpp"

#include "clusterd/wire/disk.hpp"
#include "tests/unit/quorum/support.hpp"
#include "tests/paths.hpp"

#include <csignal>
#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <thread>

using namespace clusterd;
using namespace clusterd::test;
using testing::HasSubstr;

namespace {

std::string const program = binary_dir() + "/bin/clusterd-disk";

struct DiskProcess : testing::Test {
    TempDir dir;
    std::string path = dir / "disk";
    DiskHeader header = make_disk(path);
    DiskOpener opener = in_own_process(program, [] { return -1; });
};

pid_t child_of(pid_t parent) {
    for (auto const& entry : std::filesystem::directory_iterator("/proc")) {
        if (std::atoi(entry.path().filename().c_str()) == 0) continue;
        std::ifstream in(entry.path() / "stat");
        std::string text;
        std::getline(in, text);  // An iterator would throw if the process exits meanwhile.
        pid_t its = 0;
        char state = 0;
        auto const end = text.rfind(')');
        if (end != std::string::npos && std::sscanf(text.c_str() + end + 1, " %c %d", &state, &its) == 2 && its == parent && state != 'Z') return std::atoi(entry.path().filename().c_str());
    }
    return 0;
}

bool comes_true(std::function<bool()> const& condition) {
    for (int i = 0; i < 3000 && !condition(); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return condition();
}

}  // namespace

TEST_F(DiskProcess, DoesWhatTheDiskItselfWouldDo) {
    auto const here = open_disk(path, DiskAccess::read_write);
    auto const there = opener(path, DiskAccess::read_write);
    ASSERT_TRUE(here && there) << (there ? "" : there.error());
    EXPECT_EQ((*there)->facts().bytes, (*here)->facts().bytes);
    EXPECT_EQ((*there)->facts().direct, (*here)->facts().direct);
    EXPECT_EQ((*there)->facts().warning, (*here)->facts().warning);
    std::string words(3 * disk_block, 'x');
    words.back() = 'y';
    ASSERT_TRUE((*there)->write(disk_block, BlockBuffer(words)));
    for (auto* disk : {&**here, &**there}) {
        BlockBuffer back(words.size());
        ASSERT_TRUE(disk->read(disk_block, back));
        EXPECT_EQ(back.view(), words);
        auto const beyond = disk->read((*here)->facts().bytes, back);
        ASSERT_FALSE(beyond);
        EXPECT_THAT(beyond.error(), HasSubstr("it has been truncated"));
    }
    auto const missing = opener(dir / "nothing", DiskAccess::read_write);
    ASSERT_FALSE(missing);
    EXPECT_EQ(missing.error(), open_disk(dir / "nothing", DiskAccess::read_write).error());
}

TEST_F(DiskProcess, IsFollowedByAnotherOneWhereItIsKilled) {
    auto disk = opener(path, DiskAccess::read_write);
    ASSERT_TRUE(disk);
    pid_t const first = child_of(getpid());
    ASSERT_GT(first, 0);
    kill(first, SIGKILL);
    BlockBuffer block(disk_block);
    auto const lost = (*disk)->read(0, block);
    ASSERT_FALSE(lost);
    EXPECT_THAT(lost.error(), HasSubstr("has exited. A new process will be started"));
    disk = opener(path, DiskAccess::read_write);
    ASSERT_TRUE(disk) << disk.error();
    EXPECT_TRUE((*disk)->read(0, block));
    EXPECT_NE(child_of(getpid()), first);
}

TEST_F(DiskProcess, ThatCannotBeStartedIsAnError) {
    auto const disk = in_own_process(dir / "no-program", [] { return -1; })(path, DiskAccess::read);
    ASSERT_FALSE(disk);
    EXPECT_THAT(disk.error(), HasSubstr("No such file"));
}

// The next worker must not write before what this one has asked for is over.
TEST_F(DiskProcess, HoldsTheWorkersLockUntilItIsDone) {
    std::string const lock = dir / "lock";
    int said[2];
    ASSERT_EQ(pipe(said), 0);
    pid_t const worker = fork();
    if (worker == 0) {  // dies with its descriptors, as one that is killed
        int const held = ::open(lock.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
        bool const locked = flock(held, LOCK_EX | LOCK_NB) == 0;
        auto const disk = in_own_process(program, [held] { return held; })(path, DiskAccess::read_write);
        pid_t const its = locked && disk ? child_of(getpid()) : 0;
        if (its > 0) kill(its, SIGSTOP);  // as one whose device doesn't answer
        (void)!write(said[1], &its, sizeof its);
        _exit(0);
    }
    pid_t waits = 0;
    ASSERT_EQ(read(said[0], &waits, sizeof waits), static_cast<ssize_t>(sizeof waits));
    ASSERT_GT(waits, 0);
    ASSERT_EQ(waitpid(worker, nullptr, 0), worker);
    int const next = ::open(lock.c_str(), O_RDWR | O_CLOEXEC);
    EXPECT_NE(flock(next, LOCK_EX | LOCK_NB), 0);
    kill(waits, SIGCONT);
    EXPECT_TRUE(comes_true([next] { return flock(next, LOCK_EX | LOCK_NB) == 0; }));
    for (int const fd : {next, said[0], said[1]}) close(fd);
}
