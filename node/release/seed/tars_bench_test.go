//go:build unix

package seed

import (
	"bytes"
	"io"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

func cpuTime(who int) time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(who, &usage) // fails only for an invalid argument
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkScanTar compares the CPU time for indexing a layer with that of gzip -d. The layer is Go's installation.
func BenchmarkScanTar(b *testing.B) {
	layer, err := exec.Command("sh", "-c", `tar cz -C "$(go env GOROOT)" .`).Output()
	if err != nil {
		b.Fatal(err)
	}
	ours, theirs := cpuTime(syscall.RUSAGE_SELF), cpuTime(syscall.RUSAGE_CHILDREN)
	for b.Loop() {
		scan := layerScan{ctx: b.Context(), size: int64(len(layer)), out: io.Discard}
		if _, err := scan.scanGzip(bytes.NewReader(layer)); err != nil {
			b.Fatal(err)
		}
		gunzip := exec.Command("gzip", "-d")
		gunzip.Stdin = bytes.NewReader(layer)
		if err := gunzip.Run(); err != nil {
			b.Fatal(err)
		}
	}
	ours, theirs = cpuTime(syscall.RUSAGE_SELF)-ours, cpuTime(syscall.RUSAGE_CHILDREN)-theirs
	b.ReportMetric(float64(ours)/float64(b.N*len(layer)), "cpu-s/GB")
	b.ReportMetric(float64(ours)/float64(theirs), "x-gzip")
}
