#!/bin/bash
# Builds the Dockerfile's images in a sandbox, after download.sh. For each image, it writes to DIR:
#
#   IMAGE, IMAGE-next   OCI layouts
#   IMAGE.read          the compressed size of the files that a start reads, in bytes
#
#   build.sh DIR IMAGE...
set -euo pipefail

build() { docker buildx build --network none --provenance=false --progress plain "$@" .; }

# size_read IMAGE starts a copy of the image's files, and compresses those whose access time has changed.
size_read() {
	mount -t tmpfs -o strictatime tmpfs /mnt
	build --target "$1" --output type=tar | tar x -C /mnt
	cp /etc/hosts /mnt/etc
	mount --bind /dev /mnt/dev
	mount -t proc proc /mnt/proc
	touch /tmp/began
	chroot /mnt /app/start >&2
	find /mnt -xdev -type f -anewer /tmp/began ! -newer /tmp/began -printf '%i %p\n' |
		sort -nu | cut -d' ' -f2- | xargs -d '\n' gzip -nc | wc -c
	umount -R /mnt
}

dockerd --bridge none --iptables=false --ip6tables=false --ip-forward=false --feature containerd-snapshotter=true \
	--log-level error &
until docker version &>/dev/null; do
	kill -0 $!
	sleep 1
done
for image in "${@:2}"; do
	build --target "$image" --output "type=oci,tar=false,dest=$1/$image"
	build --target next --build-arg "IMAGE=$image" --output "type=oci,tar=false,dest=$1/$image-next"
	size_read "$image" >"$1/$image.read"
done
hardlink --quiet --ignore-time "$1"
