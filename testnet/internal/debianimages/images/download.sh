#!/bin/bash
# Adds what the Dockerfile needs to the current directory: debian.tar, and the package repository debs.
# It needs its own mount namespace.
#
#   download.sh MIRROR [OPTION OF MMDEBSTRAP]...
set -euo pipefail

packages=$(sed -z 's/\\\n//g' Dockerfile | sed -n 's,^RUN .* /debs/add,,p' | xargs)
download="APT_CONFIG=\$MMDEBSTRAP_APT_CONFIG apt-get -qq --download-only -o \"Dir::Cache::Archives=\$DEBS\""
mkdir -p debs/partial memory
mount -t tmpfs tmpfs memory
# The copy of the apt options may hold the password of a proxy.
DEBS=$PWD/debs TMPDIR=$PWD/memory mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io "${@:2}" \
	--customize-hook="$download install $packages" \
	--customize-hook="cd \"\$1/etc\" && rm apt/apt.conf.d/99mmdebstrap apt/sources.list hostname resolv.conf" \
	bookworm debian.tar "$1"

install add.sh debs/add
cd debs
for deb in *.deb; do
	name=${deb%%_*}.deb
	mv "$deb" "$name"
	dpkg-deb --info "$name" control
	echo "SHA256: $(sha256sum <"$name" | cut -c-64)"
	stat --printf 'Filename: ./%n\nSize: %s\n\n' "$name"
done >Packages
