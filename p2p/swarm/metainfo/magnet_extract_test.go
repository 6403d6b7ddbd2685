package metainfo

import (
	"encoding/base32"
	"fmt"
	"html"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const anAuthor = "bafkreiczna5shpenkfsmotvy4sjqsr4duqcax4qexcju5g76i5ob3ly2em"

// A link parses the same however it was quoted, wrapped or escaped.
func TestPastedMagnets(t *testing.T) {
	t.Parallel()
	want := Magnet{
		Infohash: mustInfohash(t, someHash), Name: "app:1.0", Size: 946, Peers: []string{"[2001:db8::1]:4748"},
		Addrs:    []string{"/ip4/192.0.2.1/tcp/4747/p2p/12D3KooWLQk2Cv4LNTH1qUkKzVcoTnBcLkFMmTYSzKxBDGZBKHvB"},
		Trackers: []string{"http://t.example/announce?a=b&c"}, WebSeeds: []string{"https://w.example/images/"}, Author: anAuthor,
	}
	link := want.String()
	short := strings.Replace(link, "&tr=http://t.example/announce%3Fa%3Db%26c&ws=https://w.example/images/", "", 1)
	inShort := want
	inShort.Trackers, inShort.WebSeeds = nil, nil
	broken := func(at int, by string) string {
		var lines []string
		for s := link; s != ""; s = s[min(at, len(s)):] {
			lines = append(lines, s[:min(at, len(s))])
		}
		return strings.Join(lines, by)
	}
	quotedPrintable := strings.ReplaceAll(link, "=", "=3D")
	for name, test := range map[string]struct {
		text string
		want Magnet
	}{
		"as printed":                  {link, want},
		"white space around it":       {"\ufeff \t" + link + " \r\n", want},
		"no-break space":              {"\u00a0" + link + "\u00a0", want},
		"no width":                    {"\u200b" + strings.ReplaceAll(link, "&", "\u200b&") + "\u2060", want},
		"double quotes":               {`"` + link + `"`, want},
		"single quotes":               {"'" + link + "'", want},
		"typographic quotes":          {"“" + link + "”", want},
		"German quotes":               {"„" + link + "“", want},
		"French quotes":               {"« " + link + " »", want},
		"back quotes":                 {"`" + link + "`", want},
		"angle brackets":              {"<" + link + ">", want},
		"quotes in quotes":            {`"'` + link + `'"`, want},
		"one quote":                   {link + `"`, want},
		"Markdown":                    {"[app](" + link + ")", want},
		"Markdown, in a sentence":     {"Take [app](" + link + "), or leave it.", want},
		"Markdown, shortened text":    {"[magnet:?xt=urn:btih:" + someHash[:9] + "…](" + link + ")", want},
		"Markdown, with a title":      {"[app](" + link + ` "the app")`, want},
		"HTML":                        {`<p><a class="x" href="` + html.EscapeString(link) + `" target="_blank">app</a></p>`, want},
		"HTML, text and target":       {`<a href="` + html.EscapeString(link) + `">` + html.EscapeString(link) + `</a>`, want},
		"HTML, escaped":               {html.EscapeString(`<a href="` + html.EscapeString(link) + `">app</a>`), want},
		"HTML, no quotes":             {"<td>" + html.EscapeString(link) + "</td>", want},
		"escaped &":                   {strings.ReplaceAll(link, "&", "&amp;"), want},
		"escaped & twice":             {strings.ReplaceAll(link, "&", "&amp;amp;"), want},
		"numbered entities":           {strings.ReplaceAll(strings.ReplaceAll(link, "&", "&#38;"), "=", "&#x3D;"), want},
		"Outlook":                     {link + "<" + link + ">", want},
		"full stop":                   {"It is " + link + ".", want},
		"question":                    {"(is it " + link + "?)", want},
		"a command":                   {"$ dockchain fetch '" + link + "' --export oci:DIR", want},
		"lines of 76":                 {broken(76, "\n"), want},
		"lines of 40, CRLF":           {broken(40, "\r\n"), want},
		"lines of a terminal":         {broken(80, "   \n"), want},
		"lines of a reply":            {"> " + broken(60, "\n> "), want},
		"lines, indented":             {broken(50, "\n    "), want},
		"lines with \\":               {strings.ReplaceAll(link, "&", "\\\n&"), want},
		"lines made into spaces":      {broken(72, " "), want},
		"lines apart":                 {strings.ReplaceAll(link, "&", "\n\n&"), want},
		"a mail as it is sent":        {quotedPrintable[:70] + "=\r\n" + quotedPrintable[70:], want},
		"zsh":                         {strings.NewReplacer("&", `\&`, "?", `\?`, "=", `\=`).Replace(link), want},
		"cmd.exe":                     {strings.ReplaceAll(link, "&", "^&"), want},
		"as a part of an URL":         {"https://mail.example/l?url=" + url.QueryEscape(link) + "&sig=1", want},
		"escaped whole":               {url.QueryEscape(link), want},
		"of a JSON answer":            {`"magnet":"` + strings.ReplaceAll(link, "&", `\u0026`) + `",`, want},
		"query escaped":               {strings.Replace(link, strings.TrimPrefix(link, "magnet:?xt="), url.QueryEscape(strings.TrimPrefix(link, "magnet:?xt=")), 1), want},
		"scheme escaped":              {strings.Replace(link, "?xt=urn:btih:", "%3Fxt=urn%3Abtih%3A", 1), want},
		"values escaped twice":        {strings.Replace(link, "urn:btih:", "urn%253Abtih%253A", 1), want},
		"magnet:///?":                 {strings.Replace(link, "?", "///?", 1), want},
		"magnet://?":                  {strings.Replace(link, "?", "//?", 1), want},
		"no question mark":            {strings.Replace(link, "?", "", 1), want},
		"no scheme":                   {strings.TrimPrefix(link, "magnet:"), want},
		"upper case":                  {strings.Replace(link, "magnet:?xt=urn:btih:"+someHash, "MAGNET:?XT=URN:BTIH:"+strings.ToUpper(someHash), 1), want},
		"upper-case author":           {strings.Replace(link, anAuthor, strings.ToUpper(anAuthor), 1), want},
		"numbered":                    {strings.NewReplacer("xt=", "xt.1=", "tr=", "tr.1=", "x.pe=", "x.pe.7=").Replace(link), want},
		"version 2 beside it":         {strings.Replace(link, "?", "?xt=urn:btmh:1220"+strings.Repeat("ab", 32)+"&", 1), want},
		"empty parameters":            {link + "&dn=&tr=&xl=&x.pe=&&tr&dn", want},
		"text after the author":       {short + "\nRegards", inShort},
		"text after, in a line":       {short + " and thanks & regards", inShort},
		"text after a blank line":     {link + "\n\nRegards,\nBob", want},
		"a sentence in the next line": {link + "\nTell me when you have it.", want},
	} {
		got, err := ParseMagnet(test.text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if !IsMagnet(test.text) {
			t.Errorf("%s: not taken for a link", name)
		}
	}
}

// TestBareInfohash: an infohash is a link without addresses.
func TestBareInfohash(t *testing.T) {
	t.Parallel()
	ih := mustInfohash(t, someHash)
	for _, text := range []string{
		someHash, strings.ToUpper(someHash), " " + someHash + "\n", "'" + someHash + "'", someHash + ".", someHash[:17] + "\n" + someHash[17:],
		"urn:btih:" + someHash, "btih:" + someHash, "xt=urn:btih:" + someHash, base32.StdEncoding.EncodeToString(ih[:]),
	} {
		if got, err := ParseMagnet(text); err != nil || got.Infohash != ih || !IsMagnet(text) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	if _, err := ParseMagnet(someHash[1:]); err == nil || !strings.Contains(err.Error(), "39 of 40 digits") {
		t.Errorf("one digit less: %v", err)
	}
	for _, text := range []string{
		"", "me/app:1.0", "me/magnet:1.0", "alice/magnet", "hub.example:5000/magnet/app:1", "debian", "sha256:" + strings.Repeat("ab", 32),
		strings.Repeat("ab", 32), anAuthor, "me/app@sha256:" + strings.Repeat("ab", 32), "https://hub.example/", "web server",
	} {
		if IsMagnet(text) {
			t.Errorf("%q is taken for a link", text)
		}
	}
}

// A display name may contain characters that are special in links.
func TestMagnetNames(t *testing.T) {
	t.Parallel()
	for raw, want := range map[string]string{
		"my app 1": "my app 1", "Fish & Chips": "Fish & Chips", "C# app": "C# app", "100% pure": "100% pure", "100%": "100%", "%zz": "%zz",
		"a+b": "a b", "caf%E9": "café", "caf%C3%A9": "café", "a%0Ab": "a b", "Bob's app": "Bob's app", "app (x86)": "app (x86)", "  a ": "a", "5\" disk": "5\" disk",
		"long \nname": "long name", "a=b": "a=b",
	} {
		for _, text := range []string{
			"magnet:?xt=urn:btih:" + someHash + "&dn=" + raw + "&xl=7", "magnet:?dn=" + raw + "&xt=urn:btih:" + someHash + "&xl=7",
			"'magnet:?xt=urn:btih:" + someHash + "&xl=7&dn=" + raw + "'", "magnet:?xt=urn:btih:" + someHash + "&xl=7&dn=" + raw,
		} {
			if m, err := ParseMagnet(text); err != nil || m.Name != want || m.Size != 7 {
				t.Errorf("%s: got name %q, size %d, %v", text, m.Name, m.Size, err)
			}
		}
	}
}

// Text with links to two different torrents is rejected.
func TestTwoMagnets(t *testing.T) {
	t.Parallel()
	one, other := "magnet:?xt=urn:btih:"+someHash, "magnet:?xt=urn:btih:"+strings.Repeat("a", 40)
	if _, err := ParseMagnet(fmt.Sprintf("%s\n%s\n", one, other)); err == nil || !strings.Contains(err.Error(), "two links") {
		t.Errorf("got %v", err)
	}
}
