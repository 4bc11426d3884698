package document

import (
	"strings"
	"testing"
)

func TestConfigIsConvertedToYAMLAsAWhole(t *testing.T) {
	for _, text := range []string{
		`{}`,
		`{"regions":[` + strings.Repeat(`{"name":"<a>"},`, 250) + `{"name":"z"}],"geolocation":"countries"}`,
		`{"geolocation":"subdivisions","regions":[{"name":"a"},{"name":"b","azs":["1","no"]}]}`,
		`{"pools":[{"name":"a","endpoints":[{"name":"x","labels":{"k":"two\nlines"}},{"name":"y"}]},{"name":"b","endpoints":[]}],"places":[]}`,
	} {
		got, err := configYAML([]byte(text))
		want, _ := toYAML([]byte(text))
		if err != nil || string(got) != string(want) {
			t.Errorf("%s: got\n%s\nand error %v, want\n%s", text, got, err, want)
		}
	}
}
