package intoto

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// maxKey is how many bytes of a JSON object's key are kept, including the white space around it.
const maxKey = 4 << 10

// Scan is like [Parse] for a file that is too large for memory. It omits the predicates and does not validate them. A
// list of subjects or an envelope of more than limit bytes is an error. Scan may stop before the end of the file.
func Scan(file io.Reader, limit int) (all []Statement, _ error) {
	r := bufio.NewReader(file)
	for {
		c, err := r.ReadByte()
		switch {
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil:
			return nil, err
		case strings.IndexByte("[,] \t\r\n", c) >= 0:
			continue
		case c != '{' && len(all) > 0:
			return nil, fmt.Errorf("after statement %d: unexpected character %q", len(all), c)
		case c != '{':
			return nil, nil
		}
		outline, tooLarge, readErr := outlineObject(r, limit)
		s, err := unwrap(outline, 0)
		recognized := s != nil || err != nil
		switch {
		case errors.Is(readErr, io.EOF) && (recognized || len(all) > 0):
			return nil, fmt.Errorf("statement %d: %w", len(all)+1, io.ErrUnexpectedEOF)
		case readErr != nil && !errors.Is(readErr, io.EOF):
			return nil, readErr
		case recognized && tooLarge:
			return nil, fmt.Errorf("cannot check the subject: the envelope or the list of subjects has over %d MiB; "+
				"attest the statement or the predicate inside it", limit>>20)
		case err != nil:
			return nil, err
		case s != nil:
			s.Predicate = nil
			all = append(all, *s)
		}
	}
}

// outlineObject reads a JSON object from after its opening brace, and returns it with only the members that unwrap
// needs. A placeholder replaces the predicate, and values of more than limit bytes. tooLarge reports the latter. After
// an error, outline has the members up to there.
func outlineObject(r *bufio.Reader, limit int) (outline []byte, tooLarge bool, err error) {
	members := map[string]json.RawMessage{}
	for end := byte(','); end == ','; {
		var text []byte
		if text, end, err = nextValue(r, maxKey); end != ':' {
			break
		}
		var key string
		_ = json.Unmarshal(text, &key) // an invalid key matches nothing below
		switch key = strings.ToLower(key); key {
		case "_type", "subject", "predicatetype", "mediatype", "dsseenvelope", "base64signature", "payloadtype",
			"payload":
			text, end, err = nextValue(r, limit+1)
			tooLarge = tooLarge || len(text) > limit
			if len(text) > limit || !json.Valid(text) {
				text = []byte(`"?"`)
			}
			members[key] = text
		case "predicate":
			members[key] = []byte("{}")
			fallthrough
		default:
			_, end, err = nextValue(r, 0)
		}
	}
	outline, _ = json.Marshal(members) // all values are valid
	return outline, tooLarge, err
}

// nextValue reads a key or a value of a JSON object, and the delimiter after it. It returns the first keep bytes.
// Unlike json.Decoder, it never holds a whole string in memory.
func nextValue(r *bufio.Reader, keep int) (text []byte, delimiter byte, _ error) {
	depth, quoted, escaped := 0, false, false
	for {
		c, err := r.ReadByte()
		switch {
		case err != nil:
			return text, 0, err
		case escaped:
			escaped = false
		case c == '"':
			quoted = !quoted
		case quoted:
			escaped = c == '\\'
		case depth == 0 && (c == ':' || c == ',' || c == '}'):
			return text, c, nil
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
		if len(text) < keep {
			text = append(text, c)
		}
	}
}
