# One search, sample or comparison on many machines, as an Indexed Job: each pod does one shard and writes it to the shared volume.
# A pod that is killed or evicted is started again and does its shard anew; its file is there as a whole or not at all.
#
# Needs an image with `locklab` in it (deploy/Dockerfile builds one) and a storage class that several pods can write to.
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
  # As many shards: at most 16 for a search. SHARDS below is the same number.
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
          # The index counts from 0, shards count from 1. Instead of the search:
          #   exec locklab risk expiry/gc-pause --model /model/model.toml --runs 100000000 --threads 2
          #   exec locklab compare
          args:
            - >-
              shard=$((JOB_COMPLETION_INDEX + 1));
              exec locklab explore expiry/gc-pause --lock fenced --faults pause=2,crash=1,clock-step=1
              --property no-stale-write --property no-lost-update
              --budget 80000s --memory 3GB --threads 2
              --shard "$shard/$SHARDS" --output "/shards/$shard.json"
          resources:
            requests: {cpu: "2", memory: 4Gi}
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: shards, mountPath: /shards}
            - {name: model, mountPath: /model}
      volumes:
        - name: shards
          persistentVolumeClaim: {claimName: locklab-shards}
        # The model of a sample of runs.
        - name: model
          configMap: {name: locklab-model, optional: true}
