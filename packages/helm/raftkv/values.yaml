# The image that ./mvnw -Ppackages package builds, in a registry of yours.
image:
  repository: raftkv
  tag: "" # the default is appVersion of the chart
  pullPolicy: IfNotPresent
  pullSecrets: []

# The name of a secret with the files peers.pem, server.pem and password. See the README of this chart.
secret: raftkv

# The number of shards has no effect once the cluster is formed.
shards: 16

coordinator:
  replicas: 3 # has no effect once the cluster is formed: see docs/coordinator.md
  storage: 2Gi
  storageClass: "" # the default class of the cluster
  resources:
    requests: {cpu: 100m, memory: 768Mi}
    limits: {memory: 768Mi}
  nodeSelector: {}
  tolerations: []

server:
  groups: 1 # more groups hold more data; see the README before you remove one
  groupSize: 3 # the replicas of each shard
  heap: 2g # twice the size of the data of one server
  storage: 10Gi # four times the size of the data of one server
  storageClass: ""
  resources:
    requests: {cpu: 500m, memory: 3Gi}
    limits: {memory: 3Gi}
  settings: [] # further options of `raftkv server`, such as --notify-keyspace-events=KEA
  nodeSelector: {}
  tolerations: []

# The service for applications without cluster support: one address that behaves like a single Redis.
plain:
  port: 6379

backup:
  target: "" # s3://BUCKET/FOLDER; without it there are no backups
  schedule: "0 3 * * *"
  keep: 7
  secret: "" # its keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_ENDPOINT_URL
  serviceAccount: "" # in place of keys: an account that has a role at AWS
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}

# The end of the names of all services.
clusterDomain: cluster.local
