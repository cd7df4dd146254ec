global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yaml

# The alerts know the three jobs by their names. Give each cluster another value of `cluster`.
scrape_configs:
  - job_name: nitrostate-node
    scheme: https
    tls_config:
      ca_file: nitrostate-ca.crt
    static_configs:
      - targets: [10.0.0.1:7401, 10.0.0.2:7401, 10.0.0.3:7401]
        labels: { cluster: main }

  # Gateways and runners show metrics at their --metrics-listen, in plain text.
  - job_name: nitrostate-gateway
    # `namespace` and `service` name what was called, not where the gateway runs.
    honor_labels: true
    static_configs:
      - targets: [10.0.0.1:8081]
        labels: { cluster: main }

  - job_name: nitrostate-runner
    static_configs:
      - targets: [10.0.0.1:8083]
        labels: { cluster: main }
