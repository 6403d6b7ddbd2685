package backup

import (
	"time"

	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/store"
)

// format is the backup format version that this program writes. It also reads older versions.
const format = 1

// Names of the files and directories inside a backup archive.
const (
	aboutName   = "backup.json"
	endName     = "end.json"
	failedName  = "failed" // holds the error message if writing the backup failed
	configName  = "config.toml"
	peerKeyName = "peer.key" // see aboutFile
	authorDir   = "author/"
	recordsDir  = "records/"
	blobsDir    = "blobs/"
)

// About is a backup's metadata, stored as its first file.
type About struct {
	Format  int       `json:"format"`
	Program string    `json:"program"` // version of the program that wrote the backup
	Made    time.Time `json:"made"`
	Network string    `json:"network"`
	Author  string    `json:"author"`
	Data    int       `json:"data_format"` // format version of the database records
	Images  bool      `json:"images"`      // whether image blobs are included
	// WithoutCache reports whether those are only the blobs that may exist nowhere else.
	WithoutCache bool `json:"without_cache,omitempty"`
	// Mainline reports whether the node announces images to the BitTorrent Mainline DHT by default.
	Mainline bool `json:"mainline,omitempty"`
	// Keeper reports whether authors sign through the node. The backup then has its peer key.
	Keeper bool `json:"keeper,omitempty"`
	// KeeperPresumed reports whether Keeper is a guess that no signer has confirmed.
	KeeperPresumed bool `json:"keeper_presumed,omitempty"`
	// KeptImages is the number of images that a keeper keeps for others, whether the backup has them or not.
	KeptImages int `json:"kept_images,omitempty"`
	// LostAt is the time of a repair or restore whose gaps only an earlier backup can fill, if there was one.
	LostAt time.Time `json:"lost_at,omitzero"`
	// Unclaimed reports whether the node keeps blobs whose records it has lost.
	Unclaimed bool `json:"unclaimed,omitempty"`
}

// aboutFile is the content of backup.json. The peer key is no field of About, which commands print.
type aboutFile struct {
	About
	PeerKey string `json:"peer_key,omitempty"`
}

// Total counts a backup's contents. It is stored as the last file.
type Total struct {
	store.Contents
	Files   int   `json:"files"`             // number of image blobs
	Bytes   int64 `json:"bytes"`             // total size of the blobs
	Damaged int   `json:"damaged,omitempty"` // number of blobs that the backup found damaged and left out
	// Lost lists the blobs that the backup should have and lacks, if there are any.
	Lost *health.LostBlobs `json:"lost,omitempty"`
}

// Summary is a backup's metadata and totals.
type Summary struct {
	About
	Total
}
