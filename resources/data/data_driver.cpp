// The driver and the readiness check of <data>. The driver of bind mounts does the mounting. This one adopts the directory first
// if it has no files yet, and holds the lease of a copy.
#include "clusterd/platform/daemon/socket_client.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/selinux.hpp"
#include "clusterd/wire/api.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/mount_restrictions.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/data/copy_lease.hpp"
#include "resources/data/data_home.hpp"
#include "resources/data/data_survey.hpp"
#include "resources/data/id_mapping.hpp"
#include "resources/data/own_disk.hpp"
#include "resources/data/seal.hpp"
#include "resources/data/seal_keeper.hpp"
#include "resources/storage/namespace_mounts.hpp"
#include "resources/volumes/plain_mount.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <csignal>
#include <filesystem>

namespace clusterd {
namespace {

constexpr Duration peer_question_timeout = std::chrono::seconds(15);
constexpr Duration time_after_adoption = std::chrono::seconds(5);
constexpr Duration foreign_users_grace = std::chrono::seconds(2);

Result<procedures::DataPeer> ask_peer_about(procedures::DataPlace const& place, Instant deadline) {
    char const* const run = std::getenv("CLUSTERD_RUN_DIR");
    SocketClient daemon(fmt::format("{}/clusterd.sock", run != nullptr ? run : "/run/clusterd"));
    Instant const until = std::min(before_deadline(deadline), boot_now() + peer_question_timeout);
    auto const time_left = [until] { return Duration(std::chrono::milliseconds(ms_left(until))); };
    try {
        SocketResponse response = daemon.request({"POST", "/v1/requests/data/peer", {}, procedures::pack(place)}, time_left());
        auto const id = parse_accepted(response.body);
        while (id && response.status == 202)
            response = daemon.request({"GET", "/v1/answers/" + *id + "?wait_ms=5000"}, time_left());
        if (response.status == 200) return procedures::unpack<procedures::DataPeer>(response.body);
        return Error{"it is down, or does not answer"};
    } catch (SocketFailure const& failure) {
        return Error{failure.what()};
    } catch (procedures::Stop const& stop) {
        return Error{stop.message};
    }
}

ResourceSpec as_bind_mount(ResourceSpec resource) {
    resource.attributes["type"] = "bind";
    return resource;
}

// Until the data exists elsewhere, the node's own directory is the data.
void close_data_seal(Seal const& seal, DataHome const& home, bool peer_has_data) {
    if (!home.own_directory_is_old() && ((!peer_has_data && !seal.is_recorded()) || home.facts().prepared)) return;
    OwnDisk(seal.path()).park();
    seal.record();
    seal.close_unless_in_use();
}

class DataDriver final : public Driver {
public:
    DataDriver(ResourceSpec const& resource, DriverContext const& context)
        : name_(resource.name),
          place_{Attributes(resource.attributes).text("path"), data_home_of(resource)},
          has_numeric_owners_(has_numeric_owners(resource)),
          options_(Attributes(resource.attributes).text("options")),
          guard_(context.guard),
          mount_(make_plain_mount_driver(as_bind_mount(resource), context)),
          renewals_(context.guard, context.events, context.changed),
          seal_(place_, Attributes(resource.attributes).yes("seal", false), close_data_seal,
                [this] { return peer_has_mounted_it(); }) {
        if (Attributes(resource.attributes).text("storage") == copy_storage) lease_.emplace(resource.name);
    }

    // An earlier agent host may have died between the unmount and the end of the lease.
    DriverOutcome probe(Instant deadline) override {
        renewals_.end();
        DriverOutcome const outcome = mount_->probe(deadline);
        seal_.settle();
        if (outcome.state == ResourceState::offline) return finish_lease(outcome, deadline);
        return outcome.state == ResourceState::online ? keep_lease(outcome) : outcome;
    }

    DriverOutcome start(Instant deadline) override {
        renewals_.end();
        DriverOutcome outcome = mount_->probe(deadline);
        if (outcome.state != ResourceState::offline) return outcome.state == ResourceState::online ? keep_lease(outcome) : outcome;
        try {
            outcome = mount(deadline);
        } catch (std::runtime_error const& error) {
            outcome = failed(error.what());
        }
        if (outcome.state == ResourceState::online) return keep_lease(outcome);
        seal_.settle();
        if (lease_ && mount_->probe(deadline).state == ResourceState::offline) finish_lease(outcome, deadline);
        return outcome;
    }

    DriverOutcome stop(Instant deadline) override { return unmount(deadline, false); }
    DriverOutcome kill(Instant deadline) override { return unmount(deadline, true); }

    void adjust(ResourceSpec const& resource) override { seal_.want(Attributes(resource.attributes).yes("seal", false)); }

    std::string obstacle(Instant deadline) override {
        try {
            std::string const old_guard = mount_->obstacle(deadline);
            DataHome const home(place_);
            if (!old_guard.empty() || !has_storage()) return old_guard;
            std::string const question = lease_ && !own_mount() ? lease_->obstacle() : "";
            return question.empty() ? objection(home, deadline) : question;
        } catch (std::runtime_error const& error) {
            return error.what();
        }
    }

private:
    DriverOutcome failed(std::string const& what) const {
        return {ResourceState::failed, fmt::format("data {} ({}): {}", name_, place_.path, what)};
    }

    bool peer_has_mounted_it() const {
        auto const peer = ask_peer_about(place_, boot_now() + peer_question_timeout);
        return peer && !peer->facts.covered_by.empty();
    }

    // The standby cannot see what a filesystem holds.
    bool has_storage() const {
        std::filesystem::path const volume = std::filesystem::path(place_.home).parent_path().parent_path();
        return lease_ || is_mount_root(AT_FDCWD, volume);
    }

    std::string objection(DataHome const& home, Instant deadline) const {
        if (home.has_files()) return home.objection_to_files();
        procedures::DataFacts const own = home.facts();
        if (own.prepared && own.covered_by.empty()) return {};
        return objection_to_adoption(place_, own, ask_peer_about(place_, deadline));
    }

    DriverOutcome mount(Instant deadline) {
        if (std::string const unsuitable = obstacle_to_covering(place_.path); !unsuitable.empty()) return failed(unsuitable);
        if (!has_storage()) return failed("its filesystem is not mounted");
        DataHome home(place_);
        if (std::string const why = objection(home.lock(before_deadline(deadline)), deadline); !why.empty()) return failed(why);
        if (!home.has_files())
            home.adopt(deadline == forever ? forever : deadline - std::min(time_after_adoption, (deadline - boot_now()) / 4));
        if (lease_)
            if (auto const begun = lease_->begin(before_deadline(deadline)); !begun) return failed(begun.error());
        UniqueFd mapped = restricted_mount(has_numeric_owners_ ? UniqueFd() : home.mapped_files(), home.files(), options_);
        home.cover();
        OwnDisk(place_.path).park();
        Seal const seal(place_.path);
        if (seal_.is_wanted()) seal.prepare();
        // Without a detached mount, the path would be an empty directory for as long as mount(8) takes.
        if (seal_.is_wanted() && !mapped && attributes_of_restrictions(options_) == 0) mapped = detached_mount(home.files());
        if (mapped) {
            auto const known = guard_.track_object(name_, guard::ObjectAction::start, guard::ObjectKind::mount, place_.path);
            if (!known) return failed(known.error());
        }
        if (seal.is_recorded()) seal.open();
        if (seal_.is_wanted()) seal.leave_note();
        UniqueFd const point = open_real_directory(place_.path, true);
        if (mapped) attach_mount(mapped, point.get(), place_.path);
        DriverOutcome outcome = mount_->start(deadline);
        if (outcome.state == ResourceState::online && !os::label_mounted_tree(place_.path, place_.home, before_deadline(deadline)))
            return failed("its files did not get their SELinux labels in time. Raise its online-timeout");
        return outcome;
    }

    DriverOutcome keep_lease(DriverOutcome const& online) {
        if (!lease_) return online;
        renewals_.begin({{std::chrono::seconds(1), [this](OneShot& /*shot*/) {
                              auto const renewed = lease_->renew();
                              return renewed ? DriverOutcome{ResourceState::online, {}} : failed(renewed.error());
                          }}});
        return online;
    }

    DriverOutcome finish_lease(DriverOutcome const& outcome, Instant deadline) {
        if (!lease_) return outcome;
        auto const finished = lease_->finish(before_deadline(deadline));
        return finished ? outcome : failed(finished.error());
    }

    std::optional<os::MountEntry> own_mount() const {
        std::optional<os::MountEntry> found;
        std::string const folder = std::filesystem::path(place_.home).filename() / "files";
        if (auto const mounts = os::read_mount_table())
            for (os::MountEntry const& mount : *mounts)
                if (mount.mount_point == place_.path && mount.root.ends_with(folder)) found = mount;
        return found;
    }

    // A unit with a private mount namespace has its own copy of the mount, which may block the unmount or outlive it.
    DriverOutcome unmount(Instant deadline, bool by_force) {
        renewals_.end();
        std::optional<os::MountEntry> const mount = own_mount();
        guard::DeviceNumber const device{mount ? major(mount->device) : 0, mount ? minor(mount->device) : 0};
        Instant const kill_from = boot_now() + (by_force ? Duration{} : foreign_users_grace);
        while (mount && signal_users_in_other_namespaces(device, mount->root, boot_now() < kill_from ? SIGTERM : SIGKILL)) {
            if (boot_now() > kill_from + foreign_users_grace) break;
            std::this_thread::sleep_for(std::chrono::milliseconds(50));
        }
        DriverOutcome outcome = by_force ? mount_->kill(deadline) : mount_->stop(deadline);
        if (outcome.state != ResourceState::offline) return outcome;
        if (std::string const problem = seal_.settle(); !problem.empty()) outcome.message = "the path is not sealed: " + problem;
        if (mount) detach_in_other_namespaces(device, [] { return true; }, mount->root);
        return finish_lease(outcome, deadline);
    }

    std::string const name_;
    procedures::DataPlace const place_;
    bool const has_numeric_owners_;
    std::string const options_;
    GuardClient& guard_;
    DriverPtr const mount_;
    std::optional<CopyLease> lease_;  // Only a copy has one.
    StatusWatch renewals_;            // Its thread uses the members above.
    SealKeeper seal_;                 // Likewise.
};

}  // namespace

DriverPtr make_data_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<DataDriver>(resource, context);
}

// The owner names the accounts that the directory belongs to, and the standby then looks for them.
void check_data_readiness(ReadinessCheck& check) {
    std::string const path = check.attribute("path");
    if (!check.request.runs_here) {
        if (std::string const obstacle = obstacle_to_covering(path); !obstacle.empty()) check.fail(obstacle, "");
        return;
    }
    struct stat status{};
    if (has_numeric_owners(check.resource) || ::lstat(path.c_str(), &status) != 0) return;
    for (procedures::DataAccount const& account : accounts_of({.users = {status.st_uid}, .groups = {status.st_gid}}))
        if (!account.name.empty())
            check.found.settings.push_back(
                {account.is_group ? Setting::group : Setting::user, account.name, std::to_string(account.id)});
}

}  // namespace clusterd
