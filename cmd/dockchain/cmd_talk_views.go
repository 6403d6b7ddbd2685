package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// shortThreadIDLen is the number of characters of a thread id that are displayed.
const shortThreadIDLen = 6

const notArrivedText = "(no node that has this text could be reached yet)"

func hasUnread(th api.Thread) bool {
	return slices.ContainsFunc(th.Texts, func(t api.TalkText) bool { return t.Unread })
}

// threadNotes returns a thread's status labels, such as "private" or "closed".
func threadNotes(th api.Thread) (notes []string) {
	for _, n := range []struct {
		is   bool
		text string
	}{
		{th.Private, "private"}, {th.Closed, "closed"}, {th.Hidden, "hidden"},
		{th.Waits != "" && !th.IsYours, "waits for " + th.Waits}, {th.Newest != "", "the newest is " + th.Newest},
	} {
		if n.is {
			notes = append(notes, n.text)
		}
	}
	return notes
}

func inBrackets(notes []string) string {
	if notes == nil {
		return ""
	}
	return "  (" + strings.Join(notes, "; ") + ")"
}

func moreQuestions(list api.Threads) []string {
	if list.More == 0 {
		return nil
	}
	return []string{fmt.Sprintf("and %d more of strangers; they come in as you answer or close these", list.More)}
}

func inboxView(u *ui, list api.Threads) view {
	v := view{
		value: list, list: anyList(list.Threads), header: []string{"THREAD", "ABOUT", "FROM", "AGE", "TEXT"}, lines: moreQuestions(list),
		emptyHint: "nothing waits for you; dockchain talk AUTHOR/REPO shows what was said about an image",
	}
	for _, th := range list.Threads {
		text := th.Texts[len(th.Texts)-1]
		if i := slices.IndexFunc(th.Texts, func(t api.TalkText) bool { return t.Unread }); i >= 0 {
			text = th.Texts[i]
		}
		v.names = append(v.names, th.ID[:shortThreadIDLen])
		v.rows = append(v.rows, []string{
			th.ID[:shortThreadIDLen],
			th.About,
			text.Name,
			u.age(text.At),
			cmp.Or(u.quoteInline(shorten(oneLine(text.Text), 60)), notArrivedText) + inBrackets(threadNotes(th)),
		})
	}
	if len(list.Muted) > 0 {
		v.lines = append(v.lines, "muted: "+strings.Join(list.Muted, ", "))
	}
	return v
}

// quoteLines formats a message with a header and "|" before each line, so that its text cannot spoof command output.
func quoteLines(th api.Thread, t api.TalkText) []string {
	head := "  " + t.Name
	if t.ByAuthor {
		head += " (the image's author)"
	}
	head += ", who says " + t.At.Local().Format("2006-01-02 15:04")
	if !t.Published && !th.Private {
		head += ", not public"
	}
	if t.ID != th.ID {
		head += "  [" + t.ID[:shortThreadIDLen] + "]"
	}
	if t.Text == "" {
		return []string{head, "  " + notArrivedText}
	}
	return append([]string{head}, quoteDocument("  ", t.Text)...)
}

func threadsView(list api.Threads, name string) view {
	v := view{value: list, list: anyList(list.Threads), noWrap: true}
	for _, th := range list.Threads {
		v.names = append(v.names, th.ID[:shortThreadIDLen])
		v.lines = append(v.lines, th.ID[:shortThreadIDLen]+"  "+th.About+inBrackets(threadNotes(th)))
		for _, t := range th.Texts {
			v.lines = append(v.lines, quoteLines(th, t)...)
		}
	}
	switch v.lines = append(v.lines, moreQuestions(list)...); {
	case list.Off:
		v.lines = append(v.lines, "its author takes no questions")
	case list.Elsewhere != "":
		v.lines = append(v.lines, "its author takes questions at "+list.Elsewhere)
	case len(list.Threads) == 0:
		v.lines = []string{"nothing was said that you can see; to ask: dockchain talk " + name + " TEXT"}
	}
	return v
}

// talkStatusLine summarizes unread messages for the status command, or returns "" if c is nil.
func talkStatusLine(c *api.TalkCounts) string {
	if c == nil {
		return ""
	}
	return c.String() + ": dockchain talk"
}
