package authorlog

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/node/api"
)

// Values of Date.Kind, which says what type of source proves a timestamp: a timestamp authority, a Bitcoin block, or
// witnesses that cosigned the log.
const (
	ByAuthority = "authority"
)

// DateOf returns the Date for a verified timestamp.
func DateOf(kind dated.Kind, before time.Time, by string) api.Date {
	if kind == dated.Bitcoin {
		return api.Date{Before: before, Kind: api.ByBitcoin, By: by}
	}
	return api.Date{Before: before, Kind: ByAuthority, By: by}
}

// witnessedDate turns the witness cosignatures in s into a timestamp. It uses their median time, which a single
// witness cannot shift. It returns nil if too few witnesses cosigned to form a quorum.
func witnessedDate(s policy.Sighting) *api.Date {
	if !s.Quorum || s.Asked == 0 || s.Time.IsZero() {
		return nil
	}
	var names []string
	for _, w := range s.Seen {
		names = append(names, w.Witness.Name)
	}
	return &api.Date{Before: s.Time.UTC(), Kind: api.ByWitnesses, By: strings.Join(names, ", ")}
}

// sourceOfDate returns a key that groups dates by issuer: one per authority, one for Bitcoin and one for witnesses.
func sourceOfDate(d api.Date) string {
	if d.Kind == ByAuthority {
		return d.By
	}
	return " " + d.Kind
}

// earliestOfEach returns the earliest date from each issuer, sorted by time. It modifies all.
func earliestOfEach(all []api.Date) []api.Date {
	slices.SortStableFunc(all, func(a, b api.Date) int { return a.Before.Compare(b.Before) })
	seen := map[string]bool{}
	return slices.DeleteFunc(all, func(d api.Date) bool {
		had := seen[sourceOfDate(d)]
		seen[sourceOfDate(d)] = true
		return had
	})
}

// OpenDateTrust returns a dated.Trust that also uses a PEM file of root certificates and a file of 80-byte Bitcoin
// block headers. Either path may be "".
func OpenDateTrust(roots, headers string) (t dated.Trust, err error) {
	if roots != "" {
		if t.Authorities.Roots, err = loadRoots(roots); err != nil {
			return t, fmt.Errorf("timestamp-ca: %w", err)
		}
	}
	if headers != "" {
		if _, err := os.Stat(headers); err != nil {
			return t, fmt.Errorf("bitcoin-headers: %w", err)
		}
		t.Chain.Has = func(header []byte, height uint64) (bool, error) { return hasHeader(headers, header, height) }
	}
	return t, nil
}

// loadRoots reads root certificates from a PEM file. It also accepts a single DER certificate, the format that many
// authorities publish.
func loadRoots(file string) (*x509.CertPool, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if _, err := x509.ParseCertificate(b); err == nil {
		b = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: b})
	}
	b, err = typed.PEM(b)
	if pool := x509.NewCertPool(); err == nil && pool.AppendCertsFromPEM(b) {
		return pool, nil
	}
	return nil, cmp.Or(err, fmt.Errorf("%s has no certificate", file))
}

// hasHeader reports whether file contains a Bitcoin block header. It tries the offset for height first, then scans the
// file. The file is reopened on each call because it may grow.
func hasHeader(file string, header []byte, height uint64) (bool, error) {
	f, err := os.Open(file)
	if err != nil {
		return false, err
	}
	defer f.Close()
	one := make([]byte, dated.HeaderSize)
	if _, err := f.ReadAt(one, int64(height%(1<<32))*dated.HeaderSize); err == nil && bytes.Equal(one, header) {
		return true, nil
	}
	for all := bufio.NewReaderSize(f, 1<<20); ; {
		switch _, err := io.ReadFull(all, one); {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return false, nil
		case err != nil || bytes.Equal(one, header):
			return err == nil, err
		}
	}
}
