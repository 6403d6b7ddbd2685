package store

import (
	"log/slog"
	"math/rand/v2"
	"strconv"
	"syscall"
	"testing"

	"github.com/dgraph-io/badger/v4"
)

// BenchmarkChecksums uses 500,000 records of 64 bytes and 100,000 of 1,500, which resembles a full budget of logs.
func BenchmarkChecksums(b *testing.B) {
	s, random := open(b), rand.NewChaCha8([32]byte{})
	batch := s.db.NewWriteBatch()
	for i := range 600_000 {
		value := make([]byte, []int{1500, 64}[min(i%6, 1)])
		_, _ = random.Read(value)
		succeed(b, batch.Set([]byte(strconv.Itoa(1e6+i)), value))
	}
	succeed(b, batch.Flush(), s.Close())
	b.Run("open", func(b *testing.B) { reportCPU(b, func() error { return s.checker.All(0) }) })
	b.Run("verify", func(b *testing.B) { reportCPU(b, s.checker.Tables) })
	checked := badgerOptions(s.disk.records(), slog.New(slog.DiscardHandler))
	unchecked := checked.WithVerifyValueChecksum(false).WithChecksumVerificationMode(0)
	for name, options := range map[string]badger.Options{"read-checked": checked, "read-unchecked": unchecked} {
		db, err := badger.Open(options)
		succeed(b, err)
		reader := &Store{db: db}
		b.Run(name, func(b *testing.B) {
			reportCPU(b, func() error {
				return reader.view(func(txn *badger.Txn) error {
					_, err := getBytes(txn, strconv.Itoa(1e6+rand.IntN(600_000)))
					return err
				})
			})
		})
		succeed(b, db.Close())
	}
}

func reportCPU(b *testing.B, op func() error) {
	used := func() int64 {
		var usage syscall.Rusage
		succeed(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
		return usage.Utime.Nano() + usage.Stime.Nano()
	}
	before := used()
	for b.Loop() {
		if err := op(); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(used()-before)/float64(b.N), "cpu-ns/op")
}
