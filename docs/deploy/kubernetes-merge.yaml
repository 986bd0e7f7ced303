# Merges the shards after the Job in kubernetes.yaml completes, and writes the report to the log. See README.md for
# exit codes. Retries are disabled because the result is deterministic.
apiVersion: batch/v1
kind: Job
metadata:
  name: locklab-merge
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: merge
          image: locklab:latest
          imagePullPolicy: IfNotPresent
          command: [sh, -c]
          args: ["exec locklab merge /shards/*.json"]
          volumeMounts:
            - {name: shards, mountPath: /shards}
      volumes:
        - name: shards
          persistentVolumeClaim: {claimName: locklab-shards}
