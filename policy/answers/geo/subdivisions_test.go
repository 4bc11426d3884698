package geo

import "testing"

func TestSubdivisionCode(t *testing.T) {
	for _, c := range []struct{ country, text, want string }{
		{"US", "CA", "CA"}, {"US", "US-CA", "CA"}, {"US", "California", "CA"}, {"US", "District of Columbia", "DC"},
		{"DE", "Baden-Wurttemberg", "BW"}, {"FR", "Île-de-France", "IDF"}, {"IN", "Goa", "GA"},
		{"RU", "Moscow", "MOW"}, {"RU", "Moscow Oblast", "Moscow Oblast"}, // the city or the province: never guess
		{"JP", "Osaka Prefecture", "27"}, {"EE", "Tartu", "Tartu"}, {"DE", "California", "California"}, {"US", "", ""},
	} {
		if got := subdivisionCode(c.country, c.text); got != c.want {
			t.Errorf("%s %q: got %q, want %q", c.country, c.text, got, c.want)
		}
	}
}
