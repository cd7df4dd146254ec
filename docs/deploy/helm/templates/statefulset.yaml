{{- include "nitrostate.checkReplicas" . }}
{{- include "nitrostate.checkRollout" . }}
{{- include "nitrostate.checkValues" . }}
{{- $keySecret := and .Values.backup.enabled .Values.backup.fetchCommand .Values.backup.keySecretName }}
{{- $name := include "nitrostate.name" . }}
{{- $domain := include "nitrostate.domain" . }}
{{- $repository := required "set image.repository to where you have pushed the image" .Values.image.repository }}
{{- $voters := list }}
{{- range until (int .Values.voters) }}
  {{- $voters = append $voters (printf "%s-%d.%s:7401" $name . $domain) }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "nitrostate.labels" . | nindent 4 }}
  annotations:
    nitrostate/voters: {{ .Values.voters | quote }}
spec:
  serviceName: {{ $name }}-members
  # Nothing in the pods depends on this number, so scaling restarts none of them.
  replicas: {{ .Values.replicas }}
  # All founders must meet, so none may wait for the one before it to be ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "nitrostate.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "nitrostate.labels" . | nindent 8 }}
        {{- range $key, $value := omit (.Values.podLabels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
        {{ quote $key }}: {{ quote $value }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- range $key, $value := . }}
        {{ quote $key }}: {{ quote $value }}
        {{- end }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      # Variables that begin with NITROSTATE_ are settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.maintenance | ternary 1 120 }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $key := list "imagePullSecrets" "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" "topologySpreadConstraints" "affinity" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- if not .Values.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "nitrostate.labels" . | nindent 20 }}
      {{- end }}
      containers:
        - name: node
          image: "{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if .Values.maintenance }}
          command: [sleep, infinity]
          {{- else }}
          args: {{ prepend .Values.args "server" | toJson }}
          # Ten minutes, in which a large state is read.
          startupProbe:
            httpGet: { scheme: HTTPS, port: node, path: /livez }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { scheme: HTTPS, port: node, path: /livez }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { scheme: HTTPS, port: node, path: /readyz }
            periodSeconds: 2
            timeoutSeconds: 5
          {{- end }}
          {{- with .Values.envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          env:
            - { name: NITROSTATE_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            # Both IPv4 and IPv6, since a pod may have either.
            - { name: NITROSTATE_LISTEN, value: "[::]:7401" }
            - { name: NITROSTATE_ADVERTISE, value: "$(NITROSTATE_NAME).{{ $domain }}:7401" }
            - { name: NITROSTATE_DISCOVER, value: {{ join "," $voters | quote }} }
            - { name: NITROSTATE_VOTERS, value: {{ .Values.voters | quote }} }
            - { name: NITROSTATE_JOIN_SECRET, value: /etc/nitrostate/join/secret }
            # Below the volume's top, which belongs to root and may hold lost+found.
            - { name: NITROSTATE_DATA_DIR, value: /var/lib/nitrostate/data }
            {{- if .Values.maintenance }}
            # A recovery needs a temporary folder, and only the volume is writable.
            - { name: TMPDIR, value: /var/lib/nitrostate/ }
            {{- end }}
            - { name: NITROSTATE_ETCD_COMPATIBLE, value: "true" }
            - { name: NITROSTATE_CERT_FILE, value: /etc/nitrostate/tls/tls.crt }
            - { name: NITROSTATE_KEY_FILE, value: /etc/nitrostate/tls/tls.key }
            {{- /* The user's own authority may certify a whole company, so it gives nobody access by default. */}}
            {{- if not .Values.tlsSecretName }}
            - { name: NITROSTATE_TRUSTED_CA_FILE, value: /etc/nitrostate/tls/ca.crt }
            - { name: NITROSTATE_TRUSTED_CA_USER, value: root }
            {{- end }}
            {{- if .Values.backup.enabled }}
            - { name: NITROSTATE_BACKUP_DIR, value: /var/lib/nitrostate/backups }
            {{- range $key, $value := omit .Values.backup "enabled" "keySecretName" }}
            {{- /* Kubernetes would expand $(NAME), and reads $$ as $. */}}
            {{- if $value }}
            - { name: NITROSTATE_BACKUP_{{ snakecase $key | upper }}, value: {{ toString $value | replace "$" "$$" | quote }} }
            {{- end }}
            {{- end }}
            {{- if $keySecret }}
            - { name: NITROSTATE_BACKUP_KEY_FILE, value: /etc/nitrostate/backup/backup.key }
            {{- end }}
            {{- if .Values.backup.continuous }}
            - { name: NITROSTATE_BACKUP_ENVIRONMENT, value: {{ .Release.Namespace | quote }} }
            {{- end }}
            {{- end }}
          ports:
            - { name: node, containerPort: 7401 }
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /var/lib/nitrostate }
            - { name: join, mountPath: /etc/nitrostate/join, readOnly: true }
            - { name: tls, mountPath: /etc/nitrostate/tls, readOnly: true }
            {{- if $keySecret }}
            - { name: backup, mountPath: /etc/nitrostate/backup, readOnly: true }
            {{- end }}
      volumes:
        - name: join
          secret: { secretName: {{ include "nitrostate.joinSecret" . | quote }} }
        - name: tls
          secret: { secretName: {{ include "nitrostate.tlsSecret" . | quote }} }
        {{- if $keySecret }}
        - name: backup
          secret: { secretName: {{ quote $keySecret }} }
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size | quote }} }
