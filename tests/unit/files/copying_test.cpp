// What is copied between two replicas, and what is not.
#include "clusterd/features/data/machine/files/running/programs.hpp"
#include "clusterd/features/data/machine/files/running/watcher.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "tests/unit/files/file_pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::files::test {
namespace {

using ::testing::HasSubstr;
using ::testing::ThrowsMessage;
using Conflicts = std::map<std::string, Obstruction>;

struct Copying : ::testing::Test, FilePair {};

TEST_F(Copying, CarriesLinksModesLargeFilesAndOddNames) {
    put(0, "archive/cert1.pem", std::string(2 * bytes_in_a_call + 7, 'x'));
    put(0, "live/-a \n\xff*", "");
    fs::create_symlink("../archive/cert1.pem", tree(0) / "live/cert.pem");
    fs::permissions(tree(0) / "archive", fs::perms(02750));
    fs::remove(tree(0) / "first");
    EXPECT_EQ(exchange(), Conflicts());
    EXPECT_TRUE(listing(0) == listing(1));
    EXPECT_EQ(fs::status(tree(1) / "archive").permissions(), fs::perms(02750));
}

TEST_F(Copying, LeavesExcludedFilesAlone) {
    put(0, "local/own", "alpha");
    put(1, "local/own", "beta");
    put(1, ".first.swp", "an open editor");
    EXPECT_EQ(exchange(), Conflicts());
    EXPECT_EQ(listing(1)["local/own"], "beta");
}

TEST_F(Copying, IgnoresTheWorkingFilesOfDpkgCertbotAndEmacs) {
    for (char const* name : {"first.dpkg-new", "first.dpkg-tmp", ".certbot.lock", "#first#"}) put(1, name, "in use");
    EXPECT_EQ(exchange(), Conflicts());
}

// tar does this to each directory and link that it unpacks.
TEST_F(Copying, SettingATimeStampIsNoUnfinishedWrite) {
    fs::create_symlink("first", tree(0) / "link");
    Watcher watcher({.path = tree(0)});
    watcher.scan_begins();
    watcher.watch_directory(open_real_directory(tree(0)).get(), "");
    std::array<timespec, 2> const times{{{0, UTIME_OMIT}, {1, 0}}};
    for (char const* name : {".", "link"})
        ASSERT_EQ(::utimensat(AT_FDCWD, (tree(0) / name).c_str(), times.data(), AT_SYMLINK_NOFOLLOW), 0);
    watcher.read_events();
    Instant const soon = boot_now() + std::chrono::seconds(1);
    EXPECT_TRUE(watcher.scan_due() < soon);

    watcher.scan_begins();
    std::ofstream unfinished(tree(0) / "first");
    watcher.read_events();
    EXPECT_TRUE(watcher.scan_due() > soon);
}

TEST_F(Copying, ATreeWithOnlyItsHiddenFilesLeftIsEmptied) {
    put(0, ".git/HEAD", "main");
    exchange();
    fs::remove(tree(0) / "first");
    EXPECT_EQ(exchange(), (Conflicts{{"first", Obstruction::tree_gone}}));
    push({}, true);
    fs::remove(tree(0) / ".git/HEAD");
    EXPECT_EQ(exchange(), (Conflicts{{".git/HEAD", Obstruction::tree_gone}}));
}

TEST_F(Copying, AConflictHoldsUpOnlyItsOwnPathAndOutlastsAFailover) {
    put(1, "first", "upgraded");
    put(0, "cert", "renewed");
    EXPECT_EQ(exchange(), (Conflicts{{"first", Obstruction::not_by_owner}}));
    EXPECT_EQ(listing(1)["cert"], "renewed");
    owner = 1;
    boot(0);
    boot(1);
    put(0, "cert", "wrong");
    EXPECT_EQ(exchange().size(), 2U);
    push({.source = 1, .paths = {"first"}});
    EXPECT_EQ(listing(0), (Listing{{"cert", "wrong"}, {"first", "upgraded"}}));
}

TEST_F(Copying, AnEmptiedOrMissingTreeIsNoDeletion) {
    fs::remove(tree(0) / "first");
    EXPECT_EQ(exchange(), (Conflicts{{"first", Obstruction::tree_gone}}));
    EXPECT_THAT([&] { push({}); }, ThrowsMessage<Failure>(HasSubstr("is empty")));
    fs::remove(tree(0));
    EXPECT_EQ(exchange().size(), 2U);
    EXPECT_THAT([&] { push({}, true); }, ThrowsMessage<Failure>(HasSubstr("is missing")));
    put(0, "new", "new");
    exchange();
    EXPECT_EQ(listing(1)["first"], "first");
    replicas[0]->revert(replicas[0]->way_back(0), "reverted");
    EXPECT_EQ(exchange(), Conflicts());
}

TEST_F(Copying, AReinstalledOwnerCopiesNothing) {
    fs::remove_all(archive(0));
    put(0, "first", "the package's");
    put(0, "default", "the package's");
    boot(0);
    EXPECT_EQ(exchange(), (Conflicts{{"default", Obstruction::never_equal}, {"first", Obstruction::never_equal}}));
}

TEST_F(Copying, AChangeIsWholeOrAbsentAfterAPowerCutAtEachStep) {
    for (int step = 1;; ++step) {
        for (char const* name : {"cert", "private/key"}) put(0, name, name + std::to_string(step));
        Listing const before = listing(1);
        disks[1].steps_left = step;
        try {
            exchange();
            EXPECT_GT(step, 20);
            return;
        } catch (PowerCut const&) {
            disks[1].steps_left = -1;
        }
        boot(1);
        EXPECT_THAT(listing(1), ::testing::AnyOf(before, listing(0))) << step;
        ASSERT_EQ(exchange(), Conflicts());
    }
}

TEST_F(Copying, KeepsABoundedHistory) {
    for (std::size_t count = 0; count < most_versions + 20; ++count) {
        put(0, "first", std::to_string(count));
        replicas[0]->refresh();
    }
    EXPECT_EQ(names_in_directory(open_real_directory(archive(0)).get(), "").size(), most_versions + 2);
    replicas[0]->revert(replicas[0]->way_back(replicas[0]->ledger().versions.front().number), "reverted");
    exchange();
    EXPECT_EQ(listing(1)["first"], "20");
}

TEST_F(Copying, RefusesASetAboveTheLimit) {
    fs::resize_file(tree(0) / "first", most_bytes + 1);
    EXPECT_THAT([&] { exchange(); }, ThrowsMessage<Failure>(HasSubstr("on alpha, the set exceeds the limit of 512 MiB")));
}

TEST_F(Copying, RepairsADamagedArchiveFromTheTree) {
    put(0, "first", "second");
    replicas[0]->refresh();
    for (auto const& file : fs::directory_iterator(archive(0)))
        if (text_in(file) == "second") fs::resize_file(file, 3);
    EXPECT_THROW(exchange(), Interrupted);
    exchange();
    EXPECT_EQ(listing(1)["first"], "second");
}

TEST_F(Copying, ValidatesAsRootOnlyWhatRootAloneCanWrite) {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    auto const user = [&] { return run_validation({.path = tree(0), .validate = "sh -c 'id -u; exit 1'"}).output; };
    EXPECT_EQ(user(), "0");
    ASSERT_EQ(::chown((tree(0) / "first").c_str(), 1, 1), 0);
    EXPECT_EQ(user(), "1");
    fs::create_symlink(tree(1) / "first", tree(0) / "included");
    fs::permissions(tree(1), fs::perms::all);
    EXPECT_EQ(user(), "65534");
}

TEST_F(Copying, FindsOtherUsersFilesThatTheTreeIncludes) {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    auto const user = [&] { return run_validation({.path = tree(0), .validate = "sh -c 'id -u; exit 1'"}).output; };
    ASSERT_EQ(::chown((tree(1) / "first").c_str(), 1, 1), 0);
    put(1, "outer.conf", "Include first\ninclude outer.conf\n");
    put(0, "sites-available/shop", "server { include \"" + tree(1).string() + "/*.conf\"; }\n");
    put(0, "first", "# include ../tree1/first;\nssl_certificate " + tree(1).string() + "/first;\n");
    EXPECT_EQ(user(), "0");
    fs::create_symlink("sites-available/shop", tree(0) / "enabled");
    EXPECT_EQ(user(), "1");
}

TEST_F(Copying, SyncsManyFilesTogetherAndLeavesNoneHalfWritten) {
    for (std::size_t number = 0; number < files_in_a_batch; ++number)
        put(0, std::to_string(number), "file " + std::to_string(number));
    disks[0].syncs = disks[1].syncs = 0;
    // Each file takes six steps, and the last one gives it its name.
    disks[1].steps_left = static_cast<int>(files_in_a_batch * 11 / 2);
    EXPECT_THROW(exchange(), PowerCut);
    EXPECT_EQ(listing(1)["0"], "file 0");
    EXPECT_FALSE(listing(1).contains("99"));
    EXPECT_LT(disks[0].syncs + disks[1].syncs, 20);
    disks[1].steps_left = -1;
    boot(1);
    EXPECT_EQ(listing(1), listing(0));
}

TEST(ChangesInWords, NamesDeletions) {
    EXPECT_EQ(changes_in_words("/e", {{"a", Entry{}}}), "the deletion of /e/a");
    EXPECT_EQ(changes_in_words("/e", {{"a", Entry{}}, {"b", Entry{.kind = EntryKind::file}}}), "/e/b, and the deletion of /e/a");
}

TEST_F(Copying, FindsOtherUsersFilesInsideTheWordsOfTheValidateCommand) {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    std::string const file = tree(1) / "first";
    ASSERT_EQ(::chown(file.c_str(), 1, 1), 0);
    for (std::string const& command : {"sh -c 'id -u; exit 1' --config=" + file, "sh -c 'id -u; : " + file + "; exit 1'"})
        EXPECT_EQ(run_validation({.path = tree(0), .validate = command}).output, "1") << command;
}

}  // namespace
}  // namespace clusterd::files::test
