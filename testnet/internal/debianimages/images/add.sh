#!/bin/sh
# Installs packages from the repository that download.sh has made. The Dockerfile runs it as /debs/add.
set -eu
export DEBIAN_FRONTEND=noninteractive APT_CONFIG=/tmp/apt/config
mkdir -p /tmp/apt/lists/partial /tmp/apt/archives/partial
echo 'deb [trusted=yes] file:/debs ./' >/tmp/apt/sources.list
echo 'Dir { Etc::SourceList "/tmp/apt/sources.list"; State::Lists "/tmp/apt/lists"; Cache "/tmp/apt"; };' >$APT_CONFIG
apt-get -qq update
apt-get -qq install --no-install-recommends "$@"
rm -r /tmp/apt
