# Three nodes. They need an image and the Secret slipstream-tls: docs/containers.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: slipstream
resources:
  - namespace.yaml
  - services.yaml
  - stateful_set.yaml
  - disruption_budget.yaml
  - network_policy.yaml
images:
  - name: slipstream
    # Where you have pushed the image of deploy/container.
    newName: registry.example/slipstream
    newTag: 0.7.0
