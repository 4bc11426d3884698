{{- $name := include "meridian.name" . }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty (include "meridian.https" .)) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "meridian.metadata" . | nindent 2 }}
spec:
  replicas: {{ ternary .Values.replicas 0 (empty .Values.recover) }}
  serviceName: {{ $name }}-peers
  # The first pod waits for the others, so all must start together.
  podManagementPolicy: Parallel
  # Gives load balancers time to see a pod before a rollout stops the next.
  minReadySeconds: 20
  selector:
    matchLabels:
      {{- include "meridian.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "meridian.selector" . | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "meridian.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 40
      # Look up peers and endpoints as written, before trying the search domains.
      dnsConfig:
        options: [{name: ndots, value: "1"}]
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: {{ $.Values.spread }}
          labelSelector:
            matchLabels:
              {{- include "meridian.selector" $ | nindent 14 }}
        {{- end }}
      containers:
        {{- /*
        A client-side patch tells ports apart by number alone, so it would merge the UDP and TCP ports when that number
        changes. A new name makes it replace the whole container instead.
        */}}
        - name: meridian{{ if ne (int .Values.dns.containerPort) 5353 }}-{{ .Values.dns.containerPort }}{{ end }}
          {{- include "meridian.container" . | nindent 10 }}
          args: [serve, --config, "/etc/meridian/$(POD_NAME).yaml", --log-level, {{ .Values.logLevel }}]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: MERIDIAN_TOKEN
              valueFrom:
                secretKeyRef: {name: {{ include "meridian.tokenSecret" . }}, key: token}
            {{- include "meridian.volumeEnv" . | nindent 12 }}
            # For the CLI under kubectl exec.
            - {name: MERIDIAN_ADDR, value: "unix:/var/lib/meridian/api.sock"}
          ports:
            - {name: dns-udp, containerPort: {{ .Values.dns.containerPort }}, protocol: UDP}
            - {name: dns-tcp, containerPort: {{ .Values.dns.containerPort }}, protocol: TCP}
            {{- with include "meridian.dnsTLSPort" . }}
            - {name: dns-tls, containerPort: {{ . }}, protocol: TCP}
            {{- end }}
            - {name: api, containerPort: {{ .Values.api.port }}, protocol: TCP}
            - {name: cluster, containerPort: {{ .Values.cluster.port }}, protocol: TCP}
          # No probe depends on a majority: a node that is cut off must keep answering.
          startupProbe:
            httpGet: {path: /healthz, port: api, scheme: {{ $scheme }}}
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet: {path: /readyz, port: api, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: api, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 6
          # Keep answering until the load balancer has stopped sending queries.
          lifecycle:
            preStop:
              {{- if semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version }}
              sleep: {seconds: 15}
              {{- else }}
              exec: {command: [/usr/local/bin/meridian, sleep, 15s]}
              {{- end }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/meridian}
            - {name: config, mountPath: /etc/meridian, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.api.tlsSecret }}
            - {name: tls, mountPath: /etc/tls, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: tmp, emptyDir: {}}
        {{- with .Values.api.tlsSecret }}
        - {name: tls, secret: {secretName: {{ quote . }}}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
