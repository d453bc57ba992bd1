// Which commands run without the system bus.
#include "resources/common/login_sessions.hpp"

#include <gtest/gtest.h>
#include <unistd.h>
#include <filesystem>
#include <fstream>

namespace clusterd {

TEST(LoginSessions, AScriptIsSearchedWhereverTheCommandNamesIt) {
    std::string const path = testing::TempDir() + "login-sessions-" + std::to_string(getpid());
    std::ofstream(path) << "#!/bin/sh\nsu app -c server\n";
    for (std::string const& command : {path, "/bin/sh " + path, "nice sh -c '" + path + "; true'"})
        EXPECT_TRUE(command_opens_sessions(command)) << command;
    std::ofstream(path) << "a configuration that mentions su\n";
    EXPECT_FALSE(command_opens_sessions("/bin/cat " + path));
    std::filesystem::remove(path);
}

}  // namespace clusterd
