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
      {{- $listener := set (omit . "port") "bind" (printf "%s:%s" $bind (include "causeway.podPort" .)) -}}
      {{- if include "causeway.showsMqttSecret" . -}}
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
      "api" (merge (dict "bind" (printf "%s:8080" $bind) "auth" "required") $own)
      "listeners" $listeners
      "rules_dir" "/etc/causeway/rules" -}}
{{- /* `cluster rebalance` waits for the notice too, and the readiness probe takes up to 10 s to tell the service. */ -}}
{{- $_ := set $config "leave" (dict "within_s" (int $.Values.stopWithinSeconds) "notice_s" (add $.Values.stopDelaySeconds 10)) -}}
{{- if ($.Values.campus).name -}}
  {{- if not $.Values.campus.peers -}}
    {{- fail "campus.peers: the address of the other campus is needed" -}}
  {{- end -}}
  {{- $_ := set $config "campus" (dict "name" $.Values.campus.name "bind" (printf "%s:7100" $bind) "peers" $.Values.campus.peers
        "certificate" "/etc/causeway/campus/tls.crt" "private_key" "/etc/causeway/campus/tls.key" "ca" "/etc/causeway/campus/ca.crt") -}}
{{- end -}}
{{- mustMergeOverwrite $config (deepCopy $.Values.config) | toPrettyJson -}}
{{- end -}}
