#include "clusterd/core/node/node.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/wire/actions/call.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/types.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

namespace clusterd {
namespace {

class SealsDuty final : public Duty {
public:
    explicit SealsDuty(DutyContext context) : context_(std::move(context)) {
        std::error_code error;
        is_due_ = std::filesystem::exists(std::string(data_directory) + "/sealed", error);
    }

    // Without a decision, the configuration may be only that of the file.
    void follow() override {
        if (!context_.node.decision() || std::exchange(config_, context_.node.config()) == context_.node.config()) return;
        std::set<std::string> points;
        for (GroupSpec const& group : config_->spec.groups)
            for (ResourceSpec const& resource : group.resources)
                if (descriptor_of(resource).mounts) points.insert(plain_path(resource.attributes.at("mount")));
        is_due_ = is_due_ || !std::ranges::includes(points, points_);
        points_ = std::move(points);
        if (!is_due_) return;
        job_ = context_.jobs.run("seals", procedures::pack(procedures::Texts(points_.begin(), points_.end())),
                                 std::chrono::minutes(1), [this](Result<std::string> const& line) {
                                     is_due_ = !line;
                                     job_.reset();
                                 });
    }

private:
    DutyContext const context_;
    ConfigPtr config_;
    std::set<std::string> points_;
    bool is_due_ = false;
    std::unique_ptr<Job> job_;
};

}  // namespace

std::unique_ptr<Duty> make_seals_duty(DutyContext const& context, DutyPost& /*post*/) {
    return std::make_unique<SealsDuty>(context);
}

}  // namespace clusterd
