# Alerts for Meridian. Each job is one cluster.
#
# An edge may be cut off and out of date, so the critical alerts about the cluster and its services leave edges out.
#
# The comment above a rule says what the alert means, and its description says what to do. `make docs` builds
# docs/alerts.md from both. Links that start with /docs lead to the manual, which every node serves.
groups:
  - name: meridian-traffic
    rules:
      # Some or all clients have no available endpoint and get the [last resort](/docs/traffic/steering#when-every-server-is-down), or queries
      # do not reach the service. The alert also fires if a drain sends clients to the last resort.
      #
      # See [A service is down](/docs/operate/troubleshooting#a-service-is-down).
      - alert: MeridianServiceDown
        expr: max by (job, service) (meridian_service_state{state="down"} unless on (job, instance) meridian_node_edge == 1) == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Some clients of {{ $labels.service }} have no healthy endpoint"
          description: "Run `meridian status` for the cause, and `meridian explain SERVICE` for the answers. Then repair or undrain a server."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianservicedown

      # Meridian is sending traffic to drained endpoints, because the service has no other endpoints left.
      - alert: MeridianServiceDrained
        expr: max by (job, service) (meridian_service_state{state="drained"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service }} returns drained endpoints because it has no others"
          description: "Do not start maintenance on the drained servers, because they still get traffic. Undrain them, or add a pool."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianservicedrained

      # Services beyond `metrics.maxServices` are down, so the alert cannot name them.
      - alert: MeridianUnlistedServicesDown
        expr: |
          max by (job) (
            meridian_services{state="down"} > 0
            unless on (job, instance)
            meridian_services{state="down"} == on (job, instance) sum by (job, instance) (meridian_service_state{state="down"})
            unless on (job, instance) meridian_node_edge == 1
          )
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Services without metrics of their own have no healthy endpoint"
          description: "Find the failed endpoints with `meridian get health`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianunlistedservicesdown

      # A region's endpoints are down.
      #
      # See [A region is down](/docs/operate/troubleshooting#a-region-is-down).
      - alert: MeridianRegionDown
        expr: |
          max by (job, region) (
            meridian_region_endpoints{state="down", region!=""} > 0
            unless on (job, instance, region) meridian_region_endpoints{state=~"up|degraded"} > 0
            unless on (job, instance) meridian_node_edge == 1
          )
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "No endpoint in {{ $labels.region }} is up"
          description: "Check that the other regions can carry the load. To control when traffic returns, run `meridian drain region/NAME`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianregiondown

      # A pool has fewer available endpoints than its `minAvailable` requires, or failures have left it without a
      # service's clients.
      - alert: MeridianPoolDown
        expr: max by (job, pool) (meridian_pool_state{state="down"}) == 1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "Pool {{ $labels.pool }} has fewer endpoints than its minAvailable"
          description: "Run `meridian describe pool/NAME`, and repair or undrain its endpoints."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpooldown

      # So many endpoints are down that Meridian [serves all of them](/docs/traffic/health#keep-a-failing-pool), healthy or not, to
      # avoid overloading the few that are left in the pool.
      - alert: MeridianPoolPanic
        expr: max by (job, pool) (meridian_pool_panic unless on (job, instance) meridian_node_edge == 1) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} is below its panicThreshold and serves failed endpoints"
          description: "Look for a broken monitor, or a dependency that the endpoints share. If they really have failed, drain the pool."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpoolpanic

      # A pool fails a share of its probes.
      #
      # See [A pool is unreliable](/docs/operate/troubleshooting#a-pool-is-unreliable).
      - alert: MeridianPoolUnreliable
        expr: max by (job, pool) (meridian_pool_unreliable_failure_ratio)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Pool {{ $labels.pool }} fails {{ $value | humanizePercentage }} of its probes"
          description: "Run `meridian get health`. The pool's clients leave only if another pool is clearly better."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpoolunreliable

      # A pool or region that has clients is above its [high watermark](/docs/traffic/capacity#declare-a-capacity).
      - alert: MeridianOverloaded
        expr: max by (job) (meridian_findings{code="overloaded", severity="critical", planned="false"} unless on (job, instance) meridian_node_edge == 1) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "A pool or region with clients is above its capacity"
          description: "Run `meridian status` and `meridian capacity`, then add capacity or undrain servers."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianoverloaded

      # The servers of a service [fail in turn](/docs/operate/troubleshooting#servers-fail-in-turn), each soon after it gets clients.
      - alert: MeridianCascadingFailure
        expr: max by (job) (meridian_findings{code="cascading", severity="critical", planned="false"} unless on (job, instance) meridian_node_edge == 1) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The servers of a service fail in turn, which looks like an overload"
          description: "Run `meridian status`, then add capacity or reduce the load."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancascadingfailure

      # Access logs show that an endpoint [fails most of its requests](/docs/traffic/health#errors-that-probes-cannot-see). It passes its probes, so nothing
      # fails over.
      - alert: MeridianRequestsFailing
        expr: max by (job) (meridian_findings{code="failing-requests", severity="critical", planned="false"} unless on (job, instance) meridian_node_edge == 1) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "An endpoint passes its probes, but fails most of its requests"
          description: "Run `meridian status`, then repair or drain the endpoint."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianrequestsfailing

      # A scheduled drain [was refused](/docs/operate/troubleshooting#a-scheduled-drain-was-refused) when it was due.
      - alert: MeridianControlRefused
        expr: max by (job) (meridian_findings{code="control-refused", severity="critical", planned="false"} unless on (job, instance) meridian_node_edge == 1) > 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "A scheduled drain was refused when it was due"
          description: "Stop the planned work, because the servers still have clients. Then run `meridian status`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancontrolrefused

      # A scheduled drain [gives way](/docs/operate/troubleshooting#a-scheduled-drain-gives-way), because some of its clients have no other working server.
      - alert: MeridianDrainWithoutDestination
        expr: max by (job) (meridian_findings{code="no-destination", severity="critical", planned="false"} unless on (job, instance) meridian_node_edge == 1) > 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "A scheduled drain has not moved all its clients"
          description: "Stop the planned work, because the servers still have clients. Then run `meridian status`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandrainwithoutdestination

      # A step of a real failover has failed, and the run [waits for an operator](/docs/operate/failover#when-a-run-pauses).
      - alert: MeridianFailoverPaused
        expr: max by (job) (meridian_findings{code="failover-paused", severity="critical", planned="false"} unless on (job, instance) meridian_node_edge == 1) > 0
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: "A real failover is paused"
          description: "Run `meridian status`, and then retry the step, skip it or abort the run."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianfailoverpaused

      # Clients are still sent to an unreliable pool.
      - alert: MeridianUnreliablePoolInUse
        expr: max by (job) (meridian_findings{code="unreliable", severity="critical", planned="false"} unless on (job, instance) meridian_node_edge == 1) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Clients are sent to an unreliable pool"
          description: "Run `meridian status`, which names the pool and says why its clients stay. Then repair or drain it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianunreliablepoolinuse

      # An endpoint is failing its health checks.
      - alert: MeridianEndpointDown
        expr: max by (job, pool, endpoint, region) (meridian_endpoint_state{state="down"}) == 1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "Endpoint {{ $labels.pool }}/{{ $labels.endpoint }} is down"
          description: "Run `meridian probe POOL/ENDPOINT` to see what fails."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianendpointdown

      # An endpoint keeps going down and up, and has failed three times in 30 minutes.
      - alert: MeridianEndpointFlapping
        expr: max by (job, pool, endpoint) (changes(meridian_endpoint_state{state="down"}[30m])) >= 6
        labels: {severity: warning}
        annotations:
          summary: "Endpoint {{ $labels.pool }}/{{ $labels.endpoint }} failed three times in 30 minutes"
          description: "Drain it until it is stable, or raise the monitor's `timeout` or `fall`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianendpointflapping

      # An endpoint's TLS certificate has less than 7 days left, and less than a quarter of its lifetime.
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

      # A drain or other [control](/docs/traffic/drain#share-or-force) has been in place for more than a day.
      - alert: MeridianControlForgotten
        expr: time() - min by (job, action, target) (meridian_control_start_timestamp_seconds) > 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.action }} of {{ $labels.target }} has been in force for over a day"
          description: "Run `meridian get controls` to see who set it and why. End it with `meridian undrain` or `meridian lift`, or make the change permanent in the configuration."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancontrolforgotten

      # A gradual drain has paused because of one of its [conditions](/docs/traffic/drain#conditions).
      - alert: MeridianControlPaused
        expr: max by (job, action, target) (meridian_control_paused) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The gradual {{ $labels.action }} of {{ $labels.target }} is paused"
          description: "Run `meridian get controls`, then fix the condition that paused the drain, or undrain its target."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancontrolpaused

      # A drill has failed or expired within the last hour.
      - alert: MeridianDrillFailed
        expr: time() - max by (job, plan) (meridian_drill_last_end_timestamp_seconds{result=~"failed|expired"}) < 3600
        labels: {severity: warning}
        annotations:
          summary: "A drill of {{ $labels.plan }} failed"
          description: "Find it with `meridian drill list`, and read `meridian drill report ID`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandrillfailed

      # A [signal](/docs/traffic/monitors#signals) has not been sent again in time.
      - alert: MeridianSignalStale
        expr: max by (job) (meridian_node_stale_signals) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A signal is no longer refreshed"
          description: "Find it with `meridian get signals`, and restart the program that sends it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansignalstale

      # Losing one region or provider would take another over its [capacity](/docs/traffic/capacity), or leave clients with
      # nowhere to go.
      - alert: MeridianCapacityShort
        expr: min by (job) (meridian_capacity_headroom_ratio) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Losing one region or provider would overload another, or strand clients"
          description: "Run `meridian capacity`, and add capacity where it is short."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancapacityshort

      # Meridian cannot predict the effect of losing some region or provider.
      - alert: MeridianCapacityUnknown
        expr: min by (job) (meridian_capacity_unknown_losses) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The loads after losing a region or provider cannot be predicted"
          description: "Run `meridian capacity` to see which loads or capacities are missing, and supply them."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancapacityunknown

      # A pool of database servers has had no primary for a minute. Meridian's own finding `no-primary` turns critical earlier.
      - alert: MeridianDatabaseWithoutPrimary
        expr: max by (job, pool) (meridian_database_without_primary_seconds unless on (job, instance) meridian_node_edge == 1) > 60
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} has no primary"
          description: "Check the database's failover manager, or promote a replica."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandatabasewithoutprimary

      # [Several servers](/docs/traffic/databases#competing-primaries) of a database accept writes.
      - alert: MeridianDatabaseCompetingPrimaries
        expr: max by (job, pool) (meridian_database_primaries unless on (job, instance) meridian_node_edge == 1) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Pool {{ $labels.pool }} has several primaries"
          description: "Run `meridian status`, which says where writers are sent, and which server to stop if that is known."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandatabasecompetingprimaries

  - name: meridian-cluster
    rules:
      # Prometheus cannot scrape a node.
      #
      # See [Restart a node](/docs/operate/nodes#restart-a-node).
      - alert: MeridianNodeDown
        expr: up{job=~".*meridian.*"} == 0 unless on (job, instance) last_over_time(meridian_node_edge[1d]) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: "Run `meridian cluster status`. If the node is fine, check the token that Prometheus uses. Otherwise restart the node."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodedown

      # Some [edges](/docs/operate/edges) cannot be scraped, have no leader, are behind, or have a fault that would be
      # critical on a voter. An edge that has not been scraped for a day moves to `MeridianNodeDown`.
      - alert: MeridianEdgesFailing
        expr: |
          count by (job) (
            group by (job, instance) (
              up == 0
              or meridian_node_leaderless_seconds > 10
              or meridian_node_behind_seconds > 10
              or meridian_node_published_index < on (job) group_left max by (job) (meridian_node_published_index offset 1m)
              or meridian_node_journal_failed == 1
              or meridian_raft_healthy == 0
              or meridian_node_compile_failed == 1
              or meridian_node_crash_loop == 1
              or meridian_node_stalled == 1
            )
            and on (job, instance) last_over_time(meridian_node_edge[1d]) == 1
          )
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Edges that are down, cut off or behind: {{ $value }}"
          description: "Run `meridian cluster status`. Drains wait for an edge that is off until you run `meridian cluster confirm-stopped`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianedgesfailing

      # Prometheus cannot scrape any node, apart from edges.
      - alert: MeridianClusterUnreachable
        expr: |
          max by (job) (up{job=~".*meridian.*"} unless on (job, instance) last_over_time(meridian_node_edge[1d]) == 1) == 0
            or absent(up{job=~".*meridian.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape any voter"
          description: "Query the nodes with `dig`. If they answer, check the token and the job name in Prometheus's scrape configuration."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianclusterunreachable

      # A node has no leader, so it accepts no changes.
      #
      # See [When the majority is lost](/docs/operate/emergencies#when-the-majority-is-lost).
      - alert: MeridianNoLeader
        expr: meridian_node_leaderless_seconds > 10 unless on (job, instance) meridian_node_edge == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader"
          description: "DNS still works. Check that the nodes can reach each other on the cluster port, or restore the majority."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannoleader

      # A node has a leader, but its answers may lack drains and other changes. It
      # [fails over by itself](/docs/traffic/health#island-mode).
      - alert: MeridianNodeOutOfSync
        expr: meridian_node_behind_seconds > 10 unless meridian_node_leaderless_seconds > 10 unless on (job, instance) meridian_node_edge == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is behind the cluster"
          description: "Run `meridian cluster check` for the cause."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodeoutofsync

      # Losing one more node would block all changes.
      #
      # See [Replace a node](/docs/operate/nodes#replace-a-node).
      - alert: MeridianNoSpareVoter
        expr: max by (job) (meridian_node_spare_voters and meridian_raft_voters >= 3) <= 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The cluster cannot afford to lose another node"
          description: "Stop any maintenance, and bring back or replace the missing node."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannosparevoter

      # Meridian cannot mark some endpoints up or down, because too few members are reporting probe results.
      - alert: MeridianVerdictsFrozen
        expr: max by (job) (meridian_node_spare_vantages) < 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Too few vantages report, so some endpoints cannot fail over"
          description: "Bring back the members that `meridian cluster check` names. Until then, drain failed endpoints yourself."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianverdictsfrozen

      # The cluster keeps electing new leaders.
      #
      # See [Slow links](/docs/operate/nodes#slow-links).
      - alert: MeridianLeaderFlapping
        expr: max by (job) (changes(meridian_raft_term[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "The cluster keeps holding elections"
          description: "Look for packet loss and slow disks, or configure the cluster for slow links."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianleaderflapping

      # A node has not applied the changes of more than a minute ago.
      #
      # See [A node lags](/docs/operate/troubleshooting#a-node-lags).
      - alert: MeridianNodeBehind
        expr: |
          meridian_node_published_index < on (job) group_left max by (job) (meridian_node_published_index offset 1m)
            unless on (job, instance) meridian_node_edge == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} serves a state that is over a minute old"
          description: "Check the node's log and its link to the leader. Meanwhile it may answer with drained or failed endpoints."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodebehind

      # A node cannot write to its [data directory](/docs/reference/formats#the-data-directory).
      - alert: MeridianStorageFailing
        expr: (meridian_node_journal_failed == 1 or meridian_raft_healthy == 0) unless on (job, instance) meridian_node_edge == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot store changes"
          description: "Read its log. Free space in the data directory, or replace the disk."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianstoragefailing

      # A node could not build DNS answers from the latest change, and is still serving its previous answers.
      #
      # See [A change hits a bug](/docs/operate/troubleshooting#a-change-hits-a-bug).
      - alert: MeridianCompileFailed
        expr: meridian_node_compile_failed == 1 unless on (job, instance) meridian_node_edge == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot compile the state and serves old answers"
          description: "Take back the change that `meridian cluster check` names, and report the logged error as a bug."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancompilefailed

      # A node's scheduled backups are failing.
      - alert: MeridianBackupFailing
        expr: meridian_node_backup_failed == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Scheduled backups fail on {{ $labels.instance }}"
          description: "Run `meridian cluster status` for the cause. Check `backup.dir` and the passphrase file."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianbackupfailing

      # A certificate, geolocation or ACME file [cannot be loaded](/docs/reference/node#broken-files).
      - alert: MeridianFileBroken
        expr: meridian_node_file_failed > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load one of its files"
          description: "Replace the file that `meridian cluster check` names. No restart is needed."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianfilebroken

      # A running node has stopped answering another at its [DNS address](/docs/reference/node#the-dns-address).
      - alert: MeridianPeerDNSSilent
        expr: meridian_node_dns_silent_peers > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A running node no longer answers DNS queries from {{ $labels.instance }}"
          description: "Check the firewall and the log of the node that `meridian cluster check` names."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpeerdnssilent

      # One of a node's own certificates has less than 14 days left, and less than a quarter of its lifetime.
      # `meridian cluster check` warns earlier.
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
          description: "Replace the certificate's files; no restart is needed. If it should have been renewed automatically, the node's log says why that failed."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancertificateexpiring

      # A node cannot renew its ACME certificate.
      - alert: MeridianCertificateRenewalFailing
        expr: meridian_acme_renewal_failing == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot obtain its certificate by ACME"
          description: "Read the CA's error in the log, and check the zone's delegation and CAA records."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancertificaterenewalfailing

      # The configuration and zones are near the [limit that the smallest node's memory sets](/docs/reference/limits#when-the-configuration-is-too-large).
      # Beyond it, changes that add to them are refused.
      - alert: MeridianMemoryLow
        expr: max by (job) (meridian_node_state_memory_bytes / (meridian_node_state_memory_limit_bytes > 0)) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The configuration and zones take {{ $value | humanizePercentage }} of the memory that the smallest node has for them"
          description: "Run `meridian status` to see what is large. Give every node more memory, or delete something."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianmemorylow

      # A node has [crashed repeatedly](/docs/reference/guarantees#crash-loops), and has paused its probes and transfers.
      - alert: MeridianCrashLoop
        expr: max_over_time(meridian_node_crash_loop[5m]) == 1 unless on (job, instance) last_over_time(meridian_node_edge[1d]) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} keeps crashing and has paused its probes"
          description: "Look in its log for a panic or an out-of-memory kill, and remove the monitor, pool or secondary zone that causes it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancrashloop

      # A node has [stopped probing, or stopped updating its answers](/docs/operate/troubleshooting#a-node-is-slow-or-stuck).
      - alert: MeridianNodeStalled
        expr: meridian_node_stalled == 1 unless on (job, instance) meridian_node_edge == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has stopped probing or publishing"
          description: "Run `meridian cluster check` for the cause. Run `meridian debug` against the node, then restart it."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodestalled

      # A node reaches none of its [reference targets](/docs/traffic/health#reference-targets). It suspects its own network, and
      # has stopped voting on health.
      - alert: MeridianVantageAbstaining
        expr: meridian_probe_abstaining == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reaches none of its reference targets"
          description: "Check its outbound network and its reference targets."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianvantageabstaining

      # A node is [not allowed](/docs/traffic/health#allowed-addresses) or [not able](/docs/traffic/health#voting) to probe
      # some endpoints.
      - alert: MeridianProbesRefused
        expr: sum by (job, instance) (rate(meridian_probe_samples_total{result="refused"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} may not probe some endpoints"
          description: "Run `meridian probe POOL/ENDPOINT` for the cause. A node probes private addresses only if you list them in `probing.allow`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianprobesrefused

      # A node cannot send its probes on time.
      #
      # See [Add an agent](/docs/operate/nodes#add-an-agent).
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
      # A node answers more than 1% of queries with SERVFAIL.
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

      # A node dropped queries that had waited for more than 2 seconds.
      - alert: MeridianQueriesStalled
        expr: sum by (job, instance) (rate(meridian_dns_dropped_total{reason="stale"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped queries that waited over 2 seconds"
          description: "Look for CPU throttling, swapping or a paused virtual machine."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianqueriesstalled

      # A node keeps [limiting the rate](/docs/reference/node#rate-limits) of its responses.
      #
      # See [Log queries with dnstap](/docs/operate/monitoring#log-queries-with-dnstap).
      - alert: MeridianRateLimiting
        expr: sum by (job, instance) (rate(meridian_dns_dropped_total{reason="limit"}[5m]) or rate(meridian_dns_slipped_total[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps rate-limiting responses"
          description: "Find the source of the queries with dnstap. If it is a real resolver, add it to `dns.rateLimit.exempt`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianratelimiting

      # A query triggered a bug.
      - alert: MeridianQueryPanics
        expr: sum by (job, instance) (rate(meridian_dns_panics_total[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped queries because of a bug"
          description: "Report the stack trace from the node's log."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianquerypanics

      # A node is dropping query samples.
      - alert: MeridianDnstapDropping
        expr: sum by (job, instance) (rate(meridian_dnstap_samples_total{result="dropped"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping dnstap samples"
          description: "DNS is unaffected. Restart the collector, or raise `dnstap.every` so that fewer queries are sampled."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandnstapdropping

  - name: meridian-zones
    rules:
      # The parent zone has a DS record that matches none of the zone's keys.
      - alert: MeridianDSWithoutKey
        expr: max by (job, zone) (meridian_dnssec_ds_without_key unless on (job, instance) meridian_node_edge == 1) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The parent's DS for {{ $labels.zone }} matches no key"
          description: "Validating resolvers reject the zone. At the registrar, remove the DS record, or replace it with the one that `meridian zone ds ZONE` prints."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandswithoutkey

      # A zone is signed, but after a day the parent zone still has not published its DS record.
      - alert: MeridianKeyWithoutDS
        expr: max by (job, zone) (meridian_dnssec_key_without_ds) == 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.zone }} has waited a day for its DS"
          description: "Give the registrar the record that `meridian zone ds ZONE` prints."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiankeywithoutds

      # A node cannot renew a zone's DNSSEC signatures.
      - alert: MeridianSignaturesExpiring
        expr: min by (job, instance) (meridian_dnssec_signature_expiry_timestamp_seconds) - time() < 300
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot renew the signatures of a zone"
          description: "Check the node's clock and log. If you cannot fix the problem quickly, stop the node so that resolvers use the others."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansignaturesexpiring

      # A node cannot use a zone's private key, and answers SERVFAIL.
      #
      # See [Replace a node](/docs/operate/nodes#replace-a-node).
      - alert: MeridianSigningFailing
        expr: sum by (job, instance) (rate(meridian_dnssec_signing_failures_total[5m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers SERVFAIL because it cannot sign"
          description: "Read the node's log, and replace the node if its data is damaged."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansigningfailing

      # A node cannot sign new answers fast enough, so resolvers have to retry over TCP.
      #
      # See [Log queries with dnstap](/docs/operate/monitoring#log-queries-with-dnstap).
      - alert: MeridianSigningOverloaded
        expr: sum by (job, instance) (rate(meridian_dnssec_signing_deferred_total{reason="budget"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is over its CPU budget for signing"
          description: "Look for a flood of random names with dnstap, or add CPU."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansigningoverloaded

      # A catalog zone no longer lists some zones. The removal
      # [looks like a mistake](/docs/reference/catalogs#held-changes), so Meridian waits for your approval.
      - alert: MeridianCatalogHeld
        expr: max by (job, zone) (meridian_secondary_catalog_held) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Catalog {{ $labels.zone }} dropped zones, and their removal needs approval"
          description: "The zones are still served. Repair the catalog on its primary, or run `meridian zone secondary approve CATALOG` to delete them."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancatalogheld

      # A [catalog zone](/docs/reference/catalogs#held-changes) lists new zones that would take names from your other
      # zones, so they are not served.
      - alert: MeridianCatalogMembersHeld
        expr: max by (job, zone) (meridian_secondary_catalog_held_members) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Catalog {{ $labels.zone }} has new members that need approval"
          description: "List them with `meridian zone secondary status CATALOG`. To accept one, delegate it in its parent zone, or run `meridian zone secondary approve CATALOG --member ZONE`."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancatalogmembersheld

      # A [secondary zone](/docs/zones/secondary) cannot be refreshed, and will expire if that lasts.
      #
      # See [A zone has expired](/docs/operate/troubleshooting#a-zone-has-expired).
      - alert: MeridianSecondaryRefreshFailing
        expr: max by (job, zone) (meridian_secondary_zone_refresh_failing) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.zone }} cannot be refreshed from its primaries"
          description: "Check that the primaries are up, allow transfers to every node, and have the same TSIG key."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondaryrefreshfailing

      # A secondary zone expires within a day, or has expired.
      - alert: MeridianSecondaryZoneExpiring
        expr: |
          min by (job, zone) (meridian_secondary_zone_expiry_timestamp_seconds unless on (job, instance) meridian_node_edge == 1) - time() < 86400
            and max by (job, zone) (meridian_secondary_zone_refresh_failing) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.zone }} expires within a day, or is not being served"
          description: "Repair the transfers from its primary at once, because an expired zone gets SERVFAIL."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondaryzoneexpiring

      # The DNSSEC signatures in a zone that Meridian copies expire within a day.
      - alert: MeridianSecondarySignaturesExpiring
        expr: min by (job, zone) (meridian_secondary_zone_signature_expiry_timestamp_seconds > 0 unless on (job, instance) meridian_node_edge == 1) - time() < 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The primary's signatures for {{ $labels.zone }} expire within a day"
          description: "Re-sign the zone on its primary, and raise the serial."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondarysignaturesexpiring

      # A nameserver that copies a zone from Meridian has had an outdated version of it for more than ten minutes.
      - alert: MeridianSecondaryLagging
        expr: max by (job, zone, secondary) (meridian_transfer_secondary_lag_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.secondary }} is behind on {{ $labels.zone }}"
          description: "Read the secondary's log. Check that it receives NOTIFY and may transfer the zone."
          runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondarylagging
