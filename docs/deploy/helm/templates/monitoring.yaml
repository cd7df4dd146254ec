{{- $name := include "nitrostate.name" . }}
{{- $labels := merge (dict) .Values.monitoring.labels (include "nitrostate.labels" . | fromYaml) }}
{{- if .Values.monitoring.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "nitrostate.labels" . | nindent 6 }}
      app.kubernetes.io/component: members
  endpoints:
    - port: node
      scheme: https
      interval: 15s
      tlsConfig:
        serverName: {{ include "nitrostate.host" . }}
        ca:
          secret: { name: {{ include "nitrostate.tlsSecret" . | quote }}, key: ca.crt }
      # The alerts and the dashboard need these labels.
      relabelings:
        - { action: replace, targetLabel: job, replacement: nitrostate-node }
        - { action: replace, targetLabel: cluster, replacement: {{ .Release.Namespace }}/{{ $name }} }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
{{- with .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  groups: {{- (fromYaml .).groups | required "give monitoring.alerts a file of rules, with --set-file" | toYaml | nindent 4 }}
{{- end }}
{{- with .Values.monitoring.dashboard }}
{{- $_ := (fromJson .).panels | required "give monitoring.dashboard the file of a dashboard, with --set-file" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "nitrostate.labels" $ | nindent 4 }}
    # The sidecar of Grafana's chart looks for this label.
    grafana_dashboard: "1"
data:
  nitrostate.json: {{ quote . }}
{{- end }}
