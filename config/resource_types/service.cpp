// The descriptor of the resource type <service>.
#include "config/common_attributes.hpp"
#include "config/resource_types/habits.hpp"
#include "config/resource_types/trial_attribute.hpp"
#include "config/resource_types/udp_ports.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

void validate_service(ElementValidation const& element) {
    std::string const unit = element.given.text("unit");
    if (!unit.empty()) element.require_unique("unit", "unit " + unit, "attribute 'unit': " + unit);
    validate_udp_ports(element);
    if (element.given.text("manual-stop") == "hold" && element.given.text("runs") == "both")
        element.attribute_error("manual-stop", "a unit that runs on both nodes cannot be held; remove one of the two attributes");
}

}  // namespace

TypeInfo service_type() {
    std::vector<Attribute> attributes{
        {.name = "unit", .kind = AttributeKind::unit, .description = "the systemd unit", .required = true},
        {.name = "stop-signal",
         .kind = AttributeKind::choice,
         .description = "a signal to send to the main process when the stop begins; set this attribute if a normal stop of the "
                        "unit would wait for open connections to close",
         .choices = {"TERM", "INT", "QUIT", "HUP", "USR1", "USR2", "WINCH", "KILL"}},
        warm_attribute(),
        runs_attribute(),
        trial_attribute(),
        udp_ports_attribute(),
        manual_stop_attribute("what 'systemctl stop' does on the owner. undo: the cluster starts the unit again; "
                              "hold (the default): it stays stopped until it is started"),
        hold_warning_attribute(),
        fault_follows_attribute(),
    };
    return {
        .name = "service",
        .description = "a systemd unit; clusterd detects immediately when the unit fails",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<service name="web-server" unit="nginx.service"/>)",
        .derived = {{"unit-rules", OnChange::adjust_driver}},
        .traits = {.may_freeze = true},
        .max_per_node = config_max_services,
        .runs_program = true,
        .is_server = true,
        .may_use_storage = true,
        .has_settings = true,
        .names_unit = true,
        .stop_is_verifiable = [](ResourceSpec const& service) { return service.attributes.at("unit").ends_with(".service"); },
        .may_repeat_stop = [](ResourceSpec const&) { return true; },
        .validate = validate_service,
    };
}

}  // namespace clusterd
