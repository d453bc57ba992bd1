// The mariadb check against a real server. MariaDB never blocks 127.0.0.1, so the server gets another address in a network
// namespace of the test's own.
#include "agents/agent.hpp"
#include "tests/unit/agents/servers.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sched.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace clusterd {
namespace {

using ::testing::HasSubstr;
using MariadbSettings = std::map<std::string, std::string>;

class Mariadb : public testing::Test {
protected:
    void SetUp() override {
        if (access("/usr/sbin/mariadbd", X_OK) != 0 || unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "MariaDB and root are needed";
        std::string name = "/tmp/clusterd-mariadb-XXXXXX";
        folder_ = mkdtemp(name.data());
        ASSERT_TRUE(shell("ip link set lo up && ip address add 192.0.2.1/32 dev lo"));
        ASSERT_TRUE(shell("mariadb-install-db --no-defaults --skip-test-db --innodb-log-file-size=4M --datadir=" + folder_));
        std::ofstream(folder_ + "/hosts") << "192.0.2.1 node\n";  // Errors count only once the name lookup has an answer.
        server_ = fork();
        if (server_ == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            std::string const command = "cd " + folder_ +
                                        " && mount --bind hosts /etc/hosts && exec /usr/sbin/mariadbd --no-defaults --user=root "
                                        "--innodb-log-file-size=4M --max-connect-errors=6 --plugin-load-add=auth_ed25519 "
                                        "--socket=socket --datadir=$PWD 2>log";
            execlp("unshare", "unshare", "--mount", "sh", "-c", command.c_str(), nullptr);
            _exit(127);
        }
        for (Instant const end = within(120'000); !sql("SELECT 1"); usleep(100'000)) ASSERT_LT(boot_now(), end);
    }

    void TearDown() override {
        if (server_ > 0) {
            kill(server_, SIGKILL);
            waitpid(server_, nullptr, 0);
        }
        setns(original_network_, CLONE_NEWNET);
        close(original_network_);
        if (!folder_.empty()) std::filesystem::remove_all(folder_);
    }

    static bool shell(std::string const& command) { return std::system((command + " >/dev/null 2>&1").c_str()) == 0; }
    bool sql(std::string const& text) const { return shell("mariadb --no-defaults -S " + folder_ + "/socket -e \"" + text + "\""); }

    AgentPtr agent(MariadbSettings settings = {}, std::string const& type = "mariadb") {
        HealthSpec health;
        health.type = type;
        health.attributes = std::move(settings);
        health.attributes.insert({{"address", "192.0.2.1"}, {"port", "3306"}});
        return make_agent(health, ResourceSpec{}, guard_, events_);
    }

    void expect(MariadbSettings const& settings, Health result, std::string const& text) {
        AgentPtr const check = agent(settings);
        for (int i = 0; i < 12; ++i) {  // twice max_connect_errors
            CheckOutcome const outcome = check->check(within(20'000));
            ASSERT_EQ(outcome.result, result) << text << ": " << outcome.message;
            ASSERT_THAT(outcome.message, HasSubstr(text));
        }
    }

    MariadbSettings login(std::string const& user, std::string const& password, MariadbSettings more = {}) const {
        std::string const path = folder_ + "/password";
        std::ofstream(path) << password << "\n";
        chmod(path.c_str(), 0600);
        more.insert({{"user", user}, {"password-file", path}});
        return more;
    }

    void check_without_credentials() {
        expect({}, Health::ok, "accepts clients");  // No account may connect from this address.
        ASSERT_TRUE(sql("CREATE USER monitor IDENTIFIED BY 'se same'"));
        expect({}, Health::ok, "accepts clients");
        // For an unknown user, the server requests the plugin of an arbitrary account.
        for (std::string const method : {"VIA ed25519 USING PASSWORD('x')", "VIA unix_socket", "BY PASSWORD '5d2e19393cc5ef67'"}) {
            ASSERT_TRUE(sql("CREATE OR REPLACE USER clusterd_probe IDENTIFIED " + method));
            expect({}, Health::ok, "accepts clients");
        }
        ASSERT_TRUE(sql("CREATE OR REPLACE USER clusterd_probe"));
        expect({}, Health::ok, "accepts clients");
        ASSERT_TRUE(sql("DROP USER clusterd_probe"));
    }

    void check_with_credentials() {
        ASSERT_TRUE(
            sql("CREATE USER modern IDENTIFIED VIA ed25519 USING PASSWORD('other'); CREATE DATABASE shop; "
                "GRANT SELECT ON shop.* TO monitor"));
        expect(login("monitor", "se same"), Health::ok, "SELECT 1: 1");
        expect(login("modern", "other"), Health::ok, "SELECT 1: 1");
        expect(login("monitor", "wrong"), Health::unknown, "Access denied");
        expect(login("modern", "wrong"), Health::unknown, "Access denied");
        expect({{"user", "monitor"}, {"password-file", folder_ + "/missing"}}, Health::unknown, "missing");
        expect(login("monitor", "se same", {{"database", "shop"}, {"query", "SELECT DATABASE()"}}), Health::ok, ": shop");
        expect(login("monitor", "se same", {{"query", "SELECT @@max_statement_time > 0"}}), Health::ok, "> 0: 1");
        expect(login("monitor", "se same", {{"query", "SELECT '' UNION SELECT 2"}}), Health::ok, "the query succeeded");
        expect(login("monitor", "se same", {{"query", "DO 1"}}), Health::ok, "done");
        expect(login("monitor", "se same", {{"query", "SELECT * FROM shop.gone"}}), Health::failed, "(error 1146)");
    }

    void check_across_stalls() {
        AgentPtr const probe = agent();
        for (int i = 0; i < 12; ++i) {
            kill(server_, SIGSTOP);
            waitpid(server_, nullptr, WUNTRACED);
            EXPECT_EQ(probe->check(within(20)).result, Health::failed);
            EXPECT_EQ(probe->check(within(20)).result, Health::failed);
            kill(server_, SIGCONT);
            EXPECT_EQ(probe->check(within(20'000)).result, Health::ok);
        }
    }

    GuardEvents events_;
    SpawningGuard guard_{events_};
    int const original_network_ = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    std::string folder_;
    pid_t server_ = -1;
};

// One test, because creating the server's data directory takes seconds.
TEST_F(Mariadb, NeverGetsTheAddressBlockedAsATcpCheckDoes) {
    check_without_credentials();
    check_with_credentials();
    check_across_stalls();
    for (Instant const end = within(20'000); agent()->check(end).result == Health::ok && boot_now() < end;)
        agent({{"send", "\\0"}}, "tcp")->check(end);
    expect({}, Health::degraded, "is blocked");
}

}  // namespace
}  // namespace clusterd
