apiVersion: v2
name: nitrostate
description: A cluster of NitroState, for its own clients and those of etcd.
type: application
version: 0.6.0
appVersion: 0.6.0
