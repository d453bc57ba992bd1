// A real-time loop under the kernel's own limit: a burst of work survives it, an endless one doesn't.
#include "clusterd/platform/loop/breather.hpp"
#include "clusterd/platform/loop/loop_asio.hpp"

#include <gtest/gtest.h>

#include <sched.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

namespace clusterd {
namespace {

constexpr int not_granted = 77;

bool has_work() { return std::clock() < CLOCKS_PER_SEC * 6 / 10; }

// The wait status of a process that does this under the worker's limit.
int in_real_time(void (*work)()) {
    pid_t const child = fork();
    if (child == 0) {
        rlimit const limit{200'000, 200'000};
        sched_param const priority{.sched_priority = 1};
        if (setrlimit(RLIMIT_RTTIME, &limit) != 0 || sched_setscheduler(0, SCHED_RR, &priority) != 0) _exit(not_granted);
        work();
        _exit(0);
    }
    int status = -1;
    waitpid(child, &status, 0);
    return status;
}

TEST(Breather, ALoopSurvivesABurstButNotOneWithoutAnEnd) {
    int const burst = in_real_time([] {
        auto const loop = make_loop();
        std::function<void()> piece = [&] { has_work() ? loop->post(piece) : loop->stop(); };
        loop->post(piece);
        loop->run();
    });
    if (WIFEXITED(burst) && WEXITSTATUS(burst) == not_granted) GTEST_SKIP() << "SCHED_RR is not granted";
    EXPECT_EQ(burst, 0);
    int const endless = in_real_time([] {
        for (Breather breather(std::chrono::milliseconds(50)); std::clock() < 20 * CLOCKS_PER_SEC;) breather.between_work();
    });
    EXPECT_TRUE(WIFSIGNALED(endless));
}

}  // namespace
}  // namespace clusterd
