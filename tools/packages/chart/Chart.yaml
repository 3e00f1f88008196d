apiVersion: v2
name: millrace
description: A Redis-compatible server, alone or with synchronous replication and Raft elections
type: application
kubeVersion: ">=1.25.0-0"
version: 0.11.0
appVersion: 0.11.0
