# A configuration for Prometheus that reads the metrics of three nodes.
rule_files: [alerts.yml]
scrape_configs:
  - job_name: raftmesh
    scrape_interval: 10s
    scheme: https
    # The secret of the port for metrics. It opens nothing else.
    authorization: { credentials_file: metrics.secret }
    static_configs:
      - targets: [node1.example.com:9464, node2.example.com:9464, node3.example.com:9464]
