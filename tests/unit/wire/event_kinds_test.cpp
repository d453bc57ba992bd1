// Every kind of event is explained, also in packaging/clusterd.catalog for `journalctl -x`. CLUSTERD_WRITE_PAGES=1 writes that file anew.
#include "clusterd/diagnosis/event_kinds.hpp"
#include "tests/paths.hpp"
#include "tests/unit/wire/generated_page.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

namespace clusterd {
namespace {

namespace fs = std::filesystem;

std::string catalog() {
    std::string out = "# Explanations of clusterd's events for `journalctl -x`. This file is generated from clusterd/diagnosis/event_kinds.cpp.\n";
    for (auto const& k : event_kinds()) {
        out += "\n-- " + message_id(k.kind) + "\nSubject: " + std::string(k.title) + "\nDefined-By: clusterd\n\n" + std::string(k.cause) + "\n\nTo do: " + std::string(k.next) +
               "\n\nFacts: @CLUSTER_EVIDENCE@\nMore information: clusterctl explain @CLUSTER_EVENT@, clusterctl why @CLUSTER_GROUP@\n";
    }
    return out;
}

TEST(EventKinds, EachIsNamedOnceAndExplained) {
    std::set<std::string> names, ids;
    for (auto const& k : event_kinds()) {
        EXPECT_TRUE(names.insert(std::string(k.name)).second) << k.name;
        EXPECT_TRUE(ids.insert(message_id(k.kind)).second) << k.name;
        EXPECT_EQ(message_id(k.kind).size(), 32U);
        for (auto const& sentence : {k.cause, k.next}) EXPECT_TRUE(sentence.ends_with('.') || sentence.ends_with('?')) << k.name << ": " << sentence;
        EXPECT_EQ(info_of(k.kind).name, k.name);
        ASSERT_TRUE(find_kind(k.name));
        EXPECT_EQ(find_kind(k.name)->kind, k.kind);
    }
    EXPECT_FALSE(find_kind("of-a-newer-clusterd"));
}

// Every enumerator has a row: without one info_of() would call it a note.
TEST(EventKinds, NoEnumeratorIsForgotten) {
    std::ifstream in(fs::path(source_dir()) / "clusterd/core/model/event_kind.hpp");
    std::size_t found = 0;
    for (std::string line; std::getline(in, line);) {
        auto const equals = line.find(" = ");
        if (!line.starts_with("    ") || equals == std::string::npos) continue;
        int const number = std::atoi(line.c_str() + equals + 3);
        EXPECT_EQ(info_of(static_cast<EventKind>(number)).kind, static_cast<EventKind>(number)) << line;
        ++found;
    }
    for (EventKind const kind : {alerts_fail, metrics_port, problem_began, problem_ended, test_alert, operation_event}) {
        EXPECT_EQ(info_of(kind).kind, kind);
        ++found;
    }
    EXPECT_EQ(found, event_kinds().size());
}

TEST(EventKinds, TheJournalsCatalogSaysWhatTheTableSays) { test::expect_generated_file("packaging/clusterd.catalog", catalog()); }

}  // namespace
}  // namespace clusterd
