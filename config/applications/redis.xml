<application units="redis.service redis@*.service redis-server.service redis-server@*.service valkey.service valkey@*.service valkey-server.service valkey-server@*.service">
  <prepare command="/usr/libexec/clusterd/prepare-redis"/>
</application>
