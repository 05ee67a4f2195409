# Recording rules for hquorum. Load them beside alerts.yaml:
#
#   rule_files: [recording.yaml, alerts.yaml]
groups:
  - name: hquorum-recording
    rules:
      - record: instance_kind:hquorum_request_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (job, namespace, instance, kind, le) (rate(hquorum_request_seconds_bucket[5m])))
      - record: instance_call:hquorum_store_call_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (job, namespace, instance, call, le) (rate(hquorum_store_call_seconds_bucket[5m])))
      - record: instance_call:hquorum_store_failures:rate5m
        expr: sum by (job, namespace, instance, call) (rate(hquorum_store_failures_total[5m]))
      - record: instance:hquorum_commit_writes:rate5m
        expr: rate(hquorum_commit_writes_total[5m])
      - record: instance:hquorum_commit_batch_writes:mean5m
        expr: rate(hquorum_commit_batch_writes_sum[5m]) / rate(hquorum_commit_batch_writes_count[5m])
      - record: instance:hquorum_database:fullness
        expr: max by (job, namespace, instance) (hquorum_database_size_bytes / hquorum_database_quota_bytes)
      # The quorum of each target. One that is down keeps the quorum that it named last.
      - record: instance:hquorum_quorum:info
        expr: |
          max by (job, namespace, instance, quorum) (hquorum_quorum_info)
          or on (job, namespace, instance)
          (instance:hquorum_quorum:info and on (job, namespace, instance) up)
      # How many servers of a quorum accept writes.
      - record: quorum:hquorum_serving:sum
        expr: |
          sum by (job, namespace, quorum) (
            instance:hquorum_quorum:info * on (job, namespace, instance) group_left () hquorum_serving
            or 0 * instance:hquorum_quorum:info
          )
      # A pod without an address is no target, and has no series at all. This one stays for a day, with 0 for no target.
      - record: namespace:hquorum_targets:count
        expr: |
          count by (job, namespace) (up{job=~".*hquorum.*"})
          or 0 * count by (job, namespace) (last_over_time(up{job=~".*hquorum.*"}[1d]))
      # The targets for which HquorumNobodyServes is pending or fires.
      - record: instance:hquorum_outage:info
        expr: |
          count by (job, namespace, instance) (
            instance:hquorum_quorum:info and on (job, namespace, quorum) ALERTS{alertname="HquorumNobodyServes"}
            or up and on (job, namespace) ALERTS{alertname="HquorumNobodyServes", quorum=""}
          )
      # The quorums for which an alert already names a missing member.
      - record: quorum:hquorum_member_alerts:count
        expr: |
          count by (job, namespace, quorum) (
            instance:hquorum_quorum:info and on (job, namespace, instance) ALERTS{alertname=~"Hquorum(Down|NotServing|ReadOnly)"}
            or instance:hquorum_quorum:info and on (job, namespace, quorum) ALERTS{alertname="HquorumBackendMemberDown"}
            or instance:hquorum_quorum:info and on (job, namespace) ALERTS{alertname="HquorumTargetsGone"}
            or instance:hquorum_quorum:info and on (job, namespace, instance) instance:hquorum_outage:info
          )
