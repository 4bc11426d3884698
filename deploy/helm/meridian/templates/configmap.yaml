{{- /* One node.yaml per pod. Nodes know each other by name, so a pod's IP address can change. */}}
{{- $name := include "meridian.name" . }}
{{- $cluster := .Values.cluster }}
{{- $own := list }}
{{- if not (or (include "meridian.https" .) .Values.api.insecure (.Values.config.api).insecure) }}
  {{- fail (print "choose how the API is served. "
    "For HTTPS, set api.tlsSecret to the name of a kubernetes.io/tls Secret, or set config.acme. "
    "For plain HTTP, which sends tokens in cleartext, set api.insecure=true. "
    "A release that has used plain HTTP so far stays as it is with --set api.insecure=true") }}
{{- end }}
{{- if and .Values.edge (not $cluster.peers) }}{{ fail "edges join an existing cluster; list its voters in cluster.peers" }}{{ end }}
{{- if or $cluster.peers $cluster.expose }}
  {{- range $cluster.expose }}
    {{- if $.Values.edge }}
      {{- if has .address $cluster.peers }}{{ fail (printf "%s is an edge; remove it from cluster.peers, which lists the voters" .address) }}{{ end }}
    {{- else if not (has .address $cluster.peers) }}
      {{- fail (printf "cluster.expose has %s; add it to cluster.peers" .address) }}
    {{- end }}
    {{- $own = append $own .address }}
  {{- end }}
  {{- if ne (len (uniq $own)) (int .Values.replicas) }}{{ fail "cluster.expose needs one address per replica" }}{{ end }}
  {{- if not .Values.tokenSecret }}{{ fail "cluster.peers needs tokenSecret, with the same token in every Kubernetes cluster" }}{{ end }}
{{- else }}
  {{- range until (int .Values.replicas) }}
    {{- $own = append $own (printf "%s-%d.%s-peers.%s.svc.%s:%v" $name . $name $.Release.Namespace $cluster.domain $cluster.port) }}
  {{- end }}
{{- end }}
{{- $peers := $cluster.peers | default $own }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "meridian.metadata" . | nindent 2 }}
data:
  {{- range $i, $address := $own }}
  {{- $pod := printf "%s-%d" $name $i }}
  {{- $node := include "meridian.node" (dict "Values" $.Values "pod" $pod "address" $address "peers" $peers) | fromYaml }}
  {{ $pod }}.yaml: |
    {{- mergeOverwrite (deepCopy $.Values.config) $node | toYaml | nindent 4 }}
  {{- end }}

{{- define "meridian.node" }}
node: {{ .pod }}
{{- with .Values.region }}
region: {{ quote . }}
{{- end }}
{{- if .Values.edge }}
edge: true
{{- end }}
dataDir: /var/lib/meridian
dns:
  listen: [":{{ .Values.dns.containerPort }}"]
api:
  listen: ":{{ .Values.api.port }}"
  {{- if .Values.api.tlsSecret }}
  tls: {cert: /etc/tls/tls.crt, key: /etc/tls/tls.key}
  {{- else if not (include "meridian.https" .) }}
  insecure: true
  {{- end }}
cluster:
  listen: ":{{ .Values.cluster.port }}"
  advertise: {{ quote .address }}
  join: {{ without .peers .address | toJson }}
  bootstrap: {{ eq .address (first .peers) }}
  waitForPeers: true
{{- end }}
