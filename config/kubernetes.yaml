# Three nodes as a cluster. See docs/kubernetes.md, which also creates the Secret.
apiVersion: v1
kind: Service
metadata:
  name: overwatch-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a node is not ready before it has found the others
  selector: {app: overwatch}
  ports:
    - {name: peers, port: 7700}
---
apiVersion: v1
kind: Service
metadata:
  name: overwatch
spec:
  selector: {app: overwatch}
  ports:
    - {name: http, port: 8765}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: overwatch
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: overwatch}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: overwatch
spec:
  serviceName: overwatch-peers
  replicas: 3
  minReadySeconds: 5 # the Service reaches a restarted pod before the next one stops
  podManagementPolicy: Parallel # the first node waits for the others
  selector:
    matchLabels: {app: overwatch}
  template:
    metadata:
      labels: {app: overwatch}
    spec:
      enableServiceLinks: false # their variables would be read as options, such as OVERWATCH_HTTP_PORT
      terminationGracePeriodSeconds: 30 # more than node.drain-timeout
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity: # only preferred, so that a cluster with fewer machines than pods still runs them
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: overwatch}
            - weight: 50
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {app: overwatch}
      containers:
        - name: overwatch
          image: overwatch # built from config/Containerfile and pushed to your registry
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          env:
            - {name: OVERWATCH_NODE_DATA_DIR, value: /var/lib/overwatch/data} # the volume itself belongs to root
            - {name: OVERWATCH_BACKUP_ROOTS, value: /backup}
            - {name: OVERWATCH_CAF_ADDRESS, value: 0.0.0.0}
            - {name: OVERWATCH_CAF_PORT, value: "7700"}
            - name: OVERWATCH_CLUSTER_NODES
              value: overwatch-0=overwatch-0.overwatch-peers:7700,overwatch-1=overwatch-1.overwatch-peers:7700,overwatch-2=overwatch-2.overwatch-peers:7700
            - {name: OVERWATCH_CLUSTER_CA, value: /certificates/ca.crt}
            - {name: OVERWATCH_CLUSTER_CERTIFICATE, value: /certificates/nodes.crt}
            - {name: OVERWATCH_CLUSTER_KEY, value: /certificates/nodes.key}
          ports:
            - {name: http, containerPort: 8765}
            - {name: peers, containerPort: 7700}
          readinessProbe:
            exec: # a local client needs no HTTPS, so this works with and without it
              command: [overwatch, status, --ready]
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            requests: {cpu: 500m, memory: 384Mi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/overwatch}
            - {name: backup, mountPath: /backup}
            - {name: certificates, mountPath: /certificates, readOnly: true}
      volumes:
        - name: certificates
          secret: {secretName: overwatch-certificates, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
    - metadata: {name: backup}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
