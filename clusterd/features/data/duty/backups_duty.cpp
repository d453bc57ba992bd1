#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/background_pause.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/features/data/model/backup_risks.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/words.hpp"

#include <map>

namespace clusterd {
namespace {

using procedures::FindBackups;

constexpr Duration backup_search_delay = std::chrono::seconds(10), backup_search_interval = std::chrono::hours(1);
// It is longer than MachineChanges::reading_interval, so that a job that both nodes have got at once is not reported.
constexpr Duration backup_report_delay = std::chrono::seconds(30);

class BackupsDuty final : public Duty {
public:
    BackupsDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        if (!context_.is_system_service || std::exchange(config_, context_.node.config()) == context_.node.config()) return;
        std::string const before = pack(question_);
        read_configuration();
        if (pack(question_) != before) task_.run_within(background_pause(backup_search_delay));
        report(false);
    }

    void peer_connected() override {
        if (own_.jobs) post_.tell_peer(pack(FindBackups::Reply{*own_.jobs}));
    }

    void from_peer(std::string_view payload) override {
        procedures::failure_from([&] { peer_.jobs = procedures::unpack<FindBackups::Reply>(payload).jobs; });
        if (config_) report(false);
    }

private:
    void read_configuration() {
        own_.node = name_of(config_->spec, context_.self);
        peer_.node = name_of(config_->spec, other(context_.self));
        question_ = {};
        groups_.clear();
        units_.clear();
        for (GroupSpec const& group : config_->spec.groups)
            for (ResourceSpec const& each : group.resources) {
                if (each.type == "service") units_.push_back(Attributes(each.attributes).text("unit"));
                if (!is_data(each) && (each.type != "filesystem" || !each.traits.on_shared_disk)) continue;
                std::string const path = is_data(each) ? data_path_of(each) : each.attributes.at("mount");
                if (path.starts_with(data_directory)) continue;
                (each.traits.copied ? question_.copies : question_.mounts).push_back(path);
                groups_[path] = group.name;
            }
    }

    void search() {
        changes_.expect({}, 0);
        if (groups_.empty()) return task_.finish();
        job_ = context_.jobs.run("backups", pack(question_), std::chrono::minutes(2), [this](Result<std::string> const& line) {
            using namespace procedures;
            if (failure_from([&] { take(unpack<FindBackups::Reply>(value_or_stop(line))); }))
                task_.run_within(std::chrono::minutes(5));
            task_.finish();
            job_.reset();
        });
    }

    void take(FindBackups::Reply found) {
        own_.jobs = std::move(found.jobs);
        changes_.expect(std::move(found.watched), found.stamp);
        peer_connected();
        report(false);
    }

    // A warning ends at once, but begins after a delay.
    void report(bool has_waited) {
        std::vector<Finding> findings;
        for (BackupRisk const& risk : backup_risks(own_, peer_, units_, config_->xml))
            if (groups_.contains(risk.path) && findings.size() < 10)
                findings.push_back(
                    advised({Cause::backup_incomplete, risk.message, "", groups_.at(risk.path)},
                            risk.next + " If that is not needed, run: " +
                                ctl_step(join_words({"compare", "--acknowledge", "backup:" + risk.job}), First::intended)));
        if (!has_waited && findings.size() > reported_) {
            if (!delay_)
                delay_ =
                    context_.loop.at(context_.loop.now().mono + background_pause(backup_report_delay), [this] { report(true); });
            return;
        }
        reported_ = findings.size();
        post_.report(std::move(findings));
        delay_.reset();
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    FindBackups question_;
    std::map<std::string, std::string> groups_;  // By path.
    procedures::Texts units_;
    NodeBackups own_, peer_;
    std::size_t reported_ = 0;
    Loop::HandlePtr delay_;
    std::unique_ptr<Job> job_;
    ScheduledTask task_{context_.scheduler, {.interval = backup_search_interval, .is_heavy = true}, [this] { search(); }};
    // The delay lets `systemctl daemon-reload` follow the edit of a unit.
    MachineChanges::Subscription changes_{
        context_.standby.changes(), {}, [this] { task_.run_within(background_pause(backup_search_delay)); }};
};

}  // namespace

std::unique_ptr<Duty> make_backups_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<BackupsDuty>(context, post);
}

}  // namespace clusterd
