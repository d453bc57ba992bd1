<application units="nginx.service" stateless="yes" warm="yes" trial="yes">
  <program path="/usr/sbin/nginx"/>
  <configuration path="/etc/nginx"/>
  <test command="/usr/sbin/nginx -t" file-option="-c" option="-t"/>
  <!-- A proxy responds with 502 while its back end is down, and a failover would not help then. -->
  <health type="http" url="http://{address}/" status="200-599" selects-port="no"
          note="Any response counts as healthy. To be stricter, change the URL and the status."/>
  <!-- Without the signal, Debian's unit waits up to 5 s for downloads to finish. -->
  <stop signal="TERM"/>
  <reload closes-connections="yes" signal="HUP"/>
  <log path="/var/log/nginx/error.log"/>
  <site directive="root" placeholder="index.nginx-debian.html"/>
  <local path="/var/lib/nginx"/>
  <names after="server_name" protocol="http"/>
  <back-end after="proxy_pass fastcgi_pass uwsgi_pass grpc_pass"/>
</application>
