#include "config/edit/habits.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/edit/xml_text.hpp"

#include <algorithm>
#include <set>

namespace clusterd::editing {
namespace {

class HabitWriter {
public:
    explicit HabitWriter(std::string const& xml) : editor_(xml) {}

    void complete(ElementText const& element, ResourceSpec const& resource) {
        std::string const unit = element.value("unit");
        auto const lacks = [&resource](char const* name) { return !resource.attributes.contains(name); };
        if (element.tag == "data" && lacks("seal"))
            add(element, "seal", "yes", "Where the data is not in use, its path gives an error instead of old files.");
        if (resource.traits.replicated && !resource.traits.agent_replicates && lacks("manual-stop"))
            add(element, "manual-stop", "hold", "The database's own unit starts, stops and shows its server.");
        if (element.tag == "service" && element.value("runs") != "both" && !unit.starts_with("clusterd-cron@") &&
            lacks("manual-stop"))
            add(element, "manual-stop", "hold", "A unit that you stop with systemctl stays stopped.");
        if (element.tag != "container" && (element.tag != "service" || !runs_a_server(unit))) return;
        if (lacks("fault-follows"))
            add(element, "fault-follows", "restart", "A service that fails on both nodes is restarted in place.");
        auto parsed = resource.health.begin();
        for (ElementText const& check : element.children)
            if (check.tag == "health" && parsed != resource.health.end() && !(parsed++)->attributes.contains("patience"))
                complete_check(check);
    }

    HabitsEdit result() const { return {editor_.result(), gains_}; }

private:
    // Whoever has set the timing of a check has decided what is too slow. The profiles set 5 s and more.
    void complete_check(ElementText const& check) {
        static std::set<std::string> const generated_timeouts{"", "5s", "15s"}, kinds{"tcp", "http", "smb", "nfs", "command"};
        if (!kinds.contains(check.value("type")) || !generated_timeouts.contains(check.value("timeout"))) return;
        add(check, "patience", usual_patience, "A service that is slow or busy gets a warning, and no restart.");
        if (check.value("status") == "200-599" && check.attribute("every") == nullptr)
            editor_.add(check, "every", page_check_interval);
    }

    void add(ElementText const& element, std::string const& name, std::string const& value, std::string const& gain) {
        editor_.add(element, name, value);
        if (std::ranges::count(gains_, gain) == 0) gains_.push_back(gain);
    }

    TextEditor editor_;
    std::vector<std::string> gains_;
};

}  // namespace

std::string port_check_line(std::string const& address, int port) {
    return start_tag("health", {{"type", "tcp"}, {"address", address}, {"port", std::to_string(port)}}, true);
}

bool runs_a_server(std::string const& unit) {
    return unit.ends_with(".service") && !unit.starts_with("clusterd-cron@");
}

HabitsEdit with_habits(std::string const& xml, GroupSpec const& group) {
    HabitWriter writer(xml);
    ElementText const root = outline_of(xml);
    for (ElementText const& each : root.children) {
        if (each.tag != "group" || trim(each.value("name")) != group.name) continue;
        for (ElementText const& element : each.children) {
            std::string const name(trim(element.value("name")));
            auto const resource = std::ranges::find(group.resources, name, &ResourceSpec::name);
            if (resource != group.resources.end() && resource->type == element.tag) writer.complete(element, *resource);
        }
    }
    return writer.result();
}

}  // namespace clusterd::editing
