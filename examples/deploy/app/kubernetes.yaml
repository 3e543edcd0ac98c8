# An application whose three replicas each embed a node. docs/operating/kubernetes.md explains the settings.
# Before: raftmesh keygen --out shop.key
#         kubectl create secret generic shop-key --from-file=shop.key
# Build the image from the Containerfile, push it to your registry, and put that registry before the image name below.

# For customers.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: { app: shop }
  ports: [{ name: http, port: 80, targetPort: http }]
---
# For the nodes, which must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: shop-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports: [{ name: raft, port: 4001 }]
---
# For the preStop hook. This name lists the pods that are ready and do not terminate.
apiVersion: v1
kind: Service
metadata:
  name: shop-ready
spec:
  clusterIP: None
  selector: { app: shop }
  ports: [{ name: raft, port: 4001 }]
---
# Limits evictions, such as those of kubectl drain. It does not apply to updates or to kubectl delete.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: shop } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop-peers
  replicas: 3
  # No pod can be ready alone, so all must start together: the first time, and after all of them were down.
  podManagementPolicy: Parallel
  # A version that crashes within this time reaches only one pod.
  minReadySeconds: 30
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      # 240 s for the preStop hook, and the rest for the shutdown.
      terminationGracePeriodSeconds: 300
      # Otherwise the Service "shop" would set variables such as SHOP_PORT, which a program may take for its own.
      enableServiceLinks: false
      # A machine with two pods would take the majority with it. Remove this to try the shop on fewer than three machines.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: shop } }
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector: { matchLabels: { app: shop } }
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
      containers:
        - name: shop
          image: shop:1
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          env:
            # The namespaces that this deploy may found, separated by commas. Make it empty once they exist.
            - { name: FOUND, value: /raft/shop }
            - { name: PEERS, value: "shop-peers:4001" }
            - { name: DATA_DIR, value: /var/lib/shop/data }
            - { name: KEY, valueFrom: { secretKeyRef: { name: shop-key, key: shop.key } } }
          ports:
            - { name: http, containerPort: 3000 }
            - { name: raft, containerPort: 4001 }
            - { name: probes, containerPort: 8080 }
            # Prometheus finds the port by this name. It serves only /metrics, and needs no secret.
            - { name: raft-metrics, containerPort: 9464 }
          # No limit for the CPU, because a throttled node misses its heartbeats.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          # A node checks its data before the program serves the probes.
          startupProbe:
            httpGet: { path: /health, port: probes }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /health, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
          # Three failures take longer than an election.
          readinessProbe:
            httpGet: { path: /ready, port: probes }
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 3
          # An update deletes a pod even while another one is down. The hook keeps this pod running until that one is back.
          lifecycle:
            preStop:
              exec:
                command: ["node", "/shop/pre-stop.mjs", "http://127.0.0.1:8080", "/turn", "shop-ready", "240"]
          volumeMounts:
            - { name: data, mountPath: /var/lib/shop }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
