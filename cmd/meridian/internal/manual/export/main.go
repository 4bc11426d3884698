// Export writes the manual as a static website. `make site` runs it.
package main

import (
	"flag"
	"log"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/manual"
	"github.com/meridian-gtm/meridian/docs"
)

func main() {
	version := flag.String("version", "dev", "the version that the pages show")
	dir := flag.String("out", "bin/site", "the directory to write to")
	flag.Parse()

	if err := manual.Export(docs.Files, *version, *dir); err != nil {
		log.Fatal(err)
	}
}
