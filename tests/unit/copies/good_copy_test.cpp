// The newer copy is never overwritten, and what a resynchronisation or a mass deletion replaces is kept.
#include "tests/unit/copies/moment_pair.hpp"

#include "clusterd/features/data/machine/copies/home_texts.hpp"

#include <fcntl.h>

namespace clusterd::copying::test {
namespace {

struct GoodCopy : testing::Test, MomentPair {
    void back_up(char const* node) const { fs::copy(base / node, base / "backup", fs::copy_options::recursive); }
    void restore(char const* node) const {
        fs::copy(base / "backup", base / node, fs::copy_options::recursive | fs::copy_options::overwrite_existing);
    }
    void write_around_a_backup(char const* node) {
        put("file", "old");
        expect_equal_after_a_moment();
        back_up(node);
        put("file", "newer");
        expect_equal_after_a_moment();
    }
    Picture only_kept() const {
        return preserved.size() == 1 ? contents_of(preserved[0]) : Picture{{"folders", std::to_string(preserved.size())}};
    }

    // No event and no time stamp shows this change.
    void corrupt(fs::path const& file) const {
        auto const time = fs::last_write_time(file);
        fs::create_hard_link(file, base / "hidden");
        std::fstream(base / "hidden").put('X');
        fs::last_write_time(base / "hidden", time);
    }
};

TEST_F(GoodCopy, ARestoredOwnerSendsNothingUntilItIsChosen) {
    write_around_a_backup("owner");
    restore("owner");
    EXPECT_THROW(send(), WentBackwards);
    EXPECT_THROW(connect(), WentBackwards);
    EXPECT_EQ(content_of(copy / "file"), "newer");
    owner_history.choose("app");
    connect();
    expect_equal_after_a_moment();
    EXPECT_EQ(only_kept(), (Picture{{"file", "newer"}}));
    EXPECT_FALSE(standby_history.is_behind("app"));
}

TEST_F(GoodCopy, AnOwnerThatWasRestoredWithItsStateLearnsItFromTheStandby) {
    write_around_a_backup("owner");
    restore("owner");
    owner_history = CopyHistory(owner, base / "restored-state", base);
    EXPECT_FALSE(owner_history.is_behind("app"));
    EXPECT_THROW(connect(), WentBackwards);
    EXPECT_TRUE(CopyHistory(owner, base / "restored-state", base).is_behind("app"));
}

TEST_F(GoodCopy, AMomentThatNeverArrivedRaisesNoQuestion) {
    expect_equal_after_a_moment();
    put("file", "unsent");
    before_call = [](char letter) {
        if (letter == MomentCall::letter) throw Interrupted("cut");
    };
    EXPECT_THROW(send(), Interrupted);
    standby_history.learn("app", owner_history.known("app"));
    EXPECT_FALSE(standby_history.is_behind("app"));
    EXPECT_FALSE(owner_history.is_behind("app"));
}

TEST_F(GoodCopy, ADirectoryThatIsAdoptedAgainHasNoPast) {
    expect_equal_after_a_moment();
    fs::remove(base / "owner/app/copy-position");
    EXPECT_TRUE(owner_history.is_behind("app"));
    fs::create_directories(base / "prepared/app");
    EXPECT_FALSE(owner_history.is_behind("app"));
}

TEST_F(GoodCopy, ARestoredStandbyConfirmsNothingAndIsRepaired) {
    write_around_a_backup("standby");
    restore("standby");
    EXPECT_THROW(send({"app"}), Interrupted);
    EXPECT_TRUE(standby_history.is_behind("app"));
    connect();
    expect_equal_after_a_moment();
    EXPECT_FALSE(standby_history.is_behind("app"));
}

TEST_F(GoodCopy, AChangeOnTheStandbyIsNoticedBeforeAStart) {
    fs::create_directory(owned / "new");
    put("new/file", "data");
    expect_equal_after_a_moment();
    std::ofstream(copy / "new/file") << "edit";
    receiver->close();
    EXPECT_TRUE(standby_history.is_behind("app"));
    connect();
    expect_equal_after_a_moment();
    EXPECT_EQ(only_kept(), (Picture{{"new/file", "edit"}}));
}

TEST_F(GoodCopy, AfterAnUncleanStopTheStandbyKeepsWhatDiffersAndWhatOpensIt) {
    fs::create_directory(owned / "level");
    Picture const wanted{{"upload", "whole"},    {"app.db", "pages"},      {"app.db-wal", "log"},
                         {"level/CURRENT", "1"}, {"level/1.ldb", "table"}, {"level/2.log", "log"}};
    for (auto const& [name, content] : wanted) put(name, content);
    put("other.db", "equal");
    put("messages", "one");
    expect_equal_after_a_moment();
    put("messages", "one two");
    for (char const* const name : {"upload", "app.db-wal", "level/2.log"}) put(name, "");
    owner_history.set_unbroken("app", false);
    connect();
    expect_equal_after_a_moment();
    put("app.db", "an ordinary write");
    expect_equal_after_a_moment();
    EXPECT_EQ(only_kept(), wanted);
    EXPECT_THAT(KeptInventory().list(standby, "app").at(0).contents, testing::HasSubstr("upload (5 bytes)"));
}

TEST_F(GoodCopy, AFormerOwnerKeepsOnlyWhatDiffers) {
    put("queue", "sent");
    expect_equal_after_a_moment();
    receiver->close();
    standby.set_state("app", {CopyOrigin::written});
    std::ofstream(copy / "unsent") << "mail";
    connect();
    expect_equal_after_a_moment();
    put("queue", "more");
    expect_equal_after_a_moment();
    EXPECT_EQ(only_kept(), (Picture{{"unsent", "mail"}}));
}

TEST_F(GoodCopy, AComparisonNamesSilentDamageOnTheStandby) {
    put("file", "data");
    put("sound", "data");
    expect_equal_after_a_moment();
    corrupt(copy / "file");
    connect(sender->fingerprints());
    expect_equal_after_a_moment();
    EXPECT_THAT(sender->take_differences(), testing::ElementsAre("app/files/file"));
}

TEST_F(GoodCopy, SilentDamageOnTheOwnerDoesNotDestroyTheStandbysFile) {
    put("file", "data");
    expect_equal_after_a_moment();
    corrupt(owned / "file");
    connect();
    expect_equal_after_a_moment();
    EXPECT_EQ(only_kept(), (Picture{{"file", "data"}}));
}

TEST_F(GoodCopy, AChangeAfterTheHandoverIsNoOrdinaryWrite) {
    put("file", "newer");
    ASSERT_TRUE(send({"app"}));
    owner.set_state("app", {CopyOrigin::handed_over});
    put("file", "old");
    ASSERT_TRUE(send({"app"}));
    EXPECT_EQ(only_kept(), (Picture{{"file", "newer"}}));
}

TEST_F(GoodCopy, ACleanStopCountsForOneStart) {
    expect_equal_after_a_moment();
    owner_history.note_stop("app");
    for (bool const was_clean : {true, false}) {
        fs::remove_all(base / "unbroken");
        owner_history.note_start("app");
        EXPECT_EQ(owner_history.is_unbroken("app"), was_clean);
    }
}

TEST_F(GoodCopy, AChangedModeOnTheStandbyIsRepairedWithoutDisqualifyingIt) {
    put("file", "data");
    expect_equal_after_a_moment();
    fs::permissions(copy / "file", fs::perms::all);
    EXPECT_THROW(send({"app"}), Interrupted);
    EXPECT_FALSE(standby_history.is_behind("app"));
    connect();
    expect_equal_after_a_moment();
    EXPECT_THAT(preserved, testing::IsEmpty());
}

struct MassDeletion : GoodCopy, testing::WithParamInterface<int> {};

TEST_P(MassDeletion, KeepsThePreviousFiles) {
    for (int each = 1; each <= 86; ++each) put(std::to_string(each), "mail");
    expect_equal_after_a_moment();
    Picture const full = contents_of(copy);
    for (int each = 1; each <= 81; ++each) {
        fs::remove(owned / std::to_string(each));
        if (each % GetParam() == 0) expect_equal_after_a_moment();
    }
    put("86", "later");
    expect_equal_after_a_moment();
    EXPECT_EQ(contents_of(base / "standby/app/previous"), full);
}
INSTANTIATE_TEST_SUITE_P(FilesInAMoment, MassDeletion, testing::Values(81, 9));

}  // namespace
}  // namespace clusterd::copying::test
