# promtool test rules rules_test.yml: each alert comes when it should, and not in a pair that is well.
rule_files: [clusterd.rules.yml]
evaluation_interval: 15s

tests:
  - name: a pair that is well
    interval: 15s
    input_series:
      - {series: 'clusterd_build_info{cluster="shop",node="alpha",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_build_info{cluster="shop",node="beta",instance="beta"}', values: '1x60'}
      - {series: 'clusterd_group_state{cluster="shop",group="web",state="online",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_group_state{cluster="shop",group="web",state="online",instance="beta"}', values: '1x60'}
      - {series: 'clusterd_group_wanted_online{cluster="shop",group="web",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_group_maintenance{cluster="shop",group="web",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_node_state{cluster="shop",node="beta",state="down",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_permit_source{cluster="shop",node="alpha",source="none",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_permit_source{cluster="shop",node="alpha",source="joined",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_node_takeover_lacks{cluster="shop",node="beta",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_quorum_disk_state{cluster="shop",node="alpha",state="failed",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_link_up{cluster="shop",node="alpha",address="10.0.0.1",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_resource_state{cluster="shop",group="web",resource="web-ip",type="ip-address",state="failed",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_failover_seconds_count{cluster="shop",group="web",instance="alpha"}', values: '2x60'}
      - {series: 'clusterd_permit_late_renewals_total{cluster="shop",node="alpha",instance="alpha"}', values: '0x5 1x55'}
      - {series: 'clusterd_alerts_total{cluster="shop",node="alpha",outcome="lost",instance="alpha"}', values: '0x60'}
    promql_expr_test: &nothing
      - {expr: 'count(ALERTS)', eval_time: 10m, exp_samples: []}

  - name: offline by an operator's wish, and in maintenance
    interval: 15s
    input_series:
      - {series: 'clusterd_build_info{cluster="shop",node="alpha",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_build_info{cluster="shop",node="beta",instance="beta"}', values: '1x60'}
      - {series: 'clusterd_group_state{cluster="shop",group="old",state="online",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_group_wanted_online{cluster="shop",group="old",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_group_state{cluster="shop",group="web",state="online",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_group_wanted_online{cluster="shop",group="web",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_group_maintenance{cluster="shop",group="web",instance="alpha"}', values: '1x60'}
    promql_expr_test: *nothing

  - name: a pair in trouble
    interval: 15s
    input_series:
      - {series: 'clusterd_build_info{cluster="shop",node="alpha",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_build_info{cluster="shop",node="beta",instance="beta"}', values: '1x60'}
      - {series: 'clusterd_group_state{cluster="shop",group="web",state="online",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_group_wanted_online{cluster="shop",group="web",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_group_maintenance{cluster="shop",group="web",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_node_state{cluster="shop",node="beta",state="down",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_permit_source{cluster="shop",node="gamma",source="none",instance="gamma"}', values: '1x60'}
      - {series: 'clusterd_permit_source{cluster="shop",node="alpha",source="joined",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_node_takeover_lacks{cluster="shop",node="beta",instance="alpha"}', values: '2x60'}
      - {series: 'clusterd_quorum_disk_state{cluster="shop",node="alpha",state="failed",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_link_up{cluster="shop",node="alpha",address="10.0.0.1",instance="alpha"}', values: '0x60'}
      - {series: 'clusterd_resource_state{cluster="shop",group="web",resource="web-ip",type="ip-address",state="failed",instance="alpha"}', values: '1x60'}
      - {series: 'clusterd_failover_seconds_count{cluster="shop",group="web",instance="alpha"}', values: '0x30 1x30'}
      - {series: 'clusterd_permit_late_renewals_total{cluster="shop",node="alpha",instance="alpha"}', values: '0+1x60'}
      - {series: 'clusterd_alerts_total{cluster="shop",node="alpha",outcome="lost",instance="alpha"}', values: '0x30 3x30'}
      - {series: 'clusterd_copy_current{cluster="shop",group="web",resource="db",node="beta",instance="alpha"}', values: '0x60'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ClusterdGroupNotOnline"}', value: 1}
          - {labels: '{alertname="ClusterdNodeDown"}', value: 1}
          - {labels: '{alertname="ClusterdNoPermit"}', value: 1}
          - {labels: '{alertname="ClusterdTakeoverWouldFail"}', value: 1}
          - {labels: '{alertname="ClusterdQuorumDiskUnusable"}', value: 1}
          - {labels: '{alertname="ClusterdCopyNotCurrent"}', value: 1}
          - {labels: '{alertname="ClusterdLinkDown"}', value: 1}
          - {labels: '{alertname="ClusterdResourceFailed"}', value: 1}
          - {labels: '{alertname="ClusterdFailedOver"}', value: 1}
          - {labels: '{alertname="ClusterdPermitRunsShort"}', value: 1}
          - {labels: '{alertname="ClusterdAlertsLost"}', value: 1}
    alert_rule_test:
      - eval_time: 10m
        alertname: ClusterdGroupNotOnline
        exp_alerts:
          - exp_labels: {severity: critical, cluster: shop, group: web}
            exp_annotations:
              summary: "web of shop is not online"
              description: "Run 'clusterctl why web' to see the cause. Resources that can run stay online. Failed resources are retried at increasing intervals."

  - name: one node disappears, and then the other
    interval: 1m
    input_series:
      - {series: 'clusterd_build_info{cluster="other",node="one"}', values: '1x60'}
      - {series: 'clusterd_build_info{cluster="shop",node="beta"}', values: '1x2 stale'}
      - {series: 'clusterd_build_info{cluster="shop",node="alpha"}', values: '1x20 stale'}
      - {series: 'clusterd_node_state{cluster="shop",node="beta",state="up"}', values: '1x20 stale'}
    promql_expr_test:
      - {expr: 'count by (alertname, node) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="ClusterdNodeAbsent",node="beta"}', value: 1}]}
      - {expr: 'count by (alertname, cluster) (ALERTS{alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{alertname="ClusterdClusterAbsent",cluster="shop"}', value: 1}]}

  - name: no node has ever reported
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{alertname="ClusterdClusterAbsent"}', value: 1}]}

  - name: alerts end with their causes
    interval: 1m
    input_series:
      - {series: 'clusterd_build_info{cluster="shop",node="alpha"}', values: '1x60'}
      - {series: 'clusterd_diagnosis{cluster="shop",node="alpha",code="link-down"}', values: '1x10 stale'}
      - {series: 'clusterd_permit_late_renewals_total{cluster="shop",node="alpha"}', values: '0+1x10 10x50'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: [{labels: '{}', value: 2}]}
      - {expr: 'count(ALERTS)', eval_time: 30m, exp_samples: []}
