// Reference writes the generated pages of the manual, and the Helm chart's schema of node.yaml. `make docs` runs it from
// the root of the repository.
//
// Each page has a Go file, which reads its entries from their sources, and a file in templates, which has the prose
// around them. Both link to the manual as a node serves it, as in "/docs/alerts#traffic". Start reading at [page.render].
package main

import (
	"log"
	"os"
	"path/filepath"
)

// pages lists the generated pages.
var pages = []page{
	{"alerts.md", readAlerts},
	{"reference/alarms.md", readAlarms},
	{"reference/configuration.md", readConfiguration},
	{"reference/findings.md", readFindings},
	{"reference/log.md", readLog},
	{"reference/metrics.md", readMetrics},
	{"reference/node.md", readNode},
}

func main() {
	log.SetFlags(0)

	for _, p := range pages {
		text, err := p.render(os.DirFS("."))
		if err != nil {
			log.Fatalf("docs/%s: %v", p.name, err)
		}

		if err := os.WriteFile(filepath.Join("docs", p.name), []byte(text), 0o644); err != nil {
			log.Fatal(err)
		}
	}

	text, err := renderChartSchema(os.DirFS("."))
	if err != nil {
		log.Fatalf("%s: %v", chartSchema, err)
	}

	if err := os.WriteFile(chartSchema, []byte(text), 0o644); err != nil {
		log.Fatal(err)
	}
}
