package sim

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestTimeIsVirtual(t *testing.T) {
	Run(t, func(t *T) {
		server := NewServer(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(time.Hour) }))
		began := time.Now()
		res, err := http.Get(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if took := time.Since(began); took.Round(time.Millisecond) != time.Hour {
			t.Errorf("the request took %v", took)
		}
	})
}

// markNextLine prints the position of the line after its call.
func markNextLine() {
	_, file, line, _ := runtime.Caller(1)
	fmt.Printf("marked %s:%d\n", file, line+1)
}

func TestFailureNamesTheLine(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, want string
		scenario   func(*T)
	}{
		{"mutex", "virtual time cannot advance", func(*T) {
			var mu sync.Mutex
			mu.Lock()
			time.AfterFunc(time.Second, mu.Unlock)
			markNextLine()
			mu.Lock()
		}},
		{"real socket", "virtual time cannot advance", func(t *T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			markNextLine()
			_, _ = l.Accept()
		}},
		{"hang", "the scenario is out of virtual time", func(t *T) {
			t.SetTimeout(time.Minute)
			markNextLine()
			time.Sleep(time.Hour)
		}},
		{"leak", "a goroutine outlives the scenario", func(*T) {
			markNextLine()
			go func() { <-make(chan int) }()
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if os.Getenv(scenarioVariable) != "" {
				Run(t, tc.scenario)
				return
			}
			t.Parallel()
			out, err := output(t, "TMPDIR="+t.TempDir())
			marked := regexp.MustCompile(`marked (.+\n)`).FindStringSubmatch(out)
			if err == nil || marked == nil || !strings.Contains(out, tc.want+": it waits at "+marked[1]) {
				t.Errorf("got %v, want %q with the marked line:\n%s", err, tc.want, out)
			}
		})
	}
}
