apiVersion: apps/v1
kind: Deployment
metadata:
  name: slipstream-redis
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: slipstream-redis
  template:
    metadata:
      labels:
        app.kubernetes.io/name: slipstream-redis
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: haproxy
          image: haproxy:3.5
          command: [haproxy, -f, haproxy.cfg]
          workingDir: /balancer
          env:
            # HAProxy knows no search domains.
            - {name: NODE1, value: slipstream-0.slipstream-peers.slipstream.svc.cluster.local}
            - {name: NODE2, value: slipstream-1.slipstream-peers.slipstream.svc.cluster.local}
            - {name: NODE3, value: slipstream-2.slipstream-peers.slipstream.svc.cluster.local}
            - {name: FOLLOW_DNS, value: "true"}
            - {name: BIND, value: 0.0.0.0}
            - {name: CONNECTIONS_MAX, value: "4000"}
          ports:
            - {name: redis, containerPort: 6379}
          readinessProbe:
            tcpSocket: {port: redis}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: balancer, mountPath: /balancer, readOnly: true}
      volumes:
        - name: balancer
          configMap: {name: slipstream-balancer}
