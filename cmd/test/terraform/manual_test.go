package terraform

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// manualExample returns the first HCL block of the manual that contains text.
func manualExample(t *testing.T, text string) string {
	t.Helper()
	for _, m := range regexp.MustCompile("(?ms)^```hcl\n(.*?)^```").FindAllStringSubmatch(harness.ReadRepoFile(t, "docs/change/terraform.md"), -1) {
		if strings.Contains(m[1], text) {
			return m[1]
		}
	}

	t.Fatalf("the manual has no example with %q", text)
	return ""
}

// awaitAnswer waits until a client in the given test region gets an address for www.example.com.
func awaitAnswer(t *testing.T, c *harness.Cluster, region int, want string) {
	t.Helper()
	harness.Eventually(t, time.Minute, "the answer is "+want, func() error {
		got, err := c.QueryWWW(0, c.Regions[region].ClientSubnet)
		if err == nil && !slices.Equal(got, []string{want}) {
			err = fmt.Errorf("got %v", got)
		}
		return err
	})
}

// TestTwoRegionService follows the manual's service from its first apply to its end.
func TestTwoRegionService(t *testing.T) {
	t.Parallel()
	const us, eu = "192.0.2.10", "198.51.100.10"
	c := startCluster(t, 3, nil)
	s := newStack(t, c)
	s.write(manualExample(t, "required_providers") + manualExample(t, `resource "meridian_zone"`) + manualExample(t, "meridian_nameservers") + `
output "data" {
  value = "${join(",", data.meridian_nameservers.main.names)} ${data.meridian_ds_records.main.state} ${data.meridian_health.us.endpoints[0].name}"
}`)
	s.edit(`name = "gtm.example.com"`, "name = meridian_zone.main.id") // TestProductionPage has that zone

	// Nothing runs at the example's addresses. Both get the same probe on loopback, so that neither is more responsive.
	s.edit(`interval = "5s"`, `interval = "5s"`+"\n"+`target = { address = "127.0.0.1", port = 1 }`)
	contains(t, s.apply(), "8 added", "!would refuse", "ns1.example.net,ns2.example.net,ns3.example.net unsigned a")
	s.planIsEmpty()
	awaitAnswer(t, c, 0, us)
	awaitAnswer(t, c, 1, eu)

	t.Log("A change from elsewhere is drift, and a drain survives the apply that undoes it.")
	call(c, http.MethodPut, "/pools/web-us-east", `{"name":"web-us-east","region":"us-east","monitor":"web","endpoints":[{"name":"a","address":"192.0.2.99"}]}`)
	call(c, http.MethodDelete, "/zones/example.com/rrsets/@/MX", "")
	call(c, http.MethodPost, "/controls", `{"target":"region/us-east","action":"drain","reason":"new switches"}`)
	contains(t, s.apply(), `"192.0.2.99" -> "192.0.2.10"`, "1 added, 1 changed", "!active drain")
	contains(t, call(c, http.MethodGet, "/controls", ""), "new switches")
	awaitAnswer(t, c, 0, eu)

	t.Log("The plan warns of an endpoint that leaves the drain, and shows who moves.")
	s.edit("meridian_region.site[each.key].id", `meridian_region.site["eu-central"].id`)
	contains(t, s.planHasChanges(), "takes endpoints out of an active drain", "Endpoint web-us-east/a leaves the drain", "new switches",
		"Clients move with the change to pool web-us-east", "% of its clients get a different answer")
	s.edit(`meridian_region.site["eu-central"].id`, "meridian_region.site[each.key].id")
	if out, err := c.RunCLI(0, "undrain", "region/us-east"); err != nil {
		t.Fatalf("meridian undrain: %v\n%s", err, out)
	}

	t.Log("A safety rule warns in the plan, and refuses the apply.")
	call(c, http.MethodPut, "/safety-rules/two", `{"name":"two","atLeast":{"regions":2}}`)
	s.edit(`eu-central = { airport = "FRA", address = "198.51.100.10" }`, "")
	contains(t, s.applyFails(), "would refuse the change to service www.example.com", "Cannot update service www.example.com", "A safety check (two)")
	call(c, http.MethodDelete, "/safety-rules/two", "")

	t.Log("One apply removes a region, and renames the monitor that is in use.")
	s.edit(`name     = "web"`, `name = "https"`)
	contains(t, s.apply(), "1 added, 2 changed, 3 destroyed")
	awaitAnswer(t, c, 1, us)

	t.Log("A zone is not destroyed with records that the stack does not know.")
	call(c, http.MethodPut, "/zones/example.com/rrsets/other.example.com/A", `{"ttl":60,"records":["192.0.2.1"]}`)
	contains(t, s.exits(1, "destroy", "-auto-approve"), "still has records, such as other.example.com. A")
	call(c, http.MethodDelete, "/zones/example.com/rrsets/other.example.com/A", "")
	s.destroy()
	checkEmpty(t, c)
}

func TestCredentials(t *testing.T) {
	t.Parallel()
	const password, tsig = "correct-horse", "c2l4dGVlbiBieXRlcyBvciBtb3Jl"
	c := startCluster(t, 1, nil)
	s := newStack(t, c)
	s.env = append(s.env, "TF_VAR_db_password="+password, "TF_VAR_tsig="+tsig)
	credentials := manualExample(t, "meridian_secret")
	s.write(credentials + `
variable "tsig" { ephemeral = true }
resource "meridian_tsig_key" "given" {
  name              = "Transfer.Example.COM."
  algorithm         = "HMAC-SHA256"
  secret_wo         = var.tsig
  secret_wo_version = 1
}
output "token" { value = nonsensitive(meridian_token.dashboard.token) }`)
	contains(t, s.apply(), "4 added", `token = "mer_`, "!"+password)
	s.planIsEmpty()
	contains(t, s.file("terraform.tfstate"), "!"+password, "!"+tsig)

	s.edit("value_wo_version = 1", "value_wo_version = 2\nbinding = { destinations = [\"192.0.2.0/24\"] }")
	s.edit("secret_wo_version = 1", "secret_wo_version = 2\nkeep_previous_secret = true")
	s.edit(`"viewer"`, `"operator"`)
	s.env = append(s.env, "TF_VAR_tsig=YW5vdGhlciBzaXh0ZWVuIGJ5dGVz")
	contains(t, s.apply(), "1 added, 2 changed, 1 destroyed")
	contains(t, call(c, http.MethodGet, "/tsig-keys", "")+call(c, http.MethodGet, "/secrets", ""), `"rolling":true`, "192.0.2.0/24")
	s.edit("keep_previous_secret = true", "")
	contains(t, s.apply(), "0 added, 1 changed")
	contains(t, call(c, http.MethodGet, "/tsig-keys", ""), `!"rolling":true`)

	t.Log("A key keeps its secret when the version is removed, and cannot change its algorithm.")
	s.edit("secret_wo         = var.tsig", "")
	s.edit("secret_wo_version = 2", "")
	contains(t, s.apply(), "0 added, 1 changed", "!+ secret =")
	s.edit("HMAC-SHA256", "HMAC-SHA512")
	contains(t, s.exits(1, "plan"), "Use a new key name")
	s.edit("HMAC-SHA512", "HMAC-SHA256")

	s.must("state", "rm", "meridian_token.dashboard")
	s.edit(`output "token" { value = nonsensitive(meridian_token.dashboard.token) }`, "import {\n to = meridian_token.dashboard\n id = \"dashboard\"\n}")
	contains(t, s.apply(), "1 imported, 0 added, 0 changed")
	s.destroy()
	contains(t, call(c, http.MethodGet, "/tsig-keys", "")+call(c, http.MethodGet, "/secrets", "")+call(c, http.MethodGet, "/tokens", ""), "!certbot", `!"db"`, "!dashboard")
}

func TestOwners(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1, nil)
	pool, region := newStack(t, c), newStack(t, c)
	call(c, http.MethodPut, "/regions/theirs", `{"name":"theirs","owner":"platform"}`)
	pool.write(`
resource "meridian_pool" "shared" { name = "web-eu-central" }
resource "meridian_region" "theirs" { name = "theirs" }
`)
	contains(t, pool.applyFails(), "Cannot create region theirs", "already exists", "import it", `id = "theirs"`)
	pool.edit(`{ name = "theirs" }`, "{\n name = \"theirs\"\n continent = \"EU\"\n}\nimport {\n to = meridian_region.theirs\n id = \"theirs\"\n}")
	contains(t, pool.applyFails(), "Cannot change region theirs", `managed by "platform"`)

	t.Log("Two stacks write to one pool at once, and neither disturbs the other.")
	const many = `
resource "meridian_endpoint" "many" {
  count   = 6
  pool    = "web-eu-central"
  name    = "%s${count.index}"
  address = "2001:DB8:0:0::%[1]s${count.index}"
  weight  = 1
}`
	endpoint := manualExample(t, "meridian_endpoint")
	pool.write("resource \"meridian_pool\" \"shared\" {\n name = \"web-eu-central\"\n endpoints = [{ name = \"a\", address = \"192.0.2.1\", weight = 1 }]\n}" +
		fmt.Sprintf(many, "c"))
	pool.edit(`pool    = "web-eu-central"`, "pool = meridian_pool.shared.id")
	region.write(endpoint + fmt.Sprintf(many, "e"))
	for range 2 {
		done := make(chan string, 1)
		go func() {
			out, _ := region.run("apply", "-auto-approve")
			done <- out
		}()
		out, _ := pool.run("apply", "-auto-approve")
		contains(t, out, "Apply complete")
		contains(t, <-done, "Apply complete")

		for _, s := range []*stack{pool, region} {
			s.write(regexp.MustCompile(`weight +=`).ReplaceAllString(s.file("main.tf"), "weight = 1 +"))
		}
	}
	if n := len(regexp.MustCompile(`"weight":2`).FindAllString(call(c, http.MethodGet, "/pools/web-eu-central", ""), -1)); n != 13 {
		t.Errorf("%d endpoints have the new weight, want 13", n)
	}

	t.Log("The plan refuses to replace the shared pool, and warns of its deletion.")
	pool.edit(`name = "web-eu-central"`, `name = "renamed"`)
	contains(t, pool.exits(1, "plan"), "Cannot replace pool web-eu-central", `is managed by "terraform:eu/endpoint"`)
	pool.edit(`name = "renamed"`, `name = "web-eu-central"`)
	contains(t, pool.exits(1, "plan", "-replace=meridian_pool.shared"), "Cannot replace pool web-eu-central")
	contains(t, pool.exits(1, "destroy", "-auto-approve"), "The deletion of pool web-eu-central will be refused", "Cannot delete pool web-eu-central")

	region.edit("terraform:eu", "terraform:emea")
	contains(t, region.apply(), "7 changed")
	contains(t, call(c, http.MethodGet, "/pools/web-eu-central", ""), "terraform:emea/endpoint", "!terraform:eu")
}
