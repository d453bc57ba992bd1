// The descriptor of the resource type <container>.
#include "config/resource_types/habits.hpp"
#include "config/resource_types/storage_rules.hpp"
#include "config/text/words.hpp"

#include <array>
#include <utility>

namespace clusterd {
namespace {

constexpr std::size_t most_containers = 128;

// The options that would take the container away from the driver or from the guard.
constexpr std::array<std::pair<std::string_view, std::string_view>, 6> refused_container_options{{
    {"--name", "clusterd names the container"},
    {"--restart", "only the cluster may restart the container; use <restart>"},
    {"--rm", "clusterd removes the container at the next start"},
    {"--detach", "clusterd always starts the container in the background"},
    {"-d", "clusterd always starts the container in the background"},
    {"--cgroups", "clusterd needs the container's own cgroup to kill the container"},
}};

void validate_container_options(ElementValidation const& element) {
    std::string const attribute = "options";
    auto const words = split_words(element.given.text(attribute));
    if (!words) return element.attribute_error(attribute, "the value " + words.error());
    if (!words->empty() && !words->front().starts_with('-'))
        element.attribute_error(attribute, "the value must start with an option, such as --volume");
    for (std::string const& word : *words)
        for (auto const& [option, reason] : refused_container_options)
            if (word.substr(0, word.find('=')) == option)
                element.attribute_error(attribute, "remove " + std::string(option) + ": " + std::string(reason));
}

void validate_container(ElementValidation const& element) {
    if (element.given.written("container") == element.given.written("image"))
        return element.error("set exactly one of the attributes 'container' (an existing container) and 'image'");
    validate_object_name(element, "container", "_.-");
    validate_object_name(element, "former-restart", "-:");
    element.require_with("former-unit", "container");
    element.require_with("former-restart", "container");
    element.require_with("options", "image");
    element.require_with("command", "image");
    validate_container_options(element);
    std::string const image = element.given.text("image");
    if (image.starts_with('-') || image.find(' ') != std::string::npos)
        element.attribute_error("image", quoted(image) + " is not the name of an image; write options in the attribute 'options'");
    std::string const name =
        element.given.given("container") ? element.given.text("container") : "clusterd-" + element.resource.name;
    element.require_unique("container", "container " + element.given.text("engine") + " " + name, "the container " + quoted(name));
}

}  // namespace

TypeInfo container_type() {
    std::vector<Attribute> attributes{
        {.name = "engine",
         .kind = AttributeKind::choice,
         .description = "the container engine, which runs as root on both nodes",
         .required = true,
         .choices = {"podman", "docker"}},
        {.name = "container",
         .kind = AttributeKind::text,
         .description = "the name of a container that exists on both nodes and has no restart policy"},
        {.name = "image",
         .kind = AttributeKind::text,
         .description = "the image from which clusterd creates a new container at each start; an alternative to 'container'"},
        {.name = "options",
         .kind = AttributeKind::text,
         .description = "options for the new container, as for docker run, such as --volume /srv/web:/data --network host"},
        {.name = "command",
         .kind = AttributeKind::command,
         .description = "the command to run in the new container; by default, the image's own command runs"},
        {.name = "stop-timeout",
         .kind = AttributeKind::duration,
         .description = "how long a stop waits for the container to exit before the container is killed",
         .default_value = "10s",
         .min = "1s",
         .max = "1h"},
        {.name = "former-unit",
         .kind = AttributeKind::unit,
         .description = "the unit that ran the container before; it cannot start until a hand-back returns the container to it"},
        {.name = "former-restart",
         .kind = AttributeKind::text,
         .description = "the container's earlier restart policy, which a hand-back restores; Docker's policy is switched off "
                        "whenever it returns"},
        fault_follows_attribute(),
    };
    return {
        .name = "container",
        .description = "a podman or Docker container that runs only on the node that owns the group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<container name="web" engine="podman" image="localhost/web:1" options="--network host"/>)",
        .traits = {.may_freeze = true},
        .max_per_node = most_containers,
        .runs_program = true,
        .may_use_storage = true,
        .has_settings = true,
        .is_guest = true,
        .server_units = {"docker.service", "containerd.service"},
        .may_repeat_stop = [](ResourceSpec const&) { return true; },
        .validate = validate_container,
    };
}

}  // namespace clusterd
