# A pod through which you copy the backups to your machine. Set the image below.
apiVersion: v1
kind: Pod
metadata:
  name: zkd-backup-reader
spec:
  automountServiceAccountToken: false
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    # Without the job's group, kubectl cp cannot read the folder lost+found of an ext4 volume.
    runAsGroup: 10001
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: zkd
      image: REGISTRY/zkd
      command: [sleep, '3600']
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
      volumeMounts:
        - { name: backups, mountPath: /backups, readOnly: true }
  volumes:
    - { name: backups, persistentVolumeClaim: { claimName: zkd-backup } }
