<application units="apache2.service httpd.service" warm="yes" trial="yes">
  <program path="/usr/sbin/apache2"/>
  <program path="/usr/sbin/httpd"/>
  <configuration path="/etc/apache2"/>
  <configuration path="/etc/httpd"/>
  <test command="/usr/sbin/apache2ctl -t" file-option="-f" option="-t"/>
  <test command="/usr/sbin/httpd -t" file-option="-f" option="-t"/>
  <!-- No access rule applies to this request, so it never counts as a failed login. -->
  <health port="80" send="OPTIONS * HTTP/1.0\r\n\r\n" expect="HTTP/1." every="10s" timeout="5s" selects-port="no"
          note="Any response counts as healthy. Each check is a line in the access log."/>
  <reload closes-connections="yes"/>
  <log path="/var/log/apache2/*error*log"/>
  <log path="/var/log/httpd/*error*log"/>
  <site directive="DocumentRoot"/>
  <!-- a2enmod and a2ensite keep their records here. -->
  <files path="/var/lib/apache2"/>
  <local path="/var/cache/apache2"/>
  <local path="/var/cache/httpd"/>
  <names after="ServerName" protocol="http"/>
  <back-end after="ProxyPass ProxyPassMatch BalancerMember"/>
</application>
