<application units="rsyslog.service syslog-ng.service">
  <advice text="Logs stay on the node that has written them. If this server collects other machines' logs, add their directory with '--with PATH'. The standby then logs only to its journal."/>
</application>
