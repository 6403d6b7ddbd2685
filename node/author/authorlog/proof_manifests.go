package authorlog

// A proof file may carry the manifests and indexes of its image, which lead from the signed digest to the configs.
// Each is one line after the JSON document:
//
//	manifest:eyJzY2hlbWFWZXJzaW9uIjoy….
//
// The content is base64, and the dot ends it even if a mail client wraps the line. The lines need no signature,
// because a reader looks them up by digest.

import (
	"encoding/base64"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

const (
	manifestPrefix = "manifest:"
	// maxManifestsInProof limits the bytes of the lines, so that the file stays within MaxProofFile.
	maxManifestsInProof = 512 << 10
)

// AddManifest adds a manifest or index to p, if it fits.
func AddManifest(p *api.LedgerProof, manifest []byte) {
	line := manifestPrefix + base64.StdEncoding.EncodeToString(manifest) + ".\n"
	size := len(p.Manifests) + len(line)
	if size <= maxManifestsInProof && (p.Kind == api.ProofSignatures || len(p.Proof)+len(p.Dates)+size < MaxProofFile) {
		p.Manifests += line
	}
}

// ManifestsIn returns the manifests and indexes in a proof file, by digest. It skips damaged lines.
func ManifestsIn(proof []byte) map[digest.Digest][]byte {
	file, _ := parseProofFile(proof) // a broken file has no manifests
	_, text, _ := strings.Cut(file.trailer, manifestPrefix)
	all := map[digest.Digest][]byte{}
	for line := range strings.SplitSeq(text[:min(len(text), maxManifestsInProof)], manifestPrefix) {
		line, _, _ = strings.Cut(line, ".")
		if b, err := base64.StdEncoding.DecodeString(line); err == nil && len(b) > 0 {
			all[digest.SHA256.FromBytes(b)], all[digest.SHA512.FromBytes(b)] = b, b
		}
	}
	return all
}
