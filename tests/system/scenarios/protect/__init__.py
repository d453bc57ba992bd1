"""The applications that tests/system/protect runs. Each is installed as an administrator would, and has a real client."""
from . import dhcp, directory, file_server, jobs, mail, messaging, network, own_unit, untidy, proxy, vpn, web

APPLICATIONS = {
    "mosquitto": messaging.Mosquitto,
    "own": own_unit.OwnUnit,
    "openldap": directory.OpenLdap,
    "bind": network.Bind,
    "mail": mail.Mail,
    "wordpress": web.WordPress,
    "dhcp": dhcp.Dhcp,
    "openvpn": vpn.OpenVpn,
    "samba": file_server.Samba,
    "squid": proxy.Squid,
    "freeradius": directory.FreeRadius,
    "jobs": jobs.SiteWithJobs,
    "notes": untidy.Notes,
    "dynamic-user": untidy.DynamicUser,
    "added-service": untidy.AddedMosquitto,
}
# A whole run takes these pairs in turn. Applications that use the same unit or account cannot share one.
PAIRS = (("mosquitto", "own", "samba", "jobs"), ("openldap", "bind", "mail", "wordpress"),
         ("dhcp", "openvpn", "squid", "freeradius"), ("notes", "dynamic-user", "added-service"))
assert sorted(sum(PAIRS, ())) == sorted(APPLICATIONS)
