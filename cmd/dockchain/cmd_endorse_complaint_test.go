package main

import "testing"

func TestComplaint(t *testing.T) {
	t.Parallel()
	for comment, want := range map[string]bool{
		"does not start": true, "doesn't work": true, "Broken since 1.2": true, "crashes at night": true, "cannot be trusted": true, "contains malware": true,
		"reviewed": false, "": false, "runs well in production": false, "tested on arm64": false,
	} {
		if got := complaintRegexp().MatchString(comment); got != want {
			t.Errorf("%q: %v", comment, got)
		}
	}
}
