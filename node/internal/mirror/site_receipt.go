package mirror

import (
	"io"
	"net"
	"time"
)

// A node hashes a stored blob again after sending it, to find damage on its disk. A receipt saves that work: it says
// that the downloader found the right digest. A false receipt only cancels the check that the same download caused.
const (
	receipt = '+'
	// minReceiptSize is the size of the smallest blob that gets a receipt. Smaller ones are cheap to hash.
	minReceiptSize = 1 << 20
	// receiptTimeout limits the wait for the sender to close the stream. Older nodes ignore receipts.
	receiptTimeout = time.Second
)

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
