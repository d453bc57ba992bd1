// What an alert's command and webhook are given, and what is said of one that doesn't take it.
#include "clusterd/programs/agent/alert.hpp"
#include "tests/unit/agents/servers.hpp"

#include <gtest/gtest.h>

#include <sys/stat.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace clusterd {
namespace {

class AlertSending : public testing::Test {
protected:
    AlertSending() {
        std::string pattern = testing::TempDir() + "alert.XXXXXX";
        directory_ = mkdtemp(pattern.data());
        alert_.ticket = 1;
        alert_.timeout = std::chrono::seconds(20);
        alert_.fields = {{"id", "alpha-7"}, {"severity", "error"}, {"message", "it said \"no\"\nand left"}, {"group", ""}};
    }
    ~AlertSending() override { std::filesystem::remove_all(directory_); }

    std::string command(std::string const& line, std::chrono::milliseconds timeout = std::chrono::seconds(20)) {
        alert_.command = line;
        alert_.timeout = timeout;
        return send_alert(alert_);
    }
    std::string file(std::string const& name, std::string const& text, mode_t mode = 0600) {
        std::string const path = directory_ + "/" + name;
        std::ofstream(path) << text;
        chmod(path.c_str(), mode);
        return path;
    }
    std::string read(std::string const& name) {
        std::ifstream in(directory_ + "/" + name);
        std::ostringstream text;
        text << in.rdbuf();
        return text.str();
    }

    std::string directory_;
    host::Alert alert_;
};

TEST_F(AlertSending, ACommandFindsTheEventInItsEnvironmentAndNoMarkOfAResource) {
    EXPECT_EQ(command("/bin/sh -c 'env >" + directory_ + "/env; exit 0'"), "");
    std::string const env = read("env");
    EXPECT_NE(env.find("CLUSTERD_EVENT_ID=alpha-7\n"), std::string::npos) << env;
    EXPECT_NE(env.find("CLUSTERD_EVENT_MESSAGE=it said \"no\"\nand left\n"), std::string::npos) << env;
    EXPECT_EQ(env.find("CLUSTERD_RESOURCE="), std::string::npos) << "the guard would take it for a resource's process";
}

TEST_F(AlertSending, ACommandThatFailsIsToldWithWhatItSaid) {
    EXPECT_EQ(command("/bin/sh -c 'echo no route to pager >&2; exit 3'"), "/bin/sh exited with status 3: no route to pager");
    EXPECT_EQ(command("/bin/sh -c 'kill -9 $$'"), "/bin/sh was killed by signal 9");
    EXPECT_EQ(command("/no/such/program"), "/no/such/program can't be run: No such file or directory");
    EXPECT_EQ(command("/bin/sh -c 'yes | head -c 1000000'"), "");  // more than a pipe holds
    EXPECT_EQ(command("/bin/sh -c 'exec >&- 2>&-; sleep 0.1'"), "");
}

TEST_F(AlertSending, ACommandThatHangsIsKilledWithWhatItStarted) {
    Instant const begun = boot_now();
    EXPECT_EQ(command("/bin/sh -c 'sleep 1000 & echo $! >" + directory_ + "/child; wait'", std::chrono::milliseconds(500)), "/bin/sh did not finish within 500ms and was killed");
    EXPECT_LT(boot_now() - begun, std::chrono::seconds(60));
    int const child = std::atoi(read("child").c_str());
    ASSERT_GT(child, 0);
    for (int i = 0; i < 3000 && kill(child, 0) == 0; ++i) usleep(10'000);  // whoever inherits it may take its time to bury it
    std::ifstream stat("/proc/" + std::to_string(child) + "/stat");
    std::string line;
    std::getline(stat, line);
    EXPECT_TRUE(line.empty() || line.find(") Z ") != std::string::npos) << line;
}

TEST_F(AlertSending, AWebhookGetsJsonAndTheHeadersOfTheFile) {
    std::string request;
    Server server([&](int fd) {
        request = hear(fd, "}");
        say(fd, "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n");
    });
    alert_.webhook = server.url("/hook");
    alert_.header_file = file("headers", "Authorization: Bearer s3cret\n");
    EXPECT_EQ(send_alert(alert_), "");
    EXPECT_TRUE(request.starts_with("POST /hook HTTP/1.1\r\n")) << request;
    EXPECT_NE(request.find("Authorization: Bearer s3cret\r\n"), std::string::npos) << request;
    EXPECT_NE(request.find("Content-Type: application/json\r\n"), std::string::npos) << request;
    EXPECT_TRUE(request.ends_with(R"({"id":"alpha-7","severity":"error","message":"it said \"no\"\nand left","group":""})")) << request;
}

TEST_F(AlertSending, AWebhookOfAFileIsNeverNamed) {
    Server server([&](int fd) {
        hear(fd, "}");
        say(fd, "HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\nno such token\n");
    });
    alert_.webhook_file = file("url", server.url("/services/s3cret") + "\n");
    EXPECT_EQ(send_alert(alert_), "the server responded with HTTP status 403: no such token");
    alert_.webhook_file = file("open", "http://127.0.0.1/", 0644);
    EXPECT_NE(send_alert(alert_).find("chmod 600"), std::string::npos);
    alert_.webhook_file = file("none", "# nothing\n");
    EXPECT_NE(send_alert(alert_).find("the file's first line must be the webhook's URL"), std::string::npos);
}

TEST_F(AlertSending, AWebhookThatDoesntAnswerIsGivenUpInTime) {
    RefusingPort const nobody;
    alert_.webhook = "http://127.0.0.1:" + std::to_string(nobody.port()) + "/";
    EXPECT_NE(send_alert(alert_).find("127.0.0.1"), std::string::npos);
    Server silent([&](int fd) { silent.hold(fd); });
    alert_.webhook = silent.url();
    alert_.timeout = std::chrono::milliseconds(300);
    EXPECT_NE(send_alert(alert_).find("timed out"), std::string::npos);
}

}  // namespace
}  // namespace clusterd
