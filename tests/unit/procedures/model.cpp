#include "tests/unit/procedures/model.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "clusterd/wire/actions/units.hpp"

namespace clusterd::procedures::model {

namespace {

// No handler of the product catches these.
struct RunnerKilled {};
struct MachineDied {};

void offer_model_units(Box& box, Performer& performer) {
    performer.offer<ReadUnits>([&box](ReadUnits const& action) {
        UnitStates found;
        for (std::string const& unit : action.units) {
            if (box.running.contains(unit)) found.running.push_back(unit);
            if (box.enabled.contains(unit)) found.enabled.push_back(unit);
        }
        return found;
    });
    performer.offer<RestartUnits>([&box](auto const& action) { box.running.insert(action.units.begin(), action.units.end()); });
    performer.offer<ChangeUnits>([&box](ChangeUnits const& action) {
        for (std::string const& unit : action.units) {
            if (action.change == UnitChange::start) box.running.insert(unit);
            if (action.change == UnitChange::stop) box.running.erase(unit);
            if (action.change == UnitChange::enable) box.enabled.insert(unit);
            if (action.change == UnitChange::disable) box.enabled.erase(unit);
        }
    });
    performer.offer<RestoreUnitLinks>([&box](auto const& action) { box.enabled.insert(action.units.begin(), action.units.end()); });
}

// Returns the number of moments in the first run.
int survives(World& world, std::vector<Accident> const& accidents) {
    world.react();
    std::string const before = world.state();
    bool const succeeded = world.play(accidents);
    int const moments = world.moments();
    bool const witness_knows = world.witness && !world.box(2).stored_journal.empty();
    if (!world.is_complete() && !world.has_journal() && !witness_knows) {
        EXPECT_FALSE(succeeded);
        EXPECT_EQ(world.state(), before);
    }
    EXPECT_TRUE(world.play({}));
    EXPECT_TRUE(world.is_complete()) << world.state();
    EXPECT_FALSE(world.has_journal());
    EXPECT_FALSE(testing::Test::HasFailure()) << world.transcript;
    return moments;
}

}  // namespace

Box::Box(World& world, std::string const& label) : world_(world) {
    name = label;
}

void Box::connect() {
    performer = std::make_unique<Performer>(JournalStorage{[this](std::string const&) { return stored_journal; },
                                                           [this](std::string const&, std::string const& text) {
                                                               stored_journal = text;
                                                               world_.moment();
                                                               if (!on) throw MachineDied{};
                                                           }});
    offer_model_units(*this, *performer);
    world_.equip(*this, *performer);
}

Status Box::status() {
    world_.moment();
    if (!on) throw Stop{exit_failed, name + " is off"};
    return world_.status_on(*this);
}

std::string Box::exchange(ActionCall const& call) {
    // The journal's own actions have their moment after the write.
    bool const is_change = call.action.name != MarkJournal::name && call.action.name != NoteInverse::name &&
                           call.action.name != UndoNewest::name && !call.action.name.starts_with("read_");
    try {
        world_.moment();
        if (!on) throw MachineDied{};
        std::string reply = performer->perform(call);
        if (is_change) world_.moment();
        if (!on) throw MachineDied{};
        return reply;
    } catch (MachineDied const&) {
        throw Stop{exit_failed, name + " is off"};
    }
}

World::World() {
    nodes = {std::make_shared<Box>(*this, "alpha"), std::make_shared<Box>(*this, "beta")};
}

std::string World::state() const {
    std::string text;
    for (std::size_t index = 0; index < machines().size(); ++index)
        text += fmt::format("{} runs {}, enables {}, has {}\n", box(index).name, box(index).running, box(index).enabled,
                            box(index).files);
    return text;
}

void World::disconnect() {
    for (std::size_t index = 0; index < machines().size(); ++index)
        if (box(index).on) box(index).performer->abandon();
}

void World::moment() {
    react();
    check();
    ++moments_;
    now_ = now_ + std::chrono::milliseconds(1);
    for (Accident const& accident : accidents_)
        if (accident.moment == moments_) suffer(accident.mishap);
}

void World::suffer(Mishap mishap) {
    say(fmt::format("[mishap {} at moment {}, in '{}']", static_cast<int>(mishap), moments_, step));
    auto const cut = [this](std::size_t index) {
        box(index).on = false;
        box(index).running.clear();
    };
    if (mishap == Mishap::error) throw Stop{exit_failed, "the model's error"};
    if (mishap == Mishap::interruption && !ignoring_) throw Stop{exit_interrupted, "interrupted"};
    if (mishap == Mishap::cut_first || mishap == Mishap::cut_both) cut(0);
    if (mishap == Mishap::cut_second || mishap == Mishap::cut_both) cut(1);
    if (mishap == Mishap::cut_witness) cut(2);
    react();
    if (mishap == Mishap::kill || !box(0).on) throw RunnerKilled{};
}

bool World::play(std::vector<Accident> accidents) {
    accidents_ = std::move(accidents);
    moments_ = 0;
    for (std::size_t index = 0; index < machines().size(); ++index) box(index).connect();
    bool succeeded = false;
    try {
        command();
        succeeded = true;
    } catch (Stop const& stop) {
        say(stop.message);
    } catch (RunnerKilled const&) {
        say("[killed]");
    }
    accidents_.clear();
    disconnect();
    boot();
    return succeeded;
}

void World::boot() {
    for (std::size_t index = 0; index < machines().size(); ++index) {
        Box& each = box(index);
        if (std::exchange(each.on, true)) continue;
        each.running = each.enabled;
        each.connect();
    }
    moment();
}

bool World::has_journal() const {
    return !box(0).stored_journal.empty() || !box(1).stored_journal.empty();
}

void World::give(Command order) {
    moment();
    obey(order);
    moment();
}

// Time passes quickly, so that a hopeless wait takes few rounds.
void World::sleep(Duration time) {
    now_ = now_ + time + std::chrono::seconds(10);
}

void break_everywhere(std::function<std::unique_ptr<World>()> const& make) {
    int const length = survives(*make(), {});
    std::vector mishaps{Mishap::error, Mishap::interruption, Mishap::kill, Mishap::cut_first, Mishap::cut_second, Mishap::cut_both};
    if (make()->witness) mishaps.push_back(Mishap::cut_witness);
    Accident worst;
    int longest = 0;
    for (Mishap const mishap : mishaps)
        for (int moment = 1; moment <= length && !testing::Test::HasFailure(); ++moment) {
            int const moments = survives(*make(), {{mishap, moment}});
            if (mishap != Mishap::error || moments <= longest) continue;
            worst = {mishap, moment};
            longest = moments;
        }
    for (Mishap const mishap : {Mishap::error, Mishap::kill, Mishap::cut_first, Mishap::cut_second})
        for (int moment = worst.moment + 1; moment <= longest && !testing::Test::HasFailure(); ++moment)
            survives(*make(), {worst, {mishap, moment}});
}

}  // namespace clusterd::procedures::model
