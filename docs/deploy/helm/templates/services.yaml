apiVersion: v1
kind: Service
metadata:
  name: {{ include "nitrostate.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "nitrostate.labels" . | nindent 4 }}
spec:
  selector: {{- include "nitrostate.labels" . | nindent 4 }}
  ports:
    - { name: node, port: 7401, targetPort: node }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "nitrostate.name" . }}-members
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "nitrostate.labels" . | nindent 4 }}
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  # No member is ready before it has met the others, which it finds by these names.
  publishNotReadyAddresses: true
  selector: {{- include "nitrostate.labels" . | nindent 4 }}
  ports:
    - { name: node, port: 7401, targetPort: node }
