#include "clusterd/programs/clusterctl/text/verdict_text.hpp"

#include "clusterd/core/model/causes.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/diagnosis/failover_verdict.hpp"

#include <algorithm>
#include <map>

namespace clusterd::tool {
namespace {

using GroupsByVerdict = std::map<std::string, std::vector<std::string>>;

std::string verdict_paragraphs(GroupsByVerdict const& verdicts, Paint const& paint) {
    std::string text;
    for (auto const& [sentences, groups] : verdicts)
        text += wrapped(clusterd::listed(groups) + ": " + sentences, paint.width, 2) + "\n";
    return text;
}

}  // namespace

Tone tone_of_verdict(FailoverVerdict const& verdict) {
    if (verdict.answer == failover_answer::automatic) return Tone::good;
    if (verdict.answer == failover_answer::no) return Tone::bad;
    return loss_applies(verdict) ? Tone::warn : Tone::faint;
}

bool is_explained_by(FailoverVerdict const& verdict, std::vector<Finding> const& shown) {
    return std::ranges::any_of(shown, [&verdict](Finding const& each) { return cause_info(each.cause).code == verdict.code; });
}

std::string verdicts_text(std::vector<GroupStatus> const& groups, std::vector<Finding> const& shown, Paint const& paint) {
    GroupsByVerdict verdicts;
    for (GroupStatus const& group : groups) {
        FailoverVerdict verdict = group.failover;
        if (verdict.answer.empty() || verdict.answer == failover_answer::offline) continue;
        if (is_explained_by(verdict, shown)) verdict.reason = verdict.next = "";
        verdicts[verdict_sentences(verdict)].push_back(group.name);
    }
    return verdicts.empty() ? "" : "\n" + verdict_paragraphs(verdicts, paint);
}

std::string changed_verdicts_text(Spec const& before, Spec const& after, NodeAnswers const& answers, Paint const& paint) {
    GroupsByName const earlier = groups_by_name(before);
    GroupsByVerdict verdicts;
    for (GroupSpec const& group : after.groups) {
        FailoverDesign design = failover_design(third_vote_of(after), group);
        for (ResourceSpec const& resource : group.resources)
            if (answers.unready.contains(resource.name)) design.unready.push_back(resource.name);
        FailoverVerdict const verdict = planned_verdict(design);
        auto const old = earlier.find(group.name);
        if (old == earlier.end() || verdict != planned_verdict(failover_design(third_vote_of(before), *old->second)) ||
            (verdict.answer != failover_answer::automatic && group.resources.size() > old->second->resources.size())) {
            design.unasked = answers.unasked;  // That alone is no reason to list a group.
            verdicts[verdict_sentences(planned_verdict(design))].push_back(group.name);
        }
    }
    return verdict_paragraphs(verdicts, paint);
}

}  // namespace clusterd::tool
