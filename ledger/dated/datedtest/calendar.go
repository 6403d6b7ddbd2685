package datedtest

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger/dated"
)

// Difficulty is a value for dated.Chain.MinDifficulty that is low enough to accept a Calendar's blocks.
const Difficulty = 1e-7

// Calendar is a fake OpenTimestamps calendar and an Esplora server for its own blockchain. It ignores URL path
// prefixes.
type Calendar struct {
	mu      sync.Mutex
	waiting [][]byte          // hashes that wait to be included in the next block
	dated   map[string][]byte // OpenTimestamps proof of each hash that is in a block
	blocks  [][]byte          // block headers
	in      [][][]byte        // the hashes included in each block, by block height
}

func operation(op byte, value []byte) []byte {
	if len(value) == 0 {
		return nil // the format allows no empty operand
	}
	return slices.Concat([]byte{op}, binary.AppendUvarint(nil, uint64(len(value))), value)
}

// Submit queues digest for the next block and returns a pending timestamp.
func (c *Calendar) Submit(digest []byte) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	nonce := []byte(rand.Text()[:16])
	sum := sha256.Sum256(slices.Concat(digest, nonce))
	c.waiting = append(c.waiting, sum[:])
	return slices.Concat(operation(0xf0, nonce), []byte("\x08\x00\x83\xdf\xe3\x0d\x2e\xf9\x0c"),
		operation(0x8e, operation(0, []byte("https://never.example"))[1:]))
}

// Waiting returns the number of submitted digests that are not yet in a block.
func (c *Calendar) Waiting() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.waiting)
}

// Mine adds n blocks that carry the given time. The first includes all submitted hashes that are not yet in a block.
func (c *Calendar) Mine(n int, at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.dated == nil {
		c.dated = map[string][]byte{}
	}
	for range n {
		body, height := slices.Concat(append([][]byte{[]byte(rand.Text())}, c.waiting...)...), uint64(len(c.blocks))
		for _, commitment := range c.waiting {
			before, after, _ := bytes.Cut(body, commitment)
			c.dated[string(commitment)] = dated.Path{
				Operations: slices.Concat(operation(0xf1, before), operation(0xf0, after), []byte{8, 8}),
				Height:     height,
			}.Token(nil)
		}
		last := make([]byte, 32)
		if height > 0 {
			last = doubleSHA256(c.blocks[height-1])
		}
		header := binary.LittleEndian.AppendUint32(slices.Concat([]byte{2, 0, 0, 0}, last, doubleSHA256(body)), uint32(at.Unix()))
		header = append(header, 0xff, 0xff, 0x00, 0x1f, 0, 0, 0, 0) // 16 bits of work
		for nonce := uint32(0); !bytes.HasSuffix(doubleSHA256(header), []byte{0, 0}) || doubleSHA256(header)[29] == 0xff; nonce++ {
			binary.LittleEndian.PutUint32(header[76:], nonce)
		}
		c.blocks, c.in, c.waiting = append(c.blocks, header), append(c.in, c.waiting), nil
	}
}

func doubleSHA256(b []byte) []byte {
	sum := sha256.Sum256(b)
	sum = sha256.Sum256(sum[:])
	return sum[:]
}

// Reorganise simulates a blockchain reorganization: it replaces the last n blocks with empty ones that carry the given
// time. The calendar serves outdated proofs for the hashes in the dropped blocks until the next Mine includes them.
func (c *Calendar) Reorganise(n int, at time.Time) {
	c.mu.Lock()
	keep := len(c.blocks) - n
	dropped := slices.Concat(append(c.in[keep:], c.waiting)...)
	c.blocks, c.in, c.waiting = c.blocks[:keep], c.in[:keep], nil
	c.mu.Unlock()
	c.Mine(n, at)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = append(c.waiting, dropped...)
}

// Headers returns the concatenated headers of all blocks.
func (c *Calendar) Headers() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Concat(c.blocks...)
}

// Timestamp returns the OpenTimestamps proof for commitment, the salted hash that Submit derived from a digest. It
// returns nil if commitment has not been mined into a block.
func (c *Calendar) Timestamp(commitment []byte) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.dated[string(commitment)]
}

// ServeHTTP implements http.Handler.
func (c *Calendar) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	path, last := req.URL.Path, req.URL.Path[strings.LastIndexByte(req.URL.Path, '/')+1:]
	if digest, _ := io.ReadAll(req.Body); last == "digest" && len(digest) == sha256.Size {
		_, _ = w.Write(c.Submit(digest))
		return
	}
	if commitment, _ := hex.DecodeString(last); strings.Contains(path, "/timestamp/") && c.Timestamp(commitment) != nil {
		_, _ = w.Write(c.Timestamp(commitment))
		return
	}
	for height, header := range slices.Collect(slices.Chunk(c.Headers(), dated.HeaderSize)) {
		if strings.HasSuffix(path, "/block-height/"+strconv.Itoa(height)) {
			fmt.Fprint(w, dated.BlockID(header))
			return
		}
		if strings.HasSuffix(path, "/block/"+dated.BlockID(header)+"/header") {
			fmt.Fprintf(w, "%x", header)
			return
		}
	}
	http.NotFound(w, req)
}

// Stamp submits sum, mines enough blocks, and returns the complete stamp. The chain must be empty.
func (c *Calendar) Stamp(sum [sha256.Size]byte, at time.Time) (dated.Stamp, error) {
	c.Submit(make([]byte, sha256.Size)) // simulate another client's digest
	pending, err := dated.ParsePaths(c.Submit(sum[:]), sum[:])
	if err != nil {
		return dated.Stamp{}, err
	}
	c.Mine(dated.Blocks, at)
	paths, err := dated.ParsePaths(c.Timestamp(pending[0].Message), pending[0].Message)
	if err != nil {
		return dated.Stamp{}, err
	}
	return dated.Stamp{Kind: dated.Bitcoin, Token: paths[0].Token(pending[0].Operations), Headers: c.Headers()}, nil
}
