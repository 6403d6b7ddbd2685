// Package health decides when a node's disk, quota, rate limits and certificates need attention. "dockchain doctor"
// and the page both report these results. Each rule returns nil if nothing is wrong.
package health

import (
	"crypto/x509"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/units"
)

// A Problem says what is wrong, why, and what to do.
type Problem struct {
	Text, Cause, Fix string
	Failed           bool // false for a warning
}

const (
	lowDiskBytes = 1 << 30
	minDiskBytes = 64 << 20
	minInodes    = 1000
	// minQuota is about the size of the smallest common images, such as busybox.
	minQuota = 1_000_000
	// lowRateLimit is the remaining fraction of a registry's pulls that causes a warning.
	lowRateLimit = 0.2
)

// RenewBefore is how long before its expiry a certificate causes a warning.
const RenewBefore = 7 * 24 * time.Hour

// FreeSpaceFix is the fix for a full disk.
const FreeSpaceFix = "free disk space: dockchain gc removes unneeded files, " +
	"and more after dockchain repo rm or dockchain unpin; or move the directory and choose it with --home DIR"

// Disk checks the free bytes and inodes on the disk of dir. keepFree is storage.keep_free, or 0. A full cache leaves
// about that much, so it causes no warning.
func Disk(dir string, bytes, inodes uint64, keepFree int64) *Problem {
	p := &Problem{Cause: "the disk of " + dir, Fix: FreeSpaceFix, Failed: true}
	switch {
	case bytes < minDiskBytes:
		p.Text = fmt.Sprintf("the disk is full: %s are free", units.Bytes(int64(bytes)))
	case inodes < minInodes:
		p.Text = fmt.Sprintf("the file system has no room for more files: %d are left", inodes)
		p.Cause = "its inodes are used up: df -i " + dir
	case bytes < lowDiskBytes && (keepFree <= 0 || int64(bytes) < keepFree-keepFree/10):
		p.Text = fmt.Sprintf("the disk is nearly full: %s are free", units.Bytes(int64(bytes)))
		p.Failed = false
	default:
		return nil
	}
	return p
}

// Storage checks the bytes that images use against storage.quota, and the free bytes against storage.keep_free.
func Storage(used, quota, free, keepFree int64) *Problem {
	switch {
	case quota > 0 && quota < minQuota:
		return &Problem{
			Text:  "the storage quota is too small to cache images",
			Cause: "storage.quota is " + units.Bytes(quota),
			Fix:   "raise it: dockchain config set storage.quota 50GB, then: dockchain restart",
		}
	case quota > 0 && used > quota:
		return &Problem{
			Text:  "the storage quota is used up, so new images may not be cached",
			Cause: fmt.Sprintf("images use %s of %s", units.Bytes(used), units.Bytes(quota)),
			Fix:   "use dockchain unpin and dockchain gc, or raise it: dockchain config set storage.quota SIZE",
		}
	case free >= lowDiskBytes && free < keepFree: // Disk reports less
		return &Problem{
			Text:  "too little disk space is free, so new images are not cached",
			Cause: fmt.Sprintf("%s are free, and storage.keep_free is %s", units.Bytes(free), units.Bytes(keepFree)),
			Fix:   FreeSpaceFix,
		}
	}
	return nil
}

// RateLimit checks the pulls that a registry still allows. window is 0 if it is unknown.
func RateLimit(registry string, remaining, limit int64, window time.Duration) *Problem {
	if float64(remaining) > lowRateLimit*float64(limit) {
		return nil
	}
	p := &Problem{
		Text:  fmt.Sprintf("%s allows %d more of %d pulls", registry, remaining, limit),
		Cause: "this address or user pulled a lot",
		Fix: "log in, which allows more: docker login; " +
			"machines with the same --site and --site-secret pull each image once",
	}
	if window > 0 {
		p.Cause += " in the last " + units.Duration(window)
	}
	return p
}

// Certificate checks the dates of the certificate that a setting, such as registry_cert, names. A short-lived
// certificate is usually renewed with a third of its life left, so it causes a warning only in the last quarter.
func Certificate(setting string, c *x509.Certificate, now time.Time) *Problem {
	const layout = "2006-01-02 15:04 MST"
	p := &Problem{
		Text:   "the certificate in " + setting,
		Cause:  "it is valid from " + c.NotBefore.UTC().Format(layout) + " to " + c.NotAfter.UTC().Format(layout),
		Fix:    "renew it; the node loads the new file without a restart",
		Failed: true,
	}
	switch left := c.NotAfter.Sub(now); {
	case left < 0:
		p.Text += " has expired"
	case now.Before(c.NotBefore):
		p.Text += " is not valid yet"
		p.Fix = "correct this machine's clock, or use a certificate that is valid now"
	case left < min(RenewBefore, c.NotAfter.Sub(c.NotBefore)/4):
		p.Text += " expires soon"
		p.Failed = false
	default:
		return nil
	}
	return p
}
