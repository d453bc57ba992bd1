// The descriptor of the resource type <dummy>.
#include "config/common_attributes.hpp"
#include "config/types.hpp"

namespace clusterd {

TypeInfo dummy_type() {
    std::vector<Attribute> attributes{
        {.name = "start-delay", .kind = AttributeKind::duration, .description = "how long a start takes", .default_value = "0s"},
        {.name = "stop-delay", .kind = AttributeKind::duration, .description = "how long a stop takes", .default_value = "0s"},
        {.name = "probe-delay",
         .kind = AttributeKind::duration,
         .description = "how long a check of the resource's state takes",
         .default_value = "0s"},
        {.name = "fail-start",
         .kind = AttributeKind::times,
         .description = "the number of starts that fail before the first success",
         .default_value = "0"},
        {.name = "fail-stop",
         .kind = AttributeKind::times,
         .description = "the number of stops that fail before the first success",
         .default_value = "0"},
        {.name = "state-file",
         .kind = AttributeKind::path,
         .description = "a file to which the resource writes `online` or `offline`"},
        {.name = "crash-after",
         .kind = AttributeKind::duration,
         .description = "the time between the start of the resource and a simulated failure"},
        runs_attribute(),
    };
    return {
        .name = "dummy",
        .description = "a resource that does nothing, for experiments and tests; the resource can simulate delays and failures",
        .attributes = std::move(attributes),
        .example = R"(<dummy name="one" start-delay="200ms"/>)",
        .traits = {.may_freeze = true},
        .stop_is_verifiable = [](ResourceSpec const& dummy) { return !dummy.attributes.contains("state-file"); },
        .may_repeat_stop = [](ResourceSpec const&) { return true; },
    };
}

}  // namespace clusterd
