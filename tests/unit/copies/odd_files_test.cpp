// No single file stops the copying of the others.
#include "tests/unit/copies/moment_pair.hpp"

#include <fcntl.h>

namespace clusterd::copying::test {
namespace {

struct OddFiles : testing::Test, MomentPair {
    MomentCall::Answer receive_directory(files::Entry entry) {
        entry.kind = files::EntryKind::directory;
        RecordsCall call;
        append_record(call.records, {.kind = RecordKind::set, .path = "app/files", .bytes = files::packed(Item{entry})});
        receiver->serve(files::request_of(call));
        return files::unpacked<MomentCall::Answer>(receiver->serve(files::request_of(MomentCall{})));
    }
    struct stat status_of_copy() const {
        struct stat status{};
        ::stat(copy.c_str(), &status);
        return status;
    }
};

// Returns the innermost of so many nested directories with long names.
UniqueFd descend(fs::path const& root, int levels) {
    std::string const name(255, 'd');
    UniqueFd directory(::open(root.c_str(), O_PATH));
    for (; levels > 0; --levels) {
        ::mkdirat(directory.get(), name.c_str(), 0700);
        directory = files::open_in(directory.get(), name, O_PATH);
    }
    return directory;
}

TEST_F(OddFiles, EveryNameIsCopied) {
    for (char const* const name : {".clusterd-tmp-1", "\xFF\n", "...", "-", "%incoming"}) put(name, "data");
    descend(owned, 14);
    expect_equal_after_a_moment();
    EXPECT_THAT(sender->uncopied(), testing::IsEmpty());
}

TEST_F(OddFiles, AHugeSparseFileCostsOnlyItsData) {
    constexpr std::streamoff far = std::streamoff{29} << 35U;
    std::ofstream(owned / "sparse").seekp(far).put('a');
    EXPECT_THAT(send(), testing::Optional(testing::Lt(block_size)));
    std::fstream(owned / "sparse").seekp(far / 2).put('b');
    connect();
    EXPECT_THAT(send(), testing::Optional(testing::Lt(2 * block_size)));
    EXPECT_EQ(std::ifstream(copy / "sparse").seekg(far).get(), 'a');
    EXPECT_EQ(std::ifstream(copy / "sparse").seekg(far / 2).get(), 'b');
}

TEST_F(OddFiles, AnEntryBeyondTheLimitsIsNamedAndTheRestIsCopied) {
    descend(owned, 40);
    put("file", "data");
    EXPECT_TRUE(send());
    EXPECT_EQ(content_of(copy / "file"), "data");
    EXPECT_THAT(sender->uncopied(), testing::ElementsAre(testing::Pair(testing::_, "its path is too long")));
    remove_tree(AT_FDCWD, owned / std::string(255, 'd'), "");
    expect_equal_after_a_moment();
    EXPECT_THAT(sender->uncopied(), testing::IsEmpty());
}

TEST_F(OddFiles, AFormerOwnerKeepsWhatItCouldNotSend) {
    expect_equal_after_a_moment();
    receiver->close();
    files::open_in(descend(copy, 40).get(), "only", O_WRONLY | O_CREAT);
    connect();
    expect_equal_after_a_moment();
    ASSERT_EQ(preserved.size(), 1U);
    EXPECT_TRUE(files::open_in(descend(preserved[0], 40).get(), "only", O_RDONLY));
    remove_tree(AT_FDCWD, preserved[0], "");
}

TEST_F(OddFiles, UnknownOwnersKeepTheirIdentityAndGoToNoOtherAccount) {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    EXPECT_THAT(receive_directory({.user = "no-such-account", .group = "#1"}), testing::IsEmpty());
    EXPECT_EQ(files::Metadata().account_name(false, status_of_copy().st_uid)[0], '#');
    EXPECT_EQ(files::Metadata().account_name(true, status_of_copy().st_gid)[0], '#');
    connect();
    files::Entry const sent_back = HomeMetadata(standby).of("app").read(files::open_in(AT_FDCWD, copy, O_PATH).get(), "");
    EXPECT_EQ(sent_back.user + " " + sent_back.group, "no-such-account #1");
    EXPECT_THAT(missing_accounts(standby, "app"), testing::ElementsAre("group #1", "user no-such-account"));
    expect_equal_after_a_moment();
    connect();
    EXPECT_THAT(missing_accounts(standby, "app"), testing::IsEmpty());
}

TEST_F(OddFiles, ARefusedAttributeIsReportedAndAdmitsNobody) {
    EXPECT_THAT(receive_directory({.mode = 0777, .user = "root", .group = "root", .attributes = {{"unknown.kind", "value"}}}),
                testing::ElementsAre("app/files"));
    EXPECT_EQ(status_of_copy().st_mode & ALLPERMS, 0700U);
}

}  // namespace
}  // namespace clusterd::copying::test
