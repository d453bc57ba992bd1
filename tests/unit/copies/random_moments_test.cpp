// Random changes, also in the middle of a round, with lost connections and a receiver that is killed at a random step.
// CLUSTERD_MOMENT_SEEDS sets the number of histories.
#include "tests/unit/copies/moment_pair.hpp"

#include <gmock/gmock.h>

#include <fcntl.h>
#include <random>

namespace clusterd::copying::test {
namespace {

struct Killed {};

class RandomHistory : MomentPair {
public:
    explicit RandomHistory(unsigned seed) : random_(seed) {}

    void play() {
        ASSERT_TRUE(send());
        for (int round = 0; round < 12 && !testing::Test::HasFailure(); ++round) {
            Picture const before = picture_of(copy);
            Picture const contents = contents_of(copy);
            bool const is_broken = below(3) == 0;
            owner_history.set_unbroken("app", !is_broken);
            newly_linked_.clear();
            for (unsigned count = below(25); count > 0; --count) change();
            states_ = {picture_of(owned)};
            if (!send_with_faults()) {
                settle_moment(standby, "group");
                if (!has_committed_) states_ = {before};
                connect();
            }
            ASSERT_THAT(states_, testing::Contains(picture_of(copy)));
            if (is_broken) expect_kept(contents);
        }
    }

private:
    // Only files of the earlier moment are kept, and each content that it had still exists, perhaps with more after it.
    void expect_kept(Picture const& earlier) const {
        std::set<std::string> existing;
        for (auto const& [path, content] : contents_of(copy)) existing.insert(content);
        for (std::string const& name : names_in_folder(copy.parent_path())) {
            if (!name.starts_with("kept-")) continue;
            for (auto const& [path, content] : contents_of(copy.parent_path() / name)) {
                EXPECT_TRUE(earlier.contains(path) && earlier.at(path) == content) << path;
                existing.insert(content);
            }
            fs::remove_all(copy.parent_path() / name);
        }
        for (auto const& [path, content] : earlier) {
            auto const longer = existing.lower_bound(content);
            EXPECT_TRUE(longer != existing.end() && longer->starts_with(content)) << path;
        }
    }

    unsigned below(unsigned limit) { return static_cast<unsigned>(random_() % limit); }

    fs::path any_path() {
        fs::path path = owned;
        for (unsigned depth = 1 + below(3); depth > 0 && fs::is_directory(fs::symlink_status(path)); --depth)
            path /= std::array{"a", "a-", "b", "c\n"}[below(4)];
        return path;
    }

    void write_to(fs::path const& path) {
        UniqueFd const file(::open(path.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK, 0644));
        std::string const bytes(below(9000), static_cast<char>(below(3) * 50));
        if (::pwrite(file.get(), bytes.data(), bytes.size(), below(4) == 0 ? below(300'000) : below(9000)) < 0) return;
        if (below(3) == 0) std::ignore = ::ftruncate(file.get(), below(20'000));
    }

    void change() {
        fs::path const path = any_path(), other = any_path();
        std::error_code refused;
        unsigned const kind = below(14);
        // A change through a hard link that exists only between two passes is found later, by the examination of all files.
        struct stat status{};
        bool const exists = ::lstat(path.c_str(), &status) == 0;
        if (exists && kind == 9) newly_linked_.insert(status.st_ino);
        if (exists && (kind < 4 || kind > 11) && newly_linked_.contains(status.st_ino)) return;
        if (kind < 4) write_to(path);
        if (kind == 4 || kind == 5) fs::create_directory(path, refused);
        if (kind == 6 || kind == 7) fs::rename(path, other, refused);
        if (kind == 8) ::renameat2(AT_FDCWD, path.c_str(), AT_FDCWD, other.c_str(), RENAME_EXCHANGE);
        if (kind == 9 && fs::is_regular_file(fs::symlink_status(path))) fs::create_hard_link(path, other, refused);
        if (kind == 10) fs::remove_all(path);
        if (kind == 11)
            std::ignore =
                below(2) == 0 ? ::symlink(below(2) == 0 ? "nowhere" : "gone", path.c_str()) : ::mkfifo(path.c_str(), 0640);
        if (kind == 12) ::chmod(path.c_str(), 0700 | below(64));
        if (kind == 13) ::lsetxattr(path.c_str(), "user.note", "note", 1 + below(4), 0);
    }

    bool send_with_faults() {
        unsigned changes = below(2) * below(8), steps = below(3) == 0 ? 1 + below(30) : 0;
        bool const loses_connection = below(8) == 0;
        has_committed_ = false;
        while_reading = [&] {
            if (changes == 0 || below(3) != 0) return;
            --changes;
            change();
            states_.push_back(picture_of(owned));
        };
        before_call = [&](char letter) {
            if (letter == MomentCall::letter && loses_connection) throw Killed();
        };
        before_step = [&] {
            has_committed_ = true;
            if (steps > 0 && --steps == 0) throw Killed();
        };
        bool survived = true;
        try {
            while (!send()) changes = 0;
        } catch (Killed const&) {
            survived = false;
        }
        while_reading = before_step = [] {};
        before_call = [](char) {};
        return survived;
    }

    std::mt19937 random_;
    std::vector<Picture> states_;  // Those that the standby may have after this round.
    std::set<ino_t> newly_linked_;
    bool has_committed_ = false;
};

TEST(RandomMoments, TheStandbyAlwaysHasAWholeMoment) {
    char const* const wanted = std::getenv("CLUSTERD_MOMENT_SEEDS");
    for (unsigned seed = 0; seed < (wanted != nullptr ? std::stoul(wanted) : 5) && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        RandomHistory(seed).play();
    }
}

}  // namespace
}  // namespace clusterd::copying::test
