package main

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// fakeMachine records the changes that a configurer makes.
type fakeMachine struct {
	fault                  string
	file, runtime, labeled bool
	down, held             bool
	terminate              func()
	events                 []string
}

func (m *fakeMachine) fail(fault string) error {
	if m.fault == fault {
		return errors.New(fault)
	}
	return nil
}

// set changes a field, and records that as +name or -name.
func (m *fakeMachine) set(name string, field *bool, on bool) error {
	if *field != on {
		*field, m.events = on, append(m.events, map[bool]string{true: "+", false: "-"}[on]+name)
	}
	return nil
}

func (m *fakeMachine) IsCurrent() (bool, error)      { return m.file, m.fail("unsupported") }
func (m *fakeMachine) Remove() error                 { return m.set("file", &m.file, false) }
func (m *fakeMachine) checkRestart() error           { return m.fail("no systemd") }
func (m *fakeMachine) release(context.Context) error { return m.set("lease", &m.held, false) }

func (m *fakeMachine) Write() (func() error, error) {
	return m.Remove, errors.Join(m.fail("invalid"), m.set("file", &m.file, m.fault != "invalid"))
}

func (m *fakeMachine) acquire(context.Context) error {
	return errors.Join(m.fail("busy"), m.set("lease", &m.held, m.fault != "busy"))
}

func (m *fakeMachine) hasRuntime(context.Context) (bool, error) {
	if m.down {
		return false, errors.New("down")
	}
	return m.runtime, nil
}

func (m *fakeMachine) restart() error {
	m.events = append(m.events, "restart")
	m.runtime = m.file && m.fault != "ignored"
	m.down = m.fault == "dead" || m.file && strings.HasPrefix(m.fault, "hangs")
	if m.fault == "hangs at SIGTERM" {
		m.terminate()
	}
	return m.fail("dead")
}

func TestConfigurer(t *testing.T) {
	t.Parallel()
	const (
		applied   = "+lease +file restart -lease +label"
		takenBack = "+lease +file restart -file restart"
	)
	for _, c := range []struct {
		machine fakeMachine
		want    string
	}{
		{fakeMachine{}, applied},
		{fakeMachine{file: true, runtime: true, labeled: true}, ""},
		{fakeMachine{labeled: true}, "-label " + applied},
		{fakeMachine{runtime: true, labeled: true}, "+lease +file restart -lease"},
		{fakeMachine{file: true, held: true}, "restart -lease +label"},
		{fakeMachine{file: true, held: true, runtime: true}, "-lease +label"},
		{fakeMachine{fault: "unsupported", labeled: true}, "-label"},
		{fakeMachine{fault: "no systemd"}, ""},
		{fakeMachine{fault: "busy"}, ""},
		{fakeMachine{fault: "invalid"}, "+lease -lease"},
		{fakeMachine{fault: "ignored"}, takenBack + " -lease"},
		{fakeMachine{fault: "hangs"}, takenBack + " -lease"},
		{fakeMachine{fault: "hangs at SIGTERM"}, takenBack + " -lease"},
		{fakeMachine{fault: "dead"}, takenBack},
		{fakeMachine{fault: "uninstalled"}, applied + " -file"},
		{fakeMachine{fault: "no API server"}, applied},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			m := new(c.machine)
			m.terminate = cancel
			var failure strings.Builder
			must(t, configurer{
				failure:    &failure,
				dropIn:     m,
				containerd: m,
				lease:      m,
				label:      func(_ context.Context, on bool) error { return m.set("label", &m.labeled, on) },
				isWanted: func(context.Context) (bool, error) {
					err := m.fail("no API server")
					return err == nil && m.fault != "uninstalled", err
				},
				log: testLog(t),
			}.run(ctx))
			if (m.fault == "" || m.fault == "unsupported") && failure.String() != m.fault {
				t.Errorf("%+v: the reason is %q", c.machine, &failure)
			}
			if got := strings.Join(m.events, " "); got != c.want || ctx.Err() == nil {
				t.Errorf("%+v: got %q until %v, want %q", c.machine, got, ctx.Err(), c.want)
			}
		})
	}
}

func TestRestartMustSpareContainers(t *testing.T) {
	t.Parallel()
	for properties, want := range map[string]bool{
		"KillMode=process\nActiveState=active\n":       true,
		"KillMode=control-group\nActiveState=active\n": false,
		"KillMode=process\nActiveState=inactive\n":     false,
		"": false,
	} {
		unit := containerdUnit{systemctl: func(...string) (string, error) { return properties, nil }}
		if err := unit.checkRestart(); (err == nil) != want {
			t.Errorf("%q: %v", properties, err)
		}
	}
}

func FuzzBytesFields(f *testing.F) {
	f.Add("\x08\x01\x1a\x0b\x0a\x09dockchain\x1a\xff")
	f.Fuzz(func(t *testing.T, message string) {
		for _, value := range bytesFields([]byte(message), 3) {
			if !strings.Contains(message, string(value)) {
				t.Errorf("%q is not in the message", value)
			}
		}
	})
}
