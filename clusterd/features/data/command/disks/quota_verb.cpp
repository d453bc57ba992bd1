// `clusterctl quota on` and `off`: sets the attribute 'quota' of the filesystem that holds a resource or a directory.
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/disks/disk_commands.hpp"
#include "clusterd/features/data/command/mirrors/creation.hpp"
#include "clusterd/features/data/model/messages/shared_disks.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <memory>

namespace clusterd::tool {
namespace {

struct QuotaOptions : MirrorConsent {
    std::string subject;
};

Found innermost_storage_of(Spec const& spec, std::string const& path) {
    std::string name;
    std::size_t longest = 0;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type != "filesystem" && resource.type != "data") continue;
            std::string const point = plain_mount_point(resource.attributes.at(resource.type == "data" ? "path" : "mount")) + "/";
            if (point.size() <= longest || !(plain_mount_point(path) + "/").starts_with(point)) continue;
            name = resource.name;
            longest = point.size();
        }
    return find_by_name(spec, name);
}

Found filesystem_for_quotas(Spec const& spec, std::string const& subject) {
    Found found = subject.starts_with('/') ? innermost_storage_of(spec, subject) : find_by_name(spec, subject);
    if (found.resource != nullptr && found.resource->type == "data") {
        if (found.resource->traits.copied)
            throw mirror_refusal(subject +
                                 " is copied, and each node has its own quotas for it. Quotas need a shared disk or a mirror");
        found = find_by_name(spec, found.resource->attributes.at("storage"));
    }
    if (found.resource == nullptr || found.resource->type != "filesystem")
        throw mirror_refusal(subject +
                             " is not a <filesystem>, a <data>, or a directory in one. 'clusterctl show config' lists them");
    return found;
}

std::string with_quota_attribute(std::string const& xml, std::string const& resource, std::string const& value) {
    editing::ElementText const root = editing::outline_of(xml);
    editing::TextEditor editor(xml);
    for (editing::ElementText const& group : root.children)
        for (editing::ElementText const& element : group.children) {
            if (element.tag != "filesystem" || element.value("name") != resource) continue;
            if (editing::AttributeText const* const given = element.attribute("quota"))
                editor.change(*given, value);
            else
                editor.add(element, "quota", value);
        }
    return editor.result();
}

// The driver mounts the filesystem even without quotas, and only then has a message.
void require_enforcement(Status const& status, std::string const& name) {
    for (GroupStatus const& group : status.groups)
        for (ResourceStatus const& resource : group.resources)
            if (resource.name == name && resource.report.state == ResourceState::online && !resource.report.message.empty())
                throw Stop{exit_failed, resource.report.message};
}

int switch_quotas(Options const& options, QuotaOptions const& requested, bool is_on) {
    DaemonPair pair(options, requested.yes);
    if (!pair.stores_journals())
        throw mirror_refusal("this command needs root on one of the nodes, and both nodes up with this version of clusterd");
    MirrorSurvey const survey = survey_mirrors(pair, requested);
    Found const found = filesystem_for_quotas(survey.active.spec, requested.subject);
    Attributes const attributes(found.resource->attributes);
    std::string const& name = found.resource->name;
    std::string const mount = attributes.text("mount");
    std::string const xml = with_quota_attribute(survey.active.xml, name, is_on ? "yes" : "no");
    if (xml == survey.active.xml)
        return pair.finish(fmt::format("The quotas on {} are already {}. Nothing to do.", mount, is_on ? "on" : "off"));
    if (!is_on && attributes.text("options").find("quota") != std::string::npos)
        throw mirror_refusal(fmt::format("the mount options of {} ask for quotas. Remove them with 'clusterctl edit'", name));
    if (survey.status.confirm_until != 0)
        throw mirror_refusal("the last change of the configuration is waiting for 'clusterctl confirm'");
    CheckedFile const file = checked_text(xml, "the new configuration", MachineChecks::skipped);
    if (is_on) require_quotas(pair, attributes.text("type"));
    pair.say(fmt::format("{} will be mounted again {} quotas. This restarts {}.", mount, is_on ? "with" : "without",
                         listed(with_dependents(*found.group, name))));
    if (requested.dry_run) return pair.finish_dry_run({}, {{"xml", file.xml}});
    pair.confirm();
    pair.apply(file.xml, survey.active.xml);
    if (!is_on) return pair.finish(fmt::format("The quotas on {} are off. The limits stay on the disk.", mount));
    require_enforcement(pair.nodes[0]->status(), name);
    return pair.finish(
        fmt::format("The quotas are on. Set a limit on the group's owner, as in 'setquota -u USER 0 10G 0 0 {}'.", mount));
}

}  // namespace

void require_quotas(procedures::MachinePair& pair, std::string const& type) {
    for (auto const& node : pair.nodes)
        if (std::string const obstacle = pair.obstacle_to([&] { node->perform(procedures::RequireQuotas{type}); });
            !obstacle.empty())
            throw mirror_refusal(obstacle);
}

void add_quota(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const requested = std::make_shared<QuotaOptions>();
    Syntax const quota = app.add_subcommand("quota", "Turn the quotas of users and groups on a shared disk or a mirror on or off");
    quota.require_subcommand();
    for (bool const is_on : {true, false}) {
        Syntax const verb = is_on ? quota.add_subcommand("on", "Enforce quotas, on whichever node has the filesystem")
                                  : quota.add_subcommand("off", "Stop enforcing quotas, and keep the limits");
        verb.add_option("PATH|NAME", requested->subject, "A filesystem or a data directory, by its name or by a path in it")
            .required();
        requested->add_flags(verb);
        verb.callback([&options, &chosen, requested, is_on] {
            chosen = [&options, requested, is_on] { return switch_quotas(options, *requested, is_on); };
        });
    }
}

}  // namespace clusterd::tool
