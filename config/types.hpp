// What a configuration may contain: elements, resource types, health checks, their attributes and defaults.
//
// Each resource type and health check has a descriptor (TypeInfo) in resource_types/ or health_checks/, and a line in registry.inc.
// parse.cpp checks files against them and show.cpp prints them. cluster.xsd and the tables in docs/ are generated from them.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "config/release.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// What an attribute's text must be. cluster.xsd has a simple type of the name kind_name() gives (choice: an enumeration).
enum class AttributeKind : std::uint8_t {
    name,          // of something defined here, or of what it refers to
    names,         // of nodes, separated by blanks
    text,          // anything but empty
    escaped_text,  // text with \r \n \t \0 \\ \xHH
    command,       // words.hpp
    environment,   // NAME=value words
    duration,      // number and unit
    integer,       // within min..max
    yes_no,
    choice,          // one of `choices`
    path,            // absolute
    address,         // IPv4 or IPv6 literal
    addresses,       // several, separated by blanks
    address_prefix,  // 10.0.0.100/24
    network,         // 10.1.0.0/16, 0.0.0.0/0
    gateway,         // an address, also a link-local one
    listen,          // an address of each node's, or 0.0.0.0, or ::
    interface,       // a network interface's name
    unit,            // a systemd service's name
    ocf_agent,       // PROVIDER:TYPE
    url,             // http or https, without login
    status_range,    // 200 or 200-399
    header,          // "Name: value"
    times,           // a number of times, or always
    ready,           // started | tcp:PORT | http:PORT/PATH | file:/PATH
    depends,         // names, and, or, parentheses
    uuid,            // as blkid prints it
    dns_name,        // www.example.com
    dns_zone,        // example.com, lan
    failback,        // never | immediate | HH:MM-HH:MM
};
std::string_view kind_name(AttributeKind kind);     // "yes-no": also the simple type's name in cluster.xsd
std::string_view kind_allowed(AttributeKind kind);  // for people: what may stand there

// What happens to a resource that is online when one of its attributes changes.
enum class OnChange : std::uint8_t {
    restart,
    adjust_driver,   // The driver stays, and Driver::adjust() gets the new value.
    replace_driver,  // A new driver takes the running resource over.
    skip_driver,     // Only the worker reads the attribute, so the driver never gets it.
};

struct Attribute {
    std::string_view name;
    AttributeKind kind = AttributeKind::text;
    std::string_view description;  // One line. An attribute without one has no effect, and the manual omits it.
    bool required = false;
    std::string_view default_value = {};  // empty = none
    std::vector<std::string_view> choices = {};
    std::string_view min = {}, max = {};  // integer, duration: inclusive; empty = the kind's own
    bool needs_root = false;              // the daemon must run as root where it is given
    std::vector<std::string_view> planned = {};  // choices that the design names and this version doesn't have
    bool secret_file = false;             // a path to a file that holds secrets: the form to use instead of writing them here
    Release since = oldest_peer;          // Needed only if the attribute is younger than its element.
    OnChange on_change = OnChange::restart;  // Only of a resource's attribute.
};
// "a duration from 1ms to 1h", "one of: yes, no": made from the row.
std::string allowed_text(Attribute const& attribute);

class Validation;          // validation.hpp
struct ElementValidation;  // validation.hpp

// The descriptor of a resource type or a health check. Everything after `example` is optional.
// C++ requires the initializers in the order of the members.
struct TypeInfo {
    std::string_view name;
    std::string_view description;
    bool needs_root = false;
    std::vector<Attribute> attributes;  // its own, beside those of every resource (or every <health>)
    std::string_view example = {};
    Release since = oldest_peer;
    // Those attributes that clusterd adds itself, and whose change restarts nothing. One name covers all that continue after a space.
    std::vector<std::pair<std::string_view, OnChange>> derived = {};

    // Traits of a resource type, for the core and the validation.
    ResourceTraits traits = {};
    bool repairable = false;           // If it disappears, it is started again without stopping its dependents.
    bool may_differ_per_node = false;  // A group may have one for each node, as the branches of an `or`.
    std::size_t max_per_node = 0;      // 0 means that there is no limit.
    bool takes_parameters = false;     // It may contain <param> elements.

    // Traits of a resource type, for the advice, the readiness checks and the worker.
    bool runs_program = false;       // It runs a program that the administrator has chosen.
    bool is_server = false;          // That program itself listens on the ports that its health checks use.
    bool may_use_storage = false;    // It may need one of its group's disks or filesystems.
    bool may_be_provided = false;    // A program that it depends on may bring its device or server along, or make room for it.
    bool has_settings = false;       // Its readiness check also runs on the owner, to collect settings that must match.
    bool names_unit = false;         // The attribute `unit` is a systemd unit. A health check may have this trait too.
    bool mounts = false;             // It mounts the attribute `device` on the attribute `mount`.
    bool provides_volume = false;    // Its start creates the devices or directories that its dependents use.
    bool serves_any_mount = false;   // Its directory may be on a filesystem of another group.
    bool is_guest = false;           // The guard kills an instance that is started manually, except during maintenance.
    bool adds_route = false;         // It routes the attribute `destination` through the attribute `gateway`.
    bool registers_name = false;     // It publishes the attribute `dns-name`.
    bool needs_node_name = false;    // Its driver gets this node's name as the attribute `node`.
    bool awaits_port = false;        // The attribute `ready` may name a port on one of the group's addresses.
    // Whether the clean-up after a killed clusterd sees everything that the resource may leave behind. Null means no.
    bool (*stop_is_verifiable)(ResourceSpec const& resource) = nullptr;
    // The systemd units that it works through, by Debian's and Fedora's names. At shutdown they are stopped after clusterd.
    std::vector<std::string> server_units = {};
    // Whether a stop may be requested again after the agent host was lost during the first one. Null means no.
    bool (*may_repeat_stop)(ResourceSpec const& resource) = nullptr;

    // Traits of a health check.
    bool checks_the_node = false;           // It waits for no server, so by default it has no start period.
    bool agent_reads_start_period = false;  // The agent gets the start period as the attribute `start-period`.

    // Called for each element of this type, after its attributes were read.
    void (*validate)(ElementValidation const& element) = nullptr;
    // Called once if the file has a resource of this type, after all elements were read. It may fill in derived attributes.
    void (*validate_file)(Spec& spec, Validation& file) = nullptr;
    // These return a warning about a valid resource or check that probably does not do what its author expects (advice.hpp).
    std::optional<std::string> (*advise)(GroupSpec const& group, ResourceSpec const& resource) = nullptr;
    std::optional<std::string> (*advise_on_check)(HealthSpec const& check) = nullptr;
};
std::vector<TypeInfo> const& resource_types();
std::vector<TypeInfo> const& agents();
TypeInfo const* find_type(std::string_view name);  // null = unknown
TypeInfo const* find_agent(std::string_view name);
// For an unknown type, and for a fence device, these return a descriptor without any attributes or traits.
TypeInfo const& descriptor_of(ResourceSpec const& resource);
TypeInfo const& descriptor_of(HealthSpec const& check);
// `attribute` is a key of ResourceSpec::attributes.
OnChange on_change_of(std::string_view type, std::string_view attribute);

// Types and cluster-wide elements that the design names and this version doesn't have.
std::vector<std::string_view> const& planned_types();
std::vector<std::string_view> const& planned_elements();

// An element that isn't a type. "resource" stands for what every resource has; it is not an element's name in a file.
struct ElementInfo {
    std::string_view name;
    std::string_view parents;  // for people
    std::string_view description;
    std::vector<Attribute> attributes;
    Release since = oldest_peer;
};
std::vector<ElementInfo> const& elements();
ElementInfo const& element(std::string_view name);  // must exist

// The values of <timing profile="...">, of protocol.md.
std::vector<Timing> const& timing_profiles();

}  // namespace clusterd
