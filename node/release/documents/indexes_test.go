package documents

import (
	"fmt"
	"testing"
)

func FuzzDecodeIndexes(f *testing.F) {
	f.Add(fmt.Appendf(nil, `{"layers":{%q:%[1]q},"later":1}`, anImage))
	f.Add([]byte(`{"layers":{"sha256:../x":""}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		all, _ := DecodeIndexes(b)
		for layer, index := range all.Layers {
			if layer.Validate() != nil || index.Validate() != nil {
				t.Errorf("%q has the index %q", layer, index)
			}
		}
	})
}
