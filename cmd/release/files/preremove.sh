#!/bin/sh
# Before the files go. deb says "remove", or "upgrade" and the like; rpm says how many versions
# will be left.
set -e

case "$1" in
remove | 0) ;;
*) exit 0 ;; # an update: the new version restarts the node
esac

# Else docker, containerd and podman would go on to ask a node that is gone.
for client in docker containerd podman; do
	code=0
	said=$(/usr/bin/dockchain setup "$client" --undo 2>&1) || code=$?
	if [ "$code" != 0 ] && [ -e /etc/systemd/system/dockchain-mounts.socket ]; then
		printf 'dockchain: cannot remove the package, because containers need its snapshotter:\n%s\n' "$said" >&2
		exit 1
	fi
	case "$code $said" in
	*' nothing to undo'*) ;; # it never did
	'0 '*) printf 'dockchain: %s no longer uses the node:\n%s\n' "$client" "$said" ;;
	*) printf 'dockchain: %s may still use the node, which is being removed: %s\n' "$client" "$said" ;;
	esac
done

if [ -d /run/systemd/system ]; then
	systemctl stop dockchain-load.service dockchain.service
fi
# deb keeps what was set until the package is purged; rpm knows no purging.
if [ "$1" = 0 ] && command -v systemctl >/dev/null; then
	systemctl --quiet disable dockchain-load.service dockchain.service
fi
