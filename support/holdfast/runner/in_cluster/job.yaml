# Runs holdfast in the cluster. The pod waits for the code to be uploaded, and exits when nobody polls it any more.
apiVersion: batch/v1
kind: Job
metadata:
  namespace: holdfast
  labels: &labels {holdfast.dev/role: suite, app.kubernetes.io/managed-by: holdfast}
spec:
  backoffLimit: 3  # pods that may be lost; more would not be a coincidence
  activeDeadlineSeconds: 43200  # twelve hours, longer than any run: a pod that never starts cannot end by itself
  ttlSecondsAfterFinished: 60  # time enough to see why it has ended
  template:
    metadata:
      labels: *labels
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: "false", karpenter.sh/do-not-disrupt: "true"}
    spec:
      serviceAccountName: suite
      restartPolicy: Never
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120  # to revert the scenario's faults
      nodeSelector: {kubernetes.io/os: linux}
      containers:
        - name: suite
          imagePullPolicy: IfNotPresent
          workingDir: /suite
          resources: {requests: {cpu: 200m, memory: 512Mi}, limits: {memory: 2Gi}}  # a process takes 200 MB
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: suite, mountPath: /suite}]
      volumes: [{name: suite, emptyDir: {}}]
