// Every order of steps of a change of the key: two nodes with their key files and their parts of the quorum disk, messages that are lost,
// crashes at any step, both operators at once. Explored to the end with the functions that the daemon runs.
#include "clusterd/programs/worker/peer/key_change.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <set>

namespace clusterd {
namespace {

Key key_of(int n) {
    Key key;
    key.bytes[0] = static_cast<std::uint8_t>(n);
    return key;
}
KeyName named(Key const& key) { return {key.bytes[0]}; }  // the real one is derived; here any that tells them apart will do
bool accepts(KeyRing const& ring, Key const& key) { return ring.key == key || (ring.two() && ring.other == key); }

struct Side {
    KeyRing ring{key_of(1)};      // the key file
    Key on_disk = key_of(1);      // what this node's part of the quorum disk is sealed with
    bool disk_sealed = true;      // in memory, as all below
    std::optional<KeyNews> peer;  // told last
    std::optional<Key> offered;   // on its way to this node

    KeyNews news() const { return {ring.stage, named(ring.key), ring.two() ? named(ring.other) : KeyName{}, disk_sealed, {}}; }
    void take(KeyRing const& next) {
        ring = next;
        disk_sealed = ring.stage != KeyStage::changed;
    }
    std::string text() const {
        auto const one = [](Key const& k) { return static_cast<char>('0' + k.bytes[0]); };
        std::string out{one(ring.key), static_cast<char>('a' + static_cast<int>(ring.stage)), one(ring.other), one(on_disk), disk_sealed ? '+' : '-', offered ? one(*offered) : '.'};
        if (!peer) return out + "....";
        return out + static_cast<char>('0' + peer->key[0]) + static_cast<char>('a' + static_cast<int>(peer->stage)) + static_cast<char>('0' + peer->other[0]) + (peer->disk_sealed ? '+' : '-');
    }
};

using Rule = KeyStep (*)(KeyNews, KeyNews);  // by value: a rule that is broken on purpose changes what it sees
using Takes = bool (*)(KeyRing const&, Key const&, NodeIndex);

struct World {
    Side sides[2];
    int keys = 1;  // drawn so far
    std::string text() const { return sides[0].text() + sides[1].text() + static_cast<char>('0' + keys); }

    std::string wrong() const {
        for (int n : {0, 1}) {
            Side const &mine = sides[n], &theirs = sides[1 - n];
            if (!accepts(mine.ring, theirs.ring.key)) return "it can't open what the other one seals";
            if (!accepts(mine.ring, theirs.on_disk)) return "it can't read the other one's slot";
            if (!accepts(mine.ring, mine.on_disk)) return "it can't read its own slot";
        }
        return {};
    }
    void step(int n, Rule rule) {
        Side& s = sides[n];
        if (!s.peer) return;
        KeyStep const next = rule(s.news(), *s.peer);
        if (next == KeyStep::offer) sides[1 - n].offered = s.ring.other;
        else if (next != KeyStep::wait) s.take(after(s.ring, next));
    }
    void arrive(int n, Takes takes) {
        Side& s = sides[n];
        if (s.offered && takes(s.ring, *s.offered, n == 0 ? NodeIndex::a : NodeIndex::b)) s.take({s.ring.key, KeyStage::prepared, *s.offered});
        s.offered.reset();
    }
    void seal(int n) {
        sides[n].on_disk = sides[n].ring.key;
        sides[n].disk_sealed = true;
    }
    void tell(int n, Takes takes) {
        arrive(1 - n, takes);  // what was sent before comes before
        sides[1 - n].peer = sides[n].news();
    }
    void session_ends() {
        for (Side& s : sides) s.peer.reset(), s.offered.reset();
    }
};

std::vector<World> next_worlds(World const& now, Rule rule, Takes takes) {
    std::vector<World> all;
    auto const add = [&](auto change) {
        World w = now;
        change(w);
        all.push_back(w);
    };
    add([](World& w) { w.session_ends(); });
    for (int n : {0, 1}) {
        add([&](World& w) { w.tell(n, takes); });
        add([&](World& w) { w.step(n, rule); });
        add([&](World& w) { w.arrive(n, takes); });
        add([n](World& w) { w.seal(n); });  // by the change, or because it is alone and writes
        add([n](World& w) {                 // a crash
            w.sides[n].disk_sealed = w.sides[n].ring.stage != KeyStage::changed;
            w.session_ends();
        });
        Side const& s = now.sides[n];
        bool const may_begin = !s.ring.two() && s.peer && s.peer->stage == KeyStage::one && s.peer->key == named(s.ring.key);
        if (may_begin && now.keys < 4) add([n](World& w) { w.sides[n].take({w.sides[n].ring.key, KeyStage::prepared, key_of(++w.keys)}); });
    }
    return all;
}

// When nothing fails any more, both end with the same one key.
bool ends_well(World w) {
    for (int round = 0; round < 12; ++round)
        for (int n : {0, 1}) {
            w.tell(n, takes_new_key), w.tell(1 - n, takes_new_key);
            w.step(n, [](KeyNews own, KeyNews peer) { return next_key_step(own, peer); });
            w.arrive(0, takes_new_key), w.arrive(1, takes_new_key);
            w.seal(n);
        }
    return !w.sides[0].ring.two() && w.sides[0].ring == w.sides[1].ring;
}

KeyStep rules(KeyNews own, KeyNews peer) { return next_key_step(own, peer); }

struct Explored {
    std::size_t states = 0;
    std::string wrong;
};

Explored explore(Rule rule, Takes takes, bool to_the_end) {
    std::set<std::string> seen;
    std::deque<World> open{World{}};
    while (!open.empty()) {
        World const w = open.front();
        open.pop_front();
        if (!seen.insert(w.text()).second) continue;
        if (auto const wrong = w.wrong(); !wrong.empty()) return {seen.size(), wrong + ": " + w.text()};
        if (to_the_end && !ends_well(w)) return {seen.size(), "it never ends: " + w.text()};
        for (auto& next : next_worlds(w, rule, takes))
            if (!seen.contains(next.text())) open.push_back(std::move(next));
    }
    return {seen.size(), {}};
}

TEST(KeyChange, NoOrderOfStepsLocksANodeOutAndEachEndsWithOneKey) {
    Explored const all = explore(rules, takes_new_key, true);
    EXPECT_EQ(all.wrong, "") << "after " << all.states << " states";
    EXPECT_GT(all.states, 1000U);
    std::printf("%zu states\n", all.states);
}

// The same search finds what each rule is for.
TEST(KeyChange, WithoutOneOfItsRulesANodeIsLockedOut) {
    Rule const seals_before_the_peer_has_it = [](KeyNews own, KeyNews peer) {
        return own.stage == KeyStage::prepared ? KeyStep::change : next_key_step(own, peer);
    };
    Rule const forgets_while_the_peer_uses_it = [](KeyNews own, KeyNews peer) {
        return own.stage == KeyStage::changed && own.disk_sealed ? KeyStep::forget : next_key_step(own, peer);
    };
    Rule const forgets_with_its_own_slot_under_it = [](KeyNews own, KeyNews peer) {
        own.disk_sealed = true;
        return next_key_step(own, peer);
    };
    Rule const forgets_with_the_peers_slot_under_it = [](KeyNews own, KeyNews peer) {
        peer.disk_sealed = true;
        return next_key_step(own, peer);
    };
    for (Rule const rule : {seals_before_the_peer_has_it, forgets_while_the_peer_uses_it, forgets_with_its_own_slot_under_it, forgets_with_the_peers_slot_under_it})
        EXPECT_NE(explore(rule, takes_new_key, false).wrong, "");
    Takes const takes_any = [](KeyRing const&, Key const&, NodeIndex) { return true; };
    EXPECT_NE(explore(rules, takes_any, false).wrong, "");
}

}  // namespace
}  // namespace clusterd
