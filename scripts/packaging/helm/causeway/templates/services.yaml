{{- $name := include "causeway.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "causeway.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  {{- with .Values.service.sessionAffinity }}
  sessionAffinity: {{ . }}
  {{- end }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector: {{- include "causeway.selector" (list . (include "causeway.front" .)) | nindent 4 }}
  ports:
    {{- range $port, $listener := .Values.listeners }}
    {{- if $listener }}
    - name: {{ $port | quote }}
      port: {{ int $listener.port }}
      targetPort: {{ $port | quote }}
      protocol: {{ include "causeway.transport" $listener }}
    {{- end }}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-api
  labels: {{- include "causeway.labels" . | nindent 4 }}
spec:
  selector: {{- include "causeway.selector" (list . "core") | nindent 4 }}
  ports:
    - {name: api, port: 8080, targetPort: api, appProtocol: https}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "causeway.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other in order to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "causeway.selector" (list . "core") | nindent 4 }}
  ports:
    - {name: nodes, port: 7000, targetPort: nodes}
{{- if (.Values.campus).name }}
{{- $service := .Values.campus.service | default dict }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-campus
  labels: {{- include "causeway.labels" . | nindent 4 }}
  {{- with $service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type | default "ClusterIP" }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  # No pod is ready while its campus stands by, and the other campus must reach it all the same.
  publishNotReadyAddresses: true
  selector: {{- include "causeway.selector" (list . "core") | nindent 4 }}
  ports:
    - {name: campus, port: 7100, targetPort: campus}
{{- end }}
