apiVersion: v1
kind: Service
metadata:
  name: nitrostate
spec:
  clusterIP: None
  # No node is ready before it has met the others, which it finds by these names.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: nitrostate-node
  ports:
    - name: node
      port: 7401
      targetPort: node
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: nitrostate
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: nitrostate-node
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: nitrostate
spec:
  serviceName: nitrostate
  replicas: 3
  # All founders must meet, so none may wait for the one before it to be ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: nitrostate-node
  template:
    metadata:
      labels:
        app.kubernetes.io/name: nitrostate-node
    spec:
      automountServiceAccountToken: false
      # Variables that begin with NITROSTATE_ are settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: nitrostate-node
      containers:
        - name: node
          image: nitrostate
          args: [server]
          env:
            - name: NITROSTATE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: DOMAIN
              value: nitrostate.$(NAMESPACE).svc
            # Both IPv4 and IPv6, since a pod may have either.
            - name: NITROSTATE_LISTEN
              value: '[::]:7401'
            - name: NITROSTATE_ADVERTISE
              value: $(NITROSTATE_NAME).$(DOMAIN):7401
            # These three pods vote, and further pods join as learners. Do not change the list when you scale.
            - name: NITROSTATE_DISCOVER
              value: nitrostate-0.$(DOMAIN):7401,nitrostate-1.$(DOMAIN):7401,nitrostate-2.$(DOMAIN):7401
            - name: NITROSTATE_JOIN_SECRET
              value: /etc/nitrostate/join/secret
            # Below the volume's top, which belongs to root and may hold lost+found.
            - name: NITROSTATE_DATA_DIR
              value: /var/lib/nitrostate/data
          ports:
            - name: node
              containerPort: 7401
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
          # No limit for the processor: a node that is throttled misses its heartbeats.
          resources:
            requests: { cpu: 500m, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /var/lib/nitrostate }
            - { name: join, mountPath: /etc/nitrostate/join, readOnly: true }
      volumes:
        - name: join
          secret: { secretName: nitrostate-join }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
