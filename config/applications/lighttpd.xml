<application units="lighttpd.service" warm="yes">
  <program path="/usr/sbin/lighttpd"/>
  <configuration path="/etc/lighttpd"/>
  <test command="/usr/sbin/lighttpd -tt -f /etc/lighttpd/lighttpd.conf" file-option="-f"/>
  <health type="http" url="http://{address}/" status="200-599" selects-port="no"
          note="Any response counts as healthy. To be stricter, change the URL and the status."/>
  <log path="/var/log/lighttpd/error.log"/>
  <site directive="server.document-root" placeholder="index.lighttpd.html"/>
  <local path="/var/cache/lighttpd"/>
  <names after="host" protocol="http"/>
</application>
