// What `clusterctl add` and `clusterctl remove` do to the text of a configuration. Pure. The caller validates the result.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "config/edit/xml_text.hpp"
#include "config/profiles/profile.hpp"
#include "config/text/values.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace clusterd::editing {

struct Edit {
    std::string xml;                        // It equals the original text if there is nothing to do.
    std::vector<std::string> added;         // The new lines, without the file's indentation.
    std::vector<std::string> notes;         // Sentences about choices that the user might not expect.
    std::string resource = {}, group = {};  // The added resource, unless it is a mirror, and its group.
};

// An empty member means that the user gave no value, so a value is chosen.
struct Addition {
    enum class Kind : std::uint8_t { service, address, share, database, mirror, filesystem };
    Kind kind = Kind::service;
    std::string subject;  // The unit, the address, the directory, the type of the database, or the mount point.
    std::string name;
    std::string group;
    std::optional<std::string> depends;
    Attributes attributes;  // Further attributes of the resource.
    std::string address;    // The address through which clients reach a service, a share or a database.
    std::string interface;
    std::string health_url;
    std::vector<FilesSpec> files = {};    // They get their names here. A `reload` that is not empty becomes the new resource.
    std::vector<IpPrefix> local_subnets;  // They supply the prefix length if an address has none.
    std::string drbd = {};                // The DRBD resource of a mirror. The attributes are those of its filesystem.
    std::string preferred = {};           // The node on which a new group starts.
    std::optional<int> port = {};         // A service's health check uses it. 0 means no check.
    std::vector<std::pair<std::string, int>> listeners = {};  // The service's addresses (empty for all) and ports, for a default.
    bool has_processes = false;                               // A service without a port then gets a check of its processes.
    Profile profile = {};                                     // The service's.
    Attributes disk = {};                                     // Of the <disk> or <mirror> below a filesystem.
};

struct ServiceElement {
    std::string name;
    std::string unit;
    Attributes attributes = {};  // They replace the defaults.
    std::string depends = {};
    std::string health_url = {};
    IpAddress address = {};  // Without a URL, the health check connects to this address, unless the port is 0.
    int port = 0;
    bool has_processes = false;
    Profile profile = {};  // Its check replaces the plain check of the same port.
};

// The <health> element that checks a TCP port.
std::string port_check_line(std::string const& address, int port);

// The <service> element of `setup` and of `add`. A tab at the start of a line is one level of indentation.
std::vector<std::string> service_lines(ServiceElement const& service);

// "nginx.service" for "nginx".
std::string unit_name(std::string const& subject);

// `spec` is the parsed `xml`.
Result<Edit> with_addition(std::string const& xml, Spec const& spec, Addition const& addition);

// Adds a <data> to an existing group, before its programs if the order of the group matters.
Result<Edit> with_data(std::string const& xml, std::string const& group, Attributes const& attributes);

// A valid name, made from the last part of the path.
std::string name_for_directory(std::string const& path);

enum class Dependents : std::uint8_t { refuse, keep, remove };

// `name` is a group or a resource. `xml` must have passed parse_config().
Result<Edit> with_removal(std::string const& xml, std::string const& name, Dependents dependents);

}  // namespace clusterd::editing
