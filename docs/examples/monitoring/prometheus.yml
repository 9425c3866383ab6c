# List the API of every node. With several clusters, give each its own label "cluster".
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: causeway
    # Beyond loopback, the API wants TLS and a token that may read:
    # scheme: https
    # tls_config: {ca_file: /etc/prometheus/causeway-ca.crt}
    # authorization: {credentials_file: /etc/prometheus/causeway-token}
    static_configs:
      - targets: ["127.0.0.1:8080"]
        labels: {cluster: causeway}
