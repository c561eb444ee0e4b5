# A campaign as an indexed job, for Kubernetes 1.29 or later. It needs a claim "causalcheck" that all pods can write
# to, with the archive unpacked in it. A pod that is evicted goes on where it was. merge.yml gives the verdict.
# Remove the folder `shards` and change SEED before the next campaign: a finished shard only repeats its result.
apiVersion: batch/v1
kind: Job
metadata:
  name: causalcheck-fuzz
spec:
  completionMode: Indexed
  completions: 100
  parallelism: 100
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions:
          - { type: DisruptionTarget, status: "True" }
      # A verdict, or a wrong argument: another try would say the same.
      - action: FailIndex
        onExitCodes: { operator: In, values: [1, 2, 3] }
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: fuzz
          image: debian:12-slim  # any that has a shell and what your adapter needs
          env:
            - { name: BACKEND, value: sqlite }
            - { name: TIME, value: 1h }
            - { name: SEED, value: "1" }
            - { name: SHARDS, value: "100" }  # as completions
          command:
            - sh
            - -c
            - >
              shard=$((JOB_COMPLETION_INDEX + 1));
              exec causalcheck/bin/causalcheck fuzz "$BACKEND" --seed "$SEED" --time "$TIME"
              --shard "$shard/$SHARDS" --resume --out "shards/$shard"
          resources:
            requests: { cpu: "1", memory: 256Mi }
          workingDir: /work
          volumeMounts:
            - { name: work, mountPath: /work }
      volumes:
        - name: work
          persistentVolumeClaim: { claimName: causalcheck }
