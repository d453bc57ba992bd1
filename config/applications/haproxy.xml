<application units="haproxy.service" stateless="yes" warm="yes" trial="yes">
  <program path="/usr/sbin/haproxy"/>
  <configuration path="/etc/haproxy"/>
  <test command="/usr/sbin/haproxy -c -f /etc/haproxy/haproxy.cfg" file-option="-f" option="-c"/>
  <reload closes-connections="yes"/>
  <local path="/var/lib/haproxy"/>
  <names after="host" protocol="http"/>
  <back-end after="server" protocol="http"/>
</application>
