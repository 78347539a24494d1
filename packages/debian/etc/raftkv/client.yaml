# The cluster for raftkv ctl, shell, backup and the other commands on this machine.
ip:
  - 127.0.0.1:50000
