# A client: it needs one of these coordinator nodes at a time. All settings: REFERENCE.md
ip:
  - 127.0.0.1:50000
  - 127.0.0.1:50001
  - 127.0.0.1:50002
service: default
sessionTimeoutMs: 2000
requestTimeoutMs: 10000
