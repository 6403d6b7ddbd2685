# What .deb and .rpm have, for nfpm: https://nfpm.goreleaser.com/docs/configuration/
# cmd/release sets what is written as ${…}, and runs nfpm in this folder.
name: dockchain
arch: ${ARCH}
version: ${VERSION}
section: net
priority: optional
maintainer: dockchain <dockchains@users.noreply.github.com>
homepage: https://github.com/dockchains/dockchain
license: Apache-2.0
description: |
  A peer-to-peer cache and registry for container images, in one program
  A node that caches, signs, finds and serves container images, and the registry
  by which Docker, containerd and podman reach them.

disable_globbing: true
contents:
  - src: ${PROGRAM}
    expand: true
    dst: /usr/bin/dockchain
    file_info: {mode: 0755}
  # manual pages, completion, and the licences of the linked modules
  - src: ${PAPERS}
    expand: true
    dst: /usr/share
    type: tree
  - src: ../../LICENSE
    dst: /usr/share/doc/dockchain/copyright
    file_info: {mode: 0644}
  - src: files/dockchain.service
    dst: /usr/lib/systemd/system/dockchain.service
    file_info: {mode: 0644}
  - src: files/dockchain-load.service
    dst: /usr/lib/systemd/system/dockchain-load.service
    file_info: {mode: 0644}
  - dst: /etc/dockchain
    type: dir
    file_info: {mode: 0755}
  - src: files/config.toml
    dst: /etc/dockchain/config.toml
    type: config|noreplace
    file_info: {mode: 0644}

scripts:
  postinstall: files/postinstall.sh
  preremove: files/preremove.sh
  postremove: files/postremove.sh

overrides:
  deb:
    depends: [passwd]
    recommends: [systemd]
  rpm:
    depends: [/usr/sbin/useradd] # of shadow-utils, which openSUSE calls shadow

rpm:
  # else the name of the machine that made it
  buildhost: localhost
