# Balancers that lead all Redis clients to one node. They need the ConfigMap slipstream-balancer:
# docs/containers.md, "Let Redis clients in".
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: slipstream
resources:
  - deployment.yaml
  - service.yaml
  - network_policies.yaml
