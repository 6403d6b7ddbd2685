package main

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	nethttp "net/http"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"
)

// childRole is the first argument that makes this program run as a helper process of a benchmark. See runChild for the
// roles.
const childRole = "child"

// parallelDownloads is how many layers dockerd downloads at once.
const parallelDownloads = 3

// runChild runs this process as a benchmark helper. The roles and their arguments are:
//
//	serve ADDRFILE DIR          serve files until killed
//	serve-at ADDRFILE DIR IP    like serve, but on IP instead of loopback
//	get SYNC URL DIR NAME...    download each URL+NAME and check that its SHA-256 is NAME
//	pull URL DIR                see runPull
//	copy FROM TO NAME...        like get, but from a directory, and with fsync
//	anacrolix DIR TORRENT IP LIMIT STATE  see runStock
//	swarm-seed, swarm-fetch     see runSwarmSeed and runSwarmFetch
//	liars LIE COUNT DIR NETWORK BOOTSTRAP LAYER KEY STATE  see runLiars
//	releases NETWORK DIR ENTRIES  see runReleases
//	shares NETWORK DIR ENTRIES    see runShares
//	load NAME FILE DIR ENTRIES  run a ledger workload
//	site, images                see runSite and runImages
//	meeting IP                  see runDHT
func runChild(role string, args []string) error {
	switch {
	case role == "serve" && len(args) == 2:
		return serve(args[0], args[1], "127.0.0.1")
	case role == "serve-at" && len(args) == 3:
		return serve(args[0], args[1], args[2])
	case role == "get" && len(args) > 3:
		return each(args[3:], func(name string) error {
			res, err := nethttp.Get(args[1] + name)
			if err != nil {
				return err
			}
			defer res.Body.Close()
			if res.StatusCode != nethttp.StatusOK {
				return errors.New(res.Status)
			}
			return writeVerified(filepath.Join(args[2], name), res.Body, args[0] == "true")
		})
	case role == "pull" && len(args) == 2:
		return runPull(args[0], args[1])
	case role == "copy" && len(args) > 2:
		return each(args[2:], func(name string) error {
			f, err := os.Open(filepath.Join(args[0], name))
			if err != nil {
				return err
			}
			defer f.Close()
			return writeVerified(filepath.Join(args[1], name), f, true)
		})
	case role == stock && len(args) == 5:
		return runStock(args[0], args[1], args[2], args[3], args[4])
	case role == "swarm-seed" && len(args) == 3:
		return runSwarmSeed(args[0], args[1], args[2])
	case role == "swarm-fetch" && len(args) == 6:
		return runSwarmFetch(args[0], args[1], args[2], args[3], args[4], args[5])
	case role == "liars" && len(args) == 8:
		return runLiars(lie(args[0]), args[1], args[2], args[3], args[4], args[5], args[6], args[7])
	case role == "site" && len(args) == 3:
		return runSite(args[0], args[1], args[2])
	case role == "images" && len(args) == 3:
		return runImages(args[0], args[1], args[2])
	case role == "releases" && len(args) == 3:
		return runReleases(args[0], args[1], args[2])
	case role == "shares" && len(args) == 3:
		return runShares(args[0], args[1], args[2])
	case role == "meeting" && len(args) == 1:
		return runDHT(args[0])
	case role == "load" && len(args) == 4:
		return runLoad(args[0], args[1], args[2], args[3])
	}
	return fmt.Errorf("no role %s with %d arguments", role, len(args))
}

func each(names []string, do func(string) error) error {
	var g errgroup.Group
	g.SetLimit(parallelDownloads)
	for _, name := range names {
		g.Go(func() error { return do(name) })
	}
	return g.Wait()
}

// serve serves dir over HTTP on ip. Once it is listening, it writes its address to addrFile.
func serve(addrFile, dir, ip string) error {
	l, err := endpoint{ip: ip}.listen()
	if err != nil {
		return err
	}
	if err := writeAtomic(addrFile, []byte(l.Addr().String())); err != nil {
		return err
	}
	s := &nethttp.Server{Handler: nethttp.FileServer(nethttp.Dir(dir)), ReadHeaderTimeout: time.Minute}
	return s.Serve(l)
}

// writeVerified copies r to the file at path, and checks that the hex SHA-256 of the content equals the file's name.
// If sync is true, it also flushes the file to disk.
func writeVerified(path string, r io.Reader, sync bool) (err error) {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	h := sha256.New()
	if _, err := io.CopyBuffer(writers{f, h}, onlyReader{r}, make([]byte, 256<<10)); err != nil {
		return err
	}
	if got := hex.EncodeToString(h.Sum(nil)); got != filepath.Base(path) {
		return fmt.Errorf("%s has the content of %s", filepath.Base(path), got)
	}
	if sync {
		return f.Sync()
	}
	return nil
}

type writers struct {
	f *os.File
	h hash.Hash
}

func (w writers) Write(b []byte) (int, error) {
	w.h.Write(b)
	return w.f.Write(b)
}

// onlyReader hides a reader's WriteTo method, so that io.CopyBuffer uses the given buffer.
type onlyReader struct{ io.Reader }
