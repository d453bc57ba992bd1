#include "config/known_servers.hpp"

#include <algorithm>

namespace clusterd {

std::vector<KnownServer> const& known_servers() {
    static std::vector<KnownServer> const servers{
        {.name = "nginx",
         .units = {"nginx"},
         .paths = {"/etc/nginx"},
         .test = "/usr/sbin/nginx -t",
         .file_option = "-c",
         .safe_for_trial = true,
         .reload_closes_connections = true},
        {.name = "HAProxy",
         .units = {"haproxy"},
         .paths = {"/etc/haproxy"},
         .test = "/usr/sbin/haproxy -c -f /etc/haproxy/haproxy.cfg",
         .file_option = "-f",
         .safe_for_trial = true,
         .reload_closes_connections = true},
        {.name = "Apache",
         .units = {"apache2"},
         .paths = {"/etc/apache2"},
         .test = "/usr/sbin/apache2ctl -t",
         .file_option = "-f",
         .safe_for_trial = true,
         .reload_closes_connections = true},
        {.name = "Apache",
         .units = {"httpd"},
         .paths = {"/etc/httpd"},
         .test = "/usr/sbin/httpd -t",
         .file_option = "-f",
         .safe_for_trial = true,
         .reload_closes_connections = true},
        {.name = "dnsmasq",
         .units = {"dnsmasq"},
         .paths = {"/etc/dnsmasq.conf", "/etc/dnsmasq.d"},
         .test = "/usr/sbin/dnsmasq --test -7 /etc/dnsmasq.d,.dpkg-dist,.dpkg-old,.dpkg-new",
         .file_option = "-C",
         .safe_for_trial = true},
        {.name = "Postfix",
         .units = {"postfix", "postfix@-"},
         .paths = {"/etc/postfix"},
         .test = "/usr/sbin/postfix check",
         .safe_for_trial = true},
        {.name = "Samba", .units = {"smbd", "smb"}, .paths = {"/etc/samba"}, .test = "/usr/bin/testparm -s"},
        {.name = "BIND",
         .units = {"named", "bind9"},
         .paths = {"/etc/bind", "/etc/named.conf"},
         .test = "/usr/bin/named-checkconf",
         .local = {"rndc.key"}},
        {.name = "CUPS",
         .units = {"cups"},
         .paths = {"/etc/cups/cupsd.conf", "/etc/cups/cups-files.conf"},
         .test = "/usr/sbin/cupsd -t",
         .file_option = "-c"},
        {.name = "Unbound", .units = {"unbound"}, .paths = {"/etc/unbound"}, .test = "/usr/sbin/unbound-checkconf"},
        {.name = "Squid", .units = {"squid"}, .paths = {"/etc/squid"}, .test = "/usr/sbin/squid -k parse", .file_option = "-f"},
    };
    return servers;
}

KnownServer const* known_server(std::string_view unit) {
    constexpr std::string_view suffix = ".service";
    if (unit.ends_with(suffix)) unit.remove_suffix(suffix.size());
    for (KnownServer const& server : known_servers())
        if (std::find(server.units.begin(), server.units.end(), unit) != server.units.end()) return &server;
    return nullptr;
}

}  // namespace clusterd
