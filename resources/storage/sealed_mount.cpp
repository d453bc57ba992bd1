#include "resources/storage/sealed_mount.hpp"

#include "config/attributes.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/data/data_home.hpp"
#include "resources/data/seal.hpp"
#include "resources/data/seal_keeper.hpp"
#include "resources/storage/mount_policy.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

class SealedMount final : public Driver {
public:
    SealedMount(DriverPtr plain, ResourceSpec const& resource, std::string const& point, DriverContext const& context)
        : plain_(std::move(plain)),
          place_{point, data_home_on("", point)},
          keeper_(place_, Attributes(resource.attributes).yes("seal", false),
                  [name = resource.name, report = context.report_stray](Seal const& seal, DataHome const& /*home*/,
                                                                        bool /*peer_has_data*/) { settle(seal, name, report); }) {}

    DriverOutcome probe(Instant deadline) override { return sealed_after(plain_->probe(deadline)); }
    DriverOutcome stop(Instant deadline) override { return sealed_after(plain_->stop(deadline)); }
    DriverOutcome kill(Instant deadline) override { return sealed_after(plain_->kill(deadline)); }

    DriverOutcome start(Instant deadline) override {
        Seal const seal(place_.path);
        if (!seal.is_recorded()) return sealed_after(plain_->start(deadline));
        DriverOutcome outcome;
        try {
            DataHome home(place_);
            home.lock(before_deadline(deadline));
            seal.open();
            outcome = plain_->start(deadline);
        } catch (std::runtime_error const& error) {
            outcome = {ResourceState::failed, error.what()};
        }
        return outcome.state == ResourceState::online ? outcome : sealed_after(outcome);
    }

    std::string obstacle(Instant deadline) override { return plain_->obstacle(deadline); }

    void adjust(ResourceSpec const& resource) override {
        keeper_.want(Attributes(resource.attributes).yes("seal", false));
        plain_->adjust(resource);
    }

private:
    // During maintenance, the administrator may mount the filesystem by hand.
    static void settle(Seal const& seal, std::string const& resource, std::function<void(std::string)> const& report) {
        MountPolicy::Action const action = MountPolicy::of(resource).action;
        if (action == MountPolicy::Action::ignore) return seal.lift();
        if (action == MountPolicy::Action::adopt) return seal.open();
        std::vector<std::string> const known = seal.kept_directories();
        seal.record_mount_point();
        seal.close_unless_in_use();
        for (std::string const& kept : seal.kept_directories())
            if (report && std::ranges::count(known, kept) == 0)
                report(fmt::format("files lay below the mount point {}, where the filesystem hid them. They are now in {}",
                                   seal.path(), kept));
    }

    DriverOutcome sealed_after(DriverOutcome outcome) {
        std::string const problem = keeper_.settle();
        if (!problem.empty() && outcome.state == ResourceState::offline && outcome.message.empty())
            outcome.message = "the mount point is not sealed: " + problem;
        return outcome;
    }

    DriverPtr const plain_;
    procedures::DataPlace const place_;  // The home only names the lock.
    SealKeeper keeper_;
};

}  // namespace

DriverPtr with_sealed_mount_point(DriverPtr plain, ResourceSpec const& resource, DriverContext const& context) {
    std::string const point = plain_path(Attributes(resource.attributes).text("mount"));
    if (objection_to_data_path(point)) return plain;
    return std::make_unique<SealedMount>(std::move(plain), resource, point, context);
}

}  // namespace clusterd
