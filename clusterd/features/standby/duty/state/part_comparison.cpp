#include "clusterd/features/standby/duty/state/part_comparison.hpp"

#include "clusterd/duties/background_pause.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"
#include "clusterd/wire/actions/parts.hpp"

namespace clusterd {
namespace {

constexpr Duration description_timeout = std::chrono::minutes(1), pause_after_refusal = std::chrono::minutes(1);
constexpr Duration usual_service_start = std::chrono::seconds(5);

using PartsReply = procedures::DescribeParts::Reply;

std::optional<PartsReply> parts_in_answer(std::string const& answer) try {
    return procedures::unpack<PartsReply>(answer);
} catch (procedures::Stop const&) {
    return std::nullopt;
}

bool is_lacking(procedures::ExpectedPart const& part, std::string const& state) {
    if (procedures::is_about_a_service(part.name)) return procedures::falls_short(part.name, part.state, state);
    return part.state.empty() ? state.empty() : state != part.state;
}

}  // namespace

PartComparison::PartComparison(DutyContext const& context, DutyPost& post, std::function<void()> changed)
    : context_(context),
      post_(post),
      changed_(std::move(changed)),
      jobs_(context.jobs),
      changes_(context.standby.changes(), {}, [this] { post_.tell_peer("changed"); }) {}

void PartComparison::expect(std::vector<procedures::ExpectedPart> parts, std::string question) {
    parts_ = std::move(parts);
    question_ = std::move(question);
    if (parts_.empty()) {
        missing_.clear();
        failures_ = 0;
    }
    ask();
}

void PartComparison::ask() {
    std::uint64_t const round = ++round_;
    retry_.reset();
    if (parts_.empty() || !post_.has_peer()) return;
    post_.ask(other(context_.self), {"state", "describe", question_}, 2 * description_timeout,
              [this, round](Result<std::string> const& answer) {
                  if (round == round_) take(answer);
              });
}

void PartComparison::take(Result<std::string> const& answer) {
    auto const reply = parts_in_answer(answer ? *answer : "");
    if (!reply || reply->states.size() != parts_.size()) {
        retry_ = context_.loop.at(context_.loop.now().mono + background_pause(pause_after_refusal), [this] { ask(); });
        failures_ = post_.has_peer() ? failures_ + 1 : 0;
        failure_ = answer ? "its answer is not understood" : answer.error();
        return changed_();
    }
    failures_ = 0;
    bool const lacked_nothing = std::exchange(missing_, {}).empty();
    for (std::size_t index = 0; index < parts_.size(); ++index) {
        if (!is_lacking(parts_[index], reply->states[index])) continue;
        missing_.push_back(parts_[index].finding);
        // No file changes when a service finishes its start.
        Duration const pause = lacked_nothing ? usual_service_start : background_pause(pause_after_refusal);
        if (procedures::is_about_a_service(parts_[index].name))
            retry_ = context_.loop.at(context_.loop.now().mono + pause, [this] { ask(); });
    }
    changed_();
}

void PartComparison::answer(std::string const& question, DutyReply const& reply) {
    jobs_.run("state", "describe " + question, description_timeout, [this, reply](Result<std::string> const& line) {
        if (auto found = parts_in_answer(line ? *line : "")) changes_.expect(std::move(found->watched), found->stamp);
        reply(line);
    });
}

}  // namespace clusterd
