package swarm

import (
	"errors"
	"time"

	"github.com/anacrolix/torrent/bencode"
	pp "github.com/anacrolix/torrent/peer_protocol"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

const metadataPiece = 16 << 10 // bytes per part in which an info dict is transferred (BEP 9)

// infoIdleTimeout is how long the download of an info dict may stall before peers are tried one at a time.
// Config.Stall applies if it is shorter.
const infoIdleTimeout = 3 * time.Second

// clientInfoIdleTimeout is how long the download of an info dict from standard BitTorrent clients may stall. It is
// long because Transmission batches responses for up to ten seconds.
const clientInfoIdleTimeout = 12 * time.Second

// A metadata mirrors the library's download of an info dict, to know who sent each part. The library blames the last
// sender, and starts over whenever a peer claims a different length.
//
// At first all peers that claim the expected length are used. For a layer that length is known; otherwise the first
// claim sets it. A different claim is not punished, because the job may be wrong. If the download stalls or the dict
// is corrupt, peers are tried one at a time with any length, which shows whether the peer or the job is wrong.
type metadata struct {
	ih           metainfo.Infohash
	want         int64           // expected length of the info dict, or 0 if unknown
	size         int64           // length of the info dict being fetched; 0 until a peer states it
	isolating    bool            // peers are tried one at a time
	claimants    map[string]bool // whether each peer advertised the info dict length that is being fetched
	parts        map[int]metadataPart
	lastProgress time.Time // arrival of the last new part
}

type metadataPart struct {
	peer string
	data []byte
}

func newMetadata(job swarmdefs.Job, now time.Time) *metadata {
	m := &metadata{ih: job.Infohash}
	if _, layer := metainfo.AlgorithmOf(job.Name); layer {
		m.want = metainfo.LayerInfoSize(job.Name, job.Size)
	}
	m.restart(false, now)
	return m
}

// restart discards the received parts of the info dict and the sizes that peers advertised for it. If alone is true,
// the new attempt asks one peer at a time.
func (m *metadata) restart(alone bool, now time.Time) {
	m.isolating, m.lastProgress = alone, now
	m.size = m.want
	if alone {
		m.size = 0
	}
	m.claimants, m.parts = map[string]bool{}, map[int]metadataPart{}
}

// claimed records the size that a peer advertises for the torrent's info dict. The result ok is true if the dict
// should be requested from that peer. The result lie is true if the size cannot be valid.
func (m *metadata) claimed(peer string, size int64) (ok, lie bool) {
	if size < 0 || size > metainfo.MaxInfo {
		return false, true
	}
	if m.size == 0 {
		m.size = size
	}
	m.claimants[peer] = size == m.size
	return size == m.size, false
}

// add handles a BEP 9 message. If the dict is then complete but corrupt, it returns the peers that sent its parts.
func (m *metadata) add(peer string, payload []byte) (suspects []string) {
	var msg pp.ExtendedMetadataRequestMsg
	err := bencode.Unmarshal(payload, &msg)
	if _, ok := errors.AsType[bencode.ErrUnusedTrailingBytes](err); err != nil && !ok {
		return nil
	}
	n := int((m.size + metadataPiece - 1) / metadataPiece)
	if msg.Type != pp.DataMetadataExtensionMsgType || msg.Piece < 0 || msg.Piece >= n {
		return nil
	}
	length := min(metadataPiece, m.size-int64(msg.Piece)*metadataPiece)
	if int64(len(payload)) < length || int64(msg.PieceSize()) != length {
		if m.claimants[peer] {
			return []string{peer} // the part contradicts the claimed size
		}
		return nil
	}
	if _, there := m.parts[msg.Piece]; !there {
		m.lastProgress = time.Now()
		data := append([]byte(nil), payload[int64(len(payload))-length:]...)
		m.parts[msg.Piece] = metadataPart{peer, data}
	}
	if len(m.parts) < n {
		return nil
	}
	var info []byte
	seen := map[string]bool{}
	for i := range n {
		p := m.parts[i]
		info = append(info, p.data...)
		if !seen[p.peer] {
			seen[p.peer] = true
			suspects = append(suspects, p.peer)
		}
	}
	if metainfo.InfohashOf(info) == m.ih {
		return nil
	}
	return suspects
}
