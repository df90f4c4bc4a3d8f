# Who may connect at all. What they may do is decided by their certificates.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: slipstream
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: slipstream
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: slipstream
        - namespaceSelector:
            matchLabels:
              slipstream-client: "true"
      ports:
        - {port: 7400}
        - {port: 7480}
        - {port: 6379}
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: slipstream
      ports:
        - {port: 7400}
    # DNS, wherever the cluster has it.
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
