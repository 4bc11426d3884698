package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

type meridianProvider struct{}

// session is what the resources of one provider block share during one plan or one apply.
type session struct {
	*api.Client
	owner   string // empty while the provider block has unknown values
	claim   bool   // take over imported objects that need no other change
	noProbe bool   // do not try health checks
	timeout time.Duration
	run     string // random, and different in each plan and apply

	locks     sync.Map // a *sync.Mutex for each revision that several resources write under
	refreshed sync.Map // the objectKey of everything that was read, which happens only during a plan
	pending   sync.Map // the objectKey of everything that the plan creates
	warned    sync.Map // the warnings of the cluster that were already shown, or that it had before this run
	extended  sync.Map // the name of each pool that the apply has added an endpoint resource to
	awaited   sync.Map // by pool, the time.Time until which writes wait for its verdicts
	baseline  sync.Once
	drains    drainCheck
	names     nameLedger
	receivers plannedReceivers

	creationTrials, updateTrials trialBudget
	replacing                    atomic.Bool // the apply has added or changed health checks, so its deletions may complete a replacement
}

func newSession() *session {
	return &session{run: rand.Text(), creationTrials: newTrialBudget(creationTrials), updateTrials: newTrialBudget(updateTrials)}
}

// objectKey identifies an object among those of all types.
type objectKey struct{ resource, id string }

// errNotConfigured is returned for a read that must happen before the provider block's values are known.
var errNotConfigured = errors.New("the provider block depends on values that are not known yet; create those first, with -target")

func (meridianProvider) Metadata(_ context.Context, _ provider.MetadataRequest, res *provider.MetadataResponse) {
	res.TypeName, res.Version = "meridian", version
}

func (meridianProvider) Schema(_ context.Context, _ provider.SchemaRequest, res *provider.SchemaResponse) {
	text := func(description string) schema.Attribute {
		return schema.StringAttribute{Optional: true, Description: description}
	}
	res.Schema = schema.Schema{Description: "Manages the configuration, zones and credentials of a Meridian cluster.", Attributes: map[string]schema.Attribute{
		"addresses":      schema.ListAttribute{ElementType: types.StringType, Optional: true, Description: "The URLs of the nodes' APIs. The default is MERIDIAN_ADDR, which separates them by commas."},
		"token":          schema.StringAttribute{Optional: true, Sensitive: true, Description: "An API token. The default is MERIDIAN_TOKEN."},
		"ca_file":        text("A file with the PEM certificates that HTTPS addresses are verified against. The default is MERIDIAN_CA, or the system's."),
		"owner":          text("The owner that marks this stack's objects, such as terraform:eu. The default is terraform."),
		"claim_imported": schema.BoolAttribute{Optional: true, Description: "Gives imported objects the owner at once. By default they get it with their first change."},
		"no_probe":       schema.BoolAttribute{Optional: true, Description: "Does not try new and changed health checks. By default, a change fails if a working service would have only failing servers, or if nobody may probe a server."},
		"reason":         text("The reason that the audit log records for every write."),
		"timeout":        text("How long to retry a request while no node can serve it. The default is 2m."),
	}}
}

func (meridianProvider) Configure(_ context.Context, req provider.ConfigureRequest, res *provider.ConfigureResponse) {
	s := newSession()
	res.ResourceData, res.DataSourceData = s, s
	if !req.Config.Raw.IsFullyKnown() { // such as the addresses of machines that this plan creates
		return
	}
	in := attributesOf(req.Config.Raw)
	fail := func(attribute, detail string) {
		res.Diagnostics.AddAttributeError(path.Root(attribute), "Invalid provider configuration", detail)
	}
	t := &retryingTransport{token: strings.TrimSpace(cmp.Or(in.text("token"), os.Getenv("MERIDIAN_TOKEN"))), reason: in.text("reason")}
	if t.token == "" {
		fail("token", "There is no API token. Set MERIDIAN_TOKEN, or token in the provider block. `meridian token create` makes one.")
	} else if !in["token"].IsNull() && in.text("token") == "" {
		res.Diagnostics.AddAttributeWarning(path.Root("token"), "The token is empty, so MERIDIAN_TOKEN is used",
			"The token in the environment may have other rights than the one that was meant. Give token a value, or set it to null to use MERIDIAN_TOKEN without this warning.")
	}

	owner := cmp.Or(in.text("owner"), tfconfig.DefaultOwner)
	for attribute, text := range map[string]string{"token": t.token, "reason": t.reason, "owner": owner} {
		if strings.ContainsFunc(text, unicode.IsControl) {
			fail(attribute, "The "+attribute+" must be one line without control characters.")
		}
	}

	addresses := strings.FieldsFunc(os.Getenv("MERIDIAN_ADDR"), func(c rune) bool { return c == ',' })
	if !in["addresses"].IsNull() {
		addresses = nil
		tfconfig.Walk(plain(in["addresses"]), "", func(_ string, a any) {
			text, _ := a.(string)
			addresses = append(addresses, text)
		})
	}
	if len(addresses) == 0 {
		fail("addresses", `There is no address. Set MERIDIAN_ADDR, or list the nodes in the provider block: addresses = ["https://ns1.gtm.example.com"].`)
	}
	for _, a := range addresses {
		a = strings.TrimSpace(a)
		if !strings.Contains(a, "://") && !strings.HasPrefix(a, "unix:") {
			a = "http://" + a
		}
		u, err := url.Parse(strings.TrimSuffix(strings.TrimSuffix(a, "/"), apiPath))
		if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
			fail("addresses", tfconfig.Quote(a)+" is not an HTTP or HTTPS address such as https://ns1.example.com:8080.")
		}
		t.nodes = append(t.nodes, u)
	}

	secure := new(tls.Config)
	if file := cmp.Or(in.text("ca_file"), os.Getenv("MERIDIAN_CA")); file != "" {
		secure.RootCAs = x509.NewCertPool()
		if pem, err := os.ReadFile(file); err != nil {
			fail("ca_file", "Cannot read the CA certificate (ca_file or MERIDIAN_CA): "+err.Error())
		} else if !secure.RootCAs.AppendCertsFromPEM(pem) {
			fail("ca_file", file+" (ca_file or MERIDIAN_CA) contains no PEM certificate.")
		}
	}
	var timeout units.Duration
	if err := timeout.UnmarshalText([]byte(cmp.Or(in.text("timeout"), "2m"))); err != nil || timeout <= 0 {
		fail("timeout", "The timeout must be a positive duration, such as 30s or 5m.")
	}
	t.client, t.timeout = newHTTPClient(secure), time.Duration(timeout)
	s.owner = owner
	s.claim = in.flag("claim_imported")
	s.noProbe = in.flag("no_probe")
	s.timeout = t.timeout
	s.Client = &api.Client{Server: "http://node" + apiPath + "/", Client: t} // the transport substitutes a node
}

func (meridianProvider) Resources(context.Context) (list []func() resource.Resource) {
	for _, r := range tfconfig.Resources() {
		list = append(list, func() resource.Resource { return &managedResource{Resource: r, store: storeOf(r)} })
	}
	return list
}

func (meridianProvider) DataSources(context.Context) (list []func() datasource.DataSource) {
	for _, d := range dataSources {
		list = append(list, func() datasource.DataSource { return new(d) })
	}
	for _, name := range objectSourceNames {
		list = append(list, func() datasource.DataSource { return &objectSource{Resource: tfconfig.Find(name)} })
	}
	return list
}
