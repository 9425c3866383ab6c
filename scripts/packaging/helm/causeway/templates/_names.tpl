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

{{- define "causeway.campusSecret" -}}
{{ .Values.campus.secret | default (printf "%s-campus" (include "causeway.name" .)) }}
{{- end -}}

{{/* "core" or "gateway": the pods that have the listeners. */}}
{{- define "causeway.front" -}}
{{ .Values.gateway.enabled | ternary "gateway" "core" }}
{{- end -}}

{{/* These three take a listener. A pod without privileges cannot listen below 1024. */}}
{{- define "causeway.podPort" -}}
{{ lt (int .port) 1024 | ternary (add .port 10000) (int .port) }}
{{- end -}}

{{- define "causeway.transport" -}}
{{ has .type (list "udp" "dtls") | ternary "UDP" "TCP" }}
{{- end -}}

{{/* Not empty if it shows the certificate of the secret for MQTT. DTLS with only pre-shared keys needs none. */}}
{{- define "causeway.showsMqttSecret" -}}
{{- $dtls := and (has .type (list "dtls")) (ne (join "," .auth) "psk") -}}
{{- if and (or $dtls (has .type (list "tls" "wss"))) (not (hasKey . "certificate")) }}yes{{ end -}}
{{- end -}}

{{/* Not empty if any listener does. */}}
{{- define "causeway.usesMqttSecret" -}}
{{- range .Values.listeners -}}
{{- with . }}{{ include "causeway.showsMqttSecret" . }}{{ end -}}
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
