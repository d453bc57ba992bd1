// The standby takes a change whole or not at all, and only if it can start with it.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/data/machine/files/model/pem.hpp"
#include "clusterd/features/data/machine/files/running/findings.hpp"
#include "clusterd/features/data/machine/files/running/programs.hpp"
#include "clusterd/features/data/machine/files/running/recent_edits.hpp"
#include "clusterd/features/data/machine/files/running/validator.hpp"
#include "tests/unit/files/file_pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sys/mount.h>
#include <thread>

namespace clusterd::files::test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::ThrowsMessage;
using Obstructions = std::map<std::string, Obstruction>;

bool can_preview(std::string const& tree) {
    try {
        run_in_preview({{.path = tree, .writes = {{"first", {}}}}}, [] {});
        return true;
    } catch (Failure const&) {
        return false;
    }
}

void test_on_standby(FilePair& pair, Admission& admission, std::string const& script) {
    Validator const validator({}, {.path = pair.tree(1),
                                   .validate = "sh -c 'cd " + pair.tree(1).string() + "; " + script + "'",
                                   .mounts = std::vector<std::string>{"/srv/shared"}});
    pair.hooks[1].admission = &admission;
    pair.hooks[1].test = [validator](auto const& arrivals) { return validator.run_after(arrivals); };
    pair.boot(1);
}

struct WholeChanges : ::testing::Test, FilePair {
    RecentEdits edits;

    std::vector<Cause> causes_after(Duration time) {
        Exchange made = connect();
        made.run(true);
        std::vector<Cause> causes;
        for (Finding const& each : findings_of(made, edits.in_progress(made.plan(), Instant{} + time)))
            causes.push_back(each.cause);
        return causes;
    }
};

struct StandbyValidation : WholeChanges {
    Admission admission{base + "/admitted", [](auto const&) {}};

    void SetUp() override {
        if (!can_preview(tree(1))) GTEST_SKIP() << "needs root and overlayfs";
    }
};

TEST_F(StandbyValidation, KeepsThePreviousTreeUntilTheCauseIsGone) {
    test_on_standby(*this, admission, "test ! -e sites/new || test -e local/module -a ! -e first");
    put(0, "local/module", "alpha's");
    exchange();
    Listing const before = listing(1);
    put(0, "sites/new", "needs the module");
    fs::remove(tree(0) / "first");
    EXPECT_THAT(causes_after({}), ElementsAre(Cause::files_behind));
    push({});
    EXPECT_EQ(listing(1), before);
    EXPECT_EQ(replicas[0]->way_back(0).size(), 3U);
    put(1, "local/module", "beta's");
    EXPECT_THAT(exchange(), IsEmpty());
}

TEST_F(StandbyValidation, TakesAForcedChangeAndChangesOfABrokenTree) {
    test_on_standby(*this, admission, "test ! -e bad");
    put(0, "bad", "one");
    push({}, true);
    EXPECT_EQ(listing(1)["bad"], "one");
    put(0, "bad", "two");
    EXPECT_THAT(exchange(), IsEmpty());
}

TEST_F(StandbyValidation, APassingFaultLetsNoRejectedChangeIn) {
    test_on_standby(*this, admission, "test ! -e bad -a ! -e ../upgrading");
    put(0, "bad", "bad");
    exchange();
    put(1, "../upgrading", "");
    EXPECT_EQ(exchange(), (Obstructions{{"bad", Obstruction::refused}}));
}

TEST_F(StandbyValidation, CannotJudgePathsOnTheOwnersFilesystems) {
    test_on_standby(*this, admission, "cat /srv/shared/key");
    EXPECT_THAT([&] { hooks[1].test({{.path = tree(1)}}); }, ThrowsMessage<Failure>(HasSubstr("only the owner has mounted")));
}

TEST_F(StandbyValidation, WritesSetsThatPassOnlyTogetherAlsoAfterAPowerCutAtEachStep) {
    FilePair key;
    std::optional<Admission> shared;
    auto const boot_standby = [&] {
        disks[1].steps_left = -1;
        shared.emplace(base + "/admitted", [](auto const&) {});
        for (FilePair* set : {static_cast<FilePair*>(this), &key})
            test_on_standby(*set, *shared, "cmp " + (tree(1) / "first").string() + " " + (key.tree(1) / "first").string());
    };
    boot_standby();
    int step = 0;
    for (bool was_cut = true; was_cut;) {
        std::string const renewed = std::to_string(++step);
        put(0, "first", renewed);
        key.put(0, "first", renewed);
        ASSERT_EQ(key.exchange(), (Obstructions{{"first", Obstruction::refused}})) << step;
        disks[1].steps_left = step;
        try {
            exchange();
            was_cut = false;
        } catch (PowerCut const&) {
        }
        boot_standby();
        ASSERT_EQ(listing(1), key.listing(1)) << step;
        key.exchange();
        ASSERT_THAT(exchange(), IsEmpty()) << step;
        ASSERT_THAT(key.exchange(), IsEmpty()) << step;
    }
    EXPECT_GT(step, 15);
}

TEST_F(StandbyValidation, AFullOrReadOnlyFilesystemGetsNoPartOfAChange) {
    put(0, "disk/small", "small");
    exchange();
    std::thread([this] {
        ASSERT_EQ(::unshare(CLONE_NEWNS), 0);
        ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
        ASSERT_EQ(::mount("tmpfs", (tree(1) / "disk").c_str(), "tmpfs", 0, "size=64k,mode=755"), 0);
        put(1, "disk/small", "small");
        Listing const before = listing(1);
        fs::remove(tree(0) / "first");
        put(0, "disk/large", std::string(1U << 20U, 'x'));
        EXPECT_THAT([&] { exchange(); }, ThrowsMessage<Failure>(HasSubstr("no room")));
        EXPECT_EQ(::mount(nullptr, (tree(1) / "disk").c_str(), nullptr, MS_REMOUNT | MS_RDONLY, nullptr), 0);
        EXPECT_THAT([&] { exchange(); }, ThrowsMessage<Failure>(HasSubstr("Read-only")));
        EXPECT_TRUE(listing(1) == before);
    }).join();
}

TEST_F(WholeChanges, ARenameWaitsForTheFileThatIncludesItAndOtherChangesDoNot) {
    put(0, "main", "include first; certificate cert;");
    put(0, "cert", "old");
    exchange();
    put(1, "main", "include first; # beta");
    Listing expected = listing(1);
    put(0, "main", "include snippets/second; certificate cert;");
    put(0, "saved-together", "new");
    exchange();
    fs::remove(tree(0) / "first");
    put(0, "snippets/second", "first");
    exchange();
    put(0, "cert", expected["cert"] = "renewed");
    EXPECT_EQ(exchange()["first"], Obstruction::tied);
    EXPECT_EQ(listing(1), expected);
    replicas[1]->revert(replicas[1]->way_back(0), "reverted");
    EXPECT_THAT(exchange(), IsEmpty());
}

TEST_F(WholeChanges, RecordsAndBackupsOfToolsBlockNothing) {
    put(0, ".git/index", "common");
    exchange();
    for (char const* path : {".git/index", ".git/FETCH_HEAD", "csr/0001_csr-certbot.pem", "first.dpkg-dist"})
        for (std::size_t node = 0; node < 2; ++node) put(node, path, std::to_string(node));
    put(0, "first", "checked out");
    EXPECT_THAT(causes_after({}), IsEmpty());
    EXPECT_EQ(listing(1)["first"], "checked out");
    EXPECT_EQ(listing(1)[".git/index"], "0");
    EXPECT_EQ(listing(1)["csr/0001_csr-certbot.pem"], "1");
    EXPECT_FALSE(is_by_product("/etc/nginx/sites-enabled/default.bak"));
}

TEST_F(WholeChanges, AnEditOnTheStandbyIsAConflictOnlyIfItLasts) {
    causes_after({});
    put(1, "first", "by Ansible");
    EXPECT_THAT(causes_after({}), ElementsAre(Cause::files_pending));
    EXPECT_THAT(causes_after(std::chrono::minutes(6)), ElementsAre(Cause::files_conflict));
    put(0, "first", "by Ansible");
    EXPECT_THAT(causes_after(std::chrono::minutes(7)), IsEmpty());
    edits.lose_track();
    put(1, "first", "while apart");
    EXPECT_THAT(causes_after(std::chrono::minutes(8)), ElementsAre(Cause::files_conflict));
}

TEST_F(WholeChanges, FilesOfOtherPackageVersionsAreNoConflict) {
    put(1, "first", "of an older package");
    for (std::size_t node = 0; node < 2; ++node) {
        EXPECT_THAT(causes_after({}), ElementsAre(Cause::files_conflict));
        hooks[node].packaged = [](Paths const& paths) { return paths; };
        boot(node);
    }
    EXPECT_THAT(causes_after(std::chrono::hours(9)), ElementsAre(Cause::files_pending));
}

TEST(PackagedFiles, AreRecognisedByDpkgsChecksums) {
    if (!fs::exists("/etc/dpkg/origins/debian")) GTEST_SKIP() << "needs dpkg";
    EXPECT_THAT(packaged_files("/etc/dpkg", {"origins/debian", "origins/default"}), ElementsAre("origins/debian"));
}

// The link is switched after the last GreetCall.
TEST_F(WholeChanges, ASwitchedLinkIsRefusedUntilAComparisonHasJudgedIt) {
    fs::rename(tree(0), base + "/one");
    fs::create_symlink("one", tree(0));
    EXPECT_THAT(exchange(), IsEmpty());
    put(0, "../two/first", "second");
    fs::remove(tree(0));
    fs::create_symlink("two", tree(0));
    replicas[0]->refresh();
    EXPECT_THAT([&] { replicas[0]->serve(request_of(ValidateCall{})); }, ThrowsMessage<Failure>(HasSubstr("was switched")));
}

TEST_F(WholeChanges, AStoredPatternWithACommaStillProtectsItsFiles) {
    compared.files.exclude = {"first,", "*.log"};
    put(0, "first", "alpha's own");
    EXPECT_THAT(exchange(), IsEmpty());
    EXPECT_EQ(listing(1)["first"], "first");
}

TEST_F(WholeChanges, ACertificateThatIsCutAnywhereIsRejected) {
    std::string const whole = "-----BEGIN CERTIFICATE-----\nMAcB\r\nAgME\nBQYH\n-----END CERTIFICATE-----";
    put(0, "site.crt", whole);
    EXPECT_THAT(exchange(), IsEmpty());
    for (std::size_t size = 0; size < whole.size(); ++size) EXPECT_TRUE(damages_pem("site", whole, whole.substr(0, size))) << size;
    EXPECT_FALSE(damages_pem("README", "", "It begins with\n-----BEGIN CERTIFICATE-----\n"));
    put(0, "site.crt", std::string(whole).erase(whole.find("AgME"), 5));
    EXPECT_EQ(exchange(), (Obstructions{{"site.crt", Obstruction::rejected}}));
}

}  // namespace
}  // namespace clusterd::files::test
