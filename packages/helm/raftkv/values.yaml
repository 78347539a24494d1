# The image that ./mvnw -Ppackages package builds, in a registry of yours.
image:
  repository: raftkv
  tag: "" # the default is appVersion of the chart
  pullPolicy: IfNotPresent
  pullSecrets: []

# The name of a secret with the files cluster.key, server.pem and password. See the README of this chart.
secret: raftkv

# nodes, or separate: coordinator nodes and KV servers in pods of their own. Empty: as the release runs, else as the secret fits.
mode: ""

# Each three form a group. The others are spare nodes.
nodes: 3

# The number of shards has no effect once the cluster is formed.
shards: 16

# Only for mode separate.
coordinator:
  replicas: 3 # has no effect once the cluster is formed: see docs/operate/large-clusters.md
  storage: 2Gi
  storageClass: "" # the default class of the cluster
  resources:
    requests: {cpu: 100m, memory: 768Mi}
    limits: {memory: 768Mi}
  nodeSelector: {}
  tolerations: []

# The pods with the data. The first four values are only for mode separate.
server:
  groups: 1 # the groups in the first StatefulSet; several are spread only as a whole
  moreGroups: [] # the numbers of further groups, such as [2, 3]; each is spread on its own
  groupSize: 3 # the replicas of each shard; an odd number
  spares: 0 # servers that take the place of a dead one
  heap: 2g # twice the size of the data of one server; as for -Xmx of Java
  storage: 10Gi # four times the size of the data of one server
  storageClass: ""
  resources:
    requests: {cpu: 500m, memory: 3Gi}
    limits: {memory: 3Gi}
  settings: [] # further options of `raftkv node` or `raftkv server`, such as --keyspace-events=KEA
  nodeSelector: {}
  tolerations: []

# Where the pods of a group run, and those of the coordinator. With "required", a pod waits until there is such a place.
spread:
  nodes: preferred # or required: each on another node
  zones: preferred # or required: evenly in the zones; or ignored

# The service for applications without cluster support: one address that behaves like a single Redis.
plain:
  port: 6379

backup:
  target: "" # s3://BUCKET/FOLDER; without it there are no backups
  schedule: "0 3 * * *"
  keep: 7
  deadlineSeconds: 72000 # a backup that hangs must not block the next one
  secret: "" # its keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_ENDPOINT_URL
  serviceAccount: "" # in place of keys: an account that has a role at AWS
  resources: # 400Mi, and twelve times the longest element of the data
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1280Mi}

# The end of the names of all services.
clusterDomain: cluster.local
