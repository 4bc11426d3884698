{{- with $pod := .Values.recover }}
{{- $name := include "meridian.name" $ }}
{{- if $.Values.edge }}{{ fail "an edge has no vote; set recover in a release of voters" }}{{ end }}
{{- $ordinal := splitList "-" $pod | last | int }}
{{- if or (ne $pod (printf "%s-%d" $name $ordinal)) (ge $ordinal (int $.Values.replicas)) }}
{{- fail (printf "recover must name a pod of this release, such as %s-0" $name) }}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-recover
  {{- include "meridian.metadata" $ | nindent 2 }}
spec:
  template:
    spec:
      {{- include "meridian.pod" $ | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: recover
          {{- include "meridian.container" $ | nindent 10 }}
          args: [recover, --config, /etc/meridian/{{ $pod }}.yaml, --yes]
          env:
            {{- include "meridian.volumeEnv" $ | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/meridian}
            - {name: config, mountPath: /etc/meridian, readOnly: true}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $pod }}}}
{{- end }}
