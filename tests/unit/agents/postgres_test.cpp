// The agent postgres: against a real PostgreSQL of the test's own, and against small servers that answer what no real one would.
#include "agents/agent.hpp"
#include "tests/paths.hpp"
#include "tests/unit/agents/servers.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <pwd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace clusterd {
namespace {

using ::testing::HasSubstr;

// Debian keeps each major version's programs in a folder of their own. Any installed version will do.
std::string postgres_programs() {
    std::error_code none_installed;
    for (auto const& version : std::filesystem::directory_iterator("/usr/lib/postgresql", none_installed))
        if (std::filesystem::exists(version.path() / "bin/postgres")) return version.path() / "bin/";
    return "/usr/bin/";
}

std::string postgres_message(char type, std::string const& body) {
    std::uint32_t const length = htonl(static_cast<std::uint32_t>(body.size() + 4));
    return type + std::string(reinterpret_cast<char const*>(&length), 4) + body;
}
constexpr int trusted = 0, cleartext = 3, md5 = 5, gss = 7, sasl = 10, sasl_final = 12;  // authentication requests
std::string const scram_offer("SCRAM-SHA-256\0\0", 15);

std::string error(std::string const& sqlstate, std::string const& message) {
    return postgres_message('E', std::string("SFATAL\0C", 8) + sqlstate + '\0' + "M" + message + '\0' + '\0');
}
std::string wants(int kind, std::string const& data = {}) { return postgres_message('R', std::string{0, 0, 0, static_cast<char>(kind)} + data); }
std::string const ready = postgres_message('Z', "I");
std::string row(std::string const& value) {
    std::string const one_column = std::string{0, 1, 'c', 0} + std::string(18, '\0');
    return postgres_message('T', one_column) + postgres_message('D', std::string{0, 1, 0, 0, 0, static_cast<char>(value.size())} + value) +
           postgres_message('C', std::string("SELECT 1\0", 9));
}

class Postgres : public testing::Test {
protected:
    Postgres() : guard_(events_) {
        char name[] = "/tmp/clusterd-postgres-XXXXXX";
        folder_ = mkdtemp(name);
        chmod(folder_.c_str(), 0755);
    }
    ~Postgres() override {
        stop(SIGQUIT);
        std::filesystem::remove_all(folder_);
    }
    CheckOutcome check(int port, std::map<std::string, std::string> attributes = {}, std::int64_t ms = 20'000) {
        HealthSpec h;
        h.type = "postgres";
        h.attributes = std::move(attributes);
        h.attributes.emplace("address", "127.0.0.1");
        h.attributes.emplace("port", std::to_string(port));
        return make_agent(h, ResourceSpec{}, guard_, events_)->check(within(ms));
    }
    // A server that says this to whoever comes.
    CheckOutcome answered(std::string const& bytes, std::map<std::string, std::string> const& attributes = {}, std::string const& after_query = {}) {
        Server const server([&](int fd) {
            char buffer[512];
            [[maybe_unused]] ssize_t const n = recv(fd, buffer, sizeof buffer, 0);
            say(fd, bytes);
            if (!after_query.empty()) hear(fd, "SELECT");
            say(fd, after_query);
            shutdown(fd, SHUT_WR);
            hear(fd, "never said");
        });
        return check(server.port(), attributes);
    }
    std::string file(std::string const& name, std::string const& text, mode_t mode = 0600) const {
        std::string const path = folder_ + "/" + name;
        std::ofstream(path) << text;
        chmod(path.c_str(), mode);
        return path;
    }

    // PostgreSQL refuses to run as root: its user is Debian's.
    pid_t as_postgres(std::vector<std::string> words) const {
        pid_t const pid = fork();
        if (pid != 0) return pid;
        passwd const* const user = getpwnam("postgres");
        if (!user || setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0) _exit(126);
        prctl(PR_SET_PDEATHSIG, SIGQUIT);  // behind setuid, which clears it
        int const null = open("/dev/null", O_RDWR);
        for (int fd : {0, 1, 2}) dup2(null, fd);
        std::vector<char*> argv;
        for (auto& each : words) argv.push_back(each.data());
        argv.push_back(nullptr);
        execv(argv[0], argv.data());
        _exit(127);
    }
    bool make_cluster() {
        if (geteuid() != 0 || access((postgres_programs() + "postgres").c_str(), X_OK) != 0 || !getpwnam("postgres")) return false;
        std::filesystem::create_directory(folder_ + "/data");
        chown((folder_ + "/data").c_str(), getpwnam("postgres")->pw_uid, getpwnam("postgres")->pw_gid);
        std::string const password = file("initial", "se same\n", 0644);
        int status = -1;
        waitpid(as_postgres({postgres_programs() + "initdb", "-D", folder_ + "/data", "-N", "-A", "scram-sha-256", "--pwfile=" + password, "--locale=C.UTF-8"}), &status, 0);
        return status == 0;
    }
    // The users' ways in; the first that fits counts.
    void let_in(std::string const& lines) const { std::ofstream(folder_ + "/data/pg_hba.conf") << lines; }
    void start(std::vector<std::string> const& settings = {}) {
        port_ = RefusingPort().port();
        std::vector<std::string> words{postgres_programs() + "postgres", "-D", folder_ + "/data", "-p", std::to_string(port_), "-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories=", "-c", "fsync=off"};
        for (auto const& each : settings) words.insert(words.end(), {"-c", each});
        server_ = as_postgres(words);
    }
    void stop(int signal) {
        if (server_ <= 0) return;
        kill(server_, signal);
        waitpid(server_, nullptr, 0);
        server_ = -1;
    }
    CheckOutcome once_up(std::map<std::string, std::string> const& attributes = {}) {
        CheckOutcome last;
        for (Instant const end = within(60'000); boot_now() < end; usleep(50'000))
            if (last = check(port_, attributes); last.result != Health::failed) break;
        return last;
    }

    GuardEvents events_;
    SpawningGuard guard_;
    std::string folder_;
    pid_t server_ = -1;
    int port_ = 0;
};

TEST_F(Postgres, BehindPgBouncer) {
    if (access("/usr/sbin/pgbouncer", X_OK) != 0 || !make_cluster()) GTEST_SKIP() << "PgBouncer, PostgreSQL, its user and root are needed";
    start();
    ASSERT_EQ(once_up().result, Health::ok);
    int const port = RefusingPort().port();
    std::string const users = file("users", "\"postgres\" \"se same\"\n", 0644);
    std::string const settings = "[databases]\npostgres = host=127.0.0.1 port=" + std::to_string(port_) + "\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = " + std::to_string(port) +
                                 "\nunix_socket_dir =\nauth_type = scram-sha-256\nauth_file = " + users + "\npool_mode = transaction\ndefault_pool_size = 1\nadmin_users = postgres\n";
    pid_t const pooler = as_postgres({"/usr/sbin/pgbouncer", file("pgbouncer.ini", settings, 0644)});
    for (Instant const end = within(60'000); boot_now() < end && check(port).result != Health::ok;) usleep(50'000);
    std::string const password = file("password", "se same\n");
    auto const asked = [&](std::string const& database, std::string const& query) {
        return check(port, {{"user", "postgres"}, {"password-file", password}, {"database", database}, {"query", query}});
    };
    CheckOutcome const seen = asked("postgres", "SELECT current_setting('statement_timeout') <> '0'");
    EXPECT_EQ(seen.result, Health::ok) << seen.message;
    EXPECT_THAT(seen.message, testing::EndsWith(": t")) << "the check's query has a timeout";
    EXPECT_THAT(asked("postgres", "COMMIT; SHOW statement_timeout").message, testing::EndsWith(": 0")) << "the pooled session keeps none";
    EXPECT_THAT(asked("pgbouncer", "SHOW VERSION").message, HasSubstr("SHOW VERSION: PgBouncer"));
    stop(SIGQUIT);
    for (int i = 0; i < 2; ++i) {
        CheckOutcome const down = check(port, {{"user", "postgres"}, {"password-file", password}}, 1000);
        EXPECT_EQ(down.result, Health::failed) << down.message;
    }
    kill(pooler, SIGKILL);
    waitpid(pooler, nullptr, 0);
}

TEST_F(Postgres, ForReal) {
    if (!make_cluster()) GTEST_SKIP() << "PostgreSQL, its user and root are needed";
    let_in("host all trusted 127.0.0.1/32 trust\nhost all old 127.0.0.1/32 md5\nhost all plain 127.0.0.1/32 password\nhost all all 127.0.0.1/32 scram-sha-256\n");
    start({"max_connections=4", "superuser_reserved_connections=0"});
    CheckOutcome seen = once_up();
    EXPECT_EQ(seen.result, Health::ok) << seen.message;
    EXPECT_THAT(seen.message, HasSubstr("accepts clients"));

    std::string const password = file("password", "se same\n");
    seen = check(port_, {{"user", "postgres"}, {"password-file", password}});
    EXPECT_EQ(seen.result, Health::ok) << seen.message;
    EXPECT_THAT(seen.message, ::testing::ContainsRegex("succeeded \\(PostgreSQL [0-9]+"));
    EXPECT_THAT(seen.message, HasSubstr("SELECT 1: 1"));
    std::map<std::string, std::string> login{{"user", "postgres"}, {"password-file", password}};
    auto const asked = [&](std::string const& query) {
        login["query"] = query;
        return check(port_, login);
    };
    EXPECT_THAT(asked("SELECT pg_is_in_recovery()").message, HasSubstr(": f"));
    EXPECT_THAT(asked("SELECT repeat('x', 300000)").message, HasSubstr("xxx"));
    seen = asked("SELECT * FROM nothing");
    EXPECT_EQ(seen.result, Health::failed);
    EXPECT_THAT(seen.message, HasSubstr("relation \"nothing\" does not exist (42P01)"));
    EXPECT_EQ(asked("COPY (SELECT 1) TO STDOUT").result, Health::unknown);
    login["query"] = "SELECT pg_sleep(60)";
    seen = check(port_, login, 300);
    EXPECT_EQ(seen.result, Health::failed);
    // The server has the same deadline, and may cancel the query first.
    EXPECT_THAT(seen.message, ::testing::AnyOf(HasSubstr("no response in time"), HasSubstr("(57014)")));
    login["query"] = "SET statement_timeout = 0; SELECT generate_series(1, 100000000000)";
    EXPECT_THAT(check(port_, login, 500).message, HasSubstr("no response in time")) << "endless rows do not hold the check past its deadline";
    EXPECT_THAT(asked("SELECT NULL").message, testing::EndsWith(": null"));
    EXPECT_EQ(asked("CREATE ROLE trusted LOGIN").result, Health::ok);

    seen = check(port_, {{"user", "trusted"}, {"database", "postgres"}});
    EXPECT_EQ(seen.result, Health::ok) << seen.message;
    seen = check(port_, {{"user", "trusted"}});
    EXPECT_EQ(seen.result, Health::unknown);
    EXPECT_THAT(seen.message, HasSubstr("the login as trusted to database trusted was refused: database \"trusted\" does not exist (3D000)"));
    seen = check(port_, {{"user", "postgres"}});
    EXPECT_EQ(seen.result, Health::unknown);
    EXPECT_THAT(seen.message, HasSubstr("set the attribute 'password-file'"));
    seen = check(port_, {{"user", "postgres"}, {"password-file", file("wrong", "open\n")}});
    EXPECT_EQ(seen.result, Health::unknown);
    EXPECT_THAT(seen.message, HasSubstr("password authentication failed"));
    EXPECT_THAT(check(port_, {{"user", "postgres"}, {"password-file", file("shared", "se same\n", 0644)}}).message, HasSubstr("chmod 600"));
    seen = check(port_, {{"user", "plain"}, {"password-file", password}});
    EXPECT_EQ(seen.result, Health::unknown);
    EXPECT_THAT(seen.message, HasSubstr("does not support the authentication method password (clear text)"));

    kill(server_, SIGSTOP);
    seen = check(port_, {}, 300);
    kill(server_, SIGCONT);
    EXPECT_EQ(seen.result, Health::failed);
    EXPECT_THAT(seen.message, HasSubstr("no response in time"));

    stop(SIGQUIT);
    seen = check(port_);
    EXPECT_EQ(seen.result, Health::failed);
    EXPECT_THAT(seen.message, HasSubstr("refused"));
}

// Real ones that can't serve: one that waits for what it is to recover from, and one that has no slot left.
TEST_F(Postgres, StartingUpAndFullForReal) {
    if (!make_cluster()) GTEST_SKIP() << "PostgreSQL, its user and root are needed";
    let_in("host all all 127.0.0.1/32 trust\n");
    std::ofstream(folder_ + "/data/standby.signal");
    start({"hot_standby=off", "restore_command=/bin/false"});
    CheckOutcome seen;
    for (Instant const end = within(60'000); boot_now() < end; usleep(50'000))
        if (seen = check(port_); seen.message.find("57P03") != std::string::npos) break;
    EXPECT_EQ(seen.result, Health::failed);
    EXPECT_THAT(seen.message, HasSubstr("the database system is"));
    EXPECT_THAT(check(port_, {{"user", "postgres"}}).message, HasSubstr("(57P03)"));
    stop(SIGQUIT);

    std::filesystem::remove(folder_ + "/data/standby.signal");
    start({"max_connections=1", "superuser_reserved_connections=0", "max_wal_senders=0"});
    seen = once_up();
    EXPECT_EQ(seen.result, Health::ok) << seen.message;
    for (Instant const end = within(60'000); boot_now() < end && seen.result == Health::ok; usleep(20'000)) {  // the one before may not have gone yet
        std::thread holder([this] { check(port_, {{"user", "postgres"}, {"query", "SELECT pg_sleep(1)"}}); });
        for (Instant const held = within(900); boot_now() < held && seen.result == Health::ok; usleep(20'000)) seen = check(port_);
        holder.join();
    }
    EXPECT_EQ(seen.result, Health::degraded) << seen.message;
    EXPECT_THAT(seen.message, HasSubstr("too many clients already (53300)"));
}

TEST_F(Postgres, WhatAServerSaysIsJudged) {
    std::map<std::string, std::string> const user{{"user", "m"}};
    CheckOutcome seen = answered(error("57P03", "the database system is starting up"));
    EXPECT_EQ(seen.result, Health::failed);
    EXPECT_THAT(seen.message, HasSubstr(": the database system is starting up (57P03)"));
    EXPECT_TRUE(seen.starting);
    EXPECT_EQ(answered(error("53300", "sorry, too many clients already")).result, Health::degraded);
    EXPECT_EQ(answered(error("53300", "sorry, too many clients already"), user).result, Health::degraded);
    EXPECT_EQ(answered(error("28000", "no pg_hba.conf entry")).result, Health::ok);  // somebody decided so: it is alive
    EXPECT_EQ(answered(error("28000", "no pg_hba.conf entry"), user).result, Health::unknown);
    EXPECT_EQ(answered(error("XX000", "could not open file"), user).result, Health::failed);
    EXPECT_EQ(answered(std::string("Ecould not fork new process\n\0", 29)).result, Health::failed);
    EXPECT_EQ(answered(wants(5, "salt")).result, Health::ok);
    EXPECT_THAT(answered(wants(5, "salt"), user).message, HasSubstr("does not support the authentication method md5"));
    EXPECT_THAT(answered(wants(10, std::string("OTHER\0\0", 7)), {{"user", "m"}, {"password-file", file("p", "x\n")}}).message, HasSubstr("SCRAM authentication failed"));
    EXPECT_EQ(answered("HTTP/1.1 400 Bad Request\r\n").result, Health::failed);
    EXPECT_EQ(answered("RFB 003.008\n").result, Health::failed);
    EXPECT_THAT(answered("").message, HasSubstr("closed the connection"));
    EXPECT_EQ(answered(wants(0) + ready, user, row("7") + ready).result, Health::ok);
    EXPECT_THAT(answered(wants(0) + ready, user, row("7") + ready).message, HasSubstr("SELECT 1: 7"));
    seen = answered(wants(0) + ready, user, error("57P01", "terminating connection due to administrator command"));
    EXPECT_EQ(seen.result, Health::failed);
    EXPECT_THAT(seen.message, HasSubstr("terminating connection"));
    EXPECT_EQ(answered(wants(11, "r=x,s=QQ==,i=1"), {{"user", "m"}, {"password-file", file("p", "x\n")}}).result, Health::failed);
    EXPECT_EQ(answered(wants(12, "v=x"), user).result, Health::unknown);
    EXPECT_EQ(answered(row("1"), user).result, Health::failed);
}

// Whoever knows no password may still say that it took ours.
TEST_F(Postgres, AServerThatProvesNothingIsAnother) {
    std::map<std::string, std::string> const login{{"user", "ann"}, {"database", "shop"}, {"password-file", file("secret", "pencil\n")}};
    auto const taken = answered(wants(sasl, scram_offer) + wants(trusted) + ready, login);
    EXPECT_EQ(taken.result, Health::unknown) << taken.message;
    auto const empty = answered(wants(sasl, scram_offer) + wants(sasl_final) + wants(trusted) + ready, login);
    EXPECT_EQ(empty.result, Health::unknown);
    EXPECT_THAT(empty.message, HasSubstr("SCRAM authentication failed"));
}

TEST_F(Postgres, NothingIsSentForAnotherAuthenticationMethod) {
    for (std::string const& request : {wants(cleartext), wants(md5, "salt"), wants(gss)}) {
        std::string response = "no connection";
        {
            Server const server([&](int fd) {
                hear(fd, std::string("clusterd\0\0", 10));
                say(fd, request);
                response = hear(fd, "never said");
            });
            EXPECT_EQ(check(server.port(), {{"user", "ann"}, {"password-file", file("secret", "pencil\n")}}).result, Health::unknown);
        }
        EXPECT_EQ(response, "");
    }
}

TEST_F(Postgres, AttributesAreNoConnectionStringAndTheEnvironmentIsIgnored) {
    std::string startup;
    {
        Server const server([&](int fd) {
            startup = hear(fd, std::string("clusterd\0", 9));
            say(fd, wants(sasl, scram_offer));
            hear(fd, "never said");
        });
        std::string const passwords = file(".pgpass", "*:*:*:*:pencil\n");
        std::string const command = "HOME=" + folder_ + " PGPASSFILE=" + passwords + " PGPASSWORD=pencil PGSERVICE=missing PGTZ=Iceland PGSSLMODE=require " +
                                    binary_dir() + "/bin/cluster-agent --try postgres address=127.0.0.1 timeout=20s every=1min port=" + std::to_string(server.port()) +
                                    " user=ann 'database=dbname=shop user=bob' >" + folder_ + "/output 2>&1";
        EXPECT_NE(std::system(command.c_str()), 0);
    }
    std::string output;
    std::getline(std::ifstream(folder_ + "/output"), output, '\0');
    EXPECT_THAT(output, HasSubstr("the server requires a password for ann"));
    EXPECT_THAT(startup, HasSubstr(std::string("user\0ann\0database\0dbname=shop user=bob\0", 39)));
    EXPECT_THAT(startup, testing::Not(HasSubstr("Iceland")));
}

TEST_F(Postgres, RunningOutOfDescriptorsIsNotTheServersFailure) {
    RefusingPort const closed;
    ASSERT_EQ(check(closed.port()).result, Health::failed);  // This also loads libpq.
    rlimit usual{};
    getrlimit(RLIMIT_NOFILE, &usual);
    rlimit const none{0, usual.rlim_max};
    setrlimit(RLIMIT_NOFILE, &none);
    CheckOutcome const seen = check(closed.port());
    setrlimit(RLIMIT_NOFILE, &usual);
    EXPECT_EQ(seen.result, Health::unknown) << seen.message;
}

// What a server hears from one check, to its end.
struct Heard {
    std::mutex mutex;
    std::string bytes;
};

TEST_F(Postgres, AFarewellIsSaidOnlyWhereNoPasswordIsAwaited) {
    for (int const kind : {sasl, trusted}) {
        Heard heard;
        {
            Server const server([&](int fd) {
                char buffer[512];
                std::string all;
                ssize_t n = recv(fd, buffer, sizeof buffer, 0);
                if (n > 0) all.append(buffer, static_cast<std::size_t>(n));
                say(fd, kind == sasl ? wants(sasl, scram_offer) : wants(trusted) + ready);
                while ((n = recv(fd, buffer, sizeof buffer, 0)) > 0) all.append(buffer, static_cast<std::size_t>(n));
                std::lock_guard lock(heard.mutex);
                heard.bytes = all;
            });
            EXPECT_EQ(check(server.port()).result, Health::ok);
        }
        std::lock_guard lock(heard.mutex);
        bool const farewell = heard.bytes.ends_with(postgres_message('X', {}));
        EXPECT_EQ(farewell, kind == trusted) << kind;
    }
}

TEST_F(Postgres, AQuestionThatIsGivenUpEndsAtTheServerToo) {
    Heard heard;
    Server const server([&](int fd) {
        char buffer[512];
        ssize_t const n = recv(fd, buffer, sizeof buffer, 0);
        {
            std::lock_guard lock(heard.mutex);
            if (n > 0) heard.bytes.assign(buffer, static_cast<std::size_t>(n));
        }
        say(fd, error("57P03", "the database system is starting up"));
        shutdown(fd, SHUT_WR);
        hear(fd, "never said");
    });
    EXPECT_EQ(check(server.port(), {{"user", "ann"}}).result, Health::failed);
    std::lock_guard lock(heard.mutex);
    EXPECT_THAT(heard.bytes, HasSubstr("-c statement_timeout="));
}

}  // namespace
}  // namespace clusterd
