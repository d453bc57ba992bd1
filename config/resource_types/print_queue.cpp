// The descriptor of the resource type <print-queue>.
#include "config/attributes.hpp"
#include "config/resource_types/printing.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

void validate_print_queue(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    std::string const naming_attribute = given.given("queue") ? "queue" : "name";
    std::string const queue = given.text(naming_attribute);
    if (!is_queue_name(queue))
        element.attribute_error(
            naming_attribute,
            quoted(queue) + " is not a valid CUPS queue name; use at most 127 characters, without spaces, /, #, quotes or commas");
    element.require_unique(naming_attribute, "queue " + queue, "the queue " + quoted(queue));
    if (given.given("device") && !is_device_uri(given.text("device")))
        element.attribute_error("device", quoted(given.text("device")) +
                                              " is not a printer URI such as ipp://10.0.0.20/ipp/print or socket://10.0.0.20:9100; "
                                              "'lpinfo -v' lists the reachable printers");
    if (given.given("ppd") && given.given("model"))
        element.attribute_error("ppd", "use either the attribute 'model' or the attribute 'ppd', not both");
}

// CUPS can ask only an IPP printer for its features.
std::string advice_on_model(Attributes const& given) {
    std::string const device = given.text("device"), scheme = device.substr(0, device.find(':'));
    bool const is_mute = scheme == "socket" || scheme == "lpd" || scheme == "usb" || scheme == "smb";
    if (!is_mute || !given.text("ppd").empty() || given.text("model", "everywhere") != "everywhere") return {};
    return "the queue can never start, because the model 'everywhere' needs an IPP printer, and this one is reached by " + scheme +
           "://. Add model=\"raw\", a model of 'lpinfo -m', or ppd=\"FILE\"";
}

std::string advice_on_jobs(GroupSpec const& group, ResourceSpec const& queue) {
    auto const holds_jobs = [](ResourceSpec const& each) {
        return each.type == "data" ? Attributes(each.attributes).text("path").ends_with("spool/cups")
                                   : Attributes(each.attributes).text("mount").ends_with("spool/cups");
    };
    bool const is_first = &*std::ranges::find(group.resources, queue.type, &ResourceSpec::type) == &queue;
    if (!is_first || !group.possible[0] || !group.possible[1] || std::ranges::any_of(group.resources, holds_jobs)) return {};
    auto const filesystem = std::ranges::find(group.resources, "filesystem", &ResourceSpec::type);
    std::string const storage = filesystem == group.resources.end() ? "copy" : filesystem->name;
    std::string xml;
    for (auto const& [name, path] : {std::pair{"settings", "/etc/cups"}, {"jobs", "/var/spool/cups"}, {"cache", "/var/cache/cups"}})
        xml += fmt::format(R"(<data name="cups-{}" path="{}" storage="{}"/> )", name, path, storage);
    if (std::ranges::none_of(group.resources,
                             [](auto const& each) { return Attributes(each.attributes).text("unit") == "cups.service"; }))
        xml += R"(<service name="cups" unit="cups.service"/> )";
    return "waiting jobs and a pause stay behind when the group moves. Add " + xml +
           "to the group and depends=\"cups\" to each queue, or run 'clusterctl protect cups'";
}

std::optional<std::string> advise_on_print_queue(GroupSpec const& group, ResourceSpec const& queue) {
    std::string const model = advice_on_model(Attributes(queue.attributes)), jobs = advice_on_jobs(group, queue);
    if (model.empty() && jobs.empty()) return std::nullopt;
    return model + (model.empty() || jobs.empty() ? "" : ". Also, ") + jobs;
}

}  // namespace

TypeInfo print_queue_type() {
    std::vector<Attribute> attributes{
        {.name = "queue",
         .kind = AttributeKind::text,
         .description = "the queue name that clients use; by default, the resource's name"},
        {.name = "device",
         .kind = AttributeKind::text,
         .description = "the printer's URI as listed by lpinfo -v, such as ipp://10.0.0.20/ipp/print or socket://10.0.0.20:9100; "
                        "both nodes must be able to reach the printer",
         .required = true},
        {.name = "model",
         .kind = AttributeKind::text,
         .description = "the printer driver. everywhere: query the printer (IPP Everywhere); raw: send jobs unchanged; or a model "
                        "name from lpinfo -m",
         .default_value = "everywhere"},
        {.name = "ppd",
         .kind = AttributeKind::path,
         .description = "a PPD file to use instead of the attribute 'model'; the file must exist on both nodes"},
        {.name = "info",
         .kind = AttributeKind::text,
         .description = "the description that appears in the list of printers; by default, the queue name"},
        {.name = "location",
         .kind = AttributeKind::text,
         .description = "the printer's location, which appears in the list of printers"},
        {.name = "shared",
         .kind = AttributeKind::yes_no,
         .description = "whether other hosts may print to the queue",
         .default_value = "yes"},
        {.name = "wait",
         .kind = AttributeKind::duration,
         .description =
             "how long a stop waits for a working printer to print the queued jobs; the remaining jobs stay in the queue",
         .default_value = "20s",
         .max = "1h"},
        {.name = "check-every",
         .kind = AttributeKind::duration,
         .description = "the interval between checks of the queue's state while the resource is online",
         .default_value = "5s",
         .min = "1s",
         .max = "1d"},
        {.name = "cups-socket",
         .kind = AttributeKind::path,
         .description = "the socket of the local cupsd",
         .default_value = "/run/cups/cups.sock"},
    };
    return {
        .name = "print-queue",
        .description = "a CUPS print queue that accepts and prints jobs only on the node that owns the group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<ip-address name="print-ip" address="10.0.0.100/24" interface="eth0"/>)"
                   "\n"
                   R"(<print-queue name="laser" device="ipp://10.0.0.20/ipp/print" depends="print-ip"/>)",
        .derived = {{"server-checked", OnChange::adjust_driver}},
        .traits = {.may_freeze = true},
        .may_be_provided = true,
        .server_units = {"cups.service"},
        .validate = validate_print_queue,
        .advise = advise_on_print_queue,
    };
}

}  // namespace clusterd
