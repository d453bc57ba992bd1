// The cut-over from keepalived and the way back, broken at every moment.
#include "clusterd/features/setup/model/cutover/cutover.hpp"

#include <gtest/gtest.h>

#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"
#include "tests/unit/procedures/helper_world.hpp"

namespace clusterd::procedures::model {

namespace {

constexpr char const* old_manager = "keepalived.service";
constexpr char const* imported_xml = R"(<cluster name="shop">
<node name="alpha"><link address="10.0.0.1"/></node><node name="beta"><link address="10.0.0.2"/></node><quorum disk="/dev/quorum"/>
<group name="web"><ip-address name="ip" address="10.0.0.100/24" interface="eth0"/></group></cluster>)";

class KeepalivedPair : public HelperWorld {
public:
    KeepalivedPair() {
        for (std::size_t const index : {0U, 1U}) box(index).running = box(index).enabled = {old_manager};
    }

    void equip(Box& machine, Performer& performer) override {
        HelperWorld::equip(machine, performer);
        performer.offer<RunProgram>(
            [&](RunProgram const& action) { return ProgramOutcome{0, output_of(machine, action.command)}; });
        performer.offer<QueryDaemon>([&](auto const&) { return machine.files.at(usual_state_directory); });
    }

    Status status_on(Box& machine) override {
        Status status = HelperWorld::status_on(machine);
        status.groups[0].owner = owner_;
        if (offline_) status.groups[0].state = GroupState::offline;
        if (!has_group(machine)) status.groups.clear();
        return status;
    }

    void command() override {
        NewPair order = new_pair();
        Cutover cutover{*this, order, std::chrono::minutes(1)};
        if (auto const head = unfinished_procedure(*this)) settle_procedure(*this, interrupted_cutover(cutover, *head));
        auto const record = record_on(box(0));
        if (record.has_value() != going_back) return;
        std::vector<RecordedNode> const both{{"alpha", "", {old_manager}, {old_manager}},
                                             {"beta", "", {old_manager}, {old_manager}}};
        use_record(cutover,
                   record.value_or(CutoverRecord{
                       .manager = "keepalived", .nodes = both, .configuration = imported_xml, .resources = {{"ip", "alpha"}}}));
        order.configuration = [] { return with_only_groups(imported_xml, {}); };
        run_procedure(*this, going_back ? cutover_undo_procedure(cutover) : cutover_procedure(cutover));
    }

    void react() override {
        if (has_group(box(0)) || has_group(box(1))) return;
        offline_ = false;
        owner_ = NodeIndex::a;
    }

    // A stored group counts even while its daemon is stopped.
    void check() override {
        if (!has_group(box(0)) && !has_group(box(1))) return;
        EXPECT_EQ(running(old_manager), 0);
        EXPECT_EQ(having(blocking_drop_in(old_manager)) + having(cutover_record_path), 4);
    }

    bool is_complete() const override {
        if (going_back) return state() == KeepalivedPair().state() + vote && (vote.empty() || warned_);
        return is_a_pair() && has_group(box(0)) && parse_cutover_record(box(1).files.at(cutover_record_path))->finished;
    }

    void warn(std::string const& /*text*/) override { warned_ = true; }

    bool going_back = false, is_installed = true;

private:
    static bool has_group(Box const& machine) {
        return machine.files.contains(usual_state_directory) &&
               machine.files.at(usual_state_directory).find("<group") != std::string::npos;
    }

    void obey(Command const& order) override {
        if (order.verb == Verb::offline) offline_ = true;
        if (order.verb == Verb::move) owner_ = order.to == "alpha" ? NodeIndex::a : NodeIndex::b;
        if (order.verb == Verb::apply)
            box(0).files.at(usual_state_directory) = box(1).files.at(usual_state_directory) = order.config->xml;
    }

    std::string output_of(Box& machine, Texts const& words) const {
        std::string const &verb = words.size() > 1 ? words[1] : words[0], &unit = words.back();
        if (verb == "-brief")
            return &machine == &box(0) && (machine.running.contains(old_manager) || has_group(machine)) ? "eth0" : "";
        if (verb == "show" && words[3] == "--property=LoadState") return is_installed ? "loaded" : "not-found";
        if (verb == "show") return machine.running.contains(unit) ? "active" : "inactive";
        if (verb == "start" && !machine.files.contains(blocking_drop_in(unit))) machine.running.insert(unit);
        if (verb == "stop") machine.running.erase(unit);
        if (verb == "enable") machine.enabled.insert(unit);
        if (verb == "disable") machine.enabled.erase(unit);
        return {};
    }

    NodeIndex owner_ = NodeIndex::a;
    bool offline_ = false, warned_ = false;
};

TEST(CutoverProcedure, SurvivesEveryAccident) {
    break_everywhere([] { return std::make_unique<KeepalivedPair>(); });
}

TEST(CutoverProcedure, KeepsTheServicesIfTheOldManagerIsGone) {
    KeepalivedPair whole, world;
    whole.play({});
    world.play({{Mishap::kill, whole.moments() * 3 / 4}});
    ASSERT_EQ(world.running(old_manager), 0);
    world.is_installed = false;
    EXPECT_FALSE(world.play({}));
    EXPECT_TRUE(world.is_a_pair());
}

TEST(CutoverProcedure, TheWayBackSurvivesEveryAccident) {
    KeepalivedPair done;
    ASSERT_TRUE(done.play({})) << done.transcript;
    break_everywhere([&] {
        auto world = std::make_unique<KeepalivedPair>();
        world->going_back = true;
        world->vote = done.vote;
        for (std::size_t const index : {0U, 1U}) {
            world->box(index).files = done.box(index).files;
            world->box(index).running = world->box(index).enabled = {daemon_unit};
        }
        return world;
    });
}

}  // namespace

}  // namespace clusterd::procedures::model
