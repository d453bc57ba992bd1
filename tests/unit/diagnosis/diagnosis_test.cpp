// The diagnosis of a status: which cause comes first, and when the dangerous commands are mentioned.
#include "clusterd/diagnosis/diagnosis.hpp"

#include "clusterd/core/model/causes.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "tests/paths.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

namespace clusterd::diagnosis_test {
namespace {

using ::testing::HasSubstr;

Status healthy_pair() {
    Status s;
    s.cluster = "shop";
    s.role = Role::joined;
    s.permit = PermitSource::joined;
    s.permit_remaining_ms = 900;
    s.nodes[0] = {"alpha", NodeState::up, 1, {{"10.0.0.1", true, 10}}};
    s.nodes[1] = {"beta", NodeState::up, 2, {{"10.0.0.2", true, 10}}};
    s.quorum.disk = "/dev/quorum";
    s.quorum.state = QuorumState::ok;
    s.facts.known = s.facts.has_state = s.facts.has_vote = s.facts.peer_has_state = s.facts.peer_reads_disk = true;
    GroupStatus& web = s.groups.emplace_back();
    web.name = "web";
    web.state = GroupState::online;
    web.owner = NodeIndex::a;
    ResourceStatus& address = web.resources.emplace_back();
    address.name = "web-ip";
    address.report.state = ResourceState::online;
    return s;
}

void lose_peer(Status& s) {
    s.nodes[1].state = NodeState::down;
    s.nodes[1].links[0].up = s.facts.peer_has_state = s.facts.peer_reads_disk = false;
}

Diagnosis diagnosis_of(Status const& s) {
    return diagnose(s, rfc3339);
}

bool advises(Diagnosis const& diagnosis, std::string_view command) {
    return std::ranges::any_of(diagnosis.findings,
                               [&](Finding const& f) { return (f.message + f.next).find(command) != std::string::npos; });
}

// A node without a permit, with every combination of the facts that matter.
std::vector<Status> all_states_without_permit() {
    constexpr std::array flags{&StatusFacts::starting,         &StatusFacts::has_state,          &StatusFacts::peer_has_state,
                               &StatusFacts::peer_reads_disk,  &StatusFacts::peer_rejected,      &StatusFacts::peer_writes_slot,
                               &StatusFacts::disk_has_history, &StatusFacts::peer_outlived_links};
    constexpr std::array disks{QuorumState::ok, QuorumState::failed, QuorumState::uninitialised, QuorumState::none};
    constexpr std::array peers{NodeState::up, NodeState::seeking, NodeState::unknown};
    constexpr std::array faults{DiskFault::other, DiskFault::unreachable, DiskFault::bad_slot};
    std::vector<Status> all;
    for (std::size_t number = 0; number < (disks.size() * peers.size() * faults.size()) << flags.size(); ++number) {
        std::size_t rest = number;
        auto const pick = [&rest](std::size_t of) { return std::exchange(rest, rest / of) % of; };
        Status& s = all.emplace_back(healthy_pair());
        s.role = Role::seeking;
        s.permit = PermitSource::none;
        for (auto const flag : flags) s.facts.*flag = pick(2) == 1;
        s.facts.has_vote = s.facts.has_state;
        s.quorum.state = disks.at(pick(disks.size()));
        s.facts.disk_fault = faults.at(pick(faults.size()));
        s.nodes[1].state = peers.at(pick(peers.size()));
        s.nodes[1].links[0].up = s.nodes[1].state != NodeState::unknown;
    }
    return all;
}

TEST(Diagnosis, DangerousCommandsNeedTheirFacts) {
    int forces = 0;
    int inits = 0;
    for (Status const& s : all_states_without_permit()) {
        Diagnosis const diagnosis = diagnosis_of(s);
        StatusFacts const& f = s.facts;
        bool const heard = s.nodes[1].state != NodeState::unknown;
        ASSERT_FALSE(diagnosis.findings.empty()) << status_json(s);
        for (auto const& finding : diagnosis.findings) ASSERT_FALSE(finding.next.empty()) << finding.message;
        if (advises(diagnosis, "online --alone")) {
            ++forces;
            bool const sign_of_life = heard || f.peer_rejected || f.peer_writes_slot || f.peer_outlived_links;
            ASSERT_TRUE(!sign_of_life && !f.starting && f.has_state && s.quorum.state != QuorumState::ok) << status_json(s);
        }
        if (advises(diagnosis, "quorum init")) {
            ++inits;
            ASSERT_TRUE(heard && !f.has_state && !f.peer_has_state) << status_json(s);
        }
    }
    EXPECT_GT(forces, 0);
    EXPECT_GT(inits, 0);
}

TEST(Diagnosis, HealthyPairHasNoFindings) {
    Diagnosis const diagnosis = diagnosis_of(healthy_pair());
    EXPECT_EQ(diagnosis.headline, "all well");
    EXPECT_EQ(diagnosis.code, "ok");
    EXPECT_TRUE(diagnosis.findings.empty());
}

TEST(Diagnosis, AGroupThatWasLeftOfflineIsNamed) {
    Status s = healthy_pair();
    s.groups[0].wanted_online = false;
    s.groups[0].state = GroupState::offline;
    EXPECT_EQ(diagnosis_of(s).headline, "no fault, but web is set to offline");
    EXPECT_EQ(diagnosis_of(s).impact, Impact::none);
}

TEST(Diagnosis, FailedRequestsAreNotCalledRunning) {
    Status s = healthy_pair();
    s.warn(Cause::http_status_changed, "web responds with HTTP status 301 instead of the usual 200", "", "web");
    EXPECT_THAT(diagnosis_of(s).headline, HasSubstr("running, but"));
    s.warn({.cause = Cause::http_status_changed, .message = "any words", .group = "web", .requests_fail = true});
    EXPECT_THAT(diagnosis_of(s).headline, HasSubstr("REQUESTS FAIL"));
}

TEST(Diagnosis, WaitingResourceIsNamedWhateverItsState) {
    for (auto const state : {GroupState::online, GroupState::offline, GroupState::online_pending}) {
        Status s = healthy_pair();
        s.groups[0].state = state;
        s.groups[0].resources[0].report.blocked = true;
        s.groups[0].resources[0].report.message = "eth0 has no carrier";
        Diagnosis const diagnosis = diagnosis_of(*parse_status(status_json(s)));
        EXPECT_EQ(diagnosis.code, "resource-waiting");
        EXPECT_THAT(diagnosis.headline, HasSubstr("web-ip is waiting: eth0 has no carrier"));
    }
}

TEST(Diagnosis, GroupNoteIsAFinding) {
    Status s = healthy_pair();
    s.groups[0].note = "It fails back to beta at 02:00.";
    Diagnosis const diagnosis = diagnosis_of(*parse_status(status_json(s)));
    EXPECT_EQ(diagnosis.code, "group-held");
    EXPECT_TRUE(advises(diagnosis, "It fails back to beta at 02:00."));
}

TEST(Diagnosis, BackoffIsNoFailoverLimit) {
    Status s = healthy_pair();
    s.groups[0].failover_limit = s.groups[0].failovers_in_window = 2;
    EXPECT_EQ(diagnosis_of(s).code, "failover-limit");
    s.groups[0].failover_backoff = true;
    EXPECT_EQ(diagnosis_of(*parse_status(status_json(s))).code, "ok");
}

TEST(Diagnosis, LostPeerExplainsOnlyItsOwnGroups) {
    Status s = healthy_pair();
    s.role = Role::alone;
    lose_peer(s);
    s.groups[0].state = GroupState::failed;
    s.groups[0].resources[0].report.state = ResourceState::failed;
    EXPECT_EQ(diagnosis_of(s).code, "resource-failed");
    s.groups[0].owner = NodeIndex::b;
    s.groups[0].state = GroupState::unknown;
    s.groups[0].resources[0].report.state = ResourceState::unknown;
    EXPECT_EQ(diagnosis_of(s).code, "peer-down");
    s.warn(Cause::fencing, "The device could not power beta off.", "Check the device.");
    EXPECT_EQ(diagnosis_of(s).code, "fencing");
}

TEST(Diagnosis, AnOutdatedDataDirectorySurvivesTheDocumentAndIsNoMirror) {
    Status written = healthy_pair();
    written.groups[0].data = {{"uploads", "/srv/uploads", "copy", -1, std::int64_t{5} << 40, 7}};
    written.old_copies["uploads"] = {NodeIndex::a, 1000, "mark"};
    auto s = parse_status(status_json(written));
    ASSERT_TRUE(s) << s.error();
    DataStatus const& data = s->groups.at(0).data.at(0);
    EXPECT_EQ(data.standby_age_ms, -1);
    EXPECT_EQ(data.total_bytes, std::int64_t{5} << 40);
    EXPECT_EQ(diagnosis_of(*s).code, "outdated-replica");
    EXPECT_FALSE(advises(diagnosis_of(*s), "DRBD") || advises(diagnosis_of(*s), "--alone"));
    lose_peer(*s);
    EXPECT_TRUE(advises(diagnosis_of(*s), "clusterctl online --alone"));
}

TEST(Diagnosis, WordingDoesNotMatter) {
    Status s = healthy_pair();
    s.warn(Cause::start_warning, "all well");
    s.warn(Cause::mtu_mismatch, "any text", "any step");
    s.warnings.emplace_back("a warning without a cause");
    Diagnosis const diagnosis = diagnosis_of(*parse_status(status_json(s)));
    EXPECT_EQ(diagnosis.code, "mtu-mismatch");
    ASSERT_EQ(diagnosis.findings.size(), 3U);
    EXPECT_EQ(diagnosis.findings.back().cause, Cause::other);
    EXPECT_FALSE(diagnosis.findings.back().next.empty());
}

TEST(Diagnosis, FindingsAboutResourcesCanBeLimited) {
    Status s = healthy_pair();
    s.groups[0].resources[0].report.state = ResourceState::failed;
    s.groups[0].resources.resize(100, s.groups[0].resources[0]);
    EXPECT_EQ(diagnose(s, rfc3339, 20).findings.size(), 20U);
}

TEST(Diagnosis, EveryCodeIsUnique) {
    std::set<std::string_view> codes;
    for (auto const& cause : all_causes()) EXPECT_TRUE(codes.insert(cause.code).second) << cause.code;
    EXPECT_EQ(cause_of_code("from-a-newer-clusterd"), Cause::other);
}

}  // namespace
}  // namespace clusterd::diagnosis_test
