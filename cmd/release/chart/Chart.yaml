apiVersion: v2
name: dockchain
description: A peer-to-peer cache and registry for container images, in one program
home: https://github.com/dockchains/dockchain
type: application
version: 0.0.0 # the release replaces this
