package bench

import (
	"fmt"
	"strings"
)

// benchSVG draws the CPU time per answer as a bar for each server, grouped by kind of query.
func benchSVG(kinds []string, servers []contender, found map[string]map[string]*benchResults) string {
	const (
		left, width  = 190, 460
		height, step = 14, 18
	)

	longest := 0.0
	for _, kind := range kinds {
		for _, f := range found[kind] {
			longest = max(longest, median(f.cpu))
		}
	}

	var b strings.Builder
	y := 40
	for _, kind := range kinds {
		fmt.Fprintf(&b, "<text x=\"0\" y=\"%d\" font-weight=\"bold\">%s</text>\n", y+11, kind)
		for _, c := range servers {
			f := found[kind][c.name]
			if f == nil {
				continue
			}

			colour := "#8b949e"
			if c.name == "Meridian" {
				colour = "#2f81f7"
			}

			cpu := median(f.cpu)
			length := int(cpu / longest * width)
			fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text><rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/><text x=\"%d\" y=\"%d\">%.2f</text>\n",
				left-8, y+11, c.name, left, y, length, height, colour, left+length+6, y+11, cpu)
			y += step
		}
		y += step / 2
	}

	return fmt.Sprintf("<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" font-family=\"sans-serif\" font-size=\"12\" fill=\"#768390\">\n"+
		"<text x=\"0\" y=\"16\" font-size=\"14\">Processor time for an answer over UDP, in µs: less is better</text>\n%s</svg>\n", left+width+50, y, b.String())
}
