apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: slipstream-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    # Snapshots share the segments that have not changed, so this follows how much clients write.
    requests: {storage: 50Gi}
