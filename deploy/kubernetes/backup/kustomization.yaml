# A backup every night. It needs the Secret slipstream-backup-tls: docs/containers.md, "Back up".
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: slipstream
resources:
  - cron_job.yaml
  - volume_claim.yaml
  - network_policy.yaml
images:
  - name: slipstream
    # As in ../kustomization.yaml.
    newName: registry.example/slipstream
    newTag: 0.7.0
