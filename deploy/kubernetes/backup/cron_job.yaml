apiVersion: batch/v1
kind: CronJob
metadata:
  name: slipstream-backup
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # Each try goes on with what has arrived.
      backoffLimit: 6
      # No later job starts while this one hangs, as it does if its volume cannot be mounted.
      activeDeadlineSeconds: 21600
      template:
        metadata:
          labels:
            app.kubernetes.io/name: slipstream-backup
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: slipctl
              image: slipstream
              command:
                - slipctl
                - snapshot
                - fetch
                - /backups
                - --keep=14
                - --tls-dir=/etc/slipstream/tls
                # Not the Service: only what is new is moved if the same node is asked each night.
                - "--endpoint=slipstream-0.slipstream-peers:7400,\
                  slipstream-1.slipstream-peers:7400,\
                  slipstream-2.slipstream-peers:7400"
              resources:
                requests: {cpu: 100m, memory: 512Mi}
                limits: {memory: 1Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: tls, mountPath: /etc/slipstream/tls, readOnly: true}
          volumes:
            - name: tls
              secret: {secretName: slipstream-backup-tls, defaultMode: 0440}
            - name: backups
              persistentVolumeClaim: {claimName: slipstream-backups}
