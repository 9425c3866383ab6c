# List the API of every node. With several clusters, give each its own label "cluster".
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: causeway
    # Where api.auth is "required", as with the package, give it the token of `causeway token create read-only`:
    # authorization: {credentials_file: /etc/prometheus/causeway-token}
    # Beyond loopback, the API also wants TLS:
    # scheme: https
    # tls_config: {ca_file: /etc/prometheus/causeway-ca.crt}
    static_configs:
      - targets: ["127.0.0.1:8080"]
        labels: {cluster: causeway}
