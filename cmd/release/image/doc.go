// Command image writes the project's container image as an OCI image layout, for Linux on amd64, arm64 and arm:
//
//	go run ./cmd/release/image -out image
//	tar -C image -c . | docker load
//	dockchain publish oci:image --as me/dockchain:VERSION
//
// With -push NAME it uploads the image instead, and prints the command that installs it in Kubernetes.
//
// The image has two layers. The first holds the CA certificates and empty /data and /tmp directories, and does not
// change between versions. The second holds /dockchain, which runs as the user nobody, /dockchain-sidecar for
// Kubernetes, and /licenses. There is no shell and no other package.
//
// The image is reproducible for the same binaries. Its creation time is SOURCE_DATE_EPOCH, or else the commit time.
package main
