// See primitives.hpp.
#include "config/export/primitives.hpp"

#include "config/attributes.hpp"
#include "config/export/postgres_script.hpp"
#include "config/export/unit_file.hpp"
#include "config/profiles/layouts.hpp"
#include "config/types.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <sstream>

namespace clusterd::exporting {
namespace {

using Runs = TranslatedResource::Runs;

// One resource on its way to a primitive. It remembers which attributes were used.
class PrimitiveBuilder {
public:
    PrimitiveBuilder(ResourceSpec const& of, ResourceSurroundings const& among, ExportResult& into)
        : resource(of), surroundings(among), result(into) {
        made.primitive.id = cib_id(resource.name);
    }

    std::string take(std::string const& attribute) {
        used_.insert(attribute);
        return Attributes(resource.attributes).text(attribute);
    }
    void set(std::string const& parameter, std::string const& value) {
        if (!value.empty()) made.primitive.parameters[parameter] = value;
    }
    // Sets the agent, and copies attributes to the parameters that are paired with them.
    void use(std::string agent, CibValues const& parameters_by_attribute) {
        made.primitive.agent = std::move(agent);
        for (auto const& [attribute, parameter] : parameters_by_attribute) set(parameter, take(attribute));
    }
    // Calls `assign` with the values of all nodes, or, for the form "alpha=A beta=B", with those of each node.
    template <class Assign>
    void for_each_node(std::string const& attribute, Assign assign) {
        std::string const text = take(attribute);
        if (text.empty()) return;
        if (text.find(' ') == std::string::npos) return assign(made.primitive.parameters, text);
        std::istringstream words(text);
        for (std::string word; words >> word;)
            assign(made.primitive.parameters_by_node[word.substr(0, word.find('='))], word.substr(word.find('=') + 1));
    }
    void note(std::string text) { result.notes.push_back({resource.line, resource.name, std::move(text)}); }
    bool give_up(std::string const& next_step) {
        note("This resource is not exported. " + next_step);
        return false;
    }

    // Returns false if a secret is missing.
    bool copy_parameters() {
        bool complete = true;
        for (auto const& [name, value] : resource.attributes) {
            if (name.starts_with("param:")) made.primitive.parameters[name.substr(6)] = value;
            if (!name.starts_with("param-file:")) continue;
            note(fmt::format("The secret in {} is not exported. Set the parameter '{}' with cibsecret.", value, name.substr(11)));
            complete = false;
        }
        return complete;
    }
    void note_unused_attributes() {
        for (Attribute const& attribute : descriptor_of(resource).attributes) {
            std::string const name(attribute.name);
            std::string const value = Attributes(resource.attributes).text(name);
            if (!used_.contains(name) && !value.empty() && value != attribute.default_value)
                note(fmt::format("The attribute {}=\"{}\" does not carry over.", name, value));
        }
    }

    ResourceSpec const& resource;
    ResourceSurroundings const& surroundings;
    ExportResult& result;
    TranslatedResource made;
    std::string monitor_every = "10s";
    Duration least_timeout{0};  // The agent needs at least this long to start or stop.

private:
    std::set<std::string> used_;
};

bool export_address(PrimitiveBuilder& b) {
    b.use("ocf:heartbeat:IPaddr2", {{"announce", "arp_count"}});
    b.for_each_node("interface", [](CibValues& values, std::string const& name) { values["nic"] = name; });
    b.for_each_node("address", [](CibValues& values, std::string const& prefix) {
        values["ip"] = prefix.substr(0, prefix.find('/'));
        values["cidr_netmask"] = prefix.substr(prefix.find('/') + 1);
    });
    if (std::string const label = b.take("label"); !label.empty()) b.set("iflabel", label.substr(label.find(':') + 1));
    return true;
}

bool export_route(PrimitiveBuilder& b) {
    std::string const type = b.take("type");
    if ((!type.empty() && type != "unicast") || b.take("gateway").find(' ') != std::string::npos)
        return b.give_up("The agent Route has neither multipath routes nor other types than unicast; write a systemd unit.");
    b.use("ocf:heartbeat:Route",
          {{"destination", "destination"}, {"gateway", "gateway"}, {"source", "source"}, {"table", "table"}});
    b.set("family", b.take("destination").find(':') == std::string::npos ? "ip4" : "ip6");
    b.for_each_node("interface", [](CibValues& values, std::string const& name) { values["device"] = name; });
    return true;
}

bool export_filesystem(PrimitiveBuilder& b) {
    b.use("ocf:heartbeat:Filesystem", {{"device", "device"}, {"mount", "directory"}, {"type", "fstype"}});
    std::string options = b.take("options");
    auto const add_option = [&](std::string const& option) { options += (options.empty() ? "" : ",") + option; };
    if (std::string const file = b.take("credentials-file"); !file.empty()) add_option("credentials=" + file);
    if (b.take("type") == "bind") {
        b.set("fstype", "none");
        add_option("bind");
    }
    b.set("options", options);
    std::string const fsck = b.take("fsck");
    b.set("run_fsck", fsck == "always" ? "force" : fsck == "never" ? "no" : "");
    return true;
}

bool export_command(PrimitiveBuilder& b) {
    std::string const unit = "cluster-" + b.resource.name;
    b.result.files[unit + ".service"] = unit_file_for(b.resource);
    b.use("systemd:" + unit, {});
    for (char const* const attribute : {"command", "stop-command", "stop-signal", "stop-timeout", "start", "stop", "environment",
                                        "environment-file", "user", "working-directory"})
        b.take(attribute);
    return true;
}

bool export_service(PrimitiveBuilder& b) {
    std::string const unit = b.take("unit");
    b.use("systemd:" + (unit.ends_with(".service") ? unit.substr(0, unit.rfind('.')) : unit), {});
    return true;
}

bool export_agent(PrimitiveBuilder& b) {
    b.use("ocf:" + b.take("agent"), {});
    if (auto const every = parse_duration(b.take("monitor-every"))) b.monitor_every = cib_duration(*every);
    if (b.take("promotable") == "yes") b.made.runs = Runs::promotable;
    if (!b.copy_parameters()) b.made.primitive.meta["target-role"] = "Stopped";
    return true;
}

bool export_redis(PrimitiveBuilder& b) {
    if (!b.take("cluster-slots").empty()) return b.give_up("With three machines, Redis Cluster can fail over by itself.");
    b.use("ocf:heartbeat:redis", {{"config", "config"}, {"port", "port"}, {"user", "user"}});
    b.made.runs = Runs::promotable;
    b.set("wait_last_known_master", "true");
    std::string password_file = b.take("password-file");
    if (b.take("password-for") == "clusterd") password_file.clear();
    b.note(fmt::format(
        "In Redis's configuration file on every node, set 'dir {}', 'bind *' and 'protected-mode no'{}. Pacemaker's agent finds "
        "the "
        "primary by its node name, so put the nodes into /etc/hosts. The agent does not limit which writes a failover loses.",
        b.take("data"), password_file.empty() ? "" : ", and set requirepass and masterauth to the password in " + password_file));
    return true;
}

PostgresSetup postgres_setup(PrimitiveBuilder& b) {
    PostgresSetup setup{.id = b.made.primitive.id,
                        .cluster = b.take("cluster"),
                        .data = b.take("data"),
                        .configuration = {},
                        .programs = b.take("programs"),
                        .user = b.take("user"),
                        .port = b.take("port"),
                        .password_file = b.take("password-file"),
                        .address = b.surroundings.address};
    while (setup.data.ends_with('/')) setup.data.pop_back();
    setup.configuration = setup.data;
    if (setup.cluster.empty()) return setup;
    auto const cluster = layouts::DebianCluster::named(setup.cluster);
    setup.data = cluster.usual_data();
    setup.configuration = cluster.configuration();
    if (setup.programs.empty()) setup.programs = cluster.programs();
    return setup;
}

bool export_postgres(PrimitiveBuilder& b) {
    PostgresSetup const setup = postgres_setup(b);
    std::string const again = " in a copy of the configuration, and export that file.";
    if (setup.address.empty())
        return b.give_up("The replicas of the agent pgsql connect to a virtual IP address. Add an <ip-address> to the group" +
                         again);
    if (setup.programs.empty())
        return b.give_up("The agent pgsql needs the directory of pg_ctl. Set the attribute 'programs'" + again);
    if (!is_plain_shell_word(setup.data + setup.programs + setup.user + setup.port + setup.password_file + setup.address))
        return b.give_up("The agent pgsql cannot use paths or names with spaces or special characters. Change them" + again);
    std::string const mode = b.take("replication");
    std::string const directory = setup.agent_directory();
    std::string name = setup.cluster;
    std::ranges::replace(name, '/', '-');
    b.use("ocf:exported:pgsql", {});  // The script installs this wrapper of ocf:heartbeat:pgsql.
    b.made.primitive.parameters = {
        {"pgctl", setup.programs + "/pg_ctl"},
        {"psql", setup.programs + "/psql"},
        {"pgdata", setup.data},
        {"config", setup.configuration + "/postgresql.conf"},
        {"pgdba", setup.user},
        {"pgport", setup.port},
        {"pgdb", "postgres"},
        {"socketdir", "/var/run/postgresql"},
        {"tmpdir", directory},
        {"logfile", name.empty() ? directory + "/server.log" : "/var/log/postgresql/postgresql-" + name + ".log"},
        {"start_opt",
         "-c listen_addresses=* -c hot_standby=on -c wal_log_hints=on -c restart_after_crash=off "
         "-c wal_sender_timeout=10s -c wal_receiver_timeout=10s -c wal_keep_size=" +
             b.take("slot-limit") + "MB"},
        {"rep_mode", mode == "async" ? "async" : "sync"},
        {"node_list", fmt::format("{}", fmt::join(b.surroundings.nodes, " "))},
        {"master_ip", setup.address},
        {"repuser", "clusterd_replication"},
        {"primary_conninfo_opt", "passfile=" + directory + "/pgpass connect_timeout=5"}};
    b.made.runs = Runs::promotable;
    b.made.replicates_through_group = true;
    b.monitor_every = "5s";  // The agent compares the copies three times before it promotes one.
    b.least_timeout = std::chrono::seconds(60);
    std::string const script = "cluster-" + b.resource.name + ".sh";
    b.result.files[script] = postgres_script(setup);
    b.made.copy_command = "sh " + script + " copy";
    b.note("After you have stopped clusterd, and before you load cib.xml, run this on every node: sh " + script + " prepare");
    b.note("The agent pgsql does not rebuild a former primary. After each failover or move, run this there: " +
           b.made.copy_command);
    if (mode == "strict") b.note("replication=\"strict\" does not carry over. Commits stop waiting when no replica is connected.");
    if (mode == "async") b.note("The agent pgsql does not limit which writes a failover loses.");
    return true;
}

bool export_mirror(PrimitiveBuilder& b) {
    b.use("ocf:linbit:drbd", {{"drbd", "drbd_resource"}});
    b.made.runs = Runs::promotable;
    b.note("In DRBD's configuration, set 'fencing resource-and-stonith' and the handlers crm-fence-peer and crm-unfence-peer.");
    return true;
}

bool export_volume_group(PrimitiveBuilder& b) {
    b.use("ocf:heartbeat:LVM-activate", {{"volume-group", "vgname"}, {"logical-volume", "lvname"}});
    b.set("vg_access_mode", "system_id");
    b.note("Set system_id_source = \"uname\" in lvm.conf on every node, and give the volume group the owner's system ID.");
    return true;
}

bool export_encrypted_volume(PrimitiveBuilder& b) {
    b.use("ocf:heartbeat:crypt", {{"device", "encrypted_dev"}, {"mapping", "crypt_dev"}, {"key-file", "key_file"}});
    b.set("crypt_type", "luks");
    return true;
}

bool export_pool(PrimitiveBuilder& b) {
    b.use("ocf:heartbeat:ZFS", {{"pool", "pool"}});
    return true;
}

bool export_container(PrimitiveBuilder& b) {
    if (b.take("image").empty()) return b.give_up("The agents podman and docker need an image; write a systemd unit instead.");
    b.use("ocf:heartbeat:" + b.take("engine"), {{"image", "image"}, {"options", "run_opts"}, {"command", "run_cmd"}});
    return true;
}

bool export_machine(PrimitiveBuilder& b) {
    if (b.take("config").empty()) return b.give_up("The agent VirtualDomain needs a file; write one with 'virsh dumpxml'.");
    b.take("domain");
    b.use("ocf:heartbeat:VirtualDomain", {{"config", "config"}, {"uri", "hypervisor"}});
    return true;
}

bool export_name(PrimitiveBuilder& b) {
    std::string const address = b.take("address");
    if (b.take("key-file").empty() || address.find_first_of(" :") != std::string::npos || address.empty())
        return b.give_up("The agent dnsupdate needs a TSIG key and one IPv4 address in the attribute 'address'.");
    b.use("ocf:heartbeat:dnsupdate",
          {{"dns-name", "hostname"}, {"address", "ip"}, {"server", "server"}, {"port", "serverport"}, {"key-file", "keyfile"}});
    if (auto const ttl = parse_duration(b.take("ttl"))) b.set("ttl", std::to_string(to_ms(*ttl) / 1000));
    b.set("unregister_on_stop", b.take("remove") == "yes" ? "true" : "false");
    return true;
}

bool export_placeholder(PrimitiveBuilder& b) {
    b.use("ocf:pacemaker:Dummy", {});
    return true;
}

bool export_disk(PrimitiveBuilder& b) {
    b.note("Pacemaker does not check the disk, so a placeholder stands for it. For reservations, use the fence agent fence_scsi.");
    return export_placeholder(b);
}

bool translate_by_type(PrimitiveBuilder& b) {
    static std::map<std::string, bool (*)(PrimitiveBuilder&)> const translators{
        {"container", export_container}, {"disk", export_disk},
        {"dummy", export_placeholder},   {"filesystem", export_filesystem},
        {"ip-address", export_address},  {"luks", export_encrypted_volume},
        {"lvm", export_volume_group},    {"mirror", export_mirror},
        {"network-name", export_name},   {"ocf", export_agent},
        {"postgres", export_postgres},   {"process", export_command},
        {"redis", export_redis},         {"route", export_route},
        {"script", export_command},      {"service", export_service},
        {"vm", export_machine},          {"zfs", export_pool}};
    static CibValues const agents_to_set_up{{"api-address", "your provider's OCF agent"},
                                            {"data", "the agent Filesystem, as a bind mount from a shared disk or DRBD"},
                                            {"file-share", "the agent exportfs or smb-share"},
                                            {"mariadb", "the agent mariadb"},
                                            {"virtual-server", "the agent ldirectord"}};
    if (auto const found = translators.find(b.resource.type); found != translators.end()) return found->second(b);
    auto const agent = agents_to_set_up.find(b.resource.type);
    if (agent == agents_to_set_up.end()) return b.give_up("Pacemaker has no agent for the type " + b.resource.type + ".");
    return b.give_up("Add it with " + agent->second + ", which needs a different setup on the nodes.");
}

void add_operations(PrimitiveBuilder& b) {
    auto& operations = b.made.primitive.operations;
    std::string const start = cib_duration(std::max(b.resource.online_timeout, b.least_timeout));
    std::string const stop = cib_duration(std::max(b.resource.offline_timeout, b.least_timeout));
    operations.push_back({{"name", "start"}, {"interval", "0"}, {"timeout", start}});
    operations.push_back({{"name", "stop"}, {"interval", "0"}, {"timeout", stop}});
    operations.push_back({{"name", "monitor"}, {"interval", b.monitor_every}, {"timeout", "60s"}});
    if (b.made.runs != Runs::promotable) return;
    // The two roles need different intervals.
    operations.back()["role"] = "Unpromoted";
    operations.push_back(
        {{"name", "monitor"}, {"interval", b.monitor_every == "9s" ? "8s" : "9s"}, {"timeout", "60s"}, {"role", "Promoted"}});
    operations.push_back({{"name", "promote"}, {"interval", "0"}, {"timeout", start}});
    operations.push_back({{"name", "demote"}, {"interval", "0"}, {"timeout", stop}});
    operations.push_back({{"name", "notify"}, {"interval", "0"}, {"timeout", "60s"}});
}

}  // namespace

std::string cib_duration(Duration duration) {
    std::int64_t const ms = to_ms(duration);
    return ms % 1000 == 0 ? fmt::format("{}s", ms / 1000) : fmt::format("{}ms", ms);
}

std::optional<TranslatedResource> translate_resource(ResourceSpec const& resource, ResourceSurroundings const& surroundings,
                                                     ExportResult& result) {
    PrimitiveBuilder b(resource, surroundings, result);
    if (!translate_by_type(b)) return std::nullopt;
    if (b.take("runs") == "both" && b.made.runs == Runs::on_owner) b.made.runs = Runs::everywhere;
    b.take("protection");  // The note on fencing covers it.
    b.note_unused_attributes();
    add_operations(b);
    b.made.primitive.meta["migration-threshold"] = resource.affects_group ? std::to_string(resource.restart.limit + 1) : "INFINITY";
    b.made.primitive.meta["failure-timeout"] = cib_duration(resource.restart.period);
    if (resource.restart.delay > Duration{0}) b.note("The delay before a restart does not carry over.");
    for (HealthSpec const& check : resource.health)
        b.note("The health check of type " + check.type + " does not carry over. Only the agent's own monitor action runs.");
    return std::move(b.made);
}

CibPrimitive translate_fence_device(FenceSpec const& fence, std::string const& node, ExportResult& result) {
    ResourceSurroundings const none;
    PrimitiveBuilder b(fence.device, none, result);
    std::string const agent = b.take("agent");
    b.use("stonith:" + agent.substr(agent.rfind('/') + 1), {});
    if (agent.starts_with('/') && !agent.starts_with("/usr/sbin/fence_"))
        b.note("Pacemaker finds a fence agent only in /usr/sbin, under a name that starts with fence_.");
    (void)b.copy_parameters();
    b.set("pcmk_host_list", node);
    b.set("pcmk_reboot_timeout", cib_duration(fence.timeout));
    if (b.take("action") == "off") b.set("pcmk_reboot_action", "off");
    if (b.take("cuts") == "storage") b.made.primitive.meta["provides"] = "unfencing";
    b.made.primitive.operations.push_back({{"name", "monitor"}, {"interval", cib_duration(fence.every)}});
    return std::move(b.made.primitive);
}

}  // namespace clusterd::exporting
