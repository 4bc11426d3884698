# Run with: promtool test rules alerts_test.yml
# Each case is healthy at first, then breaks, then heals.
rule_files: [alerts.yml]
evaluation_interval: 5m
tests:
  - name: MeridianServiceDown
    interval: 1m
    input_series:
      - series: meridian_service_state{job="meridian", instance="ns1", service="www.example.com", state="down"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianServiceDown, eval_time: 45m}
      - alertname: MeridianServiceDown
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, service: www.example.com}
            exp_annotations:
              summary: "Some clients of www.example.com have no healthy endpoint"
              description: "Run `meridian status` for the cause, and `meridian explain SERVICE` for the answers. Then repair or undrain a server."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianservicedown
      - {alertname: MeridianServiceDown, eval_time: 130m}

  - name: MeridianServiceDrained
    interval: 1m
    input_series:
      - series: meridian_service_state{job="meridian", instance="ns1", service="www.example.com", state="drained"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianServiceDrained, eval_time: 45m}
      - alertname: MeridianServiceDrained
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, service: www.example.com}
            exp_annotations:
              summary: "www.example.com returns drained endpoints because it has no others"
              description: "Do not start maintenance on the drained servers, because they still get traffic. Undrain them, or add a pool."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianservicedrained
      - {alertname: MeridianServiceDrained, eval_time: 130m}

  - name: MeridianUnlistedServicesDown
    interval: 1m
    input_series:
      - series: meridian_services{job="meridian", instance="ns1", state="down"}
        values: 1x49 2x49 1x49
      - series: meridian_service_state{job="meridian", instance="ns1", service="www.example.com", state="down"}
        values: 1x49 1x49 1x49
    alert_rule_test:
      - {alertname: MeridianUnlistedServicesDown, eval_time: 45m}
      - alertname: MeridianUnlistedServicesDown
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "Services without metrics of their own have no healthy endpoint"
              description: "Find the failed endpoints with `meridian get health`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianunlistedservicesdown
      - {alertname: MeridianUnlistedServicesDown, eval_time: 130m}

  - name: MeridianRegionDown
    interval: 1m
    input_series:
      - series: meridian_region_endpoints{job="meridian", instance="ns1", region="eu", state="down"}
        values: 1x49 2x49 1x49
      - series: meridian_region_endpoints{job="meridian", instance="ns1", region="eu", state="up"}
        values: 1x49 0x49 1x49
    alert_rule_test:
      - {alertname: MeridianRegionDown, eval_time: 45m}
      - alertname: MeridianRegionDown
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, region: eu}
            exp_annotations:
              summary: "No endpoint in eu is up"
              description: "Check that the other regions can carry the load. To control when traffic returns, run `meridian drain region/NAME`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianregiondown
      - {alertname: MeridianRegionDown, eval_time: 130m}

  - name: MeridianPoolDown
    interval: 1m
    input_series:
      - series: meridian_pool_state{job="meridian", instance="ns1", pool="web", state="down"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianPoolDown, eval_time: 45m}
      - alertname: MeridianPoolDown
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, pool: web}
            exp_annotations:
              summary: "Pool web has fewer endpoints than its minAvailable"
              description: "Run `meridian describe pool/NAME`, and repair or undrain its endpoints."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpooldown
      - {alertname: MeridianPoolDown, eval_time: 130m}

  - name: MeridianPoolPanic
    interval: 1m
    input_series:
      - series: meridian_pool_panic{job="meridian", instance="ns1", pool="web"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianPoolPanic, eval_time: 45m}
      - alertname: MeridianPoolPanic
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, pool: web}
            exp_annotations:
              summary: "Pool web is below its panicThreshold and serves failed endpoints"
              description: "Look for a broken monitor, or a dependency that the endpoints share. If they really have failed, drain the pool."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpoolpanic
      - {alertname: MeridianPoolPanic, eval_time: 130m}

  - name: MeridianPoolUnreliable
    interval: 1m
    input_series:
      - series: meridian_pool_unreliable_failure_ratio{job="meridian", instance="ns1", pool="web"}
        values: _x50 0.5x49 stale
    alert_rule_test:
      - {alertname: MeridianPoolUnreliable, eval_time: 45m}
      - alertname: MeridianPoolUnreliable
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, pool: web}
            exp_annotations:
              summary: "Pool web fails 50% of its probes"
              description: "Run `meridian get health`. The pool's clients leave only if another pool is clearly better."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpoolunreliable
      - {alertname: MeridianPoolUnreliable, eval_time: 130m}

  - name: MeridianOverloaded
    interval: 1m
    input_series:
      - series: meridian_findings{job="meridian", instance="ns1", code="overloaded", severity="critical", planned="false"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianOverloaded, eval_time: 45m}
      - alertname: MeridianOverloaded
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "A pool or region with clients is above its capacity"
              description: "Run `meridian status` and `meridian capacity`, then add capacity or undrain servers."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianoverloaded
      - {alertname: MeridianOverloaded, eval_time: 130m}

  - name: MeridianCascadingFailure
    interval: 1m
    input_series:
      - series: meridian_findings{job="meridian", instance="ns1", code="cascading", severity="critical", planned="false"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianCascadingFailure, eval_time: 45m}
      - alertname: MeridianCascadingFailure
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "The servers of a service fail in turn, which looks like an overload"
              description: "Run `meridian status`, then add capacity or reduce the load."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancascadingfailure
      - {alertname: MeridianCascadingFailure, eval_time: 130m}

  - name: MeridianRequestsFailing
    interval: 1m
    input_series:
      - series: meridian_findings{job="meridian", instance="ns1", code="failing-requests", severity="critical", planned="false"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianRequestsFailing, eval_time: 45m}
      - alertname: MeridianRequestsFailing
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "An endpoint passes its probes, but fails most of its requests"
              description: "Run `meridian status`, then repair or drain the endpoint."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianrequestsfailing
      - {alertname: MeridianRequestsFailing, eval_time: 130m}

  - name: MeridianControlRefused
    interval: 1m
    input_series:
      - series: meridian_findings{job="meridian", instance="ns1", code="control-refused", severity="critical", planned="false"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianControlRefused, eval_time: 45m}
      - alertname: MeridianControlRefused
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "A scheduled drain was refused when it was due"
              description: "Stop the planned work, because the servers still have clients. Then run `meridian status`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancontrolrefused
      - {alertname: MeridianControlRefused, eval_time: 130m}

  - name: MeridianDrainWithoutDestination
    interval: 1m
    input_series:
      - series: meridian_findings{job="meridian", instance="ns1", code="no-destination", severity="critical", planned="false"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianDrainWithoutDestination, eval_time: 45m}
      - alertname: MeridianDrainWithoutDestination
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "A scheduled drain has not moved all its clients"
              description: "Stop the planned work, because the servers still have clients. Then run `meridian status`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandrainwithoutdestination
      - {alertname: MeridianDrainWithoutDestination, eval_time: 130m}

  - name: MeridianFailoverPaused
    interval: 1m
    input_series:
      - series: meridian_findings{job="meridian", instance="ns1", code="failover-paused", severity="critical", planned="false"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianFailoverPaused, eval_time: 45m}
      - alertname: MeridianFailoverPaused
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "A real failover is paused"
              description: "Run `meridian status`, and then retry the step, skip it or abort the run."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianfailoverpaused
      - {alertname: MeridianFailoverPaused, eval_time: 130m}

  - name: MeridianUnreliablePoolInUse
    interval: 1m
    input_series:
      - series: meridian_findings{job="meridian", instance="ns1", code="unreliable", severity="critical", planned="false"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianUnreliablePoolInUse, eval_time: 45m}
      - alertname: MeridianUnreliablePoolInUse
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "Clients are sent to an unreliable pool"
              description: "Run `meridian status`, which names the pool and says why its clients stay. Then repair or drain it."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianunreliablepoolinuse
      - {alertname: MeridianUnreliablePoolInUse, eval_time: 130m}

  - name: MeridianEndpointDown
    interval: 1m
    input_series:
      - series: meridian_endpoint_state{job="meridian", instance="ns1", pool="web", endpoint="a", region="eu", state="down"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianEndpointDown, eval_time: 45m}
      - alertname: MeridianEndpointDown
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, pool: web, endpoint: a, region: eu}
            exp_annotations:
              summary: "Endpoint web/a is down"
              description: "Run `meridian probe POOL/ENDPOINT` to see what fails."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianendpointdown
      - {alertname: MeridianEndpointDown, eval_time: 130m}

  - name: MeridianEndpointFlapping
    interval: 1m
    input_series:
      - series: meridian_endpoint_state{job="meridian", instance="ns1", pool="web", endpoint="a", state="down"}
        values: 0x20 1 0 1 0x60 1 0 1 0 1 0x60
    alert_rule_test:
      - {alertname: MeridianEndpointFlapping, eval_time: 45m}
      - alertname: MeridianEndpointFlapping
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, pool: web, endpoint: a}
            exp_annotations:
              summary: "Endpoint web/a failed three times in 30 minutes"
              description: "Drain it until it is stable, or raise the monitor's `timeout` or `fall`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianendpointflapping
      - {alertname: MeridianEndpointFlapping, eval_time: 130m}

  - name: MeridianEndpointCertificateExpiring
    interval: 1m
    input_series:
      - series: meridian_endpoint_certificate_expiry_timestamp_seconds{job="meridian", instance="ns1", pool="web", endpoint="a"}
        values: 624800x49 604400x49 624800x49
    alert_rule_test:
      - {alertname: MeridianEndpointCertificateExpiring, eval_time: 45m}
      - alertname: MeridianEndpointCertificateExpiring
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, pool: web, endpoint: a}
            exp_annotations:
              summary: "The certificate of web/a expires within 7 days"
              description: "Renew it before clients and probes reject it."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianendpointcertificateexpiring
      - {alertname: MeridianEndpointCertificateExpiring, eval_time: 130m}

  - name: MeridianEndpointCertificateExpiring with a lifetime of 160 hours
    interval: 1m
    input_series:
      - series: meridian_endpoint_certificate_expiry_timestamp_seconds{job="meridian", instance="ns1", pool="web", endpoint="a"}
        values: 576000x49 140000x49 576000x49
      - series: meridian_endpoint_certificate_lifetime_seconds{job="meridian", instance="ns1", pool="web", endpoint="a"}
        values: 576000x149
    alert_rule_test:
      - {alertname: MeridianEndpointCertificateExpiring, eval_time: 45m}
      - alertname: MeridianEndpointCertificateExpiring
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, pool: web, endpoint: a}
            exp_annotations:
              summary: "The certificate of web/a expires within 7 days"
              description: "Renew it before clients and probes reject it."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianendpointcertificateexpiring
      - {alertname: MeridianEndpointCertificateExpiring, eval_time: 130m}

  - name: MeridianControlForgotten
    interval: 1m
    input_series:
      - series: meridian_control_start_timestamp_seconds{job="meridian", instance="ns1", action="drain", target="region/eu"}
        values: -70000x49 -90000x49 -70000x49
    alert_rule_test:
      - {alertname: MeridianControlForgotten, eval_time: 45m}
      - alertname: MeridianControlForgotten
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, action: drain, target: region/eu}
            exp_annotations:
              summary: "The drain of region/eu has been in force for over a day"
              description: "Run `meridian get controls` to see who set it and why. End it with `meridian undrain` or `meridian lift`, or make the change permanent in the configuration."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancontrolforgotten
      - {alertname: MeridianControlForgotten, eval_time: 130m}

  - name: MeridianControlPaused
    interval: 1m
    input_series:
      - series: meridian_control_paused{job="meridian", instance="ns1", action="drain", target="region/eu"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianControlPaused, eval_time: 45m}
      - alertname: MeridianControlPaused
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, action: drain, target: region/eu}
            exp_annotations:
              summary: "The gradual drain of region/eu is paused"
              description: "Run `meridian get controls`, then fix the condition that paused the drain, or undrain its target."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancontrolpaused
      - {alertname: MeridianControlPaused, eval_time: 130m}

  - name: MeridianDrillFailed
    interval: 1m
    input_series:
      - series: meridian_drill_last_end_timestamp_seconds{job="meridian", instance="ns1", plan="weekly", result="failed"}
        values: _x60 3600x80
    alert_rule_test:
      - {alertname: MeridianDrillFailed, eval_time: 45m}
      - alertname: MeridianDrillFailed
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, plan: weekly}
            exp_annotations:
              summary: "A drill of weekly failed"
              description: "Find it with `meridian drill list`, and read `meridian drill report ID`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandrillfailed
      - {alertname: MeridianDrillFailed, eval_time: 130m}

  - name: MeridianSignalStale
    interval: 1m
    input_series:
      - series: meridian_node_stale_signals{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianSignalStale, eval_time: 45m}
      - alertname: MeridianSignalStale
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian}
            exp_annotations:
              summary: "A signal is no longer refreshed"
              description: "Find it with `meridian get signals`, and restart the program that sends it."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansignalstale
      - {alertname: MeridianSignalStale, eval_time: 130m}

  - name: MeridianCapacityShort
    interval: 1m
    input_series:
      - series: meridian_capacity_headroom_ratio{job="meridian", instance="ns1"}
        values: 0.2x49 -0.4x49 0.2x49
    alert_rule_test:
      - {alertname: MeridianCapacityShort, eval_time: 45m}
      - alertname: MeridianCapacityShort
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian}
            exp_annotations:
              summary: "Losing one region or provider would overload another, or strand clients"
              description: "Run `meridian capacity`, and add capacity where it is short."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancapacityshort
      - {alertname: MeridianCapacityShort, eval_time: 130m}

  - name: MeridianCapacityUnknown
    interval: 1m
    input_series:
      - series: meridian_capacity_unknown_losses{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianCapacityUnknown, eval_time: 45m}
      - alertname: MeridianCapacityUnknown
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian}
            exp_annotations:
              summary: "The loads after losing a region or provider cannot be predicted"
              description: "Run `meridian capacity` to see which loads or capacities are missing, and supply them."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancapacityunknown
      - {alertname: MeridianCapacityUnknown, eval_time: 130m}

  - name: MeridianDatabaseWithoutPrimary
    interval: 1m
    input_series:
      - series: meridian_database_without_primary_seconds{job="meridian", instance="ns1", pool="web"}
        values: 30x49 90x49 30x49
    alert_rule_test:
      - {alertname: MeridianDatabaseWithoutPrimary, eval_time: 45m}
      - alertname: MeridianDatabaseWithoutPrimary
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, pool: web}
            exp_annotations:
              summary: "Pool web has no primary"
              description: "Check the database's failover manager, or promote a replica."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandatabasewithoutprimary
      - {alertname: MeridianDatabaseWithoutPrimary, eval_time: 130m}

  - name: MeridianDatabaseCompetingPrimaries
    interval: 1m
    input_series:
      - series: meridian_database_primaries{job="meridian", instance="ns1", pool="web"}
        values: 1x49 2x49 1x49
    alert_rule_test:
      - {alertname: MeridianDatabaseCompetingPrimaries, eval_time: 45m}
      - alertname: MeridianDatabaseCompetingPrimaries
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, pool: web}
            exp_annotations:
              summary: "Pool web has several primaries"
              description: "Run `meridian status`, which says where writers are sent, and which server to stop if that is known."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandatabasecompetingprimaries
      - {alertname: MeridianDatabaseCompetingPrimaries, eval_time: 130m}

  - name: MeridianNodeDown
    interval: 1m
    input_series:
      - series: up{job="meridian", instance="ns1"}
        values: 1x49 0x49 1x49
    alert_rule_test:
      - {alertname: MeridianNodeDown, eval_time: 45m}
      - alertname: MeridianNodeDown
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "Prometheus cannot scrape ns1"
              description: "Run `meridian cluster status`. If the node is fine, check the token that Prometheus uses. Otherwise restart the node."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodedown
      - {alertname: MeridianNodeDown, eval_time: 130m}

  - name: MeridianClusterUnreachable
    interval: 1m
    input_series:
      - series: up{job="meridian", instance="ns1"}
        values: 1x49 0x49 1x49
      - series: up{job="meridian", instance="ns2"}
        values: 0x49 0x49 0x49
    alert_rule_test:
      - {alertname: MeridianClusterUnreachable, eval_time: 45m}
      - alertname: MeridianClusterUnreachable
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "Prometheus cannot scrape any voter"
              description: "Query the nodes with `dig`. If they answer, check the token and the job name in Prometheus's scrape configuration."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianclusterunreachable
      - {alertname: MeridianClusterUnreachable, eval_time: 130m}

  - name: MeridianNoLeader
    interval: 1m
    input_series:
      - series: meridian_node_leaderless_seconds{job="meridian", instance="ns1"}
        values: 3x49 40x49 3x49
    alert_rule_test:
      - {alertname: MeridianNoLeader, eval_time: 45m}
      - alertname: MeridianNoLeader
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 has no leader"
              description: "DNS still works. Check that the nodes can reach each other on the cluster port, or restore the majority."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannoleader
      - {alertname: MeridianNoLeader, eval_time: 130m}

  - name: MeridianNodeOutOfSync
    interval: 1m
    input_series:
      - series: meridian_node_behind_seconds{job="meridian", instance="ns1"}
        values: 5x49 40x49 40x49
      - series: meridian_node_leaderless_seconds{job="meridian", instance="ns1"}
        values: 0x49 0x49 40x49
    alert_rule_test:
      - {alertname: MeridianNodeOutOfSync, eval_time: 45m}
      - alertname: MeridianNodeOutOfSync
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 is behind the cluster"
              description: "Run `meridian cluster check` for the cause."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodeoutofsync
      - {alertname: MeridianNodeOutOfSync, eval_time: 130m}

  - name: MeridianNoSpareVoter
    interval: 1m
    input_series:
      - series: meridian_node_spare_voters{job="meridian", instance="ns1"}
        values: 0x49 0x49 0x49
      - series: meridian_raft_voters{job="meridian", instance="ns1"}
        values: 1x49 3x49 1x49
    alert_rule_test:
      - {alertname: MeridianNoSpareVoter, eval_time: 45m}
      - alertname: MeridianNoSpareVoter
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian}
            exp_annotations:
              summary: "The cluster cannot afford to lose another node"
              description: "Stop any maintenance, and bring back or replace the missing node."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannosparevoter
      - {alertname: MeridianNoSpareVoter, eval_time: 130m}

  - name: MeridianVerdictsFrozen
    interval: 1m
    input_series:
      - series: meridian_node_spare_vantages{job="meridian", instance="ns1"}
        values: 0x49 -1x49 0x49
    alert_rule_test:
      - {alertname: MeridianVerdictsFrozen, eval_time: 45m}
      - alertname: MeridianVerdictsFrozen
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "Too few vantages report, so some endpoints cannot fail over"
              description: "Bring back the members that `meridian cluster check` names. Until then, drain failed endpoints yourself."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianverdictsfrozen
      - {alertname: MeridianVerdictsFrozen, eval_time: 130m}

  - name: MeridianLeaderFlapping
    interval: 1m
    input_series:
      - series: meridian_raft_term{job="meridian", instance="ns1"}
        values: 0+0x49 0+1x49 50+0x49
    alert_rule_test:
      - {alertname: MeridianLeaderFlapping, eval_time: 45m}
      - alertname: MeridianLeaderFlapping
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian}
            exp_annotations:
              summary: "The cluster keeps holding elections"
              description: "Look for packet loss and slow disks, or configure the cluster for slow links."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianleaderflapping
      - {alertname: MeridianLeaderFlapping, eval_time: 130m}

  - name: MeridianNodeBehind
    interval: 1m
    input_series:
      - series: meridian_node_published_index{job="meridian", instance="ns1"}
        values: 0+3x50 150x49 303+3x40
      - series: meridian_node_published_index{job="meridian", instance="ns2"}
        values: 1+3x140
    alert_rule_test:
      - {alertname: MeridianNodeBehind, eval_time: 45m}
      - alertname: MeridianNodeBehind
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 serves a state that is over a minute old"
              description: "Check the node's log and its link to the leader. Meanwhile it may answer with drained or failed endpoints."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodebehind
      - {alertname: MeridianNodeBehind, eval_time: 130m}

  - name: MeridianStorageFailing
    interval: 1m
    input_series:
      - series: meridian_node_journal_failed{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
      - series: meridian_raft_healthy{job="meridian", instance="ns1"}
        values: 1x49 1x49 1x49
    alert_rule_test:
      - {alertname: MeridianStorageFailing, eval_time: 45m}
      - alertname: MeridianStorageFailing
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 cannot store changes"
              description: "Read its log. Free space in the data directory, or replace the disk."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianstoragefailing
      - {alertname: MeridianStorageFailing, eval_time: 130m}

  - name: MeridianCompileFailed
    interval: 1m
    input_series:
      - series: meridian_node_compile_failed{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianCompileFailed, eval_time: 45m}
      - alertname: MeridianCompileFailed
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 cannot compile the state and serves old answers"
              description: "Take back the change that `meridian cluster check` names, and report the logged error as a bug."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancompilefailed
      - {alertname: MeridianCompileFailed, eval_time: 130m}

  - name: MeridianBackupFailing
    interval: 1m
    input_series:
      - series: meridian_node_backup_failed{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianBackupFailing, eval_time: 45m}
      - alertname: MeridianBackupFailing
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "Scheduled backups fail on ns1"
              description: "Run `meridian cluster status` for the cause. Check `backup.dir` and the passphrase file."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianbackupfailing
      - {alertname: MeridianBackupFailing, eval_time: 130m}

  - name: MeridianFileBroken
    interval: 1m
    input_series:
      - series: meridian_node_file_failed{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianFileBroken, eval_time: 45m}
      - alertname: MeridianFileBroken
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 cannot load one of its files"
              description: "Replace the file that `meridian cluster check` names. No restart is needed."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianfilebroken
      - {alertname: MeridianFileBroken, eval_time: 130m}

  - name: MeridianPeerDNSSilent
    interval: 1m
    input_series:
      - series: meridian_node_dns_silent_peers{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianPeerDNSSilent, eval_time: 45m}
      - alertname: MeridianPeerDNSSilent
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "A running node no longer answers DNS queries from ns1"
              description: "Check the firewall and the log of the node that `meridian cluster check` names."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianpeerdnssilent
      - {alertname: MeridianPeerDNSSilent, eval_time: 130m}

  - name: MeridianCertificateExpiring
    interval: 1m
    input_series:
      - series: meridian_node_certificate_expiry_seconds{job="meridian", instance="ns1", use="api"}
        values: 1229600x49 1209200x49 1229600x49
    alert_rule_test:
      - {alertname: MeridianCertificateExpiring, eval_time: 45m}
      - alertname: MeridianCertificateExpiring
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1, use: api}
            exp_annotations:
              summary: "The api certificate of ns1 expires within 14 days"
              description: "Replace the certificate's files; no restart is needed. If it should have been renewed automatically, the node's log says why that failed."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancertificateexpiring
      - {alertname: MeridianCertificateExpiring, eval_time: 130m}

  - name: MeridianCertificateExpiring with a lifetime of 160 hours
    interval: 1m
    input_series:
      - series: meridian_node_certificate_expiry_seconds{job="meridian", instance="ns1", use="api"}
        values: 576000x49 140000x49 576000x49
      - series: meridian_node_certificate_lifetime_seconds{job="meridian", instance="ns1", use="api"}
        values: 576000x149
    alert_rule_test:
      - {alertname: MeridianCertificateExpiring, eval_time: 45m}
      - alertname: MeridianCertificateExpiring
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1, use: api}
            exp_annotations:
              summary: "The api certificate of ns1 expires within 14 days"
              description: "Replace the certificate's files; no restart is needed. If it should have been renewed automatically, the node's log says why that failed."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancertificateexpiring
      - {alertname: MeridianCertificateExpiring, eval_time: 130m}

  - name: MeridianCertificateRenewalFailing
    interval: 1m
    input_series:
      - series: meridian_acme_renewal_failing{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianCertificateRenewalFailing, eval_time: 45m}
      - alertname: MeridianCertificateRenewalFailing
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 cannot obtain its certificate by ACME"
              description: "Read the CA's error in the log, and check the zone's delegation and CAA records."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancertificaterenewalfailing
      - {alertname: MeridianCertificateRenewalFailing, eval_time: 130m}

  - name: MeridianMemoryLow
    interval: 1m
    input_series:
      - series: meridian_node_state_memory_bytes{job="meridian", instance="ns1"}
        values: 70x49 90x49 70x49
      - series: meridian_node_state_memory_limit_bytes{job="meridian", instance="ns1"}
        values: 100x149
      - series: meridian_node_state_memory_bytes{job="meridian", instance="ns2"}
        values: 70x49 90x49 70x49
      - series: meridian_node_state_memory_limit_bytes{job="meridian", instance="ns2"}
        values: 0x149
    alert_rule_test:
      - {alertname: MeridianMemoryLow, eval_time: 45m}
      - alertname: MeridianMemoryLow
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian}
            exp_annotations:
              summary: "The configuration and zones take 90% of the memory that the smallest node has for them"
              description: "Run `meridian status` to see what is large. Give every node more memory, or delete something."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianmemorylow
      - {alertname: MeridianMemoryLow, eval_time: 130m}

  - name: MeridianCrashLoop
    interval: 1m
    input_series:
      - series: meridian_node_crash_loop{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianCrashLoop, eval_time: 45m}
      - alertname: MeridianCrashLoop
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 keeps crashing and has paused its probes"
              description: "Look in its log for a panic or an out-of-memory kill, and remove the monitor, pool or secondary zone that causes it."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancrashloop
      - {alertname: MeridianCrashLoop, eval_time: 130m}

  - name: MeridianNodeStalled
    interval: 1m
    input_series:
      - series: meridian_node_stalled{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianNodeStalled, eval_time: 45m}
      - alertname: MeridianNodeStalled
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 has stopped probing or publishing"
              description: "Run `meridian cluster check` for the cause. Run `meridian debug` against the node, then restart it."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiannodestalled
      - {alertname: MeridianNodeStalled, eval_time: 130m}

  - name: MeridianVantageAbstaining
    interval: 1m
    input_series:
      - series: meridian_probe_abstaining{job="meridian", instance="ns1"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianVantageAbstaining, eval_time: 45m}
      - alertname: MeridianVantageAbstaining
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 reaches none of its reference targets"
              description: "Check its outbound network and its reference targets."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianvantageabstaining
      - {alertname: MeridianVantageAbstaining, eval_time: 130m}

  - name: MeridianProbesRefused
    interval: 1m
    input_series:
      - series: meridian_probe_samples_total{job="meridian", instance="ns1", result="refused"}
        values: 0+0x49 0+5x49 250+0x49
    alert_rule_test:
      - {alertname: MeridianProbesRefused, eval_time: 45m}
      - alertname: MeridianProbesRefused
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 may not probe some endpoints"
              description: "Run `meridian probe POOL/ENDPOINT` for the cause. A node probes private addresses only if you list them in `probing.allow`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianprobesrefused
      - {alertname: MeridianProbesRefused, eval_time: 130m}

  - name: MeridianProbesLate
    interval: 1m
    input_series:
      - series: meridian_probe_late_total{job="meridian", instance="ns1"}
        values: 0+0x49 0+5x49 250+0x49
    alert_rule_test:
      - {alertname: MeridianProbesLate, eval_time: 45m}
      - alertname: MeridianProbesLate
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 cannot keep up with its probes"
              description: "Add CPU or agents, or probe less often."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianprobeslate
      - {alertname: MeridianProbesLate, eval_time: 130m}

  - name: MeridianServerFailures
    interval: 1m
    input_series:
      - series: meridian_dns_responses_total{job="meridian", instance="ns1", rcode="SERVFAIL"}
        values: 0+5x49 250+20x49 1250+5x49
      - series: meridian_dns_responses_total{job="meridian", instance="ns1", rcode="NOERROR"}
        values: 0+1000x49 50000+1000x49 100000+1000x49
    alert_rule_test:
      - {alertname: MeridianServerFailures, eval_time: 45m}
      - alertname: MeridianServerFailures
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 answers over 1% of queries with SERVFAIL"
              description: "Look for an expired secondary zone or a signing failure. `dig` shows the cause as an extended error."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianserverfailures
      - {alertname: MeridianServerFailures, eval_time: 130m}

  - name: MeridianQueriesStalled
    interval: 1m
    input_series:
      - series: meridian_dns_dropped_total{job="meridian", instance="ns1", reason="stale"}
        values: 0+0x49 0+5x49 250+0x49
    alert_rule_test:
      - {alertname: MeridianQueriesStalled, eval_time: 45m}
      - alertname: MeridianQueriesStalled
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 dropped queries that waited over 2 seconds"
              description: "Look for CPU throttling, swapping or a paused virtual machine."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianqueriesstalled
      - {alertname: MeridianQueriesStalled, eval_time: 130m}

  - name: MeridianRateLimiting
    interval: 1m
    input_series:
      - series: meridian_dns_dropped_total{job="meridian", instance="ns1", reason="limit"}
        values: 0x149
      - series: meridian_dns_slipped_total{job="meridian", instance="ns1"}
        values: 0+0x49 0+5x49 250+0x49
    alert_rule_test:
      - {alertname: MeridianRateLimiting, eval_time: 45m}
      - alertname: MeridianRateLimiting
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 keeps rate-limiting responses"
              description: "Find the source of the queries with dnstap. If it is a real resolver, add it to `dns.rateLimit.exempt`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianratelimiting
      - {alertname: MeridianRateLimiting, eval_time: 130m}

  - name: MeridianQueryPanics
    interval: 1m
    input_series:
      - series: meridian_dns_panics_total{job="meridian", instance="ns1"}
        values: 0+0x49 0+5x49 250+0x49
    alert_rule_test:
      - {alertname: MeridianQueryPanics, eval_time: 45m}
      - alertname: MeridianQueryPanics
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 dropped queries because of a bug"
              description: "Report the stack trace from the node's log."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianquerypanics
      - {alertname: MeridianQueryPanics, eval_time: 130m}

  - name: MeridianDnstapDropping
    interval: 1m
    input_series:
      - series: meridian_dnstap_samples_total{job="meridian", instance="ns1", result="dropped"}
        values: 0+0x49 0+5x49 250+0x49
    alert_rule_test:
      - {alertname: MeridianDnstapDropping, eval_time: 45m}
      - alertname: MeridianDnstapDropping
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 is dropping dnstap samples"
              description: "DNS is unaffected. Restart the collector, or raise `dnstap.every` so that fewer queries are sampled."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandnstapdropping
      - {alertname: MeridianDnstapDropping, eval_time: 130m}

  - name: MeridianDSWithoutKey
    interval: 1m
    input_series:
      - series: meridian_dnssec_ds_without_key{job="meridian", instance="ns1", zone="example.com"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianDSWithoutKey, eval_time: 45m}
      - alertname: MeridianDSWithoutKey
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, zone: example.com}
            exp_annotations:
              summary: "The parent's DS for example.com matches no key"
              description: "Validating resolvers reject the zone. At the registrar, remove the DS record, or replace it with the one that `meridian zone ds ZONE` prints."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiandswithoutkey
      - {alertname: MeridianDSWithoutKey, eval_time: 130m}

  - name: MeridianKeyWithoutDS
    interval: 1m
    input_series:
      - series: meridian_dnssec_key_without_ds{job="meridian", instance="ns1", zone="example.com"}
        values: 0x49 1x1549 0x49
    alert_rule_test:
      - {alertname: MeridianKeyWithoutDS, eval_time: 45m}
      - alertname: MeridianKeyWithoutDS
        eval_time: 1595m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, zone: example.com}
            exp_annotations:
              summary: "example.com has waited a day for its DS"
              description: "Give the registrar the record that `meridian zone ds ZONE` prints."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiankeywithoutds
      - {alertname: MeridianKeyWithoutDS, eval_time: 1630m}

  - name: MeridianSignaturesExpiring
    interval: 1m
    input_series:
      - series: meridian_dnssec_signature_expiry_timestamp_seconds{job="meridian", instance="ns1", zone="example.com"}
        values: 600000x49 3000x49 600000x49
    alert_rule_test:
      - {alertname: MeridianSignaturesExpiring, eval_time: 45m}
      - alertname: MeridianSignaturesExpiring
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 cannot renew the signatures of a zone"
              description: "Check the node's clock and log. If you cannot fix the problem quickly, stop the node so that resolvers use the others."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansignaturesexpiring
      - {alertname: MeridianSignaturesExpiring, eval_time: 130m}

  - name: MeridianSigningFailing
    interval: 1m
    input_series:
      - series: meridian_dnssec_signing_failures_total{job="meridian", instance="ns1"}
        values: 0+0x49 0+5x49 250+0x49
    alert_rule_test:
      - {alertname: MeridianSigningFailing, eval_time: 45m}
      - alertname: MeridianSigningFailing
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 answers SERVFAIL because it cannot sign"
              description: "Read the node's log, and replace the node if its data is damaged."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansigningfailing
      - {alertname: MeridianSigningFailing, eval_time: 130m}

  - name: MeridianSigningOverloaded
    interval: 1m
    input_series:
      - series: meridian_dnssec_signing_deferred_total{job="meridian", instance="ns1", reason="budget"}
        values: 0+0x49 0+5x49 250+0x49
    alert_rule_test:
      - {alertname: MeridianSigningOverloaded, eval_time: 45m}
      - alertname: MeridianSigningOverloaded
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, instance: ns1}
            exp_annotations:
              summary: "ns1 is over its CPU budget for signing"
              description: "Look for a flood of random names with dnstap, or add CPU."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansigningoverloaded
      - {alertname: MeridianSigningOverloaded, eval_time: 130m}

  - name: MeridianCatalogHeld
    interval: 1m
    input_series:
      - series: meridian_secondary_catalog_held{job="meridian", instance="ns1", zone="example.com"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianCatalogHeld, eval_time: 45m}
      - alertname: MeridianCatalogHeld
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, zone: example.com}
            exp_annotations:
              summary: "Catalog example.com dropped zones, and their removal needs approval"
              description: "The zones are still served. Repair the catalog on its primary, or run `meridian zone secondary approve CATALOG` to delete them."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancatalogheld
      - {alertname: MeridianCatalogHeld, eval_time: 130m}

  - name: MeridianCatalogMembersHeld
    interval: 1m
    input_series:
      - series: meridian_secondary_catalog_held_members{job="meridian", instance="ns1", zone="example.com"}
        values: 0x49 2x49 0x49
    alert_rule_test:
      - {alertname: MeridianCatalogMembersHeld, eval_time: 45m}
      - alertname: MeridianCatalogMembersHeld
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, zone: example.com}
            exp_annotations:
              summary: "Catalog example.com has new members that need approval"
              description: "List them with `meridian zone secondary status CATALOG`. To accept one, delegate it in its parent zone, or run `meridian zone secondary approve CATALOG --member ZONE`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiancatalogmembersheld
      - {alertname: MeridianCatalogMembersHeld, eval_time: 130m}

  - name: MeridianSecondaryRefreshFailing
    interval: 1m
    input_series:
      - series: meridian_secondary_zone_refresh_failing{job="meridian", instance="ns1", zone="example.com"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianSecondaryRefreshFailing, eval_time: 45m}
      - alertname: MeridianSecondaryRefreshFailing
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, zone: example.com}
            exp_annotations:
              summary: "example.com cannot be refreshed from its primaries"
              description: "Check that the primaries are up, allow transfers to every node, and have the same TSIG key."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondaryrefreshfailing
      - {alertname: MeridianSecondaryRefreshFailing, eval_time: 130m}

  - name: MeridianSecondaryZoneExpiring
    interval: 1m
    input_series:
      - series: meridian_secondary_zone_expiry_timestamp_seconds{job="meridian", instance="ns1", zone="example.com"}
        values: 100000x49 80000x49 100000x49
      - series: meridian_secondary_zone_refresh_failing{job="meridian", instance="ns1", zone="example.com"}
        values: 1x49 1x49 1x49
    alert_rule_test:
      - {alertname: MeridianSecondaryZoneExpiring, eval_time: 45m}
      - alertname: MeridianSecondaryZoneExpiring
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, zone: example.com}
            exp_annotations:
              summary: "example.com expires within a day, or is not being served"
              description: "Repair the transfers from its primary at once, because an expired zone gets SERVFAIL."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondaryzoneexpiring
      - {alertname: MeridianSecondaryZoneExpiring, eval_time: 130m}

  - name: MeridianSecondarySignaturesExpiring
    interval: 1m
    input_series:
      - series: meridian_secondary_zone_signature_expiry_timestamp_seconds{job="meridian", instance="ns1", zone="example.com"}
        values: 106400x49 86000x49 106400x49
    alert_rule_test:
      - {alertname: MeridianSecondarySignaturesExpiring, eval_time: 45m}
      - alertname: MeridianSecondarySignaturesExpiring
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian, zone: example.com}
            exp_annotations:
              summary: "The primary's signatures for example.com expire within a day"
              description: "Re-sign the zone on its primary, and raise the serial."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondarysignaturesexpiring
      - {alertname: MeridianSecondarySignaturesExpiring, eval_time: 130m}

  - name: MeridianSecondaryLagging
    interval: 1m
    input_series:
      - series: meridian_transfer_secondary_lag_seconds{job="meridian", instance="ns1", zone="example.com", secondary="192.0.2.53:53"}
        values: 60x49 900x49 60x49
    alert_rule_test:
      - {alertname: MeridianSecondaryLagging, eval_time: 45m}
      - alertname: MeridianSecondaryLagging
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian, zone: example.com, secondary: "192.0.2.53:53"}
            exp_annotations:
              summary: "192.0.2.53:53 is behind on example.com"
              description: "Read the secondary's log. Check that it receives NOTIFY and may transfer the zone."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridiansecondarylagging
      - {alertname: MeridianSecondaryLagging, eval_time: 130m}

  - name: MeridianEdgesFailing
    interval: 1m
    input_series:
      - series: up{job="meridian", instance="e1"}
        values: 1x49 0x49 1x49
      - series: meridian_node_edge{job="meridian", instance="e1"}
        values: 1x49 stale _x49 1x49
      - series: meridian_node_edge{job="meridian", instance="e2"}
        values: 1x149
      - series: meridian_node_leaderless_seconds{job="meridian", instance="e2"}
        values: 0x49 60x49 0x49
      - series: meridian_node_behind_seconds{job="meridian", instance="e2"}
        values: 0x49 60x49 0x49
      - series: meridian_service_state{job="meridian", instance="e2", service="www.example.com", state="down"}
        values: 0x49 1x49 0x49
      - series: meridian_node_edge{job="meridian", instance="e3"}
        values: 1x149
      - series: meridian_node_behind_seconds{job="meridian", instance="e3"}
        values: 0x49 60x49 0x49
      - series: meridian_node_journal_failed{job="meridian", instance="e3"}
        values: 0x49 1x49 0x49
    alert_rule_test:
      - {alertname: MeridianEdgesFailing, eval_time: 45m}
      - alertname: MeridianEdgesFailing
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: warning, job: meridian}
            exp_annotations:
              summary: "Edges that are down, cut off or behind: 3"
              description: "Run `meridian cluster status`. Drains wait for an edge that is off until you run `meridian cluster confirm-stopped`."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianedgesfailing
      - {alertname: MeridianNodeDown, eval_time: 95m}
      - {alertname: MeridianClusterUnreachable, eval_time: 95m}
      - {alertname: MeridianNoLeader, eval_time: 95m}
      - {alertname: MeridianNodeOutOfSync, eval_time: 95m}
      - {alertname: MeridianStorageFailing, eval_time: 95m}
      - {alertname: MeridianServiceDown, eval_time: 95m}
      - {alertname: MeridianEdgesFailing, eval_time: 130m}

  - name: Edges do not hide the loss of all voters
    interval: 1m
    input_series:
      - series: up{job="meridian", instance="ns1"}
        values: 1x49 0x49 1x49
      - series: meridian_node_edge{job="meridian", instance="ns1"}
        values: 0x49 stale _x49 0x49
      - series: up{job="meridian", instance="e1"}
        values: 1x149
      - series: meridian_node_edge{job="meridian", instance="e1"}
        values: 1x149
    alert_rule_test:
      - alertname: MeridianClusterUnreachable
        eval_time: 95m
        exp_alerts:
          - exp_labels: {severity: critical, job: meridian}
            exp_annotations:
              summary: "Prometheus cannot scrape any voter"
              description: "Query the nodes with `dig`. If they answer, check the token and the job name in Prometheus's scrape configuration."
              runbook_url: https://github.com/meridian-gtm/meridian/blob/main/docs/alerts.md#meridianclusterunreachable
