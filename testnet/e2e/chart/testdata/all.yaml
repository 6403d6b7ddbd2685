# Every feature, with text that YAML, TOML or templates could take for syntax.
imagePullSecrets: [{name: registry}]
quota: 1.5Gi
ports: {registry: 5001, api: 4790, peers: 4757, metrics: 4791}
except: ["registry.example:5000"]
strict: true
trust:
  keys:
    alice:
      - |
        -----BEGIN PUBLIC KEY-----
        MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEbKq24Ful1jABgGRBn+BiZBya2qV+
        JyQGCP1CXDcReZtFzGHkr5NnWopfdnM7Ua3DZOqnJQohGSXcAMQgbBb2KQ==
        -----END PUBLIC KEY-----
    bob: [bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku]
  rules:
    - {images: "quay.io/org/*", signatures: 2, of: [alice, bob]}
    - {images: "quay.io/org/nightly/*", signatures: 0}
    - {images: "*", signatures: 1, as: rebuilt}
proxy:
  url: http://user:pa$(HOME)'@127.0.0.1:3128
  noProxy: [corp.example, 10.0.0.0/8]
settings:
  accept_preheat: false
  upstream:
    bytes_per_second: 100000000
    instead: {docker.io: hub.example/proxy}
zones: true
startupTaint: dockchain/not-ready
serviceMonitor: {enabled: true, labels: {release: "true"}}
alerts: {enabled: true}
dashboard: {enabled: true}
