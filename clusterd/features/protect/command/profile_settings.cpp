#include "clusterd/features/protect/command/profile_settings.hpp"

#include "clusterd/core/model/warm.hpp"
#include "config/edit/xml_text.hpp"

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

std::vector<editing::ElementText> elements_of_group(std::string const& xml, std::string const& group) {
    editing::ElementText root = editing::outline_of(xml);
    for (editing::ElementText& each : root.children)
        if (each.tag == "group" && each.value("name") == group) return std::move(each.children);
    return {};
}

}  // namespace

bool starts_warm(applications::Plan const& plan, GroupSpec const& group, Profiles const& profiles) {
    auto const may_be_warm = [&profiles](applications::UnitFacts const& unit) {
        return unit.sockets.empty() && profile_of_unit(profiles, unit.name).may_run_warm.value_or(false);
    };
    auto const allows_it = [](ResourceSpec const& resource) { return resource.traits.leads_clients_here || is_warm(resource); };
    bool const has_state = !plan.data.empty() || !plan.databases.empty() || !plan.left.empty();
    return !has_state && plan.timers.empty() && plan.cron_files.empty() && std::ranges::all_of(plan.services, may_be_warm) &&
           std::ranges::all_of(group.resources, allows_it);
}

std::string with_reloads(std::string const& xml, applications::Plan const& plan, Profile const& profile,
                         std::string const& resource) {
    editing::TextEditor editor(xml);
    for (editing::ElementText const& each : elements_of_group(xml, plan.group)) {
        std::string const path = each.value("path");
        bool const is_new = each.tag == "files" && std::ranges::count(plan.files, path, &FilesSpec::path) != 0;
        if (profile.reload && is_new && each.attribute("reload") == nullptr && matches_any(profile.configuration, path))
            editor.add(each, "reload", resource);
    }
    return editor.result();
}

}  // namespace clusterd::tool::protect
