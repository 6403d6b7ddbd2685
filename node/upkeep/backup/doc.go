// Package backup writes and reads backups of a node's data.
//
// A backup is a tar archive, encrypted with a passphrase in the age format (https://age-encryption.org/v1). Standard
// tools can unpack it:
//
//	age -d FILE | tar -x
//
// The archive contains, in this order:
//
//	backup.json          metadata: format, network, author and time; a keeper's peer key
//	config.toml          the configuration file, if there was one
//	network trust.toml api.token author/… sealed/… talk/… talk-private/…
//	records/00001.gz …   database records, as gzip files of a few MB
//	blobs/sha256/…       the blobs that may exist nowhere else; on request all, or none
//	end.json             totals; if it is missing, the archive is truncated
//
// Records use cdbmake's input format: "+4,5:name->value" and a newline. The numbers are the lengths of the name and
// the value in bytes.
package backup
