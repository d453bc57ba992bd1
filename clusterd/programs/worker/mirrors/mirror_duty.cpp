// See mirror_duty.hpp.
#include "clusterd/programs/worker/mirrors/mirror_duty.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/wire/mirror_step.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <map>

namespace clusterd {
namespace {

class MirrorDuty final : public Duty {
public:
    MirrorDuty(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {}

    void follow() override {
        if (followed_ == context_.node.config()) return;
        followed_ = context_.node.config();
        for (GroupSpec const& group : context_.node.spec().groups)
            for (ResourceSpec const& resource : group.resources)
                if (resource.traits.mirrored) start(resource.attributes.at("drbd"));
        report();
    }

    std::optional<api::Access> needs(std::string_view /*verb*/) const override { return api::Access::all; }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb != "step") return Duty::answer(request, reply);
        auto step = parse_mirror_request(request.body);
        if (!step) return reply(step.failure());
        bool const replaces_data =
            step->step == MirrorStep::make_source || step->step == MirrorStep::remove || !step->filesystem.empty();
        if (replaces_data && is_configured(step->record.name))
            return reply(Error{fmt::format("the mirror {} is part of the cluster's configuration", step->record.name)});
        enqueue(std::move(*step), reply);
    }

private:
    struct Queued {
        MirrorRequest request;
        DutyReply reply;
    };

    struct KeptFile {
        std::string failure;
        Loop::HandlePtr next_filling;
    };

    bool is_configured(std::string const& name) const { return group_of_mirror(context_.node.spec(), name) != nullptr; }

    MirrorSurroundings surroundings() const {
        Spec const& spec = context_.node.spec();
        MirrorSurroundings around{.permit_ms = to_ms(spec.timing.permit)};
        auto const& own = spec.nodes[at(context_.self)].links;
        auto const& peer = spec.nodes[at(other(context_.self))].links;
        for (std::size_t link = 0; link < std::min(own.size(), peer.size()); ++link)
            around.links.push_back({own[link].address, peer[link].address});
        if (spec.quorum_disk) around.reserved_devices.push_back(*spec.quorum_disk);
        for (GroupSpec const& group : spec.groups)
            for (ResourceSpec const& resource : group.resources)
                if (resource.attributes.contains("device")) around.reserved_devices.push_back(resource.attributes.at("device"));
        return around;
    }

    // The steps run one at a time, so that an undo waits for the step that was interrupted.
    void enqueue(MirrorRequest request, DutyReply reply) {
        queue_.push_back({std::move(request), std::move(reply)});
        run_next();
    }

    void run_next() {
        if (job_ || queue_.empty()) return;
        queue_.front().request.surroundings = surroundings();
        job_ = context_.jobs.run("mirror", mirror_json(queue_.front().request), std::chrono::minutes(9),
                                 [this](Result<std::string> const& line) { finish(line); });
    }

    void finish(Result<std::string> const& line) {
        queue_.front().reply(line);
        queue_.pop_front();
        job_.reset();
        run_next();
    }

    void start(std::string const& name) {
        enqueue({.step = MirrorStep::start, .record = {.name = name}, .reconnect = failures_.contains(name)},
                [this, name](Result<std::string> const& line) {
                    auto const reply = line ? parse_mirror_reply(*line) : line.failure();
                    failures_[name] = reply ? reply->error : reply.error();
                    if (reply && reply->record && reply->record->file_bytes && files_.try_emplace(name).second) fill_holes(name);
                    report();
                });
    }

    // A request to write zeros can make a hole in a mirror's file, and a full disk could later refuse a write there.
    void fill_holes(std::string const& name) {
        enqueue({.step = MirrorStep::reserve, .record = {.name = name}}, [this, name](Result<std::string> const& line) {
            auto const reply = line ? parse_mirror_reply(*line) : line.failure();
            files_[name] = {reply ? reply->error : reply.error(),
                            context_.loop.at(boot_now() + std::chrono::minutes(1), [this, name] { fill_holes(name); })};
            if (!is_configured(name)) files_.erase(name);
            report();
        });
    }

    void report() {
        std::erase_if(failures_, [this](auto const& failure) { return failure.second.empty() || !is_configured(failure.first); });
        Spec const& spec = context_.node.spec();
        std::vector<Finding> findings;
        for (auto const& [name, error] : failures_)
            findings.push_back(
                {.cause = Cause::mirror_not_started,
                 .message = fmt::format("{} cannot start the mirror {}: {}.", spec.nodes[at(context_.self)].name, name, error),
                 .group = group_of_mirror(spec, name)->name});
        for (auto const& [name, file] : files_)
            if (!file.failure.empty() && is_configured(name))
                findings.push_back({.cause = Cause::storage_filling,
                                    .message = fmt::format("On {}, the mirror {} may lose its disk: {}.",
                                                           spec.nodes[at(context_.self)].name, name, file.failure),
                                    .next = "Check that file, and the free space of its filesystem.",
                                    .group = group_of_mirror(spec, name)->name});
        post_.report(std::move(findings));
        if (failures_.empty()) return;
        retry_ = context_.loop.at(boot_now() + std::chrono::seconds(10), [this] {
            for (auto const& failure : failures_) start(failure.first);
        });
    }

    DutyContext const context_;
    DutyPost& post_;
    ConfigPtr followed_;
    std::list<Queued> queue_;  // While there is a job, it performs the first.
    std::unique_ptr<Job> job_;
    std::map<std::string, std::string> failures_;
    std::map<std::string, KeptFile> files_;  // The mirrors that are in files.
    Loop::HandlePtr retry_;
};

}  // namespace

std::unique_ptr<Duty> make_mirror_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<MirrorDuty>(context, post);
}

}  // namespace clusterd
