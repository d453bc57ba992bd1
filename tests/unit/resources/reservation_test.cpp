// Who may write to a shared disk: the disk driver of two nodes on a disk that keeps reservations (tests/lab/faultdisk.cpp), and what SCSI disks answer.
//
// With CLUSTERD_SCSI_DISKS="/dev/sda /dev/sdb", one disk as each of two nodes sees it, the same is tried on that: tests/vm does so.
#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/storage/disk.hpp"
#include "resources/storage/multipath.hpp"
#include "resources/storage/reservation.hpp"
#include "resources/storage/scsi_reservation.hpp"
#include "tests/fault_disk.hpp"
#include "tests/loop_device.hpp"
#include "tests/unit/resources/driver_world.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <fcntl.h>
#include <link.h>
#include <array>
#include <atomic>
#include <random>

namespace clusterd {
namespace {

using testing::HasSubstr;

Spec shop() {
    Spec spec;
    spec.cluster = "shop";
    spec.nodes[0].name = "alpha";
    spec.nodes[1].name = "beta";
    return spec;
}
constexpr Incarnation first_life = 0x1111'0000'0000'0000, second_life = 0x2222'0000'0000'0000;

class ReservedDisk : public testing::Test {
protected:
    void SetUp() override {
        if (char const* const real = std::getenv("CLUSTERD_SCSI_DISKS")) {
            std::istringstream(real) >> path["alpha"] >> path["beta"];
            return;
        }
        if (geteuid() != 0 || !private_mounts() || access("/dev/fuse", R_OK | W_OK) != 0) GTEST_SKIP() << "root and /dev/fuse are needed";
        disk = std::make_unique<FaultDisk>(alpha.dir, std::vector<std::string>{"alpha", "beta"});
        ASSERT_TRUE(disk->works());
        for (char const* node : {"alpha", "beta"}) path[node] = disk->of(node);
    }
    void TearDown() override {
        if (disk) disk->order("alpha eio"), disk->order("beta eio");  // what hangs ends
        for (DriverWorld* world : {&alpha, &beta}) {
            if (!disk && world->driver) world->driver->stop(soon());  // the next test's
            world->driver.reset();
        }
        disk.reset();
        unsetenv("CLUSTERD_RUN_DIR");
    }
    // What only the disk of the lab does when it is told.
    bool order(std::string const& what) const { return disk && disk->order(what); }
    int write(std::string const& node) { return write_to_disk(path[node]); }
    // Each driver finds its state file by the environment at its making.
    Driver& make(DriverWorld& world, std::map<std::string, std::string> more = {}) {
        bool const is_alpha = &world == &alpha;
        setenv("CLUSTERD_RUN_DIR", world.dir.c_str(), 1);
        std::map<std::string, std::string> attributes{{"device", path[is_alpha ? "alpha" : "beta"]},
                                                      {"protection", "reservation"},
                                                      {"check-every", "20ms"},
                                                      {"check-timeout", "20s"},
                                                      {"key", fmt::format("{:016x}", reservation_key(shop(), is_alpha ? NodeIndex::a : NodeIndex::b, first_life))},
                                                      {"peer", is_alpha ? "beta" : "alpha"}};
        for (auto& [name, value] : more) attributes[name] = value;
        return world.make(make_disk_driver, attributes);
    }
    ClaimOf claim(NodeIndex node, std::uint16_t number, Incarnation life = first_life) const {
        return {key_of_claim(reservation_key(shop(), node, life), number), node == NodeIndex::a ? "beta" : "alpha"};
    }
    std::string standing() const { return disk ? disk->report() : ""; }
    static Instant soon() { return boot_now() + std::chrono::seconds(20); }
    static bool always() { return true; }

    DriverWorld alpha, beta;
    std::unique_ptr<FaultDisk> disk;  // null: a real one
    std::map<std::string, std::string> path;
};
#define NEEDS_ORDERS() \
    if (!disk) GTEST_SKIP() << "a real disk can't be told to do this"

TEST_F(ReservedDisk, OnlyTheOwnerCanWriteUntilItLetsGo) {
    Driver& mine = make(alpha);
    EXPECT_EQ(write("beta"), 0);
    DriverOutcome const on = mine.start(soon());
    ASSERT_EQ(on.state, ResourceState::online) << on.message;
    EXPECT_EQ(write("alpha"), 0);
    EXPECT_EQ(write("beta"), EBADE);
    EXPECT_EQ(mine.stop(soon()).state, ResourceState::offline);
    EXPECT_EQ(write("beta"), 0);
    EXPECT_THAT(standing(), testing::Not(HasSubstr("holder")));
}

TEST_F(ReservedDisk, ATakeoverEndsTheOtherNodesWritesAndItIsTold) {
    for (char const* lacks : {"", "beta no-reset", "beta no-abort"}) {
        EXPECT_TRUE(!disk || !*lacks || order(lacks));
        ASSERT_EQ(make(alpha).start(soon()).state, ResourceState::online);
        DriverOutcome const taken = make(beta).start(soon());
        ASSERT_EQ(taken.state, ResourceState::online) << taken.message;
        EXPECT_EQ(write("alpha"), EBADE);
        EXPECT_EQ(write("beta"), 0);
        DriverOutcome const told = alpha.wait_told();
        EXPECT_EQ(told.state, ResourceState::failed);
        EXPECT_THAT(told.message, HasSubstr("beta has taken "));
        EXPECT_THAT(told.message, HasSubstr("clusterctl why"));
        EXPECT_FALSE(told.restart_here) << "it would take it back";
        EXPECT_EQ(alpha.driver->probe(soon()).state, ResourceState::failed);
        EXPECT_EQ(alpha.driver->stop(soon()).state, ResourceState::offline);
        EXPECT_EQ(write("beta"), 0) << "who has lost it lets nothing go";
        EXPECT_EQ(write("alpha"), EBADE);
        EXPECT_FALSE(beta.has_told());
        beta.driver->stop(soon());
    }
}

// Let in while it was the owner's, and still in the disk's queue when the other node has it.
TEST_F(ReservedDisk, WhatTheOldOwnerHadUnderWayNeverComes) {
    NEEDS_ORDERS();
    for (char const* lacks : {"", "beta no-reset"}) {
        EXPECT_TRUE(!*lacks || order(lacks));
        ASSERT_EQ(make(alpha).start(soon()).state, ResourceState::online);
        ASSERT_TRUE(order("alpha queue"));
        int written = 0;
        std::thread late([&] { written = write("alpha"); });
        for (int i = 0; i < 4000 && standing().find("hanging=1") == std::string::npos; ++i) std::this_thread::sleep_for(5ms);
        EXPECT_EQ(make(beta).start(soon()).state, ResourceState::online);
        EXPECT_TRUE(order("alpha ok"));
        late.join();
        EXPECT_EQ(written, EIO) << "it was done beside the new owner's";
        alpha.driver->stop(soon());
        beta.driver->stop(soon());
    }
}

TEST_F(ReservedDisk, AnotherAgentHostGoesOnWithTheSameClaim) {
    ASSERT_EQ(make(alpha).start(soon()).state, ResourceState::online);
    auto const keys = [&] { return ReservationDevice::open(path["beta"])->read()->keys; };
    auto const before = keys();
    EXPECT_EQ(make(alpha).probe(soon()).state, ResourceState::online);
    EXPECT_EQ(before.size(), 1u);
    EXPECT_EQ(before, keys());
    alpha.driver.reset();
    ASSERT_EQ(make(beta).start(soon()).state, ResourceState::online);
    DriverOutcome const lost = make(alpha).probe(soon());
    EXPECT_EQ(lost.state, ResourceState::failed);
    EXPECT_THAT(lost.message, HasSubstr("beta has taken "));
    EXPECT_EQ(alpha.driver->stop(soon()).message, "") << "it was said";
}

TEST_F(ReservedDisk, WhoStopsWithoutHavingLookedLearnsWhoHasIt) {
    ASSERT_EQ(make(alpha).start(soon()).state, ResourceState::online);
    alpha.driver.reset();  // killed by an emergency stop
    ASSERT_EQ(make(beta).start(soon()).state, ResourceState::online);
    DriverOutcome const stopped = make(alpha).stop(soon());
    EXPECT_EQ(stopped.state, ResourceState::offline);
    EXPECT_THAT(stopped.message, HasSubstr("beta has taken "));
    EXPECT_EQ(write("beta"), 0);
}

TEST_F(ReservedDisk, OneThatForgotItsReservationsIsReservedAnew) {
    NEEDS_ORDERS();
    ASSERT_EQ(make(alpha).start(soon()).state, ResourceState::online);
    ASSERT_TRUE(order("alpha clear"));
    DriverOutcome const told = alpha.wait_told();
    EXPECT_EQ(told.state, ResourceState::failed);
    EXPECT_THAT(told.message, HasSubstr("the reservation of"));
    EXPECT_TRUE(told.restart_here);
    EXPECT_EQ(alpha.driver->stop(soon()).state, ResourceState::offline);
    EXPECT_EQ(alpha.driver->start(soon()).state, ResourceState::online);
    EXPECT_EQ(write("beta"), EBADE);
}

TEST_F(ReservedDisk, AStrangersIsLeftAlone) {
    Spec other = shop();
    other.cluster = "office";
    ClaimOf const theirs{reservation_key(other, NodeIndex::b, first_life) + 1, "alpha"};
    ASSERT_TRUE(claim_disk(path["beta"], theirs, always));
    DriverOutcome const outcome = make(alpha).start(soon());
    EXPECT_EQ(outcome.state, ResourceState::failed);
    EXPECT_THAT(outcome.message, HasSubstr(fmt::format("has a foreign reservation (key {:#018x})", theirs.key)));
    EXPECT_EQ(write("beta"), 0);
    EXPECT_EQ(write("alpha"), EBADE);
    EXPECT_TRUE(release_disk(path["beta"], theirs.key));
}

TEST_F(ReservedDisk, OneWithoutReservationsIsRefusedWithTheReason) {
    NEEDS_ORDERS();
    ASSERT_TRUE(order("alpha no-aptpl"));  // and no SCSI command can be sent to a file
    EXPECT_THAT(make(alpha).start(soon()).message, HasSubstr("cannot register this node's reservation key: refused with status 0x2"));
    ASSERT_TRUE(order("alpha no-keys"));
    EXPECT_THAT(make(alpha).start(soon()).message, HasSubstr("does not report persistent reservations. A SCSI disk"));
    EXPECT_EQ(write("beta"), 0);
}

// Frozen after it has looked at its permit: the other node has been and gone, and is back, when its next order leaves.
TEST_F(ReservedDisk, AnOrderThatComesLateEndsNoSuccessorsClaim) {
    ASSERT_TRUE(claim_disk(path["alpha"], claim(NodeIndex::a, 1), always));
    int asked = 0;
    auto const frozen_once = [&] {
        if (++asked > 1) return false;
        EXPECT_TRUE(claim_disk(path["alpha"], claim(NodeIndex::a, 2, second_life), always));
        return true;
    };
    auto const late = claim_disk(path["beta"], claim(NodeIndex::b, 1), frozen_once);
    EXPECT_FALSE(late);
    EXPECT_EQ(asked, 2);
    EXPECT_EQ(look_at_claim(path["alpha"], claim(NodeIndex::a, 2, second_life), always).kind, ReservationStanding::Kind::holds);
    EXPECT_EQ(write("beta"), EBADE) << "nor may it stay registered";
    EXPECT_TRUE(release_disk(path["alpha"], claim(NodeIndex::a, 2, second_life).key));
}

TEST_F(ReservedDisk, WithoutAPermitNothingIsTaken) {
    ASSERT_TRUE(claim_disk(path["alpha"], claim(NodeIndex::a, 1), always));
    EXPECT_FALSE(claim_disk(path["beta"], claim(NodeIndex::b, 1), [] { return false; }));
    EXPECT_EQ(write("alpha"), 0);
    EXPECT_EQ(write("beta"), EBADE);
    EXPECT_TRUE(release_disk(path["alpha"], claim(NodeIndex::a, 1).key));
}

// A request of a node that froze in the middle of a claim was done after it: it is registered, and could write.
TEST_F(ReservedDisk, WhoIsRegisteredBesideTheOwnerDoesntStaySo) {
    ASSERT_EQ(make(alpha).start(soon()).state, ResourceState::online);
    auto const device = ReservationDevice::open(path["beta"]);
    ASSERT_TRUE(device);
    ASSERT_TRUE(device->register_key(claim(NodeIndex::b, 7).key));
    for (int i = 0; i < 4000 && write("beta") == 0; ++i) std::this_thread::sleep_for(5ms);
    EXPECT_EQ(write("beta"), EBADE);
    EXPECT_EQ(write("alpha"), 0);
    EXPECT_FALSE(alpha.has_told());
}

TEST_F(ReservedDisk, OfTwoThatRaceForItNeverBothHaveIt) {
    std::mt19937 random(7);
    int won[2] = {0, 0};
    for (std::uint16_t i = 1; i <= 20; ++i) {
        ClaimOf const claims[2] = {claim(NodeIndex::a, i), claim(NodeIndex::b, i)};
        std::string const paths[2] = {path["alpha"], path["beta"]};
        bool claimed[2] = {false, false};
        Instant const permits[2] = {boot_now() + std::chrono::microseconds(random() % 400'000), forever};  // one of them is to lose
        std::vector<std::thread> nodes;
        for (std::size_t n : {0u, 1u})
            nodes.emplace_back([&, n] { claimed[n] = static_cast<bool>(claim_disk(paths[n], claims[n], [&] { return boot_now() < permits[n]; })); });
        for (auto& node : nodes) node.join();
        bool const has[2] = {look_at_claim(paths[0], claims[0], always).kind == ReservationStanding::Kind::holds, look_at_claim(paths[1], claims[1], always).kind == ReservationStanding::Kind::holds};
        EXPECT_FALSE(has[0] && has[1]) << standing();
        EXPECT_TRUE(has[0] || has[1]) << standing();
        for (std::size_t n : {0u, 1u}) {
            EXPECT_TRUE(claimed[n] || !has[n]);
            EXPECT_EQ(write(n == 0 ? "alpha" : "beta"), has[n] ? 0 : EBADE) << standing();
            won[n] += has[n];
        }
        for (std::size_t n : {0u, 1u}) ASSERT_TRUE(release_disk(paths[n], claims[n].key));
    }
    RecordProperty("won", fmt::format("{}:{}", won[0], won[1]));
}

// The old owner writes as fast as it can, in pieces that take the disk several steps.
TEST_F(ReservedDisk, NothingOfTheOldOwnerLandsOnceTheOtherOneHasIt) {
    struct Piece {
        alignas(4096) std::array<std::uint32_t, 65536> numbers;
    };
    auto const pieces = std::make_unique<std::array<Piece, 4>>();
    auto const of_disk = [](std::string const& at, int how, Piece& piece, std::size_t number) {
        int const fd = open(at.c_str(), how | O_DIRECT | O_CLOEXEC);
        auto const place = static_cast<off_t>(number * sizeof piece);
        ssize_t const done = how == O_RDONLY ? pread(fd, &piece, sizeof piece, place) : pwrite(fd, &piece, sizeof piece, place);
        close(fd);
        return done == static_cast<ssize_t>(sizeof piece);
    };
    std::string const names[2] = {"alpha", "beta"};
    for (std::uint16_t i = 1; i <= 20; ++i) {
        std::size_t const old = i % 2, taker = 1 - old;
        ClaimOf const claims[2] = {claim(NodeIndex::a, i), claim(NodeIndex::b, i)};
        ASSERT_TRUE(claim_disk(path[names[old]], claims[old], always));
        std::atomic<int> written = 0;
        std::vector<std::thread> writers;
        for (std::size_t n : {0u, 1u})
            writers.emplace_back([&, n, at = path[names[old]]] {
                Piece& piece = (*pieces)[n];
                for (std::uint32_t number = 1; piece.numbers.fill(number), of_disk(at, O_WRONLY, piece, n); ++number) ++written;
            });
        for (int k = 0; k < 4000 && written < 10; ++k) std::this_thread::sleep_for(1ms);
        auto const claimed = claim_disk(path[names[taker]], claims[taker], always);
        EXPECT_TRUE(claimed) << claimed.error();
        for (std::size_t n : {0u, 1u}) EXPECT_TRUE(of_disk(path[names[taker]], O_RDONLY, (*pieces)[2 + n], n));
        for (auto& writer : writers) writer.join();
        for (std::size_t n : {0u, 1u}) {
            Piece& now = (*pieces)[n];
            EXPECT_TRUE(of_disk(path[names[taker]], O_RDONLY, now, n));
            EXPECT_TRUE(now.numbers == (*pieces)[2 + n].numbers) << "takeover " << i << ": a write landed after it";
        }
        EXPECT_GE(written, 10);
        ASSERT_TRUE(release_disk(path[names[taker]], claims[taker].key));
    }
}

// One kernel is both nodes here, and alpha has the disk by dm-multipath.
TEST_F(ReservedDisk, AnyPathMayBeDownAtTheStartAndCanBeWrittenByOnceItIsBack) {
    std::vector<std::string> paths;
    for (DiskPath const& each : running_paths(path["alpha"])) paths.push_back(each.device);
    if (paths.size() < 2) GTEST_SKIP() << "a disk with several paths is needed: sudo tests/vm/run tests/vm/multipath";
    for (std::string const& one : paths) {
        auto const is = [&one](char const* state) { std::ofstream("/sys/block/" + one.substr(5) + "/device/state") << state << "\n"; };
        is("offline");
        ASSERT_EQ(running_paths(path["alpha"]).size(), paths.size() - 1);
        DriverOutcome const on = make(alpha).start(soon());
        EXPECT_EQ(on.state, ResourceState::online) << on.message;
        EXPECT_EQ(write("alpha"), 0);
        EXPECT_EQ(write("beta"), EBADE);
        is("running");
        for (int i = 0; i < 4000 && write_to_disk(one) != 0; ++i) std::this_thread::sleep_for(5ms);
        for (std::string const& each : paths) EXPECT_EQ(write_to_disk(each), 0) << each;
        EXPECT_FALSE(alpha.has_told());
        EXPECT_EQ(make(beta).start(soon()).state, ResourceState::online);
        for (std::string const& each : paths) EXPECT_EQ(write_to_disk(each), EBADE) << each;
        EXPECT_EQ(alpha.wait_told().state, ResourceState::failed);
        alpha.driver->stop(soon());
        beta.driver->stop(soon());
        EXPECT_TRUE(ReservationDevice::open(path["beta"])->read()->keys.empty());
    }
}

TEST_F(ReservedDisk, OneThatHangsHoldsNeitherStartNorStopUp) {
    NEEDS_ORDERS();
    ASSERT_EQ(make(alpha).start(soon()).state, ResourceState::online);
    ASSERT_TRUE(order("alpha hang"));
    EXPECT_EQ(alpha.driver->stop(soon()).state, ResourceState::offline);
    ASSERT_EQ(make(beta).start(soon()).state, ResourceState::online) << "what the other one left on it is no hindrance";
    EXPECT_THAT(make(alpha, {{"check-timeout", "300ms"}}).start(soon()).message, HasSubstr("does not respond"));
    ASSERT_TRUE(order("alpha ok"));  // what hung is done now
    for (int i = 0; i < 200; ++i) {
        EXPECT_EQ(write("beta"), 0);
        std::this_thread::sleep_for(1ms);
    }
    EXPECT_FALSE(beta.has_told());
}

TEST(ReservationKey, TellsWhoseItIs) {
    ReservationKey const a = reservation_key(shop(), NodeIndex::a, 0x77c2'0000'0000'0001), b = reservation_key(shop(), NodeIndex::b, 0x77c2'0000'0000'0001);
    EXPECT_EQ(a & 0xff'ffff'0000, 0x0a'77c2'0000u);
    EXPECT_TRUE(same_cluster(a, b));
    EXPECT_FALSE(same_node(a, b));
    EXPECT_TRUE(same_node(a, key_of_claim(a, 0xffff)));
    Spec other = shop();
    other.nodes[1].name = "gamma";
    EXPECT_FALSE(same_cluster(a, reservation_key(other, NodeIndex::a, 0)));
    EXPECT_FALSE(same_cluster(a, 0x1));
}

TEST(ScsiReservation, AnswersAreReadAsTheStandardSays) {
    using namespace std::string_literals;
    std::string const keys = "\0\0\0\x05\0\0\0\x18"s + "\0\0\0\0\0\0\x12\x34"s + "\0\0\0\0\0\0\x12\x34"s + "\xff\0\0\0\0\0\0\x01"s + "rest"s;
    std::string const held = "\0\0\0\x05\0\0\0\x10"s + "\0\0\0\0\0\0\x12\x34"s + "\0\0\0\0\0\x05\0\0"s;
    Reservations const both = scsi::parse_reservations(keys, held);
    EXPECT_THAT(both.keys, testing::ElementsAre(0x1234u, 0xff00'0000'0000'0001u));
    EXPECT_EQ(both.holder, 0x1234u);
    EXPECT_TRUE(both.registrants_only);
    std::string other_kind = held;
    other_kind[21] = '\x03';
    EXPECT_FALSE(scsi::parse_reservations(keys, other_kind).registrants_only);
    Reservations const none = scsi::parse_reservations("\0\0\0\x05\0\0\0\0"s, "\0\0\0\x05\0\0\0\0"s);
    EXPECT_TRUE(none.keys.empty());
    EXPECT_EQ(none.holder, 0u);
    EXPECT_TRUE(scsi::parse_reservations("", "").keys.empty());
    EXPECT_EQ(scsi::parse_reservations(keys.substr(0, 20), held.substr(0, 20)).keys.size(), 1u);
}

TEST(ScsiLibrary, IsLoadedByTheFirstCommand) {
    UniqueFd const no_disk(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    EXPECT_FALSE(scsi::answers(no_disk.get()));
    auto const is_sgutils = [](dl_phdr_info* object, std::size_t, void*) {
        return std::string_view(object->dlpi_name).find("libsgutils2") == std::string_view::npos ? 0 : 1;
    };
    EXPECT_EQ(::dl_iterate_phdr(is_sgutils, nullptr), 1);
}

}  // namespace
}  // namespace clusterd
