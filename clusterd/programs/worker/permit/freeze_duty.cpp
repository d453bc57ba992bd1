#include "clusterd/programs/worker/permit/freeze_duty.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/hold.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/platform/guard/frozen_list.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/frozen_unit_files.hpp"
#include "clusterd/platform/os/server_unit.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/permit/enforcement.hpp"
#include "clusterd/programs/worker/permit/frozen_units.hpp"
#include "clusterd/programs/worker/permit/frozen_watchdogs.hpp"
#include "clusterd/programs/worker/permit/remote_locks.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <csignal>
#include <map>
#include <ranges>

namespace clusterd {
namespace {

// An NFS server keeps the locks of a machine without power for at least as long.
constexpr Duration longest_remote_lock = std::chrono::seconds(30);
constexpr Duration frozen_units_timeout = std::chrono::seconds(30);

struct ListedCgroup {
    std::string resource;
    bool is_silenced = false;
    std::string directory;
};

struct LockHolder {
    std::vector<pid_t> processes;
    std::string why;  // It is empty if the resource may stay frozen.
};

std::vector<ListedCgroup> cgroups_frozen_for(std::vector<std::string> const& resources, std::string const& run_dir) {
    std::vector<ListedCgroup> cgroups;
    std::ifstream list(run_dir + "/" + guard::frozen_list_name);
    for (ListedCgroup each; std::getline(list >> each.resource >> each.is_silenced >> std::ws, each.directory);)
        if (std::ranges::contains(resources, each.resource)) cgroups.push_back(each);
    return cgroups;
}

// The processes of a unit are parked in a cgroup below its own.
std::vector<pid_t> processes_below(std::string const& cgroup) {
    std::vector<std::string> directories{cgroup};
    std::error_code gone;
    for (std::filesystem::recursive_directory_iterator each(cgroup, gone), end; !gone && each != end; each.increment(gone))
        if (each->is_directory(gone)) directories.push_back(each->path());
    std::vector<pid_t> processes;
    for (std::string const& directory : directories)
        for (std::string const& process : machine::processes_in_cgroup_directory(directory))
            if (process != "0") processes.push_back(std::stoi(process));
    return processes;
}

std::string what_holds_a_remote_lock(pid_t process, bool is_silenced, std::vector<os::MountEntry> const& mounts) {
    if (std::string const mount = locked_network_mount(process, mounts); !mount.empty())
        return fmt::format("it has a lock on the network filesystem {}, which the other node may need", mount);
    if (std::string const machine = is_silenced ? "" : connected_machine(process); !machine.empty())
        return fmt::format("this kernel would keep its connection to {} alive, with locks that the other node may need", machine);
    return {};
}

std::map<std::string, LockHolder> find_lock_holders(std::vector<ListedCgroup> const& cgroups) {
    auto const table = os::read_mount_table();
    std::vector<os::MountEntry> const mounts = table ? *table : std::vector<os::MountEntry>();
    std::map<std::string, LockHolder> holders;
    for (ListedCgroup const& cgroup : cgroups)
        for (pid_t const process : processes_below(cgroup.directory)) {
            LockHolder& holder = holders[cgroup.resource];
            holder.processes.push_back(process);
            if (holder.why.empty()) holder.why = what_holds_a_remote_lock(process, cgroup.is_silenced, mounts);
        }
    std::erase_if(holders, [](auto const& entry) { return entry.second.why.empty(); });
    return holders;
}

// A frozen cgroup of another unit than the configured one is a timer's job, or a database's server.
std::vector<FrozenUnit> units_of_frozen(Spec const& spec, std::vector<std::string> const& resources,
                                        std::vector<ListedCgroup> const& cgroups) {
    std::vector<FrozenUnit> units;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (!std::ranges::contains(resources, resource.name)) continue;
            if (resource.traits.replicated) units.push_back({.name = "", .resource = resource.name, .may_be_stopped = false});
            if (resource.attributes.contains("unit"))
                units.push_back(
                    {.name = resource.attributes.at("unit"), .resource = resource.name, .may_be_stopped = can_be_held(resource)});
        }
    for (ListedCgroup const& cgroup : cgroups)
        if (std::string const name = std::filesystem::path(cgroup.directory).filename();
            name.ends_with(".service") && !std::ranges::contains(units, name, &FrozenUnit::name))
            units.push_back(
                {.name = name, .resource = cgroup.resource, .may_be_stopped = !name.starts_with(os::server_unit_prefix)});
    return units;
}

class FreezeDuty final : public Duty {
public:
    FreezeDuty(DutyContext context, Enforcement const& enforcement)
        : context_(std::move(context)), enforcement_(enforcement), units_(context_.paths.run_dir), watchdogs_(context_.loop) {
        withdraw_watchers();  // The guard has killed what an earlier worker left frozen.
    }

    void see(Event const& event) override {
        if (auto const* const stopped = std::get_if<event::EmergencyStopped>(&event))
            set_frozen(stopped->frozen ? enforcement_.freezable() : std::vector<std::string>());
    }

    void before(Effect const& effect) override {
        if (!std::holds_alternative<effect::Thaw>(effect)) return;
        for (std::string const& resource : frozen_) ::unlink((stops() / resource).c_str());
        set_frozen({});
    }

    // A stop on this node says nothing about a group that the peer has run since.
    void follow() override {
        DecisionPtr const decision = context_.node.decision();
        if (!decision || unit_files::entries_of_directory(stops()).empty()) return;
        for (GroupSpec const& group : context_.node.spec().groups)
            if (auto const placed = decision->groups.find(group.name);
                placed != decision->groups.end() && placed->second.owner != context_.self)
                for (ResourceSpec const& resource : group.resources) ::unlink((stops() / resource.name).c_str());
    }

    void complete(Status& status) const override {
        for (auto const& [resource, why] : killed_)
            status.warn(Cause::groups_frozen,
                        fmt::format("The resource {} was frozen and then killed, because {}.", resource, why));
    }

private:
    [[nodiscard]] std::filesystem::path stops() const { return unit_files::stops_while_frozen_directory(context_.paths.run_dir); }

    IoThread& thread() {
        if (!thread_) thread_ = std::make_unique<IoThread>("frozen", context_.loop);
        return *thread_;
    }

    // Runs `work` on the thread, and passes its result to `done` unless the frozen resources have changed meanwhile.
    template <class Work, class Done>
    void in_background(Work work, Done done) {
        thread().run([this, work, done, back = thread().back(), round = round_] {
            as_any_thread();
            back->post([this, done, round, result = work()] {
                if (round == round_) done(result);
            });
        });
    }

    void set_frozen(std::vector<std::string> const& resources) {
        if (std::exchange(frozen_, resources) == resources) return;
        ++round_;
        withdraw_watchers();
        if (frozen_.empty()) {
            watchdogs_.feed({});
            lock_search_.reset();
            killed_.clear();
            return;
        }
        std::vector<ListedCgroup> const cgroups = cgroups_frozen_for(frozen_, context_.paths.run_dir);
        if (context_.is_system_service) tell_systemd(units_of_frozen(context_.node.spec(), frozen_, cgroups));
        lock_search_ = context_.loop.at(context_.loop.now().mono + longest_remote_lock, [this, cgroups] {
            in_background([cgroups] { return find_lock_holders(cgroups); }, [this](auto const& holders) { kill(holders); });
        });
    }

    void tell_systemd(std::vector<FrozenUnit> const& own_units) {
        struct Found {
            std::vector<FrozenUnit> units;
            std::vector<pid_t> with_watchdog;
        };
        auto const ask = [own_units] {
            Found found;
            auto const systemd = SystemdManager::connect(boot_now() + frozen_units_timeout);
            if (!systemd) return found;
            found.units = FrozenUnits::completed(**systemd, own_units);
            for (FrozenUnit const& unit : found.units)
                if (pid_t const main = (*systemd)->has_watchdog(unit.name) ? (*systemd)->main_process(unit.name) : 0; main > 0)
                    found.with_watchdog.push_back(main);
            return found;
        };
        in_background(ask, [this](Found const& found) {
            watchdogs_.feed(found.with_watchdog);
            units_.record(found.units);
            order_watchers(found.units | std::views::transform(&FrozenUnit::name) | std::ranges::to<std::vector>(), true);
        });
    }

    void withdraw_watchers() { order_watchers(units_.withdraw(), false); }

    void order_watchers(std::vector<std::string> const& units, bool start) {
        if (units.empty()) return;
        thread().run([units, start] {
            if (auto const systemd = SystemdManager::connect(boot_now() + frozen_units_timeout))
                for (std::string const& unit : units) FrozenUnits::order_watchers(**systemd, unit, start);
        });
    }

    // A frozen process cannot end by itself, so its number is still its own. After the thaw, the resource starts again.
    void kill(std::map<std::string, LockHolder> const& holders) {
        for (auto const& [resource, holder] : holders) {
            for (pid_t const process : holder.processes) ::kill(process, SIGKILL);
            killed_[resource] = holder.why;
            context_.recorder.record(Severity::warning, EventKind::frozen, reasons::frozen_groups_killed(resource, holder.why));
        }
    }

    DutyContext const context_;
    Enforcement const& enforcement_;
    FrozenUnits const units_;
    FrozenWatchdogs watchdogs_;
    std::vector<std::string> frozen_;
    std::map<std::string, std::string> killed_;  // Each of those that has been killed since, with the reason.
    unsigned round_ = 0;                         // It rises when frozen_ changes.
    Loop::HandlePtr lock_search_;
    std::unique_ptr<IoThread> thread_;
};

}  // namespace

std::unique_ptr<Duty> make_freeze_duty(DutyContext const& context, Enforcement const& enforcement) {
    return std::make_unique<FreezeDuty>(context, enforcement);
}

}  // namespace clusterd
