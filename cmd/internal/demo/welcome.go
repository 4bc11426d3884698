package demo

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// demoWelcome is the demo's first output. It fits a terminal of 80 by 24. Scripts read its exports and wait for "ready".
const demoWelcome = `Meridian demo: three nameservers, and www.example.com in three regions

Web UI:  {api}
Log in:  choose Token and paste {token}

Paste this into a second terminal:
{exports}
Then break a region, and see where its clients go:
  curl -X POST http://{faults}/break/us-east
  {meridian} status    # a few seconds later
  curl -X POST http://{faults}/heal/us-east

Tutorial:     {api}/docs/start/quickstart
More to try:  {meridian} demo --help
Data is in {dir}. Press Ctrl-C to stop.

ready
`

// printWelcome prints how to log in and what to try first.
func (d *demo) printWelcome(token string) {
	api := "http://" + demoRegions[0].api
	exports := fmt.Sprintf("  export MERIDIAN_ADDR=%s\n  export MERIDIAN_TOKEN=%s\n", api, wording.ShellQuote(token))
	name, dir := executableName()
	if dir != "" {
		exports += fmt.Sprintf("  export PATH=%s:\"$PATH\"\n", wording.ShellQuote(dir))
	}

	fmt.Fprint(d.out, strings.NewReplacer(
		"{api}", api, "{token}", token, "{exports}", exports,
		"{meridian}", wording.ShellQuote(name), "{faults}", demoFaultsAddr, "{dir}", d.dir,
	).Replace(demoWelcome))
}

// executableName returns this program's name and, unless PATH already finds it, its directory.
func executableName() (name, dir string) {
	file, err := os.Executable()
	if err != nil {
		return "meridian", ""
	}
	name = filepath.Base(file)
	if found, err := exec.LookPath(name); err == nil && found == file {
		return name, ""
	}
	return name, filepath.Dir(file)
}
