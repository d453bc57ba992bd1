#include "resources/replication/server_silence.hpp"

#include <gtest/gtest.h>

#include <sys/wait.h>
#include <unistd.h>
#include <csignal>

namespace clusterd {
namespace {

TEST(ServerExit, ShowsBeforeAndAfterTheParentHasReapedIt) {
    pid_t const server = fork();
    ASSERT_GE(server, 0);
    if (server == 0) _exit(pause());
    EXPECT_FALSE(server_is_exiting(server));
    kill(server, SIGKILL);
    siginfo_t end{};
    ASSERT_EQ(waitid(P_PID, static_cast<id_t>(server), &end, WEXITED | WNOWAIT), 0);
    EXPECT_TRUE(server_is_exiting(server));
    waitpid(server, nullptr, 0);
    EXPECT_TRUE(server_is_exiting(server));
}

}  // namespace
}  // namespace clusterd
