# Takes a backup of the StatefulSet "zookeeper" every night, and keeps the last seven.
# Set the image and --kube below. Then run: kubectl apply --namespace prod --filename backup.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: zkd-backup
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: zkd-backup
rules:
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get] }
  - { apiGroups: [''], resources: [pods], verbs: [get, list] }
  # This allows a shell in every pod of the namespace. To limit it, list ZooKeeper's pods in resourceNames.
  - { apiGroups: [''], resources: [pods/portforward, pods/exec], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: zkd-backup
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: zkd-backup }
subjects:
  - { kind: ServiceAccount, name: zkd-backup }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: zkd-backup
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 10Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: zkd-backup
spec:
  schedule: '15 3 * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # Without a deadline, a job that cannot start would block all later ones.
      activeDeadlineSeconds: 3600
      template:
        spec:
          serviceAccountName: zkd-backup
          restartPolicy: Never
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: zkd
              # Build it with bin/images/zkd/build, and push it to your registry.
              image: REGISTRY/zkd
              command: [zkd, cluster, backup, --kube=$(NAMESPACE)/zookeeper, --dir=/backups, --keep=7]
              env:
                - name: NAMESPACE
                  valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: tmp, mountPath: /tmp }
          volumes:
            - { name: backups, persistentVolumeClaim: { claimName: zkd-backup } }
            - { name: tmp, emptyDir: {} }
