// What follows from one node to the other, and what is refused.
#include "tests/unit/accounts/model_node.hpp"

#include <gmock/gmock.h>

namespace clusterd::accounts {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using Weight = AccountProblem::Weight;

class Following : public testing::Test {
public:
    Following() {
        alpha.adduser("bob", 1001);
        alpha.type("groupadd --gid=1100 office");
        alpha.type("gpasswd -a bob office");
    }

    void exchange() {
        alpha.work();
        beta.work(alpha.record);
        alpha.work(beta.record);
        EXPECT_EQ(record_text(alpha.record), record_text(beta.record));
    }

    void move() {
        std::swap(alpha.selection().is_owned, beta.selection().is_owned);
        exchange();
    }

    void select(Texts const& users, Texts const& groups, Texts const& except = {}) {
        for (ModelNode* const node : {&alpha, &beta}) {
            node->selection().users = users;
            node->selection().groups = groups;
            node->selection().except = except;
        }
    }

    ModelNode alpha{true}, beta{false};
};

TEST_F(Following, AUserArrivesWithEqualIdsAndNoLogin) {
    exchange();
    EXPECT_EQ(beta.user("bob").id, 1001);
    EXPECT_EQ(beta.user("bob").group_id, 1001);
    EXPECT_EQ(beta.user("bob").home, "/home/bob");
    EXPECT_FALSE(beta.user("bob").has_login());
    EXPECT_TRUE(beta.is_in("bob", "office"));
    EXPECT_THAT(alpha.log, IsEmpty());
}

TEST_F(Following, ChangesFollowFromEitherOwner) {
    exchange();
    alpha.type("gpasswd -d bob office");
    alpha.type("usermod --lock --expiredate=20000 bob");
    move();
    EXPECT_FALSE(beta.is_in("bob", "office"));
    EXPECT_TRUE(beta.user("bob").is_locked);
    EXPECT_EQ(beta.user("bob").expires, 20000);
    exchange();
    beta.type("usermod --unlock --expiredate=-1 bob");
    beta.adduser("eve", 1002);
    beta.type("gpasswd -a eve office");
    exchange();
    EXPECT_FALSE(alpha.user("bob").is_locked);
    EXPECT_EQ(alpha.user("bob").expires, -1);
    EXPECT_EQ(alpha.user("bob").shell, "/bin/bash");
    EXPECT_TRUE(alpha.is_in("eve", "office"));
}

TEST_F(Following, ARemovalLocksAndTheIdCanBeUsedAgain) {
    exchange();
    alpha.deluser("bob");
    exchange();
    EXPECT_TRUE(beta.user("bob").is_locked);
    EXPECT_EQ(beta.user("bob").expires, 1);
    EXPECT_FALSE(beta.is_in("bob", "office"));
    move();
    EXPECT_FALSE(alpha.has("bob"));
    move();
    alpha.adduser("dave", 1001);
    exchange();
    EXPECT_EQ(beta.user("dave").id, 1001);
    EXPECT_THAT(beta.problems, IsEmpty());
}

TEST_F(Following, ANewUserOfARemovedNameInheritsNothing) {
    exchange();
    move();
    beta.deluser("bob");
    exchange();
    beta.adduser("bob", 1007);
    exchange();
    EXPECT_EQ(alpha.user("bob").id, 1007);
    EXPECT_EQ(alpha.user("bob").expires, -1);
    EXPECT_TRUE(alpha.user("bob").is_locked) << "the old password must not work again";
    EXPECT_FALSE(alpha.user("bob").has_shell());
    EXPECT_FALSE(alpha.is_in("bob", "office"));
}

TEST_F(Following, AReinstalledOwnerRemovesNobody) {
    exchange();
    beta.selection().is_owned = false;
    alpha = ModelNode(true);
    exchange();
    EXPECT_TRUE(alpha.is_in("bob", "office"));
    EXPECT_FALSE(beta.user("bob").is_locked);
}

TEST_F(Following, RestoredFilesUndoNothing) {
    for (bool const keeps_dates : {true, false}) {
        alpha.type("gpasswd -a bob office");
        exchange();
        Look const backup = alpha.look;
        std::string const name = keeps_dates ? "eve" : "fay";
        alpha.adduser(name, keeps_dates ? 1002 : 1003);
        alpha.type("gpasswd -d bob office");
        exchange();
        alpha.tables() = backup.tables;
        if (keeps_dates) alpha.look.stamps.written = backup.stamps.written;
        exchange();
        EXPECT_TRUE(alpha.has(name));
        EXPECT_FALSE(beta.user(name).is_locked);
        EXPECT_FALSE(alpha.is_in("bob", "office"));
    }
}

TEST_F(Following, ARestoredMachineBringsNobodyBack) {
    exchange();
    ModelNode backup = alpha;
    alpha.deluser("bob");
    exchange();
    for (bool const has_state : {true, false}) {
        alpha = backup;
        if (!has_state) {
            alpha.record = {};
            alpha.memory = {};
        }
        exchange();
        EXPECT_EQ(alpha.user("bob").expires, 1);
        EXPECT_FALSE(alpha.is_in("bob", "office"));
    }
}

TEST_F(Following, ChangesOnTheStandbyAreUndoneAndItsOwnUsersStay) {
    beta.adduser("local", 1500);
    exchange();
    beta.deluser("bob");
    beta.adduser("early", 1501);
    exchange();
    EXPECT_TRUE(beta.is_in("bob", "office"));
    EXPECT_FALSE(alpha.has("early"));
    move();
    EXPECT_TRUE(alpha.has("early"));
    EXPECT_FALSE(alpha.has("local"));
    beta.type("gpasswd -a local office");
    exchange();
    EXPECT_TRUE(alpha.is_in("local", "office"));
    EXPECT_EQ(alpha.user("local").group_id, 1500);
}

TEST_F(Following, ChangesThatWereMadeApartAreCombined) {
    exchange();
    alpha.adduser("eve", 1002);
    alpha.work();
    std::swap(alpha.selection().is_owned, beta.selection().is_owned);
    beta.type("gpasswd -d bob office");
    beta.work();
    exchange();
    EXPECT_TRUE(beta.has("eve"));
    EXPECT_FALSE(alpha.is_in("bob", "office"));
}

TEST_F(Following, PrivilegeNeverFollows) {
    alpha.adduser("boss", 1000);
    alpha.adduser("ops", 1002);
    alpha.adduser("dba", 1003);
    alpha.type("groupadd --gid=1200 dbas");
    alpha.type("groupadd --gid=1201 docker");
    for (char const* const line : {"boss sudo", "boss office", "dba dbas", "bob staff", "bob docker"})
        alpha.type(std::string("gpasswd -a ") + line);
    alpha.tables().sudoers = parse_sudoers("ops ALL=(ALL) ALL\n%dbas ALL=(postgres) ALL\n").names;
    exchange();
    EXPECT_EQ(beta.tables().users.size(), 2U);
    for (char const* const name : {"boss", "ops", "dba", "dbas", "docker"})
        EXPECT_FALSE(beta.tables().groups.contains(name)) << name;
    EXPECT_FALSE(beta.is_in("bob", "staff"));
}

TEST_F(Following, OfALaterAdministratorOnlyRestrictionsFollow) {
    exchange();
    alpha.type("gpasswd -a bob sudo");
    alpha.type("groupadd --gid=1101 sales");
    alpha.type("gpasswd -a bob sales");
    alpha.type("gpasswd -d bob office");
    exchange();
    EXPECT_FALSE(beta.is_in("bob", "sudo") || beta.is_in("bob", "sales") || beta.is_in("bob", "office"));
    EXPECT_EQ(alpha.problems.at({Kind::uid, "bob"}).weight, Weight::note);
    move();
    beta.deluser("bob");
    exchange();
    EXPECT_THAT(alpha.log, IsEmpty());
}

TEST_F(Following, AFormerAdministratorCatchesUp) {
    exchange();
    alpha.type("gpasswd -a bob sudo");
    alpha.type("usermod --home=/srv/bob bob");
    exchange();
    EXPECT_EQ(beta.user("bob").home, "/home/bob");
    alpha.type("gpasswd -d bob sudo");
    exchange();
    EXPECT_EQ(beta.user("bob").home, "/srv/bob");
}

TEST_F(Following, TheReceiverChecksItsOwnSudoersAndSelection) {
    alpha.adduser("eve", 1002);
    alpha.adduser("fay", 1003);
    beta.tables().sudoers = {"%office", "#1002"};
    beta.selection().except = {"fay"};
    exchange();
    EXPECT_FALSE(beta.tables().groups.contains("office") || beta.has("eve") || beta.has("fay"));
    EXPECT_THAT(beta.problems.at({Kind::gid, "office"}).message, HasSubstr("privileged"));
    EXPECT_TRUE(beta.has("bob"));
}

TEST_F(Following, NobodyJoinsThePrivateGroupOfTheReceiversAdministrator) {
    alpha.adduser("eve", 1002);
    alpha.type("gpasswd -a eve bob");
    beta.adduser("bob", 1001);
    beta.type("gpasswd -a bob sudo");
    exchange();
    EXPECT_FALSE(beta.is_in("eve", "bob") || beta.is_in("bob", "office"));
}

TEST_F(Following, AMissingShadowLineUnlocksNobody) {
    alpha.type("usermod --lock bob");
    exchange();
    alpha.user("bob").is_locked = false;
    alpha.user("bob").lacks_shadow = true;
    exchange();
    EXPECT_TRUE(beta.user("bob").is_locked);
}

TEST_F(Following, ALockOfTheReceiverIsNotLifted) {
    beta.adduser("bob", 1001);
    beta.type("usermod --lock --expiredate=5 bob");
    exchange();
    EXPECT_TRUE(beta.user("bob").is_locked);
    EXPECT_EQ(beta.user("bob").expires, 5);
}

TEST_F(Following, ATakenIdIsReportedAndBothRemediesWork) {
    alpha.adduser("eve", 1002);
    beta.adduser("first", 1001);
    beta.adduser("second", 1002);
    exchange();
    EXPECT_FALSE(beta.has("bob"));
    EXPECT_EQ(beta.user("first").id, 1001);
    EXPECT_EQ(beta.problems.at({Kind::uid, "bob"}).weight, Weight::missing);
    EXPECT_THAT(beta.problems.at({Kind::uid, "bob"}).next, HasSubstr("usermod -u 50000 first; groupmod -g 50000 first"));
    for (char const* const tool : {"usermod -u ", "groupmod -g "}) {
        beta.type(tool + std::string("50000 first"));
        alpha.type(tool + std::string("50001 eve"));
    }
    exchange();
    EXPECT_EQ(beta.user("bob").id, 1001);
    EXPECT_EQ(beta.user("eve").group_id, 50001);
    EXPECT_THAT(beta.problems, IsEmpty());
}

TEST_F(Following, ANamesakeIsNotAdvisedToTakeAnIdThatIsInUse) {
    beta.adduser("first", 1001);
    beta.adduser("bob", 1002);
    exchange();
    EXPECT_THAT(beta.problems.at({Kind::uid, "bob"}).next, HasSubstr("'usermod -u 50000 bob' on both nodes"));
    for (char const* const command : {"usermod -u 50000 bob", "groupmod -g 50000 bob"}) {
        alpha.type(command);
        beta.type(command);
    }
    exchange();
    EXPECT_THAT(beta.problems, IsEmpty());
}

TEST_F(Following, AnotherIdServesWhereIdsDoNotMatter) {
    alpha.selection().needs_equal_ids = beta.selection().needs_equal_ids = false;
    beta.adduser("first", 1001);
    exchange();
    EXPECT_EQ(beta.user("bob").id, 50000);
    EXPECT_EQ(beta.problems.at({Kind::uid, "bob"}).weight, Weight::note);
    move();
    beta.type("gpasswd -d bob office");
    exchange();
    EXPECT_FALSE(alpha.is_in("bob", "office"));
    EXPECT_EQ(alpha.user("bob").id, 1001);
}

TEST_F(Following, AnotherPersonOfTheSameNameIsLeftAlone) {
    beta.adduser("bob", 1005);
    exchange();
    EXPECT_FALSE(beta.is_in("bob", "office"));
    EXPECT_EQ(beta.problems.at({Kind::uid, "bob"}).weight, Weight::differs);
    move();
    beta.deluser("bob");
    exchange();
    EXPECT_FALSE(alpha.user("bob").is_locked);
    EXPECT_EQ(beta.user("bob").id, 1001);
}

TEST_F(Following, AGroupSelectsItsMembersAndKeepsThoseWhoLeave) {
    select({}, {"office"}, {"fay"});
    alpha.adduser("eve", 1002);
    alpha.adduser("fay", 1003);
    alpha.type("gpasswd -a fay office");
    alpha.type("gpasswd -a AD\\ann office");
    exchange();
    EXPECT_EQ(beta.tables().groups.at("office").members, Names{"bob"});
    EXPECT_FALSE(beta.has("eve") || beta.has("fay"));
    alpha.type("gpasswd -a eve office");
    alpha.type("gpasswd -d bob office");
    exchange();
    alpha.deluser("bob");
    exchange();
    EXPECT_EQ(beta.tables().groups.at("office").members, Names{"eve"});
    EXPECT_TRUE(beta.user("bob").is_locked);
}

TEST(AccountTexts, SudoersNamesUsersGroupsAndFiles) {
    Sudoers const found = parse_sudoers(
        "# eve ALL=ALL\nDefaults:fay !lecture\nUser_Alias OPS = ann, \\\n  %#1200 : DBA = \"bob\" # carl\n"
        "#1005,%ops ALL=(dave) ALL\n#includedir /etc/more\n@include extra\n");
    EXPECT_THAT(found.names, testing::IsSupersetOf({"ann", "%#1200", "bob", "#1005", "%ops"}));
    for (char const* const name : {"eve", "fay", "carl", "dave"}) EXPECT_FALSE(found.names.contains(name)) << name;
    EXPECT_EQ(found.directories, Texts{"/etc/more"});
    EXPECT_EQ(found.files, Texts{"extra"});
}

TEST(AccountTexts, OnlyALockedPasswordIsALock) {
    Tables const tables = parse_tables("a:x:1001:1::/:\nb:x:1002:1::/:\nc:x:1003:1::/:\n+::::::\n", "",
                                       "a:!:1:::::7:\nb:!$y$x:1::::::\nc:!*:1::::::\n");
    EXPECT_EQ(tables.users.size(), 3U);
    EXPECT_FALSE(tables.users.at("a").is_locked);
    EXPECT_EQ(tables.users.at("a").expires, 7);
    EXPECT_TRUE(tables.users.at("b").is_locked && tables.users.at("c").is_locked);
}

TEST(AccountTexts, ARecordRefusesWhatCouldDoHarm) {
    EXPECT_TRUE(parse_record("clusterd accounts 1\nuid:eve::-5:1001\n"));
    for (char const* const line : {"uid:eve::1:0\n", "gid:disk::1:6\n", "uid:-o::1:1001\n", "home:eve::1:home\n", "uid:eve::1:1001",
                                   "shell:eve::1:/bin/sh\n", "member:eve::1:1\n", "uid:eve::1:65534\n"})
        EXPECT_FALSE(parse_record(std::string("clusterd accounts 1\n") + line)) << line;
    EXPECT_THAT(parse_record(std::string(longest_record + 1, '\n')).error(), HasSubstr("2 MiB"));
}

}  // namespace
}  // namespace clusterd::accounts
