apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: slipstream
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: slipstream
