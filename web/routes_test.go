package web_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// An example is a request for one operation. It succeeds on a rig from newLoadedRig, after the before function has run.
type example struct {
	path                 string
	body                 string
	media                string // of the body; empty for JSON
	before               func(*rig)
	status               int  // 0 for 200
	ignoresUnknownParams bool // the route ignores unknown query parameters, which a third party may add
}

// sendStep returns a setup step that sends one JSON request.
func sendStep(method, path, body string) func(*rig) {
	return func(r *rig) { r.send(method, path, body) }
}

const sparePool = `{"region":"us-east","name":"spare","endpoints":[{"name":"a","address":"192.0.2.77","weight":2,"labels":{"tier":"gold"}}]}`

const sampleDraft = `{"title":"t","changes":[{"putObject":{"region":{"name":"sa"}}}]}`

// examples has an example for every operation in openapi.yaml, by operation ID.
var examples = map[string]example{
	"listZones": {path: "/zones"},
	"getZone":   {path: "/zones/example.com"},
	"putZone":   {path: "/zones/example.org", body: `{"rrsets":[{"name":"example.org.","type":"SOA","ttl":300,"records":["ns1.example.com. host.example.com. 1 2 3 4 5"]},{"name":"example.org.","type":"NS","ttl":300,"records":["ns1.example.com."]}]}`, status: 201},
	"deleteZone": {path: "/zones/example.org", before: func(r *rig) {
		r.call("PUT", "/zones/example.org", strings.ReplaceAll(webtest.Zone, "example.com", "example.org"), "Content-Type", "text/dns").wantStatus(201)
	}},
	"getDelegation":      {path: "/zones/example.com/delegation"},
	"listRRsets":         {path: "/zones/example.com/rrsets?type=MX&limit=1"},
	"getRRset":           {path: "/zones/example.com/rrsets/mail.example.com/MX"},
	"putRRset":           {path: "/zones/example.com/rrsets/new.example.com/A", body: `{"ttl":300,"records":["192.0.2.9"]}`, status: 201},
	"deleteRRset":        {path: "/zones/example.com/rrsets/mail.example.com/MX"},
	"postChanges":        {path: "/changes", body: `{"reason":"r","changes":[{"ifMatch":0,"putObject":{"region":{"name":"sa"}}},{"editZone":{"zone":"example.com","prerequisites":[{"require":"rrsetAbsent","name":"x.example.com","type":"A"}],"updates":[{"op":"add","name":"x.example.com","type":"A","ttl":5,"records":["192.0.2.7"]}]}}]}`},
	"probeChanges":       {path: "/changes/probe", body: `{"changes":[{"putObject":{"region":{"name":"sa"}}}]}`},
	"suggestService":     {path: "/suggestions/service", body: `{"name":"a.example.org","check":"tcp://:1","servers":[{"region":"fra","address":"192.0.2.9"}]}`},
	"suggestEdit":        {path: "/suggestions/edit", body: `{"action":"removeServer","address":"192.0.2.12"}`},
	"listServers":        {path: "/servers"},
	"suggestZone":        {path: "/suggestions/zone", body: `{"name":"example.org"}`},
	"suggestMonitor":     {path: "/suggestions/monitor"},
	"planChanges":        {path: "/changes/plan", body: `{"changes":[{"putObject":{"region":{"name":"sa"}}}]}`},
	"getConfig":          {path: "/config"},
	"putConfig":          {path: "/config?merge=true", body: `{"monitors":[{"name":"m","https":{"port":443,"status":[200,"300-302"],"headers":{"X-A":"b"},"body":{"contains":"ok"}},"interval":"5s","quorum":{"agree":"majority","regions":1}}],"places":[{"cidr":"192.0.2.0/24","place":{"lat":1.5,"lon":2}}]}`},
	"listRegions":        {path: "/regions"},
	"getRegion":          {path: "/regions/us-east"},
	"putRegion":          {path: "/regions/sa", body: `{"name":"sa","place":{"lat":1.5,"lon":2},"provider":"aws","continent":"SA","azs":["a"],"capacity":{"limit":10,"low":0.5,"high":0.9},"downWhen":{"az":"50%","region":"60%"}}`, status: 201},
	"deleteRegion":       {path: "/regions/sa", before: sendStep("PUT", "/regions/sa", `{"name":"sa"}`)},
	"listProviders":      {path: "/providers"},
	"getProvider":        {path: "/providers/aws", before: sendStep("PUT", "/providers/aws", `{"name":"aws","downWhen":"50%"}`)},
	"putProvider":        {path: "/providers/aws", body: `{"name":"aws","downWhen":"50%"}`, status: 201},
	"deleteProvider":     {path: "/providers/aws", before: sendStep("PUT", "/providers/aws", `{"name":"aws","downWhen":"50%"}`)},
	"listMonitors":       {path: "/monitors"},
	"getMonitor":         {path: "/monitors/web"},
	"putMonitor":         {path: "/monitors/db", body: `{"name":"db","postgres":{"user":"u","role":"primary"},"interval":"5s","timeout":"1s","fall":3,"rise":2,"holdDown":"1m","vantages":{"nearest":2}}`, status: 201},
	"deleteMonitor":      {path: "/monitors/db", before: sendStep("PUT", "/monitors/db", `{"name":"db","tcp":{"port":5432}}`)},
	"listPools":          {path: "/pools"},
	"getPool":            {path: "/pools/web-eu"},
	"putPool":            {path: "/pools/spare", body: sparePool, status: 201},
	"deletePool":         {path: "/pools/spare", before: sendStep("PUT", "/pools/spare", sparePool)},
	"getPoolEndpoint":    {path: "/pools/web-eu/endpoints/a"},
	"putPoolEndpoint":    {path: "/pools/web-eu/endpoints/c", body: `{"name":"c","owner":"terraform:eu","address":"198.51.100.77"}`, status: 201},
	"deletePoolEndpoint": {path: "/pools/web-eu/endpoints/c", before: sendStep("PUT", "/pools/web-eu/endpoints/c", `{"name":"c","address":"198.51.100.77"}`)},
	"listTemplates":      {path: "/templates"},
	"getTemplate":        {path: "/templates/far", before: sendStep("PUT", "/templates/far", `{"name":"far","steer":{"pool":"web-eu"}}`)},
	"putTemplate":        {path: "/templates/far", body: `{"name":"far","steer":{"failover":[{"pool":"web-eu"},{"to":{"pool":"web-us-east"}}]}}`, status: 201},
	"deleteTemplate":     {path: "/templates/far", before: sendStep("PUT", "/templates/far", `{"name":"far","steer":{"pool":"web-eu"}}`)},
	"listServices":       {path: "/services"},
	"getService":         {path: "/services/www.example.com"},
	"putService":         {path: "/services/api.example.com", body: `{"name":"api.example.com","ttl":30,"sticky":{"ipv4":24},"lastResort":"all","steer":{"geo":[{"match":{"countries":["DE"]},"pool":"web-eu"}],"default":{"pool":"web-us-east"}}}`, status: 201},
	"deleteService":      {path: "/services/www.example.com"},
	"listSafetyRules":    {path: "/safety-rules"},
	"getSafetyRule":      {path: "/safety-rules/keep", before: sendStep("PUT", "/safety-rules/keep", `{"name":"keep","atLeast":{"regions":1}}`)},
	"putSafetyRule":      {path: "/safety-rules/keep", body: `{"name":"keep","service":"www.example.com","atLeast":{"regions":1},"appliesTo":["operator"]}`, status: 201},
	"deleteSafetyRule":   {path: "/safety-rules/keep", before: sendStep("PUT", "/safety-rules/keep", `{"name":"keep","atLeast":{"regions":1}}`)},
	"listPlaces":         {path: "/places"},
	"getPlace":           {path: "/places/AS64500", before: sendStep("PUT", "/places/AS64500", `{"asn":64500,"country":"DE"}`)},
	"putPlace":           {path: "/places/192.0.2.0%2F24", body: `{"cidr":"192.0.2.0/24","country":"DE","place":{"iata":"FRA"}}`, status: 201},
	"deletePlace":        {path: "/places/AS64500", before: sendStep("PUT", "/places/AS64500", `{"asn":64500,"country":"DE"}`)},
	"listNotifications":  {path: "/notifications", before: sendStep("PUT", "/notifications/ops", `{"name":"ops","webhook":{"url":"https://alerts.example.com/x"},"route":{"severities":["critical"]}}`)},
	"listDeliveries":     {path: "/notifications/deliveries", before: sendStep("PUT", "/notifications/ops", `{"name":"ops","webhook":{"url":"https://alerts.example.com/x"},"route":{"severities":["critical"]}}`)},
	"testNotification":   {path: "/notifications/ops/test", before: sendStep("PUT", "/notifications/ops", `{"name":"ops","webhook":{"url":"https://alerts.example.com/x"},"route":{"severities":["critical"]}}`)},
	"getNotification":    {path: "/notifications/ops", before: sendStep("PUT", "/notifications/ops", `{"name":"ops","webhook":{"url":"https://alerts.example.com/x"},"route":{"severities":["critical"]}}`)},
	"deleteNotification": {path: "/notifications/ops", before: sendStep("PUT", "/notifications/ops", `{"name":"ops","webhook":{"url":"https://alerts.example.com/x"},"route":{"severities":["critical"]}}`)},
	"putNotification":    {path: "/notifications/ops", body: `{"name":"ops","webhook":{"url":"https://alerts.example.com/x"},"route":{"severities":["critical"]}}`, status: 201},
	"explain":            {path: "/explain?name=www.example.com&client=192.0.2.1"},
	"explainDraft":       {path: "/explain?name=www.example.com&client=192.0.2.1", body: `{"regions":[{"name":"sa"}]}`},
	"getCapacity":        {path: "/capacity?at=peak&assume=down:region/us-east"},
	"planCapacity":       {path: "/capacity", body: `{"regions":[{"name":"sa"}]}`},
	"getAnswers":         {path: "/answers?service=www.example.com&assume=down:region/us-east"},
	"lookupPlace":        {path: "/geo/lookup?address=91.10.0.1"},
	"listCities":         {path: "/geo/cities?q=portland"},
	"listPoints":         {path: "/geo/points"},
	"listControls":       {path: "/controls", before: sendStep("POST", "/controls", drainUSEast)},
	"createControl":      {path: "/controls", body: drainUSEast, status: 201},
	"getControl":         {path: "/controls/c6", before: sendStep("POST", "/controls", drainUSEast)},
	"deleteControl":      {path: "/controls/c6", before: sendStep("POST", "/controls", drainUSEast)},
	"listPrimaries":      {path: "/primaries"},
	"listEndedDrains":    {path: "/ended-drains"},
	"listTargets":        {path: "/targets"},
	"listWindows":        {path: "/windows", before: sendStep("POST", "/controls", drainUSEast)},
	"putObservations":    {path: "/observations", body: `{"observations":[{"client":"91.10.3.77","endpoint":"192.0.2.10","count":3,"source":"nginx"}]}`, status: 202},
	"getDrained":         {path: "/drained?endpoint=192.0.2.11", before: sendStep("POST", "/controls", drainUSEast)},
	"checkInSidecar":     {path: "/sidecar/check-in", body: `{"server":"192.0.2.11","jobs":[{"name":"load"}],"loads":[{"rate":5}]}`, before: asSidecar()},
	"getSites":           {path: "/sidecar/sites?server=192.0.2.11", before: asSidecar()},
	"registerServer":     {path: "/sidecar/register", body: newServer, before: asSidecar()},
	"drainServer":        {path: "/sidecar/drain", body: newServer, before: asSidecar("register")},
	"drainForReboot":     {path: "/sidecar/reboot", body: rebootingServer, before: asRebooter},
	"returnFromReboot":   {path: "/sidecar/return", body: rebootingServer, before: asRebooter},
	"removeServer":       {path: "/sidecar/remove", body: newServer, before: asSidecar("register", "drain")},
	"getVerdict":         {path: "/controls/c6/verdict?below=2%25&floor=0.5", before: sendStep("POST", "/controls", drainUSEast)},
	"getProbeTraits":     {path: "/probe-traits?service=www.example.com&endpoint=192.0.2.11"},
	"listSources":        {path: "/sources", before: sendStep("PUT", "/load", `{"loads":[{"target":"pool/web-eu","value":1}]}`)},
	"forgetSource":       {path: "/sources?id=load/pool/web-eu", before: sendStep("PUT", "/load", `{"loads":[{"target":"pool/web-eu","value":1}]}`)},
	"retractLoad":        {path: "/load/peaks?target=pool/web-eu&above=5000"},
	"getResidual":        {path: "/residual?control=c6", before: sendStep("POST", "/controls", drainUSEast)},
	"listLatency":        {path: "/latency?limit=1"},
	"putLatency":         {path: "/latency", body: `{"measurements":[{"client":"192.0.2.0/24","region":"us-east","ms":12.5},{"country":"DE","region":"eu-central","ms":9}],"maxAge":"1h"}`},
	"listLoad":           {path: "/load"},
	"putLoad":            {path: "/load", body: `{"loads":[{"target":"pool/web-us-east","value":850,"maxAge":"1m"}]}`},
	"getSafety":          {path: "/safety"},
	"listSwitches":       {path: "/switches"},
	"putSwitch":          {path: "/switches/window", body: `{"on":true,"reason":"CHG-1"}`},
	"deleteSwitch":       {path: "/switches/window", before: sendStep("PUT", "/switches/window", `{"on":true,"reason":"CHG-1"}`)},
	"listSignals":        {path: "/signals"},
	"getSignal":          {path: "/signals/ok", before: sendStep("PUT", "/signals/ok", `{"status":"up","maxAge":"5m"}`)},
	"putSignal":          {path: "/signals/ok", body: `{"status":"down","maxAge":"5m","reason":"why"}`},
	"deleteSignal":       {path: "/signals/ok", before: sendStep("PUT", "/signals/ok", `{"status":"up","maxAge":"5m"}`)},
	"postBeacon":         {path: "/beacons", body: `{"client":"91.10.3.77","measurements":[{"region":"us-east","ms":43.2}]}`, status: 202},
	"listHealth":         {path: "/health"},
	"getStatus":          {path: "/status"},
	"listPoolHealth":     {path: "/pool-health"},
	"listCertificates":   {path: "/certificates?limit=2"},
	"getHealth":          {path: "/health/web-eu%2Fa"},
	"getHealthHistory":   {path: "/health/web-eu%2Fa/history?from=2026-01-02T03:00:00Z&step=1m", before: func(r *rig) { r.node.SetVerdict("web-eu/a@web", policy.Up) }},
	"probeEndpoint":      {path: "/health/web-eu%2Fa/probe", body: `{"vantage":"ns1","monitor":"web"}`, before: func(r *rig) { r.node.SetVerdict("web-eu/a@web", policy.Up) }},
	"resumeEndpoint": {path: "/health/web-eu%2Fa/resume", body: `{"reason":"data is checked"}`, before: func(r *rig) {
		r.send("PUT", "/monitors/web", `{"name":"web","tcp":{"port":80},"resume":"manual"}`).wantStatus(200)
		r.node.SetVerdict("web-eu/a@web", policy.Down)
		r.node.HoldVerdict("web-eu/a@web", policy.WaitsForOperator)
	}},
	"getQueries":     {path: "/queries?limit=5", before: sendStep("PUT", "/queries", `{"sample":"1/100","for":"10m"}`)},
	"putQueries":     {path: "/queries", body: `{"sample":"1/100","for":"10m"}`},
	"getStats":       {path: "/stats"},
	"getCluster":     {path: "/cluster"},
	"upgradeCluster": {path: "/cluster/upgrade"},
	"previewUpgrade": {path: "/cluster/upgrade"},
	"stepDown":       {path: "/cluster/step-down?from=ns1&to=ns2"},
	"confirmStopped": {path: "/cluster/confirm-stopped", body: `{"nodes":["ns3"]}`},
	"removeMember":   {path: "/cluster/members/ns3", before: func(r *rig) { r.node.SetUnreachable("ns3", true) }},

	"getRekey":   {path: "/cluster/rekey"},
	"startRekey": {path: "/cluster/rekey", body: rekeyRequest, before: recordMemberKeys},

	"dismissBypass":        {path: "/bypasses/www.example.org/dismiss", before: recordBypass},
	"resumeDrillSchedules": {path: "/drill-schedules/resume"},

	"suggestNameservers": {path: "/suggestions/nameservers", body: `{"zones":["example.com"],"add":["gtm3=ns3"]}`},
	"keepFormerAddress": {path: "/cluster/former-addresses/192.0.2.3/keep", before: func(r *rig) {
		r.node.SetUnreachable("ns3", true)
		r.call("DELETE", "/cluster/members/ns3", "").wantStatus(200)
	}},

	"streamEvents":     {path: "/events"},
	"listSecrets":      {path: "/secrets"},
	"putSecret":        {path: "/secrets/token", body: `{"value":"s3cret"}`, status: 201},
	"bindSecret":       {path: "/secrets/token/binding", body: `{"uses":["probe"],"destinations":["192.0.2.0/24"]}`, before: sendStep("PUT", "/secrets/token", `{"value":"s3cret"}`)},
	"unbindSecret":     {path: "/secrets/token/binding", before: sendStep("PUT", "/secrets/token", `{"value":"s3cret","binding":{"uses":["probe"]}}`)},
	"listSecretAccess": {path: "/secret-access", before: sendStep("PUT", "/secrets/token", `{"value":"s3cret","binding":{"uses":["probe"]}}`)},
	"deleteSecret":     {path: "/secrets/token", before: sendStep("PUT", "/secrets/token", `{"value":"s3cret"}`)},
	"listTokens":       {path: "/tokens"},
	"createToken":      {path: "/tokens", body: `{"name":"ci","role":"viewer","expiresIn":"1h"}`, status: 201},
	"revokeToken":      {path: "/tokens/deadbeef", before: func(r *rig) { r.node.AddToken("deadbeef", "another", policy.RoleViewer) }},

	"listTSIGKeys":        {path: "/tsig-keys", before: sendStep("POST", "/tsig-keys", `{"name":"acme"}`)},
	"createTSIGKey":       {path: "/tsig-keys", body: `{"name":"acme","grants":["acme:example.com"]}`, status: 201},
	"editTSIGKey":         {path: "/tsig-keys/acme", body: `{"grants":[]}`, before: sendStep("POST", "/tsig-keys", `{"name":"acme"}`)},
	"deleteTSIGKey":       {path: "/tsig-keys/acme", before: sendStep("POST", "/tsig-keys", `{"name":"acme"}`)},
	"rollTSIGKey":         {path: "/tsig-keys/acme/roll", body: `{"secret":"MDEyMzQ1Njc4OWFiY2RlZg=="}`, before: sendStep("POST", "/tsig-keys", `{"name":"acme"}`)},
	"retireTSIGSecret":    {path: "/tsig-keys/acme/retire", before: sendStep("POST", "/tsig-keys", `{"name":"acme"}`)},
	"getDnssec":           {path: dnssecPath, before: signZone},
	"getSignedZone":       {path: "/zones/example.com/signed", before: signZone},
	"signZone":            {path: dnssecPath, body: sampleSigningPolicy},
	"unsignZone":          {path: dnssecPath, before: signZone},
	"rollZoneKeys":        {path: dnssecPath + "/rollovers", body: `{"role":"zsk"}`, before: signZoneAndAdvance},
	"overrideSigningWait": {path: dnssecPath + "/override", before: signZoneBehindUnsignedServer},
	"importZoneKeys":      {path: dnssecPath + "/import", body: bindKeyImport},
	"exportZoneKeys":      {path: dnssecPath + "/export", body: passphraseBody, before: signZone},
	"editForeignKeys":     {path: dnssecPath + "/foreign", body: `{"add":"` + rfc8080Key + `"}`, before: signZone},
	"listSigningPolicies": {path: "/signing-policies", before: signZone},
	"getSigningPolicy":    {path: "/signing-policies/example.com", before: signZone},
	"putSigningPolicy":    {path: "/signing-policies/example.com", body: sampleSigningPolicy, status: 201},
	"deleteSigningPolicy": {path: "/signing-policies/example.com", before: signZone},

	"listSecondaryZones":   {path: "/secondary-zones", before: putHeldCatalog},
	"getSecondaryZone":     {path: "/secondary-zones/catalog.example", before: putHeldCatalog},
	"putSecondaryZone":     {path: "/secondary-zones/catalog.example", body: consumedCatalog, status: 201},
	"deleteSecondaryZone":  {path: "/secondary-zones/catalog.example", before: putHeldCatalog},
	"listSecondaryStatus":  {path: "/secondary-status", before: putHeldCatalog},
	"getSecondaryStatus":   {path: "/secondary-zones/catalog.example/status", before: putHeldCatalog},
	"refreshSecondaryZone": {path: "/secondary-zones/catalog.example/refresh?full=true", before: putHeldCatalog},
	"approveCatalog":       {path: "/secondary-zones/catalog.example/approve?serial=0", before: putHeldCatalog},
	"admitCatalogMember":   {path: "/secondary-zones/catalog.example/members/shop.example.com/approve", before: putShadowingCatalog},
	"removeSecondaryZone":  {path: "/secondary-zones/catalog.example/remove", before: putHeldCatalog},

	"listReviewRules": {path: "/review-rules"},
	"getReviewRule": {path: "/review-rules/four", before: func(r *rig) {
		r.node.AddToken("deadbeef", "another", policy.RoleEditor)
		r.send("PUT", "/review-rules/four", `{"name":"four","kinds":["place"]}`).wantStatus(201)
	}},
	"putReviewRule":   {path: "/review-rules/four", body: `{"name":"four","kinds":["place","zone"],"approvals":1}`, status: 201, before: func(r *rig) { r.node.AddToken("deadbeef", "another", policy.RoleEditor) }},
	"listDrillPlans":  {path: "/drill-plans", before: putDrillPlan},
	"getDrillPlan":    {path: "/drill-plans/away", before: putDrillPlan},
	"putDrillPlan":    {path: "/drill-plans/away", body: drillPlan, status: 201},
	"deleteDrillPlan": {path: "/drill-plans/away", before: putDrillPlan},
	"preflightDrill":  {path: "/drill-plans/away/preflight", before: putDrillPlan},

	"listZoneTransfers":  {path: "/zone-transfers", before: putTransfer},
	"getZoneTransfer":    {path: "/zone-transfers/provider", before: putTransfer},
	"putZoneTransfer":    {path: "/zone-transfers/provider", body: zoneTransfer, status: 201},
	"deleteZoneTransfer": {path: "/zone-transfers/provider", before: putTransfer},
	"listTransfers":      {path: "/transfers", before: putTransfer},

	"preflightOutage": {path: "/outage-preflight?outage=region/us-east&rto=1m"},
	"listDrills":      {path: "/drills", before: startDrillAs("op")},
	"startDrill":      {path: "/drills", body: `{"plan":"away","practice":true}`, status: 201, before: putDrillPlan},
	"getDrill":        {path: "/drills/d7", before: startDrillAs("op")},
	"abortDrill":      {path: "/drills/d7/abort", before: startDrillAs("op")},
	"approveDrill":    {path: "/drills/d7/approve", before: startDrillAs("op")},
	"previewFailover": {path: "/drill-plans/away/failover", before: putDrillPlan},
	"retryDrillStep":  {path: "/drills/d7/retry", before: pauseFailover},
	"skipDrillStep":   {path: "/drills/d7/skip?step=promote", before: pauseFailover},
	"listReports":     {path: "/reports", before: abortDrillWithReport},
	"getReport":       {path: "/reports/d7", before: abortDrillWithReport},
	"listIncidents":   {path: "/incidents?service=www.example.com&country=BR&limit=5"},
	"getIncident":     {path: "/incidents/i1"},
	"getAvailability": {path: "/services/www.example.com/availability?over=30d"},
	"listDrafts":      {path: "/drafts", before: sendStep("POST", "/drafts", sampleDraft)},
	"createDraft":     {path: "/drafts", body: sampleDraft, status: 201},
	"getDraft":        {path: "/drafts/d6", before: sendStep("POST", "/drafts", sampleDraft)},
	"putDraft":        {path: "/drafts/d6", body: `{"title":"t","changes":[{"putObject":{"region":{"name":"sb"}}}]}`, before: sendStep("POST", "/drafts", sampleDraft)},
	"withdrawDraft":   {path: "/drafts/d6", before: sendStep("POST", "/drafts", sampleDraft)},
	"reviewDraft":     {path: "/drafts/d6/reviews", body: `{"verdict":"reject","comment":"why"}`, before: sendStep("POST", "/drafts", sampleDraft)},
	"publishDraft":    {path: "/drafts/d6/publish", before: sendStep("POST", "/drafts", sampleDraft)},
	"startCanary":     {path: "/drafts/d6/canary", body: `{"nodes":["ns1"],"for":"1m","abortWhen":["down:pool/web-eu"],"hold":true}`, before: sendStep("POST", "/drafts", sampleDraft)},
	"endCanary": {path: "/drafts/d6/canary", before: func(r *rig) {
		r.send("POST", "/drafts", sampleDraft)
		r.send("POST", "/drafts/d6/canary", `{"nodes":["ns1"],"for":"1m"}`).wantStatus(200)
	}},
	"listRevisions":     {path: "/revisions?limit=1"},
	"getRevision":       {path: "/revisions/3"},
	"getRevisionConfig": {path: "/revisions/3/config"},
	"undoRevision":      {path: "/revisions/4/undo", before: sendStep("PUT", "/regions/sa", `{"name":"sa"}`)},
	"rollback":          {path: "/revisions/3/rollback", before: sendStep("PUT", "/regions/sa", `{"name":"sa"}`)},
	"getDebugArchive":   {path: "/debug?seconds=1"},
	"putPassphrase":     {path: "/backup/passphrase", body: `{"passphrase":"correct horse battery"}`},
	"showPassphrase":    {path: "/backup/passphrase"},
	"createBackup":      {path: "/backup?history=true"},
	"restore":           {path: "/restore?access=true", body: sampleBackup(), media: "application/octet-stream"},
	"listAudit":         {path: "/audit?limit=1"},
	"getContract":       {path: "/openapi.json"},
	"getDocs":           {path: "/docs"},
	"getDocsStyle":      {path: "/docs/style.css"},
	"listNodeAudit":     {path: "/audit/node"},
	"listUsers":         {path: "/users", before: createAnna},
	"createUser":        {path: "/users", body: annaUser, status: 201},
	"updateUser":        {path: "/users/anna", body: `{"role":"operator","scopes":["pool/web-eu"],"disabled":true,"password":"another password"}`, before: createAnna},
	"deleteUser":        {path: "/users/anna", before: createAnna},
	"getSession":        {path: "/session", before: logInAsAnna},
	"beginSession":      {path: "/session", body: `{"user":"anna","password":"correct horse battery"}`, before: createAnna, status: 201},
	"endSession":        {path: "/session", before: logInAsAnna},
	"beginTokenSession": {path: "/session/token", body: `{"token":"` + webtest.Token + `"}`, status: 201},
	"beginCLILogin":     {path: "/auth/cli", status: 201},
	"inspectCLILogin":   {path: "/auth/cli/inspect", body: `{"code":"$CODE"}`, before: requestCode},
	"approveCLILogin":   {path: "/auth/cli/approve", body: `{"code":"$CODE"}`, before: requestCode},
	"collectCLILogin":   {path: "/auth/cli/collect", body: `{"secret":"mers_x"}`, status: 204},
	"getHoldings":       {path: "/access/holdings?actor=user/anna", before: createAnna},
	"endAccess":         {path: "/access/end", body: `{"actor":"user/anna","remove":true,"revokeTokens":true}`, before: createAnna},
	"setOwnPassword":    {path: "/session/password", body: `{"old":"correct horse battery","new":"another password"}`, before: logInAsAnna},
	"getOIDC":           {path: "/access/oidc", before: putOIDC},
	"putOIDC":           {path: "/access/oidc", body: oidcSettings("https://id.example.com"), before: sendStep("PUT", "/secrets/oidc", `{"value":"s3cret"}`)},
	"deleteOIDC":        {path: "/access/oidc", before: putOIDC},
	"getLoginMethods":   {path: "/auth/methods"},
	"beginOIDC":         {path: "/auth/oidc/login", before: putOIDC, status: 302},
	// No login is in progress here. TestOIDCLogin covers the whole flow.
	"endOIDC": {path: "/auth/oidc/callback?code=c&state=s", status: 401, ignoresUnknownParams: true},
}

// sampleBackup returns a backup of a cluster that has only one zone.
func sampleBackup() string {
	n := webtest.New()
	zone, _, err := zonefile.Parse(strings.NewReader(webtest.Zone), "", "", zonefile.Limits{})
	if err == nil {
		_, err = n.Apply(change.Change{Body: change.PutZone{Zone: zone}})
	}

	var b strings.Builder
	if err == nil {
		_, err = change.Backup{}.Write(&b, n.State())
	}
	if err != nil {
		panic(err)
	}
	return b.String()
}

const drillPlan = `{"name":"away","title":"us-east is away","evacuate":["region/us-east"],"hold":"5m","lowerTTL":false,"expires":"1h","abortWhen":["down:pool/web-eu"],"blocked":[{"days":["fri"],"from":"22:00","to":"06:00"}],"approvals":1,"rto":"90s","schedule":{"cron":"0 9 * * 2","jitter":"30m"}}`

func putDrillPlan(r *rig) { r.send("PUT", "/drill-plans/away", drillPlan).wantStatus(201) }

const zoneTransfer = `{"name":"provider","zones":["*"],"secondaries":["192.0.2.53"],"catalog":"catalog.invalid"}`

func putTransfer(r *rig) { r.send("PUT", "/zone-transfers/provider", zoneTransfer).wantStatus(201) }

// startDrillAs returns a setup step in which actor starts the drill, which then waits for approval.
func startDrillAs(actor string) func(*rig) {
	return func(r *rig) {
		putDrillPlan(r)
		for _, body := range []change.Body{change.StartDrill{Plan: "away"}, change.StepDrill{ID: "d7"}} {
			if out, err := r.node.Propose(context.Background(), change.Change{Actor: actor, Body: body}); err != nil || out.Refused != nil {
				panic(fmt.Sprint(err, out.Refused))
			}
		}
	}
}

// abortDrillWithReport starts and aborts a drill, and stores its report.
func abortDrillWithReport(r *rig) {
	startDrillAs("op")(r)
	r.send("POST", "/drills/d7/abort", "").wantStatus(200)
	run, _ := r.node.State().Drills.Get("d7")
	if out, err := r.node.Propose(context.Background(), change.Change{Body: change.PutReport{Report: drill.Report(&run)}}); err != nil || out.Refused != nil {
		panic(fmt.Sprint(err, out.Refused))
	}
}

const annaUser = `{"name":"anna","role":"editor","scopes":["zone/example.com"],"password":"correct horse battery"}`

func createAnna(r *rig) { r.send("POST", "/users", annaUser).wantStatus(201) }

// logInAsAnna creates the user anna and makes the rig's later requests use her session.
func logInAsAnna(r *rig) {
	createAnna(r)
	r.cookie, _, _ = strings.Cut(r.send("POST", "/session", `{"user":"anna","password":"correct horse battery"}`).wantStatus(201).header.Get("Set-Cookie"), ";")
}

// requestCode begins a command line's login, for anna to approve.
func requestCode(r *rig) {
	logInAsAnna(r)
	r.code = decode[struct{ Code string }](r.call("POST", "/auth/cli", "").wantStatus(201)).Code
}

// oidcSettings returns a body for PUT /access/oidc.
func oidcSettings(issuer string) string {
	return `{"issuer":"` + issuer + `","clientID":"meridian","clientSecret":{"secret":"oidc"},"redirectURL":"https://gtm.example.com/api/v1/auth/oidc/callback","scopes":["openid"],"groupsClaim":"teams",
		"domains":["example.com"],"roles":[{"group":"dns","role":"editor","limits":["zone/example.com"]},{"email":"boss@example.com","role":"admin"}]}`
}

// putOIDC configures OIDC with a mock provider that serves only a discovery document.
func putOIDC(r *rig) {
	var s *httptest.Server
	s = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"issuer":%q,"authorization_endpoint":"%s/authorize","token_endpoint":"%[2]s/token","jwks_uri":"%[2]s/keys"}`, s.URL, s.URL)
	}))
	r.t.Cleanup(s.Close)
	r.send("PUT", "/secrets/oidc", `{"value":"s3cret"}`).wantStatus(201)
	r.send("PUT", "/access/oidc", oidcSettings(s.URL)).wantStatus(200)
}

// forEachOperation runs do as a parallel subtest for every operation in openapi.yaml. An operation without an example
// fails the test.
func forEachOperation(t *testing.T, do func(t *testing.T, method, path string, op *openapi3.Operation, ex example)) {
	doc, err := loadContract()
	if err != nil {
		t.Fatal(err)
	}

	seen := map[string]bool{}
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			ex, ok := examples[op.OperationID]
			if !ok {
				t.Errorf("%s %s (%s) is not exercised: give it an example", method, path, op.OperationID)
				continue
			}

			seen[op.OperationID] = true
			if ex.media == "" {
				ex.media = asJSON
			}
			if ex.status == 0 {
				ex.status = 200
			}

			t.Run(op.OperationID, func(t *testing.T) {
				t.Parallel()
				do(t, method, path, op, ex)
			})
		}
	}

	for id := range examples {
		if !seen[id] {
			t.Errorf("there is an example of %s, which is no operation", id)
		}
	}
}

// setUp returns a rig on which the example succeeds.
func (ex example) setUp(t *testing.T) *rig {
	r := newLoadedRig(t)
	if ex.before != nil {
		ex.before(r)
	}
	return r
}

func (ex example) call(r *rig, method string, headers ...string) response {
	if ex.body != "" {
		headers = append([]string{"Content-Type", ex.media}, headers...)
	}
	return r.call(method, ex.path, strings.ReplaceAll(ex.body, "$CODE", r.code), headers...)
}

// unsupportedMethod returns a method that openapi.yaml does not define for path.
func unsupportedMethod(t *testing.T, path string) string {
	doc, err := loadContract()
	if err != nil {
		t.Fatal(err)
	}
	if doc.Paths.Value(path).Patch == nil {
		return http.MethodPatch
	}
	return http.MethodPut
}

// TestEveryRouteSucceeds validates a successful response of every operation against openapi.yaml: status, media type
// and schema.
func TestEveryRouteSucceeds(t *testing.T) {
	forEachOperation(t, func(t *testing.T, method, path string, op *openapi3.Operation, ex example) {
		r := ex.setUp(t)
		if op.OperationID == "streamEvents" { // the stream never ends
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			r.readEvents(ctx, "", 1)
			return
		}
		ex.call(r, method).wantStatus(ex.status)
	})
}

// TestEveryRouteRefuses provokes each generic error, such as a missing token or a wrong media type, on every operation.
// None may change the state.
func TestEveryRouteRefuses(t *testing.T) {
	placeholder := regexp.MustCompile(`\{\w+\}`)
	tooLarge := `{"a":"` + strings.Repeat("x", 5<<20) + `"}`
	forEachOperation(t, func(t *testing.T, method, path string, op *openapi3.Operation, ex example) {
		r := ex.setUp(t)
		before := r.node.State().Revision
		open := op.Security != nil && len(*op.Security) == 0
		write := method != http.MethodGet
		has := func(header string) bool { return op.Parameters.GetByInAndName("header", header) != nil }

		if !open {
			r.callRaw(method, "/api/v1"+ex.path, ex.body, "Content-Type", ex.media).wantProblem(401, "unauthenticated")
			r.callRaw(method, "/api/v1"+ex.path, ex.body, "Content-Type", ex.media, "Authorization", "Bearer nobody's").wantProblem(401, "unauthenticated")
		}

		and := "?"
		if strings.Contains(ex.path, "?") {
			and = "&"
		}

		if !ex.ignoresUnknownParams {
			ex2 := ex
			ex2.path += and + "nonsense=1"
			ex2.call(r, method).wantProblem(400, "bad-request")
		}

		r.call(unsupportedMethod(t, path), ex.path, "").wantProblem(405, "method-not-allowed")
		if write {
			r.call(method, ex.path, ex.body, "Content-Type", ex.media, "Sec-Fetch-Site", "cross-site").wantProblem(403, "forbidden")
		}
		if has("If-Match") {
			ex.call(r, method, "If-Match", "nonsense").wantProblem(400, "bad-request")
			ex.call(r, method, "If-Match", `"999999"`).wantProblem(412, "stale")
		}

		if has("Idempotency-Key") {
			ex.call(r, method, "Idempotency-Key", "two words").wantProblem(400, "bad-request")
			r.node.FailWrites(apierr.Errorf(apierr.Unavailable, "there is no quorum"))
			if p := ex.call(r, method, "Idempotency-Key", "k1").wantProblem(503, "unavailable"); p.Request != "k1" {
				t.Errorf("%s does not say with which key to retry: %+v", path, p)
			}
			r.node.FailWrites(apierr.Errorf(apierr.NotLeader, "the leader is elsewhere"))
			ex.call(r, method).wantProblem(503, "not-leader")
			r.node.FailWrites(nil)
		}

		if op.RequestBody != nil {
			r.call(method, ex.path, ex.body, "Content-Type", "image/png").wantProblem(415, "unsupported-media")
			r.call(method, ex.path, ex.body, "Content-Type", ex.media, "Content-Encoding", "gzip").wantProblem(415, "unsupported-media")
			switch op.OperationID {
			case "postChanges", "planChanges", "probeChanges", "explainDraft", "planCapacity", "createDraft", "putDraft", "restore": // these have large limits, like putConfig; testing one is enough
			case "putConfig":
				r.call(method, ex.path, `{"a":"`+strings.Repeat("x", document.MaxSize)+`"}`, "Content-Type", ex.media).wantProblem(413, "too-large")
			default:
				r.call(method, ex.path, tooLarge, "Content-Type", ex.media).wantProblem(413, "too-large")
			}
			r.call(method, ex.path, `{"unknown-key":1}`, "Content-Type", ex.media).wantProblem(422, "invalid")
		}

		if ok := op.Responses.Value("200"); ok != nil && len(ok.Value.Content) > 1 {
			r.call(method, ex.path, ex.body, "Accept", "image/png").wantProblem(406, "not-acceptable")
		}

		if placeholder.MatchString(path) && (method == http.MethodGet || method == http.MethodDelete) {
			none := "/api/v1" + placeholder.ReplaceAllString(path, "none")
			if strings.Contains(path, "/rrsets/{") {
				none = "/api/v1/zones/example.com/rrsets/none.example.com/A"
			}
			none = strings.ReplaceAll(none, "revisions/none", "revisions/999999") // a revision must be a number
			r.call(method, none, "").wantProblem(404, "not-found")
		}

		if after := r.node.State(); after.Revision != before {
			t.Errorf("a refused %s has made revision %d of %d", op.OperationID, after.Revision, before)
		}
	})
}
