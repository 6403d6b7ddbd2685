package main

import "testing"

func TestMissingUnits(t *testing.T) {
	t.Parallel()
	s := configSources{keys: newConfigKeys()}
	for text, want := range map[string]string{
		`storage.quota = 50`:                "50GB",
		`storage.keep_free = " 5 "`:         "5GB",
		`log_budget = 256`:                  "256MB",
		`upload_limit = "5/s"`:              "5MB",
		`class_limit = ["client=1MB:2"]`:    "client=1MB:2MB",
		`limit_room = "2000:4"`:             "2000:4MB",
		`upstream.bytes_per_second = 10`:    "10MB",
		"[[limits.schedule]]\nupload = 1":   "1MB",
		`storage.quota = "50B"`:             "",
		`storage.quota = 0`:                 "",
		`storage.quota = "off"`:             "",
		`storage.quota = 50000000000`:       "",
		`upstream.bytes_per_second = "5kB"`: "",
		`limit_peer_entries = "2:100"`:      "",
		`guests_pulls = 50`:                 "",
	} {
		file, err := decodeConfig(text)
		got := ""
		for _, m := range s.missingUnits(file) {
			got += m.suggestion
		}
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", text, got, err, want)
		}
	}
}

// A suggestion never gets a warning itself.
func FuzzMissingUnits(f *testing.F) {
	f.Add("client=1:2MB")
	f.Fuzz(func(t *testing.T, value string) {
		for _, m := range rateRule.check("", value) {
			if again := rateRule.check("", m.suggestion); again != nil {
				t.Errorf("%q: %v, then %v", value, m, again)
			}
		}
	})
}
