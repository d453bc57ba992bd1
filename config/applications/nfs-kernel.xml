<application units="nfs-server.service" address="last" owners="numbers" in-kernel="yes">
  <accounts ids="equal"/>
  <configuration path="/etc/exports"/>
  <configuration path="/etc/exports.d"/>
  <configuration path="/etc/nfs.conf"/>
  <configuration path="/etc/nfs.conf.d"/>
  <local path="/var/lib/nfs"/>
  <!-- A request would wait while all the server's threads wait for the disk. -->
  <health type="tcp" port="2049" every="5s"/>
  <prepare command="/usr/libexec/clusterd/prepare-nfs-kernel"/>
  <advice storage="copy" text="NFS does not work well on copies, because the files have other handles on each node. After every move or failover, clients get 'Stale file handle', lose their locks, and must mount again. A failover can also lose the last saves."/>
</application>
