# Scrapes one cluster. Give each cluster its own job, with "meridian" in its name. See docs/operate/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: meridian
    scheme: https
    honor_labels: true # Meridian's region, service and endpoint labels win over target labels
    authorization:
      credentials_file: /etc/prometheus/meridian.token
    static_configs:
      - targets: ["ns1.example.com:8080", "ns2.example.com:8080", "ns3.example.com:8080"]
