# Puts the shards together, once the Job of kubernetes.yaml is complete. Its log is the report; its exit code is that of the command, for a search:
# 0 holds, 1 broken or unknown, 2 shards are missing. It is not repeated: the answer would be the same.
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
