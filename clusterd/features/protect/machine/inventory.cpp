#include "clusterd/features/protect/machine/inventory.hpp"

#include "clusterd/features/protect/machine/mail_agent.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/profiles.hpp"

#include <thread>

namespace clusterd::applications {

MachineInventory look_at_machine(int looks) {
    MachineInventory inventory{.sockets = machine::read_socket_tables(),
                               .packages = machine::package_manager().installed(),
                               .profiles = machine::load_profiles().profiles};
    inventory.mail = find_mail_agent(inventory.packages);
    for (int look = 0; look < looks; ++look) {
        if (look > 0) std::this_thread::sleep_for(std::chrono::milliseconds(250));
        machine::describe_running_services(
            inventory.services, {.status = true, .invocation = true, .open_files = true, .sockets = true, .mapped_files = true});
    }
    return inventory;
}

bool is_shared_server(std::string const& unit) {
    return matches_any({"systemd-*",    "dbus*",
                        "rsyslog.*",    "syslog*",
                        "ssh.*",        "ssh@*",
                        "sshd*",        "cron.*",
                        "crond.*",      "atd.*",
                        "nscd.*",       "nslcd.*",
                        "sssd*",        "clusterd*",
                        "user@*",       "*getty*",
                        "docker.*",     "containerd.*",
                        "podman.*",     "avahi-*",
                        "polkit.*",     "rpcbind.*",
                        "chrony*",      "epmd.*",
                        "fail2ban.*",   "NetworkManager*",
                        "networking.*", "ifup@*",
                        "run-*",        "rpc-*",
                        "nfs-mountd.*", "nfs-idmapd.*",
                        "nfs-blkmap.*", "nfs-ganesha-lock.*",
                        "nfsdcld.*",    "fsidd.*",
                        "gssproxy.*"},
                       unit);
}

bool is_monitor(std::string const& unit) {
    return matches_any({"*exporter*", "telegraf*", "netdata*", "zabbix-agent*", "collectd*", "munin-node*", "monit.*", "datadog*",
                        "nagios-nrpe*", "check?mk*", "snmpd*"},
                       unit);
}

std::string stem_of_unit(std::string const& unit) {
    return unit.substr(0, std::min(unit.find('@'), unit.rfind('.')));
}

std::string file_name_of(std::string const& path) {
    return path.substr(path.rfind('/') + 1);
}

}  // namespace clusterd::applications
