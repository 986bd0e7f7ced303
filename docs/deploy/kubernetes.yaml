# Runs explore or compare as an Indexed Job. Each pod writes one shard file, atomically, to the shared volume.
# A pod that is killed or evicted restarts its shard from the beginning.
#
# Requires a Locklab image (see docs/deploy/Dockerfile) and a ReadWriteMany storage class.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: locklab-shards
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: locklab-shards
spec:
  completionMode: Indexed
  # The number of shards. Must equal SHARDS below.
  completions: 8
  parallelism: 8
  backoffLimit: 24
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: shard
          image: locklab:latest
          imagePullPolicy: IfNotPresent
          env:
            - name: SHARDS
              value: "8"
          command: [sh, -c]
          # Job indexes start at 0 and shards at 1. To compare locks instead, replace the exec command with:
          #   exec locklab compare --all --shard "$shard/$SHARDS" --output "/shards/$shard.json"
          args:
            - >-
              shard=$((JOB_COMPLETION_INDEX + 1));
              exec locklab explore expiry/gc-pause --lock fenced --faults pause=2,crash=1,clock-step=1
              --property no-stale-write --property no-lost-update
              --timeout 80000s --memory 3GB --threads 2
              --shard "$shard/$SHARDS" --output "/shards/$shard.json"
          resources:
            requests: {cpu: "2", memory: 4Gi}
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: shards, mountPath: /shards}
      volumes:
        - name: shards
          persistentVolumeClaim: {claimName: locklab-shards}
