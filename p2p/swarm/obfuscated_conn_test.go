package swarm

import (
	"bytes"
	"io"
	"os"
	"slices"
	"testing"

	"github.com/anacrolix/torrent"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// veil has a client speak obfuscated or not at all.
func veil(c *torrent.ClientConfig) {
	c.HeaderObfuscationPolicy = torrent.HeaderObfuscationPolicy{Preferred: true, RequirePreferred: true}
}

// Downloads and uploads work with a client that requires obfuscation.
func TestObfuscatedClients(t *testing.T) {
	t.Parallel()
	bl := newBlob(t, 304, 8<<20)
	st := newStranger(t, bl, 0, veil)
	bob := newTown(t).node("bob", ordinary)
	job := bl.job(t)
	job.Addrs = []string{st.addr}
	if _, err := bob.Fetch(within(t, patience), job); err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)

	bob.shelf.put(bl.info, bl.source())
	if err := os.WriteFile(st.file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	tor := st.cl.Torrents()[0]
	if err := tor.VerifyDataContext(within(t, patience)); err != nil {
		t.Fatal(err)
	}
	tor.DownloadAll()
	tor.AddPeers([]torrent.PeerInfo{{Addr: torrent.StringAddr(bob.Addr()), Trusted: true}})
	await(t, "the client to have everything", tor.Complete().Bool)
	if got, err := os.ReadFile(st.file); err != nil || !bytes.Equal(got, bl.data) {
		t.Errorf("the client has other bytes (%v)", err)
	}
}

// Obfuscated clients can deliver no more corrupt data than other clients.
func TestObfuscatedGarbage(t *testing.T) {
	t.Parallel()
	bl := newBlob(t, 303, 24<<20)
	tn := newTown(t)
	bob, alice := tn.node("bob"), tn.node("alice")
	job := bl.job(t, "alice")
	var liars []stranger
	for range 4 {
		liar := newStranger(t, bl, 0, veil)
		wrong := bytes.Clone(bl.data)
		for i := range wrong {
			wrong[i] ^= 0xff
		}
		if err := os.WriteFile(liar.file, wrong, 0o600); err != nil {
			t.Fatal(err)
		}
		liars, job.Addrs = append(liars, liar), append(job.Addrs, liar.addr)
	}
	caught := func() bool {
		return !slices.ContainsFunc(liars, func(l stranger) bool { return bob.seen.count(l.addr, swarmdefs.BadPiece) == 0 })
	}
	honest := bl.source()
	honest.Open = func() (io.ReaderAt, io.Closer, error) {
		return withheld{bl.reader().(io.ReaderAt), t.Context(), caught, true}, io.NopCloser(nil), nil
	}
	alice.shelf.put(bl.info, honest)
	if _, err := bob.Fetch(within(t, patience), job); err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)
	for _, liar := range liars {
		if sent := liar.sent(); sent > 2*metainfo.PieceLength(0) { // a part of one, and another whole
			t.Errorf("%s got rid of %d bytes", liar.addr, sent)
		}
	}
}
