# Alert rules for Prometheus: list this file under rule_files. The rules do not depend on a job name or on custom labels.
# Each alert links to the manual on an agent that is up, preferably of the same cluster, or else to the alerts page of Prometheus.
groups:
  - name: quorate
    rules:
      # The address of the manual on each agent that is up. It has the host and port that Prometheus scrapes, or the agent's own if
      # the label "instance" has no port. To link to your own copy, use this expression instead:
      #   label_replace(vector(1), "url", "https://wiki.example.org/quorate", "", "")
      - record: quorate:manual
        expr: |
          group by (cluster, url) (
            label_replace(
              label_replace(
                label_join(quorate_http_info, "both", " ", "url", "instance"),
                "url", "$1$2", "both", "(https?://).* (.+:[0-9]+)"),
              "url", "$1/ui/manual", "url", "(.+)"))

      - alert: QuorateNoPrimary
        expr: sum by (cluster) (quorate_is_primary) == 0 unless max by (cluster) (quorate_standby_cluster) == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Clients cannot write in {{ $labels.cluster }}"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratenoprimary{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateSourceIsPrimary
        expr: max by (cluster) (quorate_problem{code="source_is_primary"}) == 1
        labels:
          severity: critical
        annotations:
          summary: "Both {{ $labels.cluster }} and its former source have a primary"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratesourceisprimary{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateSourceUnavailable
        expr: max by (cluster) (quorate_problem{code="source_unavailable"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The standby cluster {{ $labels.cluster }} finds no primary among its source hosts"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratesourceunavailable{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateNoMajority
        expr: max by (cluster) (2 * quorate_members_reachable > bool quorate_members) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No agent of {{ $labels.cluster }} can reach a majority"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratenomajority{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateClusterSilent
        expr: count by (cluster) (last_over_time(quorate_members[1d])) unless count by (cluster) (quorate_members)
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No agent of {{ $labels.cluster }} responds to Prometheus"
          description: "Either all agents are down, or a firewall or network partition blocks their HTTP port. Run 'clusterctl status' on a node."
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quorateclustersilent{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateNodeUnreachable
        expr: max by (cluster) (quorate_members - quorate_members_reachable) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A node of {{ $labels.cluster }} is unreachable"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratenodeunreachable{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateTooFewCopies
        expr: quorate_acknowledgements_missing > 0 and quorate_is_primary == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Writes in {{ $labels.cluster }} are replicated to fewer standbys than configured"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratetoofewcopies{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateWritesWait
        expr: quorate_writes_wait == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Commits in {{ $labels.cluster }} are waiting: too few standbys are streaming"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratewriteswait{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateWritesRefused
        expr: quorate_writes_refused == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The primary {{ $labels.node }} of {{ $labels.cluster }} refuses clients or their writes"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratewritesrefused{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuoratePrimaryUnfit
        expr: quorate_problem{code=~"unfit_.+", severity="critical"} == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The primary {{ $labels.node }} of {{ $labels.cluster }} cannot serve all its data: {{ $labels.code }}"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quorateprimaryunfit{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateDiskFull
        expr: quorate_disk_space_exhausted == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A volume on {{ $labels.node }} of {{ $labels.cluster }} is almost full"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratediskfull{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateArchiveStuck
        expr: max by (cluster) (quorate_alarm_archive_stuck) == 1
        labels:
          severity: critical
        annotations:
          summary: "WAL archiving of {{ $labels.cluster }} hangs or fails"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratearchivestuck{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateBackupUnusable
        expr: label_replace({__name__=~"quorate_alarm_(backup_damaged|backup_missing|backup_overdue|proof_failed|archive_gap|repository_full|repository_unavailable|repository_outdated)"}, "alarm", "$1", "__name__", "quorate_alarm_(.+)") == 1 or quorate_repo2_alarm{alarm=~"backup_damaged|backup_missing|backup_overdue|proof_failed|archive_gap|repository_full|repository_unavailable|repository_outdated"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Backups of {{ $labels.cluster }} may not be restorable: {{ $labels.alarm }}{{ with $labels.repo }} in repo{{ . }}{{ end }} on {{ $labels.node }}"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratebackupunusable{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateArchivingOff
        expr: max by (cluster) (quorate_alarm_archiving_off) == 1
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: "Backups of {{ $labels.cluster }} are configured, but archive_mode is off"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratearchivingoff{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateArchiverMissing
        expr: max by (cluster) (quorate_problem{code="archiver_missing"}) == 1
        labels:
          severity: critical
        annotations:
          summary: "The primary of {{ $labels.cluster }} has no archiver"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratearchivermissing{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateCommitsMissing
        expr: max by (cluster) (quorate_problem{code="rewind_refused"}) == 1
        labels:
          severity: critical
        annotations:
          summary: "A standby of {{ $labels.cluster }} has WAL that the primary has lost"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratecommitsmissing{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateBackupTrouble
        expr: label_replace({__name__=~"quorate_alarm_.+", __name__!~"quorate_alarm_(archive_stuck|archiving_off|backup_damaged|backup_missing|backup_overdue|proof_failed|archive_gap|repository_full|repository_unavailable|repository_outdated)"}, "alarm", "$1", "__name__", "quorate_alarm_(.+)") == 1 or quorate_repo2_alarm{alarm!~"archiving_off|backup_damaged|backup_missing|backup_overdue|proof_failed|archive_gap|repository_full|repository_unavailable|repository_outdated"} == 1
        labels:
          severity: warning
        annotations:
          summary: "Backups of {{ $labels.cluster }}: {{ $labels.alarm }}{{ with $labels.repo }} in repo{{ . }}{{ end }} on {{ $labels.node }}"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratebackuptrouble{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateWraparoundNear
        expr: quorate_wraparound_near == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }} is approaching transaction ID or multixact wraparound"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratewraparoundnear{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateDiskSpaceLow
        expr: quorate_disk_space_low == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A volume on {{ $labels.node }} of {{ $labels.cluster }} is low on space"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratediskspacelow{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateServerStateUnknown
        expr: quorate_server_check_failed == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The agent on {{ $labels.node }} of {{ $labels.cluster }} cannot check its PostgreSQL"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quorateserverstateunknown{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateReplayStopped
        expr: quorate_replay_stopped == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} does not replay WAL"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratereplaystopped{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateStandbyLags
        expr: quorate_lag_bytes > 16 * 1024 * 1024
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} is {{ $value | humanize1024 }}B behind the primary"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratestandbylags{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateRenewalsSlow
        expr: quorate_renewal_worst_seconds > 1 and quorate_is_primary == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} needs up to {{ $value | humanizeDuration }} to renew its lease"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoraterenewalsslow{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateStandbyUnfit
        expr: quorate_problem{code=~"unfit_.+", scope="node", severity="warning"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The standby {{ $labels.node }} of {{ $labels.cluster }} cannot serve all its data: {{ $labels.code }}"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratestandbyunfit{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateNodeDegraded
        expr: max_over_time(quorate_degraded_seconds[1m]) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} is degraded: {{ $labels.resource }} has delays of {{ $value | humanizeDuration }}"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratenodedegraded{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateNodeHasProblems
        expr: quorate_problems > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} reports a problem"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratenodehasproblems{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateSlotAtRisk
        expr: max by (cluster, slot) (quorate_slot_at_risk) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Replication slot {{ $labels.slot }} of {{ $labels.cluster }} is lost, or a failover could lose it"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quorateslotatrisk{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateScheduledOperationFailed
        expr: max by (cluster) (quorate_problem{code="scheduled_operation_failed"}) == 1
        labels:
          severity: warning
        annotations:
          summary: "A scheduled switchover or restart of {{ $labels.cluster }} failed"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratescheduledoperationfailed{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateClientCertificateExpires
        expr: min by (cluster) (quorate_client_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "A client certificate of {{ $labels.cluster }} expires within 14 days"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quorateclientcertificateexpires{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuoratePaused
        expr: max by (cluster) (quorate_paused) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }} is paused: there is no automatic failover"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratepaused{{ else }}{{ $externalURL }}/alerts{{ end }}'

      - alert: QuorateNewEpoch
        expr: max by (cluster) (quorate_epoch) > min_over_time((max by (cluster) (quorate_epoch) > 0)[10m:10s]) unless max by (cluster) (quorate_standby_cluster) == 1
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.cluster }} had a failover or a switchover, and is in epoch {{ $value }}"
          runbook_url: '{{ with printf "quorate:manual{cluster=%q} or quorate:manual" $labels.cluster | query }}{{ first . | label "url" }}/alerts.html#quoratenewepoch{{ else }}{{ $externalURL }}/alerts{{ end }}'
