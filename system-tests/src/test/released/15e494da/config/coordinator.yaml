# A coordinator node with the list of all nodes, for networks without multicast. All settings: REFERENCE.md
ip: 127.0.0.1:50000
member:
  - 127.0.0.1:50000
  - 127.0.0.1:50001
  - 127.0.0.1:50002
clusterName: raftkv
data: data/coordinator-50000
shards: 16
