{{- $name := include "causeway.name" . -}}
{{- $wanted := .Values.tls.certManager -}}
{{- $suffix := printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain -}}
{{- if $wanted.enabled -}}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-root
  labels: {{- include "causeway.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
# Whoever gets a certificate of this CA can be a node, so it is not shared with anything else.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  labels: {{- include "causeway.labels" . | nindent 4 }}
spec:
  secretName: {{ $name }}-ca
  isCA: true
  commonName: {{ $name }} CA
  duration: 175200h
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {kind: Issuer, name: {{ $name }}-root}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-ca
  labels: {{- include "causeway.labels" . | nindent 4 }}
spec:
  ca: {secretName: {{ $name }}-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "causeway.labels" . | nindent 4 }}
spec:
  secretName: {{ include "causeway.nodesSecret" . | quote }}
  commonName: "node:{{ $name }}-*"
  dnsNames:
    - localhost
    - {{ $name }}-api
    - {{ $name }}-api.{{ .Release.Namespace }}.svc
    - {{ $name }}-api.{{ $suffix }}
    - "*.{{ include "causeway.domain" . }}"
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {kind: Issuer, name: {{ $name }}-ca}
{{- if include "causeway.usesMqttSecret" . }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-mqtt
  labels: {{- include "causeway.labels" . | nindent 4 }}
spec:
  secretName: {{ include "causeway.mqttSecret" . | quote }}
  usages: [digital signature, server auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  {{- if $wanted.issuerRef }}
  {{- if not $wanted.dnsNames }}{{ fail "tls.certManager.issuerRef needs tls.certManager.dnsNames" }}{{ end }}
  dnsNames: {{- toYaml $wanted.dnsNames | nindent 4 }}
  issuerRef: {{- toYaml $wanted.issuerRef | nindent 4 }}
  {{- else }}
  {{- $inside := list $name (printf "%s.%s.svc" $name .Release.Namespace) (printf "%s.%s" $name $suffix) "localhost" }}
  commonName: {{ $name }}
  dnsNames: {{- concat $wanted.dnsNames $inside | toYaml | nindent 4 }}
  issuerRef: {kind: Issuer, name: {{ $name }}-ca}
  {{- end }}
{{- end }}
{{- end }}
