"""Machine-readable exports of a run: `results.json`, and `metrics.prom` in Prometheus's text format."""
