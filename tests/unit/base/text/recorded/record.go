// SPDX-License-Identifier: Apache-2.0

// Records the results in the *.cases files of the current directory from Go's template packages.
// Usage: go run record.go. docs/internals/recorded-tests.md describes the files.
package main

import (
	html "html/template"
	"log"
	"os"
	"path/filepath"
	"strings"
	text "text/template"
	"time"
)

type Host struct {
	Name   string
	Port   int
	secret string
}

// test_gotpl_recorded.c has the same data and functions.
var data = map[string]any{
	"n": 42, "u": uint(7), "f": 2.5, "yes": true, "none": nil,
	"s":      "größe",
	"x":      `<a b='c'>"1+1" & \/`,
	"words":  []string{"up", "down", "<idle>"},
	"mixed":  []any{1, "two", nil},
	"labels": map[string]string{"env": "prod", "job": "db"},
	"codes":  map[int]string{200: "ok", 404: "gone"},
	"host":   Host{"db1", 5432, "key"},
	"ptr":    &Host{"db1", 5432, "key"},
	"nilptr": (*Host)(nil),
	"t":      time.Unix(1709251170, 250000000).UTC(),
	"d":      -90500 * time.Millisecond,
}

var funcs = text.FuncMap{
	"asHTML":    func(s string) html.HTML { return html.HTML(s) },
	"asAttr":    func(s string) html.HTMLAttr { return html.HTMLAttr(s) },
	"asURL":     func(s string) html.URL { return html.URL(s) },
	"asCSS":     func(s string) html.CSS { return html.CSS(s) },
	"asJS":      func(s string) html.JS { return html.JS(s) },
	"asJSStr":   func(s string) html.JSStr { return html.JSStr(s) },
	"asSrcset":  func(s string) html.Srcset { return html.Srcset(s) },
	"needBool":  func(v bool) bool { return v },
	"needInt":   func(v int) int { return v },
	"needUint":  func(v uint) uint { return v },
	"needFloat": func(v float64) float64 { return v },
	"needList":  func(v []string) []string { return v },
}

func render(isHTML bool, source string, out *strings.Builder) error {
	if isHTML {
		t, err := html.New("t").Option("missingkey=zero").Funcs(funcs).Parse(source)
		if err != nil {
			return err
		}
		return t.Execute(out, data)
	}
	t, err := text.New("t").Option("missingkey=zero").Funcs(funcs).Parse(source)
	if err != nil {
		return err
	}
	return t.Execute(out, data)
}

func result(isHTML bool, input string) string {
	var out strings.Builder
	if err := render(isHTML, strings.ReplaceAll(input, "⏎", "\n"), &out); err != nil {
		return "error: " + err.Error()
	}
	return "|" + out.String() + "|"
}

func record(path string) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var out strings.Builder
	for _, line := range strings.Split(strings.TrimSuffix(string(old), "\n"), "\n") {
		if strings.HasPrefix(line, "  ") {
			continue
		}
		out.WriteString(line + "\n")
		if line != "" && line[0] != '#' {
			out.WriteString("  " + strings.ReplaceAll(result(path == "html.cases", line), "\n", "⏎") + "\n")
		}
	}
	return os.WriteFile(path, []byte(out.String()), 0o644)
}

func main() {
	paths, _ := filepath.Glob("*.cases")
	if len(paths) == 0 {
		log.Fatal("the current directory has no *.cases files")
	}
	for _, path := range paths {
		if err := record(path); err != nil {
			log.Fatal(err)
		}
	}
}
