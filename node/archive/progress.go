package archive

import (
	"io"
	"strings"

	"github.com/dockchains/dockchain/node/transport"
)

// parseLoadedImages takes the names and ids out of what an Engine says.
func parseLoadedImages(said []string) []string {
	images := []string{}
	for _, line := range said {
		for _, begins := range []string{"Loaded image: ", "Loaded image ID: ", "Loaded image(s): "} {
			if name, ok := strings.CutPrefix(line, begins); ok {
				images = append(images, name)
			}
		}
	}
	return images
}

// minProgressSize is the size from which it takes time to load a file.
const minProgressSize = 64 << 20

// progressReader tells how much of a long file was read.
type progressReader struct {
	io.Reader
	what        string
	done, total int64
	report      transport.Progress
}

func (r *progressReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.done += int64(n)
	if r.report != nil && r.total >= minProgressSize && n > 0 {
		r.report(r.what, r.done, r.total)
	}
	return n, err
}
