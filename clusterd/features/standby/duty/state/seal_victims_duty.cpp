#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/background_pause.hpp"
#include "clusterd/duties/scheduler.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/wire/application_state.hpp"
#include "config/attributes.hpp"
#include "config/text/words.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <map>
#include <set>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration victim_search_interval = std::chrono::minutes(2), victim_search_timeout = std::chrono::minutes(1);

class SealVictimsDuty final : public Duty {
public:
    SealVictimsDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        if (!context_.is_system_service || std::exchange(config_, context_.node.config()) == context_.node.config()) return;
        groups_.clear();
        own_units_.clear();
        for (GroupSpec const& group : config_->spec.groups)
            for (ResourceSpec const& each : group.resources) {
                if (descriptor_of(each).mounts && attribute_is(each, "seal", "yes"))
                    groups_[each.attributes.at("mount")] = group.name;
                own_units_.insert(Attributes(each.attributes).text("unit"));
            }
        if (groups_.empty()) post_.report({});
    }

private:
    void search() {
        if (groups_.empty()) return task_.finish();
        procedures::Texts paths;
        for (auto const& [path, group] : groups_) paths.push_back(path);
        job_ = context_.jobs.run("seal-victims", procedures::pack(paths), victim_search_timeout,
                                 [this](Result<std::string> const& line) {
                                     if (line) take_result(*line);
                                     task_.finish();
                                     job_.reset();
                                 });
    }

    void take_result(std::string const& line) try {
        std::vector<Finding> findings;
        for (auto const& victim : procedures::unpack<std::vector<procedures::SealVictim>>(line))
            if (groups_.contains(victim.path) && !own_units_.contains(victim.unit))
                findings.push_back(describe(victim, groups_.at(victim.path)));
        post_.report(std::move(findings));
    } catch (procedures::Stop const&) {
        return;  // The earlier result stays until the next search.
    }

    Finding describe(procedures::SealVictim const& victim, std::string const& group) const {
        std::string const& node = name_of(context_.node.spec(), context_.self);
        return {Cause::other,
                fmt::format("{} has failed on {}, because it needs {}, which only the owner of the group {} has.", victim.unit,
                            node, victim.path, group),
                fmt::format("To run it only on the owner, add 'ExecCondition=+{}' with '{}'. Or remove that path from its "
                            "settings. Then run: {}",
                            join_words({"clusterctl", "is-owner", group}), "systemctl edit " + join_words({victim.unit}),
                            "systemctl restart " + join_words({victim.unit}))};
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    std::map<std::string, std::string> groups_;  // By sealed path.
    std::set<std::string> own_units_;            // The failure of a resource has its own finding.
    std::unique_ptr<Job> job_;
    ScheduledTask task_{
        context_.scheduler, {.interval = background_pause(victim_search_interval), .is_check = true}, [this] { search(); }};
};

}  // namespace

std::unique_ptr<Duty> make_seal_victims_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<SealVictimsDuty>(context, post);
}

}  // namespace clusterd
