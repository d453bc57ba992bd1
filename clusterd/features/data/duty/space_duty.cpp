#include "clusterd/features/data/duty/space_duty.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/duty/damage_watch.hpp"
#include "clusterd/features/data/duty/volume_grower.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/sizes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace clusterd {
namespace {

constexpr Duration first_measurement_after = std::chrono::seconds(2);  // A group that has just arrived is still starting.
constexpr Duration measurement_interval = std::chrono::seconds(10);
constexpr Duration pause_for_growing = std::chrono::milliseconds(200);  // The job itself waits.

std::int64_t low_space_bytes(FilesystemSpace const& space) {
    return std::max(space.total_bytes / 100, std::min(space.total_bytes / 10, std::int64_t{2} << 30));
}

// As FilesystemSpace::resource names it.
std::string filesystem_of(ResourceSpec const& data) {
    return data.traits.copied ? std::string() : data.attributes.at("storage");
}

bool lacks_inodes(FilesystemSpace const& space) {
    return space.total_inodes > 0 && space.free_inodes == 0;
}

bool is_exhausted(FilesystemSpace const& space) {
    constexpr std::int64_t unusable_rest = 256 << 10;
    return space.free_bytes < unusable_rest || lacks_inodes(space);
}

// The duty `storage` reports the full disks of copies and databases.
Finding as_failure(Finding warning, FilesystemSpace const& space) {
    warning.cause = Cause::storage_failed;
    warning.message = fmt::format("The filesystem {} ({} on {}) is full{}. It follows its group, so a move does not help.",
                                  space.resource, space.path, warning.node, lacks_inodes(space) ? " (it has no free inodes)" : "");
    warning.requests_fail = true;
    warning.fault = FaultKind::full;
    warning.device = space.resource;
    return warning;
}

FilesystemSpace question_about(GroupSpec const& group, ResourceSpec const& filesystem, GroupDecision const& placed) {
    ResourceSpec const* const mirror = mirror_of_volume(group, filesystem);
    Attributes const given(filesystem.attributes);
    return {.resource = filesystem.name,
            .path = given.text("mount"),
            .grows = mirror != nullptr && Attributes(mirror->attributes).yes("grow", false),
            .is_held = placed.held_offline.contains(filesystem.name),
            .device = given.text("type").starts_with("ext") ? given.text("device") : ""};
}

class SpaceDuty final : public Duty {
public:
    SpaceDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void intercept(EventOffer& offer) override { damage_.intercept(offer); }

    void follow() override {
        damage_.follow();
        if (!post_.has_peer()) measured_[at(other(context_.self))].clear();
        std::vector<FilesystemSpace> next = filesystems_to_watch();
        if (next == watched_) return;
        watched_ = std::move(next);
        job_.reset();
        take(measured_[at(context_.self)]);
        task_.set_interval(Duration{0});
        task_.finish();
        task_.postpone();
        task_.run_within(first_measurement_after);
    }

    void peer_connected() override { post_.tell_peer(space_json(measured_[at(context_.self)])); }

    void from_peer(std::string_view payload) override {
        if (auto theirs = parse_space(payload)) measured_[at(other(context_.self))] = std::move(*theirs);
    }

    void complete(Status& status) const override {
        for (GroupStatus& group : status.groups) {
            if (!group.owner) continue;
            auto const& known = measured_[at(*group.owner)];
            for (DataStatus& data : group.data) {
                std::string const filesystem = filesystem_of(*find_by_name(context_.node.spec(), data.resource).resource);
                auto const space = std::ranges::find(known, filesystem, &FilesystemSpace::resource);
                if (space == known.end()) continue;
                data.total_bytes = space->total_bytes;
                data.free_bytes = space->free_bytes;
            }
        }
    }

private:
    // A filesystem without a disk of the group, such as NFS, is its server's concern.
    std::vector<FilesystemSpace> filesystems_to_watch() const {
        std::vector<FilesystemSpace> filesystems;
        DecisionPtr const decision = context_.node.decision();
        bool has_copies = false;
        for (GroupSpec const& group : context_.node.spec().groups) {
            for (ResourceSpec const& resource : group.resources) {
                has_copies = has_copies || resource.traits.copied;
                if (resource.type != "filesystem" || !resource.traits.on_shared_disk || !decision) continue;
                auto const placed = decision->groups.find(group.name);
                if (placed != decision->groups.end() && placed->second.owner == context_.self && placed->second.wanted_online)
                    filesystems.push_back(question_about(group, resource, placed->second));
            }
        }
        if (has_copies) filesystems.push_back({"", std::string(data_copies_directory)});
        return filesystems;
    }

    // A job that waits for a disk cannot be killed, so the next one does not start soon after a failure.
    void measure() {
        if (watched_.empty()) return task_.finish();
        std::vector<FilesystemSpace> asked = watched_;
        for (FilesystemSpace& each : asked)
            for (FilesystemSpace const& last : measured_[at(context_.self)])
                if (last.resource == each.resource && each.grows && last.grows && last.is_held == each.is_held) each = last;
        job_ = context_.jobs.run("space", space_json(asked), std::chrono::minutes(1), [this](Result<std::string> const& line) {
            auto const measured = line ? parse_space(*line) : line.failure();
            if (measured) take(*measured);
            task_.set_interval(measured ? measurement_interval : std::chrono::minutes(5));
            task_.finish();
            if (measured && std::ranges::any_of(watched_, &FilesystemSpace::grows)) task_.run_within(pause_for_growing);
            job_.reset();
        });
    }

    void take(std::vector<FilesystemSpace> measured) {
        std::erase_if(measured, [this](FilesystemSpace const& space) {
            return std::ranges::find(watched_, space.resource, &FilesystemSpace::resource) == watched_.end();
        });
        std::set<std::string> still_short;
        std::vector<Finding> findings = damage_.findings(measured);
        std::erase_if(measured, [](FilesystemSpace const& space) { return space.total_bytes == 0; });
        for (FilesystemSpace const& space : measured) {
            Shortage const shortage = shortage_of(space, short_.contains(space.resource));
            GroupSpec const* const group = find_by_name(context_.node.spec(), space.resource).group;
            std::optional<Finding> const stuck = grower_.follow(space);
            if ((shortage == Shortage::none && !stuck) || (group == nullptr && !space.resource.empty())) continue;
            still_short.insert(space.resource);
            findings.push_back(stuck.value_or(describe(space, shortage, group)));
            findings.back().node = name_of(context_.node.spec(), context_.self);
            if (group != nullptr && is_exhausted(space)) findings.push_back(as_failure(findings.back(), space));
        }
        short_ = std::move(still_short);
        post_.report(std::move(findings));
        if (measured != measured_[at(context_.self)]) post_.tell_peer(space_json(measured));
        measured_[at(context_.self)] = std::move(measured);
    }

    Finding describe(FilesystemSpace const& space, Shortage shortage, GroupSpec const* group) const {
        std::string const& node = name_of(context_.node.spec(), context_.self);
        std::string const state = shortage == Shortage::inodes
                                      ? fmt::format("has few of its {} inodes left", space.total_inodes)
                                      : fmt::format("is nearly full: {} of {} are free", disk_size_text(space.free_bytes),
                                                    disk_size_text(space.total_bytes));
        if (group == nullptr)
            return {Cause::storage_filling,
                    fmt::format("The filesystem of {} on {}, which holds the copies of <data>, {}.", space.path, node, state),
                    fmt::format("Free some space on {}. When that filesystem is full, writes or copies fail.", node)};
        return advised(
            {Cause::storage_filling, fmt::format("The filesystem {} ({} on {}) {}.", space.resource, space.path, node, state), "",
             group->name, space.resource},
            "Delete some data, or enlarge the filesystem: " + ctl_step("grow " + space.resource, First::choice));
    }

    DutyContext const context_;
    DutyPost& post_;
    std::vector<FilesystemSpace> watched_;
    std::array<std::vector<FilesystemSpace>, 2> measured_;  // By node.
    std::set<std::string> short_;
    VolumeGrower grower_{context_, post_};
    DamageWatch damage_{context_};
    std::unique_ptr<Job> job_;
    ScheduledTask task_{context_.scheduler, {}, [this] { measure(); }};
};

}  // namespace

Shortage shortage_of(FilesystemSpace const& space, bool reported) {
    auto const is_below = [reported](std::int64_t free, std::int64_t least) { return free < least + (reported ? least / 5 : 0); };
    if (is_below(space.free_bytes, low_space_bytes(space))) return Shortage::bytes;
    return is_below(space.free_inodes, space.total_inodes / 50) ? Shortage::inodes : Shortage::none;
}

std::unique_ptr<Duty> make_space_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<SpaceDuty>(context, post);
}

}  // namespace clusterd
