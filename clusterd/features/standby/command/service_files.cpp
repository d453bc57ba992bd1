#include "clusterd/features/standby/command/service_files.hpp"

#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/survey.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/dialog.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/trial_choice.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>
#include <algorithm>

namespace clusterd::tool {
namespace {

machine::ProposalOrder proposal_order_for(editing::Addition const& addition) {
    using AdditionKind = editing::Addition::Kind;
    std::map<std::string, std::string> given(addition.attributes.begin(), addition.attributes.end());
    if (addition.kind == AdditionKind::service) return {"service", editing::unit_name(addition.subject)};
    if (addition.kind == AdditionKind::share && given["protocol"] == "smb") return {"file-share"};
    if (addition.kind == AdditionKind::database && !given["cluster"].empty()) return {"postgres", given["cluster"]};
    return {};
}

}  // namespace

void ServiceFiles::propose(Spec const& spec, machine::ProposalOrder order) {
    if (!is_root_on_a_node(options_))
        return copy_.notes.push_back("No <files> element is proposed, because that needs root on a node.");
    Daemon daemon(options_.socket);
    order.mounts = machine::mount_points(spec);
    Reply const own = try_duty(daemon, "compare/propose", to_json(order), source_);
    auto const source = machine::from_json<machine::Proposal>(own.body);
    if (own.status == 404) return;
    if (!source) return copy_.notes.push_back("No <files> element is proposed: " + failure_of(own).message);
    order.sets = source->sets;
    Reply const peer = try_duty(daemon, "compare/propose", to_json(order), target_);
    auto const target = machine::from_json<machine::Proposal>(peer.body);
    if (!target) return copy_.notes.push_back("No <files> element is proposed: " + failure_of(peer).message);
    nodes_respond_ = true;
    std::vector<FilesSpec> existing;
    for (FileSet const& set : file_sets(spec)) existing.push_back(set.files);
    copy_ = plan_first_copy(*source, source->sets.empty() ? machine::Proposal() : *target, existing);
    if (source->lacks_samba_include) lacking_include_.push_back(source_);
    // An existing <files> brings the line to the other node.
    bool const is_copied = source->lacks_samba_include && std::ranges::any_of(existing, [](FilesSpec const& files) {
                               return covers(files, "/etc/samba/smb.conf");
                           });
    if (target->lacks_samba_include && !is_copied) lacking_include_.push_back(target_);
}

Result<editing::Edit> ServiceFiles::edit(std::string const& xml, Spec const& spec, editing::Addition addition, bool with_files) {
    auto edit = editing::with_addition(xml, spec, addition);
    machine::ProposalOrder const order = proposal_order_for(addition);
    if (!edit || edit->xml == xml || order.type.empty()) return edit;
    propose(spec, order);
    if (!with_files) {
        copy_ = {};
        lacking_include_.clear();
    }
    // An older peer would refuse the attribute.
    bool const may_try = nodes_respond_ && order.type == "service" && gets_trials(addition.subject, addition.profile);
    auto const decides_trial = [](auto const& attribute) { return attribute.first == "trial" || attribute.first == "runs"; };
    if (may_try && std::ranges::none_of(addition.attributes, decides_trial)) addition.attributes.emplace_back("trial", "yes");
    addition.files = copy_.sets;
    if (!copy_.sets.empty()) addition.preferred = source_;
    edit = editing::with_addition(xml, spec, addition);
    if (!edit) return edit;
    std::ranges::copy(describe_first_copy(copy_, source_, target_), std::back_inserter(edit->notes));
    std::ranges::copy(copy_.notes, std::back_inserter(edit->notes));
    if (!lacking_include_.empty())
        edit->notes.push_back(fmt::format("The line \"{}\" will be added to smb.conf on {}.", machine::samba_include_line,
                                          fmt::join(lacking_include_, " and ")));
    return edit;
}

void ServiceFiles::before_apply() const {
    if (lacking_include_.empty()) return;
    setup::Dialog const dialog(options_.json, choices_.yes);
    if (!dialog.ask_yes_or_no("Add that line to smb.conf?", "yes")) return;
    Daemon daemon(options_.socket);
    for (std::string const& node : lacking_include_) ask_duty(daemon, "compare/include-shares", "{}", node);
}

std::vector<procedures::FirstPush> ServiceFiles::pushes(Spec const& proposed) const {
    // A rollback of the configuration would not bring replaced files back.
    bool const agreed = (choices_.yes || user_can_answer()) && choices_.confirm.empty();
    std::vector<procedures::FirstPush> all;
    for (FileSet const& set : file_sets(proposed)) {
        if (std::ranges::count(copy_.sets, set.files.path, &FilesSpec::path) == 0) continue;
        auto const in_set = [&](std::string const& path) { return covers(set.files, path); };
        bool const overwrites = std::ranges::any_of(copy_.replaced, in_set) || std::ranges::any_of(copy_.removed, in_set);
        if (overwrites || std::ranges::any_of(copy_.added, in_set))
            all.push_back({set.files.name, set.files.path, agreed || !overwrites});
    }
    std::ranges::reverse(all);  // Certificates arrive before the configuration that names them.
    return all;
}

}  // namespace clusterd::tool
