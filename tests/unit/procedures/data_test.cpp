// `add data` and its hand-back, on a model whose service writes at every moment and fails over with its node.
#include "config/resource_types/data.hpp"
#include "clusterd/features/data/model/data_steps.hpp"
#include "config/edit/edits.hpp"
#include "tests/unit/procedures/configured_world.hpp"

namespace clusterd::procedures::model {
namespace {

// A directory holds the number of the last write. The home is shared, as on a filesystem.
class DataWorld : public ConfiguredWorld {
public:
    DataWorld() { revisions = {plain}; }

    void equip(Box& machine, Performer& performer) override {
        ConfiguredWorld::equip(machine, performer);
        Disk& disk = disks[&machine == &box(0) ? 0 : 1];
        performer.offer<LookAtData>([this, &disk](auto const&) { return facts_of(disk); });
        performer.offer<PrepareData>([&disk](auto const&) {
            disk.prepared = true;
            return std::int64_t{0};
        });
        performer.offer<RetireData>([this, &disk](auto const&) {
            if (has_data()) throw Stop{exit_refused, "the resource is configured"};
            if (&disk == &disks[owner]) home.reset();
            disk.prepared = disk.covered = false;
            return Texts();
        });
        performer.offer<UncoverData>([&disk](auto const&) { disk.prepared = disk.covered = false; });
        performer.offer<DiscardCopyBack>([](auto const&) {});
        performer.offer<CopyDataBack>([this, &disk](CopyDataBack const& action) {
            if (!facts_of(disk).has_files || (action.is_last && is_mounted)) throw Stop{exit_failed, "the data is not available"};
            if (action.is_last) disk = {*home, true, false};
            return std::string();
        });
    }

    Status status_on(Box& machine) override {
        Status status = ConfiguredWorld::status_on(machine);
        GroupStatus group{.name = "app", .owner = owner == 0 ? NodeIndex::a : NodeIndex::b};
        group.resources.emplace_back(ResourceStatus{.name = "data"}).report.state =
            is_mounted ? ResourceState::online : ResourceState::offline;
        group.resources.emplace_back(ResourceStatus{.name = "server"}).report.state =
            serves() ? ResourceState::online : (is_mounted && !holds_server ? ResourceState::failed : ResourceState::offline);
        status.groups = {group};
        return status;
    }

    // Without the <data>, a failover finds the other node's old directory, and no procedure can help that.
    void react() override {
        if (!box(owner).on) is_mounted = false;
        if (!box(owner).on && has_data() && box(1 - owner).on) owner = 1 - owner;
        if (has_data() && !home && disks[1 - owner].prepared && box(1 - owner).on) owner = 1 - owner;
        if (has_data() && !holds_data && !is_mounted && box(owner).on && (home || disks[owner].prepared)) {
            if (!home) home = disks[owner].own;
            disks[owner] = {disks[owner].own, false, true};
            is_mounted = true;
        }
    }

    void check() override {
        if (!serves() && !(is_mounted && !holds_server)) return;
        int& directory = is_mounted ? *home : disks[owner].own;
        EXPECT_EQ(directory, writes) << "The service has lost a write.";
        directory = ++writes;
    }

    std::string state() const override { return revisions.back() + (serves() ? "serving" : "stopped"); }
    bool has_data() const { return revisions.back() == adopted; }
    bool serves() const { return box(owner).on && !holds_server && (has_data() ? is_mounted && !fails_on_the_mount : true); }

    struct Disk {
        int own = 0;
        bool prepared = false, covered = false;
    };
    std::string const plain =
        "<cluster name='c'>\n<node name='alpha'><link address='10.0.0.1'/></node>\n<node name='beta'><link "
        "address='10.0.0.2'/></node>\n"
        "<group name='app'>\n<service name='server' unit='app.service'/>\n</group>\n</cluster>\n";
    std::string const adopted =
        editing::with_data(plain, "app", {{"name", "data"}, {"path", "/srv/app"}, {"storage", "copy"}})->xml;
    HandedData const data{"data", {"/srv/app", data_home_on("", "/srv/app")}};
    std::array<Disk, 2> disks{Disk{0}, Disk{-1}};
    std::optional<int> home;
    std::size_t owner = 0;
    int writes = 0;
    bool is_mounted = false, holds_data = false, holds_server = false, fails_on_the_mount = false;

protected:
    void obey(Command const& order) override {
        if (order.verb == Verb::offline) holds_data = holds_server = true;
        if (order.verb == Verb::online) holds_data = false;
        if (order.verb == Verb::online && order.target == "server") holds_server = false;
        if (order.verb == Verb::move) owner = order.to == "alpha" ? 0 : 1;
        if (order.verb == Verb::offline || order.verb == Verb::move) is_mounted = false;
        if (order.verb != Verb::apply) return;
        bool const removes = has_data() && order.config->xml == plain;
        if (removes && (!box(1).on || own_directories_are_old(facts_of(disks[0]), facts_of(disks[1]))))
            throw Stop{exit_refused, "the directory is old"};
        ConfiguredWorld::obey(order);
        if (removes) holds_data = is_mounted = false;
    }

private:
    DataFacts facts_of(Disk const& disk) const {
        return {DataContents::filled, home && &disk == &disks[owner], disk.prepared, disk.covered ? data.place.home : ""};
    }
};

class AddedDataWorld final : public DataWorld {
public:
    // With `fails_once`, the service does not start on the first mount, so the way back is a hand-back.
    explicit AddedDataWorld(bool fails_once) : fails_once_(fails_once) {}

    void command() override {
        fails_on_the_mount = std::exchange(fails_once_, false);
        settle_addition(*this, false);
        if (has_data()) return;
        DataAddition const plan{"add data", data, "app", box(owner).name, {"server"}, std::chrono::seconds(20)};
        run_procedure(*this, data_addition_procedure(plan, {plain, adopted}));
    }

    bool is_complete() const override { return has_data() && serves(); }

private:
    bool fails_once_;
};

class HandedDataWorld final : public DataWorld {
public:
    HandedDataWorld() {
        revisions = {adopted};
        disks[0].own = -1;
        disks[1].covered = true;
        home = 0;
    }

    void command() override {
        settle_addition(*this, false);
        if (!has_data()) return;
        DataHandBack const plan{"data", "app", box(owner).name, {data}, {"data", "server"}};
        run_procedure(*this, data_hand_back_procedure(plan, {adopted, plain}));
    }

    bool is_complete() const override { return !has_data() && serves() && !home; }
};

TEST(AddData, KeepsEveryWriteThroughEveryMishap) {
    break_everywhere([] { return std::make_unique<AddedDataWorld>(false); });
}

TEST(AddData, AServiceThatFailsOnTheMountGetsItsWritesBack) {
    break_everywhere([] { return std::make_unique<AddedDataWorld>(true); });
}

TEST(HandBackData, KeepsEveryWriteThroughEveryMishap) {
    break_everywhere([] { return std::make_unique<HandedDataWorld>(); });
}

}  // namespace
}  // namespace clusterd::procedures::model
