package tlsbatch

import (
	"errors"
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
)

// fakeSocket records the sizes of writes.
type fakeSocket struct {
	net.Conn
	writes []int
	err    error
}

func (s *fakeSocket) Write(b []byte) (int, error) {
	s.writes = append(s.writes, len(b))
	return len(b), s.err
}

// fakeTLS splits writes into records.
type fakeTLS struct{ below io.Writer }

func (f fakeTLS) Write(b []byte) (int, error) {
	for record := range slices.Chunk(b, 16<<10) {
		if _, err := f.below.Write(record); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

func (f fakeTLS) Close() error {
	_, err := f.Write([]byte("alert"))
	return err
}

func TestCloseTLSSendsTheAlert(t *testing.T) {
	t.Parallel()
	socket := &fakeSocket{}
	c := New(socket)
	if err := c.CloseTLS(fakeTLS{c}); err != nil || len(socket.writes) != 1 {
		t.Errorf("wrote %v, %v; want one write", socket.writes, err)
	}
}

func TestCloseTLSInterruptsABatch(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		unread, _ := net.Pipe()
		c := New(unread)
		go func() {
			synctest.Wait()
			_ = c.CloseTLS(fakeTLS{c})
		}()
		if _, err := c.Batch(fakeTLS{c}, make([]byte, Size)); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("Batch returned %v, want %v", err, io.ErrClosedPipe)
		}
	})
}

func TestBatch(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		size int
		err  error
		want []int
	}{
		"one record":      {1, nil, []int{1}},
		"one batch":       {Size, nil, []int{Size}},
		"several batches": {Size * 5 / 2, nil, []int{Size, Size, Size / 2}},
		"closed socket":   {Size, net.ErrClosed, []int{Size}},
	} {
		socket := &fakeSocket{err: tc.err}
		c := New(socket)
		_, err := c.Batch(fakeTLS{c}, make([]byte, tc.size))
		if !errors.Is(err, tc.err) || !slices.Equal(socket.writes, tc.want) {
			t.Errorf("%s: wrote %v, %v; want %v, %v", name, socket.writes, err, tc.want, tc.err)
		}
		if c.out != nil {
			t.Errorf("%s: the idle connection holds a buffer", name)
		}
	}
}
