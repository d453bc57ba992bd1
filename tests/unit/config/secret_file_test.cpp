// Password, header and environment files as editors and shells write them.
#include "clusterd/platform/os/secret_file.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

namespace clusterd {
namespace {

using namespace std::string_literals;

class SavedSecret : public testing::Test {
protected:
    void SetUp() override { ASSERT_EQ(close(mkstemp(path_.data())), 0); }
    void TearDown() override { unlink(path_.c_str()); }

    std::string const& file_with(std::string const& bytes) {
        std::ofstream(path_, std::ios::binary) << bytes;
        return path_;
    }
    std::vector<std::string> environment_in(std::string const& bytes) { return *read_environment_file(file_with(bytes)); }

private:
    std::string path_ = testing::TempDir() + "secret-XXXXXX";
};

TEST_F(SavedSecret, APasswordLosesTheByteOrderMarkAndTheCarriageReturnButNotItsSpaces) {
    EXPECT_EQ(*read_secret_file(file_with("\ufeff pw \r\n")), " pw \n");
}

TEST_F(SavedSecret, Utf16IsRefusedByName) {
    for (std::string const& bytes : {"\xff\xfep\0w\0"s, "\xfe\xff\0p\0w"s, "p\0w\0"s}) {
        auto const text = read_secret_file(file_with(bytes));
        ASSERT_FALSE(text);
        EXPECT_THAT(text.error(), testing::EndsWith(" is UTF-16; save it as UTF-8"));
    }
}

TEST_F(SavedSecret, HeaderLinesAreClean) {
    EXPECT_THAT(*read_secret_lines(file_with("\ufeffAuthorization: Bearer pw \r\n \r\n  # note\r\n  X-A: b")),
                testing::ElementsAre("Authorization: Bearer pw", "X-A: b"));
}

TEST_F(SavedSecret, AnEnvironmentMayBeWrittenForAShellOrForSystemd) {
    EXPECT_THAT(environment_in("\ufeffA=abc\r\nexport B=abc\n; note\n C = abc \nexport=1\n"),
                testing::ElementsAre("A=abc", "B=abc", "C=abc", "export=1"));
    EXPECT_THAT(environment_in("A=\"a b\"\nB='a \\ \"b\" '\nC=\"a\\\"b\\\\c\\n\"\nD=\"\"\nE='x' # note\n"),
                testing::ElementsAre("A=a b", "B=a \\ \"b\" ", "C=a\"b\\c\\n", "D=", "E=x"));
}

TEST_F(SavedSecret, AValueThatIsNotEnclosedInQuotesStaysAsItIs) {
    for (char const* line : {"A=two words", "A=a\\b$c #d", "A=\"open", "A=it's", "A=\"a\"b\"", "A='a'#b", "A=x=y", "A="})
        EXPECT_THAT(environment_in(line), testing::ElementsAre(line));
}

TEST_F(SavedSecret, ALineWithoutANameIsRefusedWithoutBeingRepeated) {
    auto const environment = read_environment_file(file_with("swordfish\n"));
    ASSERT_FALSE(environment);
    EXPECT_THAT(environment.error(), testing::EndsWith(" has a line that isn't NAME=value"));
}

}  // namespace
}  // namespace clusterd
