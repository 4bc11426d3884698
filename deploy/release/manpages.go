package main

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// addManPages adds pages for a command and all its subcommands. They come from --help, so the two cannot disagree.
func addManPages(files fileSet, binary string, command []string, summary string) error {
	args := slices.Concat(command, []string{"--help"})
	if len(command) == 0 {
		args = []string{"help", "--all"}
	}

	help, err := output(exec.Command(binary, args...))
	if err != nil {
		return err
	}

	children, err := output(exec.Command(binary, slices.Concat([]string{"__complete", "help"}, command, []string{""})...))
	if err != nil {
		return err
	}

	var related []string
	if len(command) > 0 {
		related = append(related, pageName(command[:len(command)-1]))
	}

	for line := range strings.Lines(string(children)) {
		word, summary, ok := strings.Cut(strings.TrimSpace(line), "\t")
		if !ok || word == "help" {
			continue
		}
		child := append(slices.Clone(command), word)
		related = append(related, pageName(child))
		if err := addManPages(files, binary, child, summary); err != nil {
			return err
		}
	}

	name := pageName(command)
	files["man/"+name+".1.gz"] = gzipped([]byte(manPage(name, summary, string(help), related)))
	return nil
}

// pageName returns the name of a command's man page, such as meridian-zone-import.
func pageName(command []string) string {
	return strings.Join(append([]string{"meridian"}, command...), "-")
}

var (
	helpHeading = regexp.MustCompile(`^[A-Z][A-Za-z, ]{1,30}:$`)
	helpFlag    = regexp.MustCompile(`^ +(-.*?)  +(\S.*)$`)
	// roffText keeps the characters that roff would interpret or typeset, so that examples can be pasted.
	roffText = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "~", `\(ti`, "^", `\(ha`).Replace
)

// manPage converts a command's help text to roff.
func manPage(name, summary, help string, related []string) string {
	var b strings.Builder
	fmt.Fprintf(&b, ".TH %s 1 \"\" Meridian\n.nh\n.ad l\n.SH NAME\n%s \\- %s\n", strings.ToUpper(name), name, roffText(summary))
	description, rest, _ := strings.Cut(help, "Usage:\n")
	usage, rest, _ := strings.Cut(rest, "\n\n")
	text := "Description:\n" + description + rest
	if usage != "" { // a help topic has none
		text = "Synopsis:\n" + usage + "\n" + text
	}

	for line := range strings.SplitSeq(text, "\n") {
		switch flag := helpFlag.FindStringSubmatch(line); {
		case line == "":
			b.WriteString(".PP\n")
		case helpHeading.MatchString(line):
			fmt.Fprintf(&b, ".SH %s\n", strings.ToUpper(strings.TrimSuffix(line, ":")))
		case flag != nil:
			fmt.Fprintf(&b, ".TP\n\\fB%s\\fR\n\\&%s\n", roffText(flag[1]), roffText(flag[2]))
		case line[0] == ' ' || line[0] == '\t':
			fmt.Fprintf(&b, ".nf\n%s\n.fi\n", roffText(line))
		default:
			fmt.Fprintf(&b, "\\&%s\n", roffText(line))
		}
	}

	fmt.Fprintf(&b, ".SH SEE ALSO\n%s(1)\n", roffText(strings.Join(related, "(1),\n")))
	return b.String()
}
