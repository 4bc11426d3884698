package geo

import (
	_ "embed"
	"slices"
	"strings"
	"sync"
)

// subdivisionData has one subdivision per line: its country, its code, and its English name in Unicode CLDR.
//
//go:embed subdivisions.gen.tsv
var subdivisionData string

// subdivisionCodes maps "COUNTRY NAME" to the code of a subdivision, or to "" if several have that name. Names are
// folded. The first map has the full names, and the second has them without words such as "Province".
var subdivisionCodes = sync.OnceValues(func() (full, short map[string]string) {
	full, short = map[string]string{}, map[string]string{}
	add := func(codes map[string]string, key, code string) {
		if _, taken := codes[key]; taken {
			code = ""
		}
		codes[key] = code
	}

	for line := range strings.Lines(subdivisionData + otherSubdivisionNames) {
		fields := strings.Split(line, "\t")
		name := foldName(fields[2])
		add(full, fields[0]+" "+name, fields[1])
		add(short, fields[0]+" "+withoutKind(name), fields[1])
	}
	return full, short
})

// otherSubdivisionNames has, in the form of subdivisionData, common names that differ from those in CLDR.
const otherSubdivisionNames = "US\tDC\tDistrict of Columbia\nMX\tCMX\tMexico City\nES\tMD\tMadrid\n"

// kindWords are the words in a name that say what kind of subdivision it is.
var kindWords = []string{"autonomous", "community", "county", "department", "governorate", "oblast", "of", "prefecture", "province", "region", "state"}

// withoutKind removes the words in kindWords from a subdivision's name.
func withoutKind(name string) string {
	return strings.Join(slices.DeleteFunc(strings.Fields(name), func(word string) bool { return slices.Contains(kindWords, word) }), " ")
}

// subdivisionCode returns the ISO 3166-2 code, without the country, for what a database calls a subdivision. Some
// databases, such as DB-IP's, have only names. A name that is unknown or ambiguous is returned unchanged.
func subdivisionCode(country, text string) string {
	text = strings.TrimPrefix(text, country+"-")
	if len(text) <= 3 && text == strings.ToUpper(text) {
		return text
	}

	full, short := subdivisionCodes()
	name := foldName(text)
	code, known := full[country+" "+name]
	if !known {
		code = short[country+" "+withoutKind(name)]
	}
	if code == "" {
		return text
	}
	return code
}
