#include "clusterd/features/protect/duty/holds_duty.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/update/model/migration.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/systemd_library.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/resource_types/data.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration shutdown_question_timeout = std::chrono::seconds(2);

ResourceSpec const* service_with_older_protection(GroupSpec const& group) {
    bool const has_state = replicated_resource(group) != nullptr || std::ranges::any_of(group.resources, is_data);
    bool const shows_old_data = std::ranges::any_of(
        group.resources, [](ResourceSpec const& each) { return is_data(each) && !each.attributes.contains("seal"); });
    auto const service = std::ranges::find_if(group.resources, [&](ResourceSpec const& each) {
        return ops::is_application_unit(each) && each.attributes.at("unit").ends_with(".service") &&
               (shows_old_data || !each.attributes.contains("manual-stop"));
    });
    return has_state && service != group.resources.end() ? &*service : nullptr;
}

void log_about_unit(std::string const& unit, std::string const& text) {
    std::vector<std::string> fields{"MESSAGE=" + text, "OBJECT_SYSTEMD_UNIT=" + unit, "PRIORITY=5",
                                    "SYSLOG_IDENTIFIER=clusterd-units"};
    std::vector<iovec> parts;
    parts.reserve(fields.size());
    for (std::string& field : fields) parts.push_back({field.data(), field.size()});
    sd_journal_sendv(parts.data(), static_cast<int>(parts.size()));
}

class HoldsDuty final : public Duty {
public:
    HoldsDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {
        for (auto const& file : unit_files::entries_of_directory(directory())) held_.insert(file.filename());
    }

    void follow() override {
        DecisionPtr const decision = context_.node.decision();
        if (!decision) return;
        std::set<std::string> held;
        std::vector<Finding> findings;
        for (GroupSpec const& group : context_.node.spec().groups) {
            auto const placed = decision->groups.find(group.name);
            if (placed == decision->groups.end()) continue;
            note_holds(group, placed->second, held);
            tell_where_it_runs(group, placed->second);
            if (placed->second.owner == context_.self) offer_newer_protection(group, findings);
        }
        publish(std::move(held));
        post_.report(std::move(findings));
    }

    // A restart of clusterd keeps the holds, and a reboot ends them.
    void intercept(EventOffer& offer) override {
        if (!std::holds_alternative<event::LeaveRequested>(offer.event())) return;
        // A hold may be on its way, because scripts stop a unit just before they power off.
        auto const has_holds = [](GroupSpec const& group) { return std::ranges::any_of(group.resources, can_be_held); };
        if (std::ranges::none_of(context_.node.spec().groups, has_holds)) return;
        thread().run([request = offer.withhold(2 * shutdown_question_timeout), back = thread().back()] {
            auto const systemd = SystemdManager::connect(boot_now() + shutdown_question_timeout);
            back->post([request, stops = systemd && (*systemd)->machine_is_stopping()] {
                request.release_as(event::LeaveRequested{stops});
            });
        });
    }

private:
    std::filesystem::path directory() const { return unit_files::holds_directory(context_.paths.run_dir); }
    std::string const& own_name() const { return name_of(context_.node.spec(), context_.self); }

    IoThread& thread() {
        if (!thread_) thread_ = std::make_unique<IoThread>("holds", context_.loop);
        return *thread_;
    }

    void note_holds(GroupSpec const& group, GroupDecision const& placed, std::set<std::string>& held) const {
        if (placed.holds.empty() && !placed.held_replica) return;
        bool const is_here = placed.owner == context_.self;
        for (ResourceSpec const& resource : group.resources) {
            auto const hold = placed.holds.find(resource.name);
            bool const has_hold = hold != placed.holds.end() && hold->second.keeps_stopped() &&
                                  (is_here || placed.draining_to || !resource.traits.replicated);
            if (has_hold || (resource.traits.replicated && placed.held_replica == context_.self)) held.insert(resource.name);
        }
    }

    // The run directory is in memory, so this does not block the loop.
    void publish(std::set<std::string> held) {
        if (held == held_) return;
        for (std::string const& resource : held_)
            if (!held.contains(resource)) ::unlink((directory() / resource).c_str());
        for (std::string const& resource : held) unit_files::replace_text(directory() / resource, "");
        held_ = std::move(held);
    }

    // `systemctl status` shows root's messages about a unit.
    void tell_where_it_runs(GroupSpec const& group, GroupDecision const& placed) {
        bool const is_elsewhere = placed.owner != context_.self;
        if (!is_elsewhere) elsewhere_.erase(group.name);
        if (!is_elsewhere || std::ranges::none_of(group.resources, can_be_held) || !elsewhere_.insert(group.name).second) return;
        for (ResourceSpec const& resource : group.resources) {
            if (!ops::is_application_unit(resource) || !can_be_held(resource)) continue;
            std::string const& unit = resource.attributes.at("unit");
            std::string const text =
                fmt::format("{} runs on {}, in the cluster group {}. It cannot start on {}: see 'clusterctl status'.", unit,
                            name_of(context_.node.spec(), placed.owner), group.name, own_name());
            thread().run([unit, text] { log_about_unit(unit, text); });
        }
    }

    void offer_newer_protection(GroupSpec const& group, std::vector<Finding>& findings) const {
        ResourceSpec const* const service = service_with_older_protection(group);
        if (service == nullptr) return;
        findings.push_back(advised(
            {Cause::older_protection,
             fmt::format("In the group {}, the cluster undoes 'systemctl stop', or the standby shows old data.", group.name), "",
             group.name},
            advice_from("To change that without a restart, run on {}: {}",
                        {own_name(), ctl_step("protect " + service->attributes.at("unit"), First::choice, own_name())})));
    }

    DutyContext const context_;
    DutyPost& post_;
    std::set<std::string> held_;
    std::set<std::string> elsewhere_;  // The groups whose units say so in their status.
    std::unique_ptr<IoThread> thread_;
};

}  // namespace

std::unique_ptr<Duty> make_holds_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<HoldsDuty>(context, post);
}

}  // namespace clusterd
