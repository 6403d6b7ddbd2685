#!/bin/sh
# After the files are gone. deb says "purge" where data and settings are to go, too.
set -e

if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
fi
[ "$1" = purge ] || exit 0

data=/var/lib/dockchain backups=/var/backups/dockchain

# Without its keys nobody speaks for an author ever again.
if [ -n "$(ls -A $data/author 2>/dev/null)" ]; then
	umask 077
	mkdir -p $backups
	chmod 700 $backups
	kept=$(mktemp -d "$backups/$(date +%Y-%m-%d)-XXXXXX")
	cp -RL $data/author "$kept/"
	# Each further network has an author of its own.
	for keys in $data/networks/*/author; do
		[ -d "$keys" ] || continue
		network=${keys%/author}
		mkdir -p "$kept/networks/${network##*/}"
		cp -RL "$keys" "$kept/networks/${network##*/}/"
	done
	chmod -R u=rwX,go= "$kept"
	echo "dockchain: the author's keys are in $kept, where only root can read them; without them, nobody can sign as that author"
fi

# It may be a mount, or a link to a larger disk.
if [ -d $data ]; then
	find -H $data -mindepth 1 -delete
	rmdir $data 2>/dev/null || rm -f $data 2>/dev/null || true
fi

rm -f /etc/systemd/system/multi-user.target.wants/dockchain.service
rm -f /etc/systemd/system/dockchain.service.wants/dockchain-load.service
rmdir /etc/systemd/system/dockchain.service.wants 2>/dev/null || true
rmdir /etc/dockchain/setup 2>/dev/null || true
if [ -d /etc/dockchain/setup ]; then
	echo 'dockchain: docker, containerd or podman are still set up to use the node; /etc/dockchain/setup lists the changes'
fi

if getent passwd dockchain >/dev/null; then
	gpasswd --members '' dockchain # else the group would stay
	userdel dockchain
fi
