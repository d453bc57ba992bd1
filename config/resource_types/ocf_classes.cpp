// The agents of resource-agents that create something other than processes in the resource's cgroup. The guard cannot stop that
// when the permit expires; only the agent's own stop action can, and a node that hangs does not run it. See advice.hpp.
#include "clusterd/core/model/protection.hpp"
#include "config/advice/advice.hpp"

namespace clusterd {
namespace {

struct OcfClass {
    std::string_view agents;  // with a space before and after each name
    char const* risk;
    char const* native_type;  // what clusterd can stop by itself, or null
    bool on_shared_disk;      // a reservation of the disk below it removes the risk
};

constexpr OcfClass ocf_classes[] = {
    {" IPaddr IPaddr2 IPv6addr VIPArip ", "the IP address is not blocked, and both nodes may then respond on the address",
     "<ip-address>", false},
    {" Filesystem ", "the filesystem stays mounted, and both nodes may then write to the filesystem", "<filesystem>", true},
    {" LVM LVM-activate ", "the storage stays active, and both nodes may then write to the storage", "<lvm>", true},
    {" crypt ", "the storage stays active, and both nodes may then write to the storage", "<luks>", true},
    {" ZFS Raid1 mdraid ManageRAID ServeRAID ICP EvmsSCC LinuxSCSI vdo-vol iscsi rbd ",
     "the storage stays active, and both nodes may then write to the storage", nullptr, true},
    {" VirtualDomain ", "the virtual machine keeps running, and may then run on both nodes", "<vm>", false},
    {" Xen vmware ManageVE ", "the virtual machine keeps running, and may then run on both nodes", nullptr, false},
    {" docker podman ", "the container keeps running, and may then run on both nodes", "<container>", false},
    {" docker-compose lxc rkt ", "the container keeps running, and may then run on both nodes", nullptr, false},
    {" iSCSITarget iSCSILogicalUnit nvmet-subsystem nvmet-namespace nvmet-port ",
     "the storage target stays available, and clients may then write through both nodes", nullptr, true},
    {" exportfs nfsserver smb-share ", "the files stay exported, and clients may then write through both nodes", "<file-share>",
     true},
    {" Route IPsrcaddr ", "the route stays in place, and may then be used on both nodes", nullptr, false},
    {" iface-vlan iface-bridge iface-macvlan ipsec ", "the interface or tunnel stays up, and may then be up on both nodes", nullptr,
     false},
    {" Xinetd ", "xinetd keeps offering the service, and both nodes may then offer the service", nullptr, false},
};

// These write shared data too, although they are in no class with `on_shared_disk`: guests, access to storage, and databases.
constexpr std::string_view other_ocf_data_agents =
    " VirtualDomain Xen vmware ManageVE lxc"
    " AoEtarget CTDB Evmsd clvm drbd gcp-pd-move lvmlockd mpathpersist openstack-cinder-volume oraasm scsi2reservation sfex"
    " sg_persist"
    " SAPDatabase SAPHana SAPInstance db2 galera ids mariadb minio mysql oracle pgsql pgsqlms rabbitmq-cluster"
    " rabbitmq-server-ha redis sybaseASE ";

// Other providers ship copies and variants of these agents under the same names, so the provider is ignored.
bool lists_ocf_agent(std::string_view agents, std::string const& agent) {
    return agents.find(" " + agent.substr(agent.rfind(':') + 1) + " ") != std::string_view::npos;
}

OcfClass const* class_of_ocf_agent(std::string const& agent) {
    for (OcfClass const& candidate : ocf_classes)
        if (lists_ocf_agent(candidate.agents, agent)) return &candidate;
    return nullptr;
}

}  // namespace

// For an unknown agent, `protection` says that its workload outlasts the permit, and nothing says that this is harmless.
bool ocf_writes_shared_data(ResourceSpec const& resource) {
    auto const agent = resource.attributes.find("agent");
    if (agent == resource.attributes.end()) return false;
    if (lists_ocf_agent(other_ocf_data_agents, agent->second)) return true;
    OcfClass const* const found = class_of_ocf_agent(agent->second);
    return found != nullptr ? found->on_shared_disk : resource.attributes.contains("protection");
}

bool ocf_runs_standalone(ResourceSpec const& resource) {
    std::string const& agent = resource.attributes.at("agent");
    if (agent.ends_with(":mysql")) return !resource.attributes.contains("param:replication_user");
    auto const mode = resource.attributes.find("param:rep_mode");
    return agent.ends_with(":pgsql") && (mode == resource.attributes.end() || mode->second == "none");
}

std::optional<std::string> ocf_outlives_permit(GroupSpec const& group, ResourceSpec const& resource) {
    OcfClass const* const found = class_of_ocf_agent(resource.attributes.at("agent"));
    if (found == nullptr || resource.attributes.contains("protection") || waits_for_fence(group)) return std::nullopt;
    if (found->on_shared_disk && (rests_on_reservation(group, resource) || rests_on_mirror(group, resource))) return std::nullopt;
    std::string const instead =
        found->native_type != nullptr ? "Use " + std::string(found->native_type) + " instead, or add" : "Add";
    return "only the OCF agent can stop this resource. If the resource's node hangs or loses its permit to run resources, " +
           std::string(found->risk) + ". " + instead +
           " fence devices and protection=\"fence\", or accept the risk with protection=\"permit\"";
}

}  // namespace clusterd
