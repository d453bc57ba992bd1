#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/wire/application_state.hpp"
#include "config/resource_types/data.hpp"
#include "config/safeguards.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <map>

namespace clusterd {
namespace {

constexpr Duration standby_search_interval = std::chrono::minutes(2), standby_search_timeout = std::chrono::seconds(20);
constexpr std::chrono::milliseconds standby_write_shown_for = std::chrono::hours(24);

class StandbyWritesDuty final : public Duty {
public:
    StandbyWritesDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    // A note stays when the group comes here, because that is when its user misses the file.
    void follow() override {
        DecisionPtr const decision = context_.node.decision();
        if (!decision) return;
        auto known = std::exchange(watched_, {});
        for (GroupSpec const& group : context_.node.spec().groups) {
            auto const placed = decision->groups.find(group.name);
            bool const stands_by = placed != decision->groups.end() && placed->second.owner == other(context_.self);
            for (ResourceSpec const& each : group.resources) {
                if (!descriptor_of(each).mounts || attribute_is(each, "seal", "yes") || !each.possible[at(context_.self)]) continue;
                if (!is_data(each) && !can_seal_mount_point(context_.node.spec(), each)) continue;
                std::string const& path = each.attributes.at("mount");
                Watched& before = known[path];
                if (before.stands_by && !stands_by) end_search();  // The job must not meet the mount.
                if (stands_by && before.directory.path.empty()) before.directory = {path, context_.loop.now().wall_ms};
                watched_[path] = {group.name, each.name, stands_by, before.directory};
            }
        }
        publish();
    }

private:
    struct Watched {
        std::string group, resource;
        bool stands_by = false;
        procedures::StandbyDirectory directory;
    };

    void search() {
        procedures::StandbyDirectories directories;
        for (auto const& [path, each] : watched_)
            if (each.stands_by) directories.push_back(each.directory);
        publish();
        if (directories.empty()) return end_search();
        job_ = context_.jobs.run("standby-writes", procedures::pack(directories), standby_search_timeout,
                                 [this](Result<std::string> const& line) {
                                     if (line) take_result(*line);
                                     end_search();
                                 });
    }

    void take_result(std::string const& line) try {
        for (auto const& each : procedures::unpack<procedures::StandbyDirectories>(line))
            if (auto const found = watched_.find(each.path); found != watched_.end()) found->second.directory = each;
        publish();
    } catch (procedures::Stop const&) {
        return;  // The earlier result stays until the next search.
    }

    void end_search() {
        task_.finish();
        job_.reset();
    }

    void publish() {
        std::vector<Finding> findings;
        for (auto const& [path, each] : watched_)
            if (each.directory.written_ms > context_.loop.now().wall_ms - standby_write_shown_for.count())
                findings.push_back(
                    {Cause::resource_message,
                     fmt::format("{} was written on {} while that node was the standby, so the group {} does not have the change.",
                                 each.directory.file, name_of(context_.node.spec(), context_.self), each.group),
                     "If you need the change, repeat it on the group's owner.", each.group, each.resource});
        post_.report(std::move(findings));
    }

    DutyContext const context_;
    DutyPost& post_;
    std::map<std::string, Watched> watched_;  // By path.
    std::unique_ptr<Job> job_;
    ScheduledTask task_{context_.scheduler, {.interval = standby_search_interval, .is_check = true}, [this] { search(); }};
};

}  // namespace

std::unique_ptr<Duty> make_standby_writes_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<StandbyWritesDuty>(context, post);
}

}  // namespace clusterd
