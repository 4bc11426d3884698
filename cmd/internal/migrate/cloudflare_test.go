package migrate

import (
	"strings"
	"testing"
)

var cloudflareSampleFiles = []string{"balancers.json", "pools.json", "monitors.json", "regions.json"}

// importCloudflare imports the sample after replacing the first occurrence of old.
func importCloudflare(t *testing.T, old, new string) (*Result, error) {
	t.Helper()
	var files []File
	for _, name := range cloudflareSampleFiles {
		text := string(readTestdata(t, "cloudflare/"+name))
		if old != "" && strings.Contains(text, old) {
			text, old = strings.Replace(text, old, new, 1), ""
		}
		files = append(files, File{name, []byte(text)})
	}

	if old != "" {
		t.Fatalf("the sample has no %s", old)
	}
	return Cloudflare(files...)
}

func TestCloudflareDocument(t *testing.T) {
	wantText(t, strings.Join(strings.Fields(configYAML(t, importSample(t, "cloudflare"))), " "),
		"host: www.shop.example", "host: b.shop.example", "200-299", `(?i)alive\\.`, "X-App-ID: shop", "followRedirects: 5", "insecure: true",
		"fall: 3 confirm: 3s rise: 1", "tcp: {port: 443}, interval: 15s, timeout: 5s, fall: 2", "weight: 75", "weight: 80", "weight: 20",
		"hostname: shop.cdn.example.net, resolve: flatten", "countries: [CA, FR]", "subdivisions: [US-CA]", "ttl: 20", "ttl: 30")
}

func TestCloudflareReports(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{`"total_count": 4`, `"total_count": 21`, "not translated: the list is truncated: it has 4 of 21"},
		{`"pop_pools": {}`, `"pop_pools": {"LAX": ["p-us"]}`, "not translated: www.shop.example: pop_pools LAX"},
		{`"WEU": [`, `"EEU": [`, "not translated: www.shop.example: the countries of region EEU are unknown"},
		{`"id": "p-eu"`, `"id": "other"`, "not translated: www.shop.example: pool p-eu is not in the files"},
		{`"id": "m-web"`, `"id": "other"`, "not translated: pool us is unmonitored"},
		{`"default_percent": 0`, `"default_percent": 20`, "not translated: pool us sheds 20%"},
		{`"address": "192.0.2.1"`, `"address": "x.cfargotunnel.com"`, "not translated: pool us: origin a is behind a Cloudflare tunnel"},
		{`"X-App-ID": ["shop"]`, `"Authorization": ["hunter2"]`, "not translated: monitor m-web: the header Authorization"},
		{`"proximity"`, `"magic"`, `not translated: near.shop.example: unknown steering_policy "magic"`},
		{`"success": true, "errors": []`, `"success": false, "errors": [{"message": "Authentication error"}]`, "balancers.json:1: this is an error from Cloudflare's API (Authentication error)"},
		{`"ttl": 20`, `"ttl": "20"`, "balancers.json:3: in the entry that starts here: ttl cannot be a JSON string"},
		{`"ttl": 20`, `"ttl" 20`, "balancers.json:4: invalid JSON"},
	} {
		r, err := importCloudflare(t, c.old, c.new)
		if err != nil {
			wantText(t, err.Error(), c.want)
			continue
		}

		checkResult(t, r)
		wantText(t, notesText(r), c.want)
		if strings.Contains(notesText(r)+configYAML(t, r), "hunter2") {
			t.Error("a credential was copied")
		}
	}
}

func FuzzCloudflare(f *testing.F) {
	var all []byte
	for _, name := range cloudflareSampleFiles {
		all = append(all, readSeedFile(f, "cloudflare/"+name)...)
	}

	f.Add(all)
	f.Add([]byte(`[{"name":"*.a.example","default_pools":["p","p"],"country_pools":{"x-":[]}},{"id":"p","monitor":"m","origins":[{"address":"b","weight":-1,"port":9}]},{"id":"m","type":"smtp"}]`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if r, err := Cloudflare(File{"f", text}); err == nil {
			checkResult(t, r)
		} else if strings.Contains(err.Error(), "importer bug") {
			t.Error(err)
		}
	})
}

func TestCloudflareSMTPGreeting(t *testing.T) {
	r, err := importCloudflare(t, `"type": "tcp"`, `"type": "smtp"`)
	if err != nil {
		t.Fatal(err)
	}

	checkResult(t, r)
	wantText(t, configYAML(t, r), "^220")
}
