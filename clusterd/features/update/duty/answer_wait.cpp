#include "clusterd/features/update/duty/answer_wait.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/features/standby/model/messages/usual_answers.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

namespace clusterd::ops {
namespace {

std::vector<clients::Question> questions_in_reply(Result<std::string> const& line) {
    auto const survey = clients::parse_survey(line ? *line : "");
    return survey ? survey->inquiry.value_or(clients::Inquiry()).questions : std::vector<clients::Question>();
}

}  // namespace

void AnswerWait::learn_pages(NodeIndex old_owner, std::string const& group) {
    post_.ask(old_owner, {"clients", "pages", group}, std::chrono::seconds(5),
              [self = shared_from_this()](Result<std::string> const& line) {
                  if (!questions_in_reply(line).empty()) self->order_ = *line;
              });
}

void AnswerWait::begin(NodeIndex new_owner) {
    is_waiting_ = !order_.empty();
    if (!is_waiting_) return;
    post_.ask(new_owner, {"clients", "await", order_}, std::chrono::seconds(clients::seconds_for_usual_answers + 10),
              [self = shared_from_this(), began = loop_.now().mono](Result<std::string> const& line) {
                  self->finish(line, self->loop_.now().mono - began);
              });
}

void AnswerWait::finish(Result<std::string> const& line, Duration waited) {
    is_waiting_ = false;
    if (!line) return;
    waited_ = waited;
    if (auto const open = questions_in_reply(line); !open.empty())
        failing_ = fmt::format("{} still gets {}", clients::request_text(open.back()), open.back().answer.text);
}

void AnswerWait::amend(effect::CommandUpdate& success, Duration unhealthy_for) const {
    if (success.code != ReasonCode::move_done || success.fields.size() != 3) return;
    std::string const &group = success.fields[0], &node = success.fields[1];
    if (!failing_.empty())
        success.message = fmt::format("{} is online on {}, but after {} s, {}. Read the service's log there", group, node,
                                      clients::seconds_for_usual_answers, failing_);
    else if (auto const down = parse_integer(success.fields[2]))
        success.message = text_of(reasons::move_done(group, node, *down + to_ms(std::max(waited_, unhealthy_for))));
}

}  // namespace clusterd::ops
