{{- $name := include "causeway.name" . -}}
{{- $core := .Values.core -}}
{{- if and .Release.IsInstall (lt (int $core.replicas) (int $core.founders)) -}}
{{- fail "core.replicas is below core.founders, so the cluster would never be created: lower core.founders too" -}}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-core
  labels: {{- include "causeway.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ int $core.replicas }}
  # No pod is ready before it has met the others, so all start at once. Updates still go one by one.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # So a pod that is deleted comes back as the newest revision, also where none becomes ready.
    rollingUpdate: {partition: 0}
  selector:
    matchLabels: {{- include "causeway.selector" (list . "core") | nindent 6 }}
  template: {{- include "causeway.pod" (list . "core") | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $core.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $core.storage.size | quote }}
