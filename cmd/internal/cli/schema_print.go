package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// printFieldDoc prints the documentation of a configuration field and lists its subfields.
func printFieldDoc(g *cmdutil.GlobalFlags, w io.Writer, path string, s *schema, isRequired bool) error {
	all, err := loadSchemas()
	if err != nil {
		return err
	}

	f := s.doc(path, isRequired)
	required := s.requiredFields(all)
	for _, p := range s.fields(all) {
		f.Fields = append(f.Fields, p.doc(path+"."+p.name, slices.Contains(required, p.name)))
	}

	if done, err := g.PrintStructuredValue(w, f); done || err != nil {
		return err
	}

	need := ""
	if f.Required {
		need = ", required"
	}

	fmt.Fprintf(w, "%s  (%s%s)\n", f.Path, f.Type, need)
	for _, l := range wrapText(f.Description, cmdutil.MaxLineWidth-2) {
		fmt.Fprintln(w, "  "+l)
	}

	facts := [][2]string{{"Unit", f.Unit}, {"Range", f.Range}, {"Values", joinValues(f.Values)}, {"Default", flowYAML(f.Default)}, {"Example", strings.ReplaceAll(f.example, "\n", "\n           ")}}
	blank := true
	for _, l := range facts {
		if l[1] == "" {
			continue
		}
		if blank {
			fmt.Fprintln(w)
		}
		blank = false
		fmt.Fprintf(w, "  %-8s %s\n", l[0], l[1])
	}

	if len(f.Fields) == 0 {
		return nil
	}

	fmt.Fprintln(w)
	var rows [][]string
	for _, c := range f.Fields {
		what, _, _ := strings.Cut(c.Description, "\n")
		if c.Required {
			what = strings.TrimSpace("(required) " + what)
		}
		rows = append(rows, []string{strings.TrimPrefix(c.Path, path+"."), c.Type, cmdutil.OrDash(what)})
	}

	cmdutil.PrintTable(w, []string{"FIELD", "TYPE", "WHAT"}, rows)
	return nil
}

// joinValues formats values as a comma-separated list.
func joinValues(list []any) string {
	var texts []string
	for _, v := range list {
		texts = append(texts, fmt.Sprint(v))
	}
	return strings.Join(texts, ", ")
}

// flowYAML formats a value as one line of YAML in flow style.
func flowYAML(v any) string {
	if v == nil {
		return ""
	}

	var n yaml.Node
	if n.Encode(v) != nil {
		return fmt.Sprint(v)
	}

	n.Style = yaml.FlowStyle
	if n.Kind == yaml.ScalarNode {
		return n.Value
	}

	text, err := yaml.Marshal(&n)
	if err != nil {
		return fmt.Sprint(v)
	}
	return strings.TrimSpace(string(text))
}

// exampleText formats an example as YAML with its keys in the original order, on one line if it fits.
func exampleText(n yaml.Node) string {
	var plain func(n *yaml.Node, style yaml.Style)
	plain = func(n *yaml.Node, style yaml.Style) {
		n.Style = style
		for _, c := range n.Content {
			plain(c, 0)
		}
	}

	plain(&n, yaml.FlowStyle)
	if n.Kind == yaml.ScalarNode {
		return n.Value
	}

	text, err := yaml.Marshal(&n)
	if err == nil && len(text) > cmdutil.MaxLineWidth-12 {
		plain(&n, 0)
		text, err = yaml.Dump(&n, yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(-1))
	}

	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

// wrapText splits text at spaces into lines of at most width characters.
func wrapText(text string, width int) (lines []string) {
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" && len([]rune(line))+1+len([]rune(word)) > width {
			lines, line = append(lines, line), ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}

	if line != "" {
		lines = append(lines, line)
	}
	return lines
}
