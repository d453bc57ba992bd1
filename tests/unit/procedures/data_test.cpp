// `add data` and its hand-back, on a model whose service writes at every moment and fails over with its node.
#include "config/resource_types/data.hpp"
#include "clusterd/features/data/model/data_steps.hpp"
#include "config/edit/edits.hpp"
#include "config/edit/storage_addition.hpp"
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
        bool const removes = has_data() && text_of(order) == plain;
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

// Each node has a copy, and the owner also has the filesystem. An impatient operator starts the group after each command.
class ChangedStorageWorld final : public ConfiguredWorld {
public:
    explicit ChangedStorageWorld(bool is_impatient) : is_impatient_(is_impatient) { revisions = {copied_}; }

    void equip(Box& machine, Performer& performer) override {
        ConfiguredWorld::equip(machine, performer);
        std::size_t const node = &machine == &box(0) ? 0 : 1;
        performer.offer<LookAtData>([](auto const&) { return DataFacts(); });
        performer.offer<TransferData>([this, node](TransferData const& action) {
            using enum TransferStage;
            EXPECT_EQ(action.stage == finish, has_changed());
            bool const marks = action.stage == consent || action.stage == last,
                       copies = action.stage == early || action.stage == last;
            if (node == owner_ ? marks && !is_held_ : copies) throw Stop{exit_failed, "the mounts do not allow it"};
            if (node == owner_ && action.stage != finish) home_ = action.stage == last ? copy_ : -1;
            is_transferred_[node] = marks;
            is_aside_[node] = action.stage == finish;
            return TransferData::Reply();
        });
    }

    Status status_on(Box& machine) override {
        Status status = ConfiguredWorld::status_on(machine);
        status.groups = {{.name = "app", .owner = owner_ == 0 ? NodeIndex::a : NodeIndex::b}};
        status.groups[0].resources.emplace_back(ResourceStatus{.name = "data"}).report.state =
            is_held_ ? ResourceState::offline : ResourceState::online;
        return status;
    }

    void react() override {
        if (!box(owner_).on && box(1 - owner_).on) owner_ = 1 - owner_;
    }

    void check() override {
        if (is_held_ || !box(owner_).on) return;
        is_transferred_[owner_] = false;
        int& directory = has_changed() ? home_ : copy_;
        EXPECT_EQ(directory, writes_) << "The service has lost a write.";
        directory = ++writes_;
    }

    void command() override {
        if (is_impatient_) is_held_ = false;
        settle_addition(*this, false);
        if (has_changed()) return;
        HandedData const data{"data", {"/srv/app", data_home_on("/mnt/v", "/srv/app")}};
        StorageChange const plan{"add data", "app", box(owner_).name, {data}, {"data"}};
        run_procedure(*this, storage_change_procedure(plan, {copied_, *editing::with_data_on(copied_, "data", "v")}));
    }

    std::string state() const override { return revisions.back() + (is_held_ ? "stopped" : "serving"); }
    bool is_complete() const override { return has_changed() && !is_held_ && is_aside_[0] && is_aside_[1]; }

private:
    bool has_changed() const { return revisions.back() != copied_; }

    void obey(Command const& order) override {
        if (order.verb == Verb::offline || order.verb == Verb::online) is_held_ = order.verb == Verb::offline;
        if (order.verb != Verb::apply) return;
        if (text_of(order) != revisions.back() && !(box(1).on && is_transferred_[0] && is_transferred_[1]))
            throw Stop{exit_refused, "the directory is old"};
        ConfiguredWorld::obey(order);
    }

    // The <data> must also move behind its filesystem, and lose its max-loss.
    std::string const copied_ =
        "<cluster name='c'><node name='alpha'><link address='10.0.0.1'/></node><node name='beta'><link "
        "address='10.0.0.2'/></node>\n"
        "<group name='app' order='listed'>\n<data name='data' path='/srv/app' storage='copy' max-loss='1min'/>\n"
        "<filesystem name='v' device='/dev/v' mount='/mnt/v' type='ext4' protection='permit'/>\n"
        "<service name='server' unit='app.service'/>\n</group></cluster>\n";
    bool const is_impatient_;
    bool is_held_ = false;
    std::array<bool, 2> is_transferred_{}, is_aside_{};
    std::size_t owner_ = 0;
    int copy_ = 0, home_ = -1, writes_ = 0;
};

TEST(ChangeStorage, KeepsEveryWriteThroughEveryMishap) {
    for (bool const is_impatient : {false, true})
        break_everywhere([is_impatient] { return std::make_unique<ChangedStorageWorld>(is_impatient); });
}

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
