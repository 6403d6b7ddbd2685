#!/bin/sh
# After the files are there. deb says "configure", and the version that was configured before;
# rpm says how many versions are installed now.
set -e

case "$1" in
abort-remove) exit 0 ;; # preremove.sh has refused, and the services still run
configure) earlier=$2 ;;
1) earlier= ;;
*) earlier=some ;;
esac

getent group dockchain >/dev/null || groupadd --system dockchain
getent passwd dockchain >/dev/null ||
	useradd --system --gid dockchain --home-dir /var/lib/dockchain --no-create-home --shell /usr/sbin/nologin dockchain

command -v systemctl >/dev/null || exit 0
# Who turned the service off does not want an update to turn it on.
[ -n "$earlier" ] || systemctl --quiet enable dockchain.service
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload

# If the new version cannot read the node's files, a restart would leave no node at all.
if systemctl --quiet is-active dockchain.service &&
	! /usr/bin/dockchain restart --dry-run --home /var/lib/dockchain --config /etc/dockchain/config.toml; then
	echo 'dockchain: the old version keeps running. Correct the file above, then run: sudo dockchain restart' >&2
	if systemctl --quiet is-active dockchain-mounts.service; then
		echo 'dockchain: after that, run: sudo systemctl restart dockchain-mounts' >&2
	fi
	exit 0
fi

# On Debian this heeds what the machine's owner says of starting services.
if command -v deb-systemd-invoke >/dev/null; then
	start='deb-systemd-invoke restart'
elif systemctl --quiet is-enabled dockchain.service; then
	start='systemctl restart'
else
	start='systemctl try-restart'
fi
if systemctl --quiet is-active dockchain-mounts.service; then
	$start dockchain-mounts.service || echo 'dockchain: dockchain-mounts did not start; journalctl -u dockchain-mounts shows why'
fi
if ! $start dockchain.service; then
	echo 'dockchain: the node did not start; journalctl -u dockchain shows why. To try again: sudo systemctl start dockchain'
elif [ -z "$earlier" ]; then
	echo 'dockchain: the node is running. To use it, join its group: sudo usermod -aG dockchain $USER && newgrp dockchain'
	echo 'dockchain: all members of the group sign as the same author'
fi
