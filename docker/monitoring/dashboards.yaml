# Where Grafana finds the dashboard.
apiVersion: 1
providers:
  - {name: Ottla, type: file, options: {path: /etc/grafana/dashboards}}
