# An idle pod with the volumes of overwatch-0, in which you restore a backup while the nodes are stopped. See docs/kubernetes.md.
apiVersion: v1
kind: Pod
metadata:
  name: overwatch-restore
spec:
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: restore
      image: overwatch # the same as in kubernetes.yaml
      command: [tini, --, sleep, infinity]
      securityContext:
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/overwatch}
        - {name: backup, mountPath: /backup}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-overwatch-0}
    - name: backup
      persistentVolumeClaim: {claimName: backup-overwatch-0}
