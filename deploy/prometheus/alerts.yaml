# Alerts for hquorum; recording.yaml has the rules that they lean on. Thresholds are for an HBase whose sessions last 90 s.
groups:
  - name: hquorum
    rules:
      - alert: HquorumDown
        expr: up{job=~".*hquorum.*"} == 0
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
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}{{ with $labels.quorum }} (quorum {{ . }}){{ end }} survives no further failure"
          description: "`hquorum doctor` names the members that are missing."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumsurvivesnofailure
      - alert: HquorumNotServing
        # This alert and the next are about one server. HquorumNobodyServes pages for an outage.
        expr: hquorum_serving == 0 and hquorum_read_only == 0
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "hquorum on {{ $labels.instance }} does not serve clients"
          description: "It sends its clients to other servers. /readyz says why."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumnotserving
      - alert: HquorumReadOnly
        expr: hquorum_read_only == 1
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
        expr: hquorum_storage_trouble == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "the database of hquorum on {{ $labels.instance }} accepts no writes"
          description: "/readyz says why. Usually it has reached its quota."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumstoragetrouble
      - alert: HquorumDataDamaged
        expr: hquorum_storage_damaged == 1 or hquorum_backend_damaged_members > 0
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "hquorum on {{ $labels.instance }} has found damaged data"
          description: "/readyz says where. Save a snapshot before you restart the server."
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
      - alert: HquorumBackendAlarm
        expr: hquorum_backend_alarms > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "etcd member {{ $labels.endpoint }} has raised an alarm"
          description: "etcd refuses writes as long as there is an alarm."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumbackendalarm
      - alert: HquorumBackendMemberDown
        expr: hquorum_backend_up == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "etcd member {{ $labels.endpoint }} does not report its status"
          description: "If another member fails, etcd may lose its majority."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumbackendmemberdown
      - alert: HquorumDatabaseNearlyFull
        expr: instance:hquorum_database:fullness > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the database of hquorum on {{ $labels.instance }} is at {{ $value | humanizePercentage }} of its quota"
          description: "When it reaches the quota, etcd refuses all writes."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumdatabasenearlyfull
      - alert: HquorumQuorumNeedsCare
        # The findings that no other alert covers: a slow member, certificates, lost writes, compaction and endpoints.
        expr: max by (job, namespace, rule, name) (hquorum_quorum_problems{rule=~"Q2|Q6|Q10|Q18|Q19"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the doctor reports {{ $labels.rule }} {{ $labels.name }} for {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }}"
          description: "`hquorum doctor` says what to do."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumquorumneedscare
      - alert: HquorumStoreSilent
        expr: hquorum_store_silence_seconds > 3
        for: 10s
        labels:
          severity: warning
        annotations:
          summary: "etcd has not answered hquorum on {{ $labels.instance }} for {{ $value | humanizeDuration }}"
          description: "After five ticks (10 s), hquorum disconnects its clients."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumstoresilent
      - alert: HquorumStoreSlow
        expr: instance_call:hquorum_store_call_seconds:p99_5m{call="commit"} > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "a commit takes {{ $value | humanizeDuration }} on {{ $labels.instance }} (p99)"
          description: "Usually etcd's disk or the network between its members is slow."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumstoreslow
      - alert: HquorumStoreFailures
        expr: sum by (job, namespace, instance) (instance_call:hquorum_store_failures:rate5m) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} calls a second to etcd fail for hquorum on {{ $labels.instance }}"
          description: "hquorum_store_failures_total shows which calls fail, and why."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumstorefailures
      - alert: HquorumReplicaLags
        expr: hquorum_replica_lag_seconds > 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "hquorum on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind etcd"
          description: "Clients that read from it see data of that age."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumreplicalags
      - alert: HquorumSlowRequests
        expr: rate(hquorum_slow_requests_total[5m]) > 0.2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "some requests to hquorum on {{ $labels.instance }} take longer than a second"
          description: "Traces show which ones (--trace-endpoint)."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumslowrequests
      - alert: HquorumCommitConflicts
        expr: rate(hquorum_commit_conflicts_total[5m]) > 0.5 * rate(hquorum_commit_batches_total[5m]) and rate(hquorum_commit_conflicts_total[5m]) > 5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "half of the write batches of hquorum on {{ $labels.instance }} have conflicts"
          description: "Several servers write the same znodes at the same time."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumcommitconflicts
      - alert: HquorumSessionsExpire
        expr: increase(hquorum_sessions_expired_total[5m]) > 10 and increase(hquorum_sessions_expired_total[5m]) > 0.1 * hquorum_sessions
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} sessions expired on {{ $labels.instance }} within five minutes"
          description: "Region servers abort when their sessions expire. `hquorum rs --dead` shows which ones left, and why."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumsessionsexpire
      - alert: HquorumSessionsNearExpiry
        expr: hquorum_sessions_near_expiry > 3 and hquorum_sessions_near_expiry > 0.05 * hquorum_sessions
        for: 10s
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} sessions on {{ $labels.instance }} are about to expire"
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
      - alert: HquorumHBaseCritical
        expr: max by (job, namespace, cluster) (hquorum_hbase_verdict{state="critical"}) > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "the HBase cluster {{ $labels.cluster }} has a critical problem"
          description: "`hquorum status` names the cause, and says what to do."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasecritical
      - alert: HquorumHBaseWarning
        # It includes critical, so that it does not end when things get worse.
        expr: max by (job, namespace, cluster) (hquorum_hbase_verdict{state=~"warning|critical"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the HBase cluster {{ $labels.cluster }} has had a problem for five minutes"
          description: "`hquorum status` names the cause, and says what to do."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumhbasewarning
      - alert: HquorumRegionsUnavailable
        # HquorumHBaseCritical pages for this. It is for routes that go by its name.
        expr: max by (job, namespace, cluster) (hquorum_doctor_problem_subjects{rule=~"A3|A5|A6"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "clients cannot use some regions of the HBase cluster {{ $labels.cluster }}"
          description: "`hquorum doctor` names the regions, and says what to do."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumregionsunavailable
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
      - alert: HquorumEtcdNoLeader
        expr: etcd_server_has_leader == 0 or hquorum_backend_has_leader{endpoint!="embedded"} == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "the etcd{{ with $labels.endpoint }} at {{ . }}{{ end }} of hquorum on {{ $labels.instance }} has no leader"
          description: "Most of its members are down or cut off."
          runbook_url: https://github.com/hquorum/hquorum/blob/main/docs/observability.md#hquorumetcdnoleader
      - alert: HquorumEtcdLeaderChanges
        expr: |
          increase(etcd_server_leader_changes_seen_total[1h]) > 4
          or max without (endpoint) (changes(hquorum_backend_raft_term{endpoint!="embedded"}[1h])) > 4
        labels:
          severity: warning
        annotations:
          summary: "the etcd of hquorum on {{ $labels.instance }} changed its leader {{ $value | humanize }} times in an hour"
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
