// Chooses the element for each primitive. An OCF agent becomes a native type only if that type can express all the agent's
// parameters. Otherwise, the agent stays in use as an <ocf> resource.
#include "config/advice/advice.hpp"
#include "config/import/pacemaker_cluster.hpp"
#include "config/secrets/secret_spans.hpp"
#include "config/secrets/secrets.hpp"
#include "config/text/spelling.hpp"
#include "config/text/words.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

// Adjusts an element whose attributes were copied from the parameters. Returns false if the native type does not fit after all.
using Adjustment = bool (*)(Primitive& primitive, Element& element, Draft& draft);

struct NativeType {
    std::string_view agents;
    char const* tag;
    std::string_view copied;    // Each entry is PARAMETER:ATTRIBUTE, or the name of a parameter that the adjustment reads.
    std::string_view needless;  // These parameters tune something that the native type does in its own way.
    Adjustment adjust;
};

bool adjust_address(Primitive& primitive, Element& element, Draft& draft) {
    for (char const* const flag : {"lvs_support", "lvs_ipv6_addrlabel", "noprefixroute"})
        if (is_true(primitive.parameters.peek(flag))) return false;
    std::string const address = element.get("address");
    std::string const length = primitive.parameters.peek("cidr_netmask");
    std::string const prefix = address + "/" + (!length.empty() ? length : address.find(':') == std::string::npos ? "32" : "128");
    element.set("address",
                standard_spelling({.name = "address", .kind = AttributeKind::address_prefix, .description = ""}, prefix));
    if (std::string const interface = element.get("interface"); interface.find(':') != std::string::npos)
        element.set("label", interface).set("interface", interface.substr(0, interface.find(':')));
    if (primitive.parameters.has("iflabel")) {
        if (element.get("interface").empty()) return false;
        element.set("label", element.get("interface") + ":" + primitive.parameters.peek("iflabel"));
    }
    if (length.empty()) {
        draft.remark(
            *primitive.statement, Level::note,
            "there is no cidr_netmask, so the address gets the longest prefix. Clients in the nodes' subnet notice nothing");
    }
    return true;
}

bool adjust_filesystem(Primitive& primitive, Element& element, Draft& /*draft*/) {
    std::vector<std::string> options = split_at(element.get("options"), ",");
    if (std::erase(options, "bind") > 0) element.set("type", "bind");
    std::erase(options, "defaults");
    std::string list;
    for (std::string const& option : options) {
        if (option == "bg" || is_one_of(option, "pass=* password=*")) return false;
        list += (list.empty() ? "" : ",") + option;
    }
    element.set("options", list);
    std::string const device = element.get("device");
    if (is_one_of(device.substr(0, 2), "-U -L")) {
        std::vector<std::string> const value = split_at(device.substr(2), " ");
        if (value.size() != 1) return false;
        element.set("device", (device[1] == 'U' ? "/dev/disk/by-uuid/" : "/dev/disk/by-label/") + value[0]);
    }
    if (std::string const fsck = primitive.parameters.peek("run_fsck"); is_one_of(fsck, "force no"))
        element.set("fsck", fsck == "no" ? "never" : "always");
    return is_one_of(element.get("type"), "ext3 ext4 xfs btrfs nfs nfs4 cifs bind");
}

bool adjust_lvm(Primitive& primitive, Element& /*element*/, Draft& draft) {
    if (primitive.parameters.peek("vg_access_mode") == "tagging" || is_true(primitive.parameters.peek("exclusive")))
        draft.remark(*primitive.statement, Level::note,
                     "<lvm> does not use tags. Remove the restriction 'volume_list' from lvm.conf");
    return !is_one_of(primitive.parameters.peek("vg_access_mode"), "lvmlockd clvmd");
}

bool adjust_luks(Primitive& primitive, Element& element, Draft& /*draft*/) {
    return is_one_of(primitive.parameters.peek("crypt_type"), "luks luks1 luks2") && element.get("device").starts_with('/');
}

bool adjust_zfs(Primitive& primitive, Element& element, Draft& /*draft*/) {
    std::vector<std::string> const arguments = split_at(primitive.parameters.peek("importargs"), " ");
    bool const names_directory = arguments.size() == 2 && arguments[0] == "-d";
    if (names_directory) element.set("device-directory", arguments[1]);
    return arguments.empty() || names_directory;
}

bool adjust_container(Primitive& primitive, Element& element, Draft& draft) {
    auto const options = split_words(element.get("options"));
    auto const is_reserved = [](std::string const& word) {
        return is_one_of(word, "--name* --restart* --rm --detach* -d --cgroups*");
    };
    if (!options || std::any_of(options->begin(), options->end(), is_reserved)) return false;
    if (!find_secrets(element.get("options") + " " + element.get("command")).empty()) return false;
    element.set("engine", primitive.type);
    draft.remark(*primitive.statement, Level::note, "the container will be named clusterd-" + element.get("name"));
    return true;
}

bool adjust_vm(Primitive& primitive, Element& element, Draft& draft) {
    if (primitive.parameters.has("hypervisor") && primitive.parameters.peek("hypervisor") != "qemu:///system") return false;
    std::string const config = element.get("config");
    std::string const file = config.substr(config.rfind('/') + 1);
    element.set("domain", file.substr(0, file.rfind(".xml")));
    draft.remark(*primitive.statement, Level::note,
                 "the attribute 'domain' is taken from the file name. It must equal <name> in " + config);
    return true;
}

bool adjust_route(Primitive& /*primitive*/, Element& element, Draft& /*draft*/) {
    std::string const destination = element.get("destination");
    bool const ipv6 = (destination + element.get("gateway")).find(':') != std::string::npos;
    if (destination == "default")
        element.set("destination", ipv6 ? "::/0" : "0.0.0.0/0");
    else if (destination.find('/') == std::string::npos)
        element.set("destination", destination + (ipv6 ? "/128" : "/32"));
    return element.get("table").empty() || whole_number(element.get("table")).has_value();
}

bool adjust_mirror(Primitive& primitive, Element& /*element*/, Draft& draft) {
    if (!primitive.promotable ||
        (primitive.parameters.has("drbdconf") && primitive.parameters.peek("drbdconf") != "/etc/drbd.conf"))
        return false;
    draft.remark(*primitive.statement, Level::note,
                 "DRBD's own configuration needs the setting 'fencing' and the handler 'clusterctl mirror fence-peer'. See the "
                 "manual of the type mirror");
    return true;
}

constexpr NativeType native_types[] = {
    {"IPaddr IPaddr2", "ip-address", "ip:address nic:interface cidr_netmask iflabel lvs_support lvs_ipv6_addrlabel noprefixroute",
     "broadcast arp_* send_arp_opts run_arping nodad preferred_lft flush_routes clusterip_hash mac unique_clone_address "
     "monitor_retries lvs_ipv6_addrlabel_value",
     adjust_address},
    {"IPv6addr", "ip-address", "ipv6addr:address nic:interface cidr_netmask", "", adjust_address},
    {"Filesystem", "filesystem", "device:device directory:mount fstype:type options:options run_fsck",
     "force_unmount fast_stop statusfile_prefix", adjust_filesystem},
    {"LVM", "lvm", "volgrpname:volume-group exclusive", "tag", adjust_lvm},
    {"LVM-activate", "lvm", "vgname:volume-group lvname:logical-volume vg_access_mode activation_mode", "tag", adjust_lvm},
    {"crypt", "luks", "encrypted_dev:device crypt_dev:mapping key_file:key-file crypt_type", "force_stop", adjust_luks},
    {"ZFS", "zfs", "pool:pool importargs", "importforce", adjust_zfs},
    {"docker podman", "container", "image:image run_opts:options run_cmd:command", "name allow_pull force_kill", adjust_container},
    {"VirtualDomain", "vm", "config:config hypervisor", "migrat* autoset_utilization_*", adjust_vm},
    {"Route", "route", "destination:destination gateway:gateway device:interface source:source table:table", "family",
     adjust_route},
    {"drbd", "mirror", "drbd_resource:drbd drbdconf", "adjust_master_score stop_outdates_secondary", adjust_mirror},
    {"Dummy", "dummy", "", "", nullptr},
};

bool translate_natively(Primitive& primitive, Draft& draft) {
    auto const* const native = std::find_if(std::begin(native_types), std::end(native_types),
                                            [&](NativeType const& each) { return is_one_of(primitive.type, each.agents); });
    if (native == std::end(native_types) || !is_one_of(primitive.provider, "heartbeat linbit pacemaker")) return false;
    if (primitive.cloned && !is_one_of(primitive.type, primitive.promotable ? "drbd" : "Dummy")) return false;
    Element element = primitive.element;
    element.tag = native->tag;
    std::string understood;
    for (std::string const& entry : split_at(native->copied, " ")) {
        std::vector<std::string> const names = split_at(entry, ":");
        understood += names[0] + " ";
        if (names.size() > 1) element.set(names[1], primitive.parameters.peek(names[0]));
    }
    if (!primitive.parameters.only(understood, native->needless)) return false;
    if (native->adjust != nullptr && !native->adjust(primitive, element, draft)) return false;
    for (auto const& [name, pair] : primitive.parameters.pairs) {
        primitive.parameters.take(name);
        if (!is_one_of(name, understood)) draft.list(*pair, Level::ignored, "<" + element.tag + "> needs no such setting");
    }
    primitive.element = element;
    return true;
}

// Returns the reason why clusterd cannot run the resource at all, or null.
char const* unsupported(Primitive const& primitive) {
    bool const shared = is_one_of(primitive.parameters.peek("fstype"), "gfs2 ocfs2 gfs") ||
                        primitive.parameters.peek("activation_mode") == "shared";
    if (shared || is_one_of(primitive.type, "controld dlm o2cb clvm clvmd lvmlockd"))
        return "cluster filesystems (GFS2, OCFS2) and their lock managers need Corosync, and are outside clusterd's scope";
    for (char const* const name : {"master-max", "promoted-max"})
        if (whole_number(primitive.meta.peek(name)).value_or(1) > 1) return "clusterd never promotes a resource on both nodes";
    if (primitive.cloned && primitive.type == "IPaddr2" && primitive.parameters.peek("nic") != "lo")
        return "an address that is active on both nodes has no translation";
    if (primitive.provider == "pacemaker" && is_one_of(primitive.type, "remote ClusterMon Health* SysInfo SystemHealth attribute"))
        return "this agent works only inside Pacemaker";
    if (!is_one_of(primitive.standard, "ocf systemd service lsb"))
        return "only the classes ocf, systemd, service and lsb can be translated";
    return nullptr;
}

}  // namespace

void PacemakerCluster::translate_agent(Primitive& primitive) {
    Statement& statement = *primitive.statement;
    primitive.element = draft_.element("ocf", statement.place);
    if (primitive.standard == "stonith") {
        primitive.kind = Primitive::Kind::fence;
        return;
    }
    if (primitive.standard == "ocf" && is_one_of(primitive.type, "ping pingd ethmonitor")) {
        primitive.kind = Primitive::Kind::probe;
        return;
    }
    if (char const* const reason = unsupported(primitive)) {
        primitive.kind = Primitive::Kind::dropped;
        return draft_.list(statement, Level::differs, reason);
    }
    Element& element = primitive.element.set("name", draft_.unique_name(statement.word()));
    if (primitive.standard != "ocf") {
        bool const has_suffix =
            is_one_of(primitive.type.substr(primitive.type.rfind('.') + 1), "service timer socket mount target path");
        element.tag = "service";
        element.set("unit", has_suffix ? primitive.type : primitive.type + ".service");
        if (primitive.standard == "lsb")
            draft_.remark(statement, Level::note,
                          "systemd runs the init script. Check that 'systemctl cat " + element.get("unit") + "' works");
    } else if (!translate_natively(primitive, draft_)) {
        translate_as_ocf(primitive);
    }
    if (primitive.plain_clone() && primitive.meta.peek("clone-max") != "1") element.set("runs", "both");
    element.set("description", statement.take_word("description"));
}

void PacemakerCluster::translate_as_ocf(Primitive& primitive) {
    Element& element = primitive.element.set("agent", primitive.provider + ":" + primitive.type);
    element.set("promotable", primitive.promotable ? "yes" : "");
    for (auto const& [name, pair] : primitive.parameters.pairs) add_parameter(element, name, *primitive.parameters.take(name));
    if (!primitive.promotable) return;
    bool const tested = primitive.provider == "heartbeat" && is_one_of(primitive.type, "pgsql mysql redis");
    draft_.remark(*primitive.statement, tested ? Level::note : Level::differs,
                  tested ? "the agent stays in use. Read 'Promotable agents' in the manual of the type ocf"
                         : "clusterd provides only some of Pacemaker's tools to a promotable agent, and ignores which node has the "
                           "higher score. Test this agent, and read 'Promotable agents' in the manual of the type ocf");
}

void PacemakerCluster::add_parameter(Element& owner, std::string const& name, Statement const& pair) {
    std::string const& value = pair.word();
    if (value.empty()) return draft_.remark(pair, Level::ignored, "the value is empty");
    Element parameter = draft_.element("param", pair.place).set("name", name);
    if (value == "lrm://") {
        parameter.set("value-file", draft_.options().secrets_directory + "/" + valid_name(owner.get("name") + "-" + name));
        draft_.remark(pair, Level::differs,
                      "cibsecret keeps the value outside the CIB. Copy the value to " + parameter.get("value-file"));
    } else if (names_a_secret(name) || !find_secrets(value).empty()) {
        parameter.set("value-file", draft_.secret_file(owner.get("name") + "-" + name, value + "\n"));
    } else {
        parameter.set("value", value);
    }
    owner.children.push_back(parameter);
}

// Storage gets the protection that it had under Pacemaker: fencing, or none.
void PacemakerCluster::protect(Primitive& primitive) {
    Element& element = primitive.element;
    bool needs_protection = is_one_of(element.tag, "filesystem lvm luks zfs vm") && element.get("type") != "bind";
    if (element.tag == "ocf" && !primitive.cloned) {
        ResourceSpec resource;
        resource.attributes["agent"] = element.get("agent");
        // Nothing is known about an agent from elsewhere, and Pacemaker waited for fencing before it recovered any resource.
        needs_protection = draft_.fences_both_nodes || ocf_outlives_permit({}, resource).has_value();
    }
    bool const on_drbd = element.tag == "filesystem" && element.get("device").starts_with("/dev/drbd");
    if (!needs_protection || (on_drbd && primitive.on_mirror)) return;
    if (on_drbd)
        draft_.remark(*primitive.statement, Level::note,
                      "this resource depends on no DRBD resource, so DRBD must promote the device itself. Add a <mirror>, so that "
                      "clusterd knows which copy is current");
    element.set("protection", draft_.fences_both_nodes ? "fence" : "permit");
    if (draft_.fences_both_nodes) return;
    draft_.remark(*primitive.statement, had_fencing_ ? Level::differs : Level::note,
                  std::string(had_fencing_ ? "Pacemaker fenced a lost node, but now" : "as under Pacemaker without fencing,") +
                      " a node that hangs could still use this resource after a takeover. Add fence devices, or a <disk> with "
                      "protection=\"reservation\"");
}

}  // namespace clusterd::importing
