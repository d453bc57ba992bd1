// The descriptor of <health type="process">.
#include "config/attributes.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

void validate_process_check(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    std::string const unit = Attributes(element.resource.attributes).text("unit");
    if (element.resource.type != "process" && element.resource.type != "service")
        element.error("the check type 'process' works only in a <process> or <service>; for <" + element.resource.type +
                      "> use tcp, http or exec");
    if (unit.ends_with(".timer") || unit.ends_with(".socket"))
        element.error("a timer or socket has no processes; remove the check");
    if (given.given("max") && given.integer("max") < given.integer("min"))
        element.file.problems().error(given.line("max"),
                                      element.tag + ": attribute 'max' is less than min (" + given.text("min") + ")");
}

}  // namespace

TypeInfo process_check() {
    std::vector<Attribute> attributes{
        {.name = "min",
         .kind = AttributeKind::integer,
         .description = "the minimum number of processes; the check fails if the resource has fewer processes",
         .default_value = "1",
         .min = "1",
         .max = "1000000"},
        {.name = "max",
         .kind = AttributeKind::integer,
         .description = "the maximum number of processes; the result is 'degraded' if the resource has more processes",
         .min = "1",
         .max = "1000000"},
    };
    return {
        .name = "process",
        .description = "counts the processes of a <process> or <service>",
        .attributes = std::move(attributes),
        .example = R"(<health type="process" min="2" every="5s"/>)",
        .validate = validate_process_check,
    };
}

}  // namespace clusterd
