// Package strictjson refuses JSON that parsers could read differently.
//
// RFC 8259 leaves open which of two equal keys counts. In {"digest":"A","digest":"B"}, a node could check one image,
// and a client run the other. This package also refuses data after the value, and very deep nesting.
package strictjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// maxDepth limits the nesting of objects and arrays.
const maxDepth = 64

// ErrDuplicateKey means that an object repeats a key.
var ErrDuplicateKey = errors.New("a key appears twice")

// Check returns an error unless b is one JSON value in which no object repeats a key. Keys that differ in case are
// different keys, so do not decode the value into a struct.
func Check(b []byte) error {
	return check(b, func(key string) string { return key })
}

// Unmarshal is [json.Unmarshal] for a value that passes [Check]. It also refuses keys that differ only in case,
// because they would set the same field. It allows unknown fields.
func Unmarshal(b []byte, v any) error {
	if err := check(b, strings.ToLower); err != nil {
		return err
	}
	return json.Unmarshal(b, v)
}

// check compares keys in the form that normalize gives them.
func check(b []byte, normalize func(key string) string) error {
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.UseNumber()
	err := checkValue(dec, normalize, 0)
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	if err != nil {
		return err
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return errors.New("data after the JSON value")
	}
	return nil
}

func checkValue(dec *json.Decoder, normalize func(string) string, depth int) error {
	token, err := dec.Token()
	open, isNested := token.(json.Delim)
	if !isNested {
		return err
	}
	if depth == maxDepth {
		return fmt.Errorf("nested deeper than %d", maxDepth)
	}
	seen := map[string]bool{}
	for dec.More() {
		if open == '{' {
			token, err := dec.Token()
			if err != nil {
				return err
			}
			key, _ := token.(string) // the decoder refuses other keys
			normal := normalize(key)
			if seen[normal] {
				return fmt.Errorf("%w: %.64q", ErrDuplicateKey, key)
			}
			seen[normal] = true
		}
		if err := checkValue(dec, normalize, depth+1); err != nil {
			return err
		}
	}
	_, err = dec.Token() // the closing bracket
	return err
}
