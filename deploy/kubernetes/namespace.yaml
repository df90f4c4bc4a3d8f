apiVersion: v1
kind: Namespace
metadata:
  name: slipstream
  labels:
    pod-security.kubernetes.io/enforce: restricted
