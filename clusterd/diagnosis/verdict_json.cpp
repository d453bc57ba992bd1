#include "clusterd/diagnosis/verdict_json.hpp"

#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/wire/finding_json.hpp"

namespace clusterd {

std::string failover_verdict_json(FailoverVerdict const& verdict) {
    using boost::json::value;
    using json_fields::text_or_null;
    return json_fields::write(
        boost::json::object{{"answer", verdict.answer},
                            {"label", verdict_label(verdict)},
                            {"to", text_or_null(verdict.to)},
                            {"loss", verdict.loss},
                            {"max_loss_ms", verdict.max_loss_ms < 0 ? value(nullptr) : value(verdict.max_loss_ms)},
                            {"loss_text", loss_text(verdict)},
                            {"left_out", boost::json::array(verdict.left_out.begin(), verdict.left_out.end())},
                            {"freezes", verdict.freezes},
                            {"code", text_or_null(verdict.code)},
                            {"reason", text_or_null(verdict.reason)},
                            {"next", text_or_null(verdict.next)},
                            {"steps", json_fields::steps_json(verdict.steps)}});
}

FailoverVerdict read_failover_verdict(json_fields::Fields const& in) {
    std::vector<std::string> left_out;
    if (in.has("left_out"))
        for (boost::json::value const& name : in.array("left_out"))
            if (name.is_string()) left_out.emplace_back(name.get_string());
    return {.answer = in.text("answer"),
            .to = in.text_or_null("to"),
            .loss = in.text("loss"),
            .max_loss_ms = in.has("max_loss_ms") ? in.integer("max_loss_ms") : -1,
            .code = in.text_or_null("code"),
            .reason = in.text_or_null("reason"),
            .next = in.text_or_null("next"),
            .left_out = std::move(left_out),
            .steps = in.has("steps") ? json_fields::read_steps(in) : std::vector<NextStep>(),
            .freezes = in.has("freezes") && in.flag("freezes")};
}

}  // namespace clusterd
