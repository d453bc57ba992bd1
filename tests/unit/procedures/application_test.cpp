// `protect`, on a model whose unit writes at every moment, first under systemd and then in the cluster.
#include "clusterd/features/protect/model/application_steps.hpp"
#include "clusterd/wire/actions/additions.hpp"
#include "tests/unit/procedures/configured_world.hpp"

namespace clusterd::procedures::model {
namespace {

// A directory holds the number of the last write. The home is shared, as on a filesystem.
class ApplicationWorld final : public ConfiguredWorld {
public:
    explicit ApplicationWorld(bool fails_once) : fails_once_(fails_once) { revisions = {configuration_with("")}; }

    void command() override {
        fails_on_the_mount_ = std::exchange(fails_once_, false);
        settle_addition(*this, false);
        if (has("<service")) return;
        owner_ = hosts_[1].runs ? 1 : 0;
        ApplicationAddition const plan{
            "protect", "app", box(owner_).name, {data_}, {{"server", "app.service"}}, {}, std::chrono::seconds(20)};
        std::string const proposed =
            configuration_with("<service name='server' unit='app.service'/>\n<data name='data' path='/srv/app' storage='copy'/>\n");
        auto const stop = [this](MachinePair&) { hosts_[owner_].runs = false; };
        run_procedure(*this, application_procedure(plan, {revisions.back(), proposed, stop}));
    }

    void equip(Box& machine, Performer& performer) override {
        ConfiguredWorld::equip(machine, performer);
        Host& host = hosts_[&machine == &box(0) ? 0 : 1];
        performer.offer<LookAtData>([this, &host](auto const&) {
            return DataFacts{DataContents::filled, home_ && &host == &hosts_[owner_], host.prepared, host.covered ? "home" : ""};
        });
        performer.offer<PrepareData>([&host](auto const&) { return std::int64_t{host.prepared = true}; });
        performer.offer<RetireData>([this, &host](auto const&) {
            if (has("<data")) throw Stop{exit_refused, "the resource is configured"};
            home_.reset();
            host.prepared = host.covered = false;
            return Texts();
        });
        performer.offer<UncoverData>([&host](auto const&) { host.prepared = host.covered = false; });
        performer.offer<DiscardCopyBack>([](auto const&) {});
        performer.offer<CopyDataBack>([this, &host](auto const&) {
            if (!home_ || is_mounted_) throw Stop{exit_failed, "the data is not available"};
            host.directory = *home_;
            host.prepared = true;
            host.covered = false;
            return std::string();
        });
        performer.offer<RetireService>([&host](auto const&) { host.enabled = false; });
        performer.offer<StartReleasedUnit>([&host](auto const&) { host.enabled = host.runs = true; });
    }

    Status status_on(Box& machine) override {
        using enum ResourceState;
        Status status = ConfiguredWorld::status_on(machine);
        GroupStatus group{.name = "app", .owner = owner_ == 0 ? NodeIndex::a : NodeIndex::b};
        group.resources.emplace_back(ResourceStatus{.name = "data"}).report.state = is_mounted_ ? online : offline;
        ResourceState const started = fails_on_the_mount_ ? failed : online;
        group.resources.emplace_back(ResourceStatus{.name = "server"}).report.state =
            is_mounted_ && !holds_server_ ? started : offline;
        status.groups = {group};
        return status;
    }

    void react() override {
        for (std::size_t index = 0; index < 2; ++index) {
            Host& host = hosts_[index];
            if (host.is_on != box(index).on) host.runs = box(index).on && host.enabled && !has("<service");
            host.is_on = box(index).on;
        }
        if (!box(owner_).on) is_mounted_ = false;
        if (!has("<data") || !box(0).on == !box(1).on) return mount();
        if (!box(owner_).on && home_ && !holds_data_) owner_ = 1 - owner_;
        mount();
    }

    void check() override {
        for (std::size_t index = 0; index < 2; ++index) {
            bool const is_started =
                index == owner_ && box(index).on && has("<service") && !holds_server_ && (is_mounted_ || !has("<data"));
            if (!is_started && !hosts_[index].runs) continue;
            int& directory = index == owner_ && is_mounted_ ? *home_ : hosts_[index].directory;
            EXPECT_EQ(directory, writes_) << "The unit has lost a write.";
            directory = ++writes_;
        }
    }

    std::string state() const override {
        return has("<service") ? "managed" : hosts_[0].runs != hosts_[1].runs ? "running" : "broken";
    }
    bool is_complete() const override { return has("<service") && is_mounted_ && !hosts_[0].enabled && !hosts_[1].enabled; }

protected:
    void obey(Command const& order) override {
        if (order.verb == Verb::offline) (order.target == "server" ? holds_server_ : holds_data_) = true;
        if (order.verb == Verb::move) owner_ = order.to == "alpha" ? 0 : 1;
        if (order.verb == Verb::move || holds_data_) is_mounted_ = false;
        if (order.verb != Verb::apply) return;
        ConfiguredWorld::obey(order);
        holds_data_ = holds_data_ && has("<data");
        holds_server_ = holds_server_ && has("<service");
    }

private:
    struct Host {
        int directory = -1;
        bool enabled = false, runs = false, is_on = true;
        bool prepared = false, covered = false;
    };

    static std::string configuration_with(std::string const& resources) {
        return "<cluster name='c'>\n<node name='alpha'><link address='10.0.0.1'/></node>\n"
               "<node name='beta'><link address='10.0.0.2'/></node>\n<group name='app'>\n<dummy name='address'/>\n" +
               resources + "</group>\n</cluster>\n";
    }

    bool has(char const* element) const { return revisions.back().find(element) != std::string::npos; }

    void mount() {
        Host& host = hosts_[owner_];
        if (!has("<data") || holds_data_ || is_mounted_ || !box(owner_).on || (!home_ && !host.prepared)) return;
        if (!home_) home_ = host.directory;
        host.prepared = false;
        host.covered = is_mounted_ = true;
    }

    HandedData const data_{"data", {"/srv/app", "home"}};
    std::array<Host, 2> hosts_{Host{0, true, true}, Host{}};
    std::optional<int> home_;
    std::size_t owner_ = 0;
    int writes_ = 0;
    bool is_mounted_ = false, holds_data_ = false, holds_server_ = false;
    bool fails_once_, fails_on_the_mount_ = false;
};

TEST(Protect, KeepsEveryWriteThroughEveryMishap) {
    break_everywhere([] { return std::make_unique<ApplicationWorld>(false); });
}

TEST(Protect, AUnitThatFailsInTheClusterReturnsToSystemdWithItsWrites) {
    break_everywhere([] { return std::make_unique<ApplicationWorld>(true); });
}

}  // namespace
}  // namespace clusterd::procedures::model
