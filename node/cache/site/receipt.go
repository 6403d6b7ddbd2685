package site

import (
	"context"
	"io"
	"net"
	"time"

	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// To find damage on its disk, a node hashes a stored blob again after a request without an end. The scheduler cuts
// streams long before it knows the digest, so its requests for a large blob always name their end. If the bytes turn
// out to be wrong, it asks for the check with an empty request.
//
// A request for a kept copy has no end. There, a receipt saves the check: it says that the downloader found the right
// digest. A false receipt only cancels the check that the same download caused.
const (
	receipt = '+'
	// minReceiptSize is the size of the smallest blob that gets a receipt. Smaller ones are cheap to hash.
	minReceiptSize = 1 << 20
	// receiptTimeout limits the wait for the sender to close the stream.
	receiptTimeout = time.Second
)

// requestCheck asks the neighbour to hash its copy of the blob, unless it does so anyway.
func (p *NeighbourReader) requestCheck() {
	if !p.namesEnd || p.via != "" {
		return
	}
	end := blobfetch.Range{From: p.Size, To: p.Size}
	if empty, _, _ := p.want.openFrom(context.Background(), p.Peer, end, false); empty != nil {
		_ = empty.Close() // read-only
	}
}

// closeWithReceipt sends a receipt and closes c. It lets the peer close first, because closing discards unread data.
func closeWithReceipt(c net.Conn) {
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(receiptTimeout)) // if c is closed, Write fails too
	if _, err := c.Write([]byte{receipt}); err == nil {
		_, _ = c.Read(make([]byte, 1))
	}
}

// awaitReceipt waits until the downloader is done with c, and reports whether it sent a receipt.
func awaitReceipt(c net.Conn) bool {
	_ = c.SetReadDeadline(time.Time{}) // if c is closed, Read fails too
	var b [1]byte
	_, err := io.ReadFull(c, b[:])
	return err == nil && b[0] == receipt
}
