<!-- The server acknowledges a rename without flushing it. -->
<application units="nfs-ganesha.service" address="last" sync="yes" owners="numbers">
  <accounts ids="equal"/>
  <program path="/usr/bin/ganesha.nfsd"/>
  <configuration path="/etc/ganesha"/>
  <local path="/var/lib/nfs"/>
  <log path="/var/log/ganesha/ganesha.log"/>
  <health type="nfs" every="5s" timeout="5s"/>
  <!-- The server keeps no data in memory. A clean stop takes seconds, and forgets the clients with NFSv3 locks. -->
  <stop signal="KILL"/>
  <prepare command="/usr/libexec/clusterd/prepare-nfs-ganesha"/>
  <advice storage="copy" text="NFS does not work well on copies, because the files have other handles on each node. After every move or failover, clients get 'Stale file handle', lose their locks, and must mount again. A failover can also lose the last saves."/>
</application>
