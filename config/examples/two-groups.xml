<?xml version="1.0" encoding="UTF-8"?>
<!-- Both nodes are active: each is preferred for one group, and takes over the other group if its peer is lost. This example shows a script,
     several health checks, secret files, and a dependency with `or`. Without a password, Redis refuses other hosts unless its
     protected mode is off. Turn it off only on a network that you trust. -->
<cluster name="office" version="7">
  <node name="alpha"> <link address="192.168.50.1" port="7790"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2" port="7790"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <timing profile="default" permit="2s" kill="500ms"/>
  <network name="public" interface="eth0" ping="10.0.0.254 10.0.0.253"/>

  <group name="cache" preferred="alpha" failback="22:00-04:00">
    <ip-address name="cache-ip" address="10.0.0.101/24" interface="eth0" announce="8"/>
    <process name="cache-server" command="/usr/bin/redis-server --bind 10.0.0.101 --port 6379 --protected-mode no" user="redis"
             working-directory="/var/lib/redis" environment="LANG=C.UTF-8" environment-file="/etc/clusterd/secrets/cache.env"
             ready="tcp:6379" depends="cache-ip">
      <health type="tcp" address="10.0.0.101" port="6379" send="PING\r\n" expect="+PONG" timeout="200ms"/>
      <restart limit="1" period="10min" delay="500ms"/>
      <health type="exec" command="/usr/lib/nagios/plugins/check_load -w 8 -c 16" every="30s" timeout="10s" unknown-failures="5"/>
    </process>
  </group>

  <group name="reports" preferred="beta" failback="immediate" start="as-was">
    <ip-address name="reports-ip" address="10.0.0.102/24" interface="eth0"/>
    <dummy name="printer-a" start-delay="100ms" affects-group="no" possible="alpha beta"/>
    <dummy name="printer-b" start-delay="100ms" affects-group="no" retry-after="30s"/>
    <script name="reports-job" start="/opt/reports/ctl start" stop="/opt/reports/ctl stop" status="/opt/reports/ctl status"
            status-every="5s" isolate="yes" depends="reports-ip and (printer-a or printer-b)">
      <health type="http" url="https://reports.example.org/ready" connect="10.0.0.102" status="200" body="ready"
              request-header-file="/etc/clusterd/secrets/reports.headers" ca-file="/etc/ssl/office-ca.pem" every="5s"/>
    </script>
  </group>
</cluster>
