// Package transport imports and exports images between the blob store and OCI layout directories, tar archives and
// registries. The name follows skopeo's use of the word. The Docker Engine is handled by node/transport/engine, which
// uses this package's archives.
//
// This folder holds the ways in which images enter and leave a node, other than through peers and pulls. Start with
// [Layout] and [WriteArchive].
//
// # Input formats
//
// An OCI image layout, as a directory or inside a tar
// (https://github.com/opencontainers/image-spec/blob/v1.1.1/image-layout.md):
//
//	oci-layout                 {"imageLayoutVersion":"1.0.0"}
//	index.json                 {"schemaVersion":2,"manifests":[{"mediaType":…,"digest":…,"size":…,
//	                             "annotations":{"org.opencontainers.image.ref.name":"1.0"}}]}
//	blobs/sha256/<hex>         every manifest, config and layer
//
// The file oci-layout may be missing, as with hauler 2. [Layout] tells the images in index.json from their attachments.
//
// The image is preserved byte for byte: root digest, all platforms, compression. Non-distributable layers are skipped,
// and their URLs are never followed. skopeo's "dir:" format is also supported; see readPlainDir.
//
// A tar from `docker save` before Docker 25, `skopeo copy docker-archive:` or `crane save`
// (https://github.com/moby/docker-image-spec/blob/v1.3.1/v1.2.md, "Combined Image JSON + Filesystem Changeset
// Format"):
//
//	manifest.json              [{"Config":"<hex>.json","RepoTags":["debian:12"],"Layers":["<id>/layer.tar"]}]
//	<hex>.json                 the config; hex is its sha256
//	<id>/layer.tar             a layer, or a symbolic link to one
//
// This format has no image manifest, so one is generated deterministically. The config and layers keep their bytes,
// digests and order. The manifest has no white space or annotations:
//
//	{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json",
//	 "config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":D,"size":N},
//	 "layers":[{"mediaType":"application/vnd.oci.image.layer.v1.tar","digest":D,"size":N}]}
//
// A hybrid tar has both index.json and manifest.json (Docker 25 and later, and WriteArchive). It is read as a layout,
// after a check that both describe the same image. A tar with neither is refused.
//
// Common variations are accepted: tars that are compressed, wrap the image in a folder or were unpacked to a
// directory, names with a leading slash, "./" or backslashes, sparse files, and trailing garbage.
//
// # Output formats
//
// The package writes a layout directory or a hybrid tar, whose manifest.json points to files under blobs/. Docker
// 20.10 and later can load the tar, and skopeo reads it as both oci-archive and docker-archive. Docker 20.10 cannot
// read zstd layers, so the tar holds them twice: unchanged for the layout, and decompressed under blobs/<alg>/<diff
// id> for manifest.json. The tar is reproducible: fixed order, no times, no owners.
//
// If a root has [image.AnnotationRelease] and gets a name, its entry in index.json has that annotation too.
//
// # Hostile input
//
// Archives, directories and registries are not trusted. Every blob is verified while it is copied. Absolute names are
// resolved inside the source, never on the host. The package rejects names and links with "..", files below links,
// device files, duplicate names with different contents, and concatenated tars. Documents are limited to
// image.MaxManifest bytes, and compression ratios to maxExpansion.
package transport
