apiVersion: v2
name: raftkv
description: A sharded key-value store that speaks the Redis protocol and never loses an acknowledged write
type: application
version: 0.5.0
appVersion: 0.5.0
