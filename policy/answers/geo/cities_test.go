package geo

import "testing"

func TestEveryCityIsFoundByItsID(t *testing.T) {
	all := SearchCities("")
	if len(all) < 4000 {
		t.Fatalf("only %d cities", len(all))
	}
	for _, c := range all {
		if found, ok := FindCity(c.ID()); !ok || found != c || c.Continent == "" {
			t.Errorf("%+v: found %+v", c, found)
		}
	}
}

func TestFindCity(t *testing.T) {
	for query, want := range map[string]string{
		"london": "GB/London", "ca/London": "CA/London", "SAO PAULO": "BR/São Paulo", "lodz": "PL/Łódź",
		"Frankfurt": "DE/Frankfurt am Main", "New York": "US-NY/New York City", "us-ma/springfield": "US-MA/Springfield",
		"": "", "DE/": "", "Berl": "", "FR/Berlin": "",
	} {
		if c, ok := FindCity(query); ok != (want != "") || (ok && c.ID() != want) {
			t.Errorf("%q: got %q, want %q", query, c.ID(), want)
		}
	}
}
