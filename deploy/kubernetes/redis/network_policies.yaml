# Only those who may call the nodes may call the balancers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: slipstream-redis
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: slipstream-redis
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              slipstream-client: "true"
      ports:
        - {port: 6379}
---
# Adds the balancers to those who may call the nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: slipstream-redis-to-nodes
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: slipstream
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: slipstream-redis
      ports:
        - {port: 6379}
