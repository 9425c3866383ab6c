{{/* Short enough that a gateway pod's name fits node.id and a label. */}}
{{- define "causeway.name" -}}
{{- $own := contains "causeway" .Release.Name | ternary .Release.Name (printf "%s-causeway" .Release.Name) -}}
{{- .Values.fullnameOverride | default $own | trunc 36 | trimSuffix "-" -}}
{{- end -}}

{{/* A core pod's DNS name is its own, a dot and this. */}}
{{- define "causeway.domain" -}}
{{ include "causeway.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "causeway.nodesSecret" -}}
{{ .Values.tls.nodesSecret | default (printf "%s-nodes" (include "causeway.name" .)) }}
{{- end -}}

{{- define "causeway.mqttSecret" -}}
{{ .Values.tls.mqttSecret | default (printf "%s-mqtt" (include "causeway.name" .)) }}
{{- end -}}

{{/* "core" or "gateway": the pods that have the listeners. */}}
{{- define "causeway.front" -}}
{{ .Values.gateway.enabled | ternary "gateway" "core" }}
{{- end -}}

{{/* Not empty if a listener shows the certificate of the secret for MQTT. */}}
{{- define "causeway.usesMqttSecret" -}}
{{- range .Values.listeners -}}
{{- if and . (has .type (list "tls" "wss")) (not (hasKey . "certificate")) }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{- define "causeway.labels" -}}
app.kubernetes.io/name: causeway
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* Takes a list of the root and the role. */}}
{{- define "causeway.selector" -}}
app.kubernetes.io/name: causeway
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end -}}
