global:
  scrape_interval: 5s
  evaluation_interval: 15s

rule_files: [slipstream.rules.yml]

scrape_configs:
  - job_name: slipstream
    scheme: https
    tls_config:
      ca_file: /tls/ca.crt
      cert_file: /tls/tls.crt
      key_file: /tls/tls.key
    static_configs:
      - targets: ["n1:7480", "n2:7480", "n3:7480"]
