package suggest

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

var (
	repository = os.DirFS("../../..")

	codeBlock    = regexp.MustCompile("(?ms)^```(yaml|hcl|terraform)\n(.*?)^```")
	yamlComment  = regexp.MustCompile(`(?m)(^|\s)#.*`)
	hclResource  = regexp.MustCompile(`(?ms)^resource "meridian_(monitor|service)" .*?^}`)
	hclAttribute = regexp.MustCompile(`(?m)^  (\w+) += "?([^"\n]*)`)
)

// An example is a YAML document, or some HCL.
type example struct {
	file, text string
	isYAML     bool
}

// allExamples returns those of the manual, of deploy/examples and of the provider's pages.
func allExamples(t *testing.T) (list []example) {
	for _, root := range []string{"README.md", "docs", "deploy/examples", "cmd/terraform-provider-meridian/docs"} {
		err := fs.WalkDir(repository, root, func(file string, _ fs.DirEntry, err error) error {
			text, _ := fs.ReadFile(repository, file) // a directory has none
			if ext := path.Ext(file); ext == ".yaml" || ext == ".tf" {
				list = append(list, example{file, string(text), ext == ".yaml"})
			}
			for _, m := range codeBlock.FindAllStringSubmatch(string(text), -1) {
				list = append(list, example{file, m[2], m[1] == "yaml"})
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return list
}

// monitorValues returns the settings of a monitor that have a recommended value, by key.
func monitorValues(m monitor.Monitor) map[string]string {
	m = m.WithDefaults()
	return map[string]string{
		"interval": m.Interval.String(), "timeout": m.Timeout.String(), "fall": fmt.Sprint(m.Fall), "rise": fmt.Sprint(m.Rise),
		"confirm": m.Confirm.String(), "maxFailureRate": fmt.Sprint(m.MaxFailureRate),
	}
}

// serviceValues is like monitorValues for a service.
func serviceValues(s policy.Service) map[string]string {
	return map[string]string{"ttl": fmt.Sprint(s.TTL), "lastResort": cmp.Or(s.LastResort, new(policy.LastResort)).Mode}
}

// differences returns the keys in which the web services of a document, and their monitors, lack the recommended values.
// A fragment has none.
func differences(c *policy.Config) (keys []string) {
	compare := func(got, want map[string]string) {
		for key := range want {
			if got[key] != want[key] {
				keys = append(keys, key)
			}
		}
	}

	web := map[string]bool{}
	for _, m := range c.Monitors {
		if (m.HTTP != nil || m.HTTPS != nil) && !m.ObservesRoles() && c.Pools != nil {
			compare(monitorValues(m), monitorValues(monitor.Recommended()))
			for _, pool := range c.Pools {
				web[pool.Name] = web[pool.Name] || pool.Monitor == m.Name
			}
		}
	}

	for _, s := range c.Services {
		if slices.ContainsFunc(slices.Collect(c.PoolsOf(&s)), func(pool string) bool { return web[pool] }) {
			compare(serviceValues(s), serviceValues(recommendedService()))
		}
	}
	return keys
}

// asYAML returns the plain settings of the monitor and the service in some HCL, as a document with one pool.
func asYAML(hcl string) string {
	settings := map[string]string{}
	for _, resource := range hclResource.FindAllStringSubmatch(hcl, -1) {
		for _, a := range hclAttribute.FindAllStringSubmatch(resource[0], -1) {
			key := strings.NewReplacer("max_failure_rate", "maxFailureRate", "last_resort", "lastResort").Replace(a[1])
			if monitorValues(monitor.Recommended())[key]+serviceValues(recommendedService())[key] != "" {
				settings[resource[1]] += ", " + key + ": " + a[2]
			}
		}
	}

	return "monitors: [{name: m, https: {}" + settings["monitor"] + "}]\npools: [{name: p, monitor: m}]\n" +
		"services: [{name: a.example, steer: {pool: p}" + settings["service"] + "}]"
}

// What a user would copy for a web service has what service create writes. A recipe may differ in the keys that its
// comments explain.
func TestExamplesHaveTheRecommendedValues(t *testing.T) {
	var providerPages string // they show one resource each
	examples := slices.DeleteFunc(allExamples(t), func(e example) bool {
		if strings.HasPrefix(e.file, "cmd/") {
			providerPages += e.text
		}
		return strings.HasPrefix(e.file, "cmd/")
	})

	complete := 0
	for _, e := range append(examples, example{file: "the provider's pages", text: providerPages}) {
		if !e.isYAML && strings.Contains(e.text, `resource "meridian_monitor"`) {
			e.text = asYAML(e.text)
		}

		c, err := document.Decode([]byte(e.text), e.file)
		if err != nil || c.Monitors == nil || c.Pools == nil { // TestDocsExamplesLoad finds the mistakes
			continue
		}

		complete++
		isRecipe, comments := strings.HasPrefix(e.file, "docs/recipes/"), strings.Join(yamlComment.FindAllString(e.text, -1), " ")
		for _, key := range differences(c) {
			if !isRecipe || !regexp.MustCompile(`\b`+key+`\b`).MatchString(comments) {
				t.Errorf("%s lacks the recommended %s:\n%s", e.file, key, e.text)
			}
		}

		for _, m := range c.Monitors {
			if advice := monitor.Reminder([]*monitor.Monitor{&m}); advice != "" {
				t.Errorf("%s: %s", e.file, advice)
			}
		}
	}

	if complete < 18 {
		t.Errorf("only %d examples were found; is the search broken?", complete)
	}
}

// The UI asks the API for the monitor's values, but has the service's in its source.
func TestUITemplateHasTheRecommendedValues(t *testing.T) {
	source, err := fs.ReadFile(repository, "web/ui/src/pages/edit/forms/Service.tsx")
	s := recommendedService()
	want := fmt.Sprintf("const recommendedService = { ttl: %d, lastResort: '%s' }", s.TTL.Max, s.LastResort.Mode)
	if !strings.Contains(string(source), want) {
		t.Errorf("Service.tsx lacks %s (%v)", want, err)
	}
}
