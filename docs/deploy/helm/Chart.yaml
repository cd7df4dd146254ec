apiVersion: v2
name: nitrostate
description: A cluster of NitroState, for its own clients and those of etcd.
type: application
version: 0.5.0
appVersion: 0.5.0
