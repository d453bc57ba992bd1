// The glossary is complete, and docs/messages.md and the table in docs/diagnosis.md are generated from it.
#include "clusterd/diagnosis/glossary.hpp"

#include "clusterd/diagnosis/causes.hpp"
#include "tests/unit/wire/generated_page.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace clusterd::glossary_test {
namespace {

using Table = GlossaryEntry::Table;

// Markdown would take <quorum> for an HTML tag, and a bar for the end of a table cell.
std::string markdown(std::string_view text) {
    std::string escaped;
    bool in_code = false;
    for (char const letter : text) {
        if (letter == '`') in_code = !in_code;
        if (!in_code && (letter == '<' || letter == '|')) escaped += '\\';
        escaped += letter;
    }
    return escaped;
}

std::string messages_page() {
    std::string page = R"(# Reason codes

A reason code identifies a message independently of its wording. Programs should compare codes, because the wording may change.
Codes are never renamed, but new ones may be added. `clusterctl explain CODE` prints the same explanation as this page.

| Output | JSON member |
|---|---|
| An event, a command's update, or an error of the [API](openapi.json) | `code` |
| The result or error of a command in `clusterctl --json` | `reason_code` |

The member is absent if the message has no code, as in events that an older version recorded. Some reasons appear only as a
part of another message. [Event kinds](events.md) and [diagnosis codes](diagnosis.md#codes) have their own pages.

In the messages below, words in capitals stand for names and values. This page is generated from `clusterd/core/model/catalogue/`.
)";
    auto entries = glossary();
    std::ranges::sort(entries, {}, &GlossaryEntry::name);
    for (GlossaryEntry const& entry : entries) {
        if (entry.table != Table::reason) continue;
        page += "\n## " + entry.name + "\n\n> " + markdown(entry.title) + "\n\n";
        page += "* **Why**: " + markdown(entry.explanation) + "\n* **To do**: " + markdown(entry.next_step) + "\n";
    }
    return page;
}

std::string diagnosis_table() {
    std::string table = "| Code | Cause | Next step |\n|---|---|---|\n";
    for (GlossaryEntry const& entry : glossary()) {
        if (entry.table != Table::diagnosis) continue;
        table += "| `" + entry.name + "` | " + markdown(entry.explanation) + " | " + markdown(entry.next_step) + " |\n";
    }
    return table;
}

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

TEST(Glossary, TheMessagesPageIsUpToDate) {
    test::expect_generated_file("docs/messages.md", messages_page());
}

TEST(Glossary, TheTableOfDiagnosisCodesIsUpToDate) {
    std::string page = test::source_file_text("docs/diagnosis.md");
    std::size_t const start = page.find("| Code | Cause |");
    ASSERT_NE(start, std::string::npos);
    std::size_t const end = page.find("\n\n", start);
    ASSERT_NE(end, std::string::npos);
    test::expect_generated_file("docs/diagnosis.md", page.replace(start, end + 1 - start, diagnosis_table()));
}

}  // namespace
}  // namespace clusterd::glossary_test
