# Alerts for Meridian. Each job is one cluster. docs/alerts.md says what to do about each alert.
groups:
  - name: meridian-traffic
    rules:
      - alert: MeridianServiceDown
        expr: max by (job, service) (meridian_service_state{state="down"}) == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Some clients of {{ $labels.service }} have no healthy endpoint"
          description: "Clients get the last resort. Run `meridian explain SERVICE`, then repair an endpoint or lift a drain."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianservicedown

      - alert: MeridianServiceDrained
        expr: max by (job, service) (meridian_service_state{state="drained"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} returns drained endpoints because it has no others"
          description: "Hold off maintenance: the endpoints still get traffic. Lift the drain or add a pool."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianservicedrained

      - alert: MeridianUnlistedServicesDown
        expr: |
          max by (job) (
            meridian_services{state="down"} > 0
            unless on (job, instance)
            meridian_services{state="down"} == on (job, instance) sum by (job, instance) (meridian_service_state{state="down"})
          )
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Services without metrics of their own have no healthy endpoint"
          description: "They are beyond `metrics.maxServices`. Find the failed endpoints with `meridian get health`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianunlistedservicesdown

      - alert: MeridianRegionDown
        expr: |
          max by (job, region) (
            meridian_region_endpoints{state="down", region!=""} > 0
            unless on (job, instance, region) meridian_region_endpoints{state=~"up|degraded"} > 0
          )
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "No endpoint in {{ $labels.region }} is up"
          description: "Check that the other regions can carry the load. To control when traffic returns, run `meridian drain region/NAME`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianregiondown

      - alert: MeridianPoolDown
        expr: max by (job, pool) (meridian_pool_state{state="down"}) == 1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "Pool {{ $labels.pool }} has fewer endpoints than its minAvailable"
          description: "Run `meridian describe pool/NAME`, and repair or undrain its endpoints."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpooldown

      - alert: MeridianPoolPanic
        expr: max by (job, pool) (meridian_pool_panic) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} is below its panicThreshold and serves failed endpoints"
          description: "Look for a broken monitor or a shared dependency. If the failure is real, drain the pool."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpoolpanic

      - alert: MeridianPoolUnreliable
        expr: max by (job, pool) (meridian_pool_unreliable_failure_ratio)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Pool {{ $labels.pool }} fails {{ $value | humanizePercentage }} of its probes"
          description: "Run `meridian get health`. Its clients leave only if its monitor sets maxFailureRate."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpoolunreliable

      - alert: MeridianOverloaded
        expr: max by (job) (meridian_findings{code="overloaded", severity="critical", planned="false"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "A pool or region with clients is above its capacity"
          description: "Run `meridian status` and `meridian capacity`, then add capacity or lift a drain."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianoverloaded

      - alert: MeridianRequestsFailing
        expr: max by (job) (meridian_findings{code="failing-requests", severity="critical", planned="false"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "An endpoint passes its probes, but fails most of its requests"
          description: "Run `meridian status`, then repair or drain the endpoint."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianrequestsfailing

      - alert: MeridianControlRefused
        expr: max by (job) (meridian_findings{code="control-refused", severity="critical", planned="false"}) > 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "A scheduled drain was refused when it was due"
          description: "Its servers still have clients. Stop the planned work, and run `meridian status`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancontrolrefused

      - alert: MeridianUnreliablePoolInUse
        expr: max by (job) (meridian_findings{code="unreliable", severity="critical", planned="false"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Clients are sent to an unreliable pool"
          description: "Run `meridian status`, then repair or drain the pool."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianunreliablepoolinuse

      - alert: MeridianEndpointDown
        expr: max by (job, pool, endpoint, region) (meridian_endpoint_state{state="down"}) == 1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "Endpoint {{ $labels.pool }}/{{ $labels.endpoint }} is down"
          description: "Run `meridian probe POOL/ENDPOINT` to see what fails."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianendpointdown

      - alert: MeridianEndpointFlapping
        expr: max by (job, pool, endpoint) (changes(meridian_endpoint_state{state="down"}[30m])) >= 6
        labels: {severity: warning}
        annotations:
          summary: "Endpoint {{ $labels.pool }}/{{ $labels.endpoint }} failed three times in 30 minutes"
          description: "Drain it until it is stable, or raise the monitor's `timeout` or `fall`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianendpointflapping

      - alert: MeridianEndpointCertificateExpiring
        expr: |
          min by (job, pool, endpoint) (
            (meridian_endpoint_certificate_expiry_timestamp_seconds > 0) - time() < 7 * 86400
            unless meridian_endpoint_certificate_expiry_timestamp_seconds - time() > meridian_endpoint_certificate_lifetime_seconds / 4
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.pool }}/{{ $labels.endpoint }} expires within 7 days"
          description: "Renew it before clients and probes reject it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianendpointcertificateexpiring

      - alert: MeridianControlForgotten
        expr: time() - min by (job, action, target) (meridian_control_start_timestamp_seconds) > 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.action }} of {{ $labels.target }} has been in force for over a day"
          description: "Run `meridian get controls` to see who set it and why. Lift it, or change the configuration instead."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancontrolforgotten

      - alert: MeridianControlPaused
        expr: max by (job, action, target) (meridian_control_paused) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The gradual {{ $labels.action }} of {{ $labels.target }} is paused"
          description: "Run `meridian get controls`, then fix the condition that holds it or lift it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancontrolpaused

      - alert: MeridianDrillFailed
        expr: time() - max by (job, plan) (meridian_drill_last_end_timestamp_seconds{result=~"failed|expired"}) < 3600
        labels: {severity: warning}
        annotations:
          summary: "A drill of {{ $labels.plan }} failed"
          description: "Find it with `meridian drill list`, and read `meridian drill report ID`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandrillfailed

      - alert: MeridianSignalStale
        expr: max by (job) (meridian_node_stale_signals) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A signal is no longer refreshed"
          description: "Find it with `meridian get signals`, and restart its sender."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansignalstale

      - alert: MeridianCapacityShort
        expr: min by (job) (meridian_capacity_headroom_ratio) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Losing one region or provider would overload another, or strand clients"
          description: "Run `meridian capacity`, and add capacity where it is short."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancapacityshort

      - alert: MeridianCapacityUnknown
        expr: min by (job) (meridian_capacity_unknown_losses) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The loads after losing a region or provider cannot be predicted"
          description: "Run `meridian capacity`, and report the loads or set the capacities that it misses."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancapacityunknown

      - alert: MeridianDatabaseWithoutPrimary
        expr: max by (job, pool) (meridian_database_without_primary_seconds) > 60
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} has no primary"
          description: "Check the database's failover manager, or promote a replica."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandatabasewithoutprimary

      - alert: MeridianDatabaseCompetingPrimaries
        expr: max by (job, pool) (meridian_database_primaries) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} has several primaries"
          description: "Keep the one in `meridian_database_primary`, and stop the others."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandatabasecompetingprimaries

  - name: meridian-cluster
    rules:
      - alert: MeridianNodeDown
        expr: up{job=~".*meridian.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: "Run `meridian cluster status`. If the node is fine, check the scrape token; otherwise restart it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodedown

      - alert: MeridianClusterUnreachable
        expr: max by (job) (up{job=~".*meridian.*"}) == 0 or absent(up{job=~".*meridian.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape any node"
          description: "Query the nodes with `dig`. If they answer, check the scrape token and job name."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianclusterunreachable

      - alert: MeridianNoLeader
        expr: meridian_node_leaderless_seconds > 10
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader"
          description: "DNS still works, but changes do not. Check the cluster port, or restore the majority."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannoleader

      - alert: MeridianNodeOutOfSync
        expr: meridian_node_behind_seconds > 10 unless meridian_node_leaderless_seconds > 10
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is behind the cluster"
          description: "Its answers may lack drains and other changes. Run `meridian cluster check` for the cause."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodeoutofsync

      - alert: MeridianNoSpareVoter
        expr: max by (job) (meridian_node_spare_voters and meridian_raft_voters >= 3) <= 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The cluster cannot afford to lose another node"
          description: "Stop maintenance. Bring back or replace the missing node."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannosparevoter

      - alert: MeridianVerdictsFrozen
        expr: max by (job) (meridian_node_spare_vantages) < 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Too few vantages report, so some endpoints cannot fail over"
          description: "Bring back the members that `meridian cluster check` names. Until then, drain failed endpoints yourself."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianverdictsfrozen

      - alert: MeridianLeaderFlapping
        expr: max by (job) (changes(meridian_raft_term[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "The cluster keeps holding elections"
          description: "Look for packet loss and slow disks, or allow for slow links."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianleaderflapping

      - alert: MeridianNodeBehind
        expr: meridian_node_published_index < on (job) group_left max by (job) (meridian_node_published_index offset 1m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} serves a state that is over a minute old"
          description: "It may return drained or failed endpoints. Check its log and its link to the leader."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodebehind

      - alert: MeridianStorageFailing
        expr: meridian_node_journal_failed == 1 or meridian_raft_healthy == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot store changes"
          description: "Read its log. Free space in the data directory, or replace the disk."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianstoragefailing

      - alert: MeridianCompileFailed
        expr: meridian_node_compile_failed == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot compile the state and serves old answers"
          description: "Undo the last change, and report the logged error as a bug."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancompilefailed

      - alert: MeridianBackupFailing
        expr: meridian_node_backup_failed == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Scheduled backups fail on {{ $labels.instance }}"
          description: "Run `meridian cluster status` for the cause. Check `backup.dir` and the passphrase file."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianbackupfailing

      - alert: MeridianFileBroken
        expr: meridian_node_file_failed > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load one of its files"
          description: "Run `meridian cluster check` for its name, and replace it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianfilebroken

      - alert: MeridianPeerDNSSilent
        expr: meridian_node_dns_silent_peers > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A running node no longer answers DNS queries from {{ $labels.instance }}"
          description: "Run `meridian cluster check` for its name, and check its firewall."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpeerdnssilent

      - alert: MeridianCertificateExpiring
        expr: |
          min by (job, instance, use) (
            (meridian_node_certificate_expiry_seconds > 0) - time() < 14 * 86400
            unless meridian_node_certificate_expiry_seconds - time() > meridian_node_certificate_lifetime_seconds / 4
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} expires within 14 days"
          description: "Replace the files; no restart is needed. If it should renew by itself, the node's log says why it has not."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancertificateexpiring

      - alert: MeridianCertificateRenewalFailing
        expr: meridian_acme_renewal_failing == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot obtain its certificate by ACME"
          description: "Read the CA's error in the log, and check the zone's delegation and CAA records."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancertificaterenewalfailing

      - alert: MeridianCrashLoop
        expr: max_over_time(meridian_node_crash_loop[5m]) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} keeps crashing and has paused its probes"
          description: "Look in its log for a panic or an out-of-memory kill, and remove the monitor or secondary zone that causes it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancrashloop

      - alert: MeridianNodeStalled
        expr: meridian_node_stalled == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has stopped probing or publishing"
          description: "meridian cluster check names the cause. Run meridian debug against the node, then restart it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodestalled

      - alert: MeridianVantageAbstaining
        expr: meridian_probe_abstaining == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reaches none of its reference targets"
          description: "Check its outbound network and its reference targets."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianvantageabstaining

      - alert: MeridianProbesRefused
        expr: sum by (job, instance) (rate(meridian_probe_samples_total{result="refused"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} may not probe some endpoints"
          description: "Run `meridian probe POOL/ENDPOINT` for the cause. Private addresses need `probing.allow`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianprobesrefused

      - alert: MeridianProbesLate
        expr: sum by (job, instance) (rate(meridian_probe_late_total[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot keep up with its probes"
          description: "Add CPU or agents, or probe less often."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianprobeslate

  - name: meridian-dns
    rules:
      - alert: MeridianServerFailures
        expr: |
          sum by (job, instance) (rate(meridian_dns_responses_total{rcode="SERVFAIL"}[5m]))
            / sum by (job, instance) (rate(meridian_dns_responses_total[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers over 1% of queries with SERVFAIL"
          description: "Look for an expired secondary zone or a signing failure. `dig` shows the cause as an extended error."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianserverfailures

      - alert: MeridianQueriesStalled
        expr: sum by (job, instance) (rate(meridian_dns_dropped_total{reason="stale"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped queries that waited over 2 seconds"
          description: "Look for CPU throttling, swapping or a paused virtual machine."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianqueriesstalled

      - alert: MeridianRateLimiting
        expr: sum by (job, instance) (rate(meridian_dns_dropped_total{reason="limit"}[5m]) or rate(meridian_dns_slipped_total[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps rate-limiting responses"
          description: "Find the source with dnstap. If it is a real resolver, exempt it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianratelimiting

      - alert: MeridianQueryPanics
        expr: sum by (job, instance) (rate(meridian_dns_panics_total[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped queries because of a bug"
          description: "Report the stack trace in its log."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianquerypanics

      - alert: MeridianDnstapDropping
        expr: sum by (job, instance) (rate(meridian_dnstap_samples_total{result="dropped"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping dnstap samples"
          description: "DNS is unaffected. Restart the collector, or raise `dnstap.every`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandnstapdropping

  - name: meridian-zones
    rules:
      - alert: MeridianDSWithoutKey
        expr: max by (job, zone) (meridian_dnssec_ds_without_key) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The parent's DS for {{ $labels.zone }} matches no key"
          description: "Validating resolvers reject the zone. At the registrar, remove the DS or replace it with the one from `meridian zone ds ZONE`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandswithoutkey

      - alert: MeridianKeyWithoutDS
        expr: max by (job, zone) (meridian_dnssec_key_without_ds) == 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.zone }} has waited a day for its DS"
          description: "Give the registrar the record that `meridian zone ds ZONE` prints."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiankeywithoutds

      - alert: MeridianSignaturesExpiring
        expr: min by (job, instance) (meridian_dnssec_signature_expiry_timestamp_seconds) - time() < 300
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot renew the signatures of a zone"
          description: "Check the node's clock and log. If you cannot fix it quickly, stop it so that resolvers use the others."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansignaturesexpiring

      - alert: MeridianSigningFailing
        expr: sum by (job, instance) (rate(meridian_dnssec_signing_failures_total[5m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers SERVFAIL because it cannot sign"
          description: "It cannot use a private key. Read its log, and replace the node if its data is damaged."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansigningfailing

      - alert: MeridianSigningOverloaded
        expr: sum by (job, instance) (rate(meridian_dnssec_signing_deferred_total{reason="budget"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is over its CPU budget for signing"
          description: "Resolvers have to retry over TCP. Look for a flood of random names with dnstap, or add CPU."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansigningoverloaded

      - alert: MeridianCatalogHeld
        expr: max by (job, zone) (meridian_secondary_catalog_held) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Catalog {{ $labels.zone }} dropped zones, and their removal needs approval"
          description: "The zones are still served. Repair the catalog on its primary, or run `meridian zone secondary approve CATALOG`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancatalogheld

      - alert: MeridianCatalogMembersHeld
        expr: max by (job, zone) (meridian_secondary_catalog_held_members) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Catalog {{ $labels.zone }} has new members that need approval"
          description: "They would take names from other zones, and are not served. See `meridian zone secondary status CATALOG`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancatalogmembersheld

      - alert: MeridianSecondaryRefreshFailing
        expr: max by (job, zone) (meridian_secondary_zone_refresh_failing) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.zone }} cannot be refreshed from its primaries"
          description: "Check that the primaries are up, allow transfers to every node, and have the same TSIG key."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondaryrefreshfailing

      - alert: MeridianSecondaryZoneExpiring
        expr: |
          min by (job, zone) (meridian_secondary_zone_expiry_timestamp_seconds) - time() < 86400
            and max by (job, zone) (meridian_secondary_zone_refresh_failing) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.zone }} expires within a day, or is not being served"
          description: "Restore transfers now. An expired zone gets SERVFAIL."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondaryzoneexpiring

      - alert: MeridianSecondarySignaturesExpiring
        expr: min by (job, zone) (meridian_secondary_zone_signature_expiry_timestamp_seconds > 0) - time() < 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The primary's signatures for {{ $labels.zone }} expire within a day"
          description: "Re-sign the zone on its primary, and raise the serial."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondarysignaturesexpiring

      - alert: MeridianSecondaryLagging
        expr: max by (job, zone, secondary) (meridian_transfer_secondary_lag_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.secondary }} is behind on {{ $labels.zone }}"
          description: "Read the secondary's log. Check that it receives NOTIFY and may transfer the zone."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondarylagging
