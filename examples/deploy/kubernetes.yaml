# Three standalone nodes with a disk each. docs/operating/kubernetes.md explains the settings.
# Before: raftmesh keygen --out orders.key
#         kubectl create secret generic orders-key --from-file=orders.key
# Build the image from the Containerfile, push it to your registry, and put that registry before both image names below.
apiVersion: v1
kind: Service
metadata:
  name: raftmesh
spec:
  clusterIP: None
  # Nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: raftmesh }
  ports: [{ name: raft, port: 4001 }]
---
# For the preStop hook. This name lists the pods that are ready and do not terminate.
apiVersion: v1
kind: Service
metadata:
  name: raftmesh-ready
spec:
  clusterIP: None
  selector: { app: raftmesh }
  ports: [{ name: raft, port: 4001 }]
---
# Limits evictions, such as those of kubectl drain. It does not apply to updates or to kubectl delete.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: raftmesh
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: raftmesh } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftmesh
spec:
  serviceName: raftmesh
  replicas: 3
  # No pod can be ready alone, so all must start together: the first time, and after all of them were down.
  podManagementPolicy: Parallel
  # A version that crashes within this time reaches only one pod.
  minReadySeconds: 30
  # The strict choice: Kubernetes then replaces no pod by itself, and you run the script in docs/operating/kubernetes.md.
  # updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector: { matchLabels: { app: raftmesh } }
  template:
    metadata: { labels: { app: raftmesh } }
    spec:
      # 240 s for the preStop hook, and the rest for the stop of the node.
      terminationGracePeriodSeconds: 300
      # A machine with two pods would take the majority with it. Remove this to try the group on fewer than three machines.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: raftmesh } }
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector: { matchLabels: { app: raftmesh } }
      # With those of the containers, these settings pass the level "restricted" of Pod Security.
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
        # This user owns the files on the volumes, so keep it.
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # Otherwise each mount would open all files to the group, until the node has started.
        fsGroupChangePolicy: OnRootMismatch
      initContainers:
        # Kubernetes lets the group read secrets. The node accepts only a key that nobody else can read.
        # The random secret closes the HTTP API to sidecars and forwarded ports.
        - name: key
          image: raftmesh:0.9.0
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          command:
            - sh
            - -ec
            - |
              umask 077
              cat /secret/orders.key > /run/raftmesh/orders.key
              head -c 32 /dev/urandom | base64 > /run/raftmesh/http.secret
          volumeMounts:
            - { name: secret, mountPath: /secret }
            - { name: key, mountPath: /run/raftmesh }
      containers:
        - name: raftmesh
          image: raftmesh:0.9.0
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: RAFTMESH_NAMESPACE, value: /raft/orders }
            - { name: RAFTMESH_ANNOUNCE, value: /dns4/$(POD).raftmesh/tcp/4001 }
            - name: RAFTMESH_JOIN
              value: /dns4/raftmesh-0.raftmesh/tcp/4001,/dns4/raftmesh-1.raftmesh/tcp/4001,/dns4/raftmesh-2.raftmesh/tcp/4001
            - { name: RAFTMESH_EXPECT, value: "3" }
            - { name: RAFTMESH_KEY_FILE, value: /run/raftmesh/orders.key }
            # For the probes and the preStop hook. They run inside the pod, because HTTP on its own address would need TLS.
            - { name: RAFTMESH_HTTP, value: "127.0.0.1:8080" }
            - { name: RAFTMESH_HTTP_NAMESPACE, value: /raft/orders }
            - { name: RAFTMESH_SECRET_FILE, value: /run/raftmesh/http.secret }
            - { name: RAFTMESH_METRICS, value: "0.0.0.0:9464" }
          ports:
            - { name: raft, containerPort: 4001 }
            # Prometheus finds the port by this name. It serves only /metrics, and needs no secret.
            - { name: raft-metrics, containerPort: 9464 }
          # No limit for the CPU, because a throttled node misses its heartbeats.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          # A node checks its data before it serves the probes.
          startupProbe:
            exec:
              command: ["node", "-e", "http.get('http://127.0.0.1:8080/health', r => process.exit(r.statusCode === 200 ? 0 : 1))"]
            periodSeconds: 3
            timeoutSeconds: 5
            failureThreshold: 200
          livenessProbe:
            exec:
              command: ["node", "-e", "http.get('http://127.0.0.1:8080/health', r => process.exit(r.statusCode === 200 ? 0 : 1))"]
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 3
            terminationGracePeriodSeconds: 60
          # Three failures take longer than an election.
          readinessProbe:
            exec:
              command: ["node", "-e", "http.get('http://127.0.0.1:8080/ready', r => process.exit(r.statusCode === 200 ? 0 : 1))"]
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 3
          # An update deletes a pod even while another one is down. The hook keeps this pod running until that one is back.
          lifecycle:
            preStop:
              exec:
                command: ["node", "/raftmesh/pre-stop.mjs", "http://127.0.0.1:8080", "/v1/kv/pre-stop?ns=/raft/orders&ttl=15s", "raftmesh-ready", "240"]
          volumeMounts:
            - { name: data, mountPath: /var/lib/raftmesh }
            - { name: key, mountPath: /run/raftmesh }
      volumes:
        - { name: secret, secret: { secretName: orders-key } }
        - { name: key, emptyDir: { medium: Memory } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
