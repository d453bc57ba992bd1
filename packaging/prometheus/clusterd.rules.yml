# Alert rules for clusterd pairs; docs/metrics.md says how to use them. Each node tells of the whole pair, so one of two is enough to know:
# hence "by (cluster, ...)".
groups:
  - name: clusterd
    rules:
      - alert: ClusterdGroupNotOnline
        expr: |
          max by (cluster, group) (clusterd_group_state{state="online"}) == 0
          unless on (cluster, group) (min by (cluster, group) (clusterd_group_wanted_online) == 0 or max by (cluster, group) (clusterd_group_maintenance) == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.group }} of {{ $labels.cluster }} is not online"
          description: "clusterctl why {{ $labels.group }} says how it came to that. What of it can run does; what failed is tried again at growing intervals."

      - alert: ClusterdNodeDown
        expr: max by (cluster, node) (clusterd_node_state{state="down"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} is down"
          description: "Its groups run on the other node, which has nobody to fail over to now."

      - alert: ClusterdNoPermit
        expr: clusterd_permit_source{source="none"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} may run nothing"
          description: "Run clusterctl status on that node to see the cause."

      - alert: ClusterdTakeoverWouldFail
        expr: max by (cluster, node) (clusterd_node_takeover_lacks) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} could not take over all that it stands by for"
          description: "{{ $value }} things are missing there: clusterctl check-standby names them."

      - alert: ClusterdQuorumDiskUnusable
        expr: clusterd_quorum_disk_state{state=~"failed|uninitialised"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} can't use the quorum disk"
          description: "Should the other node be lost now, this one takes nothing over. clusterctl status names the cause."

      - alert: ClusterdLinkDown
        expr: clusterd_link_up == 0 and on (cluster, node) clusterd_permit_source{source="joined"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} hears nothing on the link {{ $labels.address }}"
          description: "The nodes still hear each other on another one. Cable, switch port, firewall?"

      - alert: ClusterdResourceFailed
        expr: max by (cluster, group, resource) (clusterd_resource_state{state="failed"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.resource }} of {{ $labels.cluster }} has failed"
          description: "clusterctl why {{ $labels.resource }}; once mended, clusterctl reset {{ $labels.resource }} starts it at once."

      - alert: ClusterdFailedOver
        expr: sum by (cluster, group) (increase(clusterd_failover_seconds_count[10m])) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.group }} of {{ $labels.cluster }} has moved"
          description: "clusterctl failovers shows why, and how long each part took."

      - alert: ClusterdPermitRunsShort
        expr: clusterd_permit_worst_margin_seconds < 0.25 * clusterd_permit_seconds
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} once had only {{ $value | humanizeDuration }} left of its permit"
          description: "With none left everything on it is stopped. The machine, its disk or the network is too busy: clusterctl show timing."

      - alert: ClusterdAlertsLost
        expr: increase(clusterd_alerts_total{outcome="lost"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} could not deliver alerts of its own"
          description: "The command or webhook of an <alert> has failed for 15 minutes: clusterctl status names it."
