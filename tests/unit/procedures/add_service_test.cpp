#include "clusterd/features/protect/model/resource_addition.hpp"
#include "tests/unit/procedures/configured_world.hpp"

namespace clusterd::procedures::model {
namespace {

class AddedServiceWorld final : public ConfiguredWorld {
public:
    AddedServiceWorld() {
        for (std::size_t const node : {0U, 1U}) box(node).running = box(node).enabled = {"web"};
    }

    void command() override {
        settle_addition(*this, false);
        if (is_managed()) return;
        ResourceAddition const plan{"add service web", "added", "new",  "web",
                                    {"alpha", "beta"}, "alpha", "beta", {{"files", "/etc/web"}}};
        run_procedure(*this, addition_procedure(plan, [this](MachinePair&) { apply(with, without); }));
    }

    void equip(Box& machine, Performer& performer) override {
        ConfiguredWorld::equip(machine, performer);
        performer.offer<RetireService>([&machine](RetireService const& action) { machine.enabled.erase(action.unit); });
    }

    void check() override {
        EXPECT_TRUE(is_managed() || box(0).enabled.contains("web")) << "Nothing would start the service after a boot.";
        EXPECT_TRUE(is_managed() || !has_pushed);
    }

    bool is_complete() const override {
        bool const has_advice = transcript.find("files push") != std::string::npos;
        return is_managed() && box(0).enabled.empty() && box(1).enabled.empty() && (has_pushed || has_advice);
    }
};

TEST(AddService, SurvivesEveryMishap) {
    break_everywhere([] { return std::make_unique<AddedServiceWorld>(); });
}

}  // namespace
}  // namespace clusterd::procedures::model
