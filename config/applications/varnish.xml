<application units="varnish.service" stateless="yes" warm="yes">
  <local path="/var/lib/varnish"/>
</application>
