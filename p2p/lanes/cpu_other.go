//go:build !amd64

package lanes

var cpu cpuFeatures

func sixteen256(*[8][Width]uint32, *[Width]*byte, int) { panic("not on this processor") }
func sixteen1(*[8][Width]uint32, *[Width]*byte, int)   { panic("not on this processor") }
func pair256(_, _ *[8]uint32, _, _ *byte, _ int)       { panic("not on this processor") }
