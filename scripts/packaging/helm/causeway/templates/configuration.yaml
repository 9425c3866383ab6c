{{- $name := include "causeway.name" . -}}
{{- range $role := list "core" (include "causeway.front" .) | uniq }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-{{ $role }}
  labels: {{- include "causeway.labels" $ | nindent 4 }}
data:
  causeway.json: | {{- include "causeway.config" (list $ $role) | nindent 4 }}
{{- end }}
{{- if and .Values.rules .Values.rulesConfigMap }}
{{- fail "rules and rulesConfigMap: give only one of them" }}
{{- else if not .Values.rulesConfigMap }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-rules
  labels: {{- include "causeway.labels" . | nindent 4 }}
data:
  {{- range $file, $rules := .Values.rules | default (dict "none.json" "[]") }}
  {{ $file | quote }}: {{ kindIs "string" $rules | ternary $rules (toPrettyJson $rules) | toJson }}
  {{- end }}
{{- end }}
