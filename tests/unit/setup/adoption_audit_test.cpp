#include "clusterd/features/databases/command/adoption_audit.hpp"
#include "clusterd/features/databases/command/data_offer.hpp"
#include "clusterd/features/databases/model/database_findings.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

#include <gtest/gtest.h>

namespace clusterd::tool {
namespace {

class AuditBeforeAdoption : public testing::Test {
protected:
    void need(MachineNeed const& wanted, Provision const& own, Provision const& theirs) {
        own_.needs.push_back(wanted);
        own_.provisions.push_back(own);
        theirs_.provisions.push_back(theirs);
    }

    // Returns the refusal, if there is one.
    std::string audit(machine::FirstCopy const& copy = {}) {
        auto const ask = [this](std::string const& node, DatabaseRequest const&) {
            if (node == "beta" && peer_is_old_) throw Stop{exit_failed, "unknown step"};
            return DatabaseReply{.audit = node == "alpha" ? own_ : theirs_};
        };
        try {
            audit_adoption(plan_, desired_, ask,
                           scope_of_adoption(plan_, copy, true, mirror_command_for(plan_.server, "10.0.0.9")));
        } catch (Stop const& stop) {
            return stop.message;
        }
        return {};
    }

    Provision const present_{ProvisionState::present}, missing_{ProvisionState::missing};
    AdoptionPlan plan_{"alpha", "beta", {.type = "mariadb", .unit = "mariadb.service", .data = "/srv/my data", .running = true}};
    AdoptionOptions desired_;
    DatabaseAudit own_, theirs_;
    bool peer_is_old_ = false;
};

TEST_F(AuditBeforeAdoption, AVitalLibraryThatThePeerLacksStopsIt) {
    need({NeedKind::library, "/lib/a.so", "plugin A", true, "plugin-a"}, present_, missing_);
    need({NeedKind::library, "/lib/nowhere.so", "", true}, missing_, missing_);
    std::string const refusal = audit();
    EXPECT_NE(refusal.find("beta lacks these libraries of the server: /lib/a.so (plugin A)."), std::string::npos) << refusal;
    EXPECT_NE(refusal.find("plugin-a"), std::string::npos);
}

TEST_F(AuditBeforeAdoption, OnlyAServerWithPasswordsIsPublished) {
    auto const reach_for = [this](std::string const& own) {
        own_.reach = own;
        EXPECT_EQ(audit(), "");
        return plan_.reach;
    };
    EXPECT_EQ(reach_for("nodes"), "group");
    own_.admits_anybody = true;
    EXPECT_EQ(reach_for("nodes"), "nodes");
    EXPECT_EQ(reach_for("10.0.0.11"), "10.0.0.11");
    EXPECT_EQ(reach_for("all"), "all");
    desired_.attributes = {{"password-file", "/p"}};
    EXPECT_EQ(reach_for("nodes"), "group") << "the file replaces the missing requirepass";
    own_.findings.emplace_back(AuditFinding{.kind = wider_reach_kind}).add("the account 'guest'@'%'");
    EXPECT_EQ(reach_for("nodes"), "nodes");
    desired_.attributes = {{"reach", "group"}};
    EXPECT_EQ(reach_for("nodes"), "group");
}

TEST_F(AuditBeforeAdoption, FilesThatWillBeCopiedAreNotMissing) {
    need({NeedKind::content, "/etc/mysql/keys", "", true}, present_, missing_);
    EXPECT_EQ(audit({.sets = {{.path = "/etc/mysql"}}}), "");
    EXPECT_TRUE(plan_.warnings.empty());
    EXPECT_NE(audit(), "");
}

TEST_F(AuditBeforeAdoption, TheHashOfAKeyIsNotShown) {
    need({NeedKind::content, "/srv/keys", "", true}, {ProvisionState::present, "hash1"}, {ProvisionState::present, "hash2"});
    std::string const refusal = audit();
    EXPECT_NE(refusal.find("/srv/keys"), std::string::npos);
    EXPECT_EQ(refusal.find("hash"), std::string::npos);
}

TEST_F(AuditBeforeAdoption, RowLoggingNeedsKeysAndAnUpgradedPeer) {
    audit();
    EXPECT_TRUE(plan_.attributes.empty());
    own_.allows_row_logging = true;
    audit();
    EXPECT_EQ(plan_.attributes.size(), 1U);
    plan_.attributes.clear();
    peer_is_old_ = true;
    EXPECT_EQ(audit(), "");
    EXPECT_TRUE(plan_.attributes.empty());
    EXPECT_EQ(plan_.warnings.size(), 1U);
}

TEST_F(AuditBeforeAdoption, UnsuitableTablesComeWithTheCommandForAMirror) {
    own_.findings.push_back({.suits_mirror = true});
    EXPECT_EQ(audit(), "");
    EXPECT_TRUE(plan_.warnings.back().ends_with(
        "clusterctl protect mariadb.service --with '/srv/my data' --storage mirror --address 10.0.0.9"))
        << plan_.warnings.back();
}

TEST(AuditFindings, ListsAreBoundedAndNamesStayText) {
    AuditFinding finding{.statement = "Tables"};
    finding.add("a\n\033[2J\xC2\x9B");
    for (int number = 0; number < 999; ++number) finding.add(std::string(1000, 'x'));
    EXPECT_EQ(finding.objects.size(), AuditFinding::most_objects);
    EXPECT_EQ(audit_sentence(finding, 100), "Tables: a??[2J? and 999 more.");
}

TEST(AuditFindings, AnAcknowledgementEndsWithANewObjectButNotWithANewSize) {
    AuditFinding first{.kind = "k", .resource = "db"};
    AuditFinding second = first;
    first.add("a", "1 row");
    first.add("b");
    second.add("b");
    second.add("a", "2 rows");
    std::vector<AuditAcknowledgement> const acknowledged{{"database:db:k", audit_checksum(first)}};
    EXPECT_TRUE(is_acknowledged(second, acknowledged));
    second.add("c");
    EXPECT_FALSE(is_acknowledged(second, acknowledged));
    EXPECT_TRUE(is_acknowledged(second, {{"database:db:k", ""}}));
}

}  // namespace
}  // namespace clusterd::tool
