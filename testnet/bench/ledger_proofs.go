package main

import (
	"context"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

const (
	// proofRounds is how many times proof checking and the bare Ed25519 baseline are each measured.
	proofRounds = 5
	// checksPerRound is roughly how many signatures are verified in one round.
	checksPerRound = 5000
	// checksPerLog is the number of signatures that each signer contributes to a proof: on the log's first entry, on the
	// entry that signs the image, on the last entry and on the checkpoint.
	checksPerLog = 4
)

// proofSigners returns the numbers of signers for which proofs are benchmarked.
func proofSigners() []int { return []int{3, 16} }

// proofRows returns the benchmark rows for verifying proof files.
func proofRows() []plannedRow {
	var rows []plannedRow
	for _, n := range proofSigners() {
		s := func(of string) string { return fmt.Sprintf("ledger/%s/%d/%s", loadProofs, n, of) }
		rows = append(rows, plannedRow{
			name: fmt.Sprintf("proof/%d-signatures", n),
			what: fmt.Sprintf("checking a file that proves %d signatures on an image, CPU time", n),
			unit: elapsed, ours: s("proof"), digits: 3, aim: &aim{ratio: true, bound: 2},
			who: fmt.Sprintf("crypto/ed25519 alone, the %d signatures in it", n*checksPerLog), peer: s("ed25519"),
		})
	}
	return rows
}

// proofs measures the CPU time to parse and verify a proof of an image's signatures.
func proofs(ctx context.Context) (series, error) {
	s := series{}
	for _, n := range proofSigners() {
		text, err := proofBy(ctx, n)
		if err != nil {
			return nil, err
		}
		for range proofRounds {
			rate, err := verifications()
			if err != nil {
				return nil, err
			}
			s.add(fmt.Sprintf("%d/ed25519", n), 1000*float64(n*checksPerLog)/rate)
			count := max(1, checksPerRound/(n*checksPerLog))
			before, err := ownCPU()
			if err != nil {
				return nil, err
			}
			for range count {
				if res, err := authorlog.CheckSignatures(text, authorlog.Checking{Now: time.Now()}); err != nil || len(res.Signatures) != n {
					return nil, fmt.Errorf("checking a proof of %d signatures: %d are good: %w", n, len(res.Signatures), err)
				}
			}
			after, err := ownCPU()
			if err != nil {
				return nil, err
			}
			s.add(fmt.Sprintf("%d/proof", n), 1000*(after-before).Seconds()/float64(count))
		}
	}
	return s, nil
}

// proofBy returns an encoded proof that n authors signed an image. Each author's log has one more entry after the
// signature.
func proofBy(ctx context.Context, n int) ([]byte, error) {
	l := ledger.New(ledger.NewMem(), benchNetwork)
	later := ledgertest.Release("own", "1.0", 0)
	image := ledger.ImageSignature{Repository: "quay.io/org/app", Digest: ledgertest.Release("app", "1.0", 0).Image.Digest}
	signature, err := image.Attest()
	if err != nil {
		return nil, err
	}
	logs := make([]*ledger.SignedLog, n)
	for i := range logs {
		key := ledgertest.Key(uint64(i) + 1)
		author, err := l.Incept(ctx, ledger.Inception{Network: l.Network(), Keys: []ledger.PublicKey{key.Public()}, Threshold: 1}, key)
		if err != nil {
			return nil, err
		}
		for _, st := range []ledger.Statement{signature, &later} {
			if _, err := l.Append(ctx, author, []ledger.Key{key}, st); err != nil {
				return nil, err
			}
		}
		if logs[i], err = l.ProveSigned(ctx, author, image.Digest, 1); err != nil {
			return nil, err
		}
	}
	p, _ := ledger.NewSigned(image.Repository, image.Digest, logs...)
	return p.Encode(), nil
}
