// Who may do what, as the kernel tells it: requests and clusterctl of real users with real groups, over a socket with its real permissions.
#include "fake_daemon.hpp"

#include "clusterd/adapters/api/access.hpp"
#include "tests/paths.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fcntl.h>
#include <grp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cstring>
#include <fstream>

namespace clusterd {
namespace {

using namespace std::chrono_literals;
using api::Access;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::FakeDaemon;

constexpr uid_t someone = 64123;
constexpr gid_t own_group = 64123, look = 64124, operate = 64125;
constexpr char command[] = R"({"verb":"move","target":"web","user":"root"})";

std::string post(std::string const& path, std::string const& body, std::string const& header = "") {
    return "POST " + path + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n" + header + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}
std::string get(std::string const& path) { return "GET " + path + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"; }

// What a process of that user is answered; or the error with which it can't connect.
std::string ask_as(gid_t primary, std::vector<gid_t> const& groups, std::string const& path, std::string const& request) {
    int out[2];
    if (pipe2(out, O_CLOEXEC) != 0) return "pipe2";
    pid_t const child = fork();
    if (child == 0) {
        auto const say = [&](char const* text, std::size_t size) { return write(out[1], text, size) == static_cast<ssize_t>(size); };
        if (setgroups(groups.size(), groups.data()) != 0 || setgid(primary) != 0 || setuid(someone) != 0) _exit(1);
        int const fd = socket(AF_UNIX, SOCK_STREAM, 0);
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        path.copy(address.sun_path, sizeof address.sun_path - 1);
        if (connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
            char const* const why = std::strerror(errno);
            _exit(say(why, std::strlen(why)) ? 0 : 2);
        }
        if (send(fd, request.data(), request.size(), MSG_NOSIGNAL) < 0) _exit(3);
        char buffer[4096];
        for (ssize_t n = 0; (n = recv(fd, buffer, sizeof buffer, 0)) > 0;)
            if (!say(buffer, static_cast<std::size_t>(n))) _exit(4);
        _exit(0);
    }
    close(out[1]);
    std::string answer;
    char buffer[4096];
    for (ssize_t n = 0; (n = read(out[0], buffer, sizeof buffer)) > 0;) answer.append(buffer, static_cast<std::size_t>(n));
    close(out[0]);
    int status = 0;
    waitpid(child, &status, 0);
    EXPECT_EQ(status, 0);
    return answer;
}

class AccessByGroup : public ::testing::Test {
protected:
    void SetUp() override {
        if (geteuid() != 0) GTEST_SKIP() << "needs root: processes of other users are started";
        daemon = std::make_unique<FakeDaemon>(ApiLimits{}, api::AccessGroups{look, operate});
        ASSERT_EQ(chmod(daemon->directory().c_str(), 0755), 0);
    }
    std::string ask(std::vector<gid_t> const& groups, std::string const& request) { return ask_as(own_group, groups, daemon->socket(), request); }
    std::unique_ptr<FakeDaemon> daemon;
};

TEST_F(AccessByGroup, WhoIsInNeitherGroupDoesNotEvenConnect) {
    EXPECT_EQ(ask({}, get("/v1/status")), "Permission denied");
    struct stat s {};
    ASSERT_EQ(stat(daemon->socket().c_str(), &s), 0);
    EXPECT_EQ(s.st_mode & 0007U, 0U);
    EXPECT_EQ(s.st_gid, look);
}

TEST_F(AccessByGroup, ClusterdLooksAndDoesNothingElse) {
    for (char const* path : {"/v1/status", "/v1/events", "/v1/failovers", "/v1/timing", "/v1/config", "/v1/readiness"})
        EXPECT_THAT(ask({look}, get(path)), HasSubstr("HTTP/1.1 200")) << path;
    EXPECT_THAT(ask({look}, post("/v1/plan", command)), HasSubstr("HTTP/1.1 200"));
    EXPECT_THAT(ask_as(look, {}, daemon->socket(), get("/v1/status")), HasSubstr("HTTP/1.1 200")) << "as its primary group";
    std::string const refused = ask({look}, post("/v1/commands", command));
    EXPECT_THAT(refused, HasSubstr("HTTP/1.1 403"));
    EXPECT_THAT(refused, HasSubstr("you need to be in group clusterd-admin"));
    EXPECT_THAT(ask({look}, get("/v1/quorum/force")), HasSubstr("HTTP/1.1 403"));
    daemon->on_loop([&] {
        EXPECT_THAT(daemon->backend.given, ::testing::SizeIs(1)) << "only what was planned";
        EXPECT_THAT(daemon->backend.refusals, ElementsAre("uid 64123 was refused: move web", "uid 64123 was refused: quorum force"));
    });
}

TEST_F(AccessByGroup, ClusterdAdminOperatesAndAppliesNothing) {
    for (char const* verb : {"online", "offline", "move", "fail", "reset", "pause", "resume", "maintenance"})
        EXPECT_THAT(ask({7, operate}, post("/v1/commands", std::string(R"({"verb":")") + verb + R"(","target":"web"})")), HasSubstr("HTTP/1.1 202")) << verb;
    for (char const* body : {R"({"verb":"apply","config":"<cluster/>"})", R"({"verb":"confirm"})"}) {
        std::string const refused = ask({operate}, post("/v1/commands", body));
        EXPECT_THAT(refused, HasSubstr("HTTP/1.1 403")) << body;
        EXPECT_THAT(refused, HasSubstr("it requires root")) << body;
    }
    EXPECT_THAT(ask({operate}, post("/v1/quorum/force", R"({"node":"alpha"})")), HasSubstr("HTTP/1.1 403"));
    daemon->on_loop([&] {
        EXPECT_EQ(daemon->backend.given.size(), 8U);
        EXPECT_EQ(daemon->backend.forced, 0);
    });
}

TEST_F(AccessByGroup, NobodyGivesCommandsInAnothersName) {
    ask({operate}, post("/v1/commands", command));
    daemon->on_loop([&] { EXPECT_EQ(daemon->backend.given.at(0).user, "root (uid 64123)"); });
}

TEST_F(AccessByGroup, ACallerCanGiveUpRightsAndGainNone) {
    EXPECT_THAT(ask({operate}, post("/v1/commands", command, "Clusterd-As: look ann\r\n")), HasSubstr("not permitted for ann, via uid 64123"));
    EXPECT_THAT(ask({look}, post("/v1/commands", command, "Clusterd-As: operate ann\r\n")), HasSubstr("HTTP/1.1 403"));
    EXPECT_THAT(ask({operate}, post("/v1/commands", command, "Clusterd-As: operate ann\r\n")), HasSubstr("HTTP/1.1 202"));
    EXPECT_THAT(ask({operate}, post("/v1/commands", command, "Clusterd-As: all ann\r\n")), HasSubstr("HTTP/1.1 403")) << "an unknown word";
}

TEST_F(AccessByGroup, ClusterctlSaysWhatIsMissingAndEndsWith5) {
    std::string const tool = daemon->directory() + "/clusterctl";  // where that user can run it
    std::filesystem::copy_file(binary_dir() + "/bin/clusterctl", tool);
    auto const run = [&](std::string const& groups, std::string const& verb) {
        std::string const line = "setpriv --reuid 64123 --regid 64123 " + groups + " " + tool + " --socket " + daemon->socket() + " " + verb + " 2>&1";
        FILE* const out = popen(line.c_str(), "re");
        std::string text;
        char buffer[1024];
        while (out != nullptr && std::fgets(buffer, sizeof buffer, out) != nullptr) text += buffer;
        int const status = out != nullptr ? pclose(out) : -1;
        return std::pair(WIFEXITED(status) ? WEXITSTATUS(status) : -1, text);
    };
    auto const [looked, status] = run("--groups 64124", "status");
    EXPECT_EQ(looked, 0) << status;
    auto const [moved, refused] = run("--groups 64124", "move web");
    EXPECT_EQ(moved, 5);
    EXPECT_THAT(refused, HasSubstr("you need to be in group clusterd-admin"));
    auto const [shut, out] = run("--clear-groups", "status");
    EXPECT_EQ(shut, 5);
    EXPECT_THAT(out, HasSubstr("you need to be in group clusterd"));
}

TEST(Access, RefusedCallsCannotFloodTheHistory) {
    api::RefusalLog log;
    api::Caller const seven{"uid 7"};
    Instant now{1'000'000'000};
    int recorded = 0;
    for (int n = 0; n < 1000; ++n) recorded += log.refused(seven, "move web", now) ? 1 : 0;
    EXPECT_EQ(recorded, 3);
    EXPECT_EQ(log.refused(api::Caller{"uid 8"}, "move web", now), "uid 8 was refused: move web") << "another's flood hides nobody";
    EXPECT_EQ(log.refused(seven, "move web", now + 61s), "uid 7 was refused: move web (and 997 earlier requests that were not recorded)");
    EXPECT_EQ(log.refused(seven, "move web", now + 62s), std::nullopt);
    for (int n = 0; n < 100; ++n) EXPECT_EQ(log.refused(api::narrowed(seven, "look x" + std::to_string(n)), "move web", now + 62s), std::nullopt) << "another name is no other caller";
}

TEST(Access, GroupsComeFromTheFile) {
    char name[] = "/tmp/clusterd-group-XXXXXX";
    close(mkstemp(name));
    std::ofstream(name) << "root:x:0:\nclusterd:x:991:ann\nclusterd-admin:x:992:\nclusterd-other:x:993:\n";
    auto const groups = api::find_access_groups(name);
    EXPECT_EQ(groups.look, gid_t{991});
    EXPECT_EQ(groups.operate, gid_t{992});
    std::ofstream(name) << "root:x:0:\n";
    EXPECT_FALSE(api::find_access_groups(name).look);
    unlink(name);
    EXPECT_FALSE(api::find_access_groups(name).look);
}

}  // namespace
}  // namespace clusterd
