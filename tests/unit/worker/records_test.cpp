// What the worker keeps for people: configurations that counted, failovers with what clients had of them. On two nodes, over restarts.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/programs/worker/history/history.hpp"
#include "clusterd/programs/worker/configuration/revisions.hpp"
#include "tests/unit/quorum/queue_loop.hpp"
#include "tests/unit/quorum/support.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

namespace {

using namespace clusterd;
using namespace clusterd::test;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

// A node's state directory, and what is kept in it.
struct Kept {
    Kept() { open(); }
    void open() {
        std::atomic<bool> written{!store};
        if (store) store->run([&written] { written = true; });  // behind what is being written
        if (!loop.run_until([&written] { return written.load(); })) throw std::runtime_error("the store's thread hangs");
        revisions.reset();
        store.reset();
        StateStore::Options o;
        o.dir = dir / "state";
        o.parse_config = parse;
        o.on_persisted = [](event::Persisted const&) {};
        auto opened = StateStore::open(std::move(o), loop);
        if (!opened) throw std::runtime_error(opened.error());
        store = std::move(*opened);
        revisions.emplace(dir / "state", *store);
    }
    void counts(std::uint64_t number) {
        Config c;
        c.hash[0] = static_cast<std::uint8_t>(number + 1);
        c.xml = "<cluster version=\"" + std::to_string(number) + "\"/>";
        revisions->counts({number, static_cast<std::int64_t>(number) * 1000, "root", "because"}, c);
    }
    std::vector<std::uint64_t> numbers() const {
        std::vector<std::uint64_t> all;
        for (auto const& r : revisions->all()) all.push_back(r.revision);
        return all;
    }
    TempDir dir;
    QueueLoop loop;
    std::unique_ptr<StateStore> store;
    std::optional<Revisions> revisions;
};

TEST(Revisions, ANodeThatWasAwayLearnsOfThoseThatCountedMeanwhile) {
    Kept stayed, away;
    for (std::uint64_t n : {0, 1, 2, 3}) stayed.counts(n);
    away.counts(0);
    away.counts(3);
    auto const told = stayed.revisions->take(away.revisions->known());
    ASSERT_TRUE(told);
    EXPECT_EQ(told->size(), 2U);
    for (auto const& line : *told) EXPECT_THAT(away.revisions->take(line), ::testing::Optional(IsEmpty()));
    for (auto const& line : *told) (void)away.revisions->take(line);  // twice is once
    EXPECT_THAT(away.numbers(), ElementsAre(0, 1, 2, 3));
    EXPECT_EQ(away.revisions->xml(1), "<cluster version=\"1\"/>");
    EXPECT_THAT(away.revisions->take(stayed.revisions->known()), ::testing::Optional(IsEmpty())) << "nothing is lacking any more";
    away.open();
    EXPECT_THAT(away.numbers(), ElementsAre(0, 1, 2, 3)) << "after a restart";
    EXPECT_EQ(away.revisions->xml(2), "<cluster version=\"2\"/>");
    EXPECT_EQ(away.revisions->xml(4), std::nullopt);
}

TEST(Revisions, OtherLinesAreNotAboutThem) {
    Kept node;
    EXPECT_FALSE(node.revisions->take("macs 02:00:00:00:00:01"));
    EXPECT_THAT(node.revisions->take("revision nonsense"), ::testing::Optional(IsEmpty()));
    EXPECT_THAT(node.numbers(), IsEmpty());
}

TEST(History, TellsWhenAResourceWasRestartedLast) {
    Kept node;
    History history("alpha", node.dir / "state", *node.store, Log("text"));
    for (std::int64_t t : {1000, 2000}) {
        history.add({{}, t, 0}, {Severity::warning, "web", "web-server", "failed", EventKind::restarted});
        history.add({{}, t, 0}, {Severity::warning, "web", "web-ip", "failed", EventKind::restarted});
        history.add({{}, t, 0}, {Severity::info, "web", "web-server", "something else", EventKind::note});
    }
    history.take({"beta-1", 3000, "beta", "warning", "web", "web-server", "failed", "restarted"});
    auto const at = [](std::int64_t ms) { return ::testing::Field(&EventRecord::time_ms, ms); };
    EXPECT_THAT(history.by_resource(EventKind::restarted, "alpha"), ElementsAre(Pair("web-ip", ElementsAre(at(1000), at(2000))), Pair("web-server", ElementsAre(at(1000), at(2000)))));
    EXPECT_THAT(history.by_resource(EventKind::restarted, "beta"), ElementsAre(Pair("web-server", ElementsAre(at(3000)))));
}

TEST(History, AnEventHasTheCodeOfItsReason) {
    Kept node;
    History history("alpha", node.dir / "state", *node.store, Log("text"));
    EXPECT_EQ(history.add({}, record_of(Severity::info, EventKind::key_change, reasons::key_rotation_complete())).code, "key-rotation-complete");
    EXPECT_EQ(history.add({}, {Severity::info, "", "", "only a text", EventKind::note}).code, "");
}

TEST(History, WhatClientsHadOfAFailoverIsKeptWithIt) {
    Kept node;
    std::string id;
    {
        History history("alpha", node.dir / "state", *node.store, Log("text"));
        FailoverRecord f;
        f.group = "web", f.from = "alpha", f.to = "beta", f.phases = {{"decide", 5}};
        id = history.add(f).id;
        history.answered({id, 12, 285});
        history.answered({id, 99, 999});  // the first word counts
        history.answered({"F-alpha-77", 1, 1});
    }
    node.open();
    History const history("alpha", node.dir / "state", *node.store, Log("text"));
    ASSERT_EQ(history.failovers().size(), 1U);
    FailoverRecord const f = history.failovers()[0];
    EXPECT_EQ(f.id, id);
    EXPECT_EQ(f.client_ms, 285);
    EXPECT_EQ(f.phases.back(), (Phase{"first answer", 12}));
}

}  // namespace
