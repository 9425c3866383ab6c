{{- if .Values.disruptionBudget.enabled }}
{{- range $role := list "core" (include "causeway.front" .) | uniq }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "causeway.name" $ }}-{{ $role }}
  labels: {{- include "causeway.labels" $ | nindent 4 }}
spec:
  # However many core nodes there are, any two may hold the majority of a set.
  maxUnavailable: 1
  {{- if ($.Values.campus).name }}
  # No pod is ready while its campus stands by, and its machine could else never be drained.
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels: {{- include "causeway.selector" (list $ $role) | nindent 6 }}
{{- end }}
{{- end }}
