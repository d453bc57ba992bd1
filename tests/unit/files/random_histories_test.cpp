// Random edits on either node, lost messages, failovers and power cuts, judged only by what is in the trees and the archives.
// CLUSTERD_FILES_SEEDS sets the number of seeds.
#include "tests/unit/files/file_pair.hpp"

#include <gtest/gtest.h>

#include <random>

namespace clusterd::files::test {
namespace {

class History {
public:
    // In every third history, only one owner edits, so no fault may cause a conflict.
    explicit History(unsigned seed) : random_(seed), is_orderly_(seed % 3 == 0) {}

    void play() {
        for (int step = 0; step < 50; ++step) act();
        for (std::size_t node = 0; node < 2; ++node) watched(false, [&] { pair_.boot(node); });
        std::map<std::string, Obstruction> conflicts;
        watched(false, [&] { conflicts = pair_.exchange(); });
        std::array<Listing, 2> trees{pair_.listing(0), pair_.listing(1)};
        for (std::size_t node = 0; node < 2; ++node)
            for (auto const& [path, text] : pair_.listing(node))
                EXPECT_EQ(trees[1 - node][path] != text, conflicts.contains(path)) << path;
        EXPECT_TRUE(conflicts.empty() || !is_orderly_);
        check_archives();
        pair_.push({.source = draw(2)}, true);
        EXPECT_EQ(pair_.listing(0), pair_.listing(1));
        EXPECT_TRUE(pair_.exchange().empty());
    }

    int power_cuts = 0, overwrites = 0;

private:
    std::size_t draw(std::size_t bound) { return random_() % bound; }

    void act() {
        std::size_t const choice = draw(20);
        if (choice < 8) return edit(is_orderly_ || choice < 6 ? pair_.owner : 1 - pair_.owner);
        std::size_t const victim = draw(2);
        if (draw(2) == 0) pair_.disks[victim].steps_left = 1 + static_cast<int>(draw(30));
        if (draw(4) == 0) pair_.messages_left = static_cast<int>(draw(12));
        if (choice < 10 && !is_orderly_) return fail_over();
        for (std::size_t node = 0; node < 2; ++node)
            if (!pair_.replicas[node]) return watched(false, [&] { pair_.boot(node); });
        if (choice == 10 && !is_orderly_) return watched(true, [&] { pair_.push({.source = draw(2)}, true); });
        watched(false, [&] { pair_.exchange(); });
    }

    void fail_over() {
        if (!pair_.replicas[1 - pair_.owner]) return watched(false, [] {});
        pair_.owner = 1 - pair_.owner;
        for (std::size_t node = 0; node < 2; ++node)
            if (pair_.replicas[node]) watched(false, [&] { pair_.tell_role(node); });
    }

    void edit(std::size_t node) {
        constexpr std::array<char const*, 7> paths{"a", "b", "d", "d/a", "d/e", "d/e/a", "typo"};
        std::string const path = paths[draw(is_orderly_ ? 6 : 7)], text = "edit " + std::to_string(written_.size()) + ".";
        std::error_code ignored;
        fs::remove_all(pair_.tree(node) / path, ignored);
        std::size_t const kind = draw(6);
        if (kind < (path == "typo" ? 4U : 1U)) return;
        for (std::string above = parent_of(path); !above.empty(); above = parent_of(above))
            if (!fs::is_directory(pair_.tree(node) / above)) fs::remove(pair_.tree(node) / above, ignored);
        pair_.put(node, path, text);
        if (kind == 1) {
            fs::remove(pair_.tree(node) / path);
            fs::create_symlink(text, pair_.tree(node) / path);
        }
        std::string const listed = kind == 1 ? "->" + text : text;
        written_.insert(listed);
        had_[node].insert(listed);
        if (node != pair_.owner) from_standby_.insert(listed);
    }

    void watched(bool is_push, std::function<void()> const& work) {
        std::array<Listing, 2> const before{pair_.listing(0), pair_.listing(1)};
        for (Listing const& tree : before)
            for (auto const& [path, text] : tree)
                if (is_push) decided_.insert(text);
        try {
            work();
        } catch (PowerCut const&) {
            ++power_cuts;
            pair_.replicas[pair_.disks[0].steps_left == 0 ? 0 : 1].reset();
        } catch (Interrupted const& error) {
            EXPECT_TRUE(std::string_view(error.what()).ends_with("was lost")) << error.what();
        }
        pair_.messages_left = pair_.disks[0].steps_left = pair_.disks[1].steps_left = -1;
        for (std::size_t node = 0; node < 2; ++node) judge(node, before[node]);
    }

    void judge(std::size_t node, Listing const& before) {
        Listing after = pair_.listing(node);
        for (auto const& [path, text] : after) {
            if (!is_confined(path) || text == "/" || !had_[node].insert(text).second) continue;
            EXPECT_TRUE(written_.contains(text)) << path << " is half a file: " << text;
            EXPECT_TRUE(!from_standby_.contains(text) || decided_.contains(text)) << path << " was copied from the standby";
        }
        for (auto const& [path, text] : before) {
            if (!is_confined(path) || text == "/" || after[path] == text) continue;
            ++overwrites;
            replaced_[node].insert(text);
            EXPECT_TRUE(had_[1 - node].contains(text) || decided_.contains(text))
                << path << " was overwritten, but only one node had it";
        }
    }

    void check_archives() {
        for (std::size_t node = 0; node < 2; ++node) {
            Replica const& replica = *pair_.replicas[node];
            for (Version const& version : replica.ledger().versions)
                for (auto const& [path, entry] : replica.ledger().manifest_of(version.number))
                    replaced_[node].erase(entry.is_file() ? replica.archive().read(entry.content, 0, 100) : "->" + entry.target);
            EXPECT_EQ(replaced_[node], std::set<std::string>()) << "these versions are lost";
        }
    }

    std::mt19937 random_;
    bool is_orderly_;
    FilePair pair_;
    std::set<std::string> written_{"first"}, from_standby_;
    std::set<std::string> decided_;  // An operator has ordered a push while they existed.
    std::array<std::set<std::string>, 2> had_, replaced_;
};

TEST(RandomHistories, LoseNoVersionAndEndEqualOrInConflict) {
    char const* const wanted = std::getenv("CLUSTERD_FILES_SEEDS");
    int const seeds = wanted != nullptr ? std::stoi(wanted) : 100;
    int power_cuts = 0, overwrites = 0;
    for (int seed = 1; seed <= seeds && !HasFailure(); ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        History history(static_cast<unsigned>(seed));
        EXPECT_NO_THROW(history.play());
        power_cuts += history.power_cuts;
        overwrites += history.overwrites;
    }
    EXPECT_GT(power_cuts, seeds);
    EXPECT_GT(overwrites, seeds);
}

}  // namespace
}  // namespace clusterd::files::test
