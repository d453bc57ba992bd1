// The parts of the MariaDB engine that need no server. The lab's scenarios (tests/lab/scenarios/mariadb.py) test the rest.
#include "clusterd/platform/os/files.hpp"
#include "resources/replication/mariadb/backup_channel.hpp"
#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/gtid.hpp"
#include "resources/replication/mariadb/provenance.hpp"
#include "resources/replication/mariadb/session.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <netinet/in.h>
#include <pwd.h>
#include <fstream>

namespace clusterd::mariadb {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

GtidList gtids(std::string_view text) {
    return *parse_gtids(text);
}

TEST(MariadbGtid, PositionNamesTheLastPromotionAndCountsAllDomains) {
    EXPECT_EQ(log_position(gtids("3-9-5,0-4000000000-17")), (LogPosition{"4000000000", 22}));
    EXPECT_FALSE(log_position(gtids("0-7-15")).reaches(log_position(gtids("0-8-12"))));
}

TEST(MariadbGtid, OldPrimaryWithUnsentTransactionsIsNotIncluded) {
    GtidList const new_primary = gtids("0-7-10,0-8-20");
    EXPECT_TRUE(includes(new_primary, gtids("0-7-10")));
    EXPECT_FALSE(includes(new_primary, gtids("0-7-11")));
    EXPECT_FALSE(includes(new_primary, gtids("0-9-1")));
    EXPECT_FALSE(includes(new_primary, gtids("0-7-10,1-7-1")));
}

TEST(MariadbGtid, LaterPositionIsChosenForEachDomain) {
    EXPECT_EQ(format_gtids(later_of(gtids("0-1-5,1-1-9"), gtids("0-2-6,1-2-9,2-2-1"))), "0-2-6,1-1-9,2-2-1");
}

TEST(MariadbGtid, InvalidTextIsRefused) {
    for (char const* const text : {"0-1", "0-1-2,", "0-4294967296-1", "0-1--2", "0-1-2 "}) EXPECT_FALSE(parse_gtids(text)) << text;
}

TEST(MariadbSession, LiteralQuotesApostrophesAndBackslashes) {
    EXPECT_EQ(literal(R"(a'; \)"), R"('a''; \\')");
}

// The words are those that MariaDB documents for version 12.
TEST(MariadbAnswers, ReadOnlyIsANumberOrAWord) {
    for (char const* const text : {"0", "OFF"}) EXPECT_FALSE(*parse_read_only(text)) << text;
    for (char const* const text : {"1", "ON", "NO_LOCK", "NO_LOCK_NO_ADMIN"}) EXPECT_TRUE(*parse_read_only(text)) << text;
    for (char const* const text : {"", "2", "SOMETIMES"}) EXPECT_FALSE(parse_read_only(text)) << text;
}

TEST(MariadbAnswers, UntestedVersionGetsAWarning) {
    EXPECT_EQ(version_warning("10.11.19-MariaDB-0+deb12u1-log"), "");
    EXPECT_EQ(version_warning("11.8.3-MariaDB-0+deb13u1 from Debian-log"), "");
    EXPECT_THAT(version_warning("12.0.2-MariaDB-log"), HasSubstr("has version 12.0"));
    EXPECT_THAT(version_warning("10.6.21-17-MariaDB-enterprise"), HasSubstr("has version 10.6"));
    EXPECT_THAT(version_warning("unknown"), HasSubstr("instead of a version"));
}

TEST(MariadbAnswers, BackupPositionNeedsAFileAndANumber) {
    EXPECT_EQ(parse_binlog_info("bin.000001\t1587\t0-1-6\n")->offset, 1587U);
    for (char const* const text : {"", "bin.000001", "\t4", "bin.000001\t4x"}) EXPECT_FALSE(parse_binlog_info(text)) << text;
}

TEST(MariadbChannel, OnlyTheAnnouncedSenderIsHeardAndAnEarlyEndIsAnError) {
    UniqueFd const reservation(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof address;
    int const yes = 1;
    ASSERT_EQ(bind(reservation.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(setsockopt(reservation.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes), 0);
    ASSERT_EQ(getsockname(reservation.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    ChannelRoute const route{"127.0.0.1", "127.0.0.1", ntohs(address.sin_port)};
    ChannelKeys const replica;
    ChannelKeys const primary;
    BackupChannel receiver(route, [] { return false; });
    ASSERT_TRUE(receiver.listen());
    for (auto const& [keys, text] : {std::pair(ChannelKeys(), "wrong"), std::pair(primary, "right")}) {
        BackupChannel sender(route, [] { return false; });
        ASSERT_TRUE(sender.connect(keys, replica.public_text()) && sender.send(text));
    }
    ASSERT_TRUE(receiver.accept(replica, primary.public_text()));
    EXPECT_EQ(receiver.receive()->bytes, "right");
    EXPECT_THAT(receiver.receive().error(), HasSubstr("ended early"));
}

class MariadbData : public testing::Test {
protected:
    static fs::path temporary_directory() {
        std::string name = fs::temp_directory_path() / "clusterd-test-XXXXXX";
        return mkdtemp(name.data());
    }
    void SetUp() override { fs::create_directory(root); }
    void TearDown() override { fs::remove_all(top); }

    void put(std::string const& name, std::string const& content) const {
        fs::create_directories((root / name).parent_path());
        std::ofstream(root / name) << content;
    }
    std::string get(std::string const& name) const {
        auto const content = os::read_file(root / name, 100);
        return content ? *content : "(missing)";
    }
    void put_database(std::string const& place, std::string const& content) const {
        for (char const* const name : {"mysql/db.MAD", "shop/orders.ibd", "ibdata1", "clusterd-bin.000001"})
            put(place + name, content);
        put(place + identity_file, "0 durable");
    }
    void expect_replaced() const {
        for (char const* const name : {"mysql/db.MAD", "shop/orders.ibd", "ibdata1"}) EXPECT_EQ(get(name), "new") << name;
        EXPECT_EQ(get(".clusterd/replaced-binlogs/clusterd-bin.000001"), "old");
        EXPECT_FALSE(directory.has_unfinished_work());
    }

    void put_sealed_database(Provenance::Moment moment) const {
        put_database("", "old");
        ASSERT_TRUE(provenance.seal({.id = 5}, moment));
    }
    bool looks_foreign() const {
        CopyIdentity const found = *provenance.examine(false);
        EXPECT_EQ(found.id != 5, found.origin == Origin::foreign);
        EXPECT_EQ(provenance.examine(false)->id, found.id);
        return found.origin == Origin::foreign;
    }
    void back_up() const { fs::copy(root, top / "backup", fs::copy_options::recursive); }
    void restore() const {
        fs::remove_all(root);
        fs::rename(top / "backup", root);
    }

    fs::path const top = temporary_directory();
    fs::path const root = top / "data";
    Provenance const provenance{root, getpwuid(geteuid())->pw_name, top / "serial"};
    DataDirectory const directory{root, getpwuid(geteuid())->pw_name};
};

TEST_F(MariadbData, AnyUnknownFileIsContent) {
    put("lost+found/1", "");
    EXPECT_TRUE(directory.is_empty());
    put("anything", "");
    EXPECT_FALSE(directory.is_empty());
}

TEST_F(MariadbData, CrashKeepsTheSealAndAnotherServerBreaksIt) {
    put_sealed_database(Provenance::Moment::in_use);
    put("ibdata1", "written by our server");
    EXPECT_FALSE(looks_foreign());
    fs::remove(root / "ibtmp1");
    EXPECT_TRUE(looks_foreign());
}

TEST_F(MariadbData, PackageUpgradeKeepsTheSealAndARestoredTableBreaksIt) {
    put_sealed_database(Provenance::Moment::stopped);
    for (auto const& entry : fs::recursive_directory_iterator(root))
        ASSERT_EQ(chown(entry.path().c_str(), geteuid(), getegid()), 0);
    put("debian-11.8.flag", "");
    EXPECT_FALSE(looks_foreign());
    put("shop/orders.ibd", "restored");
    EXPECT_TRUE(looks_foreign());
}

TEST_F(MariadbData, RestoreWithOurFilesIsForeign) {
    put_sealed_database(Provenance::Moment::in_use);
    back_up();
    restore();
    EXPECT_TRUE(looks_foreign());
}

TEST_F(MariadbData, RolledBackSnapshotIsForeign) {
    put_sealed_database(Provenance::Moment::in_use);
    std::string const earlier = get("ibtmp1");
    ASSERT_TRUE(provenance.seal({.id = 5}, Provenance::Moment::stopped));
    put("ibtmp1", earlier);
    EXPECT_TRUE(looks_foreign());
}

TEST_F(MariadbData, CopyOfVersion020IsOursUntilItIsRestored) {
    put_database("", "old");
    put(identity_file, "5 durable");
    back_up();
    EXPECT_FALSE(looks_foreign());
    restore();
    EXPECT_TRUE(looks_foreign());
}

TEST_F(MariadbData, UnparsableIdIsForeign) {
    put_database("", "old");
    put(identity_file, "5 dur");
    EXPECT_TRUE(looks_foreign());
}

TEST_F(MariadbData, RestoreDuringAnInterruptedReplacementIsSetAside) {
    put_sealed_database(Provenance::Moment::stopped);
    put_database(".clusterd/complete/", "new");
    fs::create_directory(root / ".clusterd/old");
    ASSERT_TRUE(directory.recover());
    EXPECT_EQ(get(fs::directory_iterator(root / ".clusterd")->path() / "shop/orders.ibd"), "old");
}

TEST_F(MariadbData, IdEndsWithTheSystemDatabase) {
    put_database("", "old");
    ASSERT_TRUE(provenance.store({INT64_MAX, true}));
    EXPECT_TRUE(provenance.identity()->ends_with_process);
    ASSERT_TRUE(provenance.store({5, false}));
    EXPECT_EQ(provenance.identity()->id, 5U);
    EXPECT_FALSE(provenance.identity()->ends_with_process);
    fs::remove_all(root / "mysql");
    EXPECT_EQ(provenance.identity()->id, 0U);
}

TEST_F(MariadbData, ForeignOrMissingDirectoryIsRefused) {
    EXPECT_TRUE(directory.check());
    put("letters.txt", "");
    EXPECT_THAT(directory.check().error(), HasSubstr("is not empty"));
    EXPECT_THAT(DataDirectory(root / "none", "mysql").check().error(), HasSubstr("install -d -o mysql"));
    EXPECT_THAT(DataDirectory(root, "no-such-user").check().error(), HasSubstr("does not exist"));
}

TEST_F(MariadbData, ReplacementKeepsThePackagesFlag) {
    put_database("", "old");
    put("debian-10.11.flag", "flag");
    ASSERT_TRUE(directory.begin_staging());
    put_database(".clusterd/new/", "new");
    ASSERT_TRUE(directory.commit_staging());
    expect_replaced();
    EXPECT_EQ(get("debian-10.11.flag"), "flag");
}

TEST_F(MariadbData, IncompleteRebuildLeavesTheOldData) {
    put_database("", "old");
    put_database(".clusterd/new/", "new");
    put(".clusterd/dump.sql", "");
    ASSERT_TRUE(directory.recover());
    EXPECT_EQ(get("shop/orders.ibd"), "old");
    EXPECT_FALSE(directory.has_unfinished_work());
}

TEST_F(MariadbData, ReplacementContinuesWhileOldDataMovesOut) {
    put_database(".clusterd/old/", "old");
    put_database(".clusterd/complete/", "new");
    fs::rename(root / ".clusterd/old/ibdata1", root / "ibdata1");
    EXPECT_TRUE(directory.check());
    EXPECT_FALSE(directory.is_empty());
    ASSERT_TRUE(directory.recover());
    expect_replaced();
}

TEST_F(MariadbData, ReplacementContinuesWhileNewDataMovesIn) {
    put_database(".clusterd/old/", "old");
    put_database(".clusterd/incoming/", "new");
    fs::rename(root / ".clusterd/incoming/shop", root / "shop");
    ASSERT_TRUE(directory.recover());
    expect_replaced();
}

}  // namespace
}  // namespace clusterd::mariadb
