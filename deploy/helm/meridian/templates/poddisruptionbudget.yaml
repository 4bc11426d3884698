apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "meridian.name" . }}
  {{- include "meridian.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  {{- if and .Values.edge (semverCompare ">=1.27-0" .Capabilities.KubeVersion.Version) }}
  # An edge that is not ready neither answers nor votes, so it need not hold up the drain of its machine.
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels:
      {{- include "meridian.selector" . | nindent 6 }}
