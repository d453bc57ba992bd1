#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "config/nfs_server.hpp"

#include <algorithm>
#include <map>

namespace clusterd::clients {
namespace {

constexpr Duration longest_grace_period = std::chrono::minutes(10);
constexpr std::int64_t oldest_measured_arrival_ms = 5000;  // A peer sends its records again when it connects.

class NfsGraceDuty final : public Duty {
public:
    explicit NfsGraceDuty(DutyContext context) : context_(std::move(context)) {}

    void before(Effect const& effect) override {
        auto const* const failover = std::get_if<effect::RecordFailover>(&effect);
        if (failover == nullptr) return;
        FailoverRecord const& record = failover->record;
        GroupSpec const* const group = find_group(context_.node.spec(), record.group);
        std::string_view const unit = group == nullptr ? std::string_view() : nfs_server_with_grace(*group);
        if (unit.empty() || record.from.empty() || !record.may_have_succeeded()) return;
        if (record.to == name_of(context_.node.spec(), context_.self)) measure(record, unit);
    }

private:
    struct Measurement {
        std::int64_t start_wall_ms = 0;  // It identifies the record, which has no id yet.
        std::int64_t move_ms = 0;
        Instant online;
        std::unique_ptr<Job> job;
    };

    void measure(FailoverRecord const& record, std::string_view unit) {
        Now const now = context_.loop.now();
        std::int64_t all_ms = 0;
        std::int64_t move_ms = 0;
        for (Phase const& phase : record.phases) {
            all_ms += phase.ms;
            if (!phase.name.starts_with("prepare on ")) move_ms += std::max<std::int64_t>(phase.ms, 0);
        }
        // Resources start side by side, so their phases can add up to more than the time that has passed.
        move_ms = std::clamp<std::int64_t>(now.wall_ms - record.start_wall_ms - (all_ms - move_ms), 0, move_ms);
        Measurement& current = measurements_[record.group];
        if (record.start_wall_ms == current.start_wall_ms ||
            now.wall_ms - record.start_wall_ms - all_ms > oldest_measured_arrival_ms)
            return;
        auto const done = [this, group = record.group](Result<std::string> const& line) {
            finish(group, line && *line == "ended");
        };
        current = {record.start_wall_ms, move_ms, now.mono, context_.jobs.run("nfs-grace", unit, longest_grace_period, done)};
    }

    void finish(std::string const& group, bool has_ended) {
        Measurement& measured = measurements_.at(group);
        std::int64_t const grace_ms = to_ms(context_.loop.now().mono - measured.online);
        for (FailoverRecord const& record : context_.recorder.history().failovers())
            if (has_ended && record.group == group && record.start_wall_ms == measured.start_wall_ms && record.client_ms < 0)
                context_.recorder.record(ClientAnswer{record.id, grace_ms, measured.move_ms + grace_ms});
        measured.job.reset();
    }

    DutyContext const context_;
    std::map<std::string, Measurement> measurements_;  // The newest of each group.
};

}  // namespace

std::unique_ptr<Duty> make_nfs_grace_duty(DutyContext const& context, DutyPost& /*post*/) {
    return std::make_unique<NfsGraceDuty>(context);
}

}  // namespace clusterd::clients
