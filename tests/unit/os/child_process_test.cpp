#include "clusterd/platform/os/child_process.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "tests/unit/os/support.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fcntl.h>
#include <poll.h>
#include <thread>

namespace clusterd::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

constexpr Duration generous_timeout = 60s;

struct TestPipe {
    TestPipe() {
        int ends[2];
        if (::pipe2(ends, O_CLOEXEC) != 0) throw std::runtime_error("cannot create a pipe");
        reader.reset(ends[0]);
        writer.reset(ends[1]);
    }

    // Returns whether all processes that inherited the write end have exited.
    bool other_writers_exit() {
        writer.reset();
        pollfd closed{reader.get(), POLLIN, 0};
        return ::poll(&closed, 1, static_cast<int>(to_ms(generous_timeout))) == 1 && (closed.revents & POLLHUP) != 0;
    }

    UniqueFd reader;
    UniqueFd writer;
};

// The parameter is the parent-death signal, which selects between posix_spawn and fork.
class ChildProcesses : public testing::TestWithParam<int> {
protected:
    static os::ChildOptions command(std::vector<std::string> argv) {
        return {.argv = std::move(argv), .parent_death_signal = GetParam()};
    }
    static os::ChildOptions script(std::string const& text) { return command({"sh", "-c", text}); }
    static os::RunResult run(os::ChildOptions const& child, os::RunOptions const& options = {generous_timeout}) {
        auto result = os::run_child(child, options);
        if (!result) throw std::runtime_error(result.error());
        return *result;
    }
};

INSTANTIATE_TEST_SUITE_P(SpawnAndFork, ChildProcesses, testing::Values(0, SIGTERM));

TEST_P(ChildProcesses, ArgumentsAreNotInterpreted) {
    EXPECT_EQ(run(command({"echo", "$HOME; '*'"})).output, "$HOME; '*'\n");
}

TEST_P(ChildProcesses, TheExitCodeAndTheSignalAreReported) {
    EXPECT_TRUE(run(script("exit 0")).success());
    EXPECT_EQ(run(script("exit 7")).status.code, 7);
    os::ExitStatus const killed = run(script("kill -TERM $$")).status;
    EXPECT_EQ(killed.code, -1);
    EXPECT_EQ(killed.signal, SIGTERM);
}

TEST_P(ChildProcesses, AMissingProgramIsAnError) {
    EXPECT_EQ(os::ChildProcess::start(command({"/nonexistent/program"})).error(), "No such file or directory");
    EXPECT_FALSE(os::ChildProcess::start(command({})));
}

TEST_P(ChildProcesses, TheEnvironmentIsReplacedOrExtended) {
    os::ChildOptions child = command({"env"});
    child.environment = {"ONLY=this"};
    EXPECT_EQ(run(child).output, "ONLY=this\n");
    child.environment = os::environment_with({"PATH=/replaced"});
    std::string const output = "\n" + run(child).output;
    EXPECT_THAT(output, HasSubstr("\nPATH=/replaced\n"));
    EXPECT_EQ(output.find("\nPATH="), output.rfind("\nPATH="));
}

TEST_P(ChildProcesses, DescriptorsCanSwapNumbers) {
    auto const first = os::memory_file("first", "1");
    auto const second = os::memory_file("second", "2");
    auto const path = [](auto const& file) { return "/proc/self/fd/" + std::to_string(file->get()); };
    os::ChildOptions child = command({"cat", path(first), path(second)});
    child.descriptors = {{first->get(), second->get()}, {second->get(), first->get()}};
    EXPECT_EQ(run(child).output, "21");
}

TEST_P(ChildProcesses, UnlistedDescriptorsAreClosed) {
    UniqueFd const below(::open("/dev/null", O_RDONLY));
    UniqueFd const above(::fcntl(below.get(), F_DUPFD, 200));
    os::ChildOptions child = command({"readlink", "/proc/self/fd/100", "/proc/self/fd/" + std::to_string(below.get()),
                                      "/proc/self/fd/" + std::to_string(above.get())});
    child.descriptors[100] = os::null_device;
    EXPECT_EQ(run(child).output, "/dev/null\n");
}

TEST_P(ChildProcesses, BlockedSignalsAreInheritedOnlyOnRequest) {
    std::thread([] {
        sigset_t blocked;
        sigemptyset(&blocked);
        sigaddset(&blocked, SIGHUP);
        pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
        os::ChildOptions child = command({"grep", "SigBlk", "/proc/self/status"});
        EXPECT_THAT(run(child).output, testing::EndsWith("00000000\n"));
        child.inherit_signals = true;
        EXPECT_THAT(run(child).output, testing::EndsWith("00000001\n"));
    }).join();
}

TEST_P(ChildProcesses, InputAndErrorOutputGoWhereTheyAreDirected) {
    os::ChildOptions const child = script("cat; echo error >&2");
    EXPECT_EQ(run(child, {.timeout = generous_timeout, .input = "input "}).output, "input error\n");
    EXPECT_EQ(run(child, {.timeout = generous_timeout, .errors = os::ErrorOutput::discarded}).output, "");
    os::RunResult const separate = run(child, {.timeout = generous_timeout, .input = "input", .errors = os::ErrorOutput::separate});
    EXPECT_EQ(separate.output, "input");
    EXPECT_EQ(separate.errors, "error\n");
}

TEST_P(ChildProcesses, ExcessOutputIsDroppedOrEndsTheProgram) {
    os::RunResult const dropped = run(script("head -c 3000000 /dev/zero"), {.timeout = generous_timeout, .max_output = 10});
    EXPECT_TRUE(dropped.success());
    EXPECT_EQ(dropped.output.size(), 10U);
    os::RunResult const killed =
        run(command({"yes"}), {.timeout = generous_timeout, .max_output = 4, .kill_on_excess_output = true});
    EXPECT_EQ(killed.end, os::RunEnd::excess_output);
    EXPECT_EQ(killed.output, "y\ny\n");
}

TEST_P(ChildProcesses, EndlessOutputDoesNotDefeatTheTimeout) {
    os::RunResult const result = run(command({"yes"}), {.timeout = 50ms});
    EXPECT_EQ(result.end, os::RunEnd::timed_out);
    EXPECT_EQ(result.status.signal, SIGKILL);
}

TEST_P(ChildProcesses, ALeftoverProcessNeitherDelaysTheResultNorSurvives) {
    TestPipe pipe;
    os::ChildOptions child = script("sleep 600 & echo done");
    child.own_process_group = true;
    child.descriptors[3] = pipe.writer.get();
    os::RunResult const result = run(child, {.timeout = generous_timeout, .kill_leftovers = true});
    EXPECT_TRUE(result.success());
    EXPECT_EQ(result.output, "done\n");
    EXPECT_TRUE(pipe.other_writers_exit());
}

TEST_P(ChildProcesses, TheDestructorKillsAndReaps) {
    pid_t pid = 0;
    {
        auto const child = os::ChildProcess::start(command({"sleep", "600"}));
        ASSERT_TRUE(child) << child.error();
        pid = child->pid();
        EXPECT_FALSE(child->wait_for(1ms));
    }
    EXPECT_EQ(::kill(pid, 0), -1);
}

TEST(ChildProcess, TheParentDeathSignalArrivesWhenTheStartingThreadExits) {
    os::ChildProcess child;
    std::thread([&child] {
        child = std::move(*os::ChildProcess::start({.argv = {"sleep", "600"}, .parent_death_signal = SIGTERM}));
    }).join();
    ASSERT_TRUE(child.wait_for(generous_timeout));
    EXPECT_EQ(child.reap().signal, SIGTERM);
    EXPECT_FALSE(child);
}

}  // namespace
}  // namespace clusterd::test
