{{- $name := include "causeway.name" . -}}
{{- $monitor := (.Values.metrics).serviceMonitor | default dict -}}
{{- if or (.Values.metrics).enabled $monitor.enabled -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-metrics
  labels:
    {{- include "causeway.labels" . | nindent 4 }}
    app.kubernetes.io/component: metrics
spec:
  clusterIP: None
  # A pod that is not ready is the one whose metrics are wanted most.
  publishNotReadyAddresses: true
  # It names no component, so it has the core pods and the gateways.
  selector:
    app.kubernetes.io/name: causeway
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
  ports:
    - {name: api, port: 8080, targetPort: api, appProtocol: https}
{{- end }}
{{- if $monitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- include "causeway.labels" . | nindent 4 }}
    {{- with $monitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "causeway.selector" (list . "metrics") | nindent 6 }}
  endpoints:
    - port: api
      scheme: https
      authorization:
        credentials:
          name: {{ required "metrics.serviceMonitor.tokenSecret: name a secret whose key `token` has a read-only token" $monitor.tokenSecret | quote }}
          key: token
      # Prometheus dials a pod's address, which the certificate does not have.
      tlsConfig:
        serverName: {{ $name }}-api
        ca:
          secret: {name: {{ include "causeway.nodesSecret" . | quote }}, key: ca.crt}
      # The shipped alerts and dashboard go by these two labels.
      relabelings:
        - {action: replace, targetLabel: job, replacement: causeway}
        - {action: replace, targetLabel: cluster, replacement: {{ printf "%s/%s" .Release.Namespace $name | quote }}}
{{- end }}
