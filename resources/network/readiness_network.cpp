// The readiness checks of <ip-address>, <route> and <network-name>.
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_check.hpp"

#include <net/if.h>

namespace clusterd {

// The drivers of addresses and routes know best which interface they would use.
void check_ip_address_readiness(ReadinessCheck& check) {
    std::string const interface = check.attribute("interface");
    std::string const setting = "net/ipv6/conf/" + interface + "/disable_ipv6";
    bool const is_ipv6 = check.attribute("address").find(':') != std::string::npos;
    if (is_ipv6 && if_nametoindex(interface.c_str()) != 0 && read_inspected_file("/proc/sys/" + setting) != "0\n")
        check.fail("IPv6 is disabled on interface " + interface, "sysctl " + setting + "=0");
    check.require_no_obstacle();
}

void check_route_readiness(ReadinessCheck& check) {
    check.require_no_obstacle();
}

void check_network_name_readiness(ReadinessCheck& check) {
    check.require_program("nsupdate", "bind9-dnsutils");
    if (check.resource.attributes.contains("gss-keytab")) check.require_program("kinit", "krb5-user");
}

}  // namespace clusterd
