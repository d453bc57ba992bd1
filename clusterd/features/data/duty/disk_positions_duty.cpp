#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/duties/stored_document.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/wire/actions/call.hpp"
#include "clusterd/wire/json_fields.hpp"
#include "resources/storage/disk_position.hpp"

#include <algorithm>
#include <map>

namespace clusterd {
namespace {

constexpr Duration disk_position_pace = std::chrono::minutes(1), first_disk_comparison = std::chrono::seconds(2);
constexpr Duration disk_comparison_patience = std::chrono::seconds(10);
// A job that waits for a disk cannot be killed, so no second one is started beside it.
constexpr Duration longest_disk_job = std::chrono::hours(24);

using DiskPositions = std::map<std::string, DiskPosition>;  // By resource.

bool is_shared_filesystem(GroupSpec const& group, ResourceSpec const& resource) {
    if (resource.type != "filesystem" || !resource.possible[0] || !resource.possible[1]) return false;
    std::string const& type = resource.attributes.at("type");
    return (type == "xfs" || type.starts_with("ext")) && !rests_on_mirror(group, resource);
}

std::string text_of_positions(DiskPositions const& positions) {
    std::string text;
    for (auto const& [resource, position] : positions) text += fmt::format("{} {}\n", resource, position.line());
    return text;
}

DiskPositions positions_in(std::string const& text) {
    DiskPositions positions;
    std::istringstream lines(text);
    for (std::string resource, rest; lines >> resource && std::getline(lines, rest);)
        if (auto const position = DiskPosition::parse(rest)) positions[resource] = *position;
    return positions;
}

procedures::Texts texts_in_request(std::string const& body) try {
    return procedures::unpack<procedures::Texts>(body);
} catch (procedures::Stop const&) {
    return {};
}

std::string resource_in_request(json_fields::Fields const& in) {
    return in.text("resource");
}

class DiskPositionsDuty final : public Duty {
public:
    DiskPositionsDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void follow() override {
        configure();
        bool const has_peer = post_.has_peer(), is_new_peer = !std::exchange(had_peer_, has_peer) && has_peer;
        if (is_new_peer && !disks_.empty()) task_.run_within(first_disk_comparison);
        report();
    }

    void peer_connected() override { post_.tell_peer(text_of_positions(known_)); }

    void from_peer(std::string_view payload) override {
        for (auto const& [resource, position] : positions_in(std::string(payload))) learn(resource, position);
        report();
    }

    void before(Effect const& effect) override {
        if (std::holds_alternative<effect::ResourceAction>(effect)) configure();
    }

    // The peer gets the position of a stop before the decision that lets it start.
    void see(Event const& event) override {
        auto const* const change = std::get_if<event::ResourceChanged>(&event);
        if (change == nullptr || !disks_.contains(change->resource)) return;
        Disk& disk = disks_.at(change->resource);
        if (std::exchange(disk.is_online, change->state == ResourceState::online) != disk.is_online && disk.is_online)
            task_.run_within(first_disk_comparison);
        if (disk.is_online) disk.is_other_disk = false;
        if (auto const found = files_of(change->resource).found()) take_own(change->resource, *found);
    }

    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "accept" ? std::optional(api::Access::all) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb == "prove") return task_.run_now([reply] { reply(std::string("{}")); });
        if (request.verb == "read") return read_for_owner(texts_in_request(request.body), reply);
        if (request.verb != "accept") return Duty::answer(request, reply);
        auto const name = json_fields::read<std::string>(request.body, "the request", resource_in_request);
        if (!name || !disks_.contains(*name)) return reply(Error{"that is not a filesystem on a shared disk"});
        std::string const& resource = *name;
        DiskPosition waiver = known_[resource];
        waiver.number = std::max(waiver.number, context_.loop.now().wall_ms) + 1;
        waiver.is_waived = true;
        learn(resource, waiver);
        peer_connected();
        report();
        reply(std::string("{}"));
    }

private:
    struct Disk {
        std::string group, device, point;
        bool is_online = false;
        bool is_other_disk = false;  // This node has not found the owner's position.
        std::string obstacle = {};
        std::unique_ptr<Job> job = {};
    };

    PositionFiles files_of(std::string const& resource) const { return {context_.paths.run_dir, resource}; }

    void configure() {
        if (std::exchange(config_, context_.node.config()) == context_.node.config()) return;
        std::map<std::string, Disk> before = std::exchange(disks_, {});
        for (GroupSpec const& group : config_->spec.groups)
            for (ResourceSpec const& each : group.resources) {
                if (!is_shared_filesystem(group, each)) continue;
                auto old = before.extract(each.name);
                Disk& disk = disks_[each.name] = old ? std::move(old.mapped()) : Disk();
                disk.group = group.name;
                disk.device = each.attributes.at("device");
                disk.point = each.attributes.at("mount");
                publish(each.name);
            }
        for (auto const& [resource, disk] : before) files_of(resource).set_known({});
        if (std::erase_if(known_, [&before](auto const& each) { return before.contains(each.first); }) != 0) file_.save();
    }

    void publish(std::string const& resource) const {
        DiskPosition position = known_.contains(resource) ? known_.at(resource) : DiskPosition();
        position.is_binding = true;
        files_of(resource).set_known(position);
    }

    bool learn(std::string const& resource, DiskPosition const& position) {
        if (!disks_.contains(resource) || position.number <= known_[resource].number) return false;
        known_[resource] = {.uuid = position.uuid, .number = position.number, .is_waived = position.is_waived};
        if (position.is_waived) files_of(resource).set_found({});
        publish(resource);
        file_.save();
        return true;
    }

    void take_own(std::string const& resource, DiskPosition const& position) {
        disks_.at(resource).obstacle = position.obstacle;
        if (learn(resource, position)) post_.tell_peer(text_of_positions({{resource, known_.at(resource)}}));
        report();
    }

    bool stays_here(Disk const& disk) const {
        DecisionPtr const decision = context_.node.decision();
        if (!decision || !decision->groups.contains(disk.group)) return false;
        GroupDecision const& placed = decision->groups.at(disk.group);
        return placed.owner == context_.self && !placed.draining_to && placed.maintenance_until == 0;
    }

    void compare_all() {
        auto const round = std::make_shared<int>(1);
        auto const done = [this, round] {
            if (--*round == 0 && round_ == round) task_.finish();
        };
        round_ = round;
        round_end_ = context_.loop.at(context_.loop.now().mono + disk_comparison_patience, [this] { task_.finish(); });
        for (auto& [resource, disk] : disks_) {
            if (!disk.is_online || disk.job || !stays_here(disk)) continue;
            ++*round;
            DiskPosition known = known_[resource];
            known.is_binding = true;
            run_job(resource, disk.point, known,
                    [this, name = resource, done](DiskPosition const& written) { show_to_standby(name, written, done); });
        }
        done();
    }

    void run_job(std::string const& resource, std::string const& point, DiskPosition const& position,
                 std::function<void(DiskPosition const&)> const& done) {
        procedures::Texts const order{disks_.at(resource).device, point, position.line()};
        auto const take = [this, resource, done](Result<std::string> const& line) {
            auto const finished = std::move(disks_.at(resource).job);
            done(DiskPosition::parse(line ? *line : "").value_or(DiskPosition()));
        };
        disks_.at(resource).job = context_.jobs.run("disk-position", procedures::pack(order), longest_disk_job, take);
    }

    void show_to_standby(std::string const& resource, DiskPosition const& written, std::function<void()> const& done) {
        take_own(resource, written);
        if (written.offset == 0 || !post_.has_peer()) return done();
        post_.ask(other(context_.self), {"disk-positions", "read", procedures::pack(procedures::Texts{resource, written.line()})},
                  disk_comparison_patience, [done](Result<std::string> const&) { done(); });
    }

    void read_for_owner(procedures::Texts const& request, DutyReply const& reply) {
        auto const wanted = request.size() == 2 ? DiskPosition::parse(request[1]) : std::nullopt;
        if (!wanted || !disks_.contains(request[0]) || disks_.at(request[0]).job)
            return reply(Error{"the disk cannot be read now"});
        run_job(request[0], "", *wanted, [this, resource = request[0], reply](DiskPosition const& found) {
            disks_.at(resource).is_other_disk = found.went_back;
            if (found.offset != 0 && !found.went_back) files_of(resource).set_found({});
            report();
            reply(std::string("{}"));
        });
    }

    void report() {
        std::string const& node = name_of(context_.node.spec(), context_.self);
        std::vector<Finding> findings;
        for (auto const& [resource, disk] : disks_) {
            auto const found = disk.is_online ? files_of(resource).found() : std::nullopt;
            if (disk.is_other_disk && !stays_here(disk))
                findings.push_back(
                    {Cause::standby_not_ready,
                     fmt::format("On {}, {} is a copy of the disk that the other node writes to, and is out of date.", node,
                                 disk.device),
                     fmt::format("Let that name lead to the same disk on both nodes. Compare 'lsblk -o +WWN {}'.", disk.device),
                     disk.group, resource, context_.self, true});
            if (found && found->went_back)
                findings.push_back(
                    advised({Cause::older_disk, fmt::format("{} serves an older copy of the disk of {}.", node, resource), "",
                             disk.group, resource},
                            advice_from("Stop the group, and let {} lead to the current disk. If the older data is wanted, run: {}",
                                        {disk.device, ctl_step("repair " + resource + " --accept-older", First::choice)})));
            if (disk.is_online && !disk.obstacle.empty())
                findings.push_back(
                    {Cause::resource_message,
                     fmt::format("The nodes cannot tell the disk of {} from an older copy, because {}.", resource, disk.obstacle),
                     "After a migration of the storage, make sure that both nodes see the new disk.", disk.group, resource});
        }
        post_.report(std::move(findings));
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr config_;
    bool had_peer_ = false;
    std::map<std::string, Disk> disks_;  // By resource.
    StoredDocument file_{context_.loop, context_.paths.state_dir + "/disk-positions", [this] { return text_of_positions(known_); }};
    DiskPositions known_ = positions_in(file_.load());
    std::shared_ptr<int> round_;  // The comparisons that the running task waits for.
    Loop::HandlePtr round_end_;
    ScheduledTask task_{context_.scheduler, {.interval = disk_position_pace, .is_check = true}, [this] { compare_all(); }};
};

}  // namespace

std::unique_ptr<Duty> make_disk_positions_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<DiskPositionsDuty>(context, post);
}

}  // namespace clusterd
