package transport

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// partSuffix marks a file that is still being written.
const partSuffix = ".part"

// partEnding matches what createPart appends to a path.
var partEnding = lazyregexp.New(`^\.[A-Z2-7]{6}\.part$`)

// createPart creates a temporary file beside path. It stays locked until unlock is called or the process dies, which
// tells a running export from a killed one.
func createPart(path string) (_ *os.File, unlock func(), _ error) {
	for {
		f, err := os.OpenFile(path+"."+rand.Text()[:6]+partSuffix, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
		if err != nil {
			return nil, nil, err
		}
		unlock := lockPart(f)
		if _, err := os.Lstat(f.Name()); !errors.Is(err, fs.ErrNotExist) {
			return f, unlock, nil
		}
		// Another export has removed the file before it was locked.
		unlock()
		_ = f.Close()
	}
}

// removeAbandonedParts removes the temporary files of killed exports to path. A failure only wastes space.
func removeAbandonedParts(path string) {
	dir := filepath.Dir(path)
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		ending, isOfPath := strings.CutPrefix(e.Name(), filepath.Base(path))
		if isOfPath && e.Type().IsRegular() && partEnding().MatchString(ending) {
			removeIfUnlocked(filepath.Join(dir, e.Name()))
		}
	}
}
