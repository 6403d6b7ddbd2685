//go:build e2e

package browser_test

import (
	"context"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// patience is how long a page may take to show what it is to show.
const patience = 40 * time.Second

// size is a window.
type size struct {
	name          string
	width, height int
}

var (
	phone = size{"phone", 390, 844}
	desk  = size{"desk", 1280, 800}
)

// tab is one of a browser.
type tab struct {
	t      *testing.T
	ctx    context.Context
	cancel context.CancelFunc

	mu    sync.Mutex
	asked []string // hosts of what it requested
}

// browser starts Chromium.
func browser(t *testing.T, s size, flags ...chromedp.ExecAllocatorOption) context.Context {
	t.Helper()
	path := testenv.Program(t, "chromium")
	options := slices.Concat(chromedp.DefaultExecAllocatorOptions[:], []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.WindowSize(s.width, s.height), chromedp.StartTimeout(testnet.Patience),
	}, flags)
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("starting chromium: %v", err)
	}
	return ctx
}

// open opens a tab at an address.
func open(t *testing.T, browser context.Context, s size, at string) *tab {
	t.Helper()
	ctx, cancel := chromedp.NewContext(browser)
	b := &tab{t: t, ctx: ctx, cancel: cancel}
	t.Cleanup(cancel)
	if err := chromedp.Do(ctx); err != nil { // with the context that the tab lives for
		t.Fatalf("opening a tab: %v", err)
	}
	requests := chromedp.Events(ctx, network.RequestWillBeSent)
	go func() {
		for e, err := range requests {
			if err != nil {
				return // the tab is closed
			}
			if u, err := url.Parse(e.Request.URL); err == nil && u.Scheme != "data" {
				b.mu.Lock()
				b.asked = append(b.asked, u.Host)
				b.mu.Unlock()
			}
		}
	}()
	b.do("opening "+at, chromedp.EmulateViewport(int64(s.width), int64(s.height)), chromedp.Navigate(at))
	return b
}

// openImages signs in with a link, and goes from the overview to the list of images.
func openImages(t *testing.T, browser context.Context, s size, link string) *tab {
	t.Helper()
	b := open(t, browser, s, link)
	b.press("Images")
	b.holds("the list of images", `document.querySelector("h1")?.textContent === "Images"`)
	return b
}

// do runs actions in the tab.
func (b *tab) do(what string, actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		b.t.Fatalf("%s: %v; the page says: %.600s", what, err, b.text())
	}
}

// text is what the page says; that it cannot be read is for others to tell.
func (b *tab) text() (text string) {
	ctx, cancel := context.WithTimeout(b.ctx, 5*time.Second)
	defer cancel()
	text, _ = chromedp.Run(ctx, chromedp.Evaluate[string](`document.body?.innerText ?? ""`))
	return text
}

// says waits until the page has a text.
func (b *tab) says(text string) {
	b.t.Helper()
	b.holds("the page to say "+text, `document.body.textContent.toLowerCase().includes(`+quote(strings.ToLower(text))+`)`)
}

// saysOnce waits until the page has a text, and checks that it is visible exactly once.
func (b *tab) saysOnce(text string) {
	b.t.Helper()
	b.says(text)
	if page := b.text(); strings.Count(page, text) != 1 {
		b.t.Errorf("want %q once in:\n%s", text, page)
	}
}

// holds waits until an expression does.
func (b *tab) holds(what, expression string) {
	b.t.Helper()
	for deadline := time.Now().Add(patience); ; {
		ctx, cancel := context.WithTimeout(b.ctx, patience)
		is, err := chromedp.Run(ctx, chromedp.Evaluate[bool]("!!("+expression+")")) // it fails while a page is being left
		cancel()
		if is {
			return
		}
		if time.Now().After(deadline) {
			b.t.Fatalf("waiting for %s: %v; the page says: %.600s", what, err, b.text())
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// press clicks what is labelled so, for the eye or for a screen reader.
func (b *tab) press(label string) {
	b.t.Helper()
	find := `[...document.querySelectorAll("button, a, summary")].find(e => [e.textContent, e.ariaLabel ?? ""].some(t => t.trim().startsWith(` + quote(label) + `)) && !e.closest("[hidden]"))`
	b.holds("a button "+label, find+" !== undefined")
	has[bool](b, find+".click() ?? true")
}

// has evaluates an expression.
func has[T any](b *tab, expression string) (v T) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression))
	if err != nil {
		b.t.Fatalf("evaluating %s: %v; the page says: %.600s", expression, err, b.text())
	}
	return v
}

// fits wants nothing to be wider than the window.
func (b *tab) fits(where string) {
	b.t.Helper()
	wide := has[[]string](b, `[...document.querySelectorAll("body *")].filter(e => {
		const r = e.getBoundingClientRect();
		if (r.width === 0 || r.right <= innerWidth + 0.5 && r.left >= -0.5 || e.classList.contains("skip")) return false;
		for (let p = e.parentElement; p; p = p.parentElement) if (getComputedStyle(p).overflowX !== "visible") return false;
		return true;
	}).map(e => e.tagName + "." + e.className + ": " + e.textContent.slice(0, 40))`)
	if scroll := has[int](b, `document.documentElement.scrollWidth - innerWidth`); len(wide) > 0 || scroll > 0 {
		b.t.Errorf("%s: wider than the window by %d: %q", where, scroll, wide[:min(len(wide), 5)])
	}
}

// onlyHere wants the tab to have asked nobody but the node.
func (b *tab) onlyHere(n *testnet.Node) {
	b.t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.asked) == 0 {
		b.t.Error("no request of the page was seen")
	}
	for _, host := range b.asked {
		if host != n.Addresses().API {
			b.t.Errorf("the page asked %s", host)
		}
	}
}

func quote(s string) string {
	return "`" + strings.NewReplacer("\\", "\\\\", "`", "\\`", "${", "\\${").Replace(s) + "`"
}

// link signs in to the page of a node.
func link(t *testing.T, n *testnet.Node) string {
	t.Helper()
	c := api.NewSocketClient(n.Addresses().Socket)
	defer c.Close()
	l, err := c.PageLink(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return l.URL
}
