# Alert rules for Prometheus. Name this file under rule_files in prometheus.yml, and the job that scrapes
# your nodes "dockchain".
groups:
  - name: dockchain
    rules:
      - alert: DockchainDown
        expr: up{job="dockchain"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The node on {{ $labels.instance }} does not answer.
      - alert: DockchainBypassed
        expr: dockchain_containerd_problem > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "On {{ $labels.machine }}, {{ $labels.problem }}. Fix: {{ $labels.fix }}."
      - alert: DockchainProblem
        expr: dockchain_problems{state="fail", check!~"containerd|images|upstream"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The check "{{ $labels.check }}" fails on {{ $labels.instance }}. See dockchain doctor.
      - alert: DockchainPullsFail
        expr: >-
          sum by (instance) (increase(dockchain_pulls_ended_total{state="failed"}[30m]))
          > 0.1 * sum by (instance) (increase(dockchain_pulls_ended_total[30m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: More than one in ten pulls through {{ $labels.instance }} fails. See dockchain pulls.
      - alert: DockchainPullsSlow
        expr: histogram_quantile(0.9, sum by (instance, le) (rate(dockchain_pull_seconds_bucket[30m]))) > 120
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: One in ten pulls through {{ $labels.instance }} takes more than two minutes. See dockchain pulls.
      - alert: DockchainRegistryAway
        expr: dockchain_registries_away > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A registry does not answer {{ $labels.instance }}, which uses older answers. See dockchain status.
      - alert: DockchainRateLimit
        expr: dockchain_rate_limit_remaining < 0.2 * dockchain_rate_limit
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.registry }} allows {{ $labels.instance }} only {{ $value }} more pulls. Log in with docker login."
      - alert: DockchainDiskFull
        expr: dockchain_storage_full == 1 or dockchain_storage_free_bytes < dockchain_storage_keep_free_bytes
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The disk or storage quota of {{ $labels.instance }} is used up, so it stores no new images. See dockchain status.
      - alert: DockchainRevokedImageRuns
        expr: dockchain_revoked_running > 0
        labels: {severity: critical}
        annotations:
          summary: A container on {{ $labels.instance }} runs an image that its author revoked. See dockchain doctor.
