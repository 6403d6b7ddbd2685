package imagediff

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestRuntimeSettings(t *testing.T) {
	t.Parallel()
	starts := func(text string) map[string]any {
		var c config
		if err := json.Unmarshal([]byte(`{"os":"linux","architecture":"arm64","config":{`+text+`}}`), &c); err != nil {
			t.Fatal(err)
		}
		return c.runtimeSettings()
	}
	for _, tt := range []struct{ a, b, want string }{
		{`"Env":["A=1","B=2"],"Cmd":[]`, `"Env":["B=2","PATH=` + defaultPath + `","A=1"],"Labels":{"a":"b"},"WorkingDir":"/"`, "[]"},
		{`"Env":["A=1"]`, `"Env":["A=2"]`, `[{Env A "A=1" "A=2"}]`},
		{`"Env":["A=1"]`, `"Env":["A=2","A=1"]`, `[{Env A "A=1" ["A=2","A=1"]}]`},
		{`"Entrypoint":["app"]`, `"Entrypoint":["sh","-c","app"]`, `[{Entrypoint ["app"] ["sh","-c","app"]}]`},
		{`"User":"app"`, ``, `[{User "app" }]`},
		{``, `"Healthcheck":{"Test":["CMD","x"]},"OnBuild":["RUN x"],"Shell":["x"]`, `[{Healthcheck  {"Test":["CMD","x"]}} {OnBuild  ["RUN x"]} {Shell  ["x"]}]`},
		{``, `"ExposedPorts":{"1/tcp":{}},"StopSignal":"9","Volumes":{"/v":{}}`, `[{ExposedPorts  ["1/tcp"]} {StopSignal  "9"} {Volumes  ["/v"]}]`},
	} {
		if got := fmt.Sprint(diffSettings(starts(tt.a), starts(tt.b))); got != tt.want {
			t.Errorf("%s and %s: %s, want %s", tt.a, tt.b, got, tt.want)
		}
	}
}
