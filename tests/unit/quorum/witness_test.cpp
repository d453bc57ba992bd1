// The HTTP witness, on real web servers: the session works on it as on a disk, a late write never lands over a newer one, and a server that
// can't promise that is refused.
#include "tests/unit/quorum/web_server.hpp"

#include "clusterd/adapters/quorum/http_store.hpp"
#include "clusterd/adapters/quorum/witness.hpp"
#include "clusterd/adapters/quorum/witness_answer.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

using namespace clusterd;
using namespace clusterd::test;
using namespace std::chrono_literals;
using testing::HasSubstr;

namespace {

DiskSession::Settings on(std::string const& url, NodeIndex self, Duration patience = 20s, WitnessSpec const& access = {}) {
    return settings_for(url, self, disk_or_witness({access, self, patience}));
}

struct Witnessed : testing::Test {
    WebServer server{lighttpd(), [](auto const& dir, int port) { return lighttpd_conf(dir, port); }};
    DiskHeader header = make_disk(server.url());
};

std::string refusal(WebServer const& server) {
    auto const made = quorum_init({.path = server.url(), .cluster = "shop"});
    return made ? "it was taken" : made.error();
}

}  // namespace

TEST_F(Witnessed, EachNodeReadsWhatTheOtherWrote) {
    DiskSession a{on(server.url(), NodeIndex::a)}, b{on(server.url(), NodeIndex::b)};
    expect_each_reads_the_other(a, b);
    auto const slots = b.read_slots();
    ASSERT_TRUE(slots) << slots.error();
    EXPECT_EQ(slots->peer, slot_of(1, 50, Role::alone, 3));
    EXPECT_EQ(slots->disk, header.disk);
}

TEST_F(Witnessed, DecisionsAndConfigurationsAreKept) {
    DiskSession a{on(server.url(), NodeIndex::a)}, b{on(server.url(), NodeIndex::b)};
    for (std::uint64_t index = 1; index <= 6; ++index) {  // each area more than once, with contents that grow and shrink
        auto const decision = decision_of({5, index}, config_of(std::string(index % 2 ? 20000 : 100, 'x') + std::to_string(index / 3)), std::string(index % 3 * 3000, 'c'));
        auto const area = static_cast<std::uint8_t>(index % 2);
        auto const stored = a.store_decision(*decision, area);
        ASSERT_TRUE(stored) << stored.error();
        Slot slot = slot_of(1, index, Role::alone, 5);
        slot.newest = decision->id;
        slot.area = area;
        ASSERT_EQ(cycle_error(a, slot), "");
        auto const loaded = b.load_decisions();
        ASSERT_TRUE(loaded) << loaded.error();
        ASSERT_TRUE(*loaded);
        EXPECT_EQ((*loaded)->id, decision->id);
        EXPECT_EQ((*loaded)->config->xml, decision->config->xml);
    }
    a.use({key_of(9), KeyStage::changed, key_of(7)});
    for (int part = 0; part < DiskSession::reseal_parts; ++part) {
        auto const sealed = a.reseal(part);
        ASSERT_TRUE(sealed) << sealed.error();
    }
    b.use({key_of(9), KeyStage::one, {}});
    auto const loaded = b.load_decisions();
    ASSERT_TRUE(loaded) << loaded.error();
    EXPECT_EQ((*loaded)->id, (DecisionId{5, 6}));
}

TEST_F(Witnessed, ALateWriteOfADeadProcessIsRefused) {
    Between between(server.port());
    auto dead = std::make_unique<DiskSession>(on(between.url(), NodeIndex::a, 1s));
    ASSERT_EQ(cycle_error(*dead, slot_of(1, 1, Role::alone, 3)), "");
    between.does = Between::Does::hold_slot;
    EXPECT_THAT(cycle_error(*dead, slot_of(1, 2, Role::alone, 3)), HasSubstr("no response within 1000 ms"));
    dead.reset();
    ASSERT_EQ(between.held, 1);

    DiskSession next{on(server.url(), NodeIndex::a)}, peer{on(server.url(), NodeIndex::b)};
    ASSERT_TRUE(next.read_slots());  // it has written nothing of its own yet
    between.let_go();
    EXPECT_EQ(between.late_answer(), "HTTP/1.1 412");
    EXPECT_EQ(cycle_error(next, slot_of(9, 1, Role::alone, 7)), "");
    auto const slots = peer.read_slots();
    ASSERT_TRUE(slots) << slots.error();
    EXPECT_EQ(slots->peer, slot_of(9, 1, Role::alone, 7));
}

TEST_F(Witnessed, ALateWriteOfItsOwnIsRefusedToo) {
    Between between(server.port());
    DiskSession a{on(between.url(), NodeIndex::a, 1s)}, b{on(server.url(), NodeIndex::b)};
    ASSERT_EQ(cycle_error(a, slot_of(1, 1)), "");
    between.does = Between::Does::hold_slot;
    EXPECT_NE(cycle_error(a, slot_of(1, 2)), "");
    between.does = Between::Does::pass;
    EXPECT_EQ(cycle_error(a, slot_of(1, 3, Role::alone, 5)), "");
    between.let_go();
    EXPECT_EQ(between.late_answer(), "HTTP/1.1 412");
    EXPECT_EQ(b.read_slots()->peer, slot_of(1, 3, Role::alone, 5));
}

TEST_F(Witnessed, AWriteWhoseAnswerIsLostMayHaveLanded) {
    Between between(server.port());
    DiskSession a{on(between.url(), NodeIndex::a)}, b{on(server.url(), NodeIndex::b)};
    ASSERT_EQ(cycle_error(a, slot_of(1, 1, Role::alone, 3)), "");
    between.does = Between::Does::lose_answers;
    EXPECT_NE(cycle_error(a, slot_of(1, 2, Role::alone, 5)), "");
    EXPECT_EQ(b.read_slots()->peer, slot_of(1, 2, Role::alone, 5)) << "it did";
    between.does = Between::Does::pass;
    EXPECT_EQ(cycle_error(a, slot_of(1, 3, Role::alone, 5)), "");
    EXPECT_EQ(b.read_slots()->peer, slot_of(1, 3, Role::alone, 5));
}

TEST_F(Witnessed, AServerThatFailsIsAnErrorInTime) {
    Between between(server.port());
    DiskSession a{on(between.url(), NodeIndex::a, 1s)};
    ASSERT_EQ(cycle_error(a, slot_of(1, 1)), "");
    std::uint64_t beat = 1;
    struct {
        char const *words, *error;
    } const answers[] = {
        {"HTTP/1.1 503 Busy\r\nContent-Length: 0\r\nConnection: close\r\n\r\n", "with status 503"},
        {"HTTP/1.1 401 No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n", "access is denied"},
        {"HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: close\r\n\r\nabc", ""},
        {"HTTP/1.1 200 OK\r\nAge: 4\r\nETag: \"a\"\r\nContent-Length: 3\r\nConnection: close\r\n\r\nabc", "cache"},
        {"SSH-2.0-OpenSSH_9.2\r\n", ""},
        {"", ""},
    };
    for (auto const& answer : answers) {
        between.words = answer.words;
        between.does = Between::Does::say;
        for (int n = 0; n < 2; ++n) {  // on the open connection, and on a new one
            std::string const error = cycle_error(a, slot_of(1, ++beat));
            EXPECT_NE(error, "") << answer.words;
            EXPECT_THAT(error, HasSubstr(n == 1 ? answer.error : "")) << answer.words;
        }
        between.does = Between::Does::pass;
        EXPECT_EQ(cycle_error(a, slot_of(1, ++beat)), "") << answer.words;
    }
    between.does = Between::Does::hang;
    Instant const began = boot_now();
    EXPECT_THAT(cycle_error(a, slot_of(1, ++beat)), HasSubstr("no response within"));
    EXPECT_LT(boot_now() - began, 10s);
}

TEST_F(Witnessed, TwoThatRunAsOneNodeAreNoticed) {
    DiskSession one{on(server.url(), NodeIndex::a)}, two{on(server.url(), NodeIndex::a)};
    ASSERT_EQ(cycle_error(one, slot_of(1, 1)), "");
    ASSERT_EQ(cycle_error(two, slot_of(2, 1)), "");
    EXPECT_THAT(cycle_error(one, slot_of(1, 2)), HasSubstr("second clusterd is running as this node"));
    EXPECT_EQ(cycle_error(two, slot_of(2, 2)), "");
}

// Each writer adds its mark to what it has read. A mark that was taken and isn't there in the end was overwritten unseen.
TEST_F(Witnessed, OfWritesThatRaceNoneIsOverwrittenUnseen) {
    constexpr std::size_t marks = 200;
    auto const writer = [&](char mark) {
        HttpStore store(server.url(), {}, 20s);
        for (std::size_t taken = 0; taken < marks;) {
            auto const now = store.get({"slot-1"}, 4096);
            ASSERT_TRUE(now) << now.error();
            std::string const all = now->front().bytes.substr(0, now->front().bytes.find('\0'));
            auto const answer = store.put("slot-1", object_of(all + mark), Unless::changed(now->front().etag));
            ASSERT_TRUE(answer) << answer.error();
            taken += answer->taken;
        }
    };
    std::thread other([&] { writer('b'); });
    writer('a');
    other.join();
    std::string const all = read_bytes(server.file("slot-1"), 0, 2 * marks + 1);
    EXPECT_EQ(std::count(all.begin(), all.end(), 'a'), marks);
    EXPECT_EQ(std::count(all.begin(), all.end(), 'b'), marks);
}

TEST(WitnessServer, WhatIsMissingIsAnErrorNeverFree) {
    // Else lighttpd remembers for a second what it had; what it writes itself it knows.
    WebServer const server{lighttpd(), [](auto const& dir, int port) { return lighttpd_conf(dir, port, "server.stat-cache-engine = \"disable\"\n"); }};
    make_disk(server.url());
    DiskSession a{on(server.url(), NodeIndex::a)};
    ASSERT_EQ(cycle_error(a, slot_of(1, 1)), "");
    std::filesystem::rename(server.file("slot-2"), server.file("gone"));
    EXPECT_THAT(cycle_error(a, slot_of(1, 2)), HasSubstr("slot-2 is missing"));
    std::filesystem::rename(server.file("gone"), server.file("slot-2"));
    EXPECT_EQ(cycle_error(a, slot_of(1, 3)), "");
    std::filesystem::remove(server.file("header"));
    EXPECT_THAT(cycle_error(a, slot_of(1, 4)), HasSubstr("isn't initialised"));
    EXPECT_TRUE(a.uninitialised());
}

TEST_F(Witnessed, InitKeepsWhatIsThereUnlessForced) {
    EXPECT_THAT(refusal(server), HasSubstr("contains the witness of the cluster 'shop'"));
    DiskSession a{on(server.url(), NodeIndex::a)};
    ASSERT_EQ(cycle_error(a, slot_of(1, 1)), "");
    auto const view = quorum_show(server.url(), nullptr);
    ASSERT_TRUE(view) << view.error();
    EXPECT_THAT(to_text(*view), HasSubstr("HTTP witness of the cluster 'shop'"));
    EXPECT_EQ(view->slots[0].slot, slot_of(1, 1));
    auto const again = make_disk(server.url(), "shop", true);
    EXPECT_NE(again.disk, header.disk);
    EXPECT_NE(cycle_error(a, slot_of(1, 2)), "") << "another disk is read before it is written";
}

TEST(WitnessServer, ADirectoryMustBeThere) {
    WebServer const server{lighttpd(), [](auto const& dir, int port) { return lighttpd_conf(dir, port); }};
    auto const made = quorum_init({.path = server.url() + "/no/such", .cluster = "shop"});
    ASSERT_FALSE(made);
    EXPECT_THAT(made.error(), HasSubstr("Check that the directory exists"));
}

TEST(WitnessServer, ThatIgnoresIfMatchIsRefused) {
    WebServer const nginx{{"/usr/sbin/nginx", "-c"}, nginx_conf};
    EXPECT_THAT(refusal(nginx), HasSubstr("ignores If-Match"));
    EXPECT_FALSE(std::filesystem::exists(nginx.file("header")));
}

TEST(WitnessServer, ThatChecksAndWritesInTwoStepsIsRefused) {
    WebServer const apache{{"/usr/sbin/apache2", "-DFOREGROUND", "-f"}, [](auto const& dir, int port) { return apache_conf(dir, port, "Digest"); }};
    EXPECT_THAT(refusal(apache), HasSubstr("as one atomic step"));
    EXPECT_FALSE(std::filesystem::exists(apache.file("header")));
}

TEST(WitnessServer, WithWeakETagsIsRefused) {
    WebServer const apache{{"/usr/sbin/apache2", "-DFOREGROUND", "-f"}, [](auto const& dir, int port) { return apache_conf(dir, port, "MTime Size"); }};
    EXPECT_THAT(refusal(apache), HasSubstr("weak ETags"));
}

TEST(WitnessServer, ThatAsksForAPasswordGetsItFromAFile) {
    WebServer const server{lighttpd(), [](auto const& dir, int port) {
                               std::ofstream(dir + "/users") << "alpha:secret\n";
                               return lighttpd_conf(dir, port,
                                                    "auth.backend = \"plain\"\nauth.backend.plain.userfile = \"" + dir +
                                                        "/users\"\nauth.require = (\"\" => (\"method\" => \"basic\", \"realm\" => \"w\", \"require\" => \"valid-user\"))\n");
                           }};
    EXPECT_THAT(refusal(server), HasSubstr("access is denied"));
    std::string const file = server.path("header-file");
    std::ofstream(file) << "# alpha:secret\nAuthorization: Basic YWxwaGE6c2VjcmV0\n";
    ::chmod(file.c_str(), 0644);
    auto made = quorum_init({.path = server.url(), .cluster = "shop", .access = {.header_file = file}});
    ASSERT_FALSE(made);
    EXPECT_THAT(made.error(), HasSubstr("chmod 600"));
    ::chmod(file.c_str(), 0600);
    made = quorum_init({.path = server.url(), .cluster = "shop", .access = {.header_file = file}});
    ASSERT_TRUE(made) << made.error();
    DiskSession a{on(server.url(), NodeIndex::a, 20s, {.header_file = file})};
    EXPECT_EQ(cycle_error(a, slot_of(1, 1)), "");
}

// What a real S3 server (Ceph's) makes of it: tests/system/s3_witness.
TEST(WitnessServer, OfS3GetsSignedRequests) {
    TempDir const dir;
    std::string const file = dir / "key";
    std::ofstream(file) << "AKEXAMPLE:secret\n";
    ::chmod(file.c_str(), 0600);
    int const port = free_port(), listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in const at = loopback(port);
    ASSERT_EQ(::bind(listener, reinterpret_cast<sockaddr const*>(&at), sizeof at), 0);
    ASSERT_EQ(::listen(listener, 1), 0);
    std::string heard;
    std::thread server([&] {
        int const fd = ::accept(listener, nullptr, nullptr);
        char buffer[4096];
        while (heard.find("\r\n\r\n") == std::string::npos) {
            ssize_t const n = ::read(fd, buffer, sizeof buffer);
            if (n <= 0) break;
            heard.append(buffer, static_cast<std::size_t>(n));
        }
        std::string const answer = "HTTP/1.1 412 Precondition Failed\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
        [[maybe_unused]] ssize_t const sent = ::write(fd, answer.data(), answer.size());
        ::close(fd);
    });
    HttpStore store("http://127.0.0.1:" + std::to_string(port) + "/bucket", {.s3_key_file = file, .s3_region = "eu-north-1"}, 20s);
    auto const answer = store.put("slot-1", "abc", Unless::changed("\"e\""));
    server.join();
    ::close(listener);
    ASSERT_TRUE(answer) << answer.error();
    EXPECT_FALSE(answer->taken);
    EXPECT_THAT(heard, HasSubstr("PUT /bucket/slot-1 HTTP/1.1"));
    EXPECT_THAT(heard, HasSubstr("AWS4-HMAC-SHA256 Credential=AKEXAMPLE/"));
    EXPECT_THAT(heard, HasSubstr("/eu-north-1/s3/aws4_request"));
    EXPECT_THAT(heard, HasSubstr("x-amz-content-sha256: ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"));  // FIPS 180-2's example
    EXPECT_THAT(heard, HasSubstr("If-Match: e\r\n"));
    EXPECT_THAT(heard, testing::Not(HasSubstr("secret")));
}

// On a real S3 server: run by tests/system/s3_witness.
TEST(S3Witness, DISABLED_EachNodeReadsWhatTheOtherWrote) {
    std::string const url = std::getenv("S3_WITNESS_URL");
    WitnessSpec const access{.s3_key_file = std::getenv("S3_WITNESS_KEY"), .s3_region = {}};
    auto const made = quorum_init({.path = url, .cluster = "shop", .access = access});
    ASSERT_TRUE(made) << made.error();
    DiskSession a{on(url, NodeIndex::a, 20s, access)}, b{on(url, NodeIndex::b, 20s, access)};
    expect_each_reads_the_other(a, b);
    DiskSession second{on(url, NodeIndex::a, 20s, access)};  // of the same node: the first one's writes are refused from now on
    EXPECT_EQ(cycle_error(second, slot_of(9, 1, Role::alone, 7)), "");
    EXPECT_THAT(cycle_error(a, slot_of(1, 51, Role::alone, 9)), HasSubstr("was changed by another writer"));
}

TEST(WitnessServer, AndNodeProveThemselvesByCertificates) {
    WebServer const server{lighttpd(), [](auto const& dir, int port) {
                               for (std::string const who : {"server", "node"}) {
                                   std::string const make = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=" + who +
                                                            " -addext subjectAltName=IP:127.0.0.1 -keyout " + dir + "/" + who + ".key -out " + dir + "/" + who + ".crt 2>/dev/null";
                                   if (std::system(make.c_str()) != 0) throw std::runtime_error("no certificate: is openssl installed?");
                               }
                               return lighttpd_conf(dir, port,
                                                    "server.modules += (\"mod_openssl\")\nssl.engine = \"enable\"\nssl.privkey = \"" + dir + "/server.key\"\nssl.pemfile = \"" + dir +
                                                        "/server.crt\"\nssl.verifyclient.activate = \"enable\"\nssl.verifyclient.enforce = \"enable\"\nssl.verifyclient.ca-file = \"" + dir +
                                                        "/node.crt\"\n");
                           }};
    std::string const url = "https://127.0.0.1:" + std::to_string(server.port()) + "/cluster";
    WitnessSpec const all{"", server.path("server.crt"), server.path("node.crt"), server.path("node.key")};
    EXPECT_FALSE(quorum_init({.path = url, .cluster = "shop", .access = {.certificate_file = all.certificate_file, .certificate_key_file = all.certificate_key_file}})) << "an unknown server";
    EXPECT_FALSE(quorum_init({.path = url, .cluster = "shop", .access = {.ca_file = all.ca_file}})) << "an unknown node";
    auto const made = quorum_init({.path = url, .cluster = "shop", .access = all});
    ASSERT_TRUE(made) << made.error();
    DiskSession a{on(url, NodeIndex::a, 20s, all)};
    for (std::uint64_t beat = 1; beat < 20; ++beat) ASSERT_EQ(cycle_error(a, slot_of(1, beat)), "");
}

TEST(WitnessAnswerTest, OnlyAStrongETagThatFitsIntoAHeaderCounts) {
    auto const etag = [](std::string const& line) {
        WitnessAnswer answer(100);
        EXPECT_TRUE(answer.header_line("HTTP/1.1 200 OK\r\n"));
        EXPECT_TRUE(answer.header_line(line));
        return answer.etag();
    };
    EXPECT_EQ(etag("ETag: \"12-a\"\r\n"), "\"12-a\"");
    EXPECT_EQ(etag("etag:\"12-a\"\r\n"), "\"12-a\"");
    for (auto const* const bad : {"ETag: W/\"12\"\r\n", "ETag: 12\r\n", "ETag: \"\"\r\n", "ETag: \"a\"b\"\r\n", "ETag: \"a\rb\"\r\n", "ETag: \"a b\"\r\n", "ETag:\r\n", "ETag\r\n"}) EXPECT_EQ(etag(bad), "") << bad;
    EXPECT_EQ(etag("ETag: \"" + std::string(300, 'a') + "\"\r\n"), "");
}

TEST(WitnessAnswerTest, TheLastAnswerCountsAndNothingGrowsWithoutEnd) {
    WitnessAnswer answer(10);
    for (auto const* const line : {"HTTP/1.1 100 Continue\r\n", "ETag: \"old\"\r\n", "Age: 3\r\n", "\r\n", "HTTP/1.1 200 OK\r\n"}) EXPECT_TRUE(answer.header_line(line));
    EXPECT_EQ(answer.etag(), "");
    EXPECT_FALSE(answer.from_cache());
    EXPECT_TRUE(answer.body_part("0123456789"));
    EXPECT_FALSE(answer.body_part("0"));
    int lines = 0;
    while (answer.header_line("X: " + std::string(1000, 'x')) && lines < 1000) ++lines;
    EXPECT_LT(lines, 100);
}
