package stick

// This file decodes dockchain.json. An empty entry has three bytes there, but hundreds in memory. So lists are counted
// while they are decoded, all other values are short, and the first invalid image ends the work.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	maxBlobs     = maxContentsSize / 80 // of one image; a valid blob has more than 80 bytes
	maxFields    = 32                   // of the whole file's object, or of one image
	maxValueSize = 64 << 10             // bytes of a value that is decoded in one piece
)

func parseContents(b []byte) (Contents, error) {
	c, err := newContentsDecoder(b).contents()
	if c.Format > format {
		return Contents{}, errNewerFormat
	}
	if err == nil {
		err = c.validate()
	}
	if err != nil {
		return Contents{}, fmt.Errorf("%w: %s is damaged: %v", api.ErrStickDamaged, ContentsFile, err)
	}
	return c, nil
}

// A contentsDecoder is a JSON decoder that refuses a single value of more than maxValueSize bytes.
type contentsDecoder struct {
	*json.Decoder
	input  []byte
	offset int // how much of input the Decoder has read
}

func newContentsDecoder(b []byte) *contentsDecoder {
	d := &contentsDecoder{input: b}
	d.Decoder = json.NewDecoder(d)
	return d
}

// Read gives the Decoder its input, up to maxValueSize bytes after the start of the current value.
func (d *contentsDecoder) Read(p []byte) (int, error) {
	end := min(int(d.InputOffset())+maxValueSize, len(d.input))
	switch {
	case d.offset == len(d.input):
		return 0, io.EOF
	case d.offset >= end:
		return 0, fmt.Errorf("a value has more than %d bytes", maxValueSize)
	}
	n := copy(p, d.input[d.offset:end])
	d.offset += n
	return n, nil
}

// contents decodes the whole file. After an error, the result has the fields that came before it.
func (d *contentsDecoder) contents() (Contents, error) {
	var c Contents
	err := d.object(&c, map[string]func() error{
		"logs":   func() error { return decodeList(d, &c.Logs, maxLogs, "logs", d.log) },
		"images": func() error { return decodeList(d, &c.Images, maxImages, "images", d.image) },
	})
	if err != nil {
		return c, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return c, errors.New("it has data after its end")
	}
	return c, nil
}

func (d *contentsDecoder) image(img *Image) error {
	err := d.object(img, map[string]func() error{
		"blobs": func() error { return decodeList(d, &img.Blobs, maxBlobs, "blobs in an image", d.blob) },
		"attachments": func() error {
			return decodeList(d, &img.Attachments, maxAttachments, "attachments of an image", d.attachment)
		},
	})
	if err != nil {
		return err
	}
	img.Root = plain(img.Root) // annotations and URLs would add up in memory
	if err := img.validate(); err != nil {
		return fmt.Errorf("%.200q: %w", img.name(), err)
	}
	return nil
}

func (d *contentsDecoder) log(author *ledger.AuthorID) error { return d.Decode(author) }

// blob checks the digest at once, because an image may have a very long list.
func (d *contentsDecoder) blob(b *Blob) error {
	if err := d.Decode(b); err != nil {
		return err
	}
	return image.CheckDigest(b.Digest)
}

func (d *contentsDecoder) attachment(a *Attachment) error {
	err := d.Decode(a)
	a.Root = plain(a.Root)
	return err
}

// object decodes an object into the struct v, except for the fields that have a function in lists.
func (d *contentsDecoder) object(v any, lists map[string]func() error) error {
	start, err := d.Token()
	if err != nil {
		return err
	}
	if start != json.Delim('{') {
		return errors.New("an object was expected")
	}
	for n := 0; d.More(); n++ {
		if n == maxFields {
			return fmt.Errorf("an object has more than %d fields", maxFields)
		}
		if err := d.field(v, lists); err != nil {
			return err
		}
	}
	_, err = d.Token()
	return err
}

func (d *contentsDecoder) field(v any, lists map[string]func() error) error {
	token, err := d.Token()
	if err != nil {
		return err
	}
	key := fmt.Sprint(token)
	for name, decode := range lists {
		if strings.EqualFold(key, name) { // as encoding/json matches fields
			return decode()
		}
	}
	var value json.RawMessage
	if err := d.Decode(&value); err != nil {
		return err
	}
	alone, err := json.Marshal(map[string]json.RawMessage{key: value})
	if err != nil {
		return err
	}
	return json.Unmarshal(alone, v)
}

// decodeList appends the entries of an array to list, which may have at most limit. what names them in the error.
func decodeList[T any](d *contentsDecoder, list *[]T, limit int, what string, decode func(*T) error) error {
	start, err := d.Token()
	if err != nil || start == nil {
		return err
	}
	if start != json.Delim('[') {
		return fmt.Errorf("a list of %s was expected", what)
	}
	for d.More() {
		if len(*list) == limit {
			return fmt.Errorf("a stick has at most %d %s", limit, what)
		}
		var entry T
		if err := decode(&entry); err != nil {
			return err
		}
		*list = append(*list, entry)
	}
	_, err = d.Token()
	return err
}
