//go:build e2e

package dated_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os/exec"
	"testing"

	"github.com/dockchains/dockchain/ledger/dated"
)

// The reference library of OpenTimestamps follows an exported stamp from the checkpoint to the block's Merkle root.
func TestExportOTS(t *testing.T) {
	t.Parallel()
	const script = `
import sys
from opentimestamps.core.serialize import StreamDeserializationContext
from opentimestamps.core.timestamp import DetachedTimestampFile
f = DetachedTimestampFile.deserialize(StreamDeserializationContext(sys.stdin.buffer))
for root, attestation in f.timestamp.all_attestations():
    print(f.file_digest.hex(), type(attestation).__name__, root.hex())
`
	stamp := inBlock()
	cmd := exec.CommandContext(t.Context(), "/usr/bin/python3", "-c", script)
	cmd.Stdin = bytes.NewReader(must(dated.Proof{Checkpoint: checkpoint, Stamp: stamp}.Export()))
	got, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v; this test needs: apt-get install python3-opentimestamps\n%s", err, got)
	}
	want := fmt.Sprintf("%x BitcoinBlockHeaderAttestation %x\n", sha256.Sum256([]byte(text)), stamp.Headers[36:68])
	if string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
