{{/* The template of a role's pods. Takes a list of the root and the role. */}}
{{- define "causeway.pod" -}}
{{- $ := first . -}}
{{- $role := last . -}}
{{- $name := include "causeway.name" $ -}}
{{- $own := index $.Values $role -}}
{{- $listens := eq $role (include "causeway.front" $) -}}
{{- $showsMqttSecret := and $listens (include "causeway.usesMqttSecret" $) -}}
{{- $hasCampus := ($.Values.campus).name -}}
metadata:
  labels:
    {{- include "causeway.selector" . | nindent 4 }}
    {{- with $.Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    checksum/config: {{ include "causeway.config" . | sha256sum | quote }}
    {{- with $.Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: {{ add $.Values.stopDelaySeconds $.Values.stopWithinSeconds 60 }}
  securityContext: {{- toYaml $.Values.podSecurityContext | nindent 4 }}
  {{- with $.Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- range $key := list "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" "affinity" }}
  {{- with index $own $key }}
  {{ $key }}: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  {{- if not $own.topologySpreadConstraints }}
  # Only a preference: machines may have no zone, and a volume holds its pod where it is.
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{- include "causeway.selector" . | nindent 10 }}
      {{- if eq $role "gateway" }}
      # The pods that an upgrade is about to stop do not count.
      matchLabelKeys: [pod-template-hash]
      {{- end }}
  {{- end }}
  {{- if not $own.affinity }}
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "causeway.selector" . | nindent 16 }}
  {{- end }}
  containers:
    - name: causeway
      image: {{ printf "%s:%s" $.Values.image.repository ($.Values.image.tag | default $.Chart.AppVersion) | quote }}
      imagePullPolicy: {{ $.Values.image.pullPolicy }}
      command: [/usr/bin/causeway]
      args: [serve, --config, /etc/causeway/config/causeway.json]
      env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: CAUSEWAY__NODE__ID
          value: $(POD_NAME)
        # Kubernetes copies this label from the machine, by default from 1.35 on. Without it the variable is empty.
        - name: CAUSEWAY__NODE__ZONE
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
        {{- if eq $role "core" }}
        - name: CAUSEWAY__CLUSTER__ADDRESS
          value: $(POD_NAME).{{ include "causeway.domain" $ }}:7000
        {{- else }}
        - name: POD_IP
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        - name: CAUSEWAY__CLUSTER__ADDRESS
          value: "[$(POD_IP)]:7000"
        {{- end }}
        # For `kubectl exec POD -- causeway ...`.
        - name: CAUSEWAY_API
          value: https://localhost:8080
        - name: CAUSEWAY_API_CA
          value: /etc/causeway/nodes/ca.crt
        - name: CAUSEWAY_TOKEN
          value: "@/var/lib/causeway/data/api-token"
        {{- with $.Values.extraEnv }}{{ toYaml . | nindent 8 }}{{ end }}
      ports:
        - {name: nodes, containerPort: 7000}
        - {name: api, containerPort: 8080}
        {{- if and $hasCampus (eq $role "core") }}
        - {name: campus, containerPort: 7100}
        {{- end }}
        {{- range $port, $listener := $.Values.listeners }}
        {{- if and $listens $listener }}
        - name: {{ $port | quote }}
          containerPort: {{ include "causeway.podPort" $listener }}
          protocol: {{ include "causeway.transport" $listener }}
        {{- end }}
        {{- end }}
      # The API opens when the log has been replayed, which may take an hour here.
      startupProbe:
        httpGet: {path: /livez, port: api, scheme: HTTPS}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 1800
      livenessProbe:
        httpGet: {path: /livez, port: api, scheme: HTTPS}
        periodSeconds: 10
        timeoutSeconds: 10
        failureThreshold: 12
      # An election must not take every pod out of its service. A core pod is first ready when the next may be stopped.
      readinessProbe:
        httpGet: {path: "/readyz{{ if eq $role "core" }}?strict=once{{ end }}", port: api, scheme: HTTPS}
        periodSeconds: 3
        timeoutSeconds: 3
        failureThreshold: 3
      lifecycle:
        preStop:
          sleep: {seconds: {{ int $.Values.stopDelaySeconds }}}
      terminationMessagePolicy: FallbackToLogsOnError
      resources: {{- toYaml $own.resources | nindent 8 }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/causeway}
        - {name: config, mountPath: /etc/causeway/config, readOnly: true}
        - {name: rules, mountPath: /etc/causeway/rules, readOnly: true}
        - {name: nodes, mountPath: /etc/causeway/nodes, readOnly: true}
        {{- if $showsMqttSecret }}
        - {name: mqtt, mountPath: /etc/causeway/mqtt, readOnly: true}
        {{- end }}
        {{- if $hasCampus }}
        - {name: campus, mountPath: /etc/causeway/campus, readOnly: true}
        {{- end }}
        {{- with $.Values.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    {{- if eq $role "gateway" }}
    - name: data
      emptyDir: {}
    {{- end }}
    - name: config
      configMap: {name: {{ $name }}-{{ $role }}}
    - name: rules
      configMap: {name: {{ $.Values.rulesConfigMap | default (printf "%s-rules" $name) | quote }}}
    # 288 is 0440: the hub refuses a key that others can read.
    - name: nodes
      secret: {secretName: {{ include "causeway.nodesSecret" $ | quote }}, defaultMode: 288}
    {{- if $showsMqttSecret }}
    - name: mqtt
      secret: {secretName: {{ include "causeway.mqttSecret" $ | quote }}, defaultMode: 288}
    {{- end }}
    {{- if $hasCampus }}
    - name: campus
      secret: {secretName: {{ include "causeway.campusSecret" $ | quote }}, defaultMode: 288}
    {{- end }}
    {{- with $.Values.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end -}}
