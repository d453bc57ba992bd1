// The glossary is complete.
#include "clusterd/diagnosis/glossary.hpp"

#include "clusterd/core/model/causes.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::glossary_test {
namespace {

using Table = GlossaryEntry::Table;

TEST(Glossary, EveryEntryHasAnExplanation) {
    for (GlossaryEntry const& entry : glossary()) {
        EXPECT_FALSE(entry.title.empty()) << entry.name;
        EXPECT_FALSE(entry.explanation.empty()) << entry.name;
    }
}

// A finding without advice of its own gets that of its cause, so no warning or error of the status can be without a next step.
TEST(Glossary, EveryWarningAndErrorOfTheStatusHasANextStep) {
    for (CauseInfo const& cause : all_causes()) EXPECT_TRUE(cause.severity == Severity::info || !cause.next.empty()) << cause.code;
}

// These commands are safe only under conditions that the diagnosis checks, so general advice must not name them.
TEST(Glossary, GeneralAdviceForAFindingNamesNoDangerousCommand) {
    for (CauseInfo const& cause : all_causes())
        EXPECT_THAT(std::string(cause.next),
                    ::testing::Not(::testing::ContainsRegex("quorum (force|init)|fence confirm|accept-loss")));
}

TEST(Glossary, ANameIsFoundInEveryTableThatHasIt) {
    auto const fencing = glossary_entries_named("fencing");
    ASSERT_EQ(fencing.size(), 2U);
    EXPECT_EQ(fencing[0].table, Table::event_kind);
    EXPECT_EQ(fencing[1].table, Table::diagnosis);
    EXPECT_TRUE(glossary_entries_named("").empty());
    EXPECT_TRUE(glossary_entries_named("none").empty());
}

TEST(Glossary, TheMessageOfAReasonShowsItsFieldsInCapitals) {
    auto const entries = glossary_entries_named("newer-format");
    ASSERT_EQ(entries.size(), 1U);
    EXPECT_EQ(entries[0].table, Table::reason);
    EXPECT_THAT(entries[0].title, ::testing::AllOf(::testing::HasSubstr("FOUND"), ::testing::HasSubstr("SUPPORTED")));
}

}  // namespace
}  // namespace clusterd::glossary_test
