apiVersion: v2
name: dockchain
description: A peer-to-peer cache for container images on every machine of a cluster
home: https://github.com/dockchains/dockchain
type: application
version: 0.0.0 # the release replaces this
