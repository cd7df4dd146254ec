apiVersion: v1
kind: Service
metadata:
  name: nitrostate-gateway
spec:
  selector:
    app.kubernetes.io/name: nitrostate-gateway
  ports:
    - name: https
      port: 443
      targetPort: calls
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: nitrostate-gateway
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: nitrostate-gateway
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: nitrostate-gateway
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: nitrostate-gateway
  template:
    metadata:
      labels:
        app.kubernetes.io/name: nitrostate-gateway
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: gateway
          image: nitrostate
          args:
            - gateway
            - http
            - --listen=0.0.0.0:8080
            - --metrics-listen=0.0.0.0:8081
            # For kubectl port-forward only.
            - --dashboard-listen=127.0.0.1:8082
            - --invite=@/etc/nitrostate/invite/invite
            # Each pod gets an identity of its own. With it a container starts again also while the cluster has no majority.
            - --identity=/var/lib/nitrostate/identity.json
            - --cert-file=/etc/nitrostate/tls/tls.crt
            - --key-file=/etc/nitrostate/tls/tls.key
          ports:
            - name: calls
              containerPort: 8080
            - name: metrics
              containerPort: 8081
            - name: dashboard
              containerPort: 8082
          # A gateway listens once it has reached its cluster.
          startupProbe:
            httpGet: { scheme: HTTPS, port: calls, path: /livez }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { scheme: HTTPS, port: calls, path: /livez }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { scheme: HTTPS, port: calls, path: /readyz }
            periodSeconds: 2
            timeoutSeconds: 5
          # At SIGTERM it gives up its port at once, and callers are sent here for a moment longer.
          lifecycle:
            preStop:
              exec:
                command: [sleep, '5']
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 512Mi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: identity, mountPath: /var/lib/nitrostate }
            - { name: invite, mountPath: /etc/nitrostate/invite, readOnly: true }
            - { name: tls, mountPath: /etc/nitrostate/tls, readOnly: true }
      volumes:
        - name: identity
          emptyDir: { medium: Memory }
        - name: invite
          secret: { secretName: nitrostate-gateway-invite }
        - name: tls
          secret: { secretName: nitrostate-gateway-tls }
