# The first rule passes the hub's own alarms on, each by itself and unless it is silenced.
# The second tells of losses even while nobody keeps the alarms.
# The others are for what a hub cannot say of itself, and for drops that somebody may have chosen.
groups:
  - name: causeway
    rules:
      - alert: CausewayAlarm
        expr: max by (cluster, alarm, kind, subject, severity) (causeway_alarm_raised)
        annotations:
          summary: "{{ $labels.cluster }} has raised the alarm {{ $labels.alarm }}."
          description: "`causeway alarm list` says the cause, the effect and the remedy."

      # The figure of a set moves with its leader, and the last minute bridges an election.
      - alert: CausewayMessagesLost
        expr: sum by (cluster, cause) (max_over_time(causeway_lost_messages[1m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has lost acknowledged messages: {{ $labels.cause }}."
          description: "`causeway alarm losses` says whose, when and why. This stays until `causeway alarm clear`."

      - alert: CausewayNodeDown
        expr: up{job="causeway"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          description: "Look at `systemctl status causeway` there, and at the token that Prometheus uses."

      - alert: CausewayNodeNotServing
        expr: causeway_core_serving == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not reach a leader of every set."
          description: "Some of its clients are refused. Run `causeway cluster status` on that node."

      - alert: CausewayAlarmsNotReplicated
        expr: causeway_alarms_replicated == 0
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "The alarms of {{ $labels.instance }} reach no rule and no subscriber."
          description: "`causeway alarm list` on that node says why. An upgrade may not be finished."

      # The hub raises alarms for these four too. These alerts also say which product, CA or listener it is.
      - alert: CausewayDeviceCertificatesEnd
        expr: max by (cluster, product, state) (causeway_device_certificates{state=~"ending|ended"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} certificates of {{ $labels.product }} in {{ $labels.cluster }} are in the state {{ $labels.state }}."
          description: "`causeway device list {{ $labels.product }} --expires-within 30d` shows the devices."

      - alert: CausewayAuthorityEnds
        expr: >
          min by (cluster, part, ca)
          (causeway_ca_end_timestamp_seconds or causeway_certificate_end_timestamp_seconds{part="issuer"})
          - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The CA {{ $labels.ca }} of {{ $labels.part }} in {{ $labels.cluster }} ends within 30 days."
          description: "Its devices need certificates of a successor. See 'Watch what ends' in docs/devices/certificates.md."

      # This series is there only while a list is late.
      - alert: CausewayRevocationListIsLate
        expr: causeway_certificate_end_timestamp_seconds{part=~".* crl"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A revocation list in {{ $labels.part }} of {{ $labels.instance }} should have been replaced by now."
          description: "See to the timer or the CA that makes it. With crl_required, its devices are refused once it is overdue."

      - alert: CausewayRevocationListIsNotFetched
        expr: causeway_files_refused{part=~".* crl_url"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot fetch a revocation list for {{ $labels.part }}."
          description: "The node's log names the address and the cause."

      - alert: CausewayLeadersChangeOften
        expr: max by (cluster) (delta(causeway_core_term[15m])) > 10
        labels: {severity: warning}
        annotations:
          summary: "A set of {{ $labels.cluster }} had more than 10 elections in 15 minutes."
          description: "Each delays publishes. Look for a node with a slow disk, a busy processor or a bad link."

      - alert: CausewayPublishesRefused
        expr: sum by (cluster) (rate(causeway_publishes_total{outcome="refused"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} keeps refusing publishes."
          description: "See 'A publish is refused' in docs/operate/troubleshooting.md."

      # The counters of a set move with its leader, so only their sum over all nodes is steady.
      - alert: CausewayInboxesOverflow
        expr: >
          sum by (cluster) (causeway_inbox_copies_total{outcome="evicted"})
          > max_over_time(sum by (cluster) (causeway_inbox_copies_total{outcome="evicted"})[1h:1m] offset 10m)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has dropped messages from full inboxes."
          description: "A subscriber is away or too slow. See 'Messages are missing' in docs/operate/troubleshooting.md."

      # A sink that had no series ten minutes ago counts from 0.
      - alert: CausewayDeliveriesGivenUp
        expr: >
          sum by (cluster, sink) (causeway_sink_given_up_total)
          > (max_over_time(sum by (cluster, sink) (causeway_sink_given_up_total)[1h:1m] offset 10m)
             or 0 * sum by (cluster, sink) (causeway_sink_given_up_total) and on (cluster) causeway_core_serving offset 10m)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has given up deliveries to the sink {{ $labels.sink }}."
          description: "The log says why. Look for them in its queue for dead letters, or in parked.sink.{{ $labels.sink }}."

      - alert: CausewayDeliveriesEvicted
        expr: >
          sum by (cluster) (causeway_sink_deliveries_total{outcome="evicted"})
          > max_over_time(sum by (cluster) (causeway_sink_deliveries_total{outcome="evicted"})[1h:1m] offset 10m)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has dropped deliveries for which a sink's outbox had no room."
          description: "`causeway sink list` shows the backlogs."

      - alert: CausewayRecordsDropped
        expr: >
          sum by (cluster) (causeway_streams_routed_total{outcome="dropped"})
          > max_over_time(sum by (cluster) (causeway_streams_routed_total{outcome="dropped"})[1h:1m] offset 10m)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has dropped records that were meant for a stream."
          description: "The stream was deleted, or a will or an event found no room. See `causeway stream list`."

      - alert: CausewayPushesFail
        expr: max by (cluster, queue) (max_over_time(causeway_push_failing[5m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Requests of {{ $labels.cluster }} to the endpoint of the queue {{ $labels.queue }} keep failing."
          description: "The log names the error."
