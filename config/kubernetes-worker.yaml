# Workers of a Python application. Adapt the command to yours. See docs/kubernetes.md, which also creates the Secret and the ConfigMap.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
spec:
  replicas: 1
  selector:
    matchLabels: {app: worker}
  template:
    metadata:
      labels: {app: worker}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30 # more than the worker's --drain-timeout
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: worker
          image: worker # has your application and the overwatch library
          command: [python3, -m, overwatch, worker, "handlers:app"]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          env:
            - {name: OVERWATCH_URL, value: "https://overwatch:8765"}
            - {name: OVERWATCH_CA_FILE, value: /overwatch-ca/ca.crt}
            - name: OVERWATCH_KEY
              valueFrom:
                secretKeyRef: {name: overwatch-key, key: key}
          volumeMounts:
            - {name: ca, mountPath: /overwatch-ca, readOnly: true}
      volumes:
        - name: ca
          configMap: {name: overwatch-ca}
