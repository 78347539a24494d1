# A KV server. Its group is the one that was joined with its address. All settings: REFERENCE.md
ip: 127.0.0.1:7001
data: data/server-7001
coordinator:
  - 127.0.0.1:50000
  - 127.0.0.1:50001
  - 127.0.0.1:50002
maxKeyBytes: 65536
maxValueBytes: 536870912
