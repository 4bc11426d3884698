package message

// Codes of refusals, problems and warnings that programs act on. The API returns them beside the text.
const (
	NeedsForce     = "needs-force"     // the change deletes so much, or drains so unsafely, that it needs force
	NeedsReview    = "needs-review"    // a review rule requires a draft
	NeedsReplace   = "needs-replace"   // records are in a service's way, and replaceRecords would delete them
	InUse          = "in-use"          // the change deletes an object that others refer to
	Syntax         = "syntax"          // a regular expression, URL or cron schedule cannot be used
	Unreadable     = "unreadable"      // the document cannot be parsed
	BadAddress     = "bad-address"     // a value is not an IP address
	UnknownAirport = "unknown-airport" // a place names no known airport
	NoRoute        = "no-route"        // this version has no such API route

	UnknownEndpoint = "unknown-endpoint" // no endpoint has the name by which a server reports or asks
	NoRollback      = "no-rollback"      // the change is too large for the history
	NoMemory        = "no-memory"        // a node would lack the memory for the state after the change
	ControlBack     = "control-back"     // a restore brought a control back
	NotMember       = "not-a-member"     // the calling node was removed from the cluster
	LeftBehind      = "left-behind"      // the cluster was recovered without the calling node
	NameAlive       = "name-alive"       // a joiner has the name of a member that may still be running
	OwnerChanged    = "owner-changed"    // a write took an object or endpoint from its owner
	OwnedChanged    = "owned-changed"    // a write that names no owner changed something that has one
	OwnedKept       = "owned-kept"       // objects or endpoints that a write omits were kept, because they have an owner
	NotPruned       = "not-pruned"       // an object that a document omits was kept, because no file has written it
	PagesLost       = "pages-lost"       // a change removes the last receiver of pages
	RuleRemoved     = "rule-removed"     // a change removes a safety rule

	EndpointDrained = "endpoint-drained" // a control on its name or address keeps clients from an endpoint that was written
	ControlStays    = "control-stays"    // a control has lost its last endpoint, and does not end by itself
	ControlFollows  = "control-follows"  // a control has another target, because its servers were renamed
	ControlEscaped  = "control-escaped"  // a server gets clients outside the control that covered it
	NoDestination   = "no-destination"   // on a control: it waits, because some of its clients have nothing else that works

	ServiceEmpty  = "service-empty"  // a service has no endpoint for some or all of its clients
	SignedImport  = "signed-import"  // a zone's own signatures are not served
	MoveUnchecked = "move-unchecked" // a zone's keys are destroyed, although its move to another provider could not be checked

	NamesLost           = "names-lost"           // names stop resolving; on a problem, a maxRemoved rule is broken
	NameserversReplaced = "nameservers-replaced" // a zone keeps none of its NS records
	BackupRetired       = "backup-retired"       // a backup has a key or passphrase that the cluster has replaced
	NameserverMoved     = "nameserver-moved"     // a restore points a nameserver at a former address of a node
	DanglingRecords     = "dangling-records"     // in a preview: records are left pointing at nothing
	NamesReduced        = "names-reduced"        // in a preview: names lose an address family, or a delegation hides them

	OutcomeUnknown = "outcome-unknown" // a write may or may not have been applied
	SlowLeader     = "slow-leader"     // there is a leader, but a write did not reach it in time
	NodeBehind     = "node-behind"     // the node has yet to apply a write that it has acknowledged

	ReferencesMissing = "references-missing" // the alarm that probing.reference lists too few targets
)

// Codes of a [Sentence], with its arguments. Clients rely on their order, so only append to them. [InUse] is such a code
// too; for a configuration object, its arguments are the IDs of the first users.
const (
	BatchRefused = "batch-refused" // the message of the change that was refused

	ForeignEndpoints = "foreign-endpoints" // the pool, and a list of the endpoints that others manage
	LastEndpoint     = "last-endpoint"     // the service, and a phrase that names the branch, or ""
	MassDeletion     = "mass-deletion"     // the number deleted, the number of all, their kind, and the limit

	UnknownZone     = "unknown-zone"      // the zone
	OutsideZones    = "outside-zones"     // the service's name
	RelativeName    = "relative-name"     // the name
	RecordsInWay    = "records-in-way"    // a description of the conflict
	ServiceInWay    = "service-in-way"    // a description of the conflict, and the service
	KeptInSecondary = "kept-in-secondary" // the name whose answers cannot be kept as records
	NothingToKeep   = "nothing-to-keep"   // the name that has no answer to keep as records

	UnknownSecret    = "unknown-secret"    // the secret
	InlineCredential = "inline-credential" // none
	CredentialInURL  = "credential-in-url" // the receiver, the URL's parameter, and the key that takes a secret
	OutsideBinding   = "outside-binding"   // the secret, and a description of its use

	UnknownSecondaryKey = "unknown-secondary-key" // the secondary zone, and the TSIG key
	UnknownTransferKey  = "unknown-transfer-key"  // the transfer settings, and the TSIG key
	TwoSecrets          = "two-secrets"           // the TSIG key
	UpdatesReviewed     = "updates-reviewed"      // the review rule, and the TSIG key
)
