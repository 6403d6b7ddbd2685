package doctor

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// The suggested fix matches the cause: for example, no chown if the disk is out of inodes.
func TestAdviceWhereNothingCanBeWritten(t *testing.T) {
	t.Parallel()
	for err, advice := range map[syscall.Errno]string{
		syscall.ENOSPC: "df -i /data", syscall.EDQUOT: "quota", syscall.EROFS: "remount,rw", syscall.EACCES: "chown", syscall.EIO: "dmesg",
	} {
		l := notWritableLines("/data", &fs.PathError{Op: "open", Path: "/data/x", Err: err})[0]
		if l.State != Fail || !strings.Contains(l.Mend, advice) || err != syscall.EACCES && strings.Contains(l.Mend, "chown") {
			t.Errorf("%v: %+v, want the advice %s", err, l, advice)
		}
	}
}

// A file dated in the future is not a failure if peers confirm that the clock is now correct.
func TestFileOfAClockThatWasAhead(t *testing.T) {
	t.Parallel()
	for _, peers := range []int{0, 3} {
		p, n := well(t)
		ahead := time.Now().AddDate(2, 0, 0)
		if err := os.Chtimes(filepath.Join(p.Home, "db", "records", "000001.vlog"), ahead, ahead); err != nil {
			t.Fatal(err)
		}
		n.clock = api.ClockStatus{Now: time.Now(), Peers: peers}
		if l := checkClock(t.Context(), p)[0]; (l.State == OK) != (peers > 0) {
			t.Errorf("with %d peers: %+v", peers, l)
		}
	}
}

func TestFreeSpaceIsInDecimalUnits(t *testing.T) {
	t.Parallel()
	for free, want := range map[uint64]string{50e6: "50 MB", 500e6: "500 MB", 50e9: "50 GB", 2e12: "2 TB"} {
		p := &Patient{Room: func(string) (uint64, uint64, error) { return free, 1 << 20, nil }}
		if got := checkSpace(p, "data", 0, "")[0].Text; !strings.HasSuffix(got, want+" are free") {
			t.Errorf("with %d free bytes, doctor says %q, want %s", free, got, want)
		}
	}
}
