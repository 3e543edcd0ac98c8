# Three nodes with a disk each. Before: raftmesh keygen --out orders.key
#                                      kubectl create secret generic orders-key --from-file=orders.key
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
  # With Parallel, a RollingUpdate can delete a pod while another one is down. Replace the pods with the script in docs/operations.md.
  updateStrategy: { type: OnDelete }
  selector: { matchLabels: { app: raftmesh } }
  template:
    metadata: { labels: { app: raftmesh } }
    spec:
      terminationGracePeriodSeconds: 30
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
      securityContext:
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # Otherwise each mount would open all files to the group, until the node has started.
        fsGroupChangePolicy: OnRootMismatch
      initContainers:
        # Kubernetes lets the group read secrets. The node accepts only a key that nobody else can read.
        - name: key
          image: raftmesh:0.5.0
          command: ["install", "-m", "600", "/secret/orders.key", "/run/raftmesh/orders.key"]
          volumeMounts:
            - { name: secret, mountPath: /secret }
            - { name: key, mountPath: /run/raftmesh }
      containers:
        - name: raftmesh
          image: raftmesh:0.5.0
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: RAFTMESH_NAMESPACE, value: /raft/orders }
            - { name: RAFTMESH_ANNOUNCE, value: /dns4/$(POD).raftmesh/tcp/4001 }
            - name: RAFTMESH_JOIN
              value: /dns4/raftmesh-0.raftmesh/tcp/4001,/dns4/raftmesh-1.raftmesh/tcp/4001,/dns4/raftmesh-2.raftmesh/tcp/4001
            - { name: RAFTMESH_EXPECT, value: "3" }
            - { name: RAFTMESH_KEY_FILE, value: /run/raftmesh/orders.key }
          ports: [{ name: raft, containerPort: 4001 }]
          # Evictions and the update script wait until the group can lose a pod again. So if one pod is missing, none is ready. A Service
          # for your own programs needs publishNotReadyAddresses, too, or it would then have no pods.
          readinessProbe:
            exec: { command: ["raftmesh", "ready", "/raft/orders", "--timeout", "5000"] }
            periodSeconds: 10
            timeoutSeconds: 10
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
