image:
  # Required: where you have pushed the image, without a tag.
  repository: ''
  # The default is the chart's version.
  tag: ''
  pullPolicy: IfNotPresent
# For example [{ name: registry }].
imagePullSecrets: []

# How many pods there are: at least `voters`, or 0 to stop the cluster.
replicas: 3
# The first pods vote. The others are learners, which serve clients too.
voters: 3
# Refuses an upgrade that would cost the majority because a pod is not ready. While one is not, Helm needs the permission to get pods.
protectMajority: true

# A Secret of your own with the key `secret`, by which members admit each other. By default the chart makes one.
joinSecretName: ''
# A Secret of your own with `tls.crt`, `tls.key` and `ca.crt`, for etcd's clients and Prometheus. By default the chart makes one.
tlsSecretName: ''
# For the names in the certificate that the chart makes.
clusterDomain: cluster.local

# Kubernetes refuses to change these later. To get more room, enlarge each PersistentVolumeClaim.
storage:
  size: 10Gi
  className: ''

# These are the server's flags --backup-*.
backup:
  enabled: true
  # An interval, or a cron expression in UTC.
  schedule: 1h
  keep: 2
  # Ships the file "$1" elsewhere. Without it, backups stay on the members' volumes.
  command: ''
  # An interval such as 10s, at which the changes since the last backup are shipped too.
  continuous: ''
  # Public keys from `nitrostate snapshot key`, separated by commas.
  encryptTo: ''
  # Copies the shipped files into the folder "$1", from which empty pods restore the cluster. It needs `continuous`.
  fetchCommand: ''
  # Prints the names of the shipped files, so that fetchCommand need copy only those in the file "$2". Without it, the whole archive must fit the volume.
  listCommand: ''
  # A Secret with the key `backup.key`: the private key that opens the fetched files.
  keySecretName: ''

monitoring:
  # This and `alerts` need the Prometheus Operator.
  serviceMonitor: false
  # The labels by which your Prometheus selects ServiceMonitors and PrometheusRules.
  labels: {}
  # The contents of prometheus/alerts.yaml and grafana/dashboard.json, given with --set-file.
  alerts: ''
  dashboard: ''

# The pods run without a server, so that you can restore or recover into their volumes.
maintenance: false

# Further flags of `nitrostate server`, such as --quota-bytes=2G.
args: []
# Secrets and ConfigMaps with variables, such as those of rclone.
envFrom: []

# There is no limit for the processor, because a member that is throttled misses its heartbeats.
resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
podAnnotations: {}
podLabels: {}
serviceAccountName: ''
priorityClassName: ''
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
# By default the pods prefer different machines.
affinity: {}
