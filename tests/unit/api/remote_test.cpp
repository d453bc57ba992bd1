// clusterd-remote as a process, between a real clusterctl with a certificate and the API: who gets in, what they may do, and what stays outside.
#include "tool_process.hpp"
#include "tests/paths.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#include <cstdlib>
#include <fstream>

namespace clusterd {
namespace {

using ::testing::HasSubstr;

// An authority with a node and clients of its own, and a stranger's; made once, with openssl(1).
class Certificates {
public:
    Certificates() {
        char name[] = "/tmp/clusterd-tls-XXXXXX";
        if (mkdtemp(name) == nullptr) throw std::runtime_error("mkdtemp");
        dir = name;
        std::ofstream(dir + "/make") << R"sh(set -e
cd "$(dirname "$0")"
new="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
printf '[ca]\ndefault_ca=a\n[a]\ndatabase=index\ncrlnumber=number\ndefault_md=sha256\ndefault_crl_days=2\n' >ca.conf; : >index; echo 01 >number
for ca in ca other; do openssl req -x509 $new -keyout $ca.key -out $ca.pem -subj "/CN=$ca" -days 2; done
sign() { openssl req $new -keyout $2.key -out $2.csr -subj "/CN=$2"
  printf 'subjectAltName=IP:127.0.0.1\n' >ext; openssl x509 -req -in $2.csr -CA $1.pem -CAkey $1.key -CAcreateserial -days 2 -extfile ext -out $2.crt; cat $2.crt $2.key >$2.pem; }
sign ca node; sign ca ann; sign ca bob; sign ca eve; sign other mallory
openssl ca -config ca.conf -cert ca.pem -keyfile ca.key -revoke eve.crt; openssl ca -config ca.conf -cert ca.pem -keyfile ca.key -gencrl -out revoked.pem
)sh";
        made = std::system(("sh " + dir + "/make >" + dir + "/log 2>&1").c_str()) == 0;
    }
    ~Certificates() { std::filesystem::remove_all(dir); }
    std::string dir;
    bool made = false;
};

class Remote : public ::testing::Test {
protected:
    static void SetUpTestSuite() { files_ = std::make_unique<Certificates>(); }
    static void TearDownTestSuite() { files_.reset(); }
    void SetUp() override {
        ASSERT_TRUE(files_->made) << std::ifstream(files_->dir + "/log").rdbuf();
        std::string const dir = files_->dir + "/";
        server = std::make_unique<Process>(std::vector<std::string>{binary_dir() + "/bin/clusterd-remote", "--address", "127.0.0.1", "--port", "0", "--certificate", dir + "node.crt", "--key-file",
                                                                    dir + "node.key", "--clients-ca", dir + "ca.pem", "--revoked", dir + "revoked.pem", "--operator", "bob", "--socket", daemon.socket()},
                                           "", std::vector<std::string>{});
        ASSERT_TRUE(server->says("\n"));
        std::string const said = server->so_far();
        url = "https://127.0.0.1:" + said.substr(said.rfind(' ') + 1, said.find('\n') - said.rfind(' ') - 1);
    }
    Ran ctl(std::string const& who, std::vector<std::string> arguments) {
        arguments.insert(arguments.begin(), {"--remote", url, "--ca", files_->dir + "/ca.pem"});
        if (!who.empty()) arguments.insert(arguments.begin(), {"--certificate", files_->dir + "/" + who + ".pem"});
        return run(arguments);
    }
    static std::unique_ptr<Certificates> files_;
    FakeDaemon daemon;
    std::unique_ptr<Process> server;
    std::string url;
};
std::unique_ptr<Certificates> Remote::files_;

TEST_F(Remote, AClientLooksAndNothingElse) {
    Ran const looked = ctl("ann", {"--json", "status"});
    EXPECT_EQ(looked.code, 0) << looked.err;
    EXPECT_THAT(looked.out, HasSubstr("\"cluster\":\"shop\""));
    Ran const moved = ctl("ann", {"move", "web"});
    EXPECT_EQ(moved.code, 5);
    EXPECT_THAT(moved.err, HasSubstr("not permitted for ann"));
    daemon.on_loop([&] {
        EXPECT_TRUE(daemon.backend.given.empty());
        ASSERT_EQ(daemon.backend.refusals.size(), 1U);
        EXPECT_THAT(daemon.backend.refusals[0], HasSubstr("ann"));
    });
}

TEST_F(Remote, AnOperatorOperatesUnderTheirNameAndAppliesNothing) {
    play(daemon, {{Outcome::done, "web is online on beta"}});
    Ran const moved = ctl("bob", {"move", "web"});
    EXPECT_EQ(moved.code, 0) << moved.err;
    EXPECT_THAT(last_given(daemon).user, HasSubstr("(bob, via uid"));
    EXPECT_EQ(ctl("bob", {"confirm"}).code, 5);
    EXPECT_EQ(ctl("bob", {"key", "rotate"}).code, 5);
}

TEST_F(Remote, WithoutACertificateOfTheAuthorityNobodyGetsIn) {
    for (char const* who : {"", "mallory", "eve"}) {
        Ran const tried = ctl(who, {"status"});
        EXPECT_EQ(tried.code, 3) << who << ": " << tried.out << tried.err;
        EXPECT_THAT(tried.err, HasSubstr("--certificate")) << who;
    }
    EXPECT_EQ(daemon.on_loop([&] { return daemon.server().counters().requests; }), 0U);
    EXPECT_EQ(ctl("ann", {"status"}).code, 0) << "the others are served as ever";
}

TEST_F(Remote, WhoeverOnlyConnectsTakesNobodysPlace) {
    sockaddr_in to{.sin_family = AF_INET, .sin_port = htons(static_cast<std::uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)))), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
    std::vector<int> silent;
    for (int i = 0; i < 100; ++i) {
        silent.push_back(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
        ASSERT_EQ(connect(silent.back(), reinterpret_cast<sockaddr*>(&to), sizeof to), 0);
    }
    Ran const looked = ctl("ann", {"status"});
    EXPECT_EQ(looked.code, 0) << looked.err;
    for (int fd : silent) close(fd);
}

TEST_F(Remote, WhatAClientSaysOfItselfIsNotPassedOn) {
    std::string const dir = files_->dir + "/";
    std::string const line = "curl -s --cacert " + dir + "ca.pem --cert " + dir + "ann.crt --key " + dir + "ann.key -H 'Clusterd-As: operate bob' -H 'Content-Type: application/json' -d '{\"verb\":\"move\",\"target\":\"web\"}' " +
                             url + "/v1/commands >" + dir + "answer";
    ASSERT_EQ(std::system(line.c_str()), 0);
    std::stringstream answer;
    answer << std::ifstream(dir + "answer").rdbuf();
    EXPECT_THAT(answer.str(), HasSubstr("not permitted for ann"));
    EXPECT_TRUE(daemon.on_loop([&] { return daemon.backend.given.empty(); }));
}

TEST_F(Remote, SaysThatTheDaemonIsAway) {
    daemon.end_server();
    Ran const tried = ctl("ann", {"status"});
    EXPECT_EQ(tried.code, 1);
    EXPECT_THAT(tried.err, HasSubstr("Check that clusterd is running there"));
}

}  // namespace
}  // namespace clusterd
