package archive

import (
	"io"
	"strings"

	"github.com/dockchains/dockchain/node/transport"
)

// parseLoadedImages extracts image names and IDs from the Engine's load output.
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

// minProgressSize is the smallest file size for which progress is reported.
const minProgressSize = 64 << 20

// progressReader reports the progress of reading a large file.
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
