# The alerts about HBase, with a sample every 10 s: promtool test rules hbase.yaml
# The expression "ever" counts the distinct alerts that have fired, which is the number of notifications.
rule_files: [../recording.yaml, ../alerts.yaml]
evaluation_interval: 10s
group_eval_order: [hquorum-recording, hquorum-hbase, hquorum]
tests:
  - name: a hang pages at once, and not again when the session expires and the recovery is stuck
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m1",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m1"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="C1",name="server-not-answering",severity="critical"}', values: _x6 1+0x1 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m1",cluster="/hbase",rule="C1",name="server-not-answering",severity="critical"}', values: _x7 1+0x2 stale}
      - {series: 'hquorum_doctor_problem_subjects{job="hquorum",instance="m0",cluster="/hbase",rule="C1",name="server-not-answering",severity="critical"}', values: _x6 1+0x6 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="R6",name="session-near-expiry",severity="critical"}', values: _x8 1+0x4 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="R13",name="server-down",severity="warning"}', values: _x13 1+0x106 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m1",cluster="/hbase",rule="R13",name="server-down",severity="warning"}', values: _x14 1+0x105 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="A5",name="regions-offline",severity="critical"}', values: _x20 1+0x99 stale}
    promql_expr_test:
      - expr: &ever count by (alertname, quorum, rule, new) (max_over_time(ALERTS{alertstate="firing",alertname=~"HquorumHBase.*"}[30m]))
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical",quorum="x"}', value: 1}
      - expr: &firing count by (alertname, rule, new) (ALERTS{alertstate="firing",alertname=~"HquorumHBase.*"})
        eval_time: 3m20s
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical"}', value: 1}
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical"}', value: 1}
      - expr: *firing
        eval_time: 23m
        exp_samples: []
    alert_rule_test:
      - eval_time: 60s
        alertname: HquorumHBaseCritical
        exp_alerts:
          - exp_labels: {job: hquorum, quorum: x, cluster: /hbase, severity: critical}
            exp_annotations:
              summary: "HBase /hbase: C1 server-not-answering"
              description: "`hquorum doctor` has the details, and says what to do."
              runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasecritical
      - eval_time: 10m
        alertname: HquorumHBaseCritical
        exp_alerts:
          - exp_labels: {job: hquorum, quorum: x, cluster: /hbase, severity: critical}
            exp_annotations:
              summary: "HBase /hbase: A5 regions-offline"
              description: "`hquorum doctor` has the details, and says what to do."
              runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasecritical
  - name: two causes at once send one page that names both
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="M2",name="no-master",severity="critical"}', values: _x6 1+0x173 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="A5",name="regions-offline",severity="critical"}', values: _x6 1+0x173 stale}
    promql_expr_test:
      - expr: *ever
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical",quorum="x"}', value: 1}
    alert_rule_test:
      - eval_time: 90s
        alertname: HquorumHBaseCritical
        exp_alerts:
          - exp_labels: {job: hquorum, quorum: x, cluster: /hbase, severity: critical}
            exp_annotations:
              summary: "HBase /hbase: A5 regions-offline, M2 no-master"
              description: "`hquorum doctor` has the details, and says what to do."
              runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasecritical
  - name: a server that is still down after the outage is a warning
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="R6",name="session-near-expiry",severity="critical"}', values: _x6 1+0x6 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="R13",name="server-down",severity="warning"}', values: _x13 1+0x166 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples: []
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseWarning",rule="R13"}', value: 1}
  - name: short problems raise nothing
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="M2",name="no-master",severity="critical"}', values: _x6 1+0x1 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="R13",name="server-down",severity="warning"}', values: _x6 1+0x23 stale}
    promql_expr_test:
      - expr: *ever
        eval_time: 29m
        exp_samples: []
  - name: a standing warning hides neither another rule, nor another case of its own
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m1",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m1"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="R13",name="server-down",severity="warning"}', values: 1+0x89 2+0x89 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="P3",name="replication-stalled",severity="warning"}', values: _x60 1+0x119 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m1",cluster="/hbase",rule="P3",name="replication-stalled",severity="warning"}', values: _x62 1+0x117 stale}
    promql_expr_test:
      - expr: *ever
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseWarning",rule="R13",quorum="x"}', value: 1}
          - {labels: '{alertname="HquorumHBaseWarning",rule="P3",quorum="x"}', value: 1}
          - {labels: '{alertname="HquorumHBaseWarning",rule="R13",quorum="x",new="true"}', value: 1}
    alert_rule_test:
      - eval_time: 16m
        alertname: HquorumHBaseWarning
        exp_alerts:
          - exp_labels: {job: hquorum, quorum: x, cluster: /hbase, severity: warning, rule: R13, name: server-down}
            exp_annotations:
              summary: "HBase /hbase: R13 server-down"
              description: "`hquorum doctor` has the details, and says what to do."
              runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasewarning
          - exp_labels: {job: hquorum, quorum: x, cluster: /hbase, severity: warning, rule: P3, name: replication-stalled}
            exp_annotations:
              summary: "HBase /hbase: P3 replication-stalled"
              description: "`hquorum doctor` has the details, and says what to do."
              runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasewarning
  - name: servers that fail together and return one by one are one warning
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="R13",name="server-down",severity="warning"}', values: 1+0x5 3+0x83 2+0x89 stale}
    promql_expr_test:
      - expr: *ever
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseWarning",rule="R13",quorum="x"}', value: 1}
  - name: a warning does not end while its problem is a consequence
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="R13",name="server-down",severity="warning"}', values: 1+0x59 stale _x29 1+0x29 stale}
      - {series: 'hquorum_doctor_problem_subjects{job="hquorum",instance="m0",cluster="/hbase",rule="R13",name="server-down",severity="warning"}', values: 1+0x119 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="M2",name="no-master",severity="critical"}', values: _x60 1+0x29 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseWarning",rule="R13"}', value: 1}
          - {labels: '{alertname="HquorumHBaseCritical"}', value: 1}
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseWarning",rule="R13"}', value: 1}
      - expr: *firing
        eval_time: 23m
        exp_samples: []
  - name: a standing critical problem hides neither a later one, nor replication
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="T5",name="cluster-id-changed",severity="critical"}', values: 1+0x179 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="P3",name="replication-stalled",severity="warning"}', values: _x6 1+0x33 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="R6",name="session-near-expiry",severity="critical"}', values: _x90 1+0x7 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="A5",name="regions-offline",severity="critical"}', values: _x110 1+0x69 stale}
    promql_expr_test:
      - expr: *ever
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical",quorum="x"}', value: 1}
          - {labels: '{alertname="HquorumHBaseCritical",quorum="x",new="true"}', value: 1}
          - {labels: '{alertname="HquorumHBaseWarning",rule="P3",quorum="x"}', value: 1}
    alert_rule_test:
      - eval_time: 16m
        alertname: HquorumHBaseCritical
        exp_alerts:
          - exp_labels: {job: hquorum, quorum: x, cluster: /hbase, severity: critical}
            exp_annotations:
              summary: "HBase /hbase: R6 session-near-expiry, T5 cluster-id-changed"
              description: "`hquorum doctor` has the details, and says what to do."
              runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasecritical
          - exp_labels: {job: hquorum, quorum: x, cluster: /hbase, severity: critical, new: "true"}
            exp_annotations:
              summary: "HBase /hbase has a new problem: R6 session-near-expiry"
              description: "`hquorum doctor` has the details, and says what to do."
              runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasecritical
  - name: a member that restarts neither ends nor repeats an alert
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="M2",name="no-master",severity="critical"}', values: 1+0x89 stale _x5 1+0x83 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="P3",name="replication-stalled",severity="warning"}', values: 1+0x89 stale _x5 1+0x83 stale}
      - {series: 'hquorum_doctor_problem_subjects{job="hquorum",instance="m0",cluster="/hbase",rule="P3",name="replication-stalled",severity="warning"}', values: 1+0x89 stale _x5 1+0x83 stale}
    promql_expr_test:
      - expr: *ever
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical",quorum="x"}', value: 1}
          - {labels: '{alertname="HquorumHBaseWarning",rule="P3",quorum="x"}', value: 1}
      - expr: *firing
        eval_time: 15m50s
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical"}', value: 1}
          - {labels: '{alertname="HquorumHBaseWarning",rule="P3"}', value: 1}
      - expr: *firing
        eval_time: 16m20s
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical"}', value: 1}
          - {labels: '{alertname="HquorumHBaseWarning",rule="P3"}', value: 1}
  - name: the old view of a member that is cut off counts only while no other serves
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 0+0x180}
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m1",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m1"}', values: 1+0x89 0+0x90}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="M2",name="no-master",severity="critical"}', values: 1+0x179 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical"}', value: 1}
  - name: two quorums and a dashboard that runs by itself each have their own page
    interval: 10s
    input_series:
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m0",quorum="x"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m0"}', values: 1+0x180}
      - {series: 'hquorum_quorum_info{job="hquorum",instance="m1",quorum="y"}', values: 1+0x180}
      - {series: 'hquorum_serving{job="hquorum",instance="m1"}', values: 1+0x180}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m0",cluster="/hbase",rule="M2",name="no-master",severity="critical"}', values: 1+0x179 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="m1",cluster="/hbase",rule="M2",name="no-master",severity="critical"}', values: 1+0x179 stale}
      - {series: 'hquorum_doctor_causes{job="hquorum",instance="d",cluster="/hbase",rule="M2",name="no-master",severity="critical"}', values: 1+0x179 stale}
    promql_expr_test:
      - expr: *ever
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="HquorumHBaseCritical",quorum="x"}', value: 1}
          - {labels: '{alertname="HquorumHBaseCritical",quorum="y"}', value: 1}
          - {labels: '{alertname="HquorumHBaseCritical"}', value: 1}
