{{- define "meridian.name" -}}
{{- $name := ternary .Release.Name (printf "%s-meridian" .Release.Name) (contains "meridian" .Release.Name) -}}
{{- if gt (len $name) 52 }}{{ fail (printf "the name %s is over 52 characters; choose a shorter release name" $name) }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "meridian.selector" -}}
app.kubernetes.io/name: meridian
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The namespace and labels of every object. */}}
{{- define "meridian.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "meridian.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "meridian.tokenSecret" -}}
{{ .Values.tokenSecret | default (printf "%s-token" (include "meridian.name" .)) }}
{{- end }}

{{/* Not empty if the API uses HTTPS: with api.tlsSecret, or with api.tls or acme under config. */}}
{{- define "meridian.https" -}}
{{- $config := .Values.config }}
{{- $acme := and $config.acme (has "api" ($config.acme.for | default (list "api"))) }}
{{- if or .Values.api.tlsSecret ($config.api).tls $acme }}true{{ end }}
{{- end }}

{{/* The container's port for DNS over TLS, if config turns it on. */}}
{{- define "meridian.dnsTLSPort" -}}
{{- with ((.Values.config.dns).tls).listen }}{{ first . | splitList ":" | last }}{{ end }}
{{- end }}

{{/* How a Service is reached from outside. Steering, rate limits and transfer ACLs need the client's own address. */}}
{{- define "meridian.exposure" -}}
{{- $type := .type | default "LoadBalancer" -}}
type: {{ $type }}
{{- if ne $type "ClusterIP" }}
externalTrafficPolicy: Local
{{- end }}
{{- range $key, $value := pick . "loadBalancerIP" "loadBalancerClass" "ipFamilyPolicy" }}
{{- if $value }}
{{ $key }}: {{ $value | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* Pod settings shared by the nodes and the recovery job. */}}
{{- define "meridian.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- range $key, $value := pick .Values "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "meridian.container" -}}
image: "{{ .Values.image.repository }}:{{ toJson .Values.image.tag | trimAll "\"" }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
command: [/usr/local/bin/meridian]
resources: {{ toJson .Values.resources }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/*
Tells Meridian that it runs under this chart, and where to keep its last good settings. Unlike a flag or a key of
node.yaml, a variable does not stop an older image.
*/}}
{{- define "meridian.volumeEnv" -}}
- {name: MERIDIAN_CHART_VOLUME, value: /var/lib/meridian}
{{- end }}
