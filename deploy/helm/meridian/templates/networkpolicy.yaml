{{- if .Values.networkPolicy.enabled }}
{{- $namespaces := append .Values.networkPolicy.apiNamespaces .Release.Namespace }}
{{- if .Values.serviceMonitor.enabled }}
{{- $namespaces = append $namespaces .Values.serviceMonitor.prometheusNamespace }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "meridian.name" . }}
  {{- include "meridian.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "meridian.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: {{ .Values.dns.containerPort }}, protocol: UDP}
        - {port: {{ .Values.dns.containerPort }}, protocol: TCP}
        # While a new dns.containerPort rolls out, the names admit queries to the pods that still have the old one.
        - {port: dns-udp, protocol: UDP}
        - {port: dns-tcp, protocol: TCP}
        {{- with include "meridian.dnsTLSPort" . }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    - ports: [{port: {{ .Values.cluster.port }}}]
      {{- if not .Values.cluster.peers }}
      from: [{podSelector: {}}]
      {{- end }}
    - ports: [{port: {{ .Values.api.port }}}]
      from:
        - namespaceSelector:
            matchExpressions:
              - {key: kubernetes.io/metadata.name, operator: In, values: {{ uniq $namespaces | toJson }}}
{{- end }}
