# Alerts for hquorum, which need recording.yaml. Thresholds are for an HBase whose sessions last 90 s.
#
# One trouble raises one alert. So an alert for something that all members see is grouped by quorum, and one about a
# member is silent while nobody serves.
groups:
  - name: hquorum
    rules:
      - alert: HquorumDown
        expr: |
          up{job=~".*hquorum.*"} == 0 unless on (job, namespace, instance) instance:hquorum_outage:info
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "hquorum on {{ $labels.instance }} cannot be scraped"
          description: "The server is down, or Prometheus cannot reach its --admin-listen address."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumdown
      - alert: HquorumTargetsGone
        # Servers that were removed on purpose are no longer expected by the others.
        expr: |
          max_over_time(namespace:hquorum_targets:count[1d]) - namespace:hquorum_targets:count > 0
          unless min by (job, namespace) (hquorum_quorum_members_present - hquorum_quorum_members_expected) >= 0
          unless on (job, namespace) ALERTS{alertname="HquorumNobodyServes"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus has lost {{ $value }} of the targets of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}"
          description: "A pod that is pending, evicted or deleted is not scraped, so HquorumDown does not fire for it."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumtargetsgone
      - alert: HquorumSurvivesNoFailure
        # A member that is cut off knows less than the others. A single server never survives a failure.
        expr: |
          max by (job, namespace, quorum) (
            (hquorum_quorum_failures_survived and hquorum_quorum_members_expected > 1)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          ) <= 0
          unless quorum:hquorum_member_alerts:count
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} survives no further failure"
          description: "`hquorum doctor` names the members that are missing."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumsurvivesnofailure
      - alert: HquorumNotServing
        # This alert and the next are about one server. HquorumNobodyServes pages for an outage.
        expr: |
          hquorum_serving == 0 and hquorum_read_only == 0
          unless on (job, namespace, instance) instance:hquorum_outage:info
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "hquorum on {{ $labels.instance }} does not serve clients"
          description: "It sends its clients to other servers. /readyz says why."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumnotserving
      - alert: HquorumReadOnly
        expr: |
          hquorum_read_only == 1 unless on (job, namespace, instance) instance:hquorum_outage:info
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "hquorum on {{ $labels.instance }} is read-only"
          description: "It cannot reach etcd, and accepts no writes. /readyz says for how long."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumreadonly
      - alert: HquorumNobodyServes
        # By quorum, unless a server that names none may be serving it. Otherwise by job and namespace, which also works
        # when all targets are gone.
        expr: |
          (
            quorum:hquorum_serving:sum == 0
            unless on (job, namespace)
            (hquorum_serving == 1 unless on (job, namespace, instance) instance:hquorum_quorum:info)
          )
          or on (job, namespace)
          (sum by (job, namespace) (hquorum_serving) or 0 * namespace:hquorum_targets:count) == 0
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "no hquorum server of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} accepts writes"
          description: "Bring back a majority of etcd's members. HBase's sessions do not expire meanwhile, but region servers with replication peers abort after about 20 s."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumnobodyserves
      - alert: HquorumStorageTrouble
        expr: |
          max by (job, namespace, quorum) (
            (hquorum_storage_trouble == 1 or hquorum_backend_alarms > 0)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
          unless on (job, namespace, quorum) ALERTS{alertname="HquorumDataDamaged"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "the database of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} accepts no writes"
          description: "`hquorum doctor` says why. Usually it has reached its quota."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumstoragetrouble
      - alert: HquorumDataDamaged
        expr: |
          max by (job, namespace, quorum) (
            (hquorum_storage_damaged == 1 or hquorum_backend_damaged_members > 0)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} has found damaged data"
          description: "`hquorum doctor` says where. Save a snapshot before you restart a server."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumdatadamaged
      - alert: HquorumDiskTrouble
        expr: hquorum_disk_trouble == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "the disk of {{ $labels.dir }} on {{ $labels.instance }} is slow or fails"
          description: "Writes at this server wait for it. /readyz says how long a flush takes."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumdisktrouble
      - alert: HquorumBackendMemberDown
        # A server whose embedded etcd fails does not serve.
        expr: |
          max by (job, namespace, quorum, endpoint) (
            (hquorum_backend_up{endpoint!="embedded"} == 0 or hquorum_backend_has_leader{endpoint!="embedded"} == 0)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
            and on (job, namespace, instance) hquorum_serving == 1
          )
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "etcd member {{ $labels.endpoint }} of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} does not answer, or has no leader"
          description: "If another member fails, etcd may lose its majority."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumbackendmemberdown
      - alert: HquorumDatabaseNearlyFull
        expr: |
          max by (job, namespace, quorum) (
            (instance:hquorum_database:fullness > 0.8)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the database of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} is at {{ $value | humanizePercentage }} of its quota"
          description: "When it reaches the quota, etcd refuses all writes."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumdatabasenearlyfull
      - alert: HquorumQuorumNeedsCare
        # The findings that no other alert covers: a slow member, certificates, lost writes, compaction and endpoints.
        expr: |
          max by (job, namespace, quorum, rule, name) (
            (hquorum_quorum_problems{rule=~"Q2|Q6|Q10|Q18|Q19"} > 0)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
          unless on (job, namespace, quorum, rule) label_replace(quorum:hquorum_member_alerts:count, "rule", "Q2", "", "")
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the doctor reports {{ $labels.rule }} {{ $labels.name }} for {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }}"
          description: "`hquorum doctor` says what to do."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumquorumneedscare
      - alert: HquorumStoreSlow
        expr: |
          max by (job, namespace, quorum) (
            (instance_call:hquorum_store_call_seconds:p99_5m{call="commit"} > 0.25)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "a commit takes {{ $value | humanizeDuration }} on {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} (p99)"
          description: "Usually etcd's disk or the network between its members is slow."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumstoreslow
      - alert: HquorumStoreFailures
        # The rate remembers an outage for five minutes.
        expr: |
          max by (job, namespace, quorum) (
            (sum by (job, namespace, instance) (instance_call:hquorum_store_failures:rate5m) > 0.1
              and on (job, namespace, instance) min_over_time(hquorum_serving[5m]) == 1)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} calls a second to etcd fail for a server of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }}"
          description: "hquorum_store_failures_total shows which calls fail, and why."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumstorefailures
      - alert: HquorumReplicaLags
        expr: |
          hquorum_replica_lag_seconds > 1 and hquorum_serving == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "hquorum on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind etcd"
          description: "Clients that read from it see data of that age."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumreplicalags
      - alert: HquorumSlowRequests
        expr: |
          max by (job, namespace, quorum) (
            (rate(hquorum_slow_requests_total[5m]) > 0.2 and min_over_time(hquorum_serving[5m]) == 1)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "some requests to {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} take longer than a second"
          description: "Traces show which ones (--trace-endpoint)."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumslowrequests
      - alert: HquorumCommitConflicts
        expr: |
          max by (job, namespace, quorum) (
            (rate(hquorum_commit_conflicts_total[5m]) > 5
              and rate(hquorum_commit_conflicts_total[5m]) > 0.5 * rate(hquorum_commit_batches_total[5m]))
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "half of the write batches of a server of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} have conflicts"
          description: "Several servers write the same znodes at the same time."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumcommitconflicts
      - alert: HquorumSessionsExpire
        expr: |
          max by (job, namespace, quorum) (
            (increase(hquorum_sessions_expired_total[5m]) > 10
              and increase(hquorum_sessions_expired_total[5m]) > 0.1 * hquorum_sessions)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} sessions expired on one server of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} within five minutes"
          description: "Region servers abort when their sessions expire. `hquorum rs --dead` shows which ones left, and why."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumsessionsexpire
      - alert: HquorumSessionsNearExpiry
        expr: |
          max by (job, namespace, quorum) (
            (hquorum_sessions_near_expiry > 3 and hquorum_sessions_near_expiry > 0.05 * hquorum_sessions)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
        for: 10s
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} sessions on one server of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} are about to expire"
          description: "Their clients are silent, because of long GC pauses or a network failure."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumsessionsnearexpiry
      - alert: HquorumWrongCrashVerdict
        expr: |
          max by (job, namespace, quorum) (
            hquorum_crash_detection_paused * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
            or on (job, namespace, instance) hquorum_crash_detection_paused
          ) == 1
        labels:
          severity: critical
        annotations:
          summary: "hquorum took a living server for crashed, and has paused crash detection for its cluster"
          description: "`hquorum crash-detection status` shows the server."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumwrongcrashverdict
      - alert: HquorumConnectionsRejected
        expr: rate(connection_rejected[5m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "hquorum on {{ $labels.instance }} refuses connections because of a limit"
          description: "Usually one address has more connections than --max-client-cnxns allows."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumconnectionsrejected
      - alert: HquorumFileDescriptors
        expr: open_file_descriptor_count > 0.85 * max_file_descriptor_count
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "hquorum on {{ $labels.instance }} has nearly reached its limit of open files"
          description: "At the limit, it cannot accept connections."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumfiledescriptors
      - alert: HquorumEtcdLeaderChanges
        expr: |
          max by (job, namespace, quorum) (
            (increase(etcd_server_leader_changes_seen_total[1h]) > 4
              or changes(hquorum_backend_raft_term{endpoint!="embedded"}[1h]) > 4)
            * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
          )
        labels:
          severity: warning
        annotations:
          summary: "the etcd of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} changed its leader {{ $value | humanize }} times in an hour"
          description: "Members miss each other's heartbeats if a disk or the network is slow."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumetcdleaderchanges
      - alert: HquorumObserverFailed
        expr: hquorum_observer_failed == 1 or increase(hquorum_observer_panics_total[10m]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "the part {{ $labels.part }} of hquorum on {{ $labels.instance }} has panicked or hangs"
          description: "Clients are not affected, but what hquorum says about HBase may be missing or old."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumobserverfailed
      # The alerts about HBase. With new="true", they report a problem that a standing alert would hide.
      - alert: HquorumHBaseWarning
        # While a critical alert lasts, a new warning about servers or regions is probably a part of that trouble. An
        # alert that has fired does not end when its problem becomes critical, or the consequence of a worse one.
        expr: |
          max without (severity) (cluster_rule:hquorum_doctor_causes:max{severity="warning"})
          unless (
            max without (severity) (cluster_rule:hquorum_doctor_causes:max{rule=~"[MRACT].*"})
            and on (job, namespace, quorum, cluster) ALERTS{alertname="HquorumHBaseCritical"}
          )
          or max by (job, namespace, quorum, cluster, rule, name) (
            ALERTS{alertname="HquorumHBaseWarning", alertstate="firing", new=""}
            and on (job, namespace, cluster, rule) max_over_time(hquorum_doctor_problem_subjects{severity!="info"}[2m])
            and on (job, namespace, quorum, cluster) max_over_time(cluster_rule:hquorum_doctor_causes:max{severity!="info"}[2m])
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "HBase {{ $labels.cluster }}: {{ $labels.rule }} {{ $labels.name }}"
          description: "`hquorum doctor` has the details, and says what to do."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasewarning
      - alert: HquorumHBaseWarning
        expr: |
          cluster_rule:hquorum_doctor_causes:max{severity="warning"} > cluster_rule:hquorum_doctor_causes:max offset 10m
          unless (
            cluster_rule:hquorum_doctor_causes:max{rule=~"[MRACT].*"}
            and on (job, namespace, quorum, cluster) ALERTS{alertname="HquorumHBaseCritical"}
          )
        for: 5m
        labels:
          severity: warning
          new: "true"
        annotations:
          summary: "HBase {{ $labels.cluster }}: {{ $labels.rule }} {{ $labels.name }} now has {{ $value }} cases"
          description: "`hquorum doctor` has the details, and says what to do."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasewarning
  # A hung server must page within 60 s. The doctor needs up to 47 s, and a scrape 10 s. So these rules run often, and
  # have their recording rules before them.
  - name: hquorum-hbase
    interval: 2s
    rules:
      # What any member finds. One that does not serve has an old view, and counts only if none serves. A dashboard
      # that runs by itself names no quorum.
      - record: cluster_rule:hquorum_doctor_causes:max
        expr: |
          max by (job, namespace, quorum, cluster, rule, name, severity) (
            hquorum_doctor_causes * on (job, namespace, instance) group_left (quorum) hquorum_quorum_info
            unless on (job, namespace, instance) (
              hquorum_quorum_info and on (job, namespace, instance) hquorum_serving == 0
              and on (job, namespace, quorum) (hquorum_quorum_info and on (job, namespace, instance) hquorum_serving == 1)
            )
            or (hquorum_doctor_causes unless on (job, namespace, instance) hquorum_quorum_info)
          )
      # The critical causes that have lasted for 30 s. A server that does not answer (C1) has had its time already.
      - record: cluster_rule:hquorum_doctor_causes:critical
        expr: |
          cluster_rule:hquorum_doctor_causes:max{severity="critical"} and cluster_rule:hquorum_doctor_causes:max offset 30s
          or
          cluster_rule:hquorum_doctor_causes:max{severity="critical"}
          and on (job, namespace, cluster) hquorum_doctor_problem_subjects{rule="C1", severity="critical"}
      # The causes that have just appeared or grown. Within ten minutes of a page, they count as a part of its trouble.
      - record: cluster_rule:hquorum_doctor_causes:new
        expr: |
          cluster_rule:hquorum_doctor_causes:critical
          unless cluster_rule:hquorum_doctor_causes:critical <= max_over_time(cluster_rule:hquorum_doctor_causes:critical[10m] offset 10s)
          and on (job, namespace, quorum, cluster) ALERTS_FOR_STATE{alertname="HquorumHBaseCritical", new=""} < time() - 600
      - alert: HquorumHBaseCritical
        # The rule is no label, because it changes as a trouble goes on, and each new label would page again. The two
        # minutes bridge the gaps between those stages.
        expr: count by (job, namespace, quorum, cluster) (max_over_time(cluster_rule:hquorum_doctor_causes:critical[2m]))
        labels:
          severity: critical
        annotations:
          summary: >-
            HBase {{ $labels.cluster }}:
            {{ range $i, $cause := printf `max_over_time(cluster_rule:hquorum_doctor_causes:critical{job=%q, namespace=%q, quorum=%q, cluster=%q}[2m])`
            $labels.job $labels.namespace $labels.quorum $labels.cluster | query | sortByLabel "rule" -}}
            {{ if $i }}, {{ end }}{{ $cause.Labels.rule }} {{ $cause.Labels.name }}{{ end }}
          description: "`hquorum doctor` has the details, and says what to do."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasecritical
      - alert: HquorumHBaseCritical
        expr: |
          count by (job, namespace, quorum, cluster) (max_over_time(cluster_rule:hquorum_doctor_causes:new[10m]))
          and on (job, namespace, quorum, cluster) ALERTS_FOR_STATE{alertname="HquorumHBaseCritical", new=""} < time() - 600
        labels:
          severity: critical
          new: "true"
        annotations:
          summary: >-
            HBase {{ $labels.cluster }} has a new problem:
            {{ range $i, $cause := printf `max_over_time(cluster_rule:hquorum_doctor_causes:new{job=%q, namespace=%q, quorum=%q, cluster=%q}[10m])`
            $labels.job $labels.namespace $labels.quorum $labels.cluster | query | sortByLabel "rule" -}}
            {{ if $i }}, {{ end }}{{ $cause.Labels.rule }} {{ $cause.Labels.name }}{{ end }}
          description: "`hquorum doctor` has the details, and says what to do."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasecritical
