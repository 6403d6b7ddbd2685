package sockets

// A Scaled stack belongs to a simulation in which one byte stands for Scale bytes.
type Scaled struct {
	Stack
	Scale int64
}

// ScaleOf returns the scale of s, which is 1 unless s is [Scaled].
func ScaleOf(s Stack) int64 {
	if scaled, ok := s.(Scaled); ok {
		return scaled.Scale
	}
	return 1
}
