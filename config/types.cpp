// The table's rows for elements, and what the kinds of attributes are called (types.hpp).
#include "config/types.hpp"

#include "config/resource_types/virtual_servers.hpp"

#include <cassert>

namespace clusterd {

namespace {

using Kind = AttributeKind;

struct KindRow {
    std::string_view name, allowed;
};

KindRow kind_row(Kind kind) {
    switch (kind) {
        case Kind::name:
            return {"name", "a name of up to 63 letters, digits, '.', '_' and '-'"};
        case Kind::names:
            return {"names", "node names, separated by spaces"};
        case Kind::text:
            return {"text", "text"};
        case Kind::escaped_text:
            return {"escaped-text", R"(text, with the escapes \r \n \t \0 \\ \xHH)"};
        case Kind::command:
            return {"command", "a command line, quoted as in a shell but run without a shell"};
        case Kind::environment:
            return {"environment", "NAME=value pairs, separated by spaces and quoted as in a shell"};
        case Kind::duration:
            return {"duration", "a duration"};
        case Kind::integer:
            return {"integer", "a whole number"};
        case Kind::yes_no:
            return {"yes-no", "yes or no"};
        case Kind::choice:
            return {"choice", "one of"};
        case Kind::path:
            return {"path", "an absolute path"};
        case Kind::address:
            return {"address", "an IPv4 or IPv6 address"};
        case Kind::addresses:
            return {"addresses", "one or more IPv4 or IPv6 addresses, separated by spaces"};
        case Kind::address_prefix:
            return {"address-prefix", "an address with its prefix length, such as 10.0.0.100/24 or fd00::100/64"};
        case Kind::network:
            return {"network-prefix", "a network, such as 10.1.0.0/16, fd00:1::/64, 0.0.0.0/0 or ::/0"};
        case Kind::gateway:
            return {"gateway", "an IPv4 or IPv6 address, which may be link-local"};
        case Kind::listen:
            return {"listen", "an IPv4 or IPv6 address, or 0.0.0.0 or :: for all local addresses"};
        case Kind::interface:
            return {"interface", "a network interface's name, at most 15 characters, or one name for each node, such as alpha=eth0 beta=ens18"};
        case Kind::unit:
            return {"unit", "the name of a systemd service, timer or socket, such as nginx.service"};
        case Kind::ocf_agent:
            return {"ocf-agent", "an OCF agent's provider and type, such as heartbeat:pgsql"};
        case Kind::url:
            return {"url", "a URL that starts with http:// or https://, without a user name or password"};
        case Kind::status_range:
            return {"status-range", "an HTTP status or a range, such as 200 or 200-399"};
        case Kind::header:
            return {"header", "an HTTP header in the form Name: value"};
        case Kind::times:
            return {"times", "a number of times, or always"};
        case Kind::ready:
            return {"ready", "started, tcp:PORT, http:PORT/PATH or file:/PATH"};
        case Kind::depends:
            return {"depends", "names of resources in the same group, combined with 'and', 'or' and parentheses"};
        case Kind::dns_name:
            return {"dns-name", "a fully qualified name, such as www.example.com"};
        case Kind::dns_zone:
            return {"dns-zone", "a DNS zone, such as example.com or lan"};
        case Kind::uuid:
            return {"uuid", "a UUID, as printed by blkid"};
        case Kind::failback:
            return {"failback", "never, immediate, or a daily time window such as 22:00-04:00"};
    }
    return {"", ""};
}

std::vector<std::string_view> agent_names() {
    std::vector<std::string_view> names;
    for (TypeInfo const& agent : agents()) names.push_back(agent.name);
    return names;
}

std::vector<ElementInfo> make_elements() {
    Attribute const description{.name = "description", .kind = Kind::text, .description = "a comment in any language; the comment has no effect", .on_change = OnChange::skip_driver};
    return {
        {"cluster",
         "the top level of the file",
         "the root element, which contains the two nodes and all groups and settings",
         {{.name = "name", .kind = Kind::name, .description = "the cluster's name", .required = true},
          {.name = "version",
           .kind = Kind::integer,
           .description = "a version number; increase the number when you change the configuration file",
           .default_value = "1",
           .min = "1"},
          {.name = "defaults",
           .kind = Kind::choice,
           .description = "",  // See defaults_marker.hpp.
           .choices = {"0.5", "0.6", "0.7"}},
          description}},
        {"node",
         "<cluster>",
         "one machine of the cluster; exactly two nodes are required",
         {{.name = "name", .kind = Kind::name, .description = "the node's name, which is passed to clusterd as --node", .required = true}, description}},
        {"link",
         "<node>",
         "a network path for heartbeats; the first link of one node connects to the first link of the other node, and so on",
         {{.name = "address", .kind = Kind::address, .description = "this node's own address on the link", .required = true},
          {.name = "port",
           .kind = Kind::integer,
           .description = "the port for heartbeats (UDP) and for the TCP connection between the nodes",
           .default_value = "7780",
           .min = "1",
           .max = "65535"},
          {.name = "private",
           .kind = Kind::yes_no,
           .description = "yes: nobody else can reach this link, so replication on it is not encrypted; both nodes must agree",
           .default_value = "no",
           .since = Release::v0_8}}},
        {"quorum",
         "<cluster>",
         "the third vote: a quorum disk, a witness, etcd, the fence devices or a gateway; this element may appear only once",
         {{.name = "disk",
           .kind = Kind::path,
           .description = "the quorum disk, a small shared block device with the same path on both nodes"},
          {.name = "url", .kind = Kind::url, .description = "the HTTP witness, a directory on a web server on a third machine; a witness is an alternative to a quorum disk"},
          {.name = "etcd", .kind = Kind::text, .description = "the client URLs of the members of an etcd cluster that serves as the witness, separated by spaces"},
          {.name = "fence",
           .kind = Kind::choice,
           .description = "the fence devices are the third vote: a node takes over only after it has switched the other node off; each node needs a <fence>",
           .choices = {"yes"}},
          {.name = "gateway",
           .kind = Kind::address,
           .description = "a router that is the third vote. This vote is weaker: a group can run on both nodes if both reach the router but not each other"},
          {.name = "header-file",
           .kind = Kind::path,
           .description = "a file with additional request headers, such as Authorization, one per line; the file must exist on both nodes and be owned by root with mode 0600",
           .secret_file = true},
          {.name = "ca-file", .kind = Kind::path, .description = "a file with CA certificates (PEM) to trust instead of the system's CA certificates"},
          {.name = "certificate-file", .kind = Kind::path, .description = "this node's client certificate (PEM), if the witness requires a client certificate"},
          {.name = "certificate-key-file",
           .kind = Kind::path,
           .description = "the private key (PEM) of the client certificate; the file must exist on both nodes and be owned by root with mode 0600",
           .secret_file = true},
          {.name = "s3-key-file",
           .kind = Kind::path,
           .description = "a file with the line ACCESS-KEY:SECRET-KEY. The keys sign requests to a witness in an S3 bucket. The file must exist on both nodes and be owned by root with mode 0600",
           .secret_file = true},
          {.name = "s3-region", .kind = Kind::name, .description = "the S3 bucket's region; by default us-east-1"}}},
        {"timing",
         "<cluster>",
         "how quickly the failure of a node is detected and handled; this element may appear only once",
         {{.name = "profile",
           .kind = Kind::choice,
           .description = "selects the default values for the other attributes of this element",
           .default_value = "default",
           .choices = {"default", "fast", "wan", "ultra"}},
          {.name = "heartbeat",
           .kind = Kind::duration,
           .description = "the interval between heartbeats; an idle pair may skip every second one. A node without quorum also accesses the quorum disk at this interval; by default, the profile's value",
           .min = "1ms",
           .max = "1min"},
          {.name = "suspect",
           .kind = Kind::duration,
           .description = "how long a node waits for the other node to renew the permit to run resources. After this time, the node suspects that the other node has failed; by default, the profile's value",
           .min = "2ms",
           .max = "10min"},
          {.name = "permit", .kind = Kind::duration, .description = "how long a permit (the lease to run resources) is valid; by default, the profile's value", .min = "10ms", .max = "1h"},
          {.name = "kill",
           .kind = Kind::duration,
           .description = "the time reserved for an emergency stop. The node begins to kill all resources this long before the permit to run resources expires; by default, the profile's value",
           .min = "1ms",
           .max = "10min"}}},
        {"watchdog",
         "<cluster>",
         "a watchdog device that resets the node if clusterd cannot stop the node's resources; this element may appear only once",
         {{.name = "device", .kind = Kind::path, .description = "the watchdog device; the path must be the same on both nodes, and no other program may use the device", .required = true},
          {.name = "timeout",
           .kind = Kind::duration,
           .description = "the time, in whole seconds, after which the watchdog resets the node if clusterd sends no keepalive; by default, the attribute 'permit' of <timing> plus 1s",
           .min = "1s",
           .max = "10min"}}},
        {"fence",
         "<cluster>",
         "a fence device (STONITH) that powers off a node or blocks the node's access to storage; if a node has several devices, the devices are tried in the order of the configuration file",
         {{.name = "name", .kind = Kind::name, .description = "the device's name", .required = true},
          {.name = "node", .kind = Kind::name, .description = "the node that this device fences", .required = true},
          {.name = "agent", .kind = Kind::text, .description = "the name of a fence agent from the package fence-agents, such as fence_ipmilan, or the path of a fence agent", .required = true},
          {.name = "action", .kind = Kind::choice, .description = "reboot: the fenced node is powered on again immediately; off: the fenced node stays powered off", .default_value = "reboot", .choices = {"reboot", "off"}},
          {.name = "cuts", .kind = Kind::choice, .description = "whether the device cuts the node's power or the node's access to storage; the default is storage for fence_scsi, fence_mpath and SAN switches, and power for all other agents", .choices = {"power", "storage"}},
          {.name = "always",
           .kind = Kind::yes_no,
           .description = "whether to fence a lost node even if no group is waiting for fencing",
           .default_value = "no"},
          {.name = "timeout", .kind = Kind::duration, .description = "the time limit for one fencing attempt; the default is longer if you use a cloud agent or set the agent's parameter 'power_timeout'", .default_value = "30s", .min = "1s", .max = "1h"},
          {.name = "every", .kind = Kind::duration, .description = "the interval at which the other node checks that the fence device responds", .default_value = "1min", .min = "1s", .max = "1d"},
          description}},
        {"expected-difference",
         "<cluster>",
         "acknowledges a difference between the machines, so that status does not report the difference",
         {{.name = "in", .kind = Kind::text, .description = "the name of the difference, as clusterctl compare shows it", .required = true},
          {.name = "values", .kind = Kind::text, .description = "a checksum of the acknowledged values; without this attribute, all values are acknowledged"}}},
        {"metrics",
         "<cluster>",
         "serves Prometheus metrics on a TCP port of each node, in addition to the API socket; this element may appear only once",
         {{.name = "address",
           .kind = Kind::listen,
           .description = "the address on which each node listens",
           .default_value = "127.0.0.1"},
          {.name = "port", .kind = Kind::integer, .description = "the TCP port on which each node listens", .default_value = "9780", .min = "1", .max = "65535"}}},
        {"alert",
         "<cluster>",
         "sends events to a command, a webhook or mailboxes; set exactly one of the attributes 'command', 'webhook', 'webhook-file' and 'mail'; several alerts are allowed",
         {{.name = "command", .kind = Kind::command, .description = "a command to run for each event; the event is passed in environment variables"},
          {.name = "webhook", .kind = Kind::url, .description = "a URL to which each event is posted as JSON"},
          {.name = "webhook-file",
           .kind = Kind::path,
           .description = "a file whose first line is the webhook URL; use this attribute if the URL is secret; the file must exist on both nodes and be owned by root with mode 0600",
           .secret_file = true},
          {.name = "header-file",
           .kind = Kind::path,
           .description = "a file with secret headers for the webhook request, one per line; the file must exist on both nodes and be owned by root with mode 0600",
           .secret_file = true},
          {.name = "mail", .kind = Kind::text, .description = "the recipients' mail addresses, separated by spaces"},
          {.name = "from", .kind = Kind::text, .description = "the sender's mail address; the default is the first recipient"},
          {.name = "smtp", .kind = Kind::text, .description = "the mail server, as smtp://HOST[:PORT] or smtps://HOST[:PORT]", .default_value = "smtp://localhost"},
          {.name = "user", .kind = Kind::text, .description = "the account on the mail server; TLS is then required"},
          {.name = "password-file", .kind = Kind::path, .description = "a file with that account's password, owned by root with mode 0600", .secret_file = true},
          {.name = "ca-file", .kind = Kind::path, .description = "the CA certificate of the mail server; TLS is then required"},
          {.name = "severity",
           .kind = Kind::choice,
           .description = "only events with this severity or a higher severity are sent",
           .default_value = "warning",
           .choices = {"info", "warning", "error", "critical"}},
          {.name = "timeout",
           .kind = Kind::duration,
           .description = "the time limit for one attempt to deliver an alert",
           .default_value = "10s",
           .min = "100ms",
           .max = "5min"}}},
        {"network",
         "<cluster>",
         "a network that clients use; both nodes monitor the network",
         {{.name = "name", .kind = Kind::name, .description = "the network's name, which is used in messages", .required = true},
          {.name = "interface", .kind = Kind::interface, .description = "the interface to monitor; by default, the interface that is in the same subnet as a ping target"},
          {.name = "ping",
           .kind = Kind::addresses,
           .description = "the addresses to ping; the network is up while at least one address responds. If this attribute is not set, only the interface's carrier is monitored"},
          description}},
        {"group",
         "<cluster>",
         "a set of resources that run on the same node and fail over together",
         {{.name = "name", .kind = Kind::name, .description = "the group's name", .required = true},
          {.name = "preferred", .kind = Kind::name, .description = "the node on which the group starts, and to which the group fails back"},
          {.name = "failback",
           .kind = Kind::failback,
           .description = "when the group automatically moves back to its preferred node after a failover; a time window is in local time",
           .default_value = "never"},
          {.name = "failover-limit",
           .kind = Kind::integer,
           .description = "how many failovers a failed resource may cause within the time set by the attribute 'failover-period'; 0 means none. If this attribute is not set, failovers beyond the default limit are still allowed, but are delayed",
           .default_value = "2",
           .min = "0",
           .max = "1000"},
          {.name = "failover-period",
           .kind = Kind::duration,
           .description = "the sliding time window in which failovers are counted for the attribute 'failover-limit'",
           .default_value = "6h",
           .min = "1s"},
          {.name = "shares-data",
           .kind = Kind::yes_no,
           .description = "whether the group's service uses shared or replicated data that clusterd does not manage. With <quorum gateway=...>, such a group does not fail over when its node is lost",
           .default_value = "no"},
          {.name = "client-check",
           .kind = Kind::yes_no,
           .description = "whether the nodes test that clients can reach the group through each node's firewall and routes; the results appear in the status and never move the group",
           .default_value = "yes"},
          {.name = "finish-connections",
           .kind = Kind::duration,
           .description = "how long open connections may finish on the old owner after a planned move; only for a group without data",
           .default_value = "0s",
           .max = "24h"},
          {.name = "ride-out",
           .kind = Kind::duration,
           .description = "the delay before a failover if a precondition of a resource, such as the network carrier, is lost on the group's node. The group fails over only if the other node does not have the same problem",
           .default_value = "500ms",
           .max = "1h"},
          {.name = "storage-timeout",
           .kind = Kind::duration,
           .description = "the delay before a failover if the disk below the group's database, mirror or copied data completes no pending I/O",
           .default_value = "60s",
           .min = "10s",
           .max = "24h"},
          {.name = "start",
           .kind = Kind::choice,
           .description = "auto: a new group starts automatically; manual: a new group stays offline until you run 'clusterctl online'; as-was is the same as auto",
           .default_value = "auto",
           .choices = {"auto", "manual", "as-was"}},
          {.name = "priority",
           .kind = Kind::integer,
           .description = "if several groups start on a node at the same time, the groups with a higher priority start first",
           .default_value = "0",
           .min = "-1000",
           .max = "1000"},
          {.name = "apart", .kind = Kind::name, .description = "another group that should not run on the same node as this group while both nodes are available (anti-affinity)"},
          {.name = "with", .kind = Kind::name, .description = "another group on whose node this group stays (colocation); the two groups move and fail over together"},
          {.name = "after", .kind = Kind::name, .description = "another group that must be online, on either node, before this group starts"},
          {.name = "follows-replica",
           .kind = Kind::name,
           .description = "a replicated resource of another group; this group runs on the node of that resource's replica, or on the node of the primary while no replica is current"},
          {.name = "order",
           .kind = Kind::choice,
           .description = "the start order of the resources. depends: only the attribute 'depends' determines the order; listed: each resource also depends on the previous resource in the configuration file",
           .default_value = "depends",
           .choices = {"depends", "listed"}},
          description}},
        {"hook",
         "<group>",
         "a command that a node runs when the group starts, stops or fails on that node; several hooks are allowed",
         {{.name = "on",
           .kind = Kind::text,
           .description = "the events for which the command runs, separated by spaces: start, stop, fail and shutdown",
           .default_value = "start stop fail"},
          {.name = "command", .kind = Kind::command, .description = "the program and its arguments", .required = true},
          {.name = "timeout", .kind = Kind::duration, .description = "the time limit for the command; a command that takes longer is killed", .default_value = "10s", .min = "10ms", .max = "1h"},
          {.name = "user", .kind = Kind::text, .description = "the user account that runs the command; the command also gets that user's groups", .needs_root = true},
          {.name = "arguments",
           .kind = Kind::choice,
           .description = "keepalived: append the four arguments of a keepalived notify script, such as INSTANCE web MASTER 100; keepalived-group: the same with GROUP as the first argument",
           .default_value = "none",
           .choices = {"none", "keepalived", "keepalived-group"}},
          {.name = "instance", .kind = Kind::text, .description = "the second of keepalived's arguments; by default, the group's name"},
          {.name = "priority", .kind = Kind::integer, .description = "the fourth of keepalived's arguments; by default, 100", .min = "0", .max = "255"}}},
        {"files",
         "<group>",
         "a file or directory tree that is kept equal on both nodes; several are allowed",
         {{.name = "name", .kind = Kind::name, .description = "a name that differs from those of all nodes, groups and resources", .required = true},
          {.name = "path", .kind = Kind::path, .description = "the file or directory", .required = true},
          {.name = "validate", .kind = Kind::command, .description = "a command that must exit with status 0 before a change is copied"},
          {.name = "reload", .kind = Kind::name, .description = "a service, process or database of the group; it is reloaded if clusterd changes its files while it runs"},
          {.name = "exclude", .kind = Kind::text, .description = "patterns for the paths that each node keeps for itself, separated by spaces"}}},
        {"resource",
         "<group>",
         "the attributes that all resource types have",
         {{.name = "name", .kind = Kind::name, .description = "the resource's name, which must differ from the names of all nodes, groups and other resources", .required = true},
          {.name = "depends",
           .kind = Kind::depends,
           .description = "the resources that must be online before this resource starts; combine the names with 'and' (or a space) and 'or'. The operator 'and' has higher precedence than 'or'"},
          {.name = "possible", .kind = Kind::names, .description = "the nodes on which the resource may run; by default, both nodes", .on_change = OnChange::skip_driver},
          {.name = "affects-group",
           .kind = Kind::yes_no,
           .description = "whether a failure of this resource can make the group fail over",
           .default_value = "yes",
           .on_change = OnChange::skip_driver},
          {.name = "retry-after",
           .kind = Kind::duration,
           .description = "the delay before clusterd tries again to start a failed resource. The delay doubles after each attempt. The maximum delay is 15s, or 1h if you set this attribute",
           .default_value = "2s",
           .min = "100ms",
           .max = "1d",
           .on_change = OnChange::skip_driver},
          {.name = "online-timeout",
           .kind = Kind::duration,
           .description = "the time limit for a start; the resource fails if the start takes longer",
           .default_value = "3min",
           .min = "10ms",
           .max = "1d",
           .on_change = OnChange::skip_driver},
          {.name = "offline-timeout",
           .kind = Kind::duration,
           .description = "the time limit for a stop; the resource is killed if the stop takes longer",
           .default_value = "3min",
           .min = "10ms",
           .max = "1d",
           .on_change = OnChange::skip_driver},
          {.name = "isolate",
           .kind = Kind::yes_no,
           .description = "whether the resource's driver and health checks run in a separate process",
           .default_value = "no"},
          description}},
        real_server_element(),
        {"param",
         "<ocf>, <fence>",
         "a parameter of the agent, with the name that the agent's meta-data uses; several parameters are allowed",
         {{.name = "name", .kind = Kind::text, .description = "the parameter's name", .required = true},
          {.name = "value", .kind = Kind::text, .description = "the parameter's value; for a secret value, use the attribute 'value-file' instead"},
          {.name = "value-file",
           .kind = Kind::path,
           .description = "a file whose first line is the secret value; the file must exist on both nodes and be owned by root with mode 0600",
           .secret_file = true}}},
        {"health",
         "any resource, <group>",
         "a health check that runs while its resource is online or, directly in a group, always and on both nodes; several health checks are allowed",
         {{.name = "type",
           .kind = Kind::choice,
           .description = "the type of health check",
           .required = true,
           .choices = agent_names()},
          {.name = "every", .kind = Kind::duration, .description = "the interval between checks", .default_value = "1s", .min = "10ms", .max = "1d"},
          {.name = "timeout",
           .kind = Kind::duration,
           .description = "the time limit for one check; a check that takes longer fails",
           .default_value = "1s",
           .min = "1ms",
           .max = "1h"},
          {.name = "failures",
           .kind = Kind::integer,
           .description = "the resource fails after this many failed checks in a row",
           .default_value = "2",
           .min = "1",
           .max = "1000"},
          {.name = "unknown-failures",
           .kind = Kind::integer,
           .description = "the resource fails after this many checks in a row with the result 'unknown'; 0 means never",
           .default_value = "0",
           .min = "0",
           .max = "1000"},
          {.name = "rise",
           .kind = Kind::integer,
           .description = "only in a group: a failing check passes again after this many passed checks in a row; by default, 1",
           .min = "1",
           .max = "1000"},
          {.name = "weight",
           .kind = Kind::integer,
           .description = "only in a group: the penalty for a node on which the check fails; by default, 100. The group moves to the node with the lower sum of penalties, so a check with the weight 0 moves nothing",
           .min = "0",
           .max = "1000"},
          {.name = "label", .kind = Kind::name, .description = "only in a group: the check's name in messages and metrics; by default, the name of the check's program or type"},
          {.name = "patience",
           .kind = Kind::duration,
           .description = "only in a resource: an answer later than 'timeout' is then only a warning. The check fails when the service has answered neither the check nor its clients for this long, or 20 times as long while the service is working. For a check that asks a server and has no 'timeout', the default is 30s",
           .min = "1s",
           .max = "1h"},
          {.name = "start-period",
           .kind = Kind::duration,
           .description = "how long failed checks are ignored after the resource starts; this period ends early when the check passes. The default is the resource's attribute 'online-timeout', or 0s for the check types disk, load and pressure",
           .max = "1d"}}},
        {"restart",
         "any resource",
         "how a failed resource is restarted before its group fails over; this element may appear only once per resource",
         {{.name = "limit",
           .kind = Kind::integer,
           .description = "the maximum number of restarts on the same node within the time set by the attribute 'period'; if the resource then fails again, the group fails over",
           .default_value = "3",
           .min = "0",
           .max = "1000"},
          {.name = "period",
           .kind = Kind::duration,
           .description = "the sliding time window in which restarts are counted for the attribute 'limit'",
           .default_value = "15min",
           .min = "1s"},
          {.name = "delay",
           .kind = Kind::duration,
           .description = "the delay before each restart",
           .default_value = "0s",
           .max = "1h"}}},
    };
}

}  // namespace

std::string_view kind_name(Kind kind) {
    return kind_row(kind).name;
}
std::string_view kind_allowed(Kind kind) {
    return kind_row(kind).allowed;
}

std::string allowed_text(Attribute const& attribute) {
    std::string text(kind_allowed(attribute.kind));
    if (attribute.kind == Kind::choice) {
        char const* between = " ";
        for (std::string_view choice : attribute.choices) {
            text += between + std::string(choice);
            between = ", ";
        }
    }
    bool const is_list = (attribute.kind == Kind::address_prefix || attribute.kind == Kind::gateway) && !attribute.max.empty();
    if (is_list) return text + ", or up to " + std::string(attribute.max) + " such addresses, separated by spaces";
    if (!attribute.min.empty() && !attribute.max.empty()) {
        text += " from " + std::string(attribute.min) + " to " + std::string(attribute.max);
    } else if (!attribute.min.empty()) {
        text += ", at least " + std::string(attribute.min);
    } else if (!attribute.max.empty()) {
        text += ", at most " + std::string(attribute.max);
    }
    return text;
}

std::vector<ElementInfo> const& elements() {
    static std::vector<ElementInfo> const table = make_elements();
    return table;
}

ElementInfo const& element(std::string_view name) {
    for (ElementInfo const& info : elements()) {
        if (info.name == name) return info;
    }
    assert(false && "the element isn't in the table of configuration elements");
    return elements().front();
}

std::vector<std::string_view> const& planned_types() {
    static std::vector<std::string_view> const names{};  // none at present
    return names;
}

std::vector<std::string_view> const& planned_elements() {
    static std::vector<std::string_view> const names{"emergency"};
    return names;
}

std::vector<Timing> const& timing_profiles() {
    using std::chrono::milliseconds;
    static std::vector<Timing> const table = [] {
        Timing fast{.profile = "fast",
                    .heartbeat = milliseconds(20),
                    .suspect = milliseconds(100),
                    .permit = milliseconds(300),
                    .kill = milliseconds(80)};
        Timing wan{.profile = "wan",
                   .heartbeat = milliseconds(1000),
                   .suspect = milliseconds(5000),
                   .permit = milliseconds(15000),
                   .kill = milliseconds(3000)};
        Timing ultra{.profile = "ultra",
                     .heartbeat = milliseconds(2),
                     .suspect = milliseconds(8),
                     .permit = milliseconds(30),
                     .kill = milliseconds(6)};
        return std::vector<Timing>{Timing{}, fast, wan, ultra};
    }();
    return table;
}

}  // namespace clusterd
