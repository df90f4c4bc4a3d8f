apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: slipstream
spec:
  # --peers and the certificate name each of them. To change their number: docs/containers.md.
  replicas: 3
  serviceName: slipstream-peers
  # There is no first node. Updates still go one pod at a time, each when the last is ready: by then
  # it has caught up, and counts for a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: slipstream
  template:
    metadata:
      labels:
        app.kubernetes.io/name: slipstream
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: slipstream
      containers:
        - name: slipstreamd
          image: slipstream
          args:
            - --listen=0.0.0.0:7400
            - --admin-listen=0.0.0.0:7480
            - "--peers=slipstream-0.slipstream-peers:7400,\
              slipstream-1.slipstream-peers:7400,\
              slipstream-2.slipstream-peers:7400"
            - --tls-dir=/etc/slipstream/tls
            - --log-format=json
          env:
            # For `kubectl exec slipstream-0 -- slipctl status`.
            - {name: SLIPCTL_TLS_DIR, value: /etc/slipstream/tls}
          # Further settings as variables, such as those that open the port for Redis clients.
          envFrom:
            - configMapRef: {name: slipstream-settings, optional: true}
          ports:
            - {name: grpc, containerPort: 7400}
            - {name: admin, containerPort: 7480}
            - {name: redis, containerPort: 6379}
          # Probes bring no certificate, and these paths need none. /livez answers while the log is
          # read, however long that takes, so there is no startup probe.
          livenessProbe:
            httpGet: {scheme: HTTPS, port: admin, path: /livez}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {scheme: HTTPS, port: admin, path: /readyz}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            # The daemon takes a quarter of this as its --memory-limit.
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/slipstream}
            # No subPath: with one, a renewed Secret would not reach the pod.
            - {name: tls, mountPath: /etc/slipstream/tls, readOnly: true}
            - {name: redis, mountPath: /etc/slipstream/redis, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: slipstream-tls, defaultMode: 0440}
        - name: redis
          secret: {secretName: slipstream-redis, defaultMode: 0440, optional: true}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
