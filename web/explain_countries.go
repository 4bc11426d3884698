package web

import (
	"cmp"
	"strings"
	"sync"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"

	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// countryByName rewrites a country's English name or code as country/CODE. It returns any other text as it is.
func countryByName(text string) string {
	if code, ok := countryCodes()[strings.ToLower(strings.TrimPrefix(text, "country/"))]; ok && text != "" {
		return "country/" + code
	}
	return text
}

// countryName returns the English name of a country, or its code if that is unknown.
func countryName(code string) string {
	region, err := language.ParseRegion(code)
	if err != nil {
		return code
	}
	return cmp.Or(display.English.Regions().Name(region), code)
}

// countryCodes returns the code of each country, by its English name and by that code, both in lower case.
var countryCodes = sync.OnceValue(func() map[string]string {
	codes := map[string]string{"uk": "GB", "usa": "US"}
	for _, region := range language.Supported.Regions() {
		code := region.String()
		if _, ok := geo.CountryPlace(code); ok {
			name := strings.ToLower(display.English.Regions().Name(region))
			codes[name] = code
			codes[strings.ReplaceAll(name, "&", "and")] = code
			codes[strings.ToLower(code)] = code
		}
	}
	return codes
})
