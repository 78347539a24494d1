<?xml version="1.0" encoding="UTF-8"?>
<!-- A coordinator node. Start one per machine, or three on one with different ports; all settings: REFERENCE.md -->
<host>
    <ip>127.0.0.1:50000</ip>
    <clusterSize>3</clusterSize>
</host>
