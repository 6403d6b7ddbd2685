package main_test

// rawBlobExceptions lists the functions that may use blobs without an access.Gate.
var rawBlobExceptions = []exception{
	// The store, and the wrappers whose callers are checked in turn.
	{"node/blobs", `.`, "the store itself"},
	{"node/internal/access", `^Open:`, "the gate itself"},
	{"node/registry/manifest.go", `^opener:`, "wraps the store"},
	{"node/internal/storage/contentstore", `^Open:`, "wraps the store"},
	{"node/internal/release/seed/torrents.go", `^(ReadBlob|ReadDocument|ImageSources|LayoutSources):`, "wrap the store"},
	{"node/internal/release/seed/tars.go", `.`, "unpacks layers, and caches their file indexes"},
	{"node/internal/release/seed/seekable_copies.go", `^scanZstd:`, "records the copy of a layer"},
	{"node/internal/lazypull", `^(copyTar|checkTar|verifyStored|removePieces|lockNameableFiles):`, "verify downloads, and clean up"},
	{"node/internal/lazypull", `^(isHeld|releaseLeftovers):`, "check whether a file is in use or gone, and read none"},
	{"node/internal/release/publish/layer_indexes.go", `^indexLayer:`, "computes file indexes"},

	// They read from a source that their caller chooses.
	{"node/transport", `^(openBlob|Documents|stored):`, "read an export's gate or an import's own blobs"},
	{"node/internal/release/fetch/streaming_export.go", `^(Open|Arrive):`, "read the release's gate"},
	{"node/internal/release/seed/import_store.go", `^(Open|Document|Borrow):`, "read what the source supplied or Docker has"},

	// They work for the node's owner.
	{"node/backup", `^addBlob:`, "copies the data directory"},
	{"node/internal/release/imagediff", `^openLocalBlob:`, "reads an image that was just imported"},
	{"node/internal/release/imageio", `^(storedRoot|fromEngine|ReadEngine):`, "import and hash images"},
	{"node/internal/release/publish", `^(readSource|handOver|selectPlatform|attachedTo|readSignatureManifest):`, "read what is published"},
	{"node/internal/release/publish", `^(buildReferrersIndex|lastReferrersIndex):`, "read the author's own documents"},
	{"node/internal/release/documents", `^backUpOwn:`, "reads the author's own documents"},
	{"node/internal/release/publish/publication.go", `^upload:`, "sends the keeper what is published"},
	{"node/internal/cache/listing/content.go", `^(Documents|Outline|config):`, "describe cached images, as the gate allows"},
	{"node/internal/cache/share", `^(share|FetchUpstream):`, "have just downloaded each blob for their requester"},

	// They send no content to anybody.
	{"node/internal/cache/listing/content.go", `^WholePlatforms:`, "reads the type of a manifest, and then asks the gate"},
	{"node/internal/storage/retention", `.`, "finds the blobs to keep, and their sizes"},
	{"node/registry", `^(addReferences|childrenOf|describeManifest):`, "list what was pushed"},
	{"node/registry", `^(storedReferences|hasLostContent|checkLimits):`, "check pushed images"},
	{"node/internal/storage/healing", `^dropManifests:`, "finds manifests to delete"},
	{"node/internal/network/leakcheck", `.`, "lists layers"},
	{"node/internal/author/trustpolicy", `^(document|storedDocument|localDocument|hashContent):`, "verify images"},
	{"node/internal/transfers", `^document:`, "attributes reads to pulls"},
	{"node/internal/release/seed", `^(DeriveTorrents|layerTorrent|NewImageHashing):`, "compute torrents"},
	{"node/internal/release/fetch", `^deriveMap:`, "computes torrents"},
	{"node/internal/release/seed", `^(matchesStored|HasDiffID|CheckIndexContains):`, "test a blob"},
	{"node/internal/release/delta", `^(isUncompressed|isCompressedBlob):`, "test a blob"},
	{"node/internal/release/seed", `^(ReadMap|HasPlatform|readSubset):`, "list an image's blobs"},
	{"node/internal/release/fetch", `^ExportLocal:`, "lists an image's blobs"},
	{"node/internal/release/fetch", `^(fetchTorrent|partialPath):`, "write downloads"},
	{"node/internal/release/delta", `^Fill:`, "writes downloads"},
	{"node/internal/cache", `^(readDocument|listedBy|holdIfReleased|HandlePermit):`, "list an image's blobs"},
	{"node/internal/cache/mirror", `^(claimPartial|job|probeRegistry):`, "write downloads"},
	{"node/internal/transfers/prefill.go", `.`, "claims the partial file for a release first"},
	{"node/internal/transfers", `^OpenStore:`, "writes a download"},
	{"node/internal/cache/mirror", `^pruneOrigins:`, "looks for partial files"},
	{"node/internal/cache/mirror", `^(OpenArrival|ownRead):`, "read layers to index them"},
	{"node/internal/lazypull", `^(readManifest|readConfig|resume):`, "plan mounts"},
	{"node/internal/lazypull", `^(writePiece|inflate|downloaded|verifyPieces):`, "write and verify downloads"},

	// They serve others, after a check that a Gate's Open cannot make.
	{"node/internal/transfers/content.go", `^open:`, "checks the partial file's origin for each read"},
	{"node/internal/cache/site/upload.go", `^openPartial:`, "checks the partial file's origin"},
	{"node/internal/cache/mirror", `^storedDocument:`, "returns only a descriptor, once confirmDocument allows it"},
	{"node/internal/cache/mirror", `^openIngest:`, "a relay sends only chunks that equal those of its own download"},
	{"node/internal/cache/site", `^OpenForSample:`, "a member gets the file only if its sample matches"},
	{"node/internal/release/keeper/server_upload.go", `^store:`, "copies only from releases of the uploading author"},
	{"node/internal/release/delta", `^ChunkList:`, "fills a cache; HandleChunks asks the gate"},
	{"node/internal/lazypull", `^loadMetadata:`, "fills a cache; the piece server asks the gate"},
	{"node/internal/lazypull", `^openSeekable:`, "opens the seek points or copy of a layer that passed the gate"},
	{"node/internal/lazypull", `^(saveRecord|loadPoints|adoptMetadata):`, "keep the metadata of a mounted layer"},
	{"node/internal/lazypull", `^openRange:`, "reads a mounted layer for its mount, and not for peers"},
	{"node/internal/transfers", `^readArrived:`, "checks the partial file's origin for each read"},
	{"node/internal/lazypull", `^readPiece:`, "returns only bytes that match the signed piece hashes"},
	{"node/internal/lazypull", `^MountSource:`, "gives paths to the mount service, which runs as root"},
}
