{{/*
The configuration file of all pods of a role. Takes a list of the root and the role. A pod's name and address come
by variables, and the number of replicas is not in it, so scaling restarts no pod.
*/}}
{{- define "causeway.config" -}}
{{- $ := first . -}}
{{- $role := last . -}}
{{- $name := include "causeway.name" $ -}}
{{- $bind := $.Values.bindAddress -}}
{{- $own := dict "certificate" "/etc/causeway/nodes/tls.crt" "private_key" "/etc/causeway/nodes/tls.key" -}}

{{- $founders := list -}}
{{- $seeds := list -}}
{{- range $i := until (int $.Values.core.founders) -}}
  {{- $pod := printf "%s-core-%d" $name $i -}}
  {{- $address := printf "%s.%s:7000" $pod (include "causeway.domain" $) -}}
  {{- $founders = append $founders (dict "id" (add1 $i) "name" $pod "address" $address) -}}
  {{- $seeds = append $seeds $address -}}
{{- end -}}
{{- $cluster := dict "name" $name "bind" (printf "%s:7000" $bind) "seeds" $seeds "ca" "/etc/causeway/nodes/ca.crt"
      "gateways_leave_after_s" $.Values.gateway.leaveAfterSeconds -}}
{{- if eq $role "core" -}}
  {{- $cluster = merge $cluster (dict "nodes" $founders "sets" $.Values.core.sets) -}}
{{- end -}}

{{- $roles := list $role -}}
{{- $listeners := list -}}
{{- if eq $role (include "causeway.front" $) -}}
  {{- $roles = append $roles "gateway" | uniq -}}
  {{- range $.Values.listeners -}}
    {{- if . -}}
      {{- $listener := set (omit . "port") "bind" (printf "%s:%d" $bind (int .port)) -}}
      {{- if and (has .type (list "tls" "wss")) (not (hasKey . "certificate")) -}}
        {{- $_ := set $listener "certificate" "/etc/causeway/mqtt/tls.crt" -}}
        {{- $_ := set $listener "private_key" "/etc/causeway/mqtt/tls.key" -}}
      {{- end -}}
      {{- $listeners = append $listeners $listener -}}
    {{- end -}}
  {{- end -}}
  {{- if not $listeners -}}
    {{- fail "listeners: at least one is needed" -}}
  {{- end -}}
{{- end -}}

{{- $config := dict
      "node" (dict "roles" $roles "data_dir" "/var/lib/causeway/data")
      "cluster" (merge $cluster $own)
      "api" (merge (dict "bind" (printf "%s:8080" $bind)) $own)
      "listeners" $listeners
      "rules_dir" "/etc/causeway/rules" -}}
{{- mustMergeOverwrite $config (deepCopy $.Values.config) | toPrettyJson -}}
{{- end -}}
