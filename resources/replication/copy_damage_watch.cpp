#include "resources/replication/copy_damage_watch.hpp"

#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_readiness.hpp"
#include "resources/replication/detached_work.hpp"

#include <utility>

namespace clusterd {
namespace {

constexpr Duration clue_reading_pace = std::chrono::seconds(1);
constexpr Duration damage_search_pause = std::chrono::seconds(3);
constexpr Duration longest_damage_search_pause = std::chrono::seconds(30);
constexpr Duration harmless_clue_lasts = std::chrono::seconds(30);  // Ordinary errors name the same tables again and again.
constexpr int pause_per_search_time = 20;
constexpr std::size_t longest_damaged_part = 800, longest_damage_text = 300;

std::string name_of_part(Clues const& part) {
    std::string name;
    for (std::string const& word : part)
        if (name.size() + word.size() < longest_damaged_part) name += word + " ";
    return name;
}

}  // namespace

void CopyDamageWatch::take(Instant now, DamageFinding found) {
    using Verdict = DamageFinding::Verdict;
    next_search_ =
        now + std::clamp<Duration>((now - began_) * pause_per_search_time, damage_search_pause, longest_damage_search_pause);
    answer_ = found.verdict == Verdict::sound ? question_ : "";
    if (found.verdict == Verdict::unknown) {
        is_fresh_ = false;
        if (part_.empty() && question_.empty())
            for (std::string const& clue : searched_) add_clue(pending_, clue);
        return;
    }
    bool const is_damaged = found.verdict == Verdict::damaged;
    is_fresh_ = is_damaged && !part_.empty();
    damage_ = is_fresh_ ? found.error.substr(0, longest_damage_text) : "";
    if (is_damaged && !is_fresh_) next_search_ = now + clue_reading_pace;
    part_ = std::move(found.part);
    if (is_damaged) return;
    for (std::string const& clue : searched_) harmless_until_[clue] = now + harmless_clue_lasts;
}

// A clue may need the others, as a table needs its database.
void CopyDamageWatch::collect_clues(Instant now, Engine& engine) {
    if (now < next_reading_) return;
    next_reading_ = now + clue_reading_pace;
    std::erase_if(harmless_until_, [now](auto const& entry) { return entry.second <= now; });
    Clues clues = engine.new_clues();
    if (std::ranges::all_of(clues, [this](std::string const& clue) { return harmless_until_.contains(clue); })) return;
    for (std::string const& older : pending_) add_clue(clues, older);
    pending_ = std::move(clues);
}

void CopyDamageWatch::begin_search(Instant now, Engine const& engine, std::string const& question) {
    question_ = part_.empty() ? question : "";
    searched_ = part_;
    for (std::string_view const word : words_of_line(question_, "/@")) add_clue(searched_, word);
    if (searched_.empty()) searched_ = std::exchange(pending_, {});
    DamageSearch search = searched_.empty() ? nullptr : engine.damage_search();
    if (!search) return;
    began_ = now;
    search_ = run_detached([search = std::move(search), clues = searched_] { return search(clues); });
}

void CopyDamageWatch::describe(CopyState& state) const {
    if (!answer_.empty()) state.attributes[sound_part_key] = answer_;
    if (damage_.empty()) return;
    state.attributes[copy_damage_key] = damage_;
    if (is_fresh_ && state.role == CopyRole::primary) state.attributes[damaged_part_key] = name_of_part(part_);
    if (is_fresh_ && state.streaming && state.attributes.try_emplace(unreadable_key, "its files are damaged: " + damage_).second)
        state.attributes[unreadable_next_key] = "If the primary is sound, replace this copy with 'clusterctl copy rebuild'.";
}

void CopyDamageWatch::complete(Instant now, Engine& engine, CopyView const& cluster, CopyState& state) {
    if (state.role == CopyRole::rebuilding) *this = {};
    if (std::exchange(role_, state.role) != state.role) {
        if (search_.valid()) take(now, {});
        search_ = {};
        is_fresh_ = false;
        answer_.clear();
        next_search_ = now + clue_reading_pace;
    }
    if (state.role == CopyRole::primary || state.role == CopyRole::replica) {
        std::string const question =
            state.streaming && cluster.peer ? copy_property(cluster.peer->attributes, damaged_part_key) : "";
        if (has_result(search_)) take(now, search_.get());
        if (answer_ != question) answer_.clear();
        collect_clues(now, engine);
        bool const is_new_question = !question.empty() && question != question_ && part_.empty();
        if (!search_.valid() && (now >= next_search_ || is_new_question)) begin_search(now, engine, question);
    }
    describe(state);
}

}  // namespace clusterd
