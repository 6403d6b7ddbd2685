package webhook

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestValidateEndpoints(t *testing.T) {
	t.Parallel()
	const badName = "name: use letters, digits, dots and dashes, at most 64"
	longest := strings.Repeat("a", 64)
	validate := func(name string) error {
		if strings.HasSuffix(name, "broken") {
			return errors.New("invalid setting")
		}
		return nil
	}
	for names, want := range map[string]string{
		"a,B.2_c-d," + longest:              "<nil>",
		"a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p":   "<nil>",
		"a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q": "endpoints: 17, of at most 16",

		"":            `endpoint "": ` + badName,
		"a b":         `endpoint "a b": ` + badName,
		longest + "a": `endpoint "` + longest + `a": ` + badName,
		"-broken":     `endpoint "-broken": ` + badName + "\ninvalid setting",
		"a,broken,a":  "endpoint \"broken\": invalid setting\nendpoint \"a\": the name appears twice",
	} {
		err := ValidateEndpoints(strings.Split(names, ","), func(name string) string { return name }, validate)
		if got := fmt.Sprint(err); got != want {
			t.Errorf("ValidateEndpoints(%q) = %q, want %q", names, got, want)
		}
	}
}

func TestParseURL(t *testing.T) {
	t.Parallel()
	for rawURL, valid := range map[string]bool{
		"http://h":             true,
		"https://h:8443/p?a=b": true,
		"":                     false,
		"ftp://h/":             false,
		"http://:5000/":        false,
		"http:///p":            false,
		"http://u:p@h/":        false,
		"http://h/%zz":         false,
	} {
		if _, err := ParseURL(rawURL); (err == nil) != valid {
			t.Errorf("ParseURL(%q) = %v, want valid = %t", rawURL, err, valid)
		}
	}
}
