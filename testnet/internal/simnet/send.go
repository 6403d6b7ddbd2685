package simnet

import (
	"syscall"
	"time"
)

const (
	receiveWindow = 4 << 20 // limits the bytes that are on their way or unread
	packetSize    = 1500
	// sendQuantum limits how long one segment occupies a link, so that data trickles over a slow one.
	sendQuantum = 10 * time.Millisecond
)

// A queue is one direction of a link.
type queue struct{ busyUntil time.Time }

// reserve queues size bytes, and returns when the last one has passed.
func (q *queue) reserve(size int, bandwidth float64) time.Duration {
	if bandwidth == 0 {
		return 0
	}
	delay := max(time.Until(q.busyUntil), 0) + time.Duration(float64(size)/bandwidth*float64(time.Second))
	q.busyUntil = time.Now().Add(delay)
	return delay
}

// enqueue adds data to the send buffer. It needs the network's lock.
func (c *conn) enqueue(data []byte) {
	c.unsent, c.unsentSize = append(c.unsent, data), c.unsentSize+len(data)
	if !c.sending {
		c.sending = true
		go c.send()
	}
}

// send empties the send buffer. It sends one segment at a time, so that connections take turns on a link.
func (c *conn) send() {
	n := c.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for len(c.unsent) > 0 && c.err == nil {
		switch {
		case c.host.frozen > 0:
			c.sendable.Wait()
		case !n.reachable(c.host, c.peer.host):
			c.awaitRoute()
		case c.peer.closed || c.peer.err != nil:
			c.sleep(2 * n.route(c.host, c.peer.host).Latency)
			c.fail(syscall.ECONNRESET)
			c.peer.fail(syscall.ECONNRESET) // its kernel drops what it had left to send
		case c.peer.unreadSize >= c.host.shrunk(receiveWindow):
			c.sendable.Wait()
		default:
			c.sendSegment()
		}
	}
	if c.sending = false; c.closed {
		delete(n.conns, c)
	}
}

// awaitRoute waits for the end of a partition, and breaks the connection if that takes too long.
func (c *conn) awaitRoute() {
	deadline := time.Now().Add(c.ackTimeout)
	for c.err == nil && !c.host.net.reachable(c.host, c.peer.host) {
		if wait(&c.sendable, deadline); passed(deadline) {
			c.fail(syscall.ETIMEDOUT)
		}
	}
}

func (c *conn) sendSegment() {
	from, to := c.host, c.peer.host
	route := from.net.route(from, to)
	var up, down float64
	if from != to {
		up, down = from.link.Bandwidth, to.link.Bandwidth
	}
	data := c.dequeue(segmentSize(route.ConnBandwidth, up, down))
	size := len(data)
	delay := max(c.pace.reserve(size, route.ConnBandwidth), from.uplink.reserve(size, up), to.downlink.reserve(size, down))
	if from != to {
		from.sent += int64(size)
		to.received += int64(size)
	}
	c.peer.unread = append(c.peer.unread, segment{data, time.Now().Add(delay + route.Latency)})
	if c.peer.unreadSize += size; len(c.peer.unread) == 1 {
		c.peer.readable.Broadcast()
	}
	if size >= packetSize { // small segments travel together
		c.sleep(delay)
	}
}

// segmentSize returns the number of bytes that the lowest bandwidth carries in sendQuantum.
func segmentSize(bandwidths ...float64) int {
	size := float64(maxSegment)
	for _, b := range bandwidths {
		if b > 0 {
			size = min(size, b*sendQuantum.Seconds())
		}
	}
	return max(int(size), packetSize)
}

// dequeue takes at most limit bytes from the send buffer.
func (c *conn) dequeue(limit int) []byte {
	data := c.unsent[0]
	if len(data) > limit {
		data, c.unsent[0] = data[:limit], data[limit:]
	} else {
		c.unsent[0], c.unsent = nil, c.unsent[1:]
	}
	c.unsentSize -= len(data)
	c.writable.Broadcast()
	return data
}

// sleep releases the network's lock for d.
func (c *conn) sleep(d time.Duration) {
	c.host.net.mu.Unlock()
	defer c.host.net.mu.Lock()
	time.Sleep(d)
}
