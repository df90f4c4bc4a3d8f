# Adds the backup to those who may call the nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: slipstream-backup
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: slipstream
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: slipstream-backup
      ports:
        - {port: 7400}
