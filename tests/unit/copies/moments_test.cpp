#include "tests/unit/copies/moment_pair.hpp"

#include "clusterd/features/data/machine/copies/model/parcel_lines.hpp"

#include <gmock/gmock.h>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <cstring>

namespace clusterd::copying::test {
namespace {

using testing::HasSubstr;
using testing::Lt;
using testing::Optional;
using testing::ThrowsMessage;

constexpr std::size_t mebibyte = 1U << 20U;

struct Moments : testing::Test, MomentPair {};

TEST_F(Moments, TrafficFollowsTheChange) {
    put("big", std::string(4 * mebibyte, 'x'));
    expect_equal_after_a_moment();
    std::fstream(owned / "big").seekp(mebibyte).put('y');
    EXPECT_THAT(send(), Optional(Lt(2 * block_size)));
    fs::create_directory(owned / "cur");
    fs::rename(owned / "big", owned / "cur/big:2,S");
    fs::create_hard_link(owned / "cur/big:2,S", owned / "link");
    EXPECT_THAT(send(), Optional(Lt(block_size)));
    fs::rename(owned / "cur", owned / "old");
    EXPECT_THAT(send(), Optional(Lt(block_size)));
    connect();
    EXPECT_THAT(send(), Optional(Lt(block_size)));
    EXPECT_EQ(picture_of(copy), picture_of(owned));
}

TEST_F(Moments, AWriteThroughALinkThatIsGoneIsFound) {
    put("kept", "old");
    fs::create_hard_link(owned / "kept", owned / "gone");
    expect_equal_after_a_moment();
    put("gone", "new");
    fs::remove(owned / "gone");
    expect_equal_after_a_moment();
    fs::create_hard_link(owned / "kept", owned / "brief");
    put("brief", "end");
    fs::remove(owned / "brief");
    ASSERT_TRUE(send({"app"}));
    EXPECT_EQ(content_of(copy / "kept"), "end");
}

TEST_F(Moments, HolesStayHoles) {
    put("sparse", "head");
    std::fstream(owned / "sparse").seekp(32 * mebibyte).put('t');
    fs::resize_file(owned / "sparse", 48 * mebibyte);
    EXPECT_THAT(send(), Optional(Lt(3 * block_size)));
    struct stat status{};
    ASSERT_EQ(::stat((copy / "sparse").c_str(), &status), 0);
    EXPECT_EQ(status.st_size, 48 * mebibyte);
    EXPECT_LT(status.st_blocks * 512, mebibyte);
}

// The second write to a dirty page changes no time stamp, and raises no event.
TEST_F(Moments, WritesThroughAMappingAreFound) {
    put("data.mdb", std::string(block_size, '-'));
    UniqueFd file(::open((owned / "data.mdb").c_str(), O_RDWR));
    char* const page = static_cast<char*>(::mmap(nullptr, block_size, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0));
    file.reset();
    page[0] = 'a';
    std::array<int, 2> pipe{};
    ASSERT_EQ(::pipe(pipe.data()), 0);
    pid_t const holder = ::fork();
    if (holder == 0) {
        ::close(pipe[1]);
        ::_exit(static_cast<int>(::read(pipe[0], pipe.data(), 1)));
    }
    for (char const letter : {'b', 'c', 'd'}) {
        page[0] = letter;
        EXPECT_TRUE(send());
        EXPECT_EQ(content_of(copy / "data.mdb")[0], letter);
    }
    ::munmap(page, block_size);
    for (int const end : pipe) ::close(end);
    ::waitpid(holder, nullptr, 0);
}

TEST_F(Moments, AWriterThatIsNotPausedPreventsTheMoment) {
    put("a", "0");
    put("b", "0");
    expect_equal_after_a_moment();
    Picture const before = picture_of(copy);
    int count = 0;
    while_reading = [&] {
        for (char const* const name : {"a", "b"}) put(name, std::to_string(++count));
    };
    while_reading();
    EXPECT_FALSE(send());
    EXPECT_EQ(picture_of(copy), before);
    EXPECT_FALSE(sender->send_moment({}, false).moment);
    while_reading = [] {};
    MomentSender::Round const without_pause = sender->send_moment({}, false);
    EXPECT_TRUE(without_pause.moment);
    EXPECT_EQ(without_pause.pause, Duration{});
    EXPECT_EQ(picture_of(copy), picture_of(owned));
}

TEST_F(Moments, AReplacedDirectoryStopsTheCopying) {
    put("file", "data");
    expect_equal_after_a_moment();
    fs::rename(owned, base / "owner/app/aside");
    fs::create_directory(owned);
    EXPECT_THAT([&] { send(); }, ThrowsMessage<Failure>(HasSubstr("removed or replaced")));
    EXPECT_EQ(content_of(copy / "file"), "data");
}

TEST_F(Moments, AStandbyThatLostItsFilesConfirmsNothing) {
    put("file", "data");
    expect_equal_after_a_moment();
    fs::remove_all(copy);
    EXPECT_THROW(send(), Failure);
    connect();
    expect_equal_after_a_moment();
}

TEST_F(Moments, OnlyAClosedMomentIsAHandover) {
    expect_equal_after_a_moment();
    EXPECT_EQ(standby.state_of("app").origin, CopyOrigin::received);
    ASSERT_TRUE(send({"app"}));
    EXPECT_EQ(standby.state_of("app").origin, CopyOrigin::handed_over);
    ASSERT_TRUE(send());
    EXPECT_EQ(standby.state_of("app").origin, CopyOrigin::received);
}

TEST_F(Moments, HeldRecordsKeepTheirOrderBeyondTheMemory) {
    std::vector<std::uint64_t> arrived;
    RecordOutbox outbox(base, [&](RecordsCall const& call) {
        std::string_view records = call.records;
        take_records(records, [&](Record const& record) { arrived.push_back(record.offset); });
    });
    outbox.hold();
    for (std::uint64_t each = 0; each < 103; ++each) outbox.add({.offset = each, .bytes = std::string(mebibyte / 8, 'x')});
    EXPECT_TRUE(arrived.empty());
    outbox.flush();
    EXPECT_EQ(arrived.size(), 103U);
    EXPECT_TRUE(std::ranges::is_sorted(arrived));
}

TEST(ParcelLines, CarryEveryByte) {
    files::Parcel parcel{.bytes = "\xF5n\n\n\xF5"};
    for (int byte = 0; byte < 256; ++byte) parcel.bytes.push_back(static_cast<char>(byte));
    std::string const line = line_of_parcel(parcel);
    EXPECT_EQ(line.find('\n'), std::string::npos);
    EXPECT_EQ(parcel_of_line(line).value().bytes, parcel.bytes);
}

}  // namespace
}  // namespace clusterd::copying::test
