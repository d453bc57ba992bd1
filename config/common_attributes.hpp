// Attributes and other parts that several descriptors share.
#pragma once

#include "config/types.hpp"

namespace clusterd {

inline Attribute environment_attribute() {
    return {
        .name = "environment",
        .kind = AttributeKind::environment,
        .description = "environment variables for the commands; for secret values, use the attribute 'environment-file' instead"};
}

inline Attribute environment_file_attribute() {
    return {.name = "environment-file",
            .kind = AttributeKind::path,
            .description =
                "a file with secret environment variables, one NAME=value per line; the file must exist on both nodes and be owned "
                "by root with mode 0600",
            .secret_file = true};
}

inline Attribute run_as_user_attribute() {
    return {.name = "user",
            .kind = AttributeKind::text,
            .description = "the user account that runs the commands; the commands also get that user's groups",
            .needs_root = true};
}

inline Attribute working_directory_attribute() {
    return {.name = "working-directory",
            .kind = AttributeKind::path,
            .description = "the directory in which the commands run",
            .default_value = "/"};
}

inline Attribute warm_attribute() {
    return {.name = "warm",
            .kind = AttributeKind::yes_no,
            .description =
                "whether the resource may run on both nodes at once; if yes, the resource is started on the target node before the "
                "group's IP address moves to that node",
            .default_value = "no"};
}

// It has no default value, so that the attributes of existing resources stay the same in an upgrade.
inline Attribute runs_attribute() {
    return {.name = "runs",
            .kind = AttributeKind::choice,
            .description =
                "where the resource runs. owner (the default): only on the node that owns the group; both: on both "
                "nodes at once, as a clone",
            .choices = {"owner", "both"}};
}

inline Attribute server_address_attribute() {
    return {.name = "address", .kind = AttributeKind::address, .description = "the server's IP address", .required = true};
}

inline Attribute server_port_attribute(std::string_view default_port) {
    return {.name = "port",
            .kind = AttributeKind::integer,
            .description = "the server's port",
            .default_value = default_port,
            .min = "1",
            .max = "65535"};
}

inline Attribute password_file_attribute() {
    return {.name = "password-file",
            .kind = AttributeKind::path,
            .description =
                "a file whose first line is the password; the file must exist on both nodes and be owned by root with mode 0600",
            .secret_file = true};
}

inline Attribute percent_attribute(std::string_view name, std::string_view description, std::string_view default_value,
                                   std::string_view max) {
    return {.name = name,
            .kind = AttributeKind::integer,
            .description = description,
            .default_value = default_value,
            .min = "0",
            .max = max};
}

// The daemons through which a command or an agent may run containers and virtual machines (TypeInfo::server_units).
inline std::vector<std::string> workload_manager_units() {
    return {"docker.service", "containerd.service", "libvirtd.service", "virtqemud.service", "libvirt-guests.service"};
}

}  // namespace clusterd
