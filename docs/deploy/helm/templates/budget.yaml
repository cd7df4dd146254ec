apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "nitrostate.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "nitrostate.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "nitrostate.labels" . | nindent 6 }}
