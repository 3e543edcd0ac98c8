# For a Prometheus in Kubernetes. It scrapes the pods of both manifests, also those that are not ready.
# Its service account must be allowed to list and watch pods. Copy alerts.yml from examples/monitoring.
rule_files: [alerts.yml]
scrape_configs:
  - job_name: raftmesh
    scrape_interval: 10s
    kubernetes_sd_configs: [{ role: pod }]
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_container_port_name]
        regex: raft-metrics
        action: keep
      # The alerts tell deployments apart by this label, such as staging/shop.
      - source_labels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_controller_name]
        separator: /
        target_label: statefulset
      # A pod that is replaced gets another address, but keeps its name.
      - source_labels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
        separator: /
        target_label: instance
