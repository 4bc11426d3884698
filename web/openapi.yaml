openapi: 3.1.0
info:
  title: Meridian
  version: v1
  summary: A self-hosted global traffic manager.
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: |
    You can send any request to any node. Nodes forward writes to the leader.

    **Authentication.** Send `Authorization: Bearer TOKEN` with every request.
    The first admin token is the value of `MERIDIAN_TOKEN` at bootstrap. If that is not set, the node generates a token and saves it in `dataDir/admin.token`.
    `/healthz` (the process is running) and `/readyz` (the node has its state and serves DNS) need no token. `/metrics` needs one except from loopback.
    An operation's `x-role` is the lowest role that may normally call it. Its other extensions are internal, and may change.

    **Writes** are atomic. To avoid overwriting a concurrent change, send the `ETag` that you read as `If-Match`.
    To make retries safe on any node, send an `Idempotency-Key`.
    A write returns once every reachable node serves the change and has it on disk, or after 2 seconds.
    Either way, the change is committed. `unpublished` lists the nodes that are behind.

    **Reads** come from the node that you ask. If it is behind the cluster, `X-Behind` says for how many seconds.
    On such a node, deleting one of the cluster's drains with the break-glass token only suspends it there.

    **Errors** use problem JSON (RFC 9457) with a `kind`:

    - `unauthenticated` (401): the token is missing or unknown.
    - `forbidden` (403): the token lacks permission, or the request is cross-site.
    - `bad-request` (400): the path, a parameter, a header or the body is malformed.
    - `invalid` (422): validation failed; `problems` lists every error.
    - `not-found` (404): the object or path does not exist.
    - `method-not-allowed` (405): the path does not support the method; see `Allow`.
    - `not-acceptable` (406): no media type in `Accept` is available.
    - `conflict` (409): the request conflicts with the current state.
    - `unsafe` (409): a safety rule blocks the request; nothing changed.
    - `stale` (412): the revision in `If-Match` is no longer current.
    - `too-large` (413): the body is over its size limit.
    - `unsupported-media` (415): `Content-Type` is missing or not supported.
    - `rate-limited` (429): too many requests; see `Retry-After`.
    - `not-leader`, `unavailable` (503): there is no quorum, or the outcome is unknown; retry with the same `Idempotency-Key`.
    - `unsupported` (501): this version cannot apply the change; upgrade the node.
    - `internal` (500): a bug in Meridian; see the node's log.

    Unknown query parameters and body keys are rejected. A `null` list or mapping, or an empty string, counts as omitted.

    **Generated clients.** `x-default` is the value that the server assumes for an omitted field. It is not written as `default`, because generators would then require or send the field.
    `x-other-content` lists the formats that `Accept` can ask for instead of JSON, so that a generated client has one type for each response.
servers:
  - url: /api/v1
security:
  - token: []
  - session: []
tags:
  - {name: zones, description: 'DNS zones, as master files or JSON.'}
  - {name: config, description: The replicated configuration document and its objects.}
  - {name: notifications, description: Receivers of notifications.}
  - {name: controls, description: 'Operator overrides. A drain removes a target from answers, a share reduces its traffic, and force-up and force-down override its health.'}
  - {name: measured, description: 'Latency, load and signals reported by operators and clients.'}
  - {name: seeing, description: 'DNS answers, endpoint health and cluster status.'}
  - {name: secrets, description: Credentials for monitors and hooks. You can set them but never read them back.}
  - {name: access, description: 'Tokens, users, roles and sessions.'}
  - {name: drafts, description: Changes waiting for review or a canary rollout.}
  - {name: drills, description: 'Drills and real failovers, with their plans and reports.'}
  - {name: history, description: 'Revisions, the audit log, undo and rollback.'}

# operation.go explains x-role, x-class and the other extensions from which the server's table of operations is generated.
paths:
  /zones:
    get:
      operationId: listZones
      tags: [zones]
      x-role: viewer
      x-poll: editions
      summary: List zones
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The zones, in canonical name order.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ZoneList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    get:
      operationId: getZone
      tags: [zones]
      x-role: viewer
      x-class: slow
      x-poll: zones
      x-bulk: true
      summary: Read a zone
      description: 'Returns JSON, or a master file with `Accept: text/dns`. An unchanged zone always returns the same bytes.'
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The whole zone.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content:
            application/json: {schema: {$ref: '#/components/schemas/Zone'}}
          x-other-content:
            text/dns: {schema: {type: string, description: 'A master file (RFC 1035 section 5).'}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putZone
      tags: [zones]
      x-role: editor
      x-scoped: true
      x-bulk: true
      summary: Create or replace a zone
      description: |
        Accepts a master file of up to 256 MiB, without $INCLUDE.
        Any error rejects the whole file; the response gives the line of each error.
        Use `If-Match: "0"` to create only.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: text/dns' --data-binary @example.com.zone -X PUT http://127.0.0.1:8080/api/v1/zones/example.com`
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      requestBody:
        required: true
        content:
          text/dns: {schema: {type: string}}
          application/json: {schema: {$ref: '#/components/schemas/ZoneWrite'}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteZone
      tags: [zones]
      x-role: editor
      x-scoped: true
      x-bulk: true
      summary: Delete a zone
      description: Rejected while a service steers a name in the zone.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/signed:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    get:
      operationId: getSignedZone
      tags: [zones]
      x-role: viewer
      x-class: plan
      x-bulk: true
      summary: Export a zone with its DNSSEC signatures
      description: |
        Returns the zone with its keys, current signatures and denial chain, one record per line.
        Steered names appear as plain records, as in a zone transfer. Compact denial is exported as an NSEC chain.
        An unsigned zone is rejected with 409.
      responses:
        '200':
          description: The signed zone.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content:
            text/dns: {schema: {type: string, description: 'A master file (RFC 1035 section 5).'}}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/delegation:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    get:
      operationId: getDelegation
      tags: [zones]
      x-role: viewer
      x-class: slow
      summary: Check a zone's delegation
      description: |
        Queries up to 4 servers of the parent zone for NS, glue and DS records, then checks that the delegated servers serve the zone.
        Takes up to 5 seconds.
        Skips addresses that `probing.allow` does not permit, except those of the cluster's nodes.
        The `error` of a server that the node cannot ask starts with `not checked`.
        Without network access, `state` is `unknown`.
      parameters:
        - {name: resolver, in: query, description: The IP address of a recursive resolver on port 53. Defaults to the node's resolvers., schema: {type: string}, example: 9.9.9.9}
      responses:
        '200':
          description: The parent's records, compared with the zone.
          content: {application/json: {schema: {$ref: '#/components/schemas/Delegation'}}}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/dnssec:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    get:
      operationId: getDnssec
      tags: [zones]
      x-role: viewer
      x-poll: signing
      summary: Read a zone's DNSSEC status
      description: |
        Shows the state, the keys, what the zone is waiting for, and what you need to do.
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The status. Its ETag is the revision of the signing policy, or 0 without one.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Dnssec'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: signZone
      tags: [zones]
      x-role: editor
      x-scoped: true
      summary: Sign a zone
      description: |
        Stores the signing policy, and signs the zone if it is unsigned. Cancels unsigning that has not finished.
        Without a body, the current policy or the defaults apply.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/SigningPolicy'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: unsignZone
      tags: [zones]
      x-role: editor
      x-scoped: true
      summary: Unsign a zone
      description: |
        Deletes the signing policy and asks the parent to remove the DS records.
        The zone stays signed until they are gone from every server of the parent and from caches.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {name: moved, in: query, description: 'The zone has moved to another provider. Leave its DS records alone, keep signing, and allow deleting the zone one NS TTL and one largest TTL after the parent has stopped delegating to Meridian.', schema: {type: boolean}}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/dnssec/rollovers:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    post:
      operationId: rollZoneKeys
      tags: [zones]
      x-role: editor
      x-scoped: true
      summary: Start a key rollover
      description: |
        Rejected while the zone is signing, rolling or leaving.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RolloverRequest'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/dnssec/override:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    post:
      operationId: overrideSigningWait
      tags: [zones]
      x-role: admin
      summary: Stop waiting for the delegated servers
      description: |
        DS records and rollovers wait while a delegated server would fail validation or cannot be checked, and until former servers have expired from caches.
        This ends that wait, for the servers that the status names now, until the zone is next secure. Rejected if there is no such wait.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/dnssec/import:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    post:
      operationId: importZoneKeys
      tags: [zones]
      x-role: admin
      summary: Import private keys
      description: |
        Signs an unsigned zone with key files from BIND, CoreDNS, Knot DNS or PowerDNS, or with a key backup.
        For a signed zone, it only restores the private halves of keys that are in use.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/KeyImport'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/dnssec/export:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    post:
      operationId: exportZoneKeys
      tags: [zones]
      x-role: admin
      x-class: key
      summary: Back up private keys
      description: |
        The audit log records who exported the keys. Without a leader the export still works, and only the node logs it.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/KeyExport'}}}
      responses:
        '200':
          description: The backup.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/KeyBackup'}}}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/dnssec/foreign:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    post:
      operationId: editForeignKeys
      tags: [zones]
      x-role: admin
      summary: Add or remove another signer's keys
      description: |
        For serving a zone together with another provider (RFC 8901, model 2). Both must use the same algorithm.
        A removed key stays published for the zone's largest TTL, and until the parent has dropped its DS record.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ForeignKeysEdit'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/rrsets:
    parameters: [{$ref: '#/components/parameters/ZonePath'}]
    get:
      operationId: listRRsets
      tags: [zones]
      x-role: viewer
      x-poll: zones
      summary: List the RRsets of a zone
      description: |
        Sorted in canonical name order (RFC 4034 section 6.1), then by type number.
        A page holds up to `limit` RRsets and about 1 MiB.
        Continue until `next` is absent: with `type`, a page can be short or empty even though more follow.
        Each page reads the current zone, so compare ETags to detect changes between pages.
      parameters:
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/Index'}
        - {name: name, in: query, description: 'Filter by owner: a full name (the final dot is optional), or @ for the apex.', schema: {type: string}, example: mail.example.com}
        - {name: type, in: query, description: 'Filter by type, as a mnemonic or TYPE123.', schema: {type: string}, example: MX}
        - {name: after, in: query, description: 'The `next` value from the previous page.', schema: {type: string}, example: mail.example.com./MX}
        - {name: limit, in: query, description: The page size., schema: {type: integer, minimum: 0, maximum: 1000, default: 100}}
      responses:
        '200':
          description: A page. Its ETag is the zone's revision.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/RRsetPage'}}}
        default: {$ref: '#/components/responses/Refused'}
  /zones/{zone}/rrsets/{name}/{type}:
    parameters:
      - {$ref: '#/components/parameters/ZonePath'}
      - {name: name, in: path, required: true, description: 'The owner: a full name (the final dot is optional), or @ for the apex. Encode a slash as %2F.', schema: {type: string}, example: mail.example.com}
      - {name: type, in: path, required: true, description: The type as a mnemonic or TYPE123., schema: {type: string}, example: MX}
    get:
      operationId: getRRset
      tags: [zones]
      x-role: viewer
      x-poll: zones
      summary: Read one RRset
      description: An unchanged RRset always returns the same bytes, even after you write the response back.
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The RRset. Its ETag is the zone's revision.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/RRset'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putRRset
      tags: [zones]
      x-role: editor
      x-scoped: true
      summary: Create or replace an RRset
      description: |
        The body can be up to 1 MiB.
        Rejected if it would make the zone invalid: for example, a CNAME next to other types or at the apex, a second SOA, or a name that a service steers.
        Meridian raises the serial only if the zone has secondaries or takes dynamic updates; otherwise write a new SOA.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/json' -X PUT -d '{"ttl":300,"records":["10 mx1.example.net."]}' http://127.0.0.1:8080/api/v1/zones/example.com/rrsets/mail.example.com/MX`
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RRsetWrite'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteRRset
      tags: [zones]
      x-role: editor
      x-scoped: true
      summary: Delete one RRset
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /changes:
    post:
      operationId: postChanges
      tags: [zones, config, controls]
      x-role: editor
      x-scoped: true
      summary: Apply a batch of changes atomically
      description: |
        Creates one log entry and one revision.
        Changes apply in order, and each sees the result of the previous ones.
        Each change is one of `editZone`, `putZone`, `deleteZone`, `config`, `putObject`, `deleteObject`, `putEndpoint`, `deleteEndpoint`, `putControl` or `deleteControl`.
        The first rejected change fails the batch; the response has a pointer to each error.

        A change's `ifMatch` refers to the state before the batch.
        The `If-Match` header refers to the revision of the whole state, as returned by `GET /zones`.

        The limits are 10,000 changes and 32 MiB.
        Each change to the configuration validates the whole configuration, so their count times the number of objects (including endpoints) must not exceed 1,000,000.
        To write many objects, send one `config` with `merge`.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/json' -d '{"changes":[{"editZone":{"zone":"example.com","prerequisites":[{"require":"rrsetAbsent","name":"new.example.com","type":"A"}],"updates":[{"op":"add","name":"new.example.com","type":"A","ttl":300,"records":["192.0.2.7"]}]}}]}' http://127.0.0.1:8080/api/v1/changes`
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Changes'}}}
      responses:
        '200':
          description: All changes were applied.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ChangesResult'}}}
        default: {$ref: '#/components/responses/Refused'}
  /changes/plan:
    post:
      operationId: planChanges
      tags: [config]
      x-role: viewer
      x-class: plan
      summary: Preview a batch of changes
      description: |
        Takes the same body as `POST /changes` and runs the same checks, but changes nothing. A review rule that would require
        a draft appears as a warning. The viewer role is enough.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Changes'}}}
      responses:
        '200':
          description: The differences and their effect on answers.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ConfigResult'}}}
        default: {$ref: '#/components/responses/Refused'}
  /changes/probe:
    post:
      operationId: probeChanges
      tags: [config]
      x-role: editor
      x-scoped: true
      x-class: plan
      summary: Try the health checks of a batch of changes
      description: |
        Takes the same body as `POST /changes` and needs the same permissions, but stores only an audit entry.
        The nodes probe each new or changed check once, or a sample of 20. A change that would be refused, or that needs
        review, is refused here too, and nothing is probed. Needs feature level 14.
        The trial obeys the bindings of secrets and the rate limits of manual probes.
        Its audit entry has the kind `probe.trial`, with the destinations and the names of the secrets.
        No write tries checks by itself. To do as `meridian apply` does, ask for a `quick` trial, and write unless it has a `refusal`.
      parameters:
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
        - name: X-Trial
          in: header
          description: >-
            `full`, the default, `quick` or `replacement`. A quick trial prefers the checks that could lead to a `refusal`, and limits their timeouts to 10 s.
            It limits those of the others to 2 s.
            `replacement` is a quick trial that also judges the removal of servers, for a tool that has added their successors in an earlier request.
          schema: {type: string}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Changes'}}}
      responses:
        '200':
          description: The result of each check.
          content: {application/json: {schema: {$ref: '#/components/schemas/Trial'}}}
        default: {$ref: '#/components/responses/Refused'}
  /suggestions/service:
    post:
      operationId: suggestService
      tags: [config]
      x-role: viewer
      x-class: read
      summary: Build a service from its name, health check and servers
      description: Changes nothing, so the viewer role is enough. To create it, send the response's `changes` to `POST /changes`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ServiceOutline'}}}
      responses:
        '200':
          description: The new objects.
          content: {application/json: {schema: {$ref: '#/components/schemas/ServiceSuggestion'}}}
        default: {$ref: '#/components/responses/Refused'}
  /suggestions/edit:
    post:
      operationId: suggestEdit
      tags: [config]
      x-role: viewer
      x-class: read
      summary: Build the change that adds, replaces or removes a server, or updates or deletes a service
      description: |
        Changes nothing, so the viewer role is enough.
        Send the response's `changes` to `POST /changes/plan`, `/changes/probe` and `/changes`, or put them in a draft.
        They fail with 412 if an object that they replace has changed meanwhile; then ask again.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/EditOutline'}}}
      responses:
        '200':
          description: The change, and what to know before making it.
          content: {application/json: {schema: {$ref: '#/components/schemas/EditSuggestion'}}}
        default: {$ref: '#/components/responses/Refused'}
  /servers:
    get:
      operationId: listServers
      tags: [seeing]
      x-role: viewer
      x-wide: true
      summary: List servers, with their health and services
      description: |
        A server is the endpoints that have the same region and the same lowest address or hostname. Send `merged=true` to get each server once.
        Without it, a server has one item for each set of addresses that its endpoints have. Sorted by region, then by address.
      parameters:
        - {name: service, in: query, description: 'List only the servers of this service, with their endpoints and health in it.', schema: {type: string}, example: www.example.com}
        - {name: address, in: query, description: List only the servers with this IP address or hostname., schema: {type: string}, example: 192.0.2.10}
        - {name: brief, in: query, description: 'Leave each server''s `services` empty, which is much quicker if thousands of services share servers.', schema: {type: boolean}}
        - {name: merged, in: query, description: 'List each server once, with all its addresses and one state, as the CLI and the UI show it. An endpoint that has only records is then listed too, with an empty `address`.', schema: {type: boolean, x-go-type-skip-optional-pointer: false}}
      responses:
        '200':
          description: The servers.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ServerList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /suggestions/zone:
    post:
      operationId: suggestZone
      tags: [config]
      x-role: viewer
      x-class: read
      summary: Build a zone that the nodes serve
      description: Changes nothing, so the viewer role is enough. To create it, send the response's `changes` to `POST /changes`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ZoneOutline'}}}
      responses:
        '200':
          description: The new zone.
          content: {application/json: {schema: {$ref: '#/components/schemas/ZoneSuggestion'}}}
        default: {$ref: '#/components/responses/Refused'}
  /suggestions/nameservers:
    post:
      operationId: suggestNameservers
      tags: [config]
      x-role: viewer
      x-class: plan
      summary: Build the correction of the zones' nameservers
      description: |
        Gives each nameserver at a node's former address the present one, and adds or removes only those that the request names.
        Changes nothing, so the viewer role is enough. To apply it, send the response's `changes` to `POST /changes`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NameserverOutline'}}}
      responses:
        '200':
          description: The correction.
          content: {application/json: {schema: {$ref: '#/components/schemas/NameserverSuggestion'}}}
        default: {$ref: '#/components/responses/Refused'}
  /suggestions/monitor:
    get:
      operationId: suggestMonitor
      tags: [config]
      x-role: viewer
      summary: Read the monitor that a form starts from
      description: It has the settings that `meridian service create` writes at the cluster's feature level.
      responses:
        '200':
          description: An HTTPS monitor.
          content: {application/json: {schema: {$ref: '#/components/schemas/Monitor'}}}
        default: {$ref: '#/components/responses/Refused'}
  /config:
    get:
      operationId: getConfig
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read the configuration document
      description: 'Returns JSON, or YAML with `Accept: application/yaml`. The same configuration always returns the same bytes.'
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The whole document, with each list sorted by name.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content:
            application/json: {schema: {$ref: '#/components/schemas/Config'}}
          x-other-content:
            application/yaml: {schema: {type: string}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putConfig
      tags: [config]
      x-role: editor
      x-dry-run-role: viewer
      x-scoped: true
      summary: Replace or merge the configuration document
      description: |
        Accepts up to 32 MiB of JSON or YAML, parsed strictly.
        With `dryRun=true`, returns the preview and changes nothing.
        Objects that have an owner, and pools with endpoints that have one, stay even without `merge` (warning `owned-kept`).
        So does a receiver or safety rule that was created at its own path with `If-None-Match: *`, as by `meridian notify add`,
        until a document lists it or it gets an owner (warning `not-pruned`, from feature level 17).
        From level 21, so do the cluster's own rule `keep-names`, and the transfers and secondary zones that no document has written.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/yaml' --data-binary @meridian.yaml -X PUT 'http://127.0.0.1:8080/api/v1/config?dryRun=true'`
      parameters:
        - name: dryRun
          in: query
          description: Preview the change without applying it. Runs every check, including If-Match.
          schema: {type: boolean, default: false}
        - name: merge
          in: query
          description: Keep objects that are not in the document.
          schema: {type: boolean, default: false}
        - name: force
          in: query
          description: Allow deleting more than 10 objects or 20% of a kind, whichever is larger.
          schema: {type: boolean, default: false}
        - {$ref: '#/components/parameters/ReplaceRecords'}
        - {$ref: '#/components/parameters/KeepRecords'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
        - name: X-Document
          in: header
          description: >-
            `file`, the default, or `copy` for an edited copy of the current configuration.
            A copy also deletes what a file leaves with the warning `not-pruned`, and does not end that protection for the objects that it lists.
          schema: {type: string}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/Config'}}
          application/yaml: {schema: {type: string}}
      responses:
        '200':
          description: The result, or the preview for a dry run.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ConfigResult'}}}
        default: {$ref: '#/components/responses/Refused'}
  /regions:
    get:
      operationId: listRegions
      x-object: region
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List regions
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The regions, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/RegionList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /regions/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the region.', schema: {type: string}, example: us-east}]
    get:
      operationId: getRegion
      x-object: region
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a region
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The region. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Region'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putRegion
      x-object: region
      tags: [config]
      x-role: editor
      x-scoped: true
      summary: Create or replace a region
      description: |
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Region'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteRegion
      x-object: region
      tags: [config]
      x-role: editor
      x-scoped: true
      summary: Delete a region
      description: Returns `conflict` if other objects refer to it, and names them.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /providers:
    get:
      operationId: listProviders
      x-object: provider
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List providers
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The providers, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ProviderList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /providers/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the provider.', schema: {type: string}, example: aws}]
    get:
      operationId: getProvider
      x-object: provider
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a provider
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The provider. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Provider'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putProvider
      x-object: provider
      tags: [config]
      x-role: editor
      summary: Create or replace a provider
      description: |
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Provider'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteProvider
      x-object: provider
      tags: [config]
      x-role: editor
      summary: Delete a provider
      description: Returns `conflict` if other objects refer to it, and names them.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /monitors:
    get:
      operationId: listMonitors
      x-object: monitor
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List monitors
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The monitors, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/MonitorList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /monitors/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the monitor.', schema: {type: string}, example: web}]
    get:
      operationId: getMonitor
      x-object: monitor
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a monitor
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The monitor. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Monitor'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putMonitor
      x-object: monitor
      tags: [config]
      x-role: editor
      x-scoped: true
      summary: Create or replace a monitor
      description: |
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Monitor'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteMonitor
      x-object: monitor
      tags: [config]
      x-role: editor
      x-scoped: true
      summary: Delete a monitor
      description: Returns `conflict` if other objects refer to it, and names them.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /pools:
    get:
      operationId: listPools
      x-object: pool
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List pools
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The pools, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PoolList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /pools/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the pool.', schema: {type: string}, example: web-eu}]
    get:
      operationId: getPool
      x-object: pool
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a pool
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The pool. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Pool'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putPool
      x-object: pool
      tags: [config]
      x-role: editor
      x-scoped: true
      summary: Create or replace a pool
      description: |
        Stored endpoints that the body omits are kept if they have an owner other than the pool's (warning `owned-kept`).
        A write that takes the last endpoint from a service is refused (`needs-force`) unless `force` is set.
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/ReplaceRecords'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Pool'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deletePool
      x-object: pool
      tags: [config]
      x-role: editor
      x-scoped: true
      summary: Delete a pool
      description: Returns `conflict` if other objects refer to it, and names them. A pool that holds endpoints of other owners needs `force` (`needs-force`).
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /pools/{name}/endpoints/{endpoint}:
    parameters:
      - {name: name, in: path, required: true, description: 'The name of the pool.', schema: {type: string}, example: web-eu}
      - {name: endpoint, in: path, required: true, description: 'The name of the endpoint.', schema: {type: string}, example: a}
    get:
      operationId: getPoolEndpoint
      tags: [config]
      x-role: viewer
      x-class: feed
      x-poll: config
      summary: Read one endpoint of a pool
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The endpoint. Its ETag is the revision that last changed the pool.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Endpoint'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putPoolEndpoint
      tags: [config]
      x-role: editor
      x-scoped: true
      x-class: feed
      summary: Create or replace one endpoint of a pool
      description: |
        The pool must exist, and the name in the body must match the path. Needs feature level 12.
        The rest of the pool stays as it is, so parallel writers need no `If-Match`; that header takes the pool's revision.
        Use `If-None-Match: *` to create only. Scopes and review rules treat this as a change to the pool.

        Give the endpoint an owner other than the pool's. Otherwise the next write of the pool that omits it deletes it.
      parameters:
        - {$ref: '#/components/parameters/ReplaceRecords'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Endpoint'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deletePoolEndpoint
      tags: [config]
      x-role: editor
      x-scoped: true
      x-class: feed
      summary: Delete one endpoint of a pool
      description: |
        Returns `not-found` if the pool or the endpoint does not exist. Needs feature level 12.
        A pool with an owner may lose its last endpoint, so that its users can be removed in any order. Services then
        use their other pools. A service without any endpoint answers with no records (NODATA), and every write or preview
        that leaves or creates one warns of it (`service-empty`). Show that warning to the user.
        Safety rules still apply, and a service is never left with drained endpoints only.
      parameters:
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /templates:
    get:
      operationId: listTemplates
      x-object: template
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List templates
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The templates, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TemplateList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /templates/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the template.', schema: {type: string}, example: worldwide}]
    get:
      operationId: getTemplate
      x-object: template
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a template
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The template. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Template'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putTemplate
      x-object: template
      tags: [config]
      x-role: editor
      summary: Create or replace a template
      description: |
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/ReplaceRecords'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Template'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteTemplate
      x-object: template
      tags: [config]
      x-role: editor
      summary: Delete a template
      description: Returns `conflict` if other objects refer to it, and names them.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /services:
    get:
      operationId: listServices
      x-object: service
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List services
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The services, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ServiceList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /services/{name}:
    parameters: [{name: name, in: path, required: true, description: The service's first name., schema: {type: string}, example: www.example.com}]
    get:
      operationId: getService
      x-object: service
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a service
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The service. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Service'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putService
      x-object: service
      tags: [config]
      x-role: editor
      x-scoped: true
      summary: Create or replace a service
      description: |
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/ReplaceRecords'}
        - {$ref: '#/components/parameters/KeepRecords'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Service'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteService
      x-object: service
      tags: [config]
      x-role: editor
      x-scoped: true
      summary: Delete a service
      description: Returns `conflict` if other objects refer to it, and names them.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/KeepRecords'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /safety-rules:
    get:
      operationId: listSafetyRules
      x-object: safetyRule
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List safety rules
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The safety rules, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SafetyRuleList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /safety-rules/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the safety rule.', schema: {type: string}, example: keep-one}]
    get:
      operationId: getSafetyRule
      x-object: safetyRule
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a safety rule
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The safety rule. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SafetyRule'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putSafetyRule
      x-object: safetyRule
      tags: [config]
      x-role: editor
      summary: Create or replace a safety rule
      description: |
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SafetyRule'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteSafetyRule
      x-object: safetyRule
      tags: [config]
      x-role: editor
      summary: Delete a safety rule
      description: Returns `conflict` if other objects refer to it, and names them.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /signing-policies:
    get:
      operationId: listSigningPolicies
      x-object: signingPolicy
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List signing policies
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The signing policies, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SigningPolicyList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /signing-policies/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the zone.', schema: {type: string}, example: example.com}]
    get:
      operationId: getSigningPolicy
      x-object: signingPolicy
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a signing policy
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The signing policy. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SigningPolicy'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putSigningPolicy
      x-object: signingPolicy
      tags: [config]
      x-role: editor
      summary: Create or replace a signing policy
      description: |
        The leader signs the zone within seconds. A different algorithm or key scheme starts a rollover.
      parameters: [{$ref: '#/components/parameters/Force'}, {$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/If-None-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SigningPolicy'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteSigningPolicy
      x-object: signingPolicy
      tags: [config]
      x-role: editor
      summary: Delete a signing policy
      description: |
        The zone stays signed with these settings. To unsign it, use `DELETE /zones/{zone}/dnssec`.
      parameters: [{$ref: '#/components/parameters/Force'}, {$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /review-rules:
    get:
      operationId: listReviewRules
      x-object: reviewRule
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List review rules
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The review rules, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ReviewRuleList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /review-rules/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the review rule.', schema: {type: string}, example: four-eyes}]
    get:
      operationId: getReviewRule
      x-object: reviewRule
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a review rule
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The review rule. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ReviewRule'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putReviewRule
      x-object: reviewRule
      tags: [config]
      x-role: editor
      summary: Create a review rule
      description: |
        To change or delete an existing rule, use a draft with the approvals that the rule requires.
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReviewRule'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /secondary-zones:
    get:
      operationId: listSecondaryZones
      x-object: secondaryZone
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List secondary zones
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The secondary zones, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SecondaryZoneList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /secondary-zones/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the secondary zone.', schema: {type: string}, example: example.org}]
    get:
      operationId: getSecondaryZone
      x-object: secondaryZone
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a secondary zone
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The secondary zone. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SecondaryZone'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putSecondaryZone
      x-object: secondaryZone
      tags: [config]
      x-role: editor
      summary: Create or replace a secondary zone
      description: |
        Returns before the transfer, which replaces the records of an existing zone.
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SecondaryZone'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteSecondaryZone
      x-object: secondaryZone
      tags: [config]
      x-role: editor
      summary: Promote a secondary zone
      description: Deletes the settings and stops the transfers. The zone, or each member of a catalog, stays as an ordinary zone, without the records that services hide.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /secondary-status:
    get:
      operationId: listSecondaryStatus
      tags: [zones]
      x-role: viewer
      summary: List the status of all secondary zones
      description: Covers secondary zones, consumed catalogs and their members. The CLI equivalent is `meridian zone secondary status`.
      responses:
        '200': {description: The status., content: {application/json: {schema: {$ref: '#/components/schemas/SecondaryStatusList'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /secondary-zones/{name}/status:
    get:
      operationId: getSecondaryStatus
      tags: [zones]
      x-role: viewer
      summary: Read the status of a secondary zone
      description: Covers secondary zones, consumed catalogs and their members. The CLI equivalent is `meridian zone secondary status`.
      parameters:
        - {name: name, in: path, required: true, description: The name of the zone or catalog., schema: {type: string}, example: example.org}
      responses:
        '200': {description: The status., content: {application/json: {schema: {$ref: '#/components/schemas/SecondaryStatus'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /secondary-zones/{name}/refresh:
    post:
      operationId: refreshSecondaryZone
      tags: [zones]
      x-role: editor
      summary: Refresh a secondary zone now
      description: Returns before the transfer. The status has the result once `pending` is false.
      parameters:
        - {name: name, in: path, required: true, description: The name of the zone or catalog., schema: {type: string}, example: example.org}
        - {name: full, in: query, description: 'Transfer the whole zone, even if its serial is not newer.', schema: {type: boolean}, example: true}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /secondary-zones/{name}/approve:
    post:
      operationId: approveCatalog
      tags: [zones]
      x-role: editor
      summary: Approve the zones that a catalog dropped
      description: Deletes the held zones. Returns `conflict` and deletes nothing if one is in use.
      parameters:
        - {name: name, in: path, required: true, description: The name of the zone or catalog., schema: {type: string}, example: example.org}
        - {name: serial, in: query, required: true, description: The serial of the catalog that you reviewed., schema: {type: integer, format: uint32}, example: 7}
        - {name: keep, in: query, description: Keep the zones as ordinary zones instead., schema: {type: boolean}, example: true}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /secondary-zones/{name}/members/{member}/approve:
    post:
      operationId: admitCatalogMember
      tags: [zones]
      x-role: editor
      summary: Approve a new member of a catalog
      description: Starts transferring a member that is held because it lies below another zone. Its primary then controls all names at and below it.
      parameters:
        - {name: name, in: path, required: true, description: The name of the catalog., schema: {type: string}, example: catalog.example}
        - {name: member, in: path, required: true, description: A zone from the catalog's awaiting list., schema: {type: string}, example: shop.example.com}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /secondary-zones/{name}/remove:
    post:
      operationId: removeSecondaryZone
      tags: [zones]
      x-role: editor
      summary: Delete a secondary zone with its records
      description: For a catalog, deletes all its members. Returns `conflict` and deletes nothing if a zone is in use.
      parameters:
        - {name: name, in: path, required: true, description: The name of the zone or catalog., schema: {type: string}, example: example.org}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /zone-transfers:
    get:
      operationId: listZoneTransfers
      x-object: zoneTransfer
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List zone transfer settings
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The zone transfer settings, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ZoneTransferList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /zone-transfers/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the zone transfer setting.', schema: {type: string}, example: provider}]
    get:
      operationId: getZoneTransfer
      x-object: zoneTransfer
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a zone transfer setting
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The zone transfer setting. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ZoneTransfer'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putZoneTransfer
      x-object: zoneTransfer
      tags: [config]
      x-role: editor
      summary: Create or replace a zone transfer setting
      description: |
        Lets secondaries fetch the zones by AXFR and IXFR. Meridian manages their serials from then on.
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ZoneTransfer'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteZoneTransfer
      x-object: zoneTransfer
      tags: [config]
      x-role: editor
      summary: Delete a zone transfer setting
      description: Secondaries keep their copies until these expire. Serials do not fall back.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /transfers:
    get:
      operationId: listTransfers
      tags: [zones]
      x-role: viewer
      x-class: cluster
      summary: Show the secondaries of transferred zones
      description: |
        Combines what all reachable nodes know: the serial that each secondary last answered, and its last transfer.
        Nodes forget past transfers when they restart.
      parameters:
        - {name: zone, in: query, description: Show only this zone or catalog. The list is empty if it is not transferred., schema: {type: string}, example: example.com}
        - {name: limit, in: query, description: The maximum number of zones., schema: {type: integer, minimum: 0, maximum: 1000, default: 1000}, example: 100}
        - {name: after, in: query, description: The `next` of the previous page., schema: {type: string}, example: example.com}
      responses:
        '200':
          description: One page of zones.
          content: {application/json: {schema: {$ref: '#/components/schemas/TransferStatusList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /drill-plans:
    get:
      operationId: listDrillPlans
      x-object: drillPlan
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List drill plans
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The drill plans, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/DrillPlanList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /drill-plans/{name}:
    parameters: [{name: name, in: path, required: true, description: 'The name of the drill plan.', schema: {type: string}, example: weekly}]
    get:
      operationId: getDrillPlan
      x-object: drillPlan
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a drill plan
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The drill plan. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/DrillPlan'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putDrillPlan
      x-object: drillPlan
      tags: [config]
      x-role: editor
      summary: Create or replace a drill plan
      description: |
        Running drills keep the plan they started with.
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DrillPlan'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteDrillPlan
      x-object: drillPlan
      tags: [config]
      x-role: editor
      summary: Delete a drill plan
      description: Running drills keep the plan they started with.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /drills:
    get:
      operationId: listDrills
      tags: [drills]
      x-role: viewer
      x-poll: drills
      summary: List drill runs
      parameters:
        - {name: open, in: query, description: 'Only runs that have not ended.', schema: {type: boolean}}
        - {name: real, in: query, description: 'List the real failovers instead of the drills.', schema: {type: boolean}}
        - {name: plan, in: query, description: 'Only the runs of this plan.', schema: {type: string}}
        - {name: latest, in: query, description: 'Only the newest matching run of each stored plan.', schema: {type: boolean}}
        - {name: brief, in: query, description: 'Leave `steps`, `checks` and `timeline` empty.', schema: {type: boolean}}
        - {$ref: '#/components/parameters/Newest'}
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/Index'}
      responses:
        '200':
          description: Active runs and the last 200 finished runs, newest first.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/DrillList'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: startDrill
      tags: [drills]
      x-role: operator
      x-class: drill
      summary: Start a drill or a real failover
      description: |
        Only one drill can act on a cluster at a time; starting another returns `conflict`.
        A run first collects any required approvals and runs its preflight checks.
        A failed check ends it.
        A `practice` run does the preflight and schedules the steps, but changes nothing else.
        With `outage` in place of `plan`, the caller must be an editor without scopes, and no review rule may cover drill plans.
        With `real`, a stored plan runs as a [real failover](/docs/operate/failover), which needs a reason and ends any running drill.
        An admin can let its drains break safety rules with `X-Override`.
        The run survives a change of leader.
        Wait for its result with `GET /drills/{id}?until=finished`.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DrillStart'}}}
      responses:
        '201':
          description: The run was created.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/DraftWritten'}}}
        default: {$ref: '#/components/responses/Refused'}
  /outage-preflight:
    get:
      operationId: preflightOutage
      tags: [drills]
      x-role: viewer
      x-class: preview
      summary: Run the preflight checks of a simulated outage that has no stored plan
      description: Creates no run and changes nothing. Waits up to 1 second for the other nodes. Needs feature level 14.
      parameters:
        - {name: outage, in: query, required: true, description: 'A target of the outage. Repeat it for several.', schema: {type: array, items: {type: string}}, example: [region/us-east]}
        - {name: rto, in: query, description: 'The recovery time objective, 1s to 24h.', schema: {type: string}, example: 1m}
      responses:
        '200':
          description: The checks and the planned steps.
          content: {application/json: {schema: {$ref: '#/components/schemas/Preflight'}}}
        default: {$ref: '#/components/responses/Refused'}
  /drill-plans/{name}/preflight:
    parameters: [{name: name, in: path, required: true, description: 'The name of the drill plan.', schema: {type: string}, example: weekly}]
    get:
      operationId: preflightDrill
      tags: [drills]
      x-role: viewer
      x-class: preview
      summary: Run a drill's preflight checks and preview which clients would move
      description: Creates no run and changes nothing. Waits up to 1 second for the other nodes.
      responses:
        '200':
          description: The checks and the planned steps.
          content: {application/json: {schema: {$ref: '#/components/schemas/Preflight'}}}
        default: {$ref: '#/components/responses/Refused'}
  /drill-plans/{name}/failover:
    parameters: [{name: name, in: path, required: true, description: 'The name of the drill plan.', schema: {type: string}, example: weekly}]
    get:
      operationId: previewFailover
      tags: [drills]
      x-role: viewer
      x-class: preview
      summary: Preview a plan as a real failover
      description: Changes nothing, and needs no leader. Waits up to 1 second for the other nodes.
      parameters:
        - {name: run, in: query, description: 'The ID of a real failover of this plan that is under way. The preview is then of its remaining steps, as an approver needs it.', schema: {type: string}}
      responses:
        '200':
          description: The checks, the steps that would run, and their effect on clients.
          content: {application/json: {schema: {$ref: '#/components/schemas/Preflight'}}}
        default: {$ref: '#/components/responses/Refused'}
  /drills/{id}:
    parameters: [{$ref: '#/components/parameters/DrillPath'}]
    get:
      operationId: getDrill
      tags: [drills]
      x-role: viewer
      x-class: status
      x-poll: drills
      summary: Read a run, with its steps and timeline
      parameters: [{$ref: '#/components/parameters/Until'}, {$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The run.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Drill'}}}
        default: {$ref: '#/components/responses/Refused'}
  /drills/{id}/abort:
    parameters: [{$ref: '#/components/parameters/DrillPath'}]
    post:
      operationId: abortDrill
      tags: [drills]
      x-role: operator
      x-class: control
      summary: Abort a drill
      description: Atomically ends the drill's drains and simulated outages. It does not undo the effects of webhooks. The drains of a real failover stay.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /drills/{id}/retry:
    parameters: [{$ref: '#/components/parameters/DrillPath'}]
    post:
      operationId: retryDrillStep
      tags: [drills]
      x-role: operator
      x-class: control
      summary: Retry the step at which a real failover is paused
      description: A webhook gets a new Idempotency-Key, and the response warns if an earlier call may have acted. An admin can add `X-Override`.
      parameters:
        - {name: step, in: query, description: 'The name of the step. Required if several are paused.', schema: {type: string}}
        - {name: force, in: query, description: 'Let a drain take full effect at once, even if its clients have no other working server.', schema: {type: boolean}}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /drills/{id}/skip:
    parameters: [{$ref: '#/components/parameters/DrillPath'}]
    post:
      operationId: skipDrillStep
      tags: [drills]
      x-role: operator
      x-class: control
      summary: Skip a step of a real failover
      description: The run goes on with the later steps. An approval or the preflight cannot be skipped. With `step`, you can also skip a step that is running. A call of its webhook may then still act.
      parameters:
        - {name: step, in: query, description: 'The name of the step. Required if several are paused.', schema: {type: string}}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /drills/{id}/approve:
    parameters: [{$ref: '#/components/parameters/DrillPath'}]
    post:
      operationId: approveDrill
      tags: [drills]
      x-role: operator
      x-class: control
      summary: Approve a waiting drill
      description: You cannot approve a run that you started, or approve twice.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /incidents:
    get:
      operationId: listIncidents
      tags: [seeing]
      x-role: viewer
      x-class: cluster
      summary: List incidents
      description: |
        Lists what real failures did to clients in the last 90 days, including incidents that have not ended.
        Drains and drills are not incidents.
        Each node records what it served. This call merges those records by time, waiting up to 2 seconds, and needs no leader.
      parameters:
        - {name: service, in: query, description: 'Only the incidents of this service, and only their effects on it. It may have been deleted.', schema: {type: string}, example: www.example.com}
        - {name: country, in: query, description: 'Only the incidents that may have moved clients in this country out of their pool, or given them errors.', schema: {type: string}, example: BR}
        - {name: since, in: query, description: Only incidents that had not ended by this time., schema: {type: string, format: date-time}}
        - {name: until, in: query, description: Only incidents that had begun by this time., schema: {type: string, format: date-time}}
        - {name: limit, in: query, description: 'The most incidents to return, up to 1,000. Defaults to 100.', schema: {type: integer}}
      responses:
        '200':
          description: The incidents, newest first, without their timelines, servers, moves, effects and reports.
          content: {application/json: {schema: {$ref: '#/components/schemas/IncidentList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /incidents/{id}:
    parameters: [{name: id, in: path, required: true, description: The incident ID., schema: {type: string}, example: i20260102-030405}]
    get:
      operationId: getIncident
      tags: [seeing]
      x-role: viewer
      x-class: cluster
      summary: Read an incident
      responses:
        '200':
          description: The incident.
          content: {application/json: {schema: {$ref: '#/components/schemas/Incident'}}}
        default: {$ref: '#/components/responses/Refused'}
  /services/{name}/availability:
    parameters: [{name: name, in: path, required: true, description: A name of the service. It may have been deleted., schema: {type: string}, example: www.example.com}]
    get:
      operationId: getAvailability
      tags: [seeing]
      x-role: viewer
      x-class: cluster
      x-wide: true
      summary: Read a service's availability
      description: |
        Returns the time that the service spent in each state, by the probes' findings, and what its automatic failovers cost.
        It merges the records of all nodes, waiting up to 2 seconds. Time that no node recorded is unknown, and never counts as up.
      parameters:
        - {name: over, in: query, description: 'The period, which ends now. The default and the maximum are 90d.', schema: {type: string}, example: 30d}
        - {name: month, in: query, description: 'A calendar month in UTC, such as 2026-01, in place of `over`. The current month ends now. Part of it must be within the last 90 days.', schema: {type: string}}
      responses:
        '200':
          description: The availability, in total and by day.
          content: {application/json: {schema: {$ref: '#/components/schemas/Availability'}}}
        default: {$ref: '#/components/responses/Refused'}
  /reports:
    get:
      operationId: listReports
      tags: [drills]
      x-role: viewer
      x-poll: reports
      summary: List reports
      parameters:
        - {name: kind, in: query, description: 'Only reports of this kind.', schema: {type: string, enum: [drill, failover]}}
        - {name: plan, in: query, description: 'Only the reports of this plan. Its real failovers are left out, unless `kind` is failover.', schema: {type: string}}
        - {name: measured, in: query, description: 'Only reports that have `achieved`.', schema: {type: boolean}}
        - {name: latest, in: query, description: 'Only the newest matching report of each stored plan.', schema: {type: boolean}}
        - {name: from, in: query, description: 'Only the report with this ID, and older ones.', schema: {type: string}}
        - {name: brief, in: query, description: 'Leave out `nodes`, `verdict` and `residual`.', schema: {type: boolean}}
        - {$ref: '#/components/parameters/Newest'}
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/Index'}
      responses:
        '200':
          description: The stored reports, newest first, without steps, checks or timelines.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ReportList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /reports/{id}:
    parameters: [{name: id, in: path, required: true, description: 'The report ID. For a drill, this is the run ID.', schema: {type: string}, example: d17}]
    get:
      operationId: getReport
      tags: [drills]
      x-role: viewer
      summary: Read a report
      description: 'Returns JSON, Markdown (`Accept: text/markdown`), a self-contained page with a chart of the steps (`Accept: text/html`), or JUnit XML for a CI system (`Accept: application/xml`).'
      responses:
        '200':
          description: The report.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content:
            application/json: {schema: {$ref: '#/components/schemas/Report'}}
          x-other-content:
            text/markdown: {schema: {type: string}}
            text/html: {schema: {type: string}}
            application/xml: {schema: {type: string, description: JUnit XML.}}
        default: {$ref: '#/components/responses/Refused'}
  /drafts:
    get:
      operationId: listDrafts
      tags: [drafts]
      x-role: viewer
      x-poll: drafts
      summary: List drafts
      parameters:
        - {name: open, in: query, description: 'Only drafts that are neither published nor withdrawn.', schema: {type: boolean}}
        - {$ref: '#/components/parameters/Newest'}
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/Index'}
      responses:
        '200':
          description: Open drafts and the last 100 published or withdrawn drafts, newest first.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/DraftList'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: createDraft
      tags: [drafts]
      x-role: editor
      summary: Create a draft
      description: |
        Saves a change for review without applying it.
        The change must be valid now and at most 8 MiB.
        It is later published as a whole, unless the same objects have changed in the meantime.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DraftWrite'}}}
      responses:
        '201':
          description: The draft.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/DraftWritten'}}}
        default: {$ref: '#/components/responses/Refused'}
  /drafts/{id}:
    parameters: [{$ref: '#/components/parameters/DraftPath'}]
    get:
      operationId: getDraft
      tags: [drafts]
      x-role: viewer
      x-class: preview
      x-poll: preview
      summary: Read a draft and preview its effect
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The draft, with its preview while it is open.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/DraftShown'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putDraft
      tags: [drafts]
      x-role: editor
      summary: Replace the content of a draft
      description: Bases the draft on the current state and discards its reviews.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/DraftWrite'}}}
      responses:
        '200':
          description: The draft.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/DraftWritten'}}}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: withdrawDraft
      tags: [drafts]
      x-role: editor
      summary: Withdraw a draft
      description: Also ends the draft's canary.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /drafts/{id}/reviews:
    parameters: [{$ref: '#/components/parameters/DraftPath'}]
    post:
      operationId: reviewDraft
      tags: [drafts]
      x-role: editor
      summary: Approve or reject a draft
      description: |
        You cannot approve your own draft.
        Each reviewer's latest review counts.
        A rejection blocks publishing until that reviewer approves or the content changes.
        The `reviewRules` in the configuration define which changes need approval.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ReviewWrite'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /drafts/{id}/publish:
    parameters: [{$ref: '#/components/parameters/DraftPath'}]
    post:
      operationId: publishDraft
      tags: [drafts]
      x-role: editor
      summary: Publish a draft
      description: |
        Applies the draft atomically.
        Returns `stale` if one of its objects has changed since the draft was created, or `unsafe` if a review rule requires more approvals.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /drafts/{id}/canary:
    parameters: [{$ref: '#/components/parameters/DraftPath'}]
    post:
      operationId: startCanary
      tags: [drafts]
      x-role: editor
      summary: Start a canary rollout of a draft
      description: |
        The chosen nodes serve the draft until the canary ends.
        When the time is up, the draft is published everywhere, or waits if `hold` is set.
        The canary rolls back if an `abortWhen` condition is met or the draft no longer applies.
        It survives a change of leader.
        New endpoints in the draft are not probed until it is published.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CanaryWrite'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: endCanary
      tags: [drafts]
      x-role: editor
      summary: Stop a canary and roll its nodes back
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /places:
    get:
      operationId: listPlaces
      x-object: place
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: List places
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The places, sorted by name. The ETag is the revision of the configuration.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PlaceOverrideList'}}}
        '304': {$ref: '#/components/responses/Unchanged'}
        default: {$ref: '#/components/responses/Refused'}
  /places/{name}:
    parameters: [{name: name, in: path, required: true, description: The place's CIDR (encode the slash as %2F) or AS number (AS64500)., schema: {type: string}, example: 192.0.2.0%2F24}]
    get:
      operationId: getPlace
      x-object: place
      tags: [config]
      x-role: viewer
      x-poll: config
      summary: Read a place
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The place. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PlaceOverride'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putPlace
      x-object: place
      tags: [config]
      x-role: editor
      summary: Create or replace a place
      description: |
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PlaceOverride'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deletePlace
      x-object: place
      tags: [config]
      x-role: editor
      summary: Delete a place
      description: Returns `conflict` if other objects refer to it, and names them.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /notifications:
    get:
      operationId: listNotifications
      tags: [notifications]
      x-role: viewer
      x-class: cluster
      summary: List notification receivers and their status
      description: Covers the time since the current leader was elected.
      responses:
        '200': {description: 'The receivers, sorted by name.', content: {application/json: {schema: {$ref: '#/components/schemas/ReceiverStatusList'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /notifications/deliveries:
    get:
      operationId: listDeliveries
      tags: [notifications]
      x-role: viewer
      x-class: cluster
      summary: List notification deliveries
      description: The leader's last 500 messages since its election, newest first. Includes retries and failures.
      parameters: [{$ref: '#/components/parameters/Newest'}]
      responses:
        '200': {description: The deliveries., content: {application/json: {schema: {$ref: '#/components/schemas/DeliveryList'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /notifications/{name}:
    parameters: [{name: name, in: path, required: true, description: The name of the notification receiver., schema: {type: string}, example: oncall}]
    get:
      operationId: getNotification
      x-object: notification
      tags: [notifications]
      x-role: viewer
      x-poll: config
      summary: Read a notification receiver
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The notification receiver. Its ETag is the revision that last changed it.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Receiver'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putNotification
      x-object: notification
      tags: [notifications]
      x-role: editor
      summary: Create or replace a notification receiver
      description: |
        The body can be up to 4 MiB, and its name must match the path.
        Other objects stay unchanged, and the resulting configuration must be valid.
        `If-Match` takes this object's revision, so writes to different objects do not conflict.
        Use `If-None-Match: *` or `If-Match: "0"` to create only.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/If-None-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Receiver'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteNotification
      x-object: notification
      tags: [notifications]
      x-role: editor
      summary: Delete a notification receiver
      description: Returns `conflict` if other objects refer to it, and names them.
      parameters:
        - {$ref: '#/components/parameters/Force'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /notifications/{name}/test:
    post:
      operationId: testNotification
      tags: [notifications]
      x-role: operator
      x-class: slow
      summary: Send a test notification
      description: The leader makes one attempt. Any alert that the test opens is resolved immediately. A failed delivery also returns 200; check `status`.
      parameters: [{name: name, in: path, required: true, description: The name of the receiver., schema: {type: string}, example: oncall}]
      responses:
        '200': {description: The result of the delivery., content: {application/json: {schema: {$ref: '#/components/schemas/Delivery'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /explain:
    get:
      operationId: explain
      tags: [seeing]
      x-role: viewer
      summary: Explain a client's DNS answer
      parameters:
        - {name: name, in: query, required: true, description: The DNS name to query., schema: {type: string}, example: www.example.com}
        - {name: type, in: query, description: 'The RR type, as in dig.', schema: {type: string, default: A}, example: AAAA}
        - name: client
          in: query
          description: |-
            An IP address, an EDNS Client Subnet prefix, a country (`country/DE`), an AS number (`asn/64500` or `AS64500`), or a city
            (`city/Berlin`, `city/CA/London`, `city/US-MA/Springfield`). Defaults to the caller's address.
          schema: {type: string}
          example: 91.10.0.0/24
        - name: source
          in: query
          description: |-
            The IP address that the query comes from, which decides whether a service gives its `inside` answer. `client` is then the query's client subnet.
            By default, a `client` that is an address sends the query itself, the caller sends a prefix, and a place or an AS is outside.
          schema: {type: string}
          example: 10.0.0.53
        - name: assume
          in: query
          description: 'A what-if assumption; repeat for more. Verdicts: `down:TARGET`, `up:TARGET`, `failing:TARGET=PERCENT`. Controls, which take precedence over all others: `drain:TARGET`, `force-up:TARGET`, `force-down:TARGET`, `share:TARGET=PERCENT`. An assumed verdict does not override a control.'
          schema: {type: array, items: {type: string}}
          example: ['down:region/eu-central']
      responses:
        '200':
          description: The distribution of answers and the reasons for it.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content:
            application/json: {schema: {$ref: '#/components/schemas/Explanation'}}
          x-other-content:
            text/plain: {schema: {type: string, description: 'The explanation as readable text. `Accept: text/plain; detail=low` leaves out coordinates, scopes and indexes, and names branches in words.'}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: explainDraft
      tags: [seeing]
      x-role: viewer
      x-class: plan
      summary: Explain a client's DNS answer under a proposed configuration
      description: Simulates merging the document in the body into the configuration. Changes nothing.
      parameters:
        - {name: name, in: query, required: true, description: The DNS name to query., schema: {type: string}, example: www.example.com}
        - {name: type, in: query, description: 'The RR type, as in dig.', schema: {type: string, default: A}, example: AAAA}
        - name: client
          in: query
          description: |-
            An IP address, an EDNS Client Subnet prefix, a country (`country/DE`), an AS number (`asn/64500` or `AS64500`), or a city
            (`city/Berlin`, `city/CA/London`, `city/US-MA/Springfield`). Defaults to the caller's address.
          schema: {type: string}
          example: 91.10.0.0/24
        - name: source
          in: query
          description: |-
            The IP address that the query comes from, which decides whether a service gives its `inside` answer. `client` is then the query's client subnet.
            By default, a `client` that is an address sends the query itself, the caller sends a prefix, and a place or an AS is outside.
          schema: {type: string}
          example: 10.0.0.53
        - name: assume
          in: query
          description: 'A what-if assumption; repeat for more. Verdicts: `down:TARGET`, `up:TARGET`, `failing:TARGET=PERCENT`. Controls, which take precedence over all others: `drain:TARGET`, `force-up:TARGET`, `force-down:TARGET`, `share:TARGET=PERCENT`. An assumed verdict does not override a control.'
          schema: {type: array, items: {type: string}}
          example: ['down:region/eu-central']
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/Config'}}
          application/yaml: {schema: {type: string}}
      responses:
        '200':
          description: The distribution of answers and the reasons for it.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content:
            application/json: {schema: {$ref: '#/components/schemas/Explanation'}}
          x-other-content:
            text/plain: {schema: {type: string, description: 'The explanation as readable text. `Accept: text/plain; detail=low` leaves out coordinates, scopes and indexes, and names branches in words.'}}
        default: {$ref: '#/components/responses/Refused'}
  /answers:
    get:
      operationId: getAnswers
      tags: [seeing]
      x-role: viewer
      x-wide: true
      summary: Show where each country's clients go
      description: |
        Uses this node's state and geographic data.
        With `service`, returns the endpoints that serve each country.
        Without it, returns regions across all services; each service counts by its measured demand.
        Clients are weighted by request counts, else by DNS queries, else by population; `sources` says which.
      parameters:
        - {name: service, in: query, description: The service's first name. Omit it to combine all services., schema: {type: string}, example: www.example.com}
        - {name: type, in: query, description: 'The record type. Requires `service`.', schema: {type: string, default: A}, example: AAAA}
        - {name: inside, in: query, description: 'Show the answers for the service''s inside sources instead of the outside ones. Requires a `service` that has `inside`.', schema: {type: boolean, default: false}, example: false}
        - name: assume
          in: query
          description: Up to 32 what-if assumptions, as in /explain. Requires `service`.
          schema: {type: array, items: {type: string}}
          example: ['down:region/eu-central']
        - {name: draft, in: query, description: Simulate publishing this open draft., schema: {type: string}, example: d17}
      responses:
        '200':
          description: Every country located in the data, largest weight first.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Answers'}}}
        default: {$ref: '#/components/responses/Refused'}
  /capacity:
    get:
      operationId: getCapacity
      tags: [seeing]
      x-role: viewer
      x-class: plan
      summary: Predict the loads after losing a region or provider
      description: |
        Scales the clients' weights to the reported loads. A prediction that needs a load that was not reported is unknown.
        Asks every node for its census, and waits at most a second for them.
      parameters:
        - {name: lose, in: query, description: 'Up to 32 targets to lose, one at a time. By default, every region and provider.', schema: {type: array, items: {type: string}}, example: [region/us-east]}
        - {name: at, in: query, description: 'The loads to use: `now`, or `peak` for the hour of the last seven days that leaves the least headroom.', schema: {type: string, default: now}, example: peak}
        - {name: assume, in: query, description: 'Up to 32 what-if assumptions, as in /explain. With `failing:`, endpoints count as lost if the rate exceeds their maxFailureRate.', schema: {type: array, items: {type: string}}, example: ['drain:region/eu-central']}
        - {name: draft, in: query, description: Simulate publishing this open draft., schema: {type: string}, example: d17}
      responses:
        '200':
          description: A forecast for each loss.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/CapacityReport'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: planCapacity
      tags: [seeing]
      x-role: viewer
      x-class: plan
      summary: Predict the loads after a loss, with a draft document
      description: Like GET, but as if the document in the body were merged into the configuration. Changes nothing.
      parameters:
        - {name: lose, in: query, description: 'Up to 32 targets to lose, one at a time. By default, every region and provider.', schema: {type: array, items: {type: string}}, example: [region/us-east]}
        - {name: at, in: query, description: 'The loads to use: `now`, or `peak` for the hour of the last seven days that leaves the least headroom.', schema: {type: string, default: now}, example: peak}
        - {name: assume, in: query, description: 'Up to 32 what-if assumptions, as in /explain. With `failing:`, endpoints count as lost if the rate exceeds their maxFailureRate.', schema: {type: array, items: {type: string}}, example: ['drain:region/eu-central']}
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/Config'}}
          application/yaml: {schema: {type: string}}
      responses:
        '200':
          description: A forecast for each loss.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/CapacityReport'}}}
        default: {$ref: '#/components/responses/Refused'}
  /geo/lookup:
    get:
      operationId: lookupPlace
      tags: [seeing]
      x-role: viewer
      summary: Locate an IP address
      description: |
        Uses this node's geographic data and overrides.
        An IPv6 address that embeds an IPv4 address (IPv4-mapped, NAT64, Teredo, 6to4) is located by the IPv4 address.
        If you display the result, also display the attribution of its databases.
      parameters:
        - {name: address, in: query, required: true, description: An IPv4 or IPv6 address., schema: {type: string}, example: 91.10.0.1}
      responses:
        '200':
          description: The location. Unknown fields are omitted.
          content: {application/json: {schema: {$ref: '#/components/schemas/Where'}}}
        default: {$ref: '#/components/responses/Refused'}
  /geo/cities:
    get:
      operationId: listCities
      tags: [seeing]
      x-role: viewer
      summary: Search for cities
      description: |
        Searches the built-in list from GeoNames (CC BY 4.0): cities of 100,000 people or more, and the three largest of each country.
        Without `q` or `near`, returns the largest cities.
      parameters:
        - {name: q, in: query, description: 'The start of the name, or of a word in it. Case and accents are ignored.', schema: {type: string}, example: sao}
        - {name: near, in: query, description: 'Sort by distance from this point, given as `LAT,LON` in degrees.', schema: {type: string}, example: '50.1,8.7'}
        - {name: limit, in: query, description: The maximum number of cities to return., schema: {type: integer, minimum: 1, maximum: 1000, default: 10}}
      responses:
        '200':
          description: The matching cities.
          content: {application/json: {schema: {$ref: '#/components/schemas/CityList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /geo/points:
    get:
      operationId: listPoints
      tags: [seeing]
      x-role: viewer
      summary: List the coordinates of regions
      description: Returns coordinates for every region that has a place, including airport codes and cloud regions. The ETag is the configuration's revision.
      responses:
        '200':
          description: The points, sorted by name.
          headers: {ETag: {$ref: '#/components/headers/ETag'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PointList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /controls:
    get:
      operationId: listControls
      tags: [controls]
      x-role: viewer
      x-class: status
      x-poll: controls
      summary: List controls
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The controls, oldest first.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ControlList'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: createControl
      tags: [controls]
      x-role: operator
      x-scoped: true
      x-break-glass: true
      x-class: drain
      summary: Create a control
      description: |
        Returns `unsafe` if the control would drain all endpoints of a service or break a safety rule.
        Each problem names the `rule` and how to satisfy it.
        Without `force`, it also returns `unsafe`, with the code `needs-force`, for an immediate drain that would move clients from
        working servers to none that work, and for a drain that starts now and sends clients out of a region that has the alarm `regions-split`.
        With `dryRun=true`, returns the same error or 200, and changes nothing.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/json' -d '{"target":"region/us-east","action":"drain","reason":"maintenance","expiresIn":"2h"}' http://127.0.0.1:8080/api/v1/controls`
      parameters:
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
        - {name: dryRun, in: query, description: Check the control without creating it., schema: {type: boolean, default: false}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ControlRequest'}}}
      responses:
        '200':
          description: 'Dry run: the control is allowed.'
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ControlRehearsal'}}}
        '201':
          description: The control is active. `window` shows which nodes have published it and when cached answers expire.
          headers:
            Location: {description: The URL of the control., schema: {type: string}}
            ETag: {$ref: '#/components/headers/ETag'}
            X-Index: {$ref: '#/components/headers/X-Index'}
          content: {application/json: {schema: {$ref: '#/components/schemas/ControlCreated'}}}
        default: {$ref: '#/components/responses/Refused'}
  /targets:
    get:
      operationId: listTargets
      tags: [controls]
      x-role: viewer
      x-class: status
      summary: List what a control can apply to
      description: An IP address is a target too, but is not listed. This request never waits for large reads, as `GET /config` may.
      responses:
        '200':
          description: The targets.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TargetList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /ended-drains:
    get:
      operationId: listEndedDrains
      tags: [controls]
      x-role: viewer
      x-class: status
      summary: List the drains that ended with their endpoints
      description: |
        A drain of an endpoint or address ends once its creator, or `removeAfter`, has deleted its last endpoint and its TTL window has closed.
        An operator's drain of a registered server ends once that has been gone for its `removeAfter`, but returns if the machine does.
        The last 1,000 drains of each kind are remembered, and undraining one of them still succeeds.
      responses:
        '200':
          description: The drains.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/EndedDrainList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /controls/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The control's ID., schema: {type: string}, example: c17}
    get:
      operationId: getControl
      tags: [controls]
      x-role: viewer
      x-class: status
      x-poll: controls
      summary: Read a control and its progress
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The control, which nodes have published it, and when cached answers expire. Each request contacts the nodes.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Control'}}}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteControl
      tags: [controls]
      x-role: operator
      x-scoped: true
      x-break-glass: true
      x-class: control
      summary: End a drain, share or forced state
      description: |
        Ends the control immediately, or with `over` in ten equal steps, and then deletes it.
        Returns `unsafe` if a control that it overrides would then cause harm.
      parameters: [{name: over, in: query, description: 'End it gradually over this time, 9s to 168h. Immediate by default. For drains and shares only.', schema: {$ref: '#/components/schemas/Duration'}, example: 10m}, {$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}, {$ref: '#/components/parameters/X-Override'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /safety:
    get:
      operationId: getSafety
      tags: [controls]
      x-role: viewer
      x-poll: safety
      x-wide: true
      summary: Show the status of safety rules and which targets can be drained
      description: |
        In a very large configuration, the drain of each region and provider is not tested.
        That is so if the number of services, multiplied by the number of regions and providers, exceeds 100,000, or if a rule has `maxLoad` and there are over 1,000 services.
        Example: `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" http://127.0.0.1:8080/api/v1/safety`
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: Each rule, and each region and provider that could be drained.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SafetyReport'}}}
        default: {$ref: '#/components/responses/Refused'}
  /switches:
    get:
      operationId: listSwitches
      tags: [controls]
      x-role: viewer
      x-class: status
      x-poll: switches
      summary: List switches
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: Every switch that has been set, sorted by name.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SwitchList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /switches/{name}:
    parameters:
      - {name: name, in: path, required: true, description: 'The switch''s name: 1 to 63 letters, digits, dots, dashes and underscores.', schema: {type: string}, example: change-window}
    put:
      operationId: putSwitch
      tags: [controls]
      x-role: editor # an operator who may drain must not also be able to open the gate
      x-class: control
      summary: Turn a switch on or off
      description: |
        Requires the editor role, so that an operator cannot both open a gate and drain.
        The limit is 1,000 switches.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/json' -X PUT -d '{"on":true,"reason":"CHG-4711"}' http://127.0.0.1:8080/api/v1/switches/change-window`
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SwitchPut'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteSwitch
      tags: [controls]
      x-role: editor # an operator who may drain must not also be able to open the gate
      x-class: control
      summary: Delete a switch
      description: A deleted switch counts as off. You cannot delete a switch that a safety rule uses.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /windows:
    get:
      operationId: listWindows
      tags: [controls]
      x-role: viewer
      summary: List endpoints removed from answers, with their TTL windows
      description: |
        Covers every cause: drains and other controls, verdicts (automatic failover), configuration changes and island mode.
        Collects from all nodes; each keeps its last 1,000 across restarts.
        The CLI equivalent is `meridian get windows`.
      parameters:
        - {name: open, in: query, description: 'Only those whose `closesAt` is still to come.', schema: {type: boolean}}
        - {$ref: '#/components/parameters/Newest'}
      responses:
        '200':
          description: The departures, newest first.
          content: {application/json: {schema: {$ref: '#/components/schemas/DepartureList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /primaries:
    get:
      operationId: listPrimaries
      tags: [seeing]
      x-role: viewer
      summary: List the primary of each database pool
      description: |
        Covers pools whose monitor reports database roles.
        The CLI equivalent is `meridian get primaries`.
      responses:
        '200':
          description: The primaries.
          content: {application/json: {schema: {$ref: '#/components/schemas/PrimaryList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /observations:
    put:
      operationId: putObservations
      tags: [controls]
      x-role: observer
      x-scoped: true
      x-class: feed
      x-fleet: true
      summary: Submit client observations
      description: |
        Submit samples from query logs or endpoint access logs, as JSON or as one Observation per line (`application/x-ndjson`).
        A caller with scopes may send them only for the endpoints and services in those.
        A request holds up to 10,000 observations and is all or nothing.
        The node truncates clients to a /24 (IPv4) or /56 (IPv6).
        It keeps up to 100,000 ten-second buckets (about 30 MiB) for 24 hours and drops the oldest first.
        Observations stay in memory: they are not replicated and are lost when the node stops. The cluster remembers only their sources.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/json' -X PUT -d '{"observations":[{"client":"91.10.3.77","endpoint":"192.0.2.10","count":3,"source":"nginx"}]}' http://127.0.0.1:8080/api/v1/observations`
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/Observations'}}
          application/x-ndjson: {schema: {type: string}}
      responses:
        '202':
          description: This node stored the observations. You can query them through any node.
          content: {application/json: {schema: {$ref: '#/components/schemas/ObservationsTaken'}}}
        default: {$ref: '#/components/responses/Refused'}
  /controls/{id}/verdict:
    parameters:
      - {name: id, in: path, required: true, description: The drain's ID., schema: {type: string}, example: c17}
    get:
      operationId: getVerdict
      tags: [controls]
      x-role: viewer
      x-class: status
      summary: Ask whether a drained target can be powered off
      description: This is the control's `verdict`, by a threshold of your own.
      parameters:
        - {name: below, in: query, description: 'The share of its earlier rate that each row must be below. Without it and floor, the drain''s own threshold applies.', schema: {type: string}, example: 2%}
        - {name: floor, in: query, description: 'A rate that passes whatever its share is, in each row''s own unit. 0 by default.', schema: {type: number, format: double}, example: 0.5}
      responses:
        '200':
          description: The verdict. Each request contacts the nodes.
          content: {application/json: {schema: {$ref: '#/components/schemas/DrainVerdict'}}}
        default: {$ref: '#/components/responses/Refused'}
  /sources:
    get:
      operationId: listSources
      tags: [measured]
      x-role: viewer
      summary: List the sources of traffic data
      responses:
        '200':
          description: The access logs, loads and sidecars that have reported, the silent ones first.
          content: {application/json: {schema: {$ref: '#/components/schemas/SourceList'}}}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: forgetSource
      tags: [measured]
      x-role: operator
      x-scoped: true
      summary: Forget a source of traffic data
      description: Drains no longer wait for the source, until it reports again. A sidecar is forgotten with its logs. It needs feature level 13.
      parameters:
        - {name: id, in: query, required: true, description: The source's ID., schema: {type: string}, example: load/region/us-east}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /probe-traits:
    get:
      operationId: getProbeTraits
      tags: [controls]
      x-role: observer
      x-scoped: true
      x-class: poll
      summary: Learn how to recognize probes in an access log
      parameters:
        - {name: service, in: query, description: 'The service that the log is for, to check that it exists.', schema: {type: string}, example: www.example.com}
        - {name: endpoint, in: query, description: 'The ID, address or host name of the endpoint that writes the log.', schema: {type: string}, example: 192.0.2.10}
      responses:
        '200':
          description: What probes ask for, and where they come from.
          content: {application/json: {schema: {$ref: '#/components/schemas/ProbeTraits'}}}
        default: {$ref: '#/components/responses/Refused'}
  /drained:
    get:
      operationId: getDrained
      tags: [controls]
      x-role: drain-status
      x-class: poll
      summary: Tell a server whether to close its connections
      description: |
        A server polls this to learn when to close its clients' connections. A token with the drain-status role can call nothing else.
        Follow `close`, treat every error as false, and never let the answer affect a health check.
        The node answers even without a leader.
      parameters:
        - {name: endpoint, in: query, required: true, description: 'The endpoint''s ID, address or host name. Ask by address for a whole machine: that covers all endpoints that share it, whereas an ID ignores the others.', schema: {type: string}, example: endpoint/web-us-east/a}
      responses:
        '200':
          description: Whether the server should send its clients away.
          content: {application/json: {schema: {$ref: '#/components/schemas/DrainStatus'}}}
        default: {$ref: '#/components/responses/Refused'}
  /sidecar/check-in:
    post:
      operationId: checkInSidecar
      tags: [measured]
      x-role: sidecar
      x-class: poll
      x-fleet: true
      summary: Report a sidecar's jobs, and learn whether to close connections
      description: |
        Like the other routes under `/sidecar`, this is for `meridian sidecar`, and needs a token with the role sidecar.
        The cluster remembers the sidecar, and warns if it stops checking in. The node answers even without a leader.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SidecarReport'}}}
      responses:
        '200':
          description: What the sidecar should do.
          content: {application/json: {schema: {$ref: '#/components/schemas/SidecarOrders'}}}
        default: {$ref: '#/components/responses/Refused'}
  /sidecar/sites:
    get:
      operationId: getSites
      tags: [measured]
      x-role: sidecar
      x-class: poll
      summary: Learn how clients ask a server, in order to check its logs
      parameters:
        - {name: server, in: query, required: true, description: 'The address or host name of the server, or the ID of one endpoint.', schema: {type: string}, example: 192.0.2.11}
      responses:
        '200':
          description: The server's services and monitors.
          content: {application/json: {schema: {$ref: '#/components/schemas/ServerSites'}}}
        default: {$ref: '#/components/responses/Refused'}
  /sidecar/register:
    post:
      operationId: registerServer
      tags: [config]
      x-role: sidecar
      x-class: feed
      summary: Add a server to a pool, as a member of the token's fleet
      description: |
        A new endpoint gets the owner `sidecar:FLEET` and a `removeAfter` of 10 minutes. An existing one keeps all but its addresses.
        Another server of the fleet with one of the addresses is replaced, and passes on its drains. The fleet's own drain of the server ends.
        A new machine also replaces, in any pool, a server with its address that has been down for its `removeAfter`, and inherits nothing from it.
        It needs the scope of the pool, and of any secret that the pool's monitors send. Repeating it changes nothing.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/FleetServer'}}}
      responses:
        '200':
          description: The server is registered.
          content: {application/json: {schema: {$ref: '#/components/schemas/FleetResult'}}}
        default: {$ref: '#/components/responses/Refused'}
  /sidecar/drain:
    post:
      operationId: drainServer
      tags: [controls]
      x-role: sidecar
      x-class: leave
      summary: Drain a server of the token's fleet, and learn whether its clients have left
      description: Repeat the request until `left` is true. Only the first creates a drain, which ends after the server is removed.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/FleetServer'}}}
      responses:
        '200':
          description: The server is drained.
          content: {application/json: {schema: {$ref: '#/components/schemas/FleetDrain'}}}
        default: {$ref: '#/components/responses/Refused'}
  /sidecar/reboot:
    post:
      operationId: drainForReboot
      tags: [controls]
      x-role: sidecar
      x-class: leave
      summary: Drain a server for a reboot, and learn whether its clients have left
      description: |
        Repeat the request until `left` is true. It drains the server in each pool for which the token has the scope `reboot/POOL`, unless the server is down or drained there, or belongs to the token's fleet.
        Such a drain gives way, obeys the safety rules and expires after 20 minutes. Repeating the request does not extend it.
        It is refused in a pool that steers by role, and beyond a third of a pool's servers, though one is always allowed.
        Needs feature level 18.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RebootingServer'}}}
      responses:
        '200':
          description: 'The server is drained, or needs no drain.'
          content: {application/json: {schema: {$ref: '#/components/schemas/FleetDrain'}}}
        default: {$ref: '#/components/responses/Refused'}
  /sidecar/return:
    post:
      operationId: returnFromReboot
      tags: [controls]
      x-role: sidecar
      x-class: leave
      summary: End a server's drains for a reboot
      description: Ends those that are older than `uptime`, if probes that began since then have passed. Repeat the request while check-ins answer `rebooting`.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RebootingServer'}}}
      responses:
        '200':
          description: Whether a drain was ended.
          content: {application/json: {schema: {$ref: '#/components/schemas/FleetResult'}}}
        default: {$ref: '#/components/responses/Refused'}
  /sidecar/remove:
    post:
      operationId: removeServer
      tags: [config]
      x-role: sidecar
      x-class: feed
      summary: Remove a server that the token's fleet has drained
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/FleetServer'}}}
      responses:
        '200':
          description: The server is removed.
          content: {application/json: {schema: {$ref: '#/components/schemas/FleetResult'}}}
        default: {$ref: '#/components/responses/Refused'}
  /residual:
    get:
      operationId: getResidual
      tags: [controls]
      x-role: viewer
      x-class: status
      summary: List clients that still use drained endpoints
      description: |
        Lists clients observed (`PUT /observations`) at drained endpoints after the TTL window closed.
        Typical causes are resolvers that extend TTLs and programs that never resolve again.
        Collects from all nodes.
        Pass `control`, or `target` with `since`.
      parameters:
        - {name: control, in: query, description: 'Use this control''s target, starting when its TTL window closed.', schema: {type: string}, example: c17}
        - {name: target, in: query, description: 'region/NAME, provider/NAME, az/REGION/AZ, pool/NAME, endpoint/POOL/NAME or service/NAME.', schema: {type: string}, example: region/us-east}
        - {name: since, in: query, description: 'The start time for `target`, such as 2026-01-02T03:04:05Z.', schema: {type: string, format: date-time}}
      responses:
        '200':
          description: The clients, most frequent first.
          content: {application/json: {schema: {$ref: '#/components/schemas/ResidualList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /latency:
    get:
      operationId: listLatency
      tags: [measured]
      x-role: viewer
      x-class: poll # a feed's command reads before it writes
      x-poll: latency
      summary: List measured latencies
      description: |
        Sorted alphabetically by subject.
        Continue until `next` is absent.
        Each page reads the current state.
      parameters:
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/Index'}
        - {name: subject, in: query, description: 'Filter by subject, written as in the response: a network, country/DE or asn/64500.', schema: {type: string}, example: country/DE}
        - {name: after, in: query, description: 'The `next` value from the previous page.', schema: {type: string}, example: 192.0.2.0/24}
        - {name: limit, in: query, description: The page size., schema: {type: integer, minimum: 0, maximum: 1000, default: 100}}
      responses:
        '200':
          description: A page.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/LatencyPage'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putLatency
      tags: [measured]
      x-role: operator
      x-scoped: true
      x-class: feed
      summary: Submit measured latencies
      description: |
        Each measurement replaces the one for the same clients and region; others stay.
        The request is all or nothing.
        The limits are 10,000 measurements per request, 100,000 subjects in total and 64 regions per subject.
        To delete a subject, send a measurement that names only the clients.
        Latencies are not configuration and create no revision.
        Networks are stored in their plain form, so 192.0.2.7/24 becomes 192.0.2.0/24, and an IPv4-mapped network becomes IPv4.
        The leader removes expired values, so nothing expires while there is no leader.
        Deleting a region deletes its latencies.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/json' -X PUT -d '{"measurements":[{"client":"192.0.2.0/24","region":"us-east","ms":12.5},{"country":"DE","region":"eu-central","ms":9}]}' http://127.0.0.1:8080/api/v1/latency`
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/LatencyPut'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /load/peaks:
    delete:
      operationId: retractLoad
      tags: [measured]
      x-role: operator
      x-scoped: true
      summary: Retract a mistaken load
      description: Drops the recorded peaks in which the target's load was above a value, and its current load if that is. It needs feature level 13.
      parameters:
        - {name: target, in: query, required: true, description: The target of the load., schema: {type: string}, example: region/us-east}
        - {name: above, in: query, required: true, description: The highest load to keep., schema: {type: number, format: double}, example: 5000}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /load:
    get:
      operationId: listLoad
      tags: [measured]
      x-role: viewer
      x-class: poll # a feed's command reads before it writes
      x-poll: load
      summary: List loads
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: All loads that have not expired, sorted by target.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/LoadList'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putLoad
      tags: [measured]
      x-role: operator
      x-scoped: true
      x-class: feed
      summary: Report load
      description: |
        Each value replaces the load of its target; others stay.
        The request is all or nothing, and the limit is 10,000 loads.
        Loads are not configuration and create no revision.
        The leader removes expired values, so nothing expires while there is no leader.
        Deleting an object deletes its load.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/json' -X PUT -d '{"loads":[{"target":"pool/web-us-east","value":850,"maxAge":"1m"}]}' http://127.0.0.1:8080/api/v1/load`
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/LoadPut'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /signals:
    get:
      operationId: listSignals
      tags: [measured]
      x-role: viewer
      x-poll: signals
      summary: List signals
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: All signals, including stale ones, sorted by name.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SignalList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /signals/{name}:
    parameters:
      - {name: name, in: path, required: true, description: 'The signal''s name: 1 to 63 letters, digits, dots, dashes and underscores.', schema: {type: string}, example: billing-ok}
    get:
      operationId: getSignal
      tags: [measured]
      x-role: viewer
      x-class: poll # a feed's command reads before it writes
      x-poll: signals
      summary: Read a signal
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The latest value and when it goes stale.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Signal'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putSignal
      tags: [measured]
      x-role: operator
      x-scoped: true
      x-class: feed
      summary: Set a signal
      description: |
        Monitors of kind `signal` turn this value into verdicts.
        The value is valid for `maxAge`; refresh it about three times in that period.
        Once it is stale, each monitor follows its `whenStale` setting.
        You can set a signal before any monitor uses it.
        The limit is 1,000 signals.
        Signals are not configuration and create no revision.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/json' -X PUT -d '{"status":"down","maxAge":"5m","reason":"error budget is spent"}' http://127.0.0.1:8080/api/v1/signals/billing-ok`
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SignalPut'}}}
      responses:
        '200':
          description: The signal was set.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SignalWritten'}}}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteSignal
      tags: [measured]
      x-role: operator
      x-scoped: true
      x-class: feed
      summary: Delete a signal
      description: Monitors treat the signal as never set and follow their `whenStale` setting.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /beacons:
    post:
      operationId: postBeacon
      tags: [measured]
      x-role: operator
      x-scoped: true
      x-class: feed
      summary: Submit one client's latency measurements
      description: |
        Accepts any volume of measurements from browsers and apps.
        The node groups them by region and network (/24 for IPv4, /48 for IPv6; embedded IPv4 counts as IPv4), up to 50,000 groups.
        Once a minute, it stores the median of each group's last 16 values, if that moved by more than 10% and more than 2 ms.
        The median is blended with the old value, whose weight halves every hour.
        Beacons steer by AS and country, once 10 networks have measured both of two regions. They never replace a time set with PUT.
        Values not yet stored are lost when the node stops.
        Example:
        `curl -H "Authorization: Bearer $MERIDIAN_TOKEN" -H 'Content-Type: application/json' -d '{"client":"91.10.3.77","measurements":[{"region":"us-east","ms":43.2}]}' http://127.0.0.1:8080/api/v1/beacons`
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Beacon'}}}
      responses:
        '202':
          description: Accepted, but not yet in the cluster state.
          content: {application/json: {schema: {$ref: '#/components/schemas/BeaconTaken'}}}
        default: {$ref: '#/components/responses/Refused'}
  /health:
    get:
      operationId: listHealth
      tags: [seeing]
      x-role: viewer
      x-poll: health
      x-wide: true
      summary: List endpoint health
      description: |
        Sorted by pool, then in document order.
        Without `limit`, returns all matches.
        Otherwise continue until `next` is absent.
        Each page reads the current state.
      parameters:
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/Index'}
        - {name: state, in: query, description: Filter by a comma-separated list of states., schema: {type: string, pattern: '^(up|degraded|down|drained|unknown)(,(up|degraded|down|drained|unknown))*$'}, example: 'down,degraded'}
        - {name: pool, in: query, description: Filter by a comma-separated list of pools., schema: {type: string}, example: 'web-us-east,web-eu'}
        - {name: region, in: query, description: Filter by region., schema: {type: string}, example: us-east}
        - {name: monitor, in: query, description: Filter by monitor., schema: {type: string}, example: web}
        - {name: q, in: query, description: 'Search terms. Each must appear in the ID, region, state, reason, cause or addresses. A whole IP address must match exactly.', schema: {type: string, maxLength: 200}, example: us-east}
        - {name: after, in: query, description: 'The `next` value from the previous page.', schema: {type: string}, example: endpoint/web-us-east/a}
        - {name: limit, in: query, description: The page size. Omit it to get all endpoints., schema: {type: integer, minimum: 0, maximum: 1000}}
      responses:
        '200':
          description: Endpoints with verdicts and the reports behind them.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/HealthList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /pool-health:
    get:
      operationId: listPoolHealth
      tags: [seeing]
      x-role: viewer
      x-poll: health
      x-wide: true
      summary: Count endpoints by pool and state
      description: A compact summary for lists of services or regions, even with many endpoints.
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: One entry per pool and region, sorted by pool name.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PoolHealthList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /certificates:
    get:
      operationId: listCertificates
      tags: [seeing]
      x-role: viewer
      summary: List endpoint certificates
      description: 'Lists the certificates seen by this node''s HTTP and TLS probes. Other nodes may see different ones; GET /health/{endpoint} shows each vantage''s view.'
      parameters:
        - {name: limit, in: query, description: 'The maximum number of results, 1 to 1,000.', schema: {type: integer, default: 1000}}
      responses:
        '200':
          description: The certificates, earliest expiry first.
          content: {application/json: {schema: {$ref: '#/components/schemas/CertificateList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /health/{endpoint}:
    get:
      operationId: getHealth
      tags: [seeing]
      x-role: viewer
      x-class: cluster
      x-poll: health
      summary: Read an endpoint's health and probe results
      description: Waits up to 1 second for the other vantages. Any that do not respond are listed with an error.
      parameters:
        - {$ref: '#/components/parameters/Wait'}
        - {$ref: '#/components/parameters/Index'}
        - name: endpoint
          in: path
          required: true
          description: POOL/ENDPOINT, or the full ID. Slashes can be literal or %2F.
          schema: {type: string}
          example: web-us-east/a
      responses:
        '200':
          description: The verdicts, votes, latest probe results and controls.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/EndpointHealth'}}}
        default: {$ref: '#/components/responses/Refused'}
  /health/{endpoint}/history:
    get:
      operationId: getHealthHistory
      tags: [seeing]
      x-role: viewer
      x-class: cluster
      summary: Read an endpoint's health history
      description: |
        Collects history from all nodes, waiting up to 2 seconds.
        Each node stores 10-second points for 2 hours, 1-minute points for 2 days and hourly points for 90 days on its own disk.
        The verdict timeline comes from this node, with gaps filled from the others.
        Each node also returns its own measurements, timed by its own clock; agents keep no history.
        Returns up to 1,000 steps.
      parameters:
        - name: endpoint
          in: path
          required: true
          description: POOL/ENDPOINT, or the full ID. Slashes can be literal or %2F.
          schema: {type: string}
          example: web-us-east/a
        - {name: from, in: query, description: 'The start time, at most 90 days ago. Defaults to 24 hours before `to`.', schema: {type: string, format: date-time}}
        - {name: to, in: query, description: The end time. Defaults to now., schema: {type: string, format: date-time}}
        - {name: step, in: query, description: 'The minimum time per point. Defaults to the finest stored resolution that fits in 1,000 points.', schema: {type: string}, example: 1m}
      responses:
        '200':
          description: 'For each check: the verdict timeline, the measurements and the verdict changes.'
          content: {application/json: {schema: {$ref: '#/components/schemas/EndpointHistory'}}}
        default: {$ref: '#/components/responses/Refused'}
  /health/{endpoint}/probe:
    post:
      operationId: probeEndpoint
      tags: [seeing]
      x-role: operator
      x-scoped: true
      x-class: slow
      summary: Probe an endpoint now
      description: |
        Runs the endpoint's monitor once at one vantage, subject to `probing.allow`.
        The result does not affect verdicts.
        The limits are one probe per endpoint per second and ten at a time per node; beyond that, returns 429.
        A failed probe also returns 200; check `evidence.ok`.
      parameters:
        - name: endpoint
          in: path
          required: true
          description: POOL/ENDPOINT, or the full ID. Slashes can be literal or %2F.
          schema: {type: string}
          example: web-us-east/a
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ProbeRequest'}}}
      responses:
        '200':
          description: The probe result.
          content: {application/json: {schema: {$ref: '#/components/schemas/ProbeResult'}}}
        default: {$ref: '#/components/responses/Refused'}
  /health/{endpoint}/resume:
    post:
      operationId: resumeEndpoint
      tags: [controls]
      x-role: operator
      x-scoped: true
      x-class: control
      summary: Resume an endpoint
      description: |
        A monitor with `resume: manual` keeps a failed endpoint down (`waits: operator`) until you resume it.
        The endpoint then comes up as soon as the vantages agree that it is healthy.
        Returns `conflict` if no such monitor is holding it down.
        The reason is stored with the change.
      parameters:
        - name: endpoint
          in: path
          required: true
          description: POOL/ENDPOINT, or the full ID. Slashes can be literal or %2F.
          schema: {type: string}
          example: web-us-east/a
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ResumeRequest'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /queries:
    get:
      operationId: getQueries
      tags: [seeing]
      x-role: viewer
      x-class: cluster
      summary: Read sampled DNS queries
      description: |
        Sampling is off until an admin turns it on.
        Collects each node's last 1,000 samples and its most frequent values (Space-Saving with 100 counters), waiting up to 1 second.
        Samples stay in memory and are discarded 10 minutes after sampling ends.
        Client addresses are always truncated to a /24 (IPv4) or /48 (IPv6).
        With `wait`, the request returns when new samples arrive.
      parameters:
        - {name: limit, in: query, description: 'The maximum number of results, 1 to 1,000.', schema: {type: integer, default: 100}}
        - {name: wait, in: query, description: 'How long to wait for new samples, up to 30s.', schema: {type: string}, example: 5s}
      responses:
        '200':
          description: The queries, newest first.
          content: {application/json: {schema: {$ref: '#/components/schemas/QuerySample'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putQueries
      tags: [seeing]
      x-role: admin
      summary: Turn sampling on or off
      description: Applies to every reachable node until the time is up or the node restarts. Discards earlier samples. The node that receives the request logs it.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SamplePut'}}}
      responses:
        '200':
          description: The setting was applied, except on the nodes in `missing`.
          content: {application/json: {schema: {$ref: '#/components/schemas/QuerySample'}}}
        default: {$ref: '#/components/responses/Refused'}
  /status:
    get:
      operationId: getStatus
      tags: [seeing]
      x-role: viewer
      x-class: cluster
      summary: Read whether users are all right, and what to do if not
      description: |
        Sums up this node's view: a headline, the problems by their effect on users, the running drains and drills, and the cluster.
        It needs no leader, and waits for other nodes for a few seconds at most.
        Without `byService`, its size does not grow with the number of services.
        The texts are for people and may be reworded; programs should read `ok`, `tone`, `kind` and the counts.
      parameters:
        - {name: byService, in: query, description: Add the state of every service., schema: {type: boolean}}
      responses:
        '200':
          description: The status. A node that is cut off, or has no state yet, says so here.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/StatusReport'}}}
        default: {$ref: '#/components/responses/Refused'}
  /stats:
    get:
      operationId: getStats
      tags: [seeing]
      x-role: viewer
      x-class: cluster
      summary: Read traffic and health statistics
      description: |
        Collects from all nodes, waiting up to 1 second.
        Each node reads its DNS counters every 5 seconds and keeps 10 minutes in memory.
        Rates are per second.
        Response time is not measured.
        Endpoint and service counts come from this node.
      responses:
        '200':
          description: Statistics for the reachable nodes, and counts.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Stats'}}}
        default: {$ref: '#/components/responses/Refused'}
  /cluster:
    get:
      operationId: getCluster
      tags: [seeing]
      x-role: viewer
      x-class: cluster
      x-poll: members
      summary: Read the cluster status as this node sees it
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The members, the leader and replication lag.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ClusterStatus'}}}
        default: {$ref: '#/components/responses/Refused'}
  /debug:
    get:
      operationId: getDebugArchive
      tags: [seeing]
      x-role: admin
      x-class: small
      summary: Download this node's profiles for a bug report
      description: |
        Profiles the node, then returns its CPU and heap profiles, goroutines, status and version.
        The archive holds no secrets or configuration. No leader is needed.
        Returns `conflict` while another profile is being taken.
      parameters:
        - {name: seconds, in: query, description: The length of the CPU profile., schema: {type: integer, minimum: 1, maximum: 30, default: 10}}
      responses:
        '200':
          description: A tar archive, compressed with gzip.
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Refused'}
  /cluster/upgrade:
    get:
      operationId: previewUpgrade
      tags: [seeing]
      x-role: viewer
      x-class: plan
      summary: See which answers this version's feature level would change
      responses:
        '200':
          description: What `POST /cluster/upgrade` would change now.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UpgradePreview'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: upgradeCluster
      tags: [seeing]
      x-role: admin
      summary: Activate this version's feature level
      description: |
        Enables the features of this version.
        After that, no member can be downgraded.
        Returns `conflict` if members run an older version, and names them.
        The leader does this automatically a day after all members support the level; `cluster.upgradeAfter` in its `node.yaml` changes that delay.
        Before that, it tells the receivers which services would get other answers.
      parameters:
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /bypasses/{name}/dismiss:
    post:
      operationId: dismissBypass
      tags: [zones]
      x-role: operator
      summary: Dismiss the warning that a host or zone leads elsewhere
      description: For a move that was intended. The name raises nothing until it has led to Meridian again.
      parameters:
        - {name: name, in: path, required: true, description: 'The host or zone, as the warning gives it.', schema: {type: string}, example: www.example.com}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /drill-schedules/resume:
    post:
      operationId: resumeDrillSchedules
      tags: [drills]
      x-role: admin
      summary: Resume scheduled drills after a restore
      description: Restoring another cluster's backup pauses them. The runs that were due meanwhile are left out.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /cluster/former-addresses/{host}/keep:
    post:
      operationId: keepFormerAddress
      tags: [zones]
      x-role: editor
      summary: Confirm that a node's former address is still right
      description: Nameservers at this address are no longer reported or corrected, until a node has it and leaves it again.
      parameters:
        - {name: host, in: path, required: true, description: 'The address or hostname, as the warning gives it.', schema: {type: string}, example: 192.0.2.3}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /cluster/step-down:
    post:
      operationId: stepDown
      tags: [seeing]
      x-role: admin
      x-class: control
      summary: Move the lead to another node
      description: |
        The leader hands over to another voter, and the response names the new leader.
        Returns `conflict` if that voter cannot be reached or has not caught up, and during a database switchover.
      parameters:
        - {name: to, in: query, description: 'The label or ID of the new leader. By default, the voter with the best links to a majority.', schema: {type: string}, example: ns2}
        - {name: from, in: query, description: 'The label or ID of the leader that is meant. Without `to`, nothing happens if another node leads by now, so a retry is safe.', schema: {type: string}, example: ns1}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200':
          description: The lead has moved.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LeaderChange'}
        default: {$ref: '#/components/responses/Refused'}
  /cluster/rekey:
    get:
      operationId: getRekey
      tags: [seeing]
      x-role: admin
      summary: Preview or follow a replacement of the cluster's keys
      description: |
        While a rekey runs, returns only its progress.
        Otherwise it also returns the members that a rekey would trust, any reason to refuse one, and what a rekey does not replace.
      responses:
        '200':
          description: The latest rekey, and the prospects of the next.
          content: {application/json: {schema: {$ref: '#/components/schemas/RekeyStatus'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: startRekey
      tags: [seeing]
      x-role: admin
      summary: Replace the cluster's keys
      description: |
        Starts to replace the CA, every member's key and the cluster key. The leader takes the remaining steps.
        At once, all sessions end, existing tokens stop admitting members, and your `token` replaces the token `bootstrap`.
        If the response is lost, call `GET /cluster/rekey` with the new token, which works only if the rekey has started.
        Returns `conflict` while a voter is silent or a rekey runs, and if `members` leaves out a member.
        Needs feature level 17.
      parameters:
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RekeyStart'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /cluster/confirm-stopped:
    post:
      operationId: confirmStopped
      tags: [seeing]
      x-role: operator
      x-class: control
      summary: State that silent nodes are off
      description: |
        TTL windows then count from this statement instead of waiting for the nodes, until those are heard again.
        Returns `conflict`, and confirms none, if one of them was heard in the last 3 seconds or its DNS address answers for the cluster's zones.
        A node that is confirmed already keeps its first statement.
        Needs feature level 17, and a caller without scopes.
      parameters:
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/StoppedNodes'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /cluster/members/{node}:
    delete:
      operationId: removeMember
      tags: [seeing]
      x-role: admin
      x-class: control
      summary: Permanently remove a node or agent
      description: |
        Stop a node before you remove it, or set `evict`. Its disk still holds the cluster's keys, so wipe it or rekey.
        Returns `conflict` for the node handling the request and, without `evict`, for a node seen in the last 10 seconds.
        Without `force` or `evict`, it also does so while the node's DNS address answers for the cluster's zones and belongs to no other member.
        You can remove a running agent.
        The member leaves every quorum, and a node also loses its Raft vote.
        Its ID can never rejoin, but the machine can join again with an empty data directory.
      parameters:
        - {name: node, in: path, required: true, description: The member's label or ID., schema: {type: string}, example: ns3}
        - {name: dryRun, in: query, description: 'With `evict`, only check whether the member could be removed now.', schema: {type: boolean, default: false, x-go-type-skip-optional-pointer: false}, example: false}
        - {name: evict, in: query, description: 'Remove the node although it still runs, unless the other voters would have no working majority.', schema: {type: boolean, default: false, x-go-type-skip-optional-pointer: false}, example: false}
        - {name: force, in: query, description: Remove the node although its DNS address still answers., schema: {type: boolean, default: false, x-go-type-skip-optional-pointer: false}, example: false}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '204': {description: The dry run found no obstacle.}
        default: {$ref: '#/components/responses/Refused'}
  /events:
    get:
      operationId: streamEvents
      tags: [seeing]
      x-role: viewer
      x-class: small
      summary: Stream events
      description: |
        Sends server-sent events: `event` is the type and `data` is an Event in JSON.
        The stream replays this node's buffer of recent events, then continues live.
        With `Last-Event-ID`, it resumes after that event.
        IDs are valid for one run of one node; any other ID replays the whole buffer.
        An idle stream gets a comment every 15 seconds.
      parameters:
        - {name: changes, in: query, description: 'Also send a `changed` message at the start, and after any change of the node''s state or answers, at most ten times a second. Its data is `{"ageMs": N}`, the time since the last change. Load reports and repeated signals do not count.', schema: {type: boolean, default: false}, example: false}
        - {name: Last-Event-ID, in: header, description: 'The `id` of the last event you received.', schema: {type: string}}
      responses:
        '200': {description: The stream., content: {text/event-stream: {schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refused'}
  /secrets:
    get:
      operationId: listSecrets
      tags: [secrets]
      x-role: viewer
      x-poll: secrets
      summary: List the names of the secrets
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: The names. Values are never returned.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SecretList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /secrets/{name}:
    parameters: [{$ref: '#/components/parameters/Name'}]
    put:
      operationId: putSecret
      tags: [secrets]
      x-role: admin
      summary: Set a secret
      description: The value is encrypted under the cluster's key before it is replicated.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SecretWrite'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteSecret
      tags: [secrets]
      x-role: admin
      summary: Delete a secret
      description: Rejected while the secret is in use.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /secrets/{name}/binding:
    parameters: [{$ref: '#/components/parameters/Name'}]
    put:
      operationId: bindSecret
      tags: [secrets]
      x-role: admin
      summary: Limit a secret to some uses and destinations
      description: Replaces the binding. Returns `conflict` if it excludes a current use.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SecretBinding'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: unbindSecret
      tags: [secrets]
      x-role: admin
      summary: Remove a secret's binding
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /secret-access:
    get:
      operationId: listSecretAccess
      tags: [secrets]
      x-role: admin
      summary: List each secret with who could redirect it
      responses:
        '200':
          description: The secrets, without their values.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SecretAccessList'}}}
        default: {$ref: '#/components/responses/Refused'}
  /tsig-keys:
    get:
      operationId: listTSIGKeys
      tags: [access]
      x-role: viewer
      summary: List TSIG keys
      description: Returns names and grants, never the secrets.
      responses:
        '200':
          description: All keys.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TSIGKeyList'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: createTSIGKey
      tags: [access]
      x-role: admin
      summary: Create or import a TSIG key
      description: A generated secret appears only in this response, so a retry with the same Idempotency-Key returns `conflict`.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/TSIGKeyWrite'}}}
      responses:
        '201':
          description: The key, with its secret if Meridian generated it.
          content: {application/json: {schema: {$ref: '#/components/schemas/TSIGKeyMade'}}}
        default: {$ref: '#/components/responses/Refused'}
  /tsig-keys/{name}:
    parameters: [{name: name, in: path, required: true, description: The key name., schema: {type: string}, example: certbot}]
    patch:
      operationId: editTSIGKey
      tags: [access]
      x-role: admin
      summary: Change a TSIG key's grants or rate limit
      description: Omitted fields stay as they are.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/TSIGKeyEdit'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteTSIGKey
      tags: [access]
      x-role: admin
      summary: Delete a TSIG key
      description: Returns `conflict` while a zone transfer uses the key.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /tsig-keys/{name}/roll:
    parameters: [{name: name, in: path, required: true, description: The key name., schema: {type: string}, example: certbot}]
    post:
      operationId: rollTSIGKey
      tags: [access]
      x-role: admin
      summary: Give a TSIG key a new secret
      description: The old secret stays valid until it is retired. Until then, another roll returns `conflict`.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: false
        content: {application/json: {schema: {$ref: '#/components/schemas/TSIGKeyRoll'}}}
      responses:
        '200':
          description: The key, with its secret if Meridian generated it.
          content: {application/json: {schema: {$ref: '#/components/schemas/TSIGKeyMade'}}}
        default: {$ref: '#/components/responses/Refused'}
  /tsig-keys/{name}/retire:
    parameters: [{name: name, in: path, required: true, description: The key name., schema: {type: string}, example: certbot}]
    post:
      operationId: retireTSIGSecret
      tags: [access]
      x-role: admin
      summary: Stop accepting a TSIG key's old secret
      description: Does nothing unless the key is rolling.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /tokens:
    get:
      operationId: listTokens
      tags: [access]
      x-role: admin
      x-poll: tokens
      summary: List tokens
      description: Returns names and permissions, never the token values.
      parameters: [{$ref: '#/components/parameters/Wait'}, {$ref: '#/components/parameters/Index'}]
      responses:
        '200':
          description: All tokens, including those that expired in the last 30 days.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TokenList'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: createToken
      tags: [access]
      x-role: admin
      summary: Create a token
      description: |
        The token appears only in this response; Meridian stores just a hash of its 256 random bits.
        A retry with the same Idempotency-Key creates no second token.
        It returns `conflict`, because the token cannot be shown again.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/TokenWrite'}}}
      responses:
        '201':
          description: The token.
          content: {application/json: {schema: {$ref: '#/components/schemas/TokenMade'}}}
        default: {$ref: '#/components/responses/Refused'}
  /tokens/{id}:
    delete:
      operationId: revokeToken
      tags: [access]
      x-role: admin
      summary: Revoke a token
      description: |
        When the request returns, the token is invalid on every node except those in `unpublished`, which catch up when they reconnect.
        Revoking the last non-expiring admin token returns `unsafe`.
      parameters:
        - {name: id, in: path, required: true, description: The token ID., schema: {type: string}, example: 0a1b2c3d}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /revisions:
    get:
      operationId: listRevisions
      tags: [history]
      x-role: viewer
      summary: List revisions, newest first
      description: |
        Every operator change and every control expiry creates a revision.
        Verdicts do not.
        Meridian keeps the last 10,000 changes, up to 64 MiB.
      parameters:
        - {name: before, in: query, description: 'The `next` value from the previous page.', schema: {type: integer, format: uint64}, example: 17}
        - {name: limit, in: query, description: The page size., schema: {type: integer, minimum: 0, maximum: 1000, default: 50}}
      responses:
        '200':
          description: Revisions.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/RevisionPage'}}}
        default: {$ref: '#/components/responses/Refused'}
  /revisions/{revision}:
    parameters: [{$ref: '#/components/parameters/RevisionPath'}]
    get:
      operationId: getRevision
      tags: [history]
      x-role: viewer
      x-class: preview
      summary: Show a revision's changes, field by field
      description: Covers the configuration document and zones. For other objects, see the audit log.
      parameters:
        - {name: from, in: query, description: Compare with this revision instead of the one before., schema: {type: integer, format: uint64, x-go-type-skip-optional-pointer: false}, example: 12}
      responses:
        '200':
          description: The differences.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/RevisionDiff'}}}
        default: {$ref: '#/components/responses/Refused'}
  /revisions/{revision}/config:
    parameters: [{$ref: '#/components/parameters/RevisionPath'}]
    get:
      operationId: getRevisionConfig
      tags: [history]
      x-role: viewer
      x-class: preview
      summary: Read the configuration at a revision
      responses:
        '200':
          description: The document as GET /config returned it at that revision.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content:
            application/json: {schema: {$ref: '#/components/schemas/Config'}}
          x-other-content:
            application/yaml: {schema: {type: string}}
        default: {$ref: '#/components/responses/Refused'}
  /revisions/{revision}/rollback:
    parameters: [{$ref: '#/components/parameters/RevisionPath'}]
    post:
      operationId: rollback
      tags: [history]
      x-role: editor
      x-class: plan
      summary: Roll the configuration and zones back to a revision
      description: |
        Creates a new revision and runs the usual checks: safety rules, references and the mass-deletion limit (`force`).
        Controls, tokens, secrets and members are not affected.
        A dry run does not need `force`; it warns if the real request would.
      parameters:
        - {name: dryRun, in: query, description: Preview the change without applying it., schema: {type: boolean, default: false}}
        - {name: force, in: query, description: 'Allow deleting more than 10 objects or 20% of a kind, whichever is larger.', schema: {type: boolean, default: false}}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200':
          description: The result, or the preview for a dry run.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ConfigResult'}}}
        default: {$ref: '#/components/responses/Refused'}
  /revisions/{revision}/undo:
    parameters: [{$ref: '#/components/parameters/RevisionPath'}]
    post:
      operationId: undoRevision
      tags: [history]
      x-role: editor
      x-scoped: true
      summary: Undo one revision and keep later ones
      description: |
        Restores the configuration objects and record sets that the revision changed, atomically and as a new revision.
        Scopes, safety rules and review rules apply as for any write. Controls, tokens, secrets and members are not affected.
        If this revision and a later one both raised a zone's SOA serial, the later serial stays.

        Returns `conflict` if one of those objects has changed since, or if there is nothing to undo. A dry run does not need
        `force`; it warns if the real request would. To undo under a review rule, create a draft with `undo`.
      parameters:
        - {name: dryRun, in: query, description: Preview the change without applying it., schema: {type: boolean, default: false}}
        - {name: force, in: query, description: 'Allow deleting more than 10 objects or 20% of a kind, whichever is larger.', schema: {type: boolean, default: false}}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      responses:
        '200':
          description: The result, or the preview for a dry run.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ConfigResult'}}}
        default: {$ref: '#/components/responses/Refused'}
  /audit:
    get:
      operationId: listAudit
      tags: [history]
      x-role: viewer
      summary: Read the audit log
      description: |
        Lists operator changes, changes rejected while being applied, and control expiries.
        Each entry's hash covers the previous hash, so tampering is detectable.
        JSON responses reword rejection messages for display; verify hashes against the export.
        A search also finds up to 2,000 entries that have left the log, which may lack details and are not exported.
        The busiest actor's entries are dropped from these first, so that a program cannot hide who changed what.

        To export all entries as stored, oldest first, request `application/x-ndjson`.
        Each line is `{"seq":..,"hash":"..","entry":{..},"prev":"..","after":{..}}`.
        `hash` is the hex SHA-256 of `prev` (in hex), a line feed and the exact bytes of `entry`.
        `after` holds the objects as the change left them, where still known.
        Each must match its checksum in the entry: the first 16 bytes of its SHA-256, in hex.
      parameters:
        - {name: actor, in: query, description: 'Filter by actor. For a token, use its ID or its name.', schema: {type: string}, example: 0a1b2c3d}
        - {name: object, in: query, description: 'Filter by object, or by kind (`pool/`). A zone includes its records.', schema: {type: string}, example: service/www.example.com}
        - {name: kind, in: query, description: Filter by kind of change., schema: {type: string}, example: config.put}
        - {name: request, in: query, description: Filter by Idempotency-Key., schema: {type: string}}
        - {name: since, in: query, description: Only entries at or after this time., schema: {type: string, format: date-time}}
        - {name: until, in: query, description: Only entries before this time., schema: {type: string, format: date-time}}
        - {name: refused, in: query, description: true returns only rejected changes; false returns only applied changes., schema: {type: boolean, x-go-type-skip-optional-pointer: false}}
        - {name: before, in: query, description: 'The `next` value from the previous page.', schema: {type: integer, format: uint64}}
        - {name: limit, in: query, description: The page size. Ignored for NDJSON., schema: {type: integer, minimum: 0, maximum: 1000, default: 100}}
      responses:
        '200':
          description: Entries, newest first.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content:
            application/json: {schema: {$ref: '#/components/schemas/AuditPage'}}
          x-other-content:
            application/x-ndjson: {schema: {type: string}}
        default: {$ref: '#/components/responses/Refused'}
  /backup:
    post:
      operationId: createBackup
      tags: [history]
      x-role: admin
      x-class: read
      x-bulk: true
      summary: Download a backup of the cluster
      description: |
        Returns one file with the configuration document, zones, controls, tokens, users and secrets.
        It excludes members and measurements.
        The node backs up its own state, so no leader is needed.
        The download is recorded in the audit log or, if that fails, in the node's own log.
        Credentials are encrypted with the passphrase that you give, or else with the cluster's. Another cluster needs it to restore them.
      parameters:
        - {name: history, in: query, description: 'Include the audit log, revisions and drill reports.', schema: {type: boolean, default: false}}
        - {$ref: '#/components/parameters/X-Passphrase'}
      responses:
        '200':
          description: |
            The backup: a two-line text header, Zstandard-compressed data, and a 32-byte SHA-256 of both.
          headers: {X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Refused'}
  /backup/passphrase:
    post:
      operationId: showPassphrase
      tags: [history]
      x-role: admin
      x-class: cluster
      summary: Read the cluster's backup passphrase
      description: |
        It encrypts every backup that has no passphrase of its own. No leader is needed.
        The request is recorded in the audit log or, if that fails or the feature level is below 21, in the node's own log.
      parameters: [{$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200':
          description: The passphrase.
          content: {application/json: {schema: {$ref: '#/components/schemas/Passphrase'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putPassphrase
      tags: [history]
      x-role: admin
      summary: Change the cluster's backup passphrase
      description: |
        Each voter takes a backup, and updates its generated passphrase file if it has one. A hand-written passphrase stays.
        The previous passphrase then only opens old backups. Needs feature level 17.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PassphraseWrite'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /restore:
    post:
      operationId: restore
      tags: [history]
      x-role: admin
      x-class: plan
      x-bulk: true
      summary: Restore a backup
      description: |
        The restore is one atomic change: each name switches directly from its old answers to those in the backup.
        The usual checks apply.
        A backup cannot be a draft, so use `X-Override` to bypass a review rule.

        In a running cluster, this restores the configuration document, zones and secrets.
        Members, the audit log, tokens and users are not affected.
        Endpoints with `removeAfter` stay as they are in pools that exist both now and in the backup, unless the pool would be empty.
        Writes of such endpoints, and controls on single servers, do not make `If-Match` stale.
        Active controls stay, and those that have ended do not come back, unless `controls` is set.
        A cluster that has never had a zone or object takes everything from the backup, unless `skipAccess` is set.
        That includes its controls, the real failovers that made them, and its open pages. `todo` then lists what is left to do.

        The cluster opens its own backups with its passphrase, and with the keys and passphrases that it has replaced.
        A restore that would lose keys or passwords is refused, also as a dry run, unless `withoutKeys` is set.
        After a rekey, restored tokens admit no members, and the old `bootstrap` token is left out.
      parameters:
        - {name: dryRun, in: query, description: Preview the change without applying it., schema: {type: boolean, default: false}}
        - {name: access, in: query, description: 'Also restore tokens, users and OIDC settings. Those created since the backup stay.', schema: {type: boolean, default: false}}
        - {name: skipAccess, in: query, description: 'Leave out tokens, users, TSIG keys and OIDC settings even on a new cluster, which needs feature level 17.', schema: {type: boolean, default: false, x-go-type-skip-optional-pointer: false}}
        - {name: withoutKeys, in: query, description: 'Go ahead although DNSSEC, TSIG or join keys or passwords of the backup are lost.', schema: {type: boolean, default: false, x-go-type-skip-optional-pointer: false}}
        - {name: controls, in: query, description: 'Bring back the backup''s drains and other controls in a running cluster, even if they have been ended since. A new cluster always gets them. A gradual control stays at the step it had reached. Expired controls, and those from drills, are not restored.', schema: {type: boolean, default: false, x-go-type-skip-optional-pointer: false}}
        - {name: force, in: query, description: 'Allow deleting more than 10 objects or 20% of a kind, whichever is larger.', schema: {type: boolean, default: false}}
        - {$ref: '#/components/parameters/X-Passphrase'}
        - {$ref: '#/components/parameters/If-Match'}
        - {$ref: '#/components/parameters/Idempotency-Key'}
        - {$ref: '#/components/parameters/X-Reason'}
        - {$ref: '#/components/parameters/X-Override'}
      requestBody:
        required: true
        content: {application/octet-stream: {schema: {type: string, format: binary}}}
      responses:
        '200':
          description: The result, or the preview for a dry run.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ConfigResult'}}}
        default: {$ref: '#/components/responses/Refused'}

  /openapi.json:
    get:
      operationId: getContract
      tags: [seeing]
      summary: Read this reference as OpenAPI JSON
      description: Needs no token.
      security: []
      responses:
        '200': {description: OpenAPI 3.1., content: {application/json: {schema: {type: object, description: An OpenAPI document.}}}}
        default: {$ref: '#/components/responses/Refused'}
  /docs:
    get:
      operationId: getDocs
      tags: [seeing]
      summary: Read this reference as a web page
      description: Needs no token. The page has no scripts. Without parameters, it is an overview that links to every operation and schema.
      parameters:
        - {name: q, in: query, description: Search for the operations and schemas that contain all of these words., schema: {type: string, maxLength: 200}, example: drill report}
        - {name: operation, in: query, description: Show the operation with this ID., schema: {type: string}, example: startDrill}
        - {name: schema, in: query, description: Show the schema with this name., schema: {type: string}, example: DrillPlan}
      security: []
      responses:
        '200': {description: The page., content: {text/html: {schema: {type: string, description: HTML.}}}}
        default: {$ref: '#/components/responses/Refused'}
  /docs/style.css:
    get:
      operationId: getDocsStyle
      tags: [seeing]
      summary: Read the style sheet of this reference
      security: []
      responses:
        '200': {description: The style sheet., content: {text/css: {schema: {type: string, description: CSS.}}}}
        default: {$ref: '#/components/responses/Refused'}
  /audit/node:
    get:
      operationId: listNodeAudit
      tags: [access]
      x-role: admin
      summary: Read this node's local audit log
      description: |
        Lists rejected requests and break-glass actions, which are stored on this node's disk and not replicated.
        Returns the latest 1,000, newest first.
      parameters: [{$ref: '#/components/parameters/Newest'}]
      responses:
        '200':
          description: The node's local audit log.
          content: {application/json: {schema: {$ref: '#/components/schemas/NodeAudit'}}}
        default: {$ref: '#/components/responses/Refused'}
  /users:
    get:
      operationId: listUsers
      tags: [access]
      x-role: admin
      summary: List users
      description: Lists password users and their permissions. Passwords and their hashes are never returned.
      responses:
        '200':
          description: All users, sorted by name.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/UserList'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: createUser
      tags: [access]
      x-role: admin
      summary: Create a user
      description: The node hashes the password with argon2id and encrypts the hash with the cluster's key before replicating it.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/UserWrite'}}}
      responses:
        '201': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /access/holdings:
    get:
      operationId: getHoldings
      tags: [access]
      x-role: admin
      summary: List what a person could keep after leaving
      description: Also works for a user who has been deleted. Expired tokens and disabled users are left out.
      parameters:
        - {name: actor, in: query, required: true, description: '`user/NAME`, `oidc/EMAIL` or `oidc/sub/SUBJECT`.', schema: {type: string}, example: user/anna}
      responses:
        '200':
          description: The person's sessions, tokens and users.
          content: {application/json: {schema: {$ref: '#/components/schemas/Holdings'}}}
        default: {$ref: '#/components/responses/Refused'}

  /access/end:
    post:
      operationId: endAccess
      tags: [access]
      x-role: admin
      summary: End a person's access
      description: |
        Ends the person's sessions on every node, and disables their user. Somebody who uses OIDC can log in again unless the provider refuses.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/AccessEnd'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}

  /users/{name}:
    parameters: [{name: name, in: path, required: true, description: The user's name., schema: {type: string}, example: anna}]
    patch:
      operationId: updateUser
      tags: [access]
      x-role: admin
      summary: Update a user
      description: |
        Omitted fields stay unchanged, except that setting a role without scopes clears the scopes.
        Setting a password or disabling the user ends their sessions on every node.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/UserUpdate'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteUser
      tags: [access]
      x-role: admin
      summary: Delete a user
      description: The user's sessions end on every node.
      parameters: [{$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /session:
    get:
      operationId: getSession
      tags: [access]
      x-role: viewer
      x-class: small
      summary: Identify the caller
      description: Works with any kind of credential.
      responses:
        '200':
          description: The caller.
          content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: beginSession
      tags: [access]
      x-class: small
      security: []
      summary: Log in with a password
      description: |
        Sets the cookie `__Host-meridian` (Secure, HttpOnly, SameSite=Strict), or `meridian` over plain HTTP on loopback.
        The session works on every node and expires after 12 hours, or 1 hour of inactivity.
        A user can have 10 sessions; a new one replaces the one idle longest.
        After 5 failed log-ins, an account gets one attempt per minute from that address (`rate-limited`).
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/LogIn'}}}
      responses:
        '201':
          description: The session. The cookie is in Set-Cookie.
          content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: endSession
      tags: [access]
      x-role: viewer
      x-class: small
      summary: Log out
      description: Ends the current session on every node.
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /auth/cli:
    post:
      operationId: beginCLILogin
      tags: [access]
      x-class: small
      security: []
      summary: Begin the log-in of a command line
      description: |
        Returns a code for a person to type into the web UI's page `/cli`, and a secret with which to collect the session.
        The code works once, for 5 minutes, and is lost if the node restarts. One address gets 3 codes a second.
      responses:
        '201':
          description: The code and the secret.
          content: {application/json: {schema: {$ref: '#/components/schemas/CLILogin'}}}
        default: {$ref: '#/components/responses/Refused'}

  /auth/cli/inspect:
    post:
      operationId: inspectCLILogin
      tags: [access]
      x-role: viewer
      x-class: small
      summary: Show who asked for a code
      description: |
        Works on any node. Needs the cookie of a log-in with a password or OIDC.
        After 5 wrong codes, a person gets one attempt per minute (`rate-limited`).
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CLICode'}}}
      responses:
        '200':
          description: The log-in that waits for approval.
          content: {application/json: {schema: {$ref: '#/components/schemas/CLIRequest'}}}
        default: {$ref: '#/components/responses/Refused'}

  /auth/cli/approve:
    post:
      operationId: approveCLILogin
      tags: [access]
      x-role: viewer
      x-class: small
      summary: Approve the log-in of a command line
      description: |
        Gives whoever asked for the code a session of the caller, with the same `expiresAt` as the caller's.
        It has the same conditions as showing who asked.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CLICode'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}

  /auth/cli/collect:
    post:
      operationId: collectCLILogin
      tags: [access]
      x-class: small
      security: []
      summary: Collect the session of a command line
      description: Ask any node once a second until the code expires. After the approval, send the secret like an API token.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/CLISecret'}}}
      responses:
        '200':
          description: The session.
          content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}
        '204': {description: There is no session with this secret yet.}
        default: {$ref: '#/components/responses/Refused'}

  /session/token:
    post:
      operationId: beginTokenSession
      tags: [access]
      x-class: small
      security: []
      summary: Log in with a token
      description: Works like a password log-in. The session has the token's permissions and ends when the token is revoked or expires. The cookie does not contain the token.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/LogInToken'}}}
      responses:
        '201':
          description: The session. The cookie is in Set-Cookie.
          content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}
        default: {$ref: '#/components/responses/Refused'}
  /session/password:
    put:
      operationId: setOwnPassword
      tags: [access]
      x-role: viewer
      x-class: small
      summary: Change your password
      description: Changes the password of the logged-in user and ends their other sessions.
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PasswordChange'}}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /access/oidc:
    get:
      operationId: getOIDC
      tags: [access]
      x-role: admin
      summary: Read the OIDC settings
      description: Returns the name of the client secret, never its value.
      responses:
        '200':
          description: The OIDC settings.
          headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/OIDC'}}}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: putOIDC
      tags: [access]
      x-role: admin
      summary: Configure OIDC log-in
      description: |
        These settings are separate from the configuration document, so that editors cannot grant the admin role.
        Existing OIDC sessions end, because their roles came from the old mapping.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      requestBody:
        required: true
        content:
          application/json: {schema: {$ref: '#/components/schemas/OIDC'}}
          application/yaml: {schema: {$ref: '#/components/schemas/OIDC'}}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteOIDC
      tags: [access]
      x-role: admin
      summary: Disable OIDC log-in
      description: Existing OIDC sessions end.
      parameters: [{$ref: '#/components/parameters/If-Match'}, {$ref: '#/components/parameters/Idempotency-Key'}, {$ref: '#/components/parameters/X-Reason'}]
      responses:
        '200': {$ref: '#/components/responses/Written'}
        default: {$ref: '#/components/responses/Refused'}
  /auth/methods:
    get:
      operationId: getLoginMethods
      tags: [access]
      x-class: small
      security: []
      summary: List the available log-in methods
      description: Needs no credentials. Logging in with a token is always available.
      responses:
        '200':
          description: The available methods.
          content: {application/json: {schema: {$ref: '#/components/schemas/LoginMethods'}}}
        default: {$ref: '#/components/responses/Refused'}
  /auth/oidc/login:
    get:
      operationId: beginOIDC
      tags: [access]
      x-class: small
      security: []
      summary: Log in with OIDC
      description: Redirects the browser to the provider (authorization code flow with PKCE, state and nonce). The browser must return within 10 minutes, to any node.
      responses:
        '302':
          description: A redirect to the provider.
          headers: {Location: {description: The provider's authorization endpoint., schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}
  /auth/oidc/callback:
    get:
      operationId: endOIDC
      tags: [access]
      x-class: small
      x-any-parameters: true # providers add their own
      security: []
      summary: Complete an OIDC log-in
      description: Starts a session, like a password log-in. Returns `forbidden` if no role mapping matches. Unknown parameters are ignored.
      parameters:
        - {name: code, in: query, description: The authorization code., schema: {type: string}, example: SplxlOBeZQQYbYS6WxSbIA}
        - {name: state, in: query, description: The state value that was sent to the provider., schema: {type: string}, example: af0ifjsldkj}
        - {name: error, in: query, description: The provider's reason for rejecting the log-in., schema: {type: string}, example: access_denied}
        - {name: error_description, in: query, description: The provider's explanation of the error., schema: {type: string}, example: The user is not assigned.}
      responses:
        '302':
          description: A redirect to the UI, with the session cookie.
          headers: {Location: {description: '`/`', schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: 'An API token, or the secret of a session from `meridian login`.'}
    session: {type: apiKey, in: cookie, name: __Host-meridian, description: A session cookie. Cross-site requests cannot use it.}
  headers:
    ETag: {description: 'The revision, in quotes. Send it back in If-Match.', schema: {type: string}, example: '"17"'}
    X-Index: {description: The Raft index of the state that was read or written., schema: {type: integer, format: uint64}}
  parameters:
    ZonePath: {name: zone, in: path, required: true, description: The zone's apex. The final dot is optional., schema: {type: string}, example: example.com}
    Name: {name: name, in: path, required: true, description: The object's name., schema: {type: string}, example: us-east}
    If-Match: {name: If-Match, in: header, description: The revision that the change is based on. It is checked atomically with the write., schema: {type: string}, example: '"17"'}
    If-None-Match: {name: If-None-Match, in: header, description: 'Set to `*` to create the object only if it does not exist.', schema: {type: string}, example: '*'}
    Force: {name: force, in: query, description: 'Allow deleting more than 10 endpoints or 20% of all endpoints, whichever is larger.', schema: {type: boolean, default: false}, example: false}
    ReplaceRecords: {name: replaceRecords, in: query, description: 'Delete the records that a service answers in place of (a CNAME, the types that its endpoints have, and AAAA if it has IPv4 servers) in the same revision. Needs the zone''s scope.', schema: {type: boolean, default: false, x-go-type-skip-optional-pointer: false}, example: false}
    KeepRecords: {name: keepRecords, in: query, description: 'Write the current answers of each name that loses its service into its zone, in the same revision. Needs the zone''s scope.', schema: {type: boolean, default: false, x-go-type-skip-optional-pointer: false}, example: false}
    Wait:
      name: wait
      in: query
      description: |
        Long-poll timeout, as a duration or whole seconds, up to 5m.
        Requires `index`, except with `until`.
        The request returns when this node's index exceeds `index`, or at the timeout.
        Either way, it returns the current data and its `X-Index`.
      schema: {type: string, maxLength: 20}
      example: 30s
    Newest:
      name: limit
      in: query
      description: Return at most this many of the newest matching items. Without it, or with 0, all are returned.
      schema: {type: integer, minimum: 0, maximum: 1000}
      example: 20
    Until:
      name: until
      in: query
      description: |
        Hold the request until the run has finished, or for `wait` (5m by default), whichever comes first.
        Either way, the response is the run, so repeat the request while `finished` is false.
        `index` is optional here. If it is set, a node that is behind also waits until it has reached that index.
      schema: {type: string, enum: [finished]}
      example: finished
    Index:
      name: index
      in: query
      description: The `X-Index` of the previous response. Requires `wait`. If the index is ahead of this node, the request waits for it too.
      schema: {type: integer, format: uint64, minimum: 0}
      example: 17
    Idempotency-Key:
      name: Idempotency-Key
      in: header
      description: 'Makes retries safe: the same request with the same key is applied once. Reusing a key for a different request is rejected. Use 1 to 128 letters, digits and `._:-`.'
      schema: {type: string}
      example: 5f2a8c1e-7e0b-4a4e-9a49-0d0a6f0a7d11
    X-Reason:
      name: X-Reason
      in: header
      description: |
        The reason for the audit log: one line of UTF-8, up to 1,000 bytes.
        A reason in the body takes precedence.
        Control characters cause a 400, which has no problem body if the HTTP layer rejects them.
      schema: {type: string}
      example: CHG-4711, more capacity in Frankfurt
    X-Passphrase:
      name: X-Passphrase
      in: header
      description: The passphrase that encrypts the backup's credentials, at least 12 characters. It is never stored.
      schema: {type: string}
      example: correct horse battery staple
    X-Override:
      name: X-Override
      in: header
      description: >-
        A comma-separated list of safety rules to override.
        Requires the admin role.
        List exactly the rules that the write breaks.
        Recorded in the audit log.
      schema: {type: string}
      example: keep-two, keep-half
    DrillPath: {name: id, in: path, required: true, description: The run ID., schema: {type: string}, example: d17}
    DraftPath: {name: id, in: path, required: true, description: The draft ID., schema: {type: string}, example: d17}
    RevisionPath: {name: revision, in: path, required: true, description: The revision number., schema: {type: integer, format: uint64}, example: 17}
  responses:
    Unchanged:
      description: '`If-None-Match` has the current ETag, so the response has no body.'
    Written:
      description: The change was applied.
      headers: {ETag: {$ref: '#/components/headers/ETag'}, X-Index: {$ref: '#/components/headers/X-Index'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/WriteResult'}}}
    Refused:
      description: The request was rejected or failed.
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
  schemas:
    Problem:
      type: object
      description: RFC 9457 problem details.
      required: [type, title, status, detail, kind]
      properties:
        type: {type: string, description: 'A URI for the kind of error, or `about:blank` for generic HTTP errors.', examples: ['urn:meridian:problem:stale']}
        title: {type: string, description: A readable name for the kind of error.}
        status: {type: integer, description: The HTTP status.}
        detail: {type: string, description: The cause and what to do.}
        kind: {type: string, description: The kind of error; see the table at the top., examples: [stale]}
        code: {type: string, description: 'A stable code for `detail`: the kind, or a more specific one such as `needs-force`, `needs-review` or `outcome-unknown`.', examples: [needs-force]}
        problems: {type: array, description: Every validation error found., items: {$ref: '#/components/schemas/Mistake'}}
        sentences: {type: array, x-omitempty: false, description: 'The parts of `detail` and `problems` that a client can say in its own terms, outermost first. Absent if the text was stored for a retry without them.', items: {$ref: '#/components/schemas/Sentence'}}
        request: {type: string, description: 'For a write whose outcome is unknown: the Idempotency-Key to retry it with.'}
      examples: [{"type": "urn:meridian:problem:stale", "title": "Based on an older revision", "status": 412, "detail": "pool \"web-eu\" is now at revision 18, but this change is based on 17; reload it and try again", "kind": "stale"}]
    Mistake:
      type: object
      description: One validation error.
      required: [message]
      properties:
        pointer: {type: string, description: The JSON pointer (RFC 6901) to the value., examples: [/pools/0/region]}
        file: {type: string, description: The file's name.}
        line: {type: integer, description: Counted from 1. Absent if unknown.}
        column: {type: integer, description: Counted from 1. Absent if unknown.}
        rule: {type: string, description: 'The safety rule that was broken, if any. Use this name in an override.', examples: [keep-two]}
        message: {type: string, description: 'The cause, and what to do.'}
        code: {type: string, description: 'A stable code for `message`. It is the kind of error, or `syntax` for a bad pattern, URL or schedule, `bad-address` for a bad IP address, or `unknown-airport`.', examples: [syntax]}
      examples: [{"pointer": "/pools/0/region", "line": 7, "column": 13, "message": "there is no region \"mars\""}]
    Sentence:
      type: object
      description: |-
        A part of a message, with a stable code and its arguments. A client for which the advice does not fit, such as the
        Terraform provider, can replace `text` with words of its own. Leave a sentence with an unknown code as it is.
      required: [code, text]
      properties:
        code:
          type: string
          description: |-
            A stable code. Its arguments are in parentheses, and later versions may add more.

            - `batch-refused` (the cause): one change of a batch was refused, and so the whole batch.
            - `in-use` (for a configuration object, its first users): others refer to the object that would be deleted.
            - `foreign-endpoints` (pool, endpoints), `last-endpoint` (service, a phrase for the branch), `mass-deletion` (deleted, all, kind, limit): the change needs `force`.
            - `unknown-zone` (zone): the zone does not exist.
            - `outside-zones` (name): no zone holds a service's name.
            - `relative-name` (name): a name in a record is not fully qualified.
            - `records-in-way` (conflict), `service-in-way` (conflict, service): a service and records have the same name.
            - `kept-in-secondary` (name), `nothing-to-keep` (name): a service's answers cannot be kept as records.
            - `unknown-secret` (secret), `outside-binding` (secret, use): the secret does not exist, or its binding forbids the use.
            - `inline-credential`, `credential-in-url` (receiver, parameter, key): a credential belongs in a secret.
            - `unknown-secondary-key` (zone, key), `unknown-transfer-key` (settings, key): the TSIG key does not exist.
            - `two-secrets` (key): the TSIG key's old secret must be retired first.
            - `updates-reviewed` (rule, key): a review rule refuses the TSIG key's updates.
        args: {type: array, description: The arguments., items: {type: string}}
        text: {type: string, description: 'The words, as they stand in the message.'}
      examples: [{"code": "unknown-zone", "args": ["example.org"], "text": "there is no zone example.org; see meridian zone list"}]
    WarningCode:
      type: object
      description: A warning that programs can act on.
      required: [code, message]
      properties:
        code:
          type: string
          description: |-
            A stable code.

            - `needs-force`, `needs-review`: the change needs `force`, or approvals in a draft.
            - `no-rollback`: the change is too large to be rolled back.
            - `backup-retired`: the backup's key or passphrase has been replaced, so others could have forged it.
            - `control-back`: a restore brought back a drain or other control.
            - `owner-changed`: the write replaced or removed an owner.
            - `owned-changed`: a document, or a write that names no owner, changed something that has one. The owner may undo that.
            - `owned-kept`: objects or endpoints that the write omits were kept, because they have an owner.
            - `not-pruned`: a receiver, safety rule, transfer or secondary zone that the document omits was kept, because no file has listed it.
            - `pages-lost`, `rule-removed`: the change removes the last receiver of pages, or a safety rule. These come first.
            - `service-empty`: a service has no endpoint, so its clients get empty answers.
            - `names-lost`, `names-reduced`: names stop resolving, or lose an address family or go below a delegation.
            - `dangling-records`: records are left pointing at nothing.
            - `nameservers-replaced`: a zone keeps none of its NS records.
            - `nameserver-moved`: a restore points a nameserver at the former address of a node.
            - `move-unchecked`: the change destroys the DNSSEC keys of a zone whose move could not be checked.
            - `endpoint-drained`: an existing control keeps clients from the endpoint that you wrote.
            - `control-stays`: a control now covers nothing, and does not end by itself.
        message: {type: string, description: 'The text, as in `warnings`.'}
      examples: [{"code": "control-back", "message": "the drain of region/eu (anna: repairs) comes back, as control/c42: lift it if it is over"}]
    Publication:
      type: object
      description: When a node started serving a change.
      required: [node, id, reachable]
      properties:
        node: {type: string, description: The node's label.}
        id: {type: string, description: The node's Raft server ID.}
        reachable: {type: boolean, description: The node was reachable.}
        edge: {type: boolean, description: 'The node is an edge, for which a write waits only briefly.'}
        publishedAt: {type: string, format: date-time, description: 'When the node''s last DNS worker switched to the change, by the node''s clock.'}
        journalledAt: {type: string, format: date-time, description: When the node wrote the change to disk.}
        error: {type: string, description: Why the node has not published the change.}
      examples: [{"node": "ns1", "id": "6f1c", "reachable": true, "publishedAt": "2026-01-02T03:04:05Z"}]
    WriteResult:
      type: object
      description: The result of a successful write.
      required: [revision, index, warnings, nodes, unpublished]
      properties:
        revision: {type: integer, format: uint64, description: 'The new revision, or the existing one if nothing changed.'}
        index: {type: integer, format: uint64, description: The Raft index of the write.}
        warnings: {type: array, description: Warnings about settings that are valid but probably unintended., items: {type: string}}
        warningCodes: {type: array, description: The warnings that have a code., items: {$ref: '#/components/schemas/WarningCode'}}
        sentences: {type: array, x-omitempty: false, description: 'The warnings that a client can say in its own terms. It may be absent.', items: {$ref: '#/components/schemas/Sentence'}}
        nodes: {type: array, description: The progress of each node., items: {$ref: '#/components/schemas/Publication'}}
        unpublished: {type: array, description: The nodes that have not yet published the change and written it to disk., items: {type: string}}
        replayed: {type: boolean, description: The request was a retry of a write that was already applied.}
      examples: [{"revision": 17, "index": 42, "warnings": [], "nodes": [{"node": "ns1", "id": "6f1c", "reachable": true, "publishedAt": "2026-01-02T03:04:05Z"}], "unpublished": []}]
    SigningAlgorithm:
      type: [string, integer]
      x-go-type: string
      description: 'A DNSSEC algorithm, by name or number: `ecdsap256sha256` (13), `ed25519` (15) or `rsasha256` (8). Meridian always shows the name.'
      examples: [ed25519]
    SigningPolicy:
      type: object
      description: Turns DNSSEC on for a zone. Deleting the policy never unsigns the zone.
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, description: The name of the zone to sign., examples: [example.com]}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        algorithm:
          $ref: '#/components/schemas/SigningAlgorithm'
          description: |-
            The algorithm of the keys: `ecdsap256sha256` (13), `ed25519` (15) or `rsasha256` (8).
            Defaults to that of the existing keys, or 13.
            Changing it starts a rollover.
        keys:
          type: string
          x-go-type: string
          enum: [combined, split]
          description: |-
            Which keys the zone has.
            `combined` uses one key for everything, and `split` uses a key-signing key (KSK) and a zone-signing key (ZSK).
            Defaults to the existing scheme, or `combined`.
            Changing it starts a rollover.
        denial:
          type: string
          x-go-type: string
          enum: [nsec, compact, nsec3]
          description: |-
            How the zone proves that a name or type does not exist.
            `nsec` lets anyone list the zone's names.
            `compact` follows RFC 9824, and `nsec3` uses no salt and no extra iterations.
            Without it, a signed zone keeps its kind, and a zone that is newly signed gets `nsec3`.
            A zone whose keys are imported gets `nsec`, unless it has an NSEC3PARAM record.
        validity: {$ref: '#/components/schemas/Duration', description: 'How long signatures are valid: 4s to 365d, 14d by default. They are renewed when half is left, so no TTL should be longer than half of this.'}
        keyTTL:
          type: [integer, string]
          x-go-type: uint32
          description: |-
            The TTL of the DNSKEY, CDS and CDNSKEY records, which can be at most half of `validity`.
            The default is the shortest of the SOA record's TTL, one hour, and a quarter of `validity`.
          examples: [3600]
        kskLifetime: {$ref: '#/components/schemas/Duration', description: 'The age at which the KSK or combined key is replaced automatically, 1s to 3650d. By default, it never is.'}
        zskLifetime: {$ref: '#/components/schemas/Duration', description: 'With `keys: split`: the age at which the ZSK is replaced automatically, 1s to 3650d. By default, it never is.'}
        margin:
          $ref: '#/components/schemas/Duration'
          description: |-
            Extra time that is added to each wait for caches, up to 30d.
            Raise it for delays that Meridian cannot see, such as an unlisted secondary.
            Defaults to a tenth of the wait, and at least 5s.
        parent: {$ref: '#/components/schemas/ParentSettings', description: How Meridian checks the DS records in the parent zone.}
        otherSigners:
          type: array
          maxItems: 32
          items: {type: string}
          description: |-
            If another provider signs the zone too: the servers that must publish each new key before Meridian signs with it, as ADDRESS or ADDRESS:PORT.
            Defaults to the nameservers of the zone.
      examples: [{"name": "example.com", "keys": "split", "zskLifetime": "2160h"}]
    ParentSettings:
      type: object
      description: |-
        Where and how often the leader looks for the zone's DS records in its parent zone.
        Private addresses must be listed under `probing.allow` in node.yaml.
      additionalProperties: false
      properties:
        servers: {type: array, maxItems: 32, items: {type: string}, description: 'The servers of the parent zone, as ADDRESS or ADDRESS:PORT. Defaults to all of its nameservers.'}
        resolver:
          type: string
          description: |-
            The resolver that finds those nameservers, as ADDRESS or ADDRESS:PORT.
            Defaults to `probing.resolvers` in node.yaml, or else to the system's resolvers.
        checkEvery:
          $ref: '#/components/schemas/Duration'
          description: |-
            How often to ask for the DS records, 100ms to 24h.
            By default, the leader asks a second after a change, and then at growing intervals of up to 5 minutes, or up to an hour once the zone is secure.
        none: {type: boolean, description: 'The zone is private and has no parent, so no step waits for DS records. You must update your resolvers'' trust anchors yourself.'}
      examples: [{"servers": ["192.0.2.53"]}]
    SigningPolicyList: {description: 'All signing policies.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/SigningPolicy'}}}, examples: [{"items": [{"name": "example.com"}]}]}
    DnssecState:
      type: string
      x-go-type: string
      description: How far Meridian's own signing of the zone has come.
      enum: [unsigned, signing, waiting-for-ds, secure, rolling, leaving]
      examples: [secure]
    Dnssec:
      type: object
      description: The DNSSEC status of a zone.
      required: [zone, state, ds, keys, foreign, warnings]
      properties:
        zone: {type: string, description: The zone.}
        state: {$ref: '#/components/schemas/DnssecState'}
        step: {type: string, description: 'The current step: sign, share-keys, publish-keys, add-signatures, switch-signatures, add-ds, switch-ds, replace-ksk, unpublish-keys, remove-keys, remove-ds or hand-over.'}
        nextSteps: {type: array, items: {type: string}, description: The steps that follow.}
        waiting: {type: string, description: What the zone is waiting for.}
        until: {type: string, format: date-time, description: When the wait ends. Absent if that depends on others.}
        action: {type: string, description: What you need to do. Absent if there is nothing.}
        ds: {type: array, items: {type: string}, description: 'All DS records that the parent should have, as master-file lines. Empty while publishing one would be unsafe.'}
        dsWithoutKey: {type: boolean, description: 'The parent has DS records and none matches a key in use, so validation fails.'}
        keyWithoutDs: {type: boolean, description: 'A DS record is ready, but not every server of the parent has it.'}
        overridable: {type: boolean, description: 'The zone is waiting for its delegated servers. An admin can end that wait with `POST /zones/{zone}/dnssec/override`.'}
        denial: {type: string, description: 'The kind of denial in use, or for an unsigned zone the kind that it would get with new keys.'}
        validity: {$ref: '#/components/schemas/Duration', description: How long signatures are valid.}
        keyTTL: {type: integer, format: uint32, description: The TTL of the DNSKEY records.}
        policy: {$ref: '#/components/schemas/SigningPolicy'}
        keys: {type: array, items: {$ref: '#/components/schemas/ZoneKey'}, description: 'Meridian''s keys, oldest first.'}
        foreign: {type: array, items: {$ref: '#/components/schemas/ForeignKey'}, description: The records of other signers.}
        parent: {$ref: '#/components/schemas/DnssecParent'}
        warnings: {type: array, items: {type: string}, description: 'Other problems, each with its fix.'}
      examples: [{"zone": "example.com", "state": "unsigned", "ds": [], "keys": [], "foreign": [], "warnings": []}]
    ZoneKey:
      type: object
      description: The public half of a key, and what it does now.
      required: [tag, role, algorithm, record, createdAt, published, signsKeys, signsZone, retiring, dsAtParent]
      properties:
        tag: {type: integer, description: The key tag.}
        role: {type: string, description: 'combined, ksk or zsk.'}
        algorithm: {$ref: '#/components/schemas/SigningAlgorithm'}
        record: {type: string, description: The DNSKEY record as a master-file line.}
        createdAt: {type: string, format: date-time, description: When it was generated or imported.}
        rollsAt: {type: string, format: date-time, description: When its lifetime ends.}
        published: {type: boolean, description: It is in the DNSKEY set.}
        signsKeys: {type: boolean, description: 'It signs the DNSKEY, CDS and CDNSKEY sets.'}
        signsZone: {type: boolean, description: It signs all other answers.}
        retiring: {type: boolean, description: A rollover is replacing it.}
        dsAtParent: {type: boolean, description: Every server of the parent has its DS record.}
      examples: [{"tag": 3613, "role": "combined", "algorithm": "ed25519", "record": "example.com. 3600 IN DNSKEY 257 3 15 l02Woi0iS8Aa25FQkUd9RMzZHJpBoRQwAQEX1SxZJA4=", "createdAt": "2026-01-02T03:04:05Z", "published": true, "signsKeys": true, "signsZone": true, "retiring": false, "dsAtParent": true}]
    ForeignKey:
      type: object
      description: A record of another signer.
      required: [tag, type, algorithm, record]
      properties:
        tag: {type: integer, description: The key tag.}
        type: {type: string, description: 'DNSKEY, CDNSKEY or CDS.'}
        algorithm: {$ref: '#/components/schemas/SigningAlgorithm'}
        record: {type: string, description: The record as a master-file line.}
        dropAt: {type: string, format: date-time, description: 'For a removed record, the earliest time at which it disappears.'}
      examples: [{"tag": 3613, "type": "DNSKEY", "algorithm": "ed25519", "record": "example.com. 3600 IN DNSKEY 257 3 15 l02Woi0iS8Aa25FQkUd9RMzZHJpBoRQwAQEX1SxZJA4="}]
    DnssecParent:
      type: object
      description: What the parent said at the leader's last check. Absent before the first.
      required: [servers]
      properties:
        zone: {type: string, description: 'The parent zone, if it was looked up.'}
        since: {type: string, format: date-time, description: When its DS records were last seen to change.}
        problem: {type: string, description: Why its servers could not be found.}
        servers: {type: array, items: {$ref: '#/components/schemas/DnssecParentServer'}, description: The answer of each server.}
      examples: [{"zone": "com", "servers": [{"server": "a.gtld-servers.net", "ds": []}]}]
    DnssecParentServer:
      type: object
      description: The DS records at one server of the parent.
      required: [server, ds]
      properties:
        server: {type: string, description: Its name or address.}
        ds: {type: array, items: {type: string}, description: 'Each record as key tag, algorithm, digest type and digest.'}
        ttl: {type: integer, format: uint32, description: The TTL of the records.}
        error: {type: string, description: Why the last check failed. The records are then from an earlier check.}
      examples: [{"server": "a.gtld-servers.net", "ds": []}]
    RolloverRequest:
      type: object
      description: Which keys to replace. An empty object replaces all of them.
      additionalProperties: false
      properties:
        role: {type: string, x-go-type: string, enum: [ksk, zsk], description: Replace only this key.}
        algorithm: {$ref: '#/components/schemas/SigningAlgorithm'}
        emergency: {type: boolean, description: 'The KSK is lost or stolen, or the combined key is stolen. May interrupt another rollover. The DS record of a new KSK precedes the new DNSKEY set. A combined key needs feature level 17, and must still be able to sign.'}
      examples: [{"role": "zsk"}]
    KeyImport:
      type: object
      description: All keys of a zone.
      additionalProperties: false
      required: [files]
      properties:
        files: {type: array, minItems: 1, items: {$ref: '#/components/schemas/KeyFile'}, description: 'BIND''s .key and .private files, Knot DNS''s PEM files, or one key backup.'}
        passphrase: {type: string, description: The passphrase of a key backup.}
        policy: {$ref: '#/components/schemas/SigningPolicy'}
      examples: [{"files": [{"name": "example.com.keys", "content": "..."}]}]
    KeyFile:
      type: object
      description: One key file.
      additionalProperties: false
      required: [name, content]
      properties:
        name: {type: string, description: The file name. It pairs a .key file with its .private file.}
        content: {type: string, description: The text of the file.}
        role: {type: string, x-go-type: string, enum: [ksk, zsk], description: 'For a PEM file or a private key without its .key file, unless the zone has its DNSKEY record. A lone PEM file is a KSK. ksk also marks a lone key with flags 256 as a combined key.'}
      examples: [{"name": "zsk.pem", "content": "...", "role": "zsk"}]
    KeyExport:
      type: object
      description: How to encrypt a key backup.
      additionalProperties: false
      required: [passphrase]
      properties:
        passphrase: {type: string, minLength: 12, description: At least 12 characters. It is never stored.}
      examples: [{"passphrase": "correct horse battery staple"}]
    KeyBackup:
      type: object
      description: A zone's keys, encrypted under a passphrase. Save it as it is.
      required: [format, zone, lock, keys]
      properties:
        format: {type: string, description: Identifies the file.}
        zone: {type: string, description: The zone.}
        lock: {type: object, description: The salt and costs of Argon2id.}
        keys: {type: array, items: {type: object}, description: Each DNSKEY with its encrypted private key.}
      examples: [{"format": "meridian-zone-keys-1", "zone": "example.com", "lock": {}, "keys": []}]
    ForeignKeysEdit:
      type: object
      description: 'DNSKEY, CDNSKEY, CDS or DS records in master-file form, as dig prints them. Signatures and Meridian''s own keys are skipped.'
      additionalProperties: false
      properties:
        add: {type: string, description: The records to add.}
        remove: {type: string, description: The records to remove.}
      examples: [{"add": "example.com. 3600 IN DNSKEY 257 3 15 l02Woi0iS8Aa25FQkUd9RMzZHJpBoRQwAQEX1SxZJA4="}]
    Delegation:
      type: object
      description: The parent's delegation, compared with the zone.
      required: [zone, state, wanted, parents, servers, warnings]
      properties:
        zone: {type: string, examples: [example.com], description: The zone.}
        parent: {type: string, examples: [com], description: 'The parent zone. Absent for the root, or if unknown.'}
        state: {type: string, enum: [ok, warnings, unknown], description: 'ok: no action needed. warnings: see `warnings`. unknown: no server was reachable.'}
        problem: {type: string, description: Why the state is unknown.}
        wanted: {type: array, items: {type: string}, description: 'The names of the zone''s own NS records.'}
        parents: {type: array, items: {$ref: '#/components/schemas/ParentServer'}, description: Up to 4 servers of the parent zone.}
        servers: {type: array, items: {$ref: '#/components/schemas/DelegatedServer'}, description: Up to 13 delegated servers.}
        warnings: {type: array, items: {type: string}, description: 'Each problem, with the fix to make at the registrar or in the zone.'}
      examples: [{"zone": "example.com", "parent": "com", "state": "warnings", "wanted": ["ns1.example.com", "ns2.example.com"], "parents": [{"name": "a.gtld-servers.net", "ns": ["ns1.example.com"], "glue": {"ns1.example.com": ["192.0.2.1"]}, "ds": []}], "servers": [{"name": "ns1.example.com", "addresses": ["192.0.2.1"], "answers": true, "serial": 1}], "warnings": ["a.gtld-servers.net lacks ns2.example.com, which the zone has as NS: add it at the registrar, or take it out of the zone"]}]
    ParentServer:
      type: object
      description: The delegation as returned by one parent server.
      required: [name, ns, glue, ds]
      properties:
        name: {type: string, description: The name., examples: [a.gtld-servers.net]}
        ns: {type: array, items: {type: string}, description: The delegated name servers.}
        glue: {type: object, additionalProperties: {type: array, items: {type: string}}, description: 'Glue addresses, by server name.'}
        ds: {type: array, items: {type: string}, description: 'DS records, as in a master file.'}
        error: {type: string, description: Why the query failed.}
      examples: [{"name": "a.gtld-servers.net", "ns": ["ns1.example.com"], "glue": {"ns1.example.com": ["192.0.2.1"]}, "ds": []}]
    DelegatedServer:
      type: object
      description: A server that the parent delegates to.
      required: [name, addresses, answers]
      properties:
        name: {type: string, description: The name., examples: [ns1.example.com]}
        addresses: {type: array, items: {type: string}, description: 'The addresses queried: the glue, or else the resolver''s result.'}
        answers: {type: boolean, description: The server is authoritative for the zone.}
        serial: {type: integer, format: uint32, description: The serial of its SOA.}
        error: {type: string, description: Why the server is not authoritative.}
      examples: [{"name": "ns1.example.com", "addresses": ["192.0.2.1"], "answers": true, "serial": 1}]
    ZoneSummary:
      description: A zone without its records.
      type: object
      required: [name, revision, records]
      properties:
        name: {type: string, description: The apex., examples: [example.com]}
        revision: {type: integer, format: uint64, description: The revision that last changed it.}
        records: {type: integer, description: The number of records.}
        dnssec: {$ref: '#/components/schemas/DnssecState'}
        secondary: {type: boolean, description: 'The zone comes from other primaries, so its records are read-only.'}
        serial: {type: integer, format: uint32, x-go-type-skip-optional-pointer: false, description: 'In the list of zones: the SOA serial that queries and transfers get. It differs from the stored one once Meridian manages it.'}
      examples: [{"name": "example.com", "revision": 3, "records": 7}]
    ZoneList:
      description: 'All zones.'
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ZoneSummary'}, description: In canonical name order.}
      examples: [{"items": [{"name": "example.com", "revision": 3, "records": 7}]}]
    RRset:
      type: object
      description: The records of one type at one name.
      additionalProperties: false
      required: [name, type, ttl, records]
      properties:
        name: {type: string, description: The full owner name., examples: [mail.example.com.]}
        type: {type: string, description: 'The type, or TYPE123.', examples: [MX]}
        ttl: {type: integer, format: uint32, minimum: 0, maximum: 2147483647, description: Seconds.}
        records: {type: array, minItems: 1, description: 'RDATA in presentation format. Names are fully qualified, with the final dot.', items: {type: string}, examples: [['10 mx1.example.com.']]}
      examples: [{"name": "mail.example.com.", "type": "MX", "ttl": 300, "records": ["10 mx1.example.net."]}]
    RRsetWrite:
      description: An RRset to write.
      type: object
      additionalProperties: false
      required: [ttl, records]
      properties:
        name: {type: string, description: The owner name. Must match the path.}
        type: {type: string, description: The record type. Must match the path.}
        ttl: {type: integer, format: uint32, minimum: 0, maximum: 2147483647, description: Seconds., examples: [300]}
        records: {type: array, minItems: 1, description: 'RDATA in presentation format, or the \# format of RFC 3597. Names are fully qualified, with the final dot. Unquoted text counts as one string.', items: {type: string}, examples: [['10 mx1.example.com.']]}
      examples: [{"ttl": 300, "records": ["10 mx1.example.net."]}]
    RRsetPage:
      description: A page of RRsets.
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/RRset'}, description: 'Up to `limit` RRsets, in canonical name order and then by type number.'}
        next: {type: string, description: 'Pass this as `after` to get the next page. Absent on the last page.', examples: [mail.example.com./MX]}
      examples: [{"items": [{"name": "mail.example.com.", "type": "MX", "ttl": 300, "records": ["10 mx1.example.net."]}], "next": "mail.example.com./MX"}]
    Changes:
      description: A batch of changes, applied atomically.
      type: object
      additionalProperties: false
      required: [changes]
      properties:
        reason: {type: string, description: 'The reason, for the audit log and the next person on call. Controls require a reason, either here or on the control.', maxLength: 1000}
        changes: {type: array, minItems: 1, maxItems: 10000, items: {$ref: '#/components/schemas/ChangeItem'}, description: 'The changes, in the order to apply them.'}
      examples: [{"reason": "a new region", "changes": [{"ifMatch": 0, "putObject": {"region": {"name": "us-east", "place": {"iata": "IAD"}, "provider": "aws", "azs": ["a", "b"]}}}]}]
    ChangeItem:
      type: object
      description: One change. Set exactly one key, plus the optional ifMatch.
      additionalProperties: false
      properties:
        ifMatch: {type: integer, format: uint64, description: 'The revision that this change is based on: of the zone, configuration or object, of the pool for an endpoint, or of the whole state for controls. Use 0 for a zone, object or endpoint that must not exist.', x-go-type: '*uint64'}
        editZone: {$ref: '#/components/schemas/ZoneEdit', x-go-type: '*ZoneEdit'}
        putZone: {$ref: '#/components/schemas/ZonePut', x-go-type: '*ZonePut'}
        deleteZone: {$ref: '#/components/schemas/ZoneRef', x-go-type: '*ZoneRef'}
        config: {$ref: '#/components/schemas/ConfigPut', x-go-type: '*ConfigPut'}
        putObject: {$ref: '#/components/schemas/ObjectPut', x-go-type: '*ObjectPut'}
        deleteObject: {$ref: '#/components/schemas/ObjectRef', x-go-type: '*ObjectRef'}
        putEndpoint: {$ref: '#/components/schemas/EndpointPut', x-go-type: '*EndpointPut'}
        deleteEndpoint: {$ref: '#/components/schemas/EndpointRef', x-go-type: '*EndpointRef'}
        putControl: {$ref: '#/components/schemas/ControlPut', x-go-type: '*ControlPut'}
        deleteControl: {$ref: '#/components/schemas/ControlRef', x-go-type: '*ControlRef'}
      examples: [{"ifMatch": 17, "deleteObject": {"object": "pool/web-eu"}}]
    ZoneEdit:
      type: object
      description: |
        Edits to the RRsets of one zone (RFC 2136).
        All prerequisites are checked first, then the updates apply in order.
        Prerequisites see only records, not steered names.
      additionalProperties: false
      required: [zone]
      properties:
        zone: {type: string, description: The apex., examples: [example.com]}
        prerequisites: {type: array, items: {$ref: '#/components/schemas/Prerequisite'}, description: Conditions that must hold before any update applies. None by default.}
        updates: {type: array, items: {$ref: '#/components/schemas/Update'}, description: 'The changes, in the order to apply them.'}
      examples: [{"zone": "example.com", "prerequisites": [{"require": "rrsetAbsent", "name": "new.example.com", "type": "A"}], "updates": [{"op": "add", "name": "new.example.com", "type": "A", "ttl": 300, "records": ["192.0.2.7"]}]}]
    Prerequisite:
      type: object
      description: A condition for the edit. If any fail, nothing changes and the response lists them all.
      additionalProperties: false
      required: [require, name]
      properties:
        require:
          type: string
          enum: [rrsetExists, rrsetEquals, rrsetAbsent, nameInUse, nameNotInUse]
          description: >-
            See RFC 2136 section 2.4.
            rrsetEquals: the RRset has exactly these records, ignoring TTL.
            nameInUse: the name has records of its own; names below it do not count.
        name: {type: string, description: 'The full owner name, or @ for the apex.', examples: [mail.example.com]}
        type: {type: string, description: 'The record type, for rrsetExists, rrsetEquals and rrsetAbsent.', examples: [MX]}
        records: {type: array, description: 'The expected records, for rrsetEquals.', items: {type: string}}
      examples: [{"require": "rrsetAbsent", "name": "new.example.com", "type": "A"}]
    Update:
      description: 'One edit of the records at one name.'
      type: object
      additionalProperties: false
      required: [op, name]
      properties:
        op:
          type: string
          enum: [add, replace, deleteRRset, deleteName, deleteRecords]
          description: >-
            add: add records to an RRset and set its TTL; an SOA, CNAME or DNAME replaces the existing one.
            replace: replace the whole RRset.
            deleteName: delete all RRsets of the name, except SOA and NS at the apex.
            deleteRecords: delete these records, ignoring TTL.
            Deleting something that does not exist is not an error.
        name: {type: string, description: 'The full owner name, or @ for the apex.', examples: [mail.example.com]}
        type: {type: string, description: The record type. Required except for deleteName., examples: [MX]}
        ttl: {type: integer, format: uint32, minimum: 0, maximum: 2147483647, description: The TTL in seconds. Required for add and replace., x-go-type: '*uint32'}
        records: {type: array, description: 'RDATA in presentation format, with fully qualified names. For add, replace and deleteRecords.', items: {type: string}}
      examples: [{"op": "add", "name": "new.example.com", "type": "A", "ttl": 300, "records": ["192.0.2.7"]}]
    ZonePut:
      type: object
      description: A whole zone. Set either text or rrsets.
      additionalProperties: false
      required: [zone]
      properties:
        zone: {type: string, description: The apex., examples: [example.com]}
        text: {type: string, description: A master file.}
        rrsets: {type: array, items: {$ref: '#/components/schemas/RRset'}, description: 'All RRsets of the zone, including SOA and NS.'}
      examples: [{"zone": "example.com", "rrsets": [{"name": "example.com.", "type": "SOA", "ttl": 300, "records": ["ns1.example.com. hostmaster.example.com. 1 7200 900 1209600 300"]}]}]
    ZoneRef: {description: 'A zone, by its apex.', type: object, additionalProperties: false, required: [zone], properties: {zone: {type: string, description: The apex.}}, examples: [{"zone": "example.com"}]}
    ConfigPut:
      description: 'A configuration document.'
      type: object
      additionalProperties: false
      required: [document]
      properties:
        document: {$ref: '#/components/schemas/Config'}
        merge: {type: boolean, description: Keep objects that are not in the document.}
        force: {type: boolean, description: 'Allow deleting more than 10 objects or 20% of a kind, whichever is larger.'}
        replaceRecords: {type: boolean, description: 'Delete the records that a service answers in place of (a CNAME, the types that its endpoints have, and AAAA if it has IPv4 servers) in the same revision. Needs the zone''s scope.'}
        keepRecords: {type: boolean, description: 'Write the current answers of each name that loses its service into its zone, in the same revision. Needs the zone''s scope.'}
      examples: [{"document": {"regions": [{"name": "us-east", "place": {"iata": "IAD"}, "provider": "aws", "azs": ["a", "b"]}]}, "merge": true}]
    ObjectPut:
      type: object
      description: One configuration object to create or replace. Set exactly one key, plus any of force, replaceRecords and keepRecords.
      additionalProperties: false
      properties:
        region: {$ref: '#/components/schemas/Region', x-go-type: '*Region'}
        provider: {$ref: '#/components/schemas/Provider', x-go-type: '*Provider'}
        monitor: {$ref: '#/components/schemas/Monitor', x-go-type: '*Monitor'}
        pool: {$ref: '#/components/schemas/Pool', x-go-type: '*Pool'}
        template: {$ref: '#/components/schemas/Template', x-go-type: '*Template'}
        service: {$ref: '#/components/schemas/Service', x-go-type: '*Service'}
        safetyRule: {$ref: '#/components/schemas/SafetyRule', x-go-type: '*SafetyRule'}
        secondaryZone: {$ref: '#/components/schemas/SecondaryZone', x-go-type: '*SecondaryZone'}
        signingPolicy: {$ref: '#/components/schemas/SigningPolicy', x-go-type: '*SigningPolicy'}
        reviewRule: {$ref: '#/components/schemas/ReviewRule', x-go-type: '*ReviewRule'}
        drillPlan: {$ref: '#/components/schemas/DrillPlan', x-go-type: '*DrillPlan'}
        zoneTransfer: {$ref: '#/components/schemas/ZoneTransfer', x-go-type: '*ZoneTransfer'}
        place: {$ref: '#/components/schemas/PlaceOverride', x-go-type: '*PlaceOverride'}
        notification: {$ref: '#/components/schemas/Receiver', x-go-type: '*Receiver'}
        force: {type: boolean, description: 'Allow deleting more than 10 endpoints or 20% of all endpoints, whichever is larger.'}
        replaceRecords: {type: boolean, description: 'Delete the records that a service answers in place of (a CNAME, the types that its endpoints have, and AAAA if it has IPv4 servers) in the same revision. Needs the zone''s scope.'}
        keepRecords: {type: boolean, description: 'Write the current answers of each name that loses its service into its zone, in the same revision. Needs the zone''s scope.'}
      examples: [{"pool": {"name": "web-us-east", "region": "us-east", "monitor": "web", "endpoints": [{"name": "a", "address": "192.0.2.1", "az": "a"}]}}]
    EndpointPut:
      type: object
      description: One endpoint to create or replace in a pool that exists.
      additionalProperties: false
      required: [pool, endpoint]
      properties:
        pool: {type: string, description: The name of the pool., examples: [web-eu]}
        endpoint: {$ref: '#/components/schemas/Endpoint'}
        replaceRecords: {type: boolean, description: 'Delete the records that a service answers in place of (a CNAME, the types that its endpoints have, and AAAA if it has IPv4 servers) in the same revision. Needs the zone''s scope.'}
      examples: [{"pool": "web-eu", "endpoint": {"name": "c", "owner": "terraform:eu", "address": "192.0.2.3"}}]
    EndpointRef:
      type: object
      description: One endpoint to delete from its pool.
      additionalProperties: false
      required: [pool, name]
      properties:
        pool: {type: string, description: The name of the pool., examples: [web-eu]}
        name: {type: string, description: The name of the endpoint., examples: [c]}
      examples: [{"pool": "web-eu", "name": "c"}]
    ObjectRef:
      type: object
      description: One configuration object to delete. Rejected if other objects refer to it.
      additionalProperties: false
      required: [object]
      properties:
        object: {type: string, description: 'region/NAME, provider/NAME, monitor/NAME, pool/NAME, template/NAME, service/NAME, safetyRule/NAME, place/NAME or notification/NAME.', examples: [pool/web-eu]}
        force: {type: boolean, description: 'Allow deleting more than 10 endpoints or 20% of all endpoints, whichever is larger.'}
        keepRecords: {type: boolean, description: 'Write the current answers of each name that loses its service into its zone, in the same revision. Needs the zone''s scope.'}
      examples: [{"object": "pool/web-eu"}]
    ControlPut:
      description: A control to create.
      type: object
      additionalProperties: false
      required: [target, action]
      properties:
        target: {type: string, description: 'region/NAME, provider/NAME, az/REGION/AZ, pool/NAME, endpoint/POOL/NAME, service/NAME (the endpoints as that service uses them) or label/KEY=VALUE (every endpoint with that label).', examples: [region/us-east]}
        action: {type: string, description: 'drain: remove the target from answers, unless nothing else is left. force-up, force-down: override its verdicts. share: keep only a percentage of its clients.', examples: [drain]}
        share: {type: integer, minimum: 0, maximum: 100, x-go-type: '*int', description: 'For the share action: the percentage of its usual clients that the target keeps. 0 acts as a drain.', examples: [20]}
        ramp: {$ref: '#/components/schemas/RampPlan', x-go-type: '*RampPlan', description: Apply a drain or share gradually. Immediate by default.}
        force: {type: boolean, description: 'As in `POST /controls`. The drains of a batch that lack it are judged together.'}
        reason: {type: string, description: Defaults to the reason of the request., maxLength: 1000}
        startsIn:
          $ref: '#/components/schemas/Duration'
          description: The delay before the control starts, up to 90 days. Immediate by default. Services with a TTL range lower their TTL ahead of the start.
        expiresIn: {$ref: '#/components/schemas/Duration', description: End the control automatically this long after it starts. By default it never expires.}
        override: {type: array, items: {type: string}, description: 'The safety rules to override, as in X-Override.', examples: [[keep-two]]}
      examples: [{"target": "region/us-east", "action": "drain", "expiresIn": "2h"}]
    ControlRef: {description: 'A control, by its ID.', type: object, additionalProperties: false, required: [id], properties: {id: {type: string, description: The control ID., examples: [c17]}}, examples: [{"id": "c17"}]}
    ChangesResult:
      description: The result of a successful batch.
      allOf:
        - {$ref: '#/components/schemas/WriteResult'}
        - type: object
          properties:
            made: {type: array, description: 'The IDs of the created controls, in order.', items: {type: string}}
    Zone:
      description: A zone with all its records.
      allOf:
        - {$ref: '#/components/schemas/ZoneSummary'}
        - type: object
          required: [rrsets]
          properties:
            rrsets: {type: array, description: In canonical name order., items: {$ref: '#/components/schemas/RRset'}}
    ZoneWrite:
      description: A whole zone to write.
      type: object
      additionalProperties: false
      required: [rrsets]
      properties:
        name: {type: string, description: The apex. Must match the path.}
        revision: {type: integer, format: uint64, description: Ignored. Accepted so that you can write a GET response back.}
        records: {type: integer, description: Ignored. Accepted so that you can write a GET response back.}
        rrsets: {type: array, items: {$ref: '#/components/schemas/RRset'}, description: 'All RRsets of the zone, including SOA and NS.'}
      examples: [{"rrsets": [{"name": "example.com.", "type": "SOA", "ttl": 300, "records": ["ns1.example.com. hostmaster.example.com. 1 7200 900 1209600 300"]}]}]
    ConfigResult:
      description: A WriteResult, or a Plan for a dry run.
      type: object
      required: [revision, warnings]
      properties:
        revision: {type: integer, format: uint64, description: 'The configuration''s revision after the write. For a dry run, the revision that the preview is based on.'}
        index: {type: integer, format: uint64, description: 'The Raft index of the write. For a dry run, the index that the preview is based on.'}
        warnings: {type: array, description: Warnings about settings that are valid but probably unintended., items: {type: string}}
        warningCodes: {type: array, description: The warnings that have a code., items: {$ref: '#/components/schemas/WarningCode'}}
        sentences: {type: array, x-omitempty: false, description: 'The warnings that a client can say in its own terms. It may be absent.', items: {$ref: '#/components/schemas/Sentence'}}
        nodes: {type: array, description: The progress of each node. Absent for a dry run., items: {$ref: '#/components/schemas/Publication'}}
        unpublished: {type: array, description: The nodes that have not published the change yet. Absent for a dry run., items: {type: string}}
        replayed: {type: boolean, description: The request was a retry of a write that was already applied.}
        todo: {type: array, description: 'Only for a restore in a cluster other than the one that wrote the backup: what is left to do after it, in order.', items: {type: string}}
        notes: {type: array, description: 'Dry run only: how long each new monitor takes to fail new connections over, and which keys would shorten that.', items: {type: string}}
        dryRun: {type: boolean, description: 'This was a dry run, and nothing changed.'}
        changes: {type: array, description: 'Dry run only: up to 1,000 differences. If there are more, deletions come first.', items: {$ref: '#/components/schemas/Edit'}}
        more: {type: integer, description: 'Dry run only: the number of differences not listed in `changes`.'}
        deletes: {$ref: '#/components/schemas/Deletions'}
        capacity: {$ref: '#/components/schemas/Forecast', description: 'Dry run only: the loads after the change. Absent if no capacity is configured, or no region or pool gains clients.'}
        effects: {type: array, description: 'Dry run only: the effect on answers for the 100 services that matter most, largest first.', items: {$ref: '#/components/schemas/Effect'}}
        records: {type: integer, description: 'Dry run only: the number of static records that would change. These affect all clients.'}
        ttls: {type: integer, description: 'Dry run only: the number of services whose clients would get the same records with another TTL.'}
        rechecked: {type: integer, description: 'Dry run only: the number of services whose answers depend on results that are not known yet: a changed health check, new endpoints whose failure would trip downWhen or panicThreshold, a hostname that has not resolved, or load that may be shed. `effects` assumes that their health stays the same.'}
        dependsOn: {type: array, items: {type: string}, description: 'Dry run only: what the answers of the `rechecked` services depend on: new or changed health `checks`, `lookups` of new hostnames, or `loads` that may be shed differently.'}
        others: {type: array, items: {type: string}, description: 'Dry run only: descriptions of what else would change: the names that wildcards answer, and the transfers and signing of zones. No answers change only if this, `effects`, `records`, `ttls` and `rechecked` are all empty.'}
      examples: [{"dryRun": true, "revision": 17, "index": 42, "warnings": [], "changes": [{"op": "change", "object": "pool/web-eu", "field": "endpoints[a].weight", "old": "1", "new": "2"}]}]
    Deletions:
      type: object
      description: What a dry run would delete, whether or not `changes` lists it.
      x-go-type-skip-optional-pointer: false
      required: [objects, recordSets]
      properties:
        objects: {type: integer, description: The number of configuration objects and zones.}
        recordSets: {type: integer, description: The number of record sets in zones that remain.}
      examples: [{"objects": 1, "recordSets": 0}]
    Effect:
      type: object
      description: |-
        The effect of a change on the records of one type that the clients of one name get, once new endpoints are up.
        Clients are weighted by request counts, else by DNS queries, else by population.
      required: [service, type, moved, moves]
      properties:
        service: {type: string, examples: [www.example.com], description: The service name.}
        inside: {type: boolean, description: 'Whether this is the effect on the service''s inside sources. They are weighted by population, because their demand is not measured.'}
        type: {type: string, description: The record type compared., examples: [A]}
        alsoTypes: {type: array, items: {type: string}, description: Further record types with the same effect.}
        atFirst: {$ref: '#/components/schemas/FirstEffect'}
        moved: {type: number, format: double, minimum: 0, maximum: 1, description: 'The share of the service''s clients that get a different answer, including clients who only trade places, as when `sticky` is added.'}
        unanswered: {type: number, format: double, minimum: 0, maximum: 1, description: The share of the service's clients that get no records any more. It is part of `moved`.}
        rank: {type: integer, description: 'The order of importance within a list, from 1: first by `unanswered`, then by the clients that get other records, and then by those that had none.'}
        labels: {type: object, additionalProperties: {type: string}, description: 'For each `from` and `to` that has endpoint IDs, the servers as people know them.'}
        routes: {type: array, description: 'Up to 30 sums of the moves of all countries, largest first.', items: {$ref: '#/components/schemas/EffectRoute'}}
        source: {type: string, description: 'The source of the clients'' weights: `requests`, `queries` or `population`.', examples: [requests]}
        moves: {type: array, description: 'Up to 30 moves, largest first.', items: {$ref: '#/components/schemas/Move'}}
        more: {type: integer, description: The number of moves not listed.}
      examples: [{"service": "www.example.com", "type": "A", "moved": 0.25, "moves": [{"country": "DE", "from": "eu-central", "to": "us-east", "share": 0.25, "ofCountry": 1}]}]
    FirstEffect:
      type: object
      description: The effect in the first seconds, until new endpoints have a verdict. It is present only if it differs from the later one, which may be that nobody moves.
      x-go-type-skip-optional-pointer: false
      required: [moved, moves]
      properties:
        moved: {type: number, format: double, minimum: 0, maximum: 1, description: The share of the service's clients that get a different answer.}
        unanswered: {type: number, format: double, minimum: 0, maximum: 1, description: The share of the service's clients that get no records any more. It is part of `moved`.}
        moves: {type: array, description: 'Up to 30 moves, largest first.', items: {$ref: '#/components/schemas/Move'}}
        more: {type: integer, description: The number of moves not listed.}
      examples: [{"moved": 0, "moves": []}]
    EffectRoute:
      type: object
      description: The clients of a service, in all countries, that move from one destination to another.
      required: [from, to, share]
      properties:
        from: {type: string, description: As in a move., examples: [eu-central]}
        to: {type: string, description: As in a move., examples: [us-east]}
        share: {type: number, format: double, minimum: 0, maximum: 1, description: The share of the service's clients.}
        countries: {type: array, items: {type: string}, description: Up to 3 countries that have most of these clients. Absent if all countries move alike.}
      examples: [{"from": "eu-central", "to": "us-east", "share": 0.25, "countries": ["DE", "FR", "GB"]}]
    Move:
      type: object
      description: Clients in one country that move to a different destination.
      required: [country, from, to, share, ofCountry]
      properties:
        country: {type: string, description: 'ISO 3166-1 alpha-2; empty where it is not known.', examples: [DE]}
        from: {type: string, description: 'The old region, or the old endpoint if the region stays the same, with its records if the endpoint does too. Ordinary records stand for themselves. "nothing" means no answer.', examples: [eu-central]}
        to: {type: string, examples: [us-east], description: 'The new destination, in the same format as `from`.'}
        share: {type: number, format: double, minimum: 0, maximum: 1, description: The share of the service's clients.}
        ofCountry: {type: number, format: double, minimum: 0, maximum: 1, description: The share of the country's clients.}
      examples: [{"country": "DE", "from": "eu-central", "to": "us-east", "share": 0.25, "ofCountry": 1}]
    Edit:
      type: object
      description: One difference between two configurations.
      required: [op, object]
      properties:
        op: {type: string, enum: [add, remove, change], description: The kind of edit.}
        object: {type: string, examples: [pool/web-eu], description: 'The kind and name of the object that differs.'}
        field: {type: string, description: The path of the changed field. Absent if the edit covers the whole object., examples: ['endpoints[a].weight']}
        old: {type: string, description: The old value as JSON. Absent for additions.}
        new: {type: string, description: The new value as JSON. Absent for removals.}
      examples: [{"op": "change", "object": "pool/web-eu", "field": "endpoints[a].weight", "old": "1", "new": "2"}]
    Duration:
      type: [string, integer]
      x-go-type: string
      description: 'A number with a unit, such as `500ms`, `30s`, `2h` or `90d`. A whole number without a unit means seconds. Meridian always shows durations with a unit.'
      examples: [30s]
    Config:
      type: object
      description: 'The whole configuration, which all nodes share. Every key is optional.'
      additionalProperties: false
      properties:
        regions: {type: array, items: {$ref: '#/components/schemas/Region'}, description: 'The locations of your endpoints and nodes, such as cloud regions or data centres.'}
        providers: {type: array, items: {$ref: '#/components/schemas/Provider'}, description: Settings for hosting providers. You need an entry only to set a provider's `downWhen`.}
        monitors: {type: array, items: {$ref: '#/components/schemas/Monitor'}, description: Health checks for endpoints.}
        pools: {type: array, items: {$ref: '#/components/schemas/Pool'}, description: 'Groups of interchangeable endpoints, which are your servers or load balancers.'}
        templates: {type: array, items: {$ref: '#/components/schemas/Template'}, description: 'Steering trees that services share.'}
        services: {type: array, items: {$ref: '#/components/schemas/Service'}, description: The DNS names whose answers Meridian chooses from the pools.}
        safetyRules: {type: array, items: {$ref: '#/components/schemas/SafetyRule'}, description: Limits that changes and drills must respect.}
        secondaryZones: {type: array, items: {$ref: '#/components/schemas/SecondaryZone'}, description: Zones and catalogs that are transferred from other nameservers.}
        drillPlans: {type: array, items: {$ref: '#/components/schemas/DrillPlan'}, description: Drills to run on demand or on a schedule.}
        zoneTransfers: {type: array, items: {$ref: '#/components/schemas/ZoneTransfer'}, description: Which other nameservers may copy which zones.}
        reviewRules: {type: array, items: {$ref: '#/components/schemas/ReviewRule'}, description: Rules for which changes need approval.}
        places: {type: array, items: {$ref: '#/components/schemas/PlaceOverride'}, description: Network locations that override the geographic data.}
        signingPolicies: {type: array, items: {$ref: '#/components/schemas/SigningPolicy'}, description: 'Which zones are signed with DNSSEC, and how.'}
        notifications: {type: array, maxItems: 32, items: {$ref: '#/components/schemas/Receiver'}, description: The receivers to which alerts are sent.}
        geolocation:
          type: string
          examples: [subdivisions]
          description: |-
            Switches the built-in geolocation data to `countries` or `subdivisions`; without this key, the data stays as it is.
            Responses omit the key, and undo, rollbacks and restores leave the setting alone, except that a new cluster restored from a backup takes the old cluster's.
            A review rule for service or place covers the switch.
      examples: [{"regions": [{"name": "us-east", "place": {"iata": "IAD"}, "provider": "aws", "azs": ["a", "b"]}], "monitors": [{"name": "web", "https": {"port": 443, "host": "{service}", "path": "/healthz"}}], "pools": [{"name": "web-us-east", "region": "us-east", "monitor": "web", "endpoints": [{"name": "a", "address": "192.0.2.1", "az": "a"}]}], "services": [{"name": "www.example.com", "ttl": 30, "lastResort": "responsive", "steer": {"pool": "web-us-east"}}]}]
    Place:
      type: object
      description: 'A location on the map. Set `iata`, `cloud`, or both `lat` and `lon`.'
      additionalProperties: false
      properties:
        iata: {type: string, description: 'The IATA code of a nearby airport, such as `IAD`.', examples: [IAD]}
        cloud: {type: string, description: 'A cloud provider''s region, such as `aws/us-east-1`. The providers are aws, azure, digitalocean, fly, gcp, hetzner, linode, oci and ovh.', examples: [aws/us-east-1]}
        lat: {type: number, format: double, minimum: -90, maximum: 90, description: 'The latitude in degrees, which is negative south of the equator.'}
        lon: {type: number, format: double, minimum: -180, maximum: 180, description: 'The longitude in degrees, which is negative west of Greenwich.'}
      examples: [{"lat": 50.11, "lon": 8.68}]
    Owner:
      type: string
      maxLength: 100
      description: |-
        The tool or team that manages the object or endpoint, so that others leave it alone.
        It can be any printable text.
        If a change omits the owner, the stored one stays, and you get the warning `owned-changed` if anything else changes.
        An empty string removes the owner, and another value takes the object over; both give the warning `owner-changed`.
        Replacing the whole configuration, as `meridian apply --prune` does, never deletes what has an owner (`owned-kept`).
        Rollback, undo and restore bring back owners exactly as they were.
        When you read an object without an owner, the key is absent.
      examples: [terraform]
    Region:
      type: object
      description: 'A group of endpoints and nodes that can fail together, such as a cloud region or a data centre.'
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, examples: [us-east], description: 'A unique name: 1 to 63 letters, digits, dots, dashes and underscores.'}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        place: {$ref: '#/components/schemas/Place', description: 'Where the region is. It is used by `nearest` and `latency` branches, and to choose the nearest vantages.'}
        provider: {type: string, examples: [aws], description: 'The hosting provider, which regions can share. A drain can target a provider, and a quorum can require votes from several.'}
        continent: {type: string, enum: [AF, AN, AS, EU, NA, OC, SA], description: The region's continent. It is needed only if a monitor's quorum requires votes from several continents.}
        azs: {type: array, description: The names of the region's availability zones. A drain can target one., items: {type: string}}
        capacity: {$ref: '#/components/schemas/Capacity', description: 'How much load the region can take. Meridian uses it to predict overloads, and to move clients away from one.'}
        downWhen:
          type: object
          description: |-
            Treat a whole availability zone or the region as down once a share of its endpoints has failed, which is off by default.
            Only endpoints with a monitor and a weight above 0 count.
            All endpoints of an availability zone that is down by this rule count as failed in the region.
            An endpoint never counts as failed if it went down while drained and has not been up since, if no service uses it, or if it is a healthy standby.
          additionalProperties: false
          properties:
            az: {$ref: '#/components/schemas/Percent', description: 'The share of an availability zone''s endpoints that must have failed, 1% to 100%.'}
            region: {$ref: '#/components/schemas/Percent', description: 'The share of the region''s endpoints that must have failed, 1% to 100%.'}
      examples: [{"name": "us-east", "place": {"iata": "IAD"}, "provider": "aws", "azs": ["a", "b"]}]
    Provider:
      type: object
      description: A hosting provider whose regions can fail together. At least one region must name it.
      additionalProperties: false
      required: [name, downWhen]
      properties:
        name: {type: string, examples: [aws], description: 'The name that regions use in `provider`.'}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        downWhen:
          $ref: '#/components/schemas/Percent'
          description: |-
            Treat all of the provider's endpoints as down once this share of them has failed: 1% to 100%.
            All endpoints of an availability zone or region that is down by its own `downWhen` count as failed.
      examples: [{"name": "aws", "downWhen": "60%"}]
    Percent:
      type: string
      pattern: '^[0-9]+%$'
      description: 'A whole percentage with the % sign, from 1% to 100%.'
      examples: ['50%']
    Monitor:
      type: object
      description: |-
        A health check for endpoints.
        Set exactly one kind of check, such as `http` or `tcp`.
        The nodes and agents that probe an endpoint are its vantages, and their vote decides its verdict: up, down or unknown.
        For `confirm` and `maxFailureRate`, `false` is read as `off`.
        Every probe opens a new connection, and its error message never quotes the server's response or a credential.
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, examples: [web], description: 'A unique name: 1 to 63 letters, digits, dots, dashes and underscores.'}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        http: {$ref: '#/components/schemas/HTTPCheck', description: 'Sends an HTTP request, to port 80 by default.'}
        https: {$ref: '#/components/schemas/HTTPCheck', description: 'Sends an HTTP request over TLS, to port 443 by default, and verifies the certificate.'}
        tcp: {$ref: '#/components/schemas/TCPCheck', description: Opens a TCP connection.}
        tls: {$ref: '#/components/schemas/TLSCheck', description: 'Makes a TLS handshake, and checks the certificate.'}
        icmp: {$ref: '#/components/schemas/ICMPCheck', description: Sends a ping.}
        dns: {$ref: '#/components/schemas/DNSCheck', description: Sends a DNS query.}
        grpc: {$ref: '#/components/schemas/GRPCCheck', description: Calls the standard gRPC health service.}
        udp: {$ref: '#/components/schemas/UDPCheck', description: 'Sends a UDP datagram, and checks the reply.'}
        postgres: {$ref: '#/components/schemas/DatabaseCheck', description: 'Logs in to PostgreSQL, and runs a query. The port is 5432 and the database is `postgres` by default.'}
        mysql: {$ref: '#/components/schemas/DatabaseCheck', description: 'Logs in to MySQL or MariaDB, and runs a query. The port is 3306 by default, and there is no default database.'}
        redis: {$ref: '#/components/schemas/RedisCheck', description: Sends PING to Redis or Valkey.}
        cassandra: {$ref: '#/components/schemas/CassandraCheck', description: Runs a query on Cassandra or ScyllaDB.}
        mongodb: {$ref: '#/components/schemas/MongoDBCheck', description: Asks a MongoDB server for its state.}
        exec: {$ref: '#/components/schemas/ExecCheck', description: Runs a program on each vantage.}
        signal: {$ref: '#/components/schemas/SignalCheck', description: 'Follows a status that your own systems send, instead of probing.'}
        interval: {$ref: '#/components/schemas/Duration', description: 'The time from the start of one probe to the start of the next: 200ms to 1h, 10s by default.'}
        timeout: {$ref: '#/components/schemas/Duration', description: 'The time allowed for connecting and for the server''s own work: 10ms to 1m, and no longer than the interval. The default is half the interval, up to 5s. The round trips on a TCP connection do not count, up to 3s in all.'}
        fall: {type: integer, minimum: 1, maximum: 100, x-default: 3, description: The number of failed probes in a row after which a vantage votes down.}
        confirm:
          $ref: '#/components/schemas/Duration'
          description: |-
            The time between the extra probes that confirm a failure: 10ms up to the interval, or `off`.
            The default is 1s, or the interval if that is shorter. It is `off` with `holdDown`, `resume: manual`, `exclusive` or a `fall` above 3, and below feature level 21.
            After a failed probe, every vantage probes the endpoint this often, until a probe passes or `fall` have failed.
            The vantages also probe the region's other endpoints, unless their monitors have it off.
        rise: {type: integer, minimum: 1, maximum: 100, x-default: 2, description: The number of successful probes in a row after which a vantage votes up. A newly monitored endpoint needs only one.}
        quorum: {$ref: '#/components/schemas/Quorum', description: How many vantages must vote down before the endpoint is marked down. The default is a majority.}
        maxFailureRate:
          type: string
          pattern: '^([0-9]+%|off)$'
          x-go-type: Percent
          examples: ['20%', 'off']
          description: |-
            The share of its probes that an endpoint or pool may fail before its clients leave: 1% to 90%, or `off`.
            The default is 20%. It is `off` with `invert`, and below feature level 21.
            They leave only for a monitored destination that fails less than half as often, and never for a last resort.
            They leave a pool only when most of it is unreliable.
            `minAvailable`, `fence` and `meridian force up` still apply, and database writers never move.
        holdDown:
          $ref: '#/components/schemas/Duration'
          description: |-
            The shortest time for which a failed endpoint stays down: 0 to 24h, 0 by default.
            If its flap penalty, the wait for an endpoint that fails repeatedly, is longer, that applies instead.
        ramp: {$ref: '#/components/schemas/Duration', description: 'The time over which a recovered endpoint gets its clients back, in steps of 10%: 0 to 24h, 0 by default. The others are steered as if it were drained, unless that would leave them on a last resort or on an endpoint that does not work.'}
        target: {$ref: '#/components/schemas/ProbeTarget', description: 'An address or port to probe instead of the endpoint''s. With an address, one result applies to all of the endpoint''s addresses.'}
        vantages: {$ref: '#/components/schemas/VantageRule', description: 'Which nodes and agents probe. By default, all do.'}
        invert: {type: boolean, x-default: false, description: 'Treat a failed probe as a success, and a successful one as a failure.'}
        exclusive:
          type: boolean
          x-default: false
          description: |-
            Let only one endpoint of the pool be up at a time.
            That is the first to come up, for as long as it passes its probes, even after its address changes.
            The others that pass are healthy standbys, whose health shows `waits: rival` and lists their `rivals`.
            If several pass while none is up, all stay down.
        resume:
          type: string
          enum: [auto, manual]
          x-default: auto
          description: |-
            How a failed endpoint returns once it passes its probes again.
            With `auto`, it returns by itself.
            With `manual`, it stays down until an operator runs `meridian resume`, even if its address changes.
      examples: [{"name": "web", "https": {"port": 443, "host": "{service}", "path": "/healthz"}}]
    Quorum:
      x-go-type: any
      description: |-
        How many vantages must vote down: `majority` (the default), `all`, `any` or a number.
        With the keys below, you can also require votes from several regions, providers or continents.
        The verdict changes only if more than half of the assigned vantages have voted, and Meridian never lowers a quorum that you set.
      oneOf:
        - {type: string, examples: [majority, '2']}
        - {type: integer, minimum: 1, maximum: 100}
        - type: object
          additionalProperties: false
          properties:
            agree: {oneOf: [{type: string}, {type: integer, minimum: 1, maximum: 100}], description: 'How many vantages must vote down: `majority` (the default), `all`, `any` or a number.'}
            regions: {type: integer, minimum: 0, maximum: 20, description: 'The number of different regions from which those votes must come. By default, there is no such condition.'}
            providers: {type: integer, minimum: 0, maximum: 20, description: 'The number of different providers from which those votes must come. By default, there is no such condition.'}
            continents: {type: integer, minimum: 0, maximum: 20, description: 'The number of different continents from which those votes must come. By default, there is no such condition.'}
    VantageRule:
      x-go-type: any
      description: |-
        Which vantages probe the endpoint: `all` (the default), `sameRegion`, or a combination of the keys below, such as `{nearest: 3, others: 2}`.
        If the rule selects no vantage, all probe.
        If the selected ones are lost, other nodes stand in.
      oneOf:
        - {type: string, enum: [all, sameRegion]}
        - type: object
          additionalProperties: false
          properties:
            sameRegion: {type: boolean, description: Select the vantages in the endpoint's region.}
            nearest: {type: integer, minimum: 0, maximum: 100, description: 'Select this many vantages nearest to the endpoint''s region, wherever they are.'}
            others: {type: integer, minimum: 0, maximum: 100, description: Select this many of the nearest vantages in other regions.}
    MonitorSet:
      type: object
      description: 'Combines up to 16 monitors, and says how many of them must find an endpoint up. Set `all`, `any`, or `atLeast` together with `of`.'
      additionalProperties: false
      properties:
        all: {type: array, items: {type: string}, description: The endpoint is up if all of these monitors find it up.}
        any: {type: array, items: {type: string}, description: The endpoint is up if at least one of these monitors finds it up.}
        atLeast: {type: integer, minimum: 1, description: The endpoint is up if this many of the monitors in `of` find it up. It cannot exceed their number.}
        of: {type: array, items: {type: string}, description: 'The monitors that `atLeast` counts.'}
      examples: [{"atLeast": 2, "of": ["web", "api", "port"]}]
    HTTPCheck:
      type: object
      description: |-
        An HTTP request, with the User-Agent `meridian-probe/1 (+health check)`.
        The response must have an expected status and meet the other conditions.
        Its body matters only if you set `body` or `maxLatency`.
      additionalProperties: false
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, description: 'The port to probe: 80 by default, or 443 for https.'}
        path: {type: string, x-default: /, description: 'The path and query string, starting with a slash.'}
        host:
          type: string
          description: |-
            The Host header, which defaults to the address.
            `{service}` stands for the name of the service that uses the pool, or the first in alphabetical order if several do.
        sni:
          type: string
          description: |-
            For `https`: the server name to send and verify.
            It defaults to `host`, or else to the endpoint's hostname or address.
            `{service}` stands for the service's name.
        status: {type: array, maxItems: 64, items: {$ref: '#/components/schemas/StatusRange'}, x-default: [200], description: 'The status codes that count as success, or ranges of them, from 100 to 599. With 101 alone, the probe opens a WebSocket.'}
        insecure: {type: boolean, description: 'For `https`: do not verify the server''s certificate.'}
        authorization: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the value of the Authorization header. It is never sent to a server with an invalid certificate, even with `insecure`.'}
        version: {type: string, enum: ['1.1', '2'], x-default: '1.1', description: 'The HTTP version. HTTP/2 is negotiated through ALPN for https, and used from the start (h2c) for http.'}
        method: {type: string, enum: [GET, HEAD, POST, OPTIONS], x-default: GET, description: 'The method of the request.'}
        requestBody: {type: string, maxLength: 4096, description: The body to send with a POST request.}
        requestHeaders:
          type: object
          maxProperties: 32
          additionalProperties: {type: string, maxLength: 1024}
          description: |-
            Request headers, which every viewer can read.
            Meridian's own User-Agent is appended to one that you set.
            You cannot set Host, Authorization or Cookie, nor headers that manage the connection or give access to cloud metadata services.
            After a redirect, they go only to the original scheme, host and port.
        secretHeaders:
          type: object
          maxProperties: 32
          additionalProperties: {$ref: '#/components/schemas/SecretRef'}
          description: |-
            Request headers whose values are secrets, such as `{X-Api-Key: {secret: probe-key}}`.
            They share the limit and the rules of `requestHeaders`, except that Cookie is allowed.
        headers: {type: object, maxProperties: 32, additionalProperties: {type: string, maxLength: 512}, description: 'Response headers, each with a regular expression (RE2) that its value must match.'}
        body: {$ref: '#/components/schemas/BodyCheck', description: Conditions on the response's body.}
        maxLatency: {$ref: '#/components/schemas/Duration', description: 'The time allowed to connect and read the whole response, which cannot exceed the timeout. It includes all round trips, so measure it from nearby `vantages`. Only a node that stands in for lost ones subtracts its round trips.'}
        followRedirects:
          type: integer
          minimum: 0
          maximum: 5
          x-default: 0
          description: |-
            How many redirects to follow.
            Each target is subject to the same rules as the first request, and only the last response is checked.
            A redirect from HTTPS to HTTP is never followed, and `meridian get health` warns if one leads to another service's endpoints.
        ca: {$ref: '#/components/schemas/SecretRef', description: A secret with PEM certificates that replace the system's CAs.}
        clientCertificate: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the client certificate, its chain and its unencrypted key, all in PEM.'}
        legacyTLS:
          type: boolean
          description: |-
            For old servers: also accept TLS 1.0 and 1.1, RSA key exchange, one renegotiation, and a certificate that names the server only in its common name.
            It leaves out the post-quantum key exchange, whose long ClientHello some firewalls stall.
            Servers that offer only DHE, RC4 or 3DES cannot be probed.
            With `clientCertificate`, the probe uses at most TLS 1.2, because Apache and IIS may ask for the certificate by renegotiating.
        roles:
          description: |-
            Paths that reveal a database server's role.
            The server is up in either role, and otherwise down.
            You cannot combine this with `path`, `method`, `headers`, `body` or `followRedirects`.
          type: object
          additionalProperties: false
          required: [primary, replica]
          properties:
            primary: {type: string, examples: [/primary], description: The path that returns an expected status on the primary.}
            replica:
              type: string
              examples: ['/replica?lag=16MB']
              description: |-
                The path that returns an expected status on a replica that is not lagging.
                With Patroni, a replica tagged `noloadbalance` gets readers only when all other servers are down.
                So does an asynchronous standby, if this path is `/sync`, `/quorum` or one of their `/read-only-` forms.
      examples: [{"port": 443, "host": "{service}", "path": "/healthz", "status": [200, "300-302"]}]
    StatusRange:
      type: [string, integer]
      x-go-type: any
      description: 'An HTTP status code such as `200`, or a range of codes such as `"200-299"`.'
      examples: [200, 200-299]
    BodyCheck:
      type: object
      description: |-
        Conditions on the first 64 KiB of the body, all of which must hold.
        The probe first decodes gzip and deflate, and removes a byte-order mark.
        A body of unknown length, such as a stream, need not end unless it is HTML, `matches` refers to its end, or `maxLatency` is set.
        Other encodings, such as br and zstd, fail the check.
      additionalProperties: false
      properties:
        contains: {type: string, maxLength: 4096, description: Text that the body must contain.}
        matches: {type: string, maxLength: 512, description: A regular expression (RE2) that the body must match.}
        json:
          description: A value that a JSON body must contain.
          type: object
          additionalProperties: false
          required: [path, equals]
          properties:
            path: {type: string, maxLength: 4096, examples: ['$.checks[0].status'], description: 'Where the value is, written with `$`, `.name`, `["name"]` and `[0]`, as in `$.checks[0].status`.'}
            equals: {type: string, maxLength: 4096, description: 'The expected value: a string, a number, true, false or null. Values are compared as text, so 1.0 in the response does not match 1.'}
      examples: [{"contains": "ok", "json": {"path": "$.status", "equals": "up"}}]
    TLSCheck:
      type: object
      description: |-
        A TLS handshake.
        The certificate must be valid for the name, and must not expire too soon.
        Under TLS 1.3, this probe cannot tell whether the server rejected a client certificate.
      additionalProperties: false
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, x-default: 443, description: The port to probe.}
        sni: {type: string, maxLength: 255, description: 'The server name to send and verify, which defaults to the endpoint''s hostname or address. `{service}` stands for the service''s name.'}
        insecure: {type: boolean, description: 'Check only the certificate''s expiry date, and not its name or chain.'}
        minDaysLeft: {type: integer, minimum: 0, maximum: 3650, x-default: 0, description: Fail if the certificate expires in fewer days than this.}
        alpn: {type: array, maxItems: 8, items: {type: string, minLength: 1, maxLength: 32}, description: The ALPN protocols to offer. The server must select one.}
        ca: {$ref: '#/components/schemas/SecretRef', description: A secret with PEM certificates that replace the system's CAs.}
        clientCertificate: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the client certificate, its chain and its unencrypted key, all in PEM.'}
        legacyTLS:
          type: boolean
          description: |-
            For old servers: also accept TLS 1.0 and 1.1, RSA key exchange, one renegotiation, and a certificate that names the server only in its common name.
            It leaves out the post-quantum key exchange, whose long ClientHello some firewalls stall.
            Servers that offer only DHE, RC4 or 3DES cannot be probed.
            With `clientCertificate`, the probe uses at most TLS 1.2, because Apache and IIS may ask for the certificate by renegotiating.
      examples: [{"port": 443, "sni": "{service}", "minDaysLeft": 7}]
    ICMPCheck:
      type: object
      description: |-
        An ICMP echo request (ping) that must get a reply.
        A vantage needs permission to ping, from `net.ipv4.ping_group_range` or `CAP_NET_RAW`, or it casts no vote.
      additionalProperties: false
      examples: [{}]
    DNSCheck:
      type: object
      description: 'A DNS query. The response must have one of the codes in `rcode`, and one of the `answers` if you list any.'
      additionalProperties: false
      required: [name]
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, x-default: 53, description: The port to probe.}
        protocol: {type: string, enum: [udp, tcp], x-default: udp, description: The transport protocol.}
        name: {type: string, description: 'The name to query. `{service}` stands for the service''s name.'}
        type: {type: string, enum: [A, AAAA, CAA, CNAME, DNSKEY, DS, HTTPS, MX, NAPTR, NS, PTR, SOA, SRV, SVCB, TLSA, TXT], x-default: A, description: The record type to query.}
        rcode: {type: array, items: {type: string, enum: [NOERROR, FORMERR, SERVFAIL, NXDOMAIN, NOTIMP, REFUSED]}, x-default: [NOERROR], description: The response codes that count as success.}
        answers: {type: array, maxItems: 32, items: {type: string, maxLength: 1024}, description: 'Record data in zone file syntax, with absolute names. The response must contain one of them.'}
        recursion: {type: boolean, x-default: false, description: 'Ask the server for recursion, which you need in order to probe a resolver.'}
      examples: [{"name": "example.com", "type": "SOA"}]
    GRPCCheck:
      type: object
      description: 'A call to the standard health service, `grpc.health.v1.Health/Check`, which must return SERVING.'
      additionalProperties: false
      required: [port]
      properties:
        host:
          type: string
          maxLength: 255
          description: |-
            The name to request (`:authority`).
            Behind an ingress, set it to the name that the ingress routes by.
            It defaults to `sni`, or else to the address.
            `{service}` stands for the service's name.
        port: {type: integer, minimum: 1, maximum: 65535, description: The port to probe.}
        service: {type: string, maxLength: 255, description: 'The gRPC service to check, by default the whole server. A service that the server does not know fails the probe.'}
        tls: {type: boolean, x-default: false, description: Connect with TLS. Otherwise the probe uses cleartext HTTP/2.}
        sni: {type: string, maxLength: 255, description: 'With `tls`: the server name to send and verify. It defaults to `host`.'}
        insecure: {type: boolean, description: 'With `tls`: do not verify the server''s certificate.'}
        ca: {$ref: '#/components/schemas/SecretRef', description: A secret with PEM certificates that replace the system's CAs.}
        clientCertificate: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the client certificate, its chain and its unencrypted key, all in PEM.'}
        legacyTLS:
          type: boolean
          description: |-
            For old servers: also accept TLS 1.0 and 1.1, RSA key exchange, one renegotiation, and a certificate that names the server only in its common name.
            It leaves out the post-quantum key exchange, whose long ClientHello some firewalls stall.
            Servers that offer only DHE, RC4 or 3DES cannot be probed.
            With `clientCertificate`, the probe uses at most TLS 1.2, because Apache and IIS may ask for the certificate by renegotiating.
      examples: [{"port": 50051, "service": "shop.v1.Cart"}]
    UDPCheck:
      type: object
      description: 'A UDP datagram of up to 1024 bytes, given as either `send` or `sendHex`. The first reply must contain or match the expected data.'
      additionalProperties: false
      required: [port]
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, description: The port to probe.}
        send: {type: string, maxLength: 1024, description: 'The data to send, as text.'}
        sendHex: {type: string, maxLength: 2048, description: 'The data to send, in hexadecimal, instead of `send`.'}
        expect: {type: string, maxLength: 1024, description: Text that the reply must contain.}
        expectHex: {type: string, maxLength: 2048, description: 'Bytes that the reply must contain, in hexadecimal.'}
        matches: {type: string, maxLength: 512, description: A regular expression (RE2) that the reply must match.}
      examples: [{"port": 123, "sendHex": "e3"}]
    DatabaseCheck:
      type: object
      description: Logs in to PostgreSQL or MySQL, runs a query and checks the server's role.
      additionalProperties: false
      required: [user]
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, description: 'The port to probe: by default 5432 for PostgreSQL, and 3306 for MySQL.'}
        database: {type: string, maxLength: 255, description: 'The database to open: by default `postgres` for PostgreSQL, and none for MySQL.'}
        user: {type: string, maxLength: 255, description: The user to log in as.}
        password:
          $ref: '#/components/schemas/SecretRef'
          description: |-
            A secret with the user's password.
            Only a server that is verified by its certificate or by `pin` gets the password itself.
            Any other gets at most a proof of it (SCRAM, `mysql_native_password` or ed25519).
        tls:
          type: string
          enum: [verify, require, disable]
          x-default: verify
          description: |-
            Whether to use TLS.
            With `verify`, the probe uses TLS and verifies the certificate.
            With `require`, it uses TLS without verification, and with `disable` it uses no TLS.
        sni: {type: string, maxLength: 255, description: The server name to send and verify. It defaults to the endpoint's hostname or address.}
        role:
          type: string
          enum: [primary, replica, observe]
          description: |-
            Which servers are up: only a `primary`, only a `replica`, or with `observe` any server.
            With `observe`, Meridian records each role and lag so that services can choose by them, and you cannot set `exclusive`.
            By default, the role is not checked.
        maxLag:
          $ref: '#/components/schemas/Duration'
          description: |-
            The most replication lag that you accept, 100ms to 24h, which MySQL measures in whole seconds.
            A replica that exceeds it, or whose lag is unknown, is down with `role: replica`, and up but lagging with `role: observe`.
            It needs one of those roles.
            By default, there is no limit.
        ca: {$ref: '#/components/schemas/SecretRef', description: A secret with PEM certificates that replace the system's CAs.}
        clientCertificate: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the client certificate, its chain and its unencrypted key, all in PEM.'}
        pin:
          $ref: '#/components/schemas/SecretRef'
          description: |-
            A secret with the servers' own certificates or public keys in PEM, used instead of `ca`.
            A server with one of those keys is trusted, whatever its certificate's name, issuer or expiry date.
        legacyTLS:
          type: boolean
          description: |-
            For old servers: also accept TLS 1.0 and 1.1, RSA key exchange, one renegotiation, and a certificate that names the server only in its common name.
            It leaves out the post-quantum key exchange, whose long ClientHello some firewalls stall.
            Servers that offer only DHE, RC4 or 3DES cannot be probed.
            With `clientCertificate`, the probe uses at most TLS 1.2, because Apache and IIS may ask for the certificate by renegotiating.
      examples: [{"user": "probe", "password": {"secret": "db"}, "role": "primary"}]
    RedisCheck:
      type: object
      description: 'Sends PING to a Redis or Valkey server, and checks its role. A server that is still loading its data is down.'
      additionalProperties: false
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, x-default: 6379, description: The port to probe.}
        user: {type: string, maxLength: 255, description: The user to log in as. Defaults to the Redis default user.}
        password: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the user''s password. Without TLS, it travels in cleartext.'}
        tls:
          type: string
          enum: [verify, require, disable]
          x-default: verify
          description: |-
            Whether to use TLS.
            With `verify`, the probe uses TLS and verifies the certificate.
            With `require`, it uses TLS without verification, and with `disable` it uses no TLS.
        sni: {type: string, maxLength: 255, description: The server name to send and verify. It defaults to the endpoint's hostname or address.}
        role:
          type: string
          enum: [primary, replica, observe]
          description: |-
            Which servers are up: only a `primary`, only a `replica`, or with `observe` any server.
            With `observe`, Meridian records each role and lag so that services can choose by them, and you cannot set `exclusive`.
            By default, the role is not checked.
        maxLag:
          $ref: '#/components/schemas/Duration'
          description: |-
            The longest time since a replica last heard from its primary, 100ms to 24h.
            An idle primary contacts its replicas only every 10s, so allow more than that.
            It needs `role: replica` or `role: observe`.
            By default, there is no limit.
        ca: {$ref: '#/components/schemas/SecretRef', description: A secret with PEM certificates that replace the system's CAs.}
        clientCertificate: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the client certificate, its chain and its unencrypted key, all in PEM.'}
        legacyTLS:
          type: boolean
          description: |-
            For old servers: also accept TLS 1.0 and 1.1, RSA key exchange, one renegotiation, and a certificate that names the server only in its common name.
            It leaves out the post-quantum key exchange, whose long ClientHello some firewalls stall.
            Servers that offer only DHE, RC4 or 3DES cannot be probed.
            With `clientCertificate`, the probe uses at most TLS 1.2, because Apache and IIS may ask for the certificate by renegotiating.
        sentinels: {$ref: '#/components/schemas/Sentinels', description: The Sentinels that decide between servers that both claim to be the primary. You must also set `role`.}
      examples: [{"role": "replica", "maxLag": "10s"}]
    Sentinels:
      type: object
      description: |-
        The Redis Sentinels that monitor the server.
        Each probe asks all of them for the primary, and the server that more than half of them name is reported as `decided`.
        Without a majority, the probed server stays up.
        Servers are matched by `run_id`, so the Sentinels may know them by other addresses.
      additionalProperties: false
      required: [master, addresses]
      properties:
        master: {type: string, maxLength: 255, description: The name in the Sentinels' `sentinel monitor` line.}
        addresses: {type: array, minItems: 1, maxItems: 9, items: {type: string, maxLength: 300}, description: 'All Sentinels, each as HOST or HOST:PORT. The default port is 26379.'}
        user: {type: string, maxLength: 255, description: 'The user to log in to the Sentinels as, who needs the permission `+sentinel|master`. Defaults to the Redis default user.'}
        password: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the user''s password. Without TLS, it travels in cleartext.'}
        tls: {type: string, enum: [verify, require, disable], description: 'Whether to use TLS for the Sentinels, with the same values as the check''s own `tls`, which is the default.'}
        ca: {$ref: '#/components/schemas/SecretRef', description: A secret with the PEM certificates of the CAs to trust. Defaults to the check's own `ca`.}
        clientCertificate: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the client certificate, its chain and its unencrypted key, all in PEM. Defaults to the check''s own `clientCertificate`.'}
      examples: [{"master": "cache", "addresses": ["192.0.2.41", "198.51.100.41", "203.0.113.41"]}]
    CassandraCheck:
      type: object
      description: 'Runs a query on Apache Cassandra 2.2 or later, or on ScyllaDB.'
      additionalProperties: false
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, x-default: 9042, description: The port to probe.}
        user: {type: string, maxLength: 255, description: The user to log in as.}
        password: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the user''s password. Without TLS, it travels in cleartext.'}
        tls:
          type: string
          enum: [verify, require, disable]
          x-default: verify
          description: |-
            Whether to use TLS.
            With `verify`, the probe uses TLS and verifies the certificate.
            With `require`, it uses TLS without verification, and with `disable` it uses no TLS.
        sni: {type: string, maxLength: 255, description: The server name to send and verify. It defaults to the endpoint's hostname or address.}
        ca: {$ref: '#/components/schemas/SecretRef', description: A secret with PEM certificates that replace the system's CAs.}
        clientCertificate: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the client certificate, its chain and its unencrypted key, all in PEM.'}
        legacyTLS:
          type: boolean
          description: |-
            For old servers: also accept TLS 1.0 and 1.1, RSA key exchange, one renegotiation, and a certificate that names the server only in its common name.
            It leaves out the post-quantum key exchange, whose long ClientHello some firewalls stall.
            Servers that offer only DHE, RC4 or 3DES cannot be probed.
            With `clientCertificate`, the probe uses at most TLS 1.2, because Apache and IIS may ask for the certificate by renegotiating.
        query: {type: string, maxLength: 4096, description: 'A SELECT statement that must succeed. The default query reads only `system.local`, which also works on a server that is cut off from its ring.'}
        consistency: {type: string, enum: [ONE, TWO, THREE, QUORUM, ALL, LOCAL_QUORUM, EACH_QUORUM, LOCAL_ONE], x-default: LOCAL_QUORUM, description: 'The consistency level of your `query`, which says how many replicas must answer it.'}
      examples: [{"user": "probe", "password": {"secret": "ring"}, "query": "SELECT id FROM shop.alive WHERE id = 1"}]
    MongoDBCheck:
      type: object
      description: |-
        Sends MongoDB's `hello` command, which needs no login.
        A primary, a secondary or a `mongos` router is up, if it has the required role.
        A router passes even with `role: primary`, but has no role of its own.
      additionalProperties: false
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, x-default: 27017, description: The port to probe.}
        tls:
          type: string
          enum: [verify, require, disable]
          x-default: verify
          description: |-
            Whether to use TLS.
            With `verify`, the probe uses TLS and verifies the certificate.
            With `require`, it uses TLS without verification, and with `disable` it uses no TLS.
        sni: {type: string, maxLength: 255, description: The server name to send and verify. It defaults to the endpoint's hostname or address.}
        role:
          type: string
          enum: [primary, replica, observe]
          x-default: observe
          description: |-
            Which servers are up: only a `primary`, only a `replica`, or with `observe` both.
            With `observe`, Meridian records each role and lag so that services can choose by them.
        maxLag:
          $ref: '#/components/schemas/Duration'
          description: |-
            The greatest age of a secondary's last write, 15s to 24h.
            The minimum allows for an idle primary, which writes only every 10s.
            By default, there is no limit.
        ca: {$ref: '#/components/schemas/SecretRef', description: A secret with PEM certificates that replace the system's CAs.}
        clientCertificate: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the client certificate, its chain and its unencrypted key, all in PEM.'}
        legacyTLS:
          type: boolean
          description: |-
            For old servers: also accept TLS 1.0 and 1.1, RSA key exchange, one renegotiation, and a certificate that names the server only in its common name.
            It leaves out the post-quantum key exchange, whose long ClientHello some firewalls stall.
            Servers that offer only DHE, RC4 or 3DES cannot be probed.
            With `clientCertificate`, the probe uses at most TLS 1.2, because Apache and IIS may ask for the certificate by renegotiating.
      examples: [{"tls": "disable", "maxLag": "30s"}]
    ExecCheck:
      type: object
      description: |-
        Runs a program on each vantage, as the node's user.
        Exit status 0 means up, and otherwise the first line of standard error is the reason.
        When the program exits or times out, any processes that it started are killed.
      additionalProperties: false
      required: [command]
      properties:
        command:
          type: array
          minItems: 1
          maxItems: 32
          items: {type: string, maxLength: 1024}
          description: |-
            The program's name from `probing.exec` in node.yaml, followed by its arguments.
            Its environment has only `PATH`, `MERIDIAN_ENDPOINT`, `MERIDIAN_HOST` (the configured address or hostname), `MERIDIAN_ADDRESS` (the address to connect to) and `MERIDIAN_PORT` (if the endpoint's `probe` sets a port).
      examples: [{"command": ["check-queue", "--max", "100"]}]
    SignalCheck:
      type: object
      description: |-
        Gives all endpoints the status of a signal, which your own systems send with `meridian signal` or `PUT /signals/{name}`.
        Nothing is probed, so of the monitor's other settings you can use only `holdDown`, `ramp`, `resume` and `invert`.
        The flap penalty applies too.
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, maxLength: 63, description: 'The name of the signal, which does not need to exist yet.', examples: [billing-ok]}
        whenStale:
          type: string
          enum: [keep, up, down, unknown]
          x-default: keep
          description: |-
            The verdict while the signal is stale or missing, regardless of `invert`.
            `keep` leaves the verdict unchanged.
            Use `up` if your systems send the signal only when something is wrong, and `down` if they must keep confirming that all is well.
            `unknown` serves the endpoint only while no other in its pool is up.
            With `unknown`, an endpoint that was down first waits as if it had recovered, including for a manual resume.
      examples: [{"name": "billing-ok", "whenStale": "keep"}]
    TCPCheck:
      type: object
      description: |-
        A TCP connection that the server must accept.
        With one of `expect`, `expectHex` and `matches`, the probe also reads up to 16 KiB, and passes as soon as what has arrived fits.
      additionalProperties: false
      required: [port]
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, description: The port to probe.}
        send: {type: string, maxLength: 1024, description: 'Text to send as soon as the connection is open, without waiting for a greeting. No line end is added.'}
        sendHex: {type: string, maxLength: 2048, description: 'The data to send, in hexadecimal, instead of `send`.'}
        expect: {type: string, maxLength: 1024, description: Text that the greeting or reply must contain.}
        expectHex: {type: string, maxLength: 2048, description: 'Bytes that the greeting or reply must contain, in hexadecimal.'}
        matches: {type: string, maxLength: 512, description: A regular expression (RE2) that the greeting or reply must match.}
      examples: [{"port": 25, "matches": "^220"}]
    SecretRef:
      description: |-
        Names a secret, so that passwords and keys stay out of the configuration.
        Store the secret first, with `meridian secret set NAME` or `PUT /secrets/{name}`.
      type: object
      additionalProperties: false
      required: [secret]
      properties:
        secret: {type: string, description: The name of a secret.}
      examples: [{"secret": "db"}]
    Pool:
      type: object
      description: 'A group of interchangeable endpoints, which serve the same application.'
      additionalProperties: false
      required: [name, endpoints]
      properties:
        name: {type: string, examples: [web-eu], description: 'A unique name: 1 to 63 letters, digits, dots, dashes and underscores.'}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        region: {type: string, description: The default region of the pool's endpoints.}
        monitor:
          type: string
          description: |-
            The default monitor for the pool's endpoints.
            An endpoint without a monitor stays unknown, and is served only while no other endpoint of the pool is up.
        monitors: {$ref: '#/components/schemas/MonitorSet', description: 'Several monitors that are combined, instead of `monitor`.'}
        minAvailable:
          x-go-type: any
          description: 'How many endpoints must be available for the pool to be available: a number (1 by default) or a percentage, rounded up.'
          oneOf:
            - {type: integer, minimum: 0}
            - {$ref: '#/components/schemas/Percent'}
        panicThreshold:
          $ref: '#/components/schemas/Percent'
          description: |-
            Once less than this share of the endpoints is up, serve all undrained ones, healthy or not: 1% to 100%, off by default.
            Clients then fail over only when no endpoint with an address of their IP version is up.
            The share leaves out endpoints that are drained, have weight 0 or have no verdict yet.
        capacity: {$ref: '#/components/schemas/Capacity', description: 'How much load the pool can take. Meridian uses it to predict overloads, and to move clients away from one.'}
        onDrain:
          type: string
          enum: [wait, switchover, refuse]
          description: |-
            What happens when you drain the primary of a database pool.
            With `wait` (the default), writers stay until another server is promoted, which Galera does not need.
            With `switchover`, Meridian asks for a promotion, and with `refuse` it rejects the drain.
            Readers leave a drained server at once.
        switchover: {$ref: '#/components/schemas/Switchover', x-go-type: '*Switchover', description: 'How to promote another server, for `onDrain: switchover`.'}
        unconfirmed:
          type: string
          enum: [keep, refuse]
          description: |-
            For a database pool: what writers get from a node that is behind the cluster, once nothing has confirmed the primary for `cluster.grace`.
            With `keep` (the default), they get the last primary at the shortest TTL.
            With `refuse`, they get SERVFAIL so that resolvers ask another node, and may get no answer at all while the cluster has no leader.
        endpoints:
          type: array
          items: {$ref: '#/components/schemas/Endpoint'}
          description: |-
            The pool's endpoints, at most 256.
            Only a pool with an owner may have none, or fewer than `minAvailable`.
            If you leave out an existing endpoint that has an owner other than the pool's, it is kept.
      examples: [{"name": "web-us-east", "region": "us-east", "monitor": "web", "endpoints": [{"name": "a", "address": "192.0.2.1", "az": "a"}]}]
    Capacity:
      x-go-type: any
      description: |-
        How much load a region or pool can take, in the unit in which you report its load with `meridian load set` or `PUT /load`.
        Near that limit, Meridian sheds clients, which means that it sends some of them elsewhere.
        Write just the limit, or add the low and high marks between which shedding holds the load.
      oneOf:
        - {type: number, exclusiveMinimum: 0}
        - type: object
          additionalProperties: false
          required: [limit]
          properties:
            limit: {type: number, exclusiveMinimum: 0, description: 'The capacity, in the same unit as the load.'}
            low:
              type: number
              x-default: 0.8
              description: |-
                The low mark, as a multiple of the limit.
                It may exceed 1, but must be below `high`.
                Shed clients return as the load falls towards it, and other pools' clients are sent here only up to it.
                A predicted load above it is `tight`.
            high: {type: number, x-default: 1, description: 'The high mark, as a multiple of the limit, up to 10. Shedding keeps the load below it. A predicted load above it is `overloaded`.'}
      examples: [1000]
    Endpoint:
      type: object
      description: 'One of your servers or load balancers, given by its IP addresses or its host name.'
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, examples: [a], description: 'A name unique within the pool: 1 to 63 letters, digits, dots, dashes and underscores.'}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this endpoint, which can differ from the pool''s owner.'}
        address: {type: string, description: One IPv4 or IPv6 address., examples: [192.0.2.1]}
        addresses:
          type: array
          items: {type: string}
          description: |-
            Several IPv4 and IPv6 addresses, instead of `address`.
            Each is probed. A further one is served once it has passed, and a dead one is left out of the answers while another of its IP version works.
            `meridian force up` serves them all.
        hostname:
          type: string
          description: |-
            A host name instead of an address, which is returned as a CNAME for every query type.
            Unless you flatten it with `resolve`, the service cannot be at a zone's apex, share its name with other records, or have endpoints with `records`.
          examples: [x.elb.example.net]
        resolve:
          type: string
          description: |-
            Set this to `flatten` to return the host name's addresses instead of a CNAME.
            They have the service's TTL or the host name's, whichever is shorter.
            If the name is in one of Meridian's own zones, they come from there, and you cannot delete the last of them.
            Otherwise the vantages look them up.
            Probes go to those addresses, with the host name in the request and in TLS.
        records:
          type: object
          description: |-
            Other records to return for the endpoint, by type: MX, TXT, SRV, SVCB and HTTPS, 1 to 32 of each.
            Use zone file syntax with absolute names, as in `{MX: ["10 mail.example.com."]}`; TXT needs no quotes.
            Address hints in SVCB and HTTPS records must be the endpoint's own addresses. A dead address is left out of them, unless no hint would be left.
          additionalProperties: {type: array, items: {type: string}}
          examples: [{MX: [10 mail-us.example.com.], HTTPS: [1 . alpn=h2]}]
        region: {type: string, description: The endpoint's region. Defaults to the pool's.}
        az: {type: string, description: 'The endpoint''s availability zone, which must be one of its region''s `azs`.'}
        weight: {type: integer, minimum: 0, maximum: 1000000, description: 'The endpoint''s relative share of the pool''s clients, 1 by default. With 0, it is a reserve that is used only when no other is available.'}
        labels: {type: object, additionalProperties: {type: string}, description: 'Your own keys and values. Steering ignores them, but a drain or other control can target them as `label/KEY=VALUE`.'}
        probe:
          $ref: '#/components/schemas/ProbeTarget'
          description: |-
            An address or port to probe instead of the endpoint's own address and the monitor's port.
            An endpoint that has only `records` needs an address here to be monitored.
        monitor: {type: string, description: A monitor to use instead of the pool's.}
        monitors: {$ref: '#/components/schemas/MonitorSet', description: Several monitors to use instead of the pool's.}
        removeAfter:
          $ref: '#/components/schemas/Duration'
          description: |-
            Delete the endpoint once it has been down for this long, from 1s to 720h.
            Time counts only while its probes fail, another endpoint of the pool is up, nobody forces it, and nobody but the token that registered it has drained this very server.
            The count restarts when it recovers or a leader is elected.
            The removal needs no approval, but obeys safety rules.
            You cannot use this with a database or `exclusive` monitor, where a server that is down may be the next primary.
      examples: [{"name": "a", "address": "192.0.2.1", "az": "a"}]
    ProbeTarget:
      type: object
      description: 'An address or port to probe instead of the usual one, such as a server''s management interface.'
      additionalProperties: false
      properties:
        address: {type: string, description: The address to probe. Defaults to the endpoint's.}
        port: {type: integer, minimum: 1, maximum: 65535, description: The port to probe. Defaults to the monitor's.}
      examples: [{"address": "10.0.0.5", "port": 9000}]
    Service:
      type: object
      description: 'One or more DNS names whose answers Meridian chooses with the same steering tree. Set `name`, `names` or both.'
      additionalProperties: false
      required: [steer]
      properties:
        name: {type: string, examples: [www.example.com], description: 'The DNS name to steer, such as `www.example.com`. It can be a wildcard.'}
        names: {type: array, items: {type: string}, description: More names to steer in the same way.}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        ttl:
          x-go-type: any
          description: |-
            The TTL of answers: 0 to 86400 seconds. The default is 30, or 60 below feature level 21.
            With a range such as `{max: 300, min: 10}`, the TTL is the shortest time in which an endpoint could be marked down or up, kept within that range.
          oneOf:
            - {$ref: '#/components/schemas/Duration'}
            - type: object
              additionalProperties: false
              properties:
                max: {$ref: '#/components/schemas/Duration', description: 'The longest TTL, 0s to 24h.'}
                min: {$ref: '#/components/schemas/Duration', description: 'The shortest TTL, which must be above 0 and no more than `max`.'}
          examples: [30]
        steer: {$ref: '#/components/schemas/Steering', description: 'The steering tree, which chooses the endpoints for each client.'}
        lastResort: {$ref: '#/components/schemas/LastResort', description: What to serve when nothing in the tree is available.}
        families:
          type: string
          description: |-
            How IPv4 and IPv6 are steered: `together` or `independent`.
            By default, A answers ignore IPv6, and AAAA answers give the IPv6 addresses of the same pools, or none.
            With `together`, a client's A and AAAA answers and its endpoints' other records come from the same region where possible, so regions that are available over both IPv4 and IPv6 are preferred.
            A usable hostname counts as its region's IPv6.
            With `independent`, each record type is steered separately.
        sticky:
          x-go-type: any
          description: |-
            Give each client network the same endpoint, for both A and AAAA, while it is available.
            Write `client` for /24 and /56 networks, or set the prefix lengths.
            Adding or removing an endpoint moves no clients between the others.
          oneOf:
            - {type: string, enum: [client]}
            - type: object
              additionalProperties: false
              properties:
                ipv4: {type: integer, minimum: 1, maximum: 32, x-default: 24, description: The prefix length of the IPv4 networks that count as one client.}
                ipv6: {type: integer, minimum: 1, maximum: 128, x-default: 56, description: The prefix length of the IPv6 networks that count as one client.}
        answers:
          type: integer
          minimum: 1
          maximum: 64
          x-default: 1
          description: |-
            The most endpoints in one response, chosen by weight.
            With 2, an endpoint that has 10% of the weight appears in 20% of the responses.
            You cannot combine more than 1 with `sticky`, or with endpoints that are served as a CNAME.
        inside: {$ref: '#/components/schemas/Inside', description: Separate answers for queries from your own networks.}
      examples: [{"name": "www.example.com", "ttl": 30, "steer": {"nearest": [{"pool": "web-us-east"}, {"pool": "web-eu"}]}}]
    Inside:
      type: object
      description: |-
        Separate answers for queries from your own networks (a split horizon). Other sources and zone transfers never get them, even as a last resort.
        If the service's own `steer` is empty (`{}`), other sources get no records. The service's other settings apply to both sides.
      additionalProperties: false
      required: [sources, steer]
      properties:
        sources: {type: array, minItems: 1, maxItems: 256, items: {type: string}, examples: [[10.0.0.0/8]], description: 'The networks that are inside, in CIDR notation. They are compared with the address that the query comes from, never with a client subnet.'}
        steer:
          $ref: '#/components/schemas/Steering'
          description: |-
            The steering tree for inside queries, which never fall back to the outside tree.
            Each of the two trees must keep an endpoint and meet the safety rules.
        lastResort: {$ref: '#/components/schemas/LastResort', description: What inside queries get when nothing in the inside tree is available.}
      examples: [{"sources": ["10.0.0.0/8"], "steer": {"pool": "web-private"}}]
    LastResort:
      x-go-type: any
      description: |-
        What to serve when nothing in the whole tree is available.
        `responsive`, the default, prefers endpoints that time out after connecting or give an unexpected response such as 404, then those that fail with an error such as 503, a reset or a bad certificate, and last those that cannot be reached or are forced down.
        `all` serves the usual choice, as if every undrained endpoint were healthy. It is the default below feature level 21.
        `lastGood` serves the endpoint that failed last, and any that failed in the minute before.
        `nodata` serves nothing, and a branch such as `{pool: sorry}` serves its available endpoints, or all of them if none is available.
      oneOf:
        - {type: string, enum: [all, lastGood, nodata, responsive]}
        - {$ref: '#/components/schemas/Steering'}
    Template:
      type: object
      description: 'A steering tree that services share by name. Templates can use each other, but not in a loop.'
      additionalProperties: false
      required: [name, steer]
      properties:
        name: {type: string, examples: [worldwide], description: 'A unique name: 1 to 63 letters, digits, dots, dashes and underscores.'}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        steer: {$ref: '#/components/schemas/Steering', description: The steering tree.}
      examples: [{"name": "worldwide", "steer": {"nearest": [{"pool": "web-us-east"}, {"pool": "web-eu"}]}}]
    PlaceOverride:
      type: object
      description: |-
        Replaces the whole location of a network or an autonomous system, for clients that the geographic data places wrongly.
        Set either `cidr` or `asn`, and at least one of `place`, `country` and `continent`.
        The longest `cidr` wins, and any `cidr` wins over an `asn`.
      additionalProperties: false
      properties:
        cidr: {type: string, examples: [192.0.2.0/24], description: 'The network, such as `192.0.2.0/24`.'}
        asn: {type: integer, format: uint32, minimum: 1, description: 'The number of the autonomous system, instead of `cidr`.'}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        place: {$ref: '#/components/schemas/Place', description: The coordinates. They default to the centre of the country.}
        country: {type: string, description: 'The country, as a two-letter ISO 3166-1 code such as `DE`.', examples: [DE]}
        continent: {type: string, enum: [AF, AN, AS, EU, NA, OC, SA], description: The continent. Defaults to that of the country.}
        subdivision: {type: string, description: 'The state or province, as the part of its ISO 3166-2 code after the dash, such as `BY` for `DE-BY`. It needs `country`.', examples: [BY]}
        city: {type: string, description: 'The city name, for display only.'}
      examples: [{"cidr": "192.0.2.0/24", "country": "DE"}]
    Match:
      type: object
      description: |-
        The clients that a child of a geo branch serves: those that match any entry.
        The most specific match among all children wins: the longest CIDR, then AS number, subdivision, country and continent.
        Each value may appear in only one child.
      additionalProperties: false
      properties:
        cidrs: {type: array, items: {type: string}, examples: [[192.0.2.0/24]], description: 'IPv4 or IPv6 networks. They are compared with the client subnet in the query, which anybody can forge.'}
        asns: {type: array, items: {type: integer, format: uint32, minimum: 1}, description: 'Autonomous system numbers. They need an ASN database, set as `geo.asn` in node.yaml.'}
        subdivisions:
          type: array
          items: {type: string}
          examples: [[US-CA]]
          description: |-
            States or provinces, as ISO 3166-2 codes such as `US-CA`.
            The built-in data has those of seven large countries, and others need a City database.
            Where a country has two levels, such as `GB-ENG` and `GB-WBK`, you can match either, and the smaller wins.
        countries: {type: array, items: {type: string}, examples: [[DE, AT]], description: 'Countries, as two-letter ISO 3166-1 codes such as `DE`.'}
        continents: {type: array, items: {type: string, enum: [AF, AN, AS, EU, NA, OC, SA]}, description: 'Continents: Africa, Antarctica, Asia, Europe, North America, Oceania or South America, by their two-letter codes.'}
      examples: [{"countries": ["DE", "AT"]}]
    Steering:
      type: object
      description: |-
        A branch of the steering tree, which chooses the endpoints for a client.
        Set exactly one of `pool`, `template`, `failover`, `weighted`, `nearest`, `latency` and `geo`.
        The last five list children, which are branches themselves.
        A tree can have up to 16 levels, 64 children in a branch and 4,096 branches, counting its templates.
      additionalProperties: false
      properties:
        pool: {type: string, description: 'Use this pool''s endpoints, in proportion to their weights or by role.'}
        role:
          type: string
          enum: [primary, replica]
          description: |-
            With a `pool` whose monitor checks database roles: which of its servers to use.
            `primary` sends writers to the primary, healthy or not, until another is promoted. A Galera member takes over without a promotion.
            `replica` sends readers to the replicas.
        template: {type: string, description: Use the steering tree of this template.}
        failover: {type: array, description: Use the first available child., items: {$ref: '#/components/schemas/Branch'}}
        weighted: {type: array, description: Divide the queries among the available children by weight., items: {$ref: '#/components/schemas/Branch'}}
        nearest:
          type: array
          description: |-
            Use the available child that is closest to the client in a straight line.
            The written order decides if the client's location is unknown, if two distances differ by less than 1 km, or if the three nearest children are all unavailable.
          items: {$ref: '#/components/schemas/Branch'}
        latency:
          type: array
          description: |-
            Use the available child whose fastest region has the lowest measured round-trip time.
            Within 1 ms, the child written first wins.
            A child without a measurement is estimated at 1 ms for each 50 km, but never beats a nearer child that has one.
            Without any measurements, this behaves like `nearest`.
          items: {$ref: '#/components/schemas/Branch'}
        geo:
          type: array
          description: |-
            Choose by the client's network or location, using each child's `match`.
            The most specific match comes first, then weaker matches, then `default`, and then the remaining children in order.
          items: {$ref: '#/components/schemas/Branch'}
        default: {allOf: [{$ref: '#/components/schemas/Steering'}], x-go-type: any, description: 'For `geo`: the branch to use when no child matches, or no matching child is available.'}
        fence:
          type: boolean
          x-default: false
          description: |-
            For `geo`: keep each client with its best match, even when that is down, unless a `lastResort` names another branch.
            Clients that match nothing get `default`, or an empty answer (NODATA) if there is none.
        minAvailable: {type: integer, minimum: 0, description: 'How many children must be available for this branch to be available, 1 by default.'}
        lastResort: {$ref: '#/components/schemas/LastResort', description: What this branch serves when nothing in the whole tree is available.}
      examples: [{"failover": [{"pool": "web-eu"}, {"pool": "web-us-east"}]}]
    Branch:
      type: object
      description: |-
        A child of a branch: a pool or another branch, with settings of its own, as in `{pool: web, weight: 3}`.
        The long form is `{to: {pool: web}, weight: 3}`.
      additionalProperties: false
      properties:
        pool: {type: string, description: 'Use this pool''s endpoints, in proportion to their weights or by role.'}
        role:
          type: string
          enum: [primary, replica]
          description: |-
            With a `pool` whose monitor checks database roles: which of its servers to use.
            `primary` sends writers to the primary, healthy or not, until another is promoted. A Galera member takes over without a promotion.
            `replica` sends readers to the replicas.
        template: {type: string, description: Use the steering tree of this template.}
        failover: {type: array, description: Use the first available child., items: {$ref: '#/components/schemas/Branch'}}
        weighted: {type: array, description: Divide the queries among the available children by weight., items: {$ref: '#/components/schemas/Branch'}}
        nearest:
          type: array
          description: |-
            Use the available child that is closest to the client in a straight line.
            The written order decides if the client's location is unknown, if two distances differ by less than 1 km, or if the three nearest children are all unavailable.
          items: {$ref: '#/components/schemas/Branch'}
        latency:
          type: array
          description: |-
            Use the available child whose fastest region has the lowest measured round-trip time.
            Within 1 ms, the child written first wins.
            A child without a measurement is estimated at 1 ms for each 50 km, but never beats a nearer child that has one.
            Without any measurements, this behaves like `nearest`.
          items: {$ref: '#/components/schemas/Branch'}
        geo:
          type: array
          description: |-
            Choose by the client's network or location, using each child's `match`.
            The most specific match comes first, then weaker matches, then `default`, and then the remaining children in order.
          items: {$ref: '#/components/schemas/Branch'}
        default: {allOf: [{$ref: '#/components/schemas/Steering'}], x-go-type: any, description: 'For `geo`: the branch to use when no child matches, or no matching child is available.'}
        fence:
          type: boolean
          x-default: false
          description: |-
            For `geo`: keep each client with its best match, even when that is down, unless a `lastResort` names another branch.
            Clients that match nothing get `default`, or an empty answer (NODATA) if there is none.
        minAvailable: {type: integer, minimum: 0, description: 'How many children must be available for this branch to be available, 1 by default.'}
        lastResort: {$ref: '#/components/schemas/LastResort', description: What this branch serves when nothing in the whole tree is available.}
        to: {$ref: '#/components/schemas/Steering', description: 'The child itself, in the long form.'}
        weight:
          type: integer
          minimum: 0
          maximum: 1000000
          description: |-
            The child's relative share, 1 by default.
            With 0, it is a reserve that is used only when no other is available.
            Weights apply under `weighted`, and between children in exactly the same place under `nearest` and `latency`.
        bias:
          type: integer
          minimum: -99
          maximum: 99
          description: |-
            Under `nearest` and `latency`: make the child seem nearer or farther, as in Route 53.
            A bias of 10 shortens its distance or time by 10%, and -50 doubles it.
        place: {$ref: '#/components/schemas/Place', description: 'Under `nearest` and `latency`: where the child is. The default is the weighted centre of its endpoints'' regions.'}
        match: {$ref: '#/components/schemas/Match', description: 'Under `geo`: the clients that this child serves.'}
      examples: [{"pool": "web-eu", "bias": 10}]
    SafetyRule:
      type: object
      description: |-
        A limit that operators' changes and drills must respect.
        Most rules limit controls, which are manual overrides such as drains.
        Set one or more of `atLeast`, `atMost`, `maxLoad`, `maxRemoved`, `neverTogether`, `gate`, `minBetween` and `freeze`.
        All that you set must hold.
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, examples: [keep-one], description: 'A unique name: 1 to 63 letters, digits, dots, dashes and underscores.'}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        service: {type: string, description: 'The service to protect. By default, the rule applies to each service separately.', examples: [www.example.com]}
        overall: {type: boolean, x-default: false, description: 'Apply `atLeast` to all services together, instead of to each. You cannot combine this with `service`.'}
        atLeast:
          description: The minimum that must stay undrained. Health counts only if you set `healthy`.
          type: object
          additionalProperties: false
          properties:
            regions: {type: integer, minimum: 0, description: 'The number of regions that must keep an undrained endpoint. Without `healthy`, one that is down or has weight 0 counts too.', examples: [2]}
            providers: {type: integer, minimum: 0, description: 'The number of providers that must keep an undrained endpoint. Without `healthy`, one that is down or has weight 0 counts too.', examples: [2]}
            healthy:
              type: boolean
              x-default: false
              description: |-
                Do not count endpoints that are down, unreliable or awaiting their first verdict, and refuse a change that sends more of a service's clients to endpoints that are down.
                You can still drain a region that is down.
                A gradual drain pauses if other regions fail and its next step would break the rule.
            capacity:
              type: string
              pattern: '^(100|[1-9][0-9]?)%$'
              description: |-
                The share of the capacity that must stay undrained, 1% to 100%.
                Meridian uses the declared capacities of the pools and regions, or the endpoints' weights if any capacity is missing.
                A region's capacity is split among its endpoints by weight.
              examples: ['50%']
        atMost:
          description: |-
            How many regions or other targets can be drained at once.
            A target counts as drained when all its endpoints are.
            If the rule has a `service`, only that service's endpoints count.
          type: object
          additionalProperties: false
          required: [drained]
          properties:
            drained: {type: integer, minimum: 1, description: The most targets that can be drained at once., examples: [1]}
            of: {type: string, enum: [region, provider, az, pool], x-default: region, description: The kind of target to count.}
        maxLoad:
          type: string
          pattern: '^[0-9]+%$'
          description: |-
            Refuses a control that would take the predicted load of a region or pool above this share of its capacity, 1% to 100%.
            The control is also refused if a load or capacity is unknown.
          examples: ['90%']
        maxRemoved:
          type: string
          pattern: '^[0-9]+%$'
          description: |-
            Refuses a change that removes over ten names and over this share of a zone's names or steered names, 1% to 100%.
            It also refuses one that deletes every service, or replaces all NS records of a zone.
            You cannot combine this with `service`.
          examples: ['20%']
        neverTogether: {type: array, minItems: 2, items: {type: string}, description: 'Targets of which only one can be drained at a time, such as `[region/us-east, region/us-west]`.', examples: [[region/us-east, region/us-west]]}
        gate:
          type: string
          description: |-
            The name of a switch that must be on to start or end the controls that this rule covers.
            Set the switch with `meridian switch` or `PUT /switches/{name}`.
            A control can still expire, and a drill can still end its own.
          examples: [change-window]
        twoPeople: {type: boolean, x-default: false, description: 'With `gate`: the switch and the control must be changed by different people. Root on a node counts as neither.'}
        minBetween:
          $ref: '#/components/schemas/Duration'
          description: |-
            The wait after a covered control is created, changed or ended before the next such action, 1s to 24h.
            A control can still expire, and a drill can still end its own.
        freeze:
          type: array
          description: |-
            Periods, in UTC, in which the controls that this rule covers cannot start or be scheduled to start.
            Gradual drains pause during them, but you can still end a control.
          items:
            type: object
            additionalProperties: false
            required: [from, to]
            properties:
              from: {type: string, description: 'The start: a time of day in UTC such as `22:00` for a recurring period, or a timestamp such as `2026-11-27T00:00:00Z`.', examples: ['2026-11-27T00:00:00Z', '22:00']}
              to: {type: string, description: 'The end, in the same format. A time of day at or before `from` means the next day, and `24:00` is the end of the day.', examples: ['2026-11-28T00:00:00Z', '06:00']}
              days: {type: array, items: {type: string, enum: [mon, tue, wed, thu, fri, sat, sun]}, description: The days on which a recurring period starts. The default is every day., examples: [[fri, sat]]}
        targets:
          type: array
          items: {type: string}
          description: |-
            Limits `gate`, `minBetween` and `freeze` to controls that affect an endpoint in these targets, such as `[region/us-east]`.
            By default, the rule covers all controls, or if it has a `service`, those that affect that service's endpoints.
          examples: [[region/us-east]]
        appliesTo:
          type: array
          items: {type: string, enum: [operator, drill, automation]}
          x-default: [operator, drill]
          description: |-
            Whose actions the rule limits.
            `automation` means Meridian's own decisions, and works only with `atLeast`: if nothing is available and `lastResort` would serve less than the minimum, all undrained endpoints are served, provided that they satisfy the rule.
            Endpoints that are down are never served beside healthy ones.
            A rule for `automation` can also refuse a removal by `removeAfter`.
      examples: [{"name": "keep-one", "service": "www.example.com", "atLeast": {"regions": 1}}]
    Receiver:
      type: object
      description: 'A destination for notifications. Set exactly one of `webhook`, `slack`, `pagerduty`, `alertmanager`, `email`, `teams` and `discord`.'
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, description: 'A unique name: 1 to 63 letters, digits, dots, dashes and underscores.', examples: [oncall]}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        webhook:
          type: object
          description: Posts notifications as JSON to a URL of your own.
          additionalProperties: false
          required: [url]
          properties:
            url: {type: string, maxLength: 2048, description: The https URL to call. Plain http works only for hosts that `notifications.allow` lists in node.yaml., examples: ['https://alerts.example.com/meridian']}
            secret: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the key that signs each request, in the X-Meridian-Signature header. Without it, requests are unsigned.'}
        slack:
          type: object
          description: 'A Slack incoming webhook. A message has up to 10 lines, and its text is escaped, so that an object''s name cannot mention anybody.'
          additionalProperties: false
          required: [url]
          properties:
            url: {$ref: '#/components/schemas/SecretRef', description: A secret with the webhook's URL.}
        pagerduty:
          type: object
          description: 'Sends alerts to PagerDuty, through its Events API v2.'
          additionalProperties: false
          required: [routingKey]
          properties:
            routingKey: {$ref: '#/components/schemas/SecretRef', description: A secret with the integration key of your PagerDuty service.}
            url: {type: string, maxLength: 2048, x-default: 'https://events.pagerduty.com/v2/enqueue', description: 'The URL of the Events API. For the EU service region, use `https://events.eu.pagerduty.com/v2/enqueue`.', examples: ['https://events.eu.pagerduty.com/v2/enqueue']}
        alertmanager:
          type: object
          description: Sends alerts to a Prometheus Alertmanager. Those that are firing are sent again every minute.
          additionalProperties: false
          required: [url]
          properties:
            url: {type: string, maxLength: 2048, description: 'The base URL of the Alertmanager, without `/api/v2/alerts`.', examples: ['https://alertmanager.example.com']}
            authorization: {$ref: '#/components/schemas/SecretRef', description: A secret with the value of the Authorization header.}
        email:
          type: object
          description: 'Sends email through an SMTP server, with up to 100 events in each. A 4xx reply is retried, and a 5xx reply only for a page.'
          additionalProperties: false
          required: [host, from, to]
          properties:
            host: {type: string, maxLength: 254, description: The mail server's name or address., examples: [smtp.example.com]}
            port: {type: integer, minimum: 1, maximum: 65535, description: 'The mail server''s port. Defaults to 587, or to 465 with implicit TLS, or to 25 without TLS.', examples: [587]}
            tls:
              type: string
              enum: [starttls, implicit, none]
              x-enum-varnames: [ReceiverEmailTlsStarttls, ReceiverEmailTlsImplicit, ReceiverEmailTlsNone]
              description: |-
                How the connection is encrypted.
                Defaults to `starttls`, or to `implicit` on port 465.
                `none` works only without a password, and for hosts that `notifications.allow` lists in node.yaml.
            ca: {$ref: '#/components/schemas/SecretRef', description: A secret with PEM certificates that replace the system's CAs.}
            username: {type: string, maxLength: 255, description: 'The name to log in with, by AUTH PLAIN or LOGIN. OAuth is not supported.', examples: [meridian]}
            password: {$ref: '#/components/schemas/SecretRef', description: A secret with the password for `username`. It needs TLS.}
            from: {type: string, maxLength: 254, description: 'The sender''s address, in ASCII and without a name.', examples: [meridian@example.com]}
            to: {type: array, minItems: 1, maxItems: 20, items: {type: string}, description: 'The recipients'' addresses, in ASCII and without names.', examples: [[ops@example.com]]}
        teams:
          type: object
          description: A Microsoft Teams workflow with a webhook trigger. It gets an Adaptive Card with up to 10 events.
          additionalProperties: false
          required: [url]
          properties:
            url: {$ref: '#/components/schemas/SecretRef', description: A secret with the webhook's URL.}
        discord:
          type: object
          description: 'A Discord webhook. A message has up to 10 events, and mentions nobody.'
          additionalProperties: false
          required: [url]
          properties:
            url: {$ref: '#/components/schemas/SecretRef', description: A secret with the webhook's URL.}
        route: {$ref: '#/components/schemas/Route', description: 'Which notifications the receiver gets. By default, it gets all of them.'}
      examples: [{"name":"oncall","webhook":{"url":"https://alerts.example.com/meridian","secret":{"secret":"hook"}},"route":{"severities":["critical"]}}]
    Route:
      type: object
      description: Filters a receiver's notifications. A notification must match one value in each list that you set.
      additionalProperties: false
      properties:
        regions: {type: array, items: {type: string}, description: Send only notifications that concern one of these regions.}
        services: {type: array, items: {type: string}, description: Send only notifications that concern one of these services.}
        severities:
          type: array
          items: {type: string, enum: [info, warning, critical]}
          description: |-
            Send only notifications of these severities.
            In general, problems of pools, regions, services and cluster members are `critical`.
            Problems of single endpoints, rejected changes and leader changes are a `warning`, and everything else is `info`.
            A recovery has the severity of the problem that it resolves.
        events: {type: array, items: {type: string, enum: [endpoint, pool, region, service, control, safety, member, leader, config, drill, dnssec, access]}, description: Send only these kinds of event.}
      examples: [{"severities":["critical"],"regions":["us-east"]}]
    ReceiverStatus:
      type: object
      description: The delivery status of a receiver.
      required: [name, kind]
      properties:
        name: {type: string, description: The name.}
        kind: {type: string, enum: [webhook, slack, pagerduty, alertmanager, email, teams, discord], description: The kind of receiver.}
        owner: {type: string, description: The tool that manages the receiver. Absent if there is none.}
        lastSuccess: {type: string, format: date-time, description: 'The time of the last successful delivery, by the leader''s clock.'}
        lastFailure: {type: string, format: date-time, description: When an attempt last failed.}
        failing: {type: string, description: Why the last attempt failed. Absent if it succeeded.}
      examples: [{"name":"oncall","kind":"webhook","lastSuccess":"2026-01-02T03:04:05Z"}]
    ReceiverStatusList:
      type: object
      description: The delivery status of all receivers.
      required: [node, items]
      properties:
        node: {type: string, description: 'The leader, which sends the notifications.'}
        items: {type: array, items: {$ref: '#/components/schemas/ReceiverStatus'}, description: Sorted by name.}
      examples: [{"node":"ns1","items":[{"name":"oncall","kind":"webhook"}]}]
    Delivery:
      type: object
      description: One message to a receiver.
      required: [id, receiver, at, status, attempts, notices, text]
      properties:
        id: {type: string, description: The delivery ID. It stays the same across retries and leader changes.}
        receiver: {type: string, description: The name.}
        at: {type: string, format: date-time, description: 'The time of the last attempt, by the leader''s clock.'}
        status: {type: string, enum: [delivered, retrying, failed], description: 'retrying: Meridian retries for 30 minutes. failed: it has given up.'}
        attempts: {type: integer, minimum: 1, description: The number of attempts.}
        notices: {type: integer, minimum: 1, description: The number of notices in the message.}
        text: {type: string, description: The first notice and a count of the rest.}
        code: {type: integer, description: 'The HTTP status or SMTP reply code of the last response, if any.'}
        error: {type: string, description: Why the last attempt failed. Never contains a URL or credential.}
        test: {type: boolean, description: This was a test notification.}
      examples: [{"id":"9f2c","receiver":"oncall","at":"2026-01-02T03:04:05Z","status":"delivered","attempts":1,"notices":2,"text":"pool web-eu is down: its only endpoint is down, and 1 more","code":200}]
    DeliveryList:
      type: object
      description: The current leader's deliveries.
      required: [node, items]
      properties:
        node: {type: string, description: 'The leader, which sends the notifications.'}
        items: {type: array, items: {$ref: '#/components/schemas/Delivery'}, description: Newest first.}
        more: {type: boolean, description: '`limit` left out older items.'}
      examples: [{"node":"ns1","items":[]}]
    ProviderList: {description: 'All providers.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/Provider'}}}, examples: [{"items": [{"name": "aws", "downWhen": "60%"}]}]}
    TemplateList: {description: 'All templates.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/Template'}}}, examples: [{"items": [{"name": "worldwide", "steer": {"nearest": [{"pool": "web-us-east"}, {"pool": "web-eu"}]}}]}]}
    ReviewRule:
      type: object
      description: |-
        Requires approval for changes to some kinds of object, so that they must go through a draft.
        Changing or deleting the rule needs the same approval.
        Drains and other controls never need approval.
      examples: [{"name": "four-eyes", "kinds": ["zone", "service"], "approvals": 1}]
      additionalProperties: false
      required: [name, kinds]
      properties:
        name: {type: string, description: 'A unique name: 1 to 63 letters, digits, dots, dashes and underscores.', examples: [four-eyes]}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        kinds:
          type: array
          minItems: 1
          description: |-
            The kinds of object that need approval.
            `zone` covers zones, records and dynamic updates, and also `secondary-zone`, `zone-transfer` and `signing-policy`.
            `key-rollover` covers rollovers, unsigning and signing policies, but not automatic rollovers or an admin's key imports.
          items: {type: string, enum: [region, provider, monitor, pool, template, service, safety-rule, place, zone, secondary-zone, signing-policy, review-rule, drill-plan, zone-transfer, notification, key-rollover]}
        approvals: {type: integer, minimum: 0, maximum: 10, x-default: 1, description: 'The number of approvals that a draft needs, from people other than its author. A value of 0 counts as 1.'}
    ReviewRuleList: {description: 'All review rules.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/ReviewRule'}}}, examples: [{"items": [{"name": "four-eyes", "kinds": ["zone"]}]}]}
    SecondaryZoneList: {description: 'All secondary zones.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/SecondaryZone'}}}, examples: [{"items": [{"name": "example.org", "primaries": ["192.0.2.1"]}]}]}
    SecondaryZone:
      type: object
      description: |-
        A zone, or a catalog of zones, that Meridian copies from other nameservers, its primaries.
        The first transfer replaces the records of an existing zone.
      examples: [{"name": "example.org", "primaries": ["192.0.2.1", "[2001:db8::1]:5353"]}]
      additionalProperties: false
      required: [name, primaries]
      properties:
        name: {type: string, description: The name of the zone., examples: [example.org]}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        primaries: {type: array, minItems: 1, maxItems: 16, items: {type: string}, description: 'The servers to copy from, as IP or IP:PORT, in order of preference. The port defaults to 53, or 853 with `tls`.'}
        key: {type: string, description: The name of the TSIG key that signs requests and verifies responses. The clocks of the primary and the nodes must agree within 5 minutes.}
        tls: {$ref: '#/components/schemas/PrimaryTLS', x-go-type: '*PrimaryTLS', description: 'Transfer the zone over TLS. Write `{}` for the default settings.'}
        catalog: {type: boolean, x-default: false, description: 'The zone is a catalog (RFC 9432) of up to 100,000 zones. It is not served, and its members are transferred with these settings.'}
        serveExpired: {type: boolean, x-default: false, description: Keep answering even if no refresh has succeeded within the expire time of the SOA record. Otherwise the zone's names then get SERVFAIL.}
        allowNotify: {type: array, items: {type: string}, description: 'More networks that may send NOTIFY. The primaries, and any server that signs with the TSIG key, may always send it.', examples: [["192.0.2.0/24"]]}
        maxRecords: {type: integer, minimum: 0, maximum: 2000000, x-default: 2000000, description: The most records that a transfer may have. A larger one is rejected.}
    PrimaryTLS:
      type: object
      description: The settings for transfers over TLS 1.3 (RFC 9103). The primary's certificate is always verified.
      examples: [{"serverName": "ns.example.net"}]
      additionalProperties: false
      properties:
        serverName: {type: string, description: The name that the primary's certificate must have. Defaults to the primary's address.}
        ca: {$ref: '#/components/schemas/SecretRef', description: A secret with PEM certificates that replace the system's CAs.}
        clientCertificate: {$ref: '#/components/schemas/SecretRef', description: 'A secret with the client certificate, its chain and its unencrypted key, all in PEM.'}
    SecondaryStatusList: {description: 'The status of all secondary zones.', type: object, required: [items], properties: {items: {type: array, description: In canonical DNS order., items: {$ref: '#/components/schemas/SecondaryStatus'}}}, examples: [{"items": [{"name": "example.org", "state": "current", "pending": false, "serial": 7, "records": 12}]}]}
    SecondaryStatus:
      type: object
      description: The status of a secondary zone or consumed catalog.
      examples: [{"name": "example.org", "state": "current", "pending": false, "serial": 7, "records": 12, "primary": "192.0.2.1:53"}]
      required: [name, state, pending, serial, records]
      properties:
        name: {type: string, description: The name of the zone.}
        state: {type: string, description: 'One of loading, current, failing, expired, bogus (its signatures have expired) or held.'}
        pending: {type: boolean, description: A requested refresh has not finished.}
        serial: {type: integer, format: uint32, description: 'The serial of the primary at the last transfer, or 0 before the first.'}
        records: {type: integer, description: The number of records.}
        primary: {type: string, description: The source of the last transfer. Absent before the first.}
        incremental: {type: boolean, description: The last transfer was an IXFR.}
        transferredAt: {type: string, format: date-time, description: The time of the last transfer.}
        refreshedAt: {type: string, format: date-time, description: When a primary last confirmed the serial.}
        expiresAt: {type: string, format: date-time, description: When answers stop unless a refresh succeeds. Absent if they never do.}
        signaturesExpireAt: {type: string, format: date-time, description: 'When the first signature expires, if the zone is served with the signatures of its primary.'}
        problem: {type: string, description: Why the last refresh failed.}
        code: {type: string, description: 'A stable code for `problem`. Absent if that was stored below feature level 12.', examples: [refresh-failed]}
        failingSince: {type: string, format: date-time, description: When refreshes began to fail.}
        hidden: {type: array, items: {$ref: '#/components/schemas/HiddenRRset'}, description: The records that services hide.}
        memberOf: {type: string, description: The catalog that lists this zone.}
        catalog: {type: boolean, description: This is a catalog.}
        members: {type: integer, description: 'The number of zones in the catalog, including held ones.'}
        hold: {type: string, description: Why the catalog needs approval.}
        held: {type: array, items: {type: string}, description: Dropped zones that are served until then.}
        skipped: {type: array, items: {type: string}, description: Up to 20 members that were skipped because they already exist.}
        awaiting: {type: array, items: {type: string}, description: 'Up to 1,000 new members that are held for approval, because they lie below another zone that does not delegate them.'}
        moreAwaiting: {type: integer, description: The number of held new members beyond that list.}
        overridden: {type: array, items: {type: string}, description: Warnings about services that the primary hides with NS or DNAME records.}
        unsteered: {type: array, items: {type: string}, description: 'Warnings about A or AAAA records that stay beside a service of the other address family, and never fail over.'}
        unanswered: {type: array, items: {type: string}, description: "Warnings about PowerDNS's LUA and ALIAS records at names that no service steers. Only in the status of a single zone."}
    HiddenRRset:
      type: object
      description: Records from the primary that are not served, because a service answers instead.
      examples: [{"name": "www.example.org", "type": "A", "service": "www.example.org"}]
      required: [name, type, service]
      properties:
        name: {type: string, description: The owner name.}
        type: {type: string, description: The record type.}
        service: {type: string, description: The service.}
    DrillPlanList: {description: 'All drill plans.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/DrillPlan'}}, schedulesPaused: {type: boolean, description: 'Whether a restore has paused all schedules. To resume them, use `POST /drill-schedules/resume`.'}}, examples: [{"items": [{"name": "weekly", "evacuate": ["region/us-east"]}]}]}
    DrillPlan:
      type: object
      description: 'The plan for a drill, which rehearses a failure. Set exactly one of `evacuate`, `simulate` and `steps`. A run keeps the plan that it started with.'
      examples: [{"name": "weekly", "title": "Frankfurt is away", "evacuate": ["region/eu-central"], "hold": "15m", "rto": "90s", "abortWhen": ["signal:slo"], "schedule": {"cron": "0 9 * * 2", "jitter": "30m"}}]
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, description: 'A unique name: 1 to 63 letters, digits, dots, dashes and underscores.', examples: [weekly]}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        title: {type: string, maxLength: 1000, description: A one-line title.}
        evacuate:
          type: array
          maxItems: 50
          items: {type: string}
          description: |-
            The targets to drain: `region/NAME`, `provider/NAME`, `az/REGION/AZ`, `pool/NAME`, `endpoint/POOL/NAME` or `label/KEY=VALUE`.
            You cannot evacuate a service, because its clients would have nowhere to go.
          examples: [["region/us-east"]]
        simulate: {$ref: '#/components/schemas/DrillSimulation', x-go-type: '*DrillSimulation', description: 'A simulated outage, instead of a drain.'}
        steps: {type: array, maxItems: 64, items: {$ref: '#/components/schemas/DrillStep'}, description: 'Your own sequence of steps, which run in order. Anything that no step restores is restored at the end.'}
        hold:
          type: string
          x-default: 15m
          description: |-
            How long the targets stay out after the TTL window has closed, up to 24h.
            That window is the time in which resolvers may still have the old answers.
            With `steps`, use a `wait` step instead.
          examples: [15m]
        lowerTTL: {type: boolean, x-default: true, description: 'For `evacuate`: before the drain, switch services that have a TTL range to their minimum TTL, and wait until answers with the maximum have expired.', x-go-type: '*bool'}
        ramp: {$ref: '#/components/schemas/RampPlan', x-go-type: '*RampPlan', description: 'For `evacuate`: drain gradually instead of at once. You cannot use `backWhen` here, so use `abortWhen`, which ends the run.'}
        returnOver: {$ref: '#/components/schemas/Duration', description: 'For `evacuate`: bring the targets back in equal steps over this time, 9s to 168h. By default, they return at once.'}
        expires:
          type: string
          description: |-
            The hard time limit of a run, counted from its first step, 1m to 24h.
            Defaults to twice the total wait time plus 30 minutes, up to 24h.
            A node that is cut off ends the drill's drains by its own clock, five seconds after this limit.
          examples: [1h]
        abortWhen:
          type: array
          maxItems: 50
          items: {type: string}
          description: |-
            Conditions that abort the run and restore everything.
            `down:pool/NAME` holds if more than half of the target is down, and also takes a region, provider, availability zone or endpoint.
            `signal:NAME` holds if that signal is down or stale.
            `load:region/NAME>90` and `load:pool/NAME>90` compare the load with a percentage of the capacity, and `latency:region/NAME>250ms` compares the round-trip time.
            A condition that cannot be evaluated also aborts the run.
          examples: [["signal:slo"]]
        allowed: {type: array, maxItems: 50, items: {$ref: '#/components/schemas/TimeWindow'}, description: 'The periods in which a run can start. By default, it can start at any time.'}
        blocked: {type: array, maxItems: 50, items: {$ref: '#/components/schemas/TimeWindow'}, description: The periods in which a run cannot start.}
        approvals: {type: integer, minimum: 0, maximum: 10, x-default: 0, description: 'The number of approvals that a run needs before it begins, from people other than the one who starts it.'}
        rto:
          type: string
          description: |-
            The recovery time objective: the longest recovery time that you accept, 1s to 24h.
            The report compares the result with it.
            That time runs from when the first target leaves until the last TTL window closes, waits included.
            It is not measured if a target is restored before its window has closed.
          examples: [90s]
        schedule: {$ref: '#/components/schemas/DrillSchedule', x-go-type: '*DrillSchedule', description: When to run the drill automatically.}
        practice: {type: boolean, x-default: false, description: 'Make every run a practice run, which does the checks that precede a drill (the preflight), and changes nothing.'}
    ZoneTransferList: {description: 'All zone transfer settings.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/ZoneTransfer'}}}, examples: [{"items": [{"name": "provider", "zones": ["example.com"], "secondaries": ["192.0.2.53"]}]}]}
    ZoneTransfer:
      type: object
      description: |-
        Lets other nameservers copy zones from Meridian.
        Set at least one of `secondaries`, `allow` and `key`.
        If several entries cover a zone, a request needs to satisfy only one of them.
      examples: [{"name": "provider", "zones": ["example.com"], "secondaries": ["192.0.2.53"]}]
      additionalProperties: false
      required: [name, zones]
      properties:
        name: {type: string, description: A unique name for this entry., examples: [provider]}
        owner: {$ref: '#/components/schemas/Owner', x-go-type: '*Owner', description: 'The tool or team that manages this object, so that others leave it alone.'}
        zones:
          type: array
          minItems: 1
          items: {type: string}
          description: |-
            The zones that may be copied: their names, `*.example.com` for all zones below a name, or `*` for all zones.
            Patterns also match zones that you create later.
          examples: [["example.com"]]
        secondaries:
          type: array
          maxItems: 32
          items: {type: string}
          description: |-
            The servers that may transfer the zones, as IP or IP:PORT.
            Meridian notifies them of changes, and checks their serials.
            Private addresses must be listed under `probing.allow` in node.yaml.
          examples: [["192.0.2.53"]]
        allow: {type: array, maxItems: 256, items: {type: string}, description: 'More addresses or networks that may transfer. They are not notified or checked, and drains do not wait for them.', examples: [["198.51.100.0/24"]]}
        key:
          type: string
          description: |-
            The name of the TSIG key that requests must be signed with.
            It also signs NOTIFY.
            Without `secondaries` and `allow`, anybody who has the key can transfer the zones from any address.
          examples: [provider]
        requireTLS: {type: boolean, x-default: false, description: Refuse transfers without TLS 1.3 (RFC 9103). First set `dns.tls` in the node.yaml of every node.}
        followHealth:
          type: boolean
          description: |-
            Has no effect, because transfers always follow automatic failovers and drains. `false` gets a warning.
            Only below feature level 21 do they need `true` for that.
        catalog:
          type: string
          description: |-
            The name of a catalog zone to create, which lists these zones (RFC 9432).
            The name must not be in use.
            The list can be read only by a transfer, and not by queries.
          examples: [catalog.invalid]
    TransferStatusList:
      type: object
      description: One page of transferred zones.
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/TransferStatus'}, description: In canonical name order.}
        next: {type: string, description: Pass it as `after` for the next page. Absent on the last page.}
      examples: [{"items": [{"zone": "example.com", "serial": 7, "settings": ["provider"], "secondaries": [{"address": "192.0.2.53:53", "state": "current", "serial": 7}]}]}]
    TransferStatus:
      type: object
      description: A transferred zone and its secondaries.
      required: [zone, serial, settings, secondaries]
      properties:
        zone: {type: string, description: The zone.}
        serial: {type: integer, format: uint32, description: The serial that Meridian serves and transfers.}
        catalog: {type: boolean, description: Whether it is a catalog zone.}
        followHealth: {type: boolean, description: Whether secondaries follow automatic failovers and drains. They always do from feature level 21.}
        settings: {type: array, items: {type: string}, description: The names of the zone transfer settings that cover it.}
        secondaries: {type: array, items: {$ref: '#/components/schemas/TransferPeer'}, description: 'The listed secondaries, then other clients that have transferred it.'}
      examples: [{"zone": "example.com", "serial": 7, "settings": ["provider"], "secondaries": []}]
    TransferPeer:
      type: object
      description: One secondary of one zone.
      required: [address, state]
      properties:
        address: {type: string, description: Its address.}
        state: {type: string, description: 'current, behind, ahead (its serial is higher), failing (it does not answer for the zone), pending (not asked yet), notified (it accepts NOTIFY for a catalog, but no queries) or unlisted (allowed, but not monitored).'}
        serial: {type: integer, format: uint32, description: The serial that it last answered.}
        checkedAt: {type: string, format: date-time, description: When it was last asked.}
        behindSince: {type: string, format: date-time, description: Since when it has lacked the current serial without advancing.}
        problem: {type: string, description: What is wrong.}
        lastTransfer: {$ref: '#/components/schemas/SentTransfer', x-go-type: '*SentTransfer'}
      examples: [{"address": "192.0.2.53:53", "state": "current", "serial": 7}]
    SentTransfer:
      type: object
      description: The last complete transfer to an address.
      required: [at, node, type, serial, records]
      properties:
        at: {type: string, format: date-time, description: When it ended.}
        node: {type: string, description: The node that sent it.}
        type: {type: string, description: 'AXFR if it carried the whole zone, otherwise IXFR.'}
        serial: {type: integer, format: uint32, description: The serial that it led to.}
        records: {type: integer, description: The number of records sent.}
      examples: [{"at": "2026-01-01T12:00:00Z", "node": "ns1", "type": "IXFR", "serial": 7, "records": 6}]
    DrillSimulation:
      type: object
      description: 'A simulated outage. Set exactly one key. Targets are written as for `evacuate`, such as `region/us-east`.'
      additionalProperties: false
      properties:
        outage:
          type: array
          maxItems: 50
          items: {type: string}
          description: |-
            The targets whose probes every vantage treats as timed out, so that the recovery time includes detection.
            A node that is cut off ends the outage by itself after `cluster.grace`.
            You cannot use this for databases or `exclusive` monitors.
          examples: [["region/us-east"]]
        down: {type: array, maxItems: 50, items: {type: string}, description: 'The targets whose simulated outage takes effect at once, without detection.', examples: [["region/us-east"]]}
        vantage: {type: string, description: The name of a node whose probe results are ignored.}
        nameserver: {type: string, description: 'The name of a node that drops all DNS queries. If it loses the cluster, it answers again after `cluster.grace`.'}
      examples: [{"down": ["region/us-east"]}]
    DrillSchedule:
      type: object
      description: A schedule for automatic runs.
      additionalProperties: false
      required: [cron]
      properties:
        cron: {type: string, description: 'A five-field cron expression in UTC: minute, hour, day of month, month, day of week.', examples: ['0 9 * * 2']}
        jitter: {type: string, x-default: 0s, description: 'Delay each run by up to this long, 0 to 24h. The delay depends only on the scheduled time and the plan''s name.', examples: [30m]}
      examples: [{"cron": "0 9 * * 2", "jitter": "30m"}]
    TimeWindow:
      type: object
      description: 'A period in UTC. It either recurs between two times of day, and can then cross midnight, or occurs once between two timestamps.'
      additionalProperties: false
      required: [from, to]
      properties:
        days: {type: array, items: {type: string, enum: [mon, tue, wed, thu, fri, sat, sun]}, description: The days on which a recurring period starts. The default is every day.}
        from: {type: string, description: 'The start: a time of day such as `22:00`, or a timestamp such as `2026-12-24T00:00:00Z`.', examples: ['22:00']}
        to: {type: string, description: 'The end, in the same format, which is not itself part of the period. `24:00` is the end of the day.', examples: ['06:00']}
      examples: [{"days": ["fri"], "from": "22:00", "to": "06:00"}]
    DrillStep:
      type: object
      description: |-
        One step of a drill plan.
        Give it a `name` and exactly one action.
        The keys `ramp`, `floor`, `over`, `timeout` and `onFailure` are options, and all others are actions.
        Targets are written as for `evacuate`, such as `region/us-east`.
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, description: A name unique within the plan., examples: [drain-a]}
        lowerTTL: {type: array, maxItems: 50, items: {type: string}, description: 'Switch the services of these targets to their minimum TTL, and wait until answers with the maximum have expired.'}
        drain: {type: array, maxItems: 50, items: {type: string}, description: 'Drain these targets. With `ramp`, the step lasts until all traffic has moved.', examples: [["region/us-east"]]}
        ramp: {$ref: '#/components/schemas/RampPlan', x-go-type: '*RampPlan', description: 'With `drain`: drain gradually instead of at once. You cannot use `backWhen` here.'}
        outage:
          type: array
          maxItems: 50
          items: {type: string}
          description: |-
            Treat the probes of these targets as timed out until they are restored.
            The step lasts until they have left the answers, and cannot have `onFailure: continue`.
        forceDown: {type: array, maxItems: 50, items: {type: string}, description: 'Simulate an outage of these targets that takes effect at once, without detection.'}
        ignoreVantage: {type: string, description: Ignore the probe results of the node with this name.}
        silenceNode: {type: string, description: Make the node with this name drop all DNS queries.}
        window:
          type: boolean
          x-default: false
          description: |-
            Wait for the TTL window of what earlier steps took out, so that resolvers no longer have the old answers.
            `meridian drill show` says what keeps the window open.
        untilBelow: {type: string, description: 'Wait for the TTL window to close, and until fresh measurements show that less than this share of the drained traffic remains, such as `1%`.', examples: ['1%']}
        floor:
          type: number
          format: double
          minimum: 0
          description: |-
            With `untilBelow`: a rate that is low enough whatever its share, in the unit in which each source measures the traffic.
            Use it for servers that have little traffic.
          examples: [0.5]
        restore: {type: string, description: 'Undo the earlier step with this name, or write `all` to undo them all.', examples: [drain-a]}
        over: {$ref: '#/components/schemas/Duration', description: 'With `restore`: bring drained targets back in equal steps over this time, 9s to 168h, for which the step lasts. By default, they return at once.'}
        webhook: {$ref: '#/components/schemas/DrillWebhook', x-go-type: '*DrillWebhook', description: 'Call a webhook, for example to scale up the remaining regions.'}
        approvals: {type: integer, minimum: 0, maximum: 10, x-default: 0, description: 'Wait for this many approvals, from people other than the one who started the run.'}
        waitFor:
          type: string
          description: |-
            Wait for a condition.
            `up:pool/NAME` holds if more than half of the target is up, and also takes a region or an endpoint.
            A real failover leaves out the servers that it drains and that are down, if there are others.
            `signal:NAME` holds if that signal is up.
          examples: ['up:pool/web-eu']
        wait: {type: string, description: 'Wait this long, 1s to 24h.', examples: [5m]}
        parallel: {type: array, items: {$ref: '#/components/schemas/DrillStep'}, description: Run these steps at the same time. They cannot have `parallel` themselves.}
        timeout:
          type: string
          description: |-
            The time after which the step fails, 1s to 24h. One call of a webhook can last that long.
            The default is 15m for `webhook`, `waitFor` and `untilBelow`, and twice the detection time plus 75s for `outage`.
            Other steps have no limit by default.
          examples: [10m]
        onFailure: {type: string, enum: [abort, continue], x-default: abort, description: 'Whether a failure of this step aborts the run and restores everything, or lets the run continue. A real failover pauses instead of aborting.'}
      examples: [{"name": "drain-a", "drain": ["region/us-east"]}]
    Switchover:
      type: object
      description: |-
        How to promote a new database primary.
        Set either `patroni` or `webhook`.
        Meridian asks once, and then learns the result from its probes rather than from the response.
      additionalProperties: false
      properties:
        patroni:
          $ref: '#/components/schemas/PatroniSwitchover'
          x-go-type: '*PatroniSwitchover'
          description: |-
            Ask Patroni to promote a replica.
            Meridian chooses the one with the highest `failover_priority`, among the synchronous or quorum standbys if there are any, and never one with `nofailover` or priority 0.
        webhook: {$ref: '#/components/schemas/DrillWebhook', x-go-type: '*DrillWebhook', description: 'Call a webhook of your own that promotes a server. Its default body has the fields `pool`, `from`, `to`, `control`, `actor` and `reason`.'}
        timeout: {$ref: '#/components/schemas/Duration', description: 'How long to wait for the response, and for a new primary: 5s to 1h, 60s by default.'}
      examples: [{"patroni": {}, "timeout": "60s"}]
    PatroniSwitchover:
      type: object
      description: |-
        Calls Patroni's REST API on the endpoints, whose names must match Patroni's member names.
        The call uses the connection settings and certificates of the pool's `http` or `https` monitor.
      additionalProperties: false
      properties:
        port: {type: integer, minimum: 1, maximum: 65535, description: The port of Patroni's REST API. Defaults to the monitor's port.}
        authorization: {$ref: '#/components/schemas/SecretRef', x-go-type: '*SecretRef', description: A secret with the whole value of the Authorization header.}
      examples: [{"port": 8008}]
    PrimaryList:
      type: object
      description: The primaries of all database pools.
      required: [items]
      properties:
        items: {type: array, description: Sorted by pool., items: {$ref: '#/components/schemas/Primary'}}
      examples: [{"items": [{"pool": "orders", "endpoint": "pg1", "since": "2026-01-02T03:04:05Z"}]}]
    Primary:
      type: object
      description: 'The endpoint that a database pool serves to a branch with `role: primary`. It changes only when another endpoint becomes primary.'
      required: [pool]
      properties:
        pool: {type: string, description: The pool.}
        endpoint: {type: string, description: The endpoint name. Absent until a primary has been seen.}
        since: {type: string, format: date-time, description: 'When it became the primary.'}
        before: {type: string, description: The previous primary.}
        withoutPrimary: {$ref: '#/components/schemas/Duration', description: How long the pool had no primary before this one.}
        lostAt: {type: string, format: date-time, description: 'When the endpoint stopped reporting as primary, with no replacement yet. Absent while it is primary.'}
        rivals: {type: array, items: {type: string}, description: Other endpoints that claim to be primary.}
        peers: {type: array, items: {type: string}, description: 'The other members of its Galera cluster. They accept writes too, and are not rivals.'}
        assumed: {type: boolean, description: 'It or a rival may be a writable replica, because the probe may not read the replication status.'}
        contestedAt: {type: string, format: date-time, description: When the first rival appeared.}
        settled: {type: string, enum: [manager, term, holding], description: 'Why it wins over its rivals: the cluster manager names it, it was promoted last, or it was already primary and nothing else decides.'}
        advice: {type: string, description: What to do about the rivals. Absent while they may be part of a promotion.}
        handover: {$ref: '#/components/schemas/Handover', x-go-type: '*Handover'}
      examples: [{"pool": "orders", "endpoint": "pg1", "since": "2026-01-02T03:04:05Z"}]
    Handover:
      type: object
      description: The handover from a drained primary. Writers stay with it until the handover completes, unless `writersLeft` is set.
      required: [pool, from, control, phase, at]
      properties:
        pool: {type: string, description: The pool.}
        from: {type: string, description: The current primary.}
        to: {type: string, description: The requested replacement.}
        control: {type: string, description: The ID of the drain.}
        phase: {type: string, enum: [lowering, switching, waiting], description: 'lowering: services use their minimum TTL before the switchover. switching: the switchover was requested. waiting: you need to promote another server.'}
        at: {type: string, format: date-time, description: When this phase started.}
        until: {type: string, format: date-time, description: 'The deadline, if any.'}
        problem: {type: string, description: Why the switchover did not happen.}
        writersLeft: {type: boolean, description: 'The primary has left the writers'' answers already, because only the monitor has `role: primary`.'}
        code: {type: string, description: 'A stable code for `problem`. Absent if that was stored below feature level 12.', examples: [no-successor]}
      examples: [{"pool": "orders", "from": "pg1", "control": "c17", "phase": "waiting", "at": "2026-01-02T03:04:05Z"}]
    DrillWebhook:
      type: object
      description: |-
        A POST request from a drill step or a switchover, which must get a 2xx status.
        It is signed like a notification, and has the same limits on private addresses.
        A switchover calls it only once.
        A drill retries for two minutes with the same Idempotency-Key (run/step), even across leader changes.
        If an operator retries the step of a real failover, the key gets the number of the attempt, as in d17/promote/2.
        A call that an abort interrupts counts as failed, although the receiver may have acted on it.
      additionalProperties: false
      required: [url]
      properties:
        url: {type: string, description: The https URL to call. Plain http works only for hosts that `notifications.allow` lists in node.yaml., examples: ['https://ops.example.com/promote']}
        secret: {$ref: '#/components/schemas/SecretRef', x-go-type: '*SecretRef', description: 'A secret with the key that signs each request, in the X-Meridian-Signature header. Without it, requests are unsigned.'}
        body:
          type: string
          maxLength: 16384
          description: |-
            The JSON body.
            In a drill, `"{{forecast}}"` in it is replaced with the predicted loads, or with null if there are none.
            `"{{real}}"` is replaced with true in a real failover, and with false in a drill.
            In a real failover, the default body also has `"real": true`.
            A drill's default body looks like `{"drill": "d17", "plan": "out", "step": "scale", "actor": "anna", "forecast": {"sources": ["requests"], "loads": [{"target": "region/eu", "limit": 2000, "before": 700, "predicted": 1400}]}}`.
      examples: [{"url": "https://ops.example.com/promote"}]
    DrillStart:
      type: object
      description: What to run. Set either plan or outage.
      additionalProperties: false
      properties:
        plan: {type: string, description: The name of the plan., examples: [weekly]}
        outage: {type: array, maxItems: 50, items: {type: string}, x-go-type-skip-optional-pointer: false, description: 'The targets of a simulated outage that has no stored plan. Needs feature level 14.', examples: [["region/us-east"]]}
        rto: {type: string, description: 'With outage: the recovery time objective, 1s to 24h.', examples: [1m]}
        hold: {type: string, x-default: 1m, description: 'With outage: how long it lasts after the TTL window closes, 1s to 12h, 1m by default.', examples: [5m]}
        practice: {type: boolean, x-default: false, description: 'Do the preflight and schedule the steps, but change nothing.'}
        real: {type: boolean, x-default: false, description: 'Run the plan as a real failover, whose drains stay until a person undrains. Needs feature level 17.'}
        reason: {type: string, description: 'Why the drill is run, for its report and the audit log. Takes precedence over `X-Reason`.', examples: [weekly CI job]}
      examples: [{"plan": "weekly"}]
    DrillCheck:
      type: object
      description: The result of one preflight check.
      required: [name, result, text]
      properties:
        name: {type: string, description: 'The check name. If the check fails, this becomes the run''s `code`.', examples: [capacity]}
        result: {type: string, enum: [ok, warn, fail], description: The result. fail ends the run.}
        text: {type: string, description: A readable explanation.}
        code: {type: string, description: 'A stable code for `text`. Absent if that was stored below feature level 12.', examples: [passed]}
        forecast: {$ref: '#/components/schemas/DrillForecast', description: The loads that the capacity check predicted.}
      examples: [{"name": "quorum", "result": "ok", "text": "3 of 3 voters are reachable"}]
    Preflight:
      type: object
      description: Whether a drill could run now.
      required: [plan, ok, checks, steps]
      properties:
        plan: {type: string, description: The name of the plan.}
        ok: {type: boolean, description: No check failed.}
        checks: {type: array, items: {$ref: '#/components/schemas/DrillCheck'}, description: The preflight results.}
        steps: {type: array, items: {$ref: '#/components/schemas/DrillStepRun'}, description: The planned steps.}
        effects: {type: array, items: {$ref: '#/components/schemas/Effect'}, description: 'For a real failover: the effect of all its drains and switchovers on answers, for the 100 services that matter most.'}
        rules: {type: array, items: {type: string}, description: 'For a real failover: the safety rules that refuse its drains, unless an admin overrides them.'}
      examples: [{"plan": "weekly", "ok": true, "checks": [], "steps": []}]
    DrillNote:
      type: object
      description: A timeline entry.
      required: [at, phase, text]
      properties:
        at: {type: string, format: date-time, description: The timestamp.}
        phase: {type: string, description: The run's phase at that time.}
        text: {type: string, description: What happened.}
        code: {type: string, description: 'A stable code for `text`. Absent if that was stored below feature level 12.', examples: [drained]}
      examples: [{"at": "2026-01-02T03:04:05Z", "phase": "draining", "text": "drain: drained region/us-east"}]
    DrillStepRun:
      type: object
      description: A step of a run.
      required: [name, kind, group, phase, state]
      properties:
        name: {type: string, description: The name.}
        kind: {type: string, enum: [approval, preflight, lower-ttl, drain, force-down, ignore-vantage, silence-node, window, restore, webhook, wait-for, wait, until-below, outage], description: The action.}
        text: {type: string, description: 'The step''s targets, duration or condition.'}
        group: {type: integer, minimum: 0, description: Steps in a group run at the same time. Groups run in order.}
        phase: {type: string, description: The run's phase during this step.}
        state: {type: string, enum: [waiting, running, done, failed, skipped, would], description: 'The step''s state. would marks a practice run, whose times are estimates.'}
        startedAt: {type: string, format: date-time, description: When the step started. Absent until then.}
        endedAt: {type: string, format: date-time, description: When the step ended. Absent until then.}
        until: {type: string, format: date-time, description: 'When the step will finish or time out, if known.'}
        paused: {type: boolean, description: 'The step has failed, and its real failover waits for a retry, a skip or an abort.'}
        retries: {type: integer, description: How often an operator has retried it.}
        mayHaveActed: {type: boolean, description: 'In a real failover: a call of its webhook that failed or was skipped may have had an effect.'}
        forcedBy: {type: string, description: 'Who forced the drain, with `retry --force`.'}
        stalled: {type: boolean, description: 'It runs, but has made no progress for a minute. A wait that the plan asks for is progress. Needs feature level 19.'}
        effect: {type: string, description: 'In the preview of a real failover: what the step would do now, with the switchovers that it would ask for.'}
        waitingFor: {type: string, description: 'What a running step waits for, in words. Lists of drills leave it out.', examples: [cached answers to expire]}
        controls: {type: array, items: {type: string}, description: 'The IDs of the step''s controls, including those already ended by a restore.'}
        approvedBy: {type: array, items: {type: string}, description: Who approved it.}
        approvals: {type: integer, description: How many approvals the step needs.}
        approvedByNames: {type: array, items: {type: string}, description: 'The same list as `approvedBy`, with token names in place of token IDs.'}
        code: {type: integer, description: 'The HTTP status returned by the webhook, if any.'}
        unreachable: {type: array, items: {type: string}, description: Nodes that were unreachable when the TTL window closed. They may still serve old answers.}
        problem: {type: string, description: 'Why it failed. While it runs, why its ramp is paused, or the last call of its webhook failed.'}
        problemCode: {type: string, description: 'A stable code for `problem`. Absent if that was stored below feature level 12.', examples: [timeout]}
      examples: [{"name": "drain", "kind": "drain", "group": 2, "phase": "draining", "state": "done"}]
    Drill:
      type: object
      description: A run of a plan.
      required: [id, plan, actor, phase, over, practice, createdAt, expiresAt, steps, checks, timeline]
      properties:
        id: {type: string, description: The ID., examples: [d17]}
        plan: {$ref: '#/components/schemas/DrillPlan'}
        actor: {type: string, description: 'Who started the run, or node/NAME for a scheduled run.'}
        actorName: {type: string, description: 'The name of the token, if the actor is one.'}
        reason: {type: string, description: The reason given.}
        due: {type: string, format: date-time, description: The scheduled time. Absent for manual runs.}
        practice: {type: boolean, description: 'This is a practice run, which changes nothing.'}
        real: {type: boolean, description: 'This is a real failover. Only such a run can be paused, and its drains outlast it.'}
        drains: {type: array, items: {type: string}, description: 'For a real failover: the IDs of its drains that have not ended.'}
        next: {type: array, items: {type: string}, description: 'For a real failover that has stalled, is paused or has ended: what an operator can do now, in sentences.'}
        phase: {type: string, enum: [waiting-approval, preflight, lowering, draining, window, holding, running, paused, restoring, recovering, done, aborted, failed, skipped, expired], description: 'The current phase. In done and the phases listed after it, the run has ended, and all effects of a drill are over. lowering waits for lower TTLs to take effect, window and recovering wait for cached answers to expire, and holding keeps the targets out. A new leader continues without repeating a step.'}
        over: {type: boolean, description: The run has ended.}
        finished: {type: boolean, x-omitempty: false, x-omitzero: false, description: 'The run has ended and its result is known, which can take some seconds longer. Its report can now be read, unless the run was skipped.'}
        met: {type: boolean, x-go-type: '*bool', description: 'Whether the run completed and its measured recovery time was within the plan''s `rto`. Absent until the run has finished, and if the plan has no `rto`.'}
        targetResult: {type: string, x-go-type: string, enum: [met, missed, not-measured, not-completed, no-target], description: 'Why `met` has its value. not-completed means that the run ended early. Absent until the run has finished.'}
        achieved: {type: string, description: 'The measured recovery time, rounded for reading. The report has the exact value.', examples: [31.2s]}
        code: {type: string, description: 'Why the run did not succeed: the name of the failed check, or operator, abort-condition, real-failure, operator-control, control-lifted, expired, step-failed, timeout, another-drill, blocked-window, outside-window, missed or refused.'}
        problem: {type: string, description: 'A readable explanation of `code`.'}
        createdAt: {type: string, format: date-time, description: The creation time.}
        startedAt: {type: string, format: date-time, description: 'When the first step started, not counting approvals. Absent until then.'}
        endedAt: {type: string, format: date-time, description: When the run ended. Absent until then.}
        expiresAt: {type: string, format: date-time, description: 'The hard deadline of a drill. A real failover only gets a warning then.'}
        steps: {type: array, items: {$ref: '#/components/schemas/DrillStepRun'}, description: 'The steps, in order.'}
        checks: {type: array, items: {$ref: '#/components/schemas/DrillCheck'}, description: The preflight results.}
        timeline: {type: array, items: {$ref: '#/components/schemas/DrillNote'}, description: 'Up to 300 events, oldest first.'}
      examples: [{"id": "d17", "plan": {"name": "weekly", "evacuate": ["region/us-east"]}, "actor": "t3", "phase": "holding", "over": false, "practice": false, "createdAt": "2026-01-02T03:04:05Z", "expiresAt": "2026-01-02T04:04:05Z", "steps": [], "checks": [], "timeline": []}]
    DrillList:
      type: object
      description: A list of drill runs.
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Drill'}, description: Newest first.}
        more: {type: boolean, description: '`limit` left out older items.'}
        full: {type: boolean, description: 'The history has reached its limit, so older items may be missing.'}
      examples: [{"items": []}]
    ReportTimes:
      type: object
      description: The key times of a report. A time is absent if it is unknown or the event did not happen.
      properties:
        first: {type: string, format: date-time, description: 'For an automatic failover: when the first probe failed, by the vantage''s clock. Absent if no vantage saw the failure begin.'}
        decided: {type: string, format: date-time, description: 'The time of the verdict, or of the step that started the evacuation.'}
        committed: {type: string, format: date-time, description: When a majority of nodes had the change in their logs.}
        published: {type: string, format: date-time, description: When the last node published the change.}
        closed: {type: string, format: date-time, description: 'When the TTL window closed: clients that respect TTLs no longer had old answers.'}
        restored: {type: string, format: date-time, description: When the targets were restored.}
        recovered: {type: string, format: date-time, description: When the last answers from the drill expired for clients that respect TTLs.}
        ended: {type: string, format: date-time, description: When the run ended.}
      examples: [{"decided": "2026-01-02T03:04:05Z", "closed": "2026-01-02T03:04:36Z"}]
    Report:
      type: object
      description: The report of a finished drill, real failover or automatic failover.
      required: [id, kind, title, targets, result, at]
      properties:
        id: {type: string, description: 'The run ID for a drill or a real failover. For an automatic failover, f plus the index at which the first endpoint left the answers. For a promotion, p plus that index.', examples: [d17]}
        kind: {type: string, enum: [drill, failover], description: The kind of report.}
        title: {type: string, description: A one-line title.}
        drill: {type: string, description: The run ID.}
        plan: {type: string, description: The name of its plan.}
        targets: {type: array, items: {type: string}, description: 'The targets that were evacuated, had a simulated outage, or failed.'}
        result: {type: string, description: 'For a drill, the final phase. For an automatic failover, recovered, or ended if some targets were still out 30 minutes after the TTL window. promoted means that another primary took over.', examples: [done]}
        code: {type: string, description: Why the run did not succeed.}
        problem: {type: string, description: 'A readable explanation of `code`.'}
        actor: {type: string, description: Who started it.}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        real: {type: boolean, description: 'The report is from a plan that was run as a real failover. Its kind is failover, and its result is the final phase.'}
        practice: {type: boolean, description: 'The report is from a practice run, which changed nothing.'}
        reason: {type: string, description: The reason given.}
        missing: {type: array, items: {type: string}, description: 'Nodes that were unreachable or have no record of the removal, as after a partition, and entries such as `the secondaries of example.com` for listed secondaries that had not followed. If there are any, the publish time, window close and achieved recovery time are unknown. A figure without data is absent from the report.'}
        at: {$ref: '#/components/schemas/ReportTimes'}
        outage: {$ref: '#/components/schemas/ReportOutage', x-go-type: '*ReportOutage'}
        rto: {type: string, description: The plan's recovery target., examples: [1m30s]}
        achieved: {type: string, description: The time from the decision until the TTL window closed. Absent if it never closed., examples: [31s]}
        withoutPrimary: {type: string, description: The longest time that an affected database had no writable primary. Absent if there was no gap., examples: [4.2s]}
        met: {type: boolean, description: Whether the recovery time objective was met. Absent if there is nothing to compare., x-go-type: '*bool'}
        checks: {type: array, items: {$ref: '#/components/schemas/DrillCheck'}, description: 'The preflight results. For an automatic failover, the actions of safety rules that apply to automation.'}
        steps: {type: array, items: {$ref: '#/components/schemas/DrillStepRun'}, description: 'The steps, in order.'}
        nodes: {type: array, items: {$ref: '#/components/schemas/ReportNode'}, description: 'When each node published the change, sorted by name.'}
        tail: {$ref: '#/components/schemas/Tail', x-go-type: '*Tail'}
        verdict: {$ref: '#/components/schemas/DrainVerdict', x-go-type: '*DrainVerdict'}
        residual: {$ref: '#/components/schemas/ReportResidual', x-go-type: '*ReportResidual'}
        timeline: {type: array, items: {$ref: '#/components/schemas/DrillNote'}, description: 'The events, oldest first.'}
        cut: {type: boolean, description: The report was truncated to fit 64 KiB.}
        summary: {type: array, items: {type: string}, description: 'For an automatic failover, sentences that say what failed and what it did to clients. Lists of reports omit it.'}
        incidents: {type: array, items: {type: string}, description: 'For a failover, the IDs of its incidents.'}
        conclusion: {$ref: '#/components/schemas/ReportConclusion', x-go-type: '*ReportConclusion'}
      examples: [{"id": "d17", "kind": "drill", "title": "weekly", "targets": ["region/us-east"], "result": "done", "at": {}, "rto": "1m30s", "achieved": "31s", "met": true}]
    ReportConclusion:
      type: object
      description: What a report says before its evidence, in words that may change between releases. Lists of reports omit it.
      required: [result]
      properties:
        result: {$ref: '#/components/schemas/ReportFinding', description: 'How it ended, and how that compares with the recovery target.'}
        traffic: {$ref: '#/components/schemas/ReportFinding', x-go-type: '*ReportFinding', description: Whether traffic went on after cached answers had expired. Absent if no clients were to move.}
        warnings: {type: array, items: {type: string}, description: What the result does not cover.}
        unchecked: {type: array, items: {type: string}, description: What the run could not see.}
      examples: [{"result": {"text": "Done: new connections moved in 31s.", "tone": "up"}}]
    ReportFinding:
      type: object
      description: A sentence of a report's conclusion.
      required: [text, tone]
      properties:
        text: {type: string, description: The sentence.}
        tone: {$ref: '#/components/schemas/EndpointState', description: The state to draw it with.}
      examples: [{"text": "Done: new connections moved in 31s.", "tone": "up"}]
    IncidentList:
      type: object
      description: A list of incidents.
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Incident'}, description: 'The incidents, newest first.'}
        more: {type: boolean, description: 'Older incidents match too. To get them, set `until`.'}
        beginsAt: {type: string, format: date-time, description: 'The time before which incidents may have been deleted. Present only if the search reached back beyond it.'}
        missing: {type: array, items: {type: string}, description: The nodes whose records could not be read.}
      examples: [{"items": []}]
    Incident:
      type: object
      description: What a real failure did to clients.
      required: [id, node, title, state, summary, began, duration, services, serviceCount, targets]
      properties:
        id: {type: string, description: 'The incident ID, which is the time at which it began. It can change when a node returns with earlier records, but the old ID still works.'}
        node: {type: string, description: 'The first of `nodes`.'}
        nodes: {type: array, items: {type: string}, description: 'The nodes whose records it comes from, sorted.'}
        missing: {type: array, items: {type: string}, description: 'The nodes that could not be asked, and may know more. A list names them once, for all its incidents.'}
        title: {type: string, description: A one-line title.}
        headline: {type: string, description: 'A title of a few words, for a heading.', examples: [Region sa-east went down]}
        notes: {type: array, items: {type: string}, description: 'The sentences of `summary` that say what is uncertain, for example because no node was up to date.'}
        state: {type: string, description: 'The worst state of any service: down, degraded (clients got errors), fallback, or up if clients only moved within a pool.'}
        summary: {type: array, items: {type: string}, description: Sentences for a post-mortem.}
        began: {type: string, format: date-time, description: When the failure was found.}
        ended: {type: string, format: date-time, description: When it ended. Absent while it lasts.}
        unrepaired: {type: string, description: 'A sentence that says how it ended, if a drain or an edit ended it while its servers still failed. Otherwise absent.'}
        duration: {type: string, description: 'How long it lasted, or has lasted so far.'}
        partial: {type: boolean, description: 'For some of the time no node was running and up to date, so it may have lasted longer.'}
        services: {type: array, items: {type: string}, description: The first 100 affected services.}
        serviceCount: {type: integer, description: The number of affected services.}
        targets: {type: array, items: {type: string}, description: The first 100 targets that failed.}
        timeline: {type: array, items: {$ref: '#/components/schemas/IncidentEvent'}, description: 'Up to 200 events, oldest first. If there are more, those who made the most changes lose their latest.'}
        servers: {type: array, items: {$ref: '#/components/schemas/IncidentServer'}, description: 'The first 100 servers that failed, in order of time, and once for each of their pools. History from release 0.5.0 lacks those of whole pools.'}
        serverCount: {type: integer, description: 'The number of servers that failed, counted as in `servers`.'}
        machines: {type: array, items: {$ref: '#/components/schemas/IncidentServer'}, description: 'Like `servers`, but with one entry for each machine, however many pools it is in. `endpoint` is the first that failed.'}
        machineCount: {type: integer, description: The number of machines that failed.}
        moves: {type: array, items: {$ref: '#/components/schemas/IncidentMove'}, description: 'Who moved, with the largest group first. A pair of places has one entry for the clients of some countries, and one for those whose country played no part.'}
        effects: {type: array, items: {$ref: '#/components/schemas/IncidentEffect'}, description: 'What became of the clients, oldest first.'}
        reports: {type: array, items: {$ref: '#/components/schemas/Report'}, description: 'The reports of its failovers, which have the timings. They appear when a failover is over.'}
      examples: [{"id": "i20260102-030405", "node": "ns1", "title": "Region sa-east went down; clients of www.example.com went to eu-central", "state": "fallback", "summary": ["Region sa-east went down at 03:04:05 UTC: connection refused."], "began": "2026-01-02T03:04:05Z", "duration": "37s", "services": ["www.example.com"], "serviceCount": 1, "targets": ["pool/web-sa"]}]
    IncidentEvent:
      type: object
      description: A line of an incident's timeline.
      required: [at, kind, text]
      properties:
        at: {type: string, format: date-time, description: When it happened.}
        kind: {type: string, description: 'change (a revision just before), probe (the first failed one), verdict, relapse (a verdict on something that had recovered), effect (what became of clients), answers (the nodes stopped returning the servers), caches (the TTL window closed), operator, failover (a step or the end of a real failover), node (one was lost, or returned), recovery, end, or omitted (stands for the events that did not fit).'}
        text: {type: string, description: 'One sentence, without the time.'}
        state: {type: string, description: 'For an effect, the state of its services.'}
        targets: {type: array, items: {type: string}, description: 'The first 10 objects that it is about, such as endpoint/web/a, pool/web or service/www.example.com.'}
        revision: {type: integer, format: int64, description: 'For a change or an operator''s action, its revision, if it has one.'}
      examples: [{"at": "2026-01-02T03:04:05Z", "kind": "verdict", "text": "Region sa-east went down: connection refused.", "targets": ["pool/web-sa"]}]
    IncidentServer:
      type: object
      description: A server that failed during an incident.
      required: [endpoint, condition, began, failures]
      properties:
        endpoint: {type: string, description: Its ID. It may have been deleted since.}
        name: {type: string, description: 'What people called it at the time, such as "192.0.2.1" or "db1 (192.0.2.1)". It includes the pool if the machine worked in others.'}
        address: {type: string, description: 'The address that failed, if the endpoint had others that worked.'}
        region: {type: string, description: Its region.}
        condition: {type: string, description: 'How it first failed: down, unreliable or failing-requests.'}
        error: {type: string, description: What the probes reported. The text may come from the server.}
        began: {type: string, format: date-time, description: When it was first found to have failed.}
        recovered: {type: string, format: date-time, description: When it last recovered. Absent if that was not seen during the incident.}
        failures: {type: integer, description: How many times it failed.}
      examples: [{"endpoint": "endpoint/web-sa/a", "region": "sa-east", "condition": "down", "error": "connection refused", "began": "2026-01-02T03:04:05Z", "failures": 1}]
    IncidentEffect:
      type: object
      description: An unbroken period of an incident in which the clients of some services fared alike.
      required: [state, began, until, duration, services, serviceCount]
      properties:
        state: {type: string, description: 'Their state, as in an incident.'}
        began: {type: string, format: date-time, description: When the first of them entered it.}
        until: {type: string, format: date-time, description: When the last of them was last seen in it.}
        duration: {type: string, description: The recorded time in which any of them was in it.}
        services: {type: array, items: {type: string}, description: The first 100 services.}
        serviceCount: {type: integer, description: The number of services.}
        moves: {type: array, items: {$ref: '#/components/schemas/IncidentMove'}, description: Where their clients went.}
      examples: [{"state": "down", "began": "2026-01-02T03:04:05Z", "until": "2026-01-02T03:04:42Z", "duration": "37s", "services": ["www.example.com"], "serviceCount": 1}]
    IncidentMove:
      type: object
      description: Clients that went from one place to another.
      required: [from, to]
      properties:
        from: {type: string, description: 'The region that they left, or "pool NAME".'}
        to: {type: string, description: 'The region that they went to, or "pool NAME".'}
        countries: {type: array, items: {type: string}, description: 'Their countries, largest first. Absent if location played no part.'}
        share: {type: number, format: double, description: 'The share of the world''s addresses that is in those countries, from 0 to 1. Absent without countries. It is not the share of clients that moved.'}
        services: {type: array, items: {type: string}, description: 'The first 100 services whose clients they are. Absent in an effect, which lists them itself.'}
        serviceCount: {type: integer, description: The number of those services.}
      examples: [{"from": "sa-east", "to": "eu-central", "countries": ["BR", "AR"]}]
    Availability:
      type: object
      description: The probes' findings about a service, merged from the records of all nodes.
      required: [service, node, total, days]
      properties:
        service: {type: string, description: The service's first name.}
        node: {type: string, description: The node that answered.}
        missing: {type: array, items: {type: string}, description: 'The nodes that could not be asked, and may know more.'}
        total: {$ref: '#/components/schemas/AvailabilityPeriod'}
        days: {type: array, items: {$ref: '#/components/schemas/AvailabilityPeriod'}, description: 'Each day in UTC, oldest first. The first and the last may be partial.'}
      examples: [{"service": "www.example.com", "node": "ns1", "total": {"from": "2026-01-02T00:00:00Z", "to": "2026-01-02T01:00:00Z", "up": 2900, "fallback": 70, "degraded": 0, "down": 30, "unknown": 600, "available": 0.99}, "days": [{"from": "2026-01-02T00:00:00Z", "to": "2026-01-02T01:00:00Z", "up": 2900, "fallback": 70, "degraded": 0, "down": 30, "unknown": 600, "available": 0.99}]}]
    AvailabilityPeriod:
      type: object
      description: The seconds that a service spent in each state. They add up to the period.
      required: [from, to, up, fallback, degraded, down, unknown]
      properties:
        from: {type: string, format: date-time, description: The start of the period.}
        to: {type: string, format: date-time, description: Its end.}
        up: {type: number, format: double, description: All clients had their first choice.}
        fallback: {type: number, format: double, description: 'Some were served elsewhere, because of a failure, drain or drill.'}
        degraded: {type: number, format: double, description: Some got servers that were failing or overloaded.}
        down: {type: number, format: double, description: 'Nothing worked for some or all clients, or controls on its endpoints left them no address.'}
        unknown: {type: number, format: double, description: 'No node was recording, as during an election, or too few vantages had voted for 30 s. Or the service had no monitor or verdict, did not exist, or was switched off by an operator.'}
        available: {type: number, format: double, description: 'The share of the known time that it was up or served elsewhere, from 0 to 1. Absent if no time is known.', x-go-type: '*float64'}
        unconfirmed: {type: number, format: double, description: 'The part of the known time in which no node was up to date, so that it comes from nodes that were cut off or had no leader.'}
        failovers: {$ref: '#/components/schemas/FailoverCost', x-go-type: '*FailoverCost'}
      examples: [{"from": "2026-01-02T00:00:00Z", "to": "2026-01-02T01:00:00Z", "up": 2900, "fallback": 70, "degraded": 0, "down": 30, "unknown": 600, "available": 0.99}]
    FailoverCost:
      type: object
      description: |
        The seconds in which some clients were sent to a failed server that was in the answers. Each failure counts from its first failed probe until its recovery or the end of its TTL window, whichever is first.
        They overlap the time in the states. The object is absent if none of the period was measured.
      required: [pools, servers, notMeasured]
      properties:
        pools: {type: number, format: double, description: A whole pool had failed.}
        servers: {type: number, format: double, description: 'Only single servers had failed, and the rest of their pool kept its clients.'}
        notMeasured: {type: number, format: double, description: 'The known time for which this was not measured, because release 0.5.0 recorded it or its incidents are no longer kept.'}
        atLeast: {type: boolean, description: 'The first failed probe of some failure is not known, so it counts from its verdict.'}
      examples: [{"pools": 36.2, "servers": 0, "notMeasured": 0}]
    RekeyStart:
      type: object
      description: A request to replace the cluster's keys.
      required: [members, token]
      additionalProperties: false
      properties:
        members: {type: array, minItems: 1, items: {type: string}, description: The IDs of all members. You confirm that each may have the new keys.}
        token: {type: string, description: 'The new admin token, with 256 random bits, as from `openssl rand -hex 32`. You choose it so that a lost response cannot lock you out.'}
      examples: [{"members": ["6f1c", "9a2e"], "token": "mer_k3J..."}]
    RekeyStatus:
      type: object
      description: The latest rekey. The fields from `members` on are absent while it runs.
      required: [generation, running, pending]
      properties:
        generation: {type: integer, description: How many rekeys have been started.}
        running: {type: boolean, description: Whether the latest has steps left.}
        step: {type: string, description: 'Its step: `members`, `distribute`, `switch`, `reseal` or `done`.'}
        startedBy: {type: string, description: Who started it.}
        startedAt: {type: string, format: date-time, description: When it started.}
        finishedAt: {type: string, format: date-time, description: When it finished.}
        pending: {type: array, items: {type: string}, description: The members that have not done their part yet. A silent one gets the new keys when it returns.}
        members: {type: array, items: {$ref: '#/components/schemas/RekeyMember'}, description: The members that get the new keys.}
        leftOut: {type: integer, description: How many nodes have not rejoined since a recovery. The next rekey removes them.}
        refusal: {type: string, description: Why no rekey can start now.}
        replaces: {type: array, items: {type: string}, description: The IDs of the tokens that the next rekey would delete.}
        exposed: {type: array, items: {$ref: '#/components/schemas/Exposure'}, description: What the holder of a lost node still knows or may have made.}
      examples: [{"generation": 1, "running": true, "step": "distribute", "pending": ["ns2"]}]
    RekeyMember:
      type: object
      description: A member that takes part in a rekey.
      required: [id, node, role, cluster, silent]
      properties:
        id: {type: string, description: Its ID.}
        node: {type: string, description: Its label.}
        region: {type: string, description: Its region.}
        role: {type: string, description: '`voter`, `non-voter`, `edge` or `agent`.'}
        cluster: {type: string, description: The address of its cluster port.}
        silent: {type: boolean, description: Whether it has failed to answer this node.}
        takesBackups: {type: boolean, description: Whether it takes scheduled backups.}
        backup: {type: string, description: 'Its newest backup file, if that was written after the latest rekey.'}
        passphraseFile: {type: string, description: 'Its file with the passphrase of the cluster, which a rekey changes. Absent if the node has its own passphrase, or no such file.'}
      examples: [{"id": "6f1c", "node": "ns1", "role": "voter", "cluster": "192.0.2.53:7300", "silent": false}]
    Exposure:
      type: object
      description: Things of one kind that a rekey does not replace.
      required: [kind, advice, items]
      properties:
        kind: {type: string, description: '`member`, `address`, `token`, `user`, `oidc`, `nameserver`, `dnssec`, `tsig`, `secret`, `passphrase`, `certificate` or `change`.'}
        advice: {type: string, description: 'What to do about them, for people.'}
        items: {type: array, items: {$ref: '#/components/schemas/ExposedItem'}, description: Those that the cluster knows of.}
      examples: [{"kind": "secret", "advice": "Change each secret.", "items": [{"name": "db", "commands": ["meridian secret set db"]}]}]
    ExposedItem:
      type: object
      description: One thing to replace or check after the loss of a node.
      required: [name]
      properties:
        name: {type: string, description: Its name.}
        role: {type: string, description: The role of a token or user.}
        detail: {type: string, description: 'Its role, dates and the like, for people.'}
        commands: {type: array, items: {type: string}, description: 'The commands that replace it, in order.'}
      examples: [{"name": "db", "commands": ["meridian secret set db"]}]
    LeaderChange:
      type: object
      description: The result of a step-down.
      required: [leader, previous]
      properties:
        leader: {type: string, description: The node that leads now.}
        previous: {type: string, description: The node that led before. It is the same if that node was asked to lead.}
      examples: [{"leader": "ns2", "previous": "ns1"}]
    ReportSplit:
      type: object
      description: Present if some nodes missed an automatic failover, as when a region is lost together with its node.
      required: [prompt, lost, movedText, lostText]
      properties:
        prompt: {type: array, items: {type: string}, description: The nodes that removed the endpoints in time.}
        lost: {type: array, items: {type: string}, description: The nodes that may have served old answers until they were back in contact.}
        moved: {type: string, description: 'From the first failed probe, or else the verdict, until the TTL windows of the prompt nodes closed. Absent if the targets recovered first.', examples: [10s]}
        movedText: {type: string, description: 'When the clients of the prompt nodes had moved, for people.'}
        lostText: {type: string, description: 'Which nodes may have served old answers and until when, for people.'}
      examples: [{"prompt": ["ns1", "ns2"], "lost": ["ns3"], "moved": "10s", "movedText": "10s after the first failure, for the clients of ns1, ns2", "lostText": "ns3 missed the decision, and may have served old answers until it returned"}]
    ReportOutage:
      type: object
      description: For an automatic failover, the time from the first failed probe to the end of the TTL window. A part that is absent was not measured.
      properties:
        total: {type: string, description: 'The whole time. It ends earlier if the targets recovered first.', examples: [1m10s]}
        atLeast: {type: boolean, description: 'The total is a lower bound, because the first failure or the part of some node is unknown.'}
        recovered: {type: boolean, description: The targets recovered before the TTL window closed.}
        detection: {type: string, description: From the first failed probe to the verdict., examples: [1m4s]}
        publication: {type: string, description: From the verdict until the last node published it., examples: [40ms]}
        caches: {type: string, description: From then until cached answers expired., examples: [6s]}
        split: {$ref: '#/components/schemas/ReportSplit', x-go-type: '*ReportSplit'}
      examples: [{"total": "1m10.04s", "detection": "1m4s", "publication": "40ms", "caches": "6s"}]
    ReportResidual:
      type: object
      description: Clients that used the evacuated targets between the end of the TTL window and the restore. Based on observations submitted before the report was created. Absent if traffic was not measured.
      required: [clients, count, top]
      properties:
        clients: {type: integer, description: The number of client networks.}
        count: {type: integer, description: The number of observed requests.}
        top: {type: array, items: {$ref: '#/components/schemas/Residual'}, description: The four most frequent clients.}
      examples: [{"clients": 0, "count": 0, "top": []}]
    ReportNode:
      type: object
      description: One node's part in an evacuation.
      required: [node, reachable]
      properties:
        node: {type: string, description: The node's label., examples: [ns1]}
        reachable: {type: boolean, description: The node was reachable.}
        publishedAt: {type: string, format: date-time, description: When the node stopped returning the evacuated targets.}
        maxTTL: {type: integer, description: 'The highest TTL that this node served for the affected endpoints, in seconds.', examples: [30]}
        closesAt: {type: string, format: date-time, description: When this node's old answers expire in resolvers that respect TTLs.}
        lastAnswerAt: {type: string, format: date-time, description: 'When the node last returned an evacuated target, as far as its current process knows.'}
        asked: {type: integer, description: 'The number of test queries that nodes sent to this node, for one endpoint per decision. They send 20 per second for 3 seconds, then 1 per second until the TTL window closes or while a drill silences the node.'}
        answered: {type: integer, description: The number of test queries answered.}
        lastSeenAt: {type: string, format: date-time, description: 'When a test query last returned an evacuated target, if ever.'}
      examples: [{"node": "ns1", "reachable": true, "publishedAt": "2026-01-02T03:04:05Z", "maxTTL": 30, "closesAt": "2026-01-02T03:04:36Z"}]
    ReportList:
      type: object
      description: Reports.
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Report'}, description: Newest first.}
        more: {type: boolean, description: '`limit` left out older items.'}
        full: {type: boolean, description: 'The history has reached its limit, so older items may be missing.'}
      examples: [{"items": []}]
    DraftWrite:
      type: object
      description: The content of a draft. Set exactly one of changes, rollback, undo, rollKeys or unsign.
      examples: [{"title": "more weight for Frankfurt", "changes": [{"deleteZone": {"zone": "example.org"}}]}]
      additionalProperties: false
      required: [title]
      properties:
        title: {type: string, minLength: 1, maxLength: 1000, description: A one-line title., examples: [more weight for Frankfurt]}
        changes: {type: array, description: 'The changes, as in POST /changes.', items: {$ref: '#/components/schemas/ChangeItem'}}
        rollback: {type: integer, format: uint64, description: The revision to roll back to., examples: [16]}
        undo: {type: integer, format: uint64, description: The revision to undo. Later revisions stay., examples: [16]}
        force: {type: boolean, description: 'For rollback and undo: allow deleting more than 10 objects or 20% of a kind, whichever is larger.'}
        rollKeys: {$ref: '#/components/schemas/DraftRoll', x-go-type: '*DraftRoll'}
        unsign: {$ref: '#/components/schemas/DraftUnsign', x-go-type: '*DraftUnsign'}
    DraftRoll:
      type: object
      description: A key rollover that starts when the draft is published.
      additionalProperties: false
      required: [zone]
      properties:
        zone: {type: string, description: The apex.}
        request: {$ref: '#/components/schemas/RolloverRequest'}
      examples: [{"zone": "example.com", "request": {"role": "zsk"}}]
    DraftUnsign:
      type: object
      description: An unsigning that starts when the draft is published.
      additionalProperties: false
      required: [zone]
      properties:
        zone: {type: string, description: The apex.}
        moved: {type: boolean, description: 'Another provider serves the zone now, so its DS records stay.'}
      examples: [{"zone": "example.com"}]
    DraftWritten:
      type: object
      description: 'The result of creating or updating a draft, or of starting a drill.'
      examples: [{"id": "d17", "index": 90}]
      required: [id, index]
      properties:
        id: {type: string, description: The ID., examples: [d17]}
        index: {type: integer, format: uint64, description: The Raft index of the write.}
        replayed: {type: boolean, description: The request was a retry of a write that was already applied.}
    Review:
      type: object
      description: A review of a draft.
      examples: [{"actor": "user/bert", "at": "2026-11-26T10:05:00Z", "approve": true}]
      required: [actor, at, approve]
      properties:
        actor: {type: string, description: The reviewer., examples: [user/bert]}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        at: {type: string, format: date-time, description: The timestamp.}
        approve: {type: boolean, description: 'true for an approval, false for a rejection.'}
        comment: {type: string, description: The reason given.}
    ReviewWrite:
      type: object
      description: An approval or rejection of a draft.
      examples: [{"verdict": "approve"}]
      additionalProperties: false
      required: [verdict]
      properties:
        verdict: {type: string, enum: [approve, reject], description: The reviewer's decision.}
        comment: {type: string, maxLength: 1000, description: A comment. Required for a rejection.}
    CanaryWrite:
      type: object
      description: The nodes, duration and abort conditions of a canary.
      examples: [{"nodes": ["ns1"], "for": "10m", "abortWhen": ["down:pool/web-eu", "signal:slo"]}]
      additionalProperties: false
      required: [nodes, for]
      properties:
        nodes: {type: array, minItems: 1, description: 'The labels of the canary nodes, a subset of the cluster.', items: {type: string}, examples: [[ns1]]}
        for: {$ref: '#/components/schemas/Duration', description: 'The duration, 10s to 168h.'}
        hold: {type: boolean, description: 'When the time is up, keep the draft open instead of publishing it.'}
        abortWhen:
          type: array
          maxItems: 50
          description: |
            Conditions that abort the canary.
            `down:TARGET`: more than half of the endpoints in a region, provider, az, pool or endpoint are measured as down.
            `signal:NAME`: the signal is down or stale.
          items: {type: string}
          examples: [['down:pool/web-eu', 'signal:slo']]
    Canary:
      type: object
      description: A trial of a draft on some nodes.
      examples: [{"nodes": ["ns1"], "startedAt": "2026-11-26T10:00:00Z", "endsAt": "2026-11-26T10:10:00Z", "state": "running", "abortWhen": ["signal:slo"]}]
      required: [nodes, startedAt, endsAt, state]
      properties:
        nodes: {type: array, description: The labels of the canary nodes., items: {type: string}}
        actor: {type: string, description: Who started the canary.}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        startedAt: {type: string, format: date-time, description: When the canary started.}
        endsAt: {type: string, format: date-time, description: When the canary ends or ended.}
        hold: {type: boolean, description: 'When the time is up, keep the draft open instead of publishing it.'}
        abortWhen: {type: array, description: The conditions that abort the canary., items: {type: string}}
        state: {type: string, enum: [running, passed, aborted], description: The current state.}
        problem: {type: string, description: Why it was aborted.}
        code: {type: string, description: 'A stable code for `problem`. Absent if that was stored below feature level 12.', examples: [signal-not-up]}
    Draft:
      type: object
      description: A proposed change.
      examples: [{"id": "d17", "title": "more weight for Frankfurt", "author": "user/anna", "createdAt": "2026-11-26T10:00:00Z", "base": 16, "version": 88, "state": "open", "reviews": [{"actor": "user/bert", "at": "2026-11-26T10:05:00Z", "approve": true}]}]
      required: [id, title, createdAt, base, version, state, reviews]
      properties:
        id: {type: string, description: The ID., examples: [d17]}
        title: {type: string, description: A one-line title.}
        author: {type: string, description: The author of the current content.}
        authorName: {type: string, description: 'The name of the token, if the author is one.'}
        createdAt: {type: string, format: date-time, description: When the current content was saved.}
        base: {type: integer, format: uint64, description: The revision that the draft is based on.}
        version: {type: integer, format: uint64, description: 'The version of the content, also sent as the ETag. Pass it in If-Match to review or publish exactly the content that you saw.', examples: [88]}
        state: {type: string, enum: [open, published, withdrawn], description: The current state.}
        closedAt: {type: string, format: date-time, description: When it was published or withdrawn.}
        revision: {type: integer, format: uint64, description: The revision created by publishing the draft.}
        reviews: {type: array, description: 'The reviews, oldest first.', items: {$ref: '#/components/schemas/Review'}}
        canary: {$ref: '#/components/schemas/Canary', x-go-type: '*Canary'}
    DraftShown:
      type: object
      description: A draft and a preview of its effect.
      examples: [{"draft": {"id": "d17", "title": "more weight for Frankfurt", "author": "user/anna", "createdAt": "2026-11-26T10:00:00Z", "base": 16, "version": 88, "state": "open", "reviews": [{"actor": "user/bert", "at": "2026-11-26T10:05:00Z", "approve": true}]}, "fits": true, "changes": [], "effects": [], "warnings": []}]
      required: [draft, fits, changes, effects, warnings]
      properties:
        draft: {$ref: '#/components/schemas/Draft'}
        fits: {type: boolean, description: Whether the draft can be published now.}
        problem: {type: string, description: Why the draft cannot be published.}
        code: {type: string, description: 'A stable code for `problem`, as in an error.', examples: [needs-review]}
        changes: {type: array, description: 'Up to 1,000 differences. If there are more, deletions come first.', items: {$ref: '#/components/schemas/Edit'}}
        more: {type: integer, description: The number of differences not listed in `changes`.}
        effects: {type: array, description: The effect on clients' answers., items: {$ref: '#/components/schemas/Effect'}}
        records: {type: integer, description: The number of static records that would change. These affect all clients.}
        ttls: {type: integer, description: The number of services whose clients would get the same records with another TTL.}
        rechecked: {type: integer, description: 'The number of services whose answers depend on results that are not known yet, as when endpoints would be checked in a new way. `effects` assumes that their health stays the same.'}
        dependsOn: {type: array, items: {type: string}, description: 'What the answers of the `rechecked` services depend on: new or changed health `checks`, `lookups` of new hostnames, or `loads` that may be shed differently.'}
        others: {type: array, items: {type: string}, description: 'Descriptions of what else would change: the names that wildcards answer, and the transfers and signing of zones. No answers change only if this, `effects`, `records`, `ttls` and `rechecked` are all empty.'}
        health: {type: array, description: 'Endpoint health for up to 100 affected services, now and with the draft.', items: {$ref: '#/components/schemas/DraftHealth'}}
        conditions: {type: array, description: 'The status of the canary''s abort conditions, if there is a canary.', items: {$ref: '#/components/schemas/ConditionState'}}
        warnings: {type: array, description: Warnings about settings that are valid but probably unintended., items: {type: string}}
    DraftHealth:
      type: object
      description: A service's endpoint health, now and with the draft.
      examples: [{"service": "www.example.com", "up": 5, "endpoints": 6, "draftUp": 4, "draftEndpoints": 4}]
      required: [service, up, endpoints, draftUp, draftEndpoints]
      properties:
        service: {type: string, description: The service's first name., examples: [www.example.com]}
        up: {type: integer, description: Endpoints that are up and not drained now., examples: [5]}
        endpoints: {type: integer, description: The current number of endpoints. 0 for a new service., examples: [6]}
        draftUp: {type: integer, description: 'With the draft, the number of undrained endpoints that are up.', examples: [4]}
        draftDown: {type: integer, description: 'With the draft, the number of undrained endpoints that are down.'}
        draftUnknown: {type: integer, description: 'With the draft, the number of undrained endpoints that have no verdict yet.'}
        draftEndpoints: {type: integer, description: 'With the draft, the number of endpoints. 0 if the draft deletes the service.', examples: [4]}
    ConditionState:
      type: object
      description: A condition and whether it holds.
      examples: [{"condition": "signal:slo-www"}, {"condition": "down:pool/web-eu", "problem": "2 of 3 endpoints of pool/web-eu are down"}]
      required: [condition]
      properties:
        condition: {type: string, description: 'down:TARGET or signal:NAME.', examples: ['signal:slo-www']}
        problem: {type: string, description: 'The problem that the condition detected, if any.', examples: [the signal slo-www is down]}
    DraftList:
      type: object
      description: The drafts, newest first.
      examples: [{"items": [{"id": "d17", "title": "more weight for Frankfurt", "author": "user/anna", "createdAt": "2026-11-26T10:00:00Z", "base": 16, "version": 88, "state": "open", "reviews": [{"actor": "user/bert", "at": "2026-11-26T10:05:00Z", "approve": true}]}]}]
      required: [items]
      properties:
        items: {type: array, description: The drafts., items: {$ref: '#/components/schemas/Draft'}}
        more: {type: boolean, description: '`limit` left out older items.'}
        full: {type: boolean, description: 'The history has reached its limit, so older items may be missing.'}
    SafetyRuleList: {description: 'All safety rules.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/SafetyRule'}}}, examples: [{"items": [{"name": "keep-one", "service": "www.example.com", "atLeast": {"regions": 1}}]}]}
    PlaceOverrideList: {description: 'All places.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/PlaceOverride'}}}, examples: [{"items": [{"cidr": "192.0.2.0/24", "country": "DE"}]}]}
    RegionList: {description: 'All regions.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/Region'}}}, examples: [{"items": [{"name": "us-east", "place": {"iata": "IAD"}, "provider": "aws", "azs": ["a", "b"]}]}]}
    MonitorList: {description: 'All monitors.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/Monitor'}}}, examples: [{"items": [{"name": "web", "https": {"port": 443, "host": "{service}", "path": "/healthz"}}]}]}
    PoolList: {description: 'All pools.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/Pool'}}}, examples: [{"items": [{"name": "web-us-east", "region": "us-east", "monitor": "web", "endpoints": [{"name": "a", "address": "192.0.2.1", "az": "a"}]}]}]}
    ServiceList: {description: 'All services.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/Service'}}}, examples: [{"items": [{"name": "www.example.com", "ttl": 30, "lastResort": "responsive", "steer": {"nearest": [{"pool": "web-us-east"}, {"pool": "web-eu"}]}}]}]}
    LatencyPut:
      description: 'Measured latencies.'
      type: object
      additionalProperties: false
      required: [measurements]
      properties:
        measurements: {type: array, minItems: 1, maxItems: 10000, items: {$ref: '#/components/schemas/Measurement'}, description: '1 to 10,000 measurements, each for a different pair of clients and region.'}
        maxAge: {$ref: '#/components/schemas/Duration', description: 'How long the measurements stay valid: 1s to 720h, 24h by default.'}
      examples: [{"measurements": [{"client": "192.0.2.0/24", "region": "us-east", "ms": 12.5}]}]
    Measurement:
      type: object
      description: The round-trip time between a region and a group of clients. Set exactly one of client, country or asn.
      additionalProperties: false
      properties:
        client: {type: string, description: 'A network, IPv4 or IPv6.', examples: [192.0.2.0/24]}
        country: {type: string, description: The ISO 3166-1 alpha-2 code., examples: [DE]}
        asn: {type: integer, format: int64, description: 'The number of an autonomous system, 1 to 4294967295.', examples: [64500]}
        region: {type: string, description: A configured region., examples: [us-east]}
        ms: {type: number, format: double, description: 'Milliseconds, above 0 and at most 60,000.', examples: [12.5]}
      examples: [{"client": "192.0.2.0/24", "region": "us-east", "ms": 12.5}]
    LatencyPage:
      description: A page of measured latencies.
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Latency'}, description: Sorted alphabetically by subject.}
        next: {type: string, description: 'Pass this as `after` to get the next page. Absent on the last page.', examples: [192.0.2.0/24]}
      examples: [{"items": [{"subject": "192.0.2.0/24", "regions": [{"region": "us-east", "ms": 12.5, "samples": 1, "at": "2026-01-02T03:04:05Z", "expiresAt": "2026-01-03T03:04:05Z", "age": "10s"}]}]}]
    Latency:
      type: object
      description: The round-trip times for a group of clients.
      required: [subject, regions]
      properties:
        subject: {type: string, description: 'A network, country/DE or asn/64500.', examples: [192.0.2.0/24]}
        regions: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/RoundTrip'}}
      examples: [{"subject": "192.0.2.0/24", "regions": [{"region": "us-east", "ms": 12.5, "samples": 1, "at": "2026-01-02T03:04:05Z", "expiresAt": "2026-01-03T03:04:05Z", "age": "10s"}]}]
    RoundTrip:
      description: 'A round trip to a region.'
      type: object
      required: [region, ms, samples, at, expiresAt, age]
      properties:
        region: {type: string, description: 'The region.'}
        ms: {type: number, format: double, description: Milliseconds.}
        samples: {type: integer, description: The number of samples. 1 for a value set with PUT.}
        at: {type: string, format: date-time, description: 'When the value was received, by the cluster''s clock.'}
        expiresAt: {type: string, format: date-time, description: 'When the value expires, by the cluster''s clock.'}
        age: {$ref: '#/components/schemas/Duration', description: 'The age of the value, by this node''s clock.'}
      examples: [{"region": "us-east", "ms": 12.5, "samples": 1, "at": "2026-01-02T03:04:05Z", "expiresAt": "2026-01-03T03:04:05Z", "age": "10s"}]
    LoadPut:
      description: Load values to report.
      type: object
      additionalProperties: false
      required: [loads]
      properties:
        loads: {type: array, minItems: 1, maxItems: 10000, items: {$ref: '#/components/schemas/LoadValue'}, description: '1 to 10,000 values, each for a different target.'}
      examples: [{"loads": [{"target": "pool/web-us-east", "value": 850, "maxAge": "1m"}]}]
    LoadValue:
      description: The load of one target.
      type: object
      additionalProperties: false
      required: [target, value]
      properties:
        target: {type: string, description: 'endpoint/POOL/NAME, pool/NAME, region/NAME or service/NAME.', examples: [pool/web-us-east]}
        value: {type: number, format: double, description: 'The load, 0 to 1e15, in the same unit as the capacity.', examples: [850]}
        maxAge: {$ref: '#/components/schemas/Duration', description: 'How long the value stays valid: 1s to 24h, 1m by default.'}
      examples: [{"target": "pool/web-us-east", "value": 850, "maxAge": "1m"}]
    LoadList:
      description: 'All loads that have not expired.'
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Load'}, description: Sorted by target.}
      examples: [{"items": [{"target": "pool/web-us-east", "value": 850, "at": "2026-01-02T03:04:05Z", "expiresAt": "2026-01-02T03:05:05Z", "age": "10s"}]}]
    Load:
      type: object
      description: The load of one target.
      required: [target, value, at, expiresAt, age]
      properties:
        target: {type: string, examples: [pool/web-us-east], description: The target.}
        value: {type: number, format: double, description: 'The load, in the same unit as the capacity.'}
        at: {type: string, format: date-time, description: 'When the value was received, by the cluster''s clock.'}
        expiresAt: {type: string, format: date-time, description: 'When the value expires, by the cluster''s clock.'}
        age: {$ref: '#/components/schemas/Duration', description: 'The age of the value, by this node''s clock.'}
      examples: [{"target": "pool/web-us-east", "value": 850, "at": "2026-01-02T03:04:05Z", "expiresAt": "2026-01-02T03:05:05Z", "age": "10s"}]
    SignalPut:
      description: A status reported by an external program.
      type: object
      additionalProperties: false
      required: [status]
      properties:
        status: {type: string, enum: [up, down], description: The status to report.}
        maxAge: {$ref: '#/components/schemas/Duration', description: 'How long until the signal goes stale: 1s to 720h, 1m by default.'}
        reason: {type: string, maxLength: 200, description: 'The reason, shown in health and events.', examples: [error budget is spent]}
      examples: [{"status": "down", "maxAge": "5m", "reason": "error budget is spent"}]
    SignalList:
      description: 'All signals.'
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Signal'}, description: Sorted by name.}
      examples: [{"items": [{"name": "billing-ok", "status": "up", "at": "2026-01-02T03:04:05Z", "maxAge": "5m0s", "staleAt": "2026-01-02T03:09:05Z", "stale": false, "age": "10s", "actor": "0a1b2c3d"}]}]
    Signal:
      type: object
      description: A status reported by an external program.
      required: [name, status, at, maxAge, staleAt, stale, age]
      properties:
        name: {type: string, examples: [billing-ok], description: The name.}
        status: {type: string, enum: [up, down], description: 'The last reported status, even if stale.'}
        reason: {type: string, description: 'The reason given, if any.'}
        actor: {type: string, description: Who set the signal.}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        at: {type: string, format: date-time, description: 'When the signal was last set, by the cluster''s clock.'}
        maxAge: {$ref: '#/components/schemas/Duration'}
        staleAt: {type: string, format: date-time, description: 'When the signal goes stale unless refreshed, by the cluster''s clock.'}
        stale: {type: boolean, description: 'The signal is stale, by this node''s clock.'}
        age: {$ref: '#/components/schemas/Duration', description: 'The age of the value, by this node''s clock.'}
      examples: [{"name": "billing-ok", "status": "up", "at": "2026-01-02T03:04:05Z", "maxAge": "5m0s", "staleAt": "2026-01-02T03:09:05Z", "stale": false, "age": "10s", "actor": "0a1b2c3d"}]
    SignalWritten:
      description: The result of setting a signal.
      allOf:
        - $ref: '#/components/schemas/WriteResult'
        - type: object
          required: [staleAt]
          properties:
            staleAt: {type: string, format: date-time, description: 'When the signal goes stale unless refreshed, by the cluster''s clock.'}
    Beacon:
      description: One client's measurements.
      type: object
      additionalProperties: false
      required: [measurements]
      properties:
        client: {type: string, description: 'The client''s IP address, which must be publicly routable. Defaults to the request''s source address.', examples: [91.10.3.77]}
        measurements: {type: array, minItems: 1, maxItems: 64, items: {$ref: '#/components/schemas/BeaconMeasurement'}, description: '1 to 64 measurements.'}
      examples: [{"client": "91.10.3.77", "measurements": [{"region": "us-east", "ms": 43.2}]}]
    BeaconMeasurement:
      description: The round-trip time from a client to a region.
      type: object
      additionalProperties: false
      required: [region, ms]
      properties:
        region: {type: string, description: A configured region., examples: [us-east]}
        ms: {type: number, format: double, description: 'Milliseconds, above 0 and at most 60,000.', examples: [43.2]}
      examples: [{"region": "us-east", "ms": 43.2}]
    BeaconTaken:
      description: The result of submitting a beacon.
      type: object
      required: [client, measurements]
      properties:
        client: {type: string, description: The address that the measurements were recorded for., examples: [91.10.3.77]}
        measurements: {type: integer, description: The number of measurements accepted.}
      examples: [{"client": "91.10.3.77", "measurements": 1}]
    ControlRequest:
      description: A control to create.
      type: object
      additionalProperties: false
      required: [target, action, reason]
      properties:
        target: {type: string, description: 'region/NAME, provider/NAME, az/REGION/AZ, pool/NAME, endpoint/POOL/NAME, label/KEY=VALUE (every endpoint with that label), or for a drain address/IP or address/HOSTNAME (every endpoint that has it; a hostname needs feature level 16). force-up and force-down also take service/NAME, which does not affect other services that use the same endpoints.', examples: [region/us-east]}
        action: {type: string, description: 'drain: remove the target from answers, unless nothing else is left. force-up, force-down: override its verdicts. share: keep only a percentage of its clients.', examples: [drain]}
        share: {type: integer, minimum: 0, maximum: 100, x-go-type: '*int', description: 'For the share action: the percentage of its usual clients that the target keeps. 0 acts as a drain.', examples: [20]}
        ramp: {$ref: '#/components/schemas/RampPlan', x-go-type: '*RampPlan', description: Apply a drain or share gradually. Immediate by default.}
        giveWay: {type: boolean, description: 'For a drain: serve the target''s working endpoints to clients for whom nothing else works. Needs feature level 12.'}
        force: {type: boolean, description: 'For a drain or a share of 0: go ahead although clients would leave working servers for none that work, or a region is split from another. It overrides no safety rule.'}
        untilBelow: {type: string, description: 'For a drain: the threshold of its verdict, 1% by default. If the caller has a drain in force with the same target, reason and giveWay, that drain gets the threshold and the later expiry, and none is added. Not stored below feature level 13.', examples: ['2%']}
        floor: {type: number, format: double, minimum: 0, description: 'With untilBelow: a rate that passes whatever its share is, in each row''s own unit.', examples: [0.5]}
        reason: {type: string, description: 'The reason, for the next person on call.', maxLength: 1000}
        startsIn:
          $ref: '#/components/schemas/Duration'
          description: The delay before the control starts, up to 90 days. Immediate by default. Services with a TTL range lower their TTL ahead of the start.
        expiresIn: {$ref: '#/components/schemas/Duration', description: 'End the control automatically this long after it starts, up to 10 years. By default it never expires, but a break-glass drain lasts 24 hours.'}
        override: {type: array, items: {type: string}, description: 'The safety rules to override, as in X-Override.', examples: [[keep-two]]}
      examples: [{"target": "region/us-east", "action": "drain", "reason": "maintenance", "expiresIn": "2h"}]
    Control:
      type: object
      description: An override on a target, such as a drain.
      required: [id, target, action, reason, actor, createdAt, phase, window]
      properties:
        id: {type: string, examples: [c17], description: The control ID.}
        target: {type: string, description: 'The target of the control. From feature level 17, it follows a change that renames or replaces it.'}
        also: {type: array, items: {type: string}, description: 'Further targets, if such a change has spread its servers over several.'}
        formerly: {type: array, items: {type: string}, description: 'The targets that it had before such changes, unless they now stand for other servers.'}
        action: {type: string, description: 'drain, force-up, force-down or share.'}
        share: {type: integer, x-go-type: '*int', description: 'For the share action: the final percentage of its usual clients that the target keeps.'}
        kept: {type: integer, x-go-type: '*int', description: The percentage of its usual clients that the target keeps now. For active drains and shares only.}
        ramp: {$ref: '#/components/schemas/Ramp', x-go-type: '*Ramp', description: The progress of a gradual control.}
        source: {type: string, enum: [operator, drill, automation], description: 'The origin of the control. Where controls overlap, operator wins over drill and drill over automation; the newest breaks ties. A drained endpoint that is also forced down stays drained, and shares compete only with other shares.'}
        drill: {type: string, description: The ID of the drill that created the control.}
        failover: {type: string, description: The ID of the real failover that created the control.}
        label: {$ref: '#/components/schemas/StateLabel', x-go-type: '*StateLabel', description: 'The state of the servers that it covers, once it has started.'}
        covers: {$ref: '#/components/schemas/Coverage', x-go-type: '*Coverage', description: The endpoints that the control covers.}
        overrides: {type: array, items: {type: string}, description: The IDs of controls that this one overrides on shared endpoints.}
        overriddenBy: {type: array, items: {type: string}, description: The IDs of controls that override this one on shared endpoints.}
        reason: {type: string, description: The reason given.}
        actor: {type: string, description: 'Who created it: a token ID or a user.'}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        own: {type: boolean, x-go-type: '*bool', description: 'The caller created it. Tokens that live under a day count as one if they have the same name, and as the person who created them. Only in the list of controls.'}
        createdAt: {type: string, format: date-time, description: 'The creation time, by the cluster''s clock.'}
        startsAt: {type: string, format: date-time, description: 'The scheduled start, by the cluster''s clock. Absent if not scheduled.'}
        expiresAt: {type: string, format: date-time, description: 'The expiry time, by the cluster''s clock. Absent if it never expires.'}
        phase:
          type: string
          enum: [planned, near, in-force, refused, ramping, paused, returning]
          description: >-
            planned: not started.
            near: starts within the maximum TTL of a service with a TTL range, so that service already uses its minimum.
            in-force: active.
            refused: at its start time it would have fully drained a service or broken a safety rule (see `problem`).
            ramping: being applied in steps.
            paused: held until the cause in `problem` clears.
            returning: being ended in steps.
        problem: {type: string, description: 'Why the control was rejected, paused or reversed, why it gives way although it was not asked to, or why it is still active after expiring.'}
        code: {type: string, description: 'A stable code for `problem`. It is `no-destination` while a step or a scheduled drain waits for its clients to have a working server elsewhere. Absent if `problem` was stored below feature level 12.', examples: [step-refused]}
        override: {type: array, items: {type: string}, description: The safety rules that were overridden., examples: [[keep-two]]}
        local: {type: boolean, description: 'This is a break-glass drain, active only on this node.', x-default: false}
        giveWay: {type: boolean, description: The drain gives way when nothing else works.}
        outages: {type: array, items: {type: string}, description: 'Services that use the target and have no working, undrained endpoint, a sentence for each of the first 10. While there are any, it is not safe to power off.'}
        needed: {type: boolean, description: 'Ending the drain would end one of its `outages`. Only with a `verdict`.'}
        gaveWay: {type: boolean, description: 'The drain has given way, so the target gets clients.'}
        ineffective: {type: string, description: 'Why a share or the current step leaves the target more clients than `kept` says. Absent if it has its effect. Only in GET responses.'}
        partlyEffective: {type: boolean, description: 'It is `ineffective`, but moves some clients.'}
        escaped: {type: array, items: {type: string}, description: 'Up to 200 servers that a change has put in service outside the drain, and that no other drain covers. While there are any, it is not safe to power off. Needs feature level 17. Only in GET responses.'}
        switchedOff: {type: array, items: {$ref: '#/components/schemas/SwitchedOff'}, description: 'The endpoints that are down and show no traffic, if this is a full drain that does not give way and whose TTL window has closed. No wait for another control waits for them. Only in the list of controls.'}
        tail: {$ref: '#/components/schemas/Tail', x-go-type: '*Tail'}
        verdict: {$ref: '#/components/schemas/DrainVerdict', x-go-type: '*DrainVerdict'}
        window: {$ref: '#/components/schemas/Window'}
        handovers: {type: array, items: {$ref: '#/components/schemas/Handover'}, description: Drained primaries that have not been replaced yet.}
        liftWarnings: {type: array, items: {type: string}, description: 'For the drain of a real failover: what to check before you undrain, with the databases under it that claim to be a primary, lag or are down.'}
      examples: [{"id": "c17", "target": "region/us-east", "action": "drain", "reason": "maintenance", "actor": "0a1b2c3d", "createdAt": "2026-01-02T03:04:05Z", "phase": "in-force", "window": {"state": "drained", "publishedAt": "2026-01-02T03:04:06Z", "nodes": [{"node": "ns1", "id": "6f1c", "reachable": true, "publishedAt": "2026-01-02T03:04:05Z"}]}}]
    RampPlan:
      type: object
      description: 'A gradual move of traffic. Set either `over`, or `steps` and `every`. The first step applies at once.'
      additionalProperties: false
      properties:
        over: {$ref: '#/components/schemas/Duration', description: 'Move the traffic in ten equal steps over this time, 9s to 168h.'}
        steps:
          type: array
          maxItems: 100
          items: {type: integer, minimum: 0, maximum: 99}
          description: |-
            The percentage of its clients that the target keeps after each step, in descending order, such as `[75, 50, 25, 0]`.
            The last must be 0 for a drain, or otherwise the final share.
          examples: [[75, 50, 25, 0]]
        every: {$ref: '#/components/schemas/Duration', description: 'With `steps`: the time between them, 1s to 24h.'}
        pauseWhen:
          type: array
          maxItems: 20
          items: {type: string}
          description: |-
            Conditions that pause the ramp.
            `down:TARGET` holds if more than half of the target is down, and `signal:NAME` if that signal is not up or is stale.
            `load:pool/NAME>90` and `load:region/NAME>90` compare the load with a percentage of the capacity, and `latency:region/NAME>250ms` compares the median round-trip time.
            A condition that cannot be evaluated also pauses the ramp.
          examples: [['load:region/eu-central>90']]
        backWhen: {type: array, maxItems: 20, items: {type: string}, description: 'Conditions, written as for `pauseWhen`, that reverse an unfinished ramp step by step and then end the control. You cannot use this in a drill.', examples: [['signal:errors']]}
      examples: [{"over": "10m", "pauseWhen": ["load:region/eu-central>90"]}]
    Ramp:
      type: object
      description: The progress of a gradual control.
      required: [steps, every, done]
      properties:
        steps: {type: array, items: {type: integer}, description: The percentage kept after each step.}
        every: {$ref: '#/components/schemas/Duration', description: The time between steps.}
        done: {type: integer, description: The number of completed steps. It decreases while the ramp reverses.}
        nextAt: {type: string, format: date-time, description: 'When the next step is due, by the cluster''s clock. Absent if the ramp is complete or paused by a condition.'}
        pauseWhen: {type: array, items: {type: string}, description: The conditions that pause the ramp.}
        backWhen: {type: array, items: {type: string}, description: The conditions that reverse the ramp.}
      examples: [{"steps": [75, 50, 25, 0], "every": "2m", "done": 2, "nextAt": "2026-01-02T03:04:05Z"}]
    SwitchedOff:
      type: object
      description: An endpoint that is down, shows no traffic, and is kept out by a drain, as during a repair.
      required: [endpoint, server, control]
      properties:
        endpoint: {type: string, description: The endpoint ID.}
        server: {type: string, description: 'The server''s name for people, usually its address.'}
        control: {type: string, description: The ID of the drain.}
      examples: [{"endpoint": "endpoint/web-us-east/a", "server": "192.0.2.10", "control": "c17"}]
    Coverage:
      type: object
      description: The endpoints that the control covers.
      required: [count, endpoints]
      properties:
        sharedWith: {type: array, items: {type: string}, description: 'Up to 20 static records and undrained endpoints that have an address of a drained endpoint, so clients still reach it. One entry names any zones with unlisted secondaries. Only in GET responses.'}
        count: {type: integer, description: The number of endpoints.}
        endpoints: {type: array, description: The first 100 endpoints., items: {$ref: '#/components/schemas/CoveredEndpoint'}}
      examples: [{"count": 1, "endpoints": [{"endpoint": "endpoint/web-us-east/a", "measured": "down"}]}]
    CoveredEndpoint:
      type: object
      description: An endpoint that a control covers.
      required: [endpoint, measured]
      properties:
        endpoint: {type: string, description: The endpoint ID., examples: [endpoint/web-us-east/a]}
        server: {type: string, description: The endpoint's server as people know it., examples: [192.0.2.10]}
        measured: {$ref: '#/components/schemas/Status', description: 'The measured status, ignoring controls.'}
        overriddenBy: {type: string, description: The ID of the control that takes precedence on this endpoint.}
      examples: [{"endpoint": "endpoint/web-us-east/a", "measured": "down"}]
    Window:
      type: object
      description: >-
        The TTL window: how long resolvers that respect TTLs may still return the addresses that a control removed.
        It includes all steered answers with them that have stopped, those of listed secondaries, and former records at the names of services.
        closesAt includes exactly one extra second, because resolvers count whole seconds.
        The window does not cover resolvers that enforce a minimum TTL or serve stale answers, or clients that never resolve again.
        Use GET /residual to find those.
      required: [state, nodes]
      properties:
        state:
          type: string
          enum: [publishing, draining, drained, incomplete]
          description: >-
            publishing: the control has not started, or some reachable nodes have not published it.
            draining: all nodes have published it and written it to disk, but old answers may be cached or some endpoints are still served (stillServed).
            drained: no resolver that respects TTLs has the endpoints cached.
            incomplete: all reachable nodes have published it, but some nodes are unreachable, and not known to be off.
        decidedAt: {type: string, format: date-time, description: 'When it was decided, by the cluster''s clock.'}
        committedAt: {type: string, format: date-time, description: When the leader applied the change. Absent if no node has a record of it.}
        publishedAt: {type: string, format: date-time, description: When the last node published the change. Absent until all have.}
        maxTTL: {type: integer, minimum: 0, maximum: 2147483647, description: 'The highest TTL that any node served for the affected endpoints, in seconds.', examples: [30]}
        closesAt: {type: string, format: date-time, description: When the last cached answer expires. Absent until all nodes have published and none serves the endpoints.}
        lastAnswerAt: {type: string, format: date-time, description: The last known time that a node returned any of the endpoints.}
        stillServed: {type: array, items: {type: string}, description: 'Endpoints that some node still serves, because nothing else is left or another control takes precedence. If no node lists any, these are the endpoints that a secondary may still serve. The state cannot be drained while any remain. `GET /windows` lists the zones whose secondaries are awaited under `awaitedZones`.', examples: [[endpoint/web/a]]}
        nodes: {type: array, items: {$ref: '#/components/schemas/NodeWindow'}, description: The progress of each node.}
      examples: [{"state": "draining", "decidedAt": "2026-01-02T03:04:05Z", "publishedAt": "2026-01-02T03:04:06Z", "maxTTL": 30, "closesAt": "2026-01-02T03:04:37Z", "nodes": [{"node": "ns1", "id": "6f1c", "reachable": true, "publishedAt": "2026-01-02T03:04:05Z", "maxTTL": 30, "closesAt": "2026-01-02T03:04:36Z"}]}]
    NodeWindow:
      description: One node's TTL window. Times are computed from elapsed durations, so clock skew does not affect them.
      allOf:
        - {$ref: '#/components/schemas/Publication'}
        - type: object
          properties:
            maxTTL: {type: integer, minimum: 0, maximum: 2147483647, description: 'The highest TTL that this node served for the affected endpoints, in seconds.', examples: [30]}
            closesAt: {type: string, format: date-time, description: When this node's old answers expire. Absent until it has published and stopped serving the endpoints.}
            lastAnswerAt: {type: string, format: date-time, description: 'When the node last returned any of the endpoints, to about 1 ms. Absent if it has not since it started.'}
            stillServed: {type: array, items: {type: string}, description: The endpoints that this node still serves.}
            stopped: {type: string, description: 'Whose word these times rest on, if the node is off: an operator''s, or its own at its shutdown.'}
    Departure:
      type: object
      description: The removal of an endpoint from a service's answers.
      required: [service, endpoint, cause, publishedAt, maxTTL, closesAt, nodes]
      properties:
        service: {type: string, description: The service., examples: [www.example.com]}
        endpoint: {type: string, description: The endpoint., examples: [endpoint/web/a]}
        cause: {type: string, description: 'A control action such as drain, or verdict, island, configuration or steering. steering means that a preferred endpoint recovered, or that latency, load or geography changed.', examples: [verdict]}
        by: {type: string, description: 'The control or check that caused it, if any.', examples: [control/c17]}
        index: {type: integer, format: uint64, description: The Raft index of the first state without the endpoint.}
        decidedAt: {type: string, format: date-time, description: 'The decision time, by the cluster''s clock. Absent if a node decided on its own.'}
        committedAt: {type: string, format: date-time, description: When the first node applied the change.}
        publishedAt: {type: string, format: date-time, description: When the last reachable node published the change.}
        maxTTL: {type: integer, minimum: 0, maximum: 2147483647, description: 'The highest TTL that any node served for the affected endpoints, in seconds.', examples: [30]}
        closesAt: {type: string, format: date-time, description: When the TTL window of the endpoint's addresses closes.}
        lastAnswerAt: {type: string, format: date-time, description: When the endpoint was last returned in an answer.}
        unconfirmed: {type: array, items: {type: string}, description: 'Nodes that are unreachable or have no record of this removal. The times do not cover them.'}
        awaitedZones: {type: array, items: {type: string}, description: 'The zones whose listed secondaries may still serve the endpoint. `closesAt` does not cover them.'}
        nodes: {type: array, items: {$ref: '#/components/schemas/NodeDeparture'}, description: 'The times for each node, sorted by label.'}
      examples: [{"service": "www.example.com", "endpoint": "endpoint/web/a", "cause": "verdict", "publishedAt": "2026-01-02T03:04:06Z", "maxTTL": 30, "closesAt": "2026-01-02T03:04:37Z", "nodes": []}]
    NodeDeparture:
      type: object
      description: When one node stopped serving the endpoint.
      required: [node, publishedAt, maxTTL, closesAt]
      properties:
        node: {type: string, description: The node's label., examples: [ns1]}
        index: {type: integer, format: uint64, description: The Raft index of the first state without the endpoint.}
        publishedAt: {type: string, format: date-time, description: When the node's last DNS worker stopped serving the endpoint.}
        maxTTL: {type: integer, minimum: 0, maximum: 2147483647, description: 'The highest TTL that this node served for the affected endpoints, in seconds.', examples: [30]}
        closesAt: {type: string, format: date-time, description: When this node's old answers expire in resolvers that respect TTLs.}
        lastAnswerAt: {type: string, format: date-time, description: When the endpoint was last returned in an answer.}
        stopped: {type: string, description: 'Whose word these times rest on, if the node is off: an operator''s, or its own at its shutdown.'}
      examples: [{"node": "ns1", "publishedAt": "2026-01-02T03:04:06Z", "maxTTL": 30, "closesAt": "2026-01-02T03:04:37Z"}]
    DepartureList:
      type: object
      description: Endpoints removed from answers.
      required: [items, missing]
      properties:
        items: {type: array, description: Newest first., items: {$ref: '#/components/schemas/Departure'}}
        more: {type: boolean, description: '`limit` left out older items.'}
        missing: {type: array, description: The labels of unreachable nodes., items: {type: string}}
      examples: [{"items": [], "missing": []}]
    Observation:
      type: object
      additionalProperties: false
      description: A record of clients connecting to an endpoint or querying a service.
      properties:
        at: {type: string, format: date-time, description: 'The time, from 24 hours ago to 5 minutes ahead. Defaults to now.'}
        client: {type: string, description: 'An IP address or prefix, truncated to a /24 or /56. Required unless this is a heartbeat.', examples: [91.10.3.77]}
        endpoint: {type: string, description: 'The endpoint''s address, host name or ID.', examples: [192.0.2.10]}
        service: {type: string, description: 'The queried name, from a query log. Either endpoint or service is required.', examples: [www.example.com]}
        count: {type: integer, minimum: 1, maximum: 1000000000, x-default: 1, description: The number of occurrences.}
        errors: {type: integer, minimum: 0, maximum: 1000000000, x-go-type-skip-optional-pointer: false, description: 'How many of `count` got no response, or a status of 500 or above, from the endpoint. Send 0 if none did, and leave it out if that is not known. Requests without this field are left out of the share of errors. Counts that arrive more than 30s plus the source''s heartbeat interval late are ignored, so send heartbeats too.'}
        source: {type: string, maxLength: 64, description: The log that the observation came from., examples: [nginx]}
        heartbeat: {type: string, description: 'In place of client and count: the source has sent all of the endpoint''s requests for this long before `at`, 1s to 2m. Only this shows that an endpoint is idle.', examples: [1s]}
        proof: {$ref: '#/components/schemas/LogProof'}
      examples: [{"client": "91.10.3.77", "endpoint": "192.0.2.10", "count": 3, "source": "nginx"}]
    LogProof:
      type: object
      additionalProperties: false
      x-go-type-skip-optional-pointer: false
      description: >-
        With a heartbeat, how far the log is known to be live. A quiet period then counts only once it ends before `until`.
        Without a proof, the heartbeats alone decide, and the verdict says that the log was not verified.
      properties:
        until: {type: string, format: date-time, description: 'A request that was sent at this time has appeared in the log, and so have the earlier ones.'}
        problem: {type: string, description: Why lines are known to be missing. No drain is safe meanwhile.}
        unverified: {type: string, description: 'Why the log, or a part of it, cannot be checked.'}
        waived: {type: boolean, description: 'Nothing can be checked, so the heartbeats alone decide.'}
      examples: [{"until": "2026-11-25T16:45:00Z"}]
    Observations:
      type: object
      additionalProperties: false
      description: A batch of observations.
      required: [observations]
      properties: {observations: {type: array, minItems: 1, maxItems: 10000, items: {$ref: '#/components/schemas/Observation'}, description: '1 to 10,000 observations.'}}
      examples: [{"observations": [{"client": "91.10.3.77", "endpoint": "192.0.2.10", "count": 3}]}]
    DrainStatus:
      type: object
      description: Whether a server should close its clients' connections.
      required: [drained, state]
      properties:
        close: {type: boolean, x-go-type-skip-optional-pointer: false, description: 'A failure, control or drill has kept the server out of all of this node''s answers for the TTL window, and its clients have a working place to go; unreliable endpoints count as one only if this server is down. Failures include a pool below minAvailable and a standby that fails its requests, but a healthy standby is never told to close. It never means that the server may be powered off.'}
        drained: {type: boolean, description: 'The endpoint is drained, this node''s part of the TTL window has closed, and its clients have somewhere else to go. Other nodes and secondaries are ignored, because they often fail together with a region.'}
        state:
          type: string
          examples: [drained]
          description: >-
            serving: not drained.
            draining: DNS may still send clients here.
            needed: drained, but a service has nothing else that works.
            drained: drained, and this node's part of the TTL window has closed.
      examples: [{"close": true, "drained": true, "state": "drained"}]
    SidecarReport:
      type: object
      additionalProperties: false
      description: What a sidecar tells a node.
      required: [server]
      properties:
        server: {type: string, description: 'The address or host name of its server, or the ID of one endpoint.'}
        jobs: {type: array, maxItems: 16, items: {$ref: '#/components/schemas/SidecarJob'}, description: Its jobs.}
        loads: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/SidecarLoad'}, description: The rates to report as loads.}
        dryRun: {type: boolean, description: 'Check the report and answer it, but record nothing.'}
      examples: [{"server": "192.0.2.11", "jobs": [{"name": "logs"}, {"name": "close"}]}]
    SidecarJob:
      type: object
      additionalProperties: false
      description: One thing that a sidecar does.
      required: [name]
      properties:
        name: {type: string, description: 'logs, close, register, load or reboot.'}
        warning: {type: string, description: 'What should be changed, although it works. A node keeps the first 600 bytes.'}
        problem: {type: string, description: Why it does not work. A node keeps the first 300 bytes.}
      examples: [{"name": "logs", "problem": "open /var/log/nginx/access.log: permission denied"}]
    SidecarLoad:
      type: object
      additionalProperties: false
      description: The rate of requests in some logs.
      required: [rate]
      properties:
        service: {type: string, description: 'The service that the logs are for. It selects the endpoint, if the server is in several pools.'}
        rate: {type: number, format: double, x-go-type: '*float64', description: Requests per second.}
      examples: [{"rate": 120}]
    SidecarOrders:
      type: object
      description: A node's reply to a check-in.
      required: [close, endpoints, next]
      properties:
        close: {type: boolean, description: As in DrainStatus. It is false unless the sidecar has the job close.}
        drained: {type: boolean, description: 'It should close because of a drain, and not of a failure.'}
        failed: {type: boolean, description: 'It should close, and its probes fail, so it need not spare the requests on a connection.'}
        endpoints: {type: array, items: {type: string}, description: The IDs of the server's endpoints.}
        mayReboot: {type: boolean, description: The token may drain one of them for a reboot.}
        rebootProblem: {type: string, description: 'Why it may not drain one of them, other than those of its fleet.'}
        rebooting: {type: boolean, description: One of them has such a drain.}
        leaving: {type: boolean, description: 'The token''s fleet has drained the server. If it is staying, register it again.'}
        loadProblem: {type: string, description: Why the loads were not accepted.}
        next: {type: number, format: double, description: The seconds until the next check-in.}
      examples: [{"close": false, "endpoints": ["endpoint/web-us-east/a"], "next": 5}]
    ServerSites:
      type: object
      description: How clients and probes ask a server.
      required: [host, sites, checks]
      properties:
        host: {type: string, description: 'Its first address, or its hostname.'}
        sites: {type: array, items: {$ref: '#/components/schemas/ServerSite'}, description: The services that use it.}
        checks: {type: array, items: {$ref: '#/components/schemas/ServerCheck'}, description: Its monitors that open connections.}
      examples: [{"host": "192.0.2.11", "sites": [{"service": "www.example.com", "names": ["www.example.com"]}], "checks": [{"port": 443}]}]
    ServerSite:
      type: object
      description: A service that uses a server.
      required: [service, names]
      properties:
        service: {type: string, description: The service.}
        names: {type: array, items: {type: string}, description: 'The names by which its clients may ask, the most likely first: its own, and the hosts of the monitors.'}
      examples: [{"service": "www.gtm.example.com", "names": ["www.example.com", "www.gtm.example.com"]}]
    ServerCheck:
      type: object
      description: What one monitor asks a server.
      required: [port]
      properties:
        port: {type: integer, description: The port.}
        path: {type: string, description: 'The path, without the query. Only HTTP and HTTPS monitors have one.'}
        host: {type: string, description: The name that such a monitor asks for. Absent if it asks for the address.}
        tls: {type: boolean, description: It is an HTTPS monitor.}
      examples: [{"port": 443, "path": "/healthz", "host": "www.example.com", "tls": true}]
    FleetServer:
      type: object
      additionalProperties: false
      description: A server that registers itself.
      required: [pool, name]
      properties:
        pool: {type: string, description: The pool.}
        name: {type: string, description: The endpoint's name in it.}
        addresses: {type: array, items: {type: string}, description: Its IP addresses. Only a registration uses them.}
        machine:
          type: string
          description: |-
            An identity of the machine that survives its reboots and differs between copies of an image, such as the ID of a cloud instance. It has at most 128 letters, digits and characters of `._:-`.
            It decides whether an operator's drain of an earlier server applies to this one. Only a registration uses it, from feature level 20.
        dryRun: {type: boolean, description: 'Check the change, but do not make it. Only a registration accepts this.'}
        force:
          type: boolean
          x-go-type-skip-optional-pointer: false
          description: |-
            Drain the server even if its clients have no other working server, or its region is split from another. Only a drain uses it.
            The default is true, because a machine that shuts down cannot be held back. With false, such a drain is refused with the code `needs-force`.
      examples: [{"pool": "web-us-east", "name": "i-0abc123", "addresses": ["192.0.2.20"]}]
    FleetResult:
      type: object
      description: The result of a fleet's change.
      required: [changed, warnings]
      properties:
        changed: {type: boolean, description: The request changed something.}
        warnings: {type: array, items: {type: string}, description: What the server's operator should know.}
      examples: [{"changed": true, "warnings": []}]
    RebootingServer:
      type: object
      additionalProperties: false
      description: A server that reboots.
      required: [server]
      properties:
        server: {type: string, description: 'Its address or host name, or the ID of one endpoint.'}
        uptime: {type: number, format: double, description: The seconds since its sidecar started. Only a return uses them.}
      examples: [{"server": "192.0.2.11", "uptime": 4}]
    FleetDrain:
      type: object
      description: The progress of a server that is leaving.
      required: [left, text, maxTTL]
      properties:
        left: {type: boolean, description: 'The TTL window has closed, and the traffic has left if it is measured.'}
        text: {type: string, description: The reason.}
        maxTTL: {type: integer, description: 'The largest TTL that was served with its address, in seconds.'}
      examples: [{"left": false, "text": "cached answers have yet to expire", "maxTTL": 30}]
    ServerJobs:
      type: object
      x-go-type-skip-optional-pointer: false
      description: What a server's sidecars and reported logs do. It is absent if there are none.
      required: [names, state]
      properties:
        names: {type: array, items: {type: string}, description: 'logs, close, register, load and reboot, as last reported. A log without a sidecar counts as logs.'}
        state: {type: string, description: 'working, failing, silent, or unknown while this node waits for a report.'}
        problem: {type: string, description: What is failing or silent.}
        failing: {type: array, items: {type: string}, description: Those of `names` that fail.}
        warning: {type: string, description: What should be changed on the server. It does not affect `state`.}
      examples: [{"names": ["logs", "close"], "state": "working"}]
    DrainVerdict:
      type: object
      description: Whether a drained target can be powered off, with the evidence. In a report, whether its traffic had left.
      required: [result, text, below, rows]
      properties:
        result:
          type: string
          examples: [unknown]
          description: 'safe: the TTL window has closed, and every row is complete and below the threshold. quiet: the same, but the drain gives way, a static record or unlisted secondary may have the address, or some of the clients'' new servers are in trouble. unsafe: clients still come or may be sent here, or the drained servers work while their clients get ones that are down, unreliable, overloaded, failing or not yet probed. unknown: a source is missing, silent, has gaps or is not shown to be live, or a node cannot be reached.'
        text: {type: string, description: The reasons in words.}
        lasting: {type: boolean, description: 'The result is quiet because of the configuration or a drain, so waiting will not make it safe.'}
        below: {type: number, format: double, description: 'The threshold, as a share from 0 to 1.'}
        floor: {type: number, format: double, description: The rate that passes whatever its share is.}
        rows: {type: array, items: {$ref: '#/components/schemas/TrafficRow'}, description: 'Up to 200 rows, those that stand in the way first.'}
        more: {type: integer, description: The number of rows not listed.}
        servedThrough: {type: array, items: {type: string}, description: Up to 200 undrained endpoints that services use and that have a drained address or host name.}
        skipped: {type: array, items: {$ref: '#/components/schemas/SwitchedOff'}, description: 'Up to 200 endpoints that the verdict leaves out, because they are down, show no traffic and are kept out by another drain, or by this one if a node reported at its shutdown that their traffic had left.'}
        bypasses: {type: array, items: {type: string}, description: 'The parts of `text` about hosts and zones that no longer lead to Meridian, and about ordinary address records at the name of a service. The drain does not move their clients. Such records keep `result` from being `safe`.'}
        unsteered: {type: array, items: {type: string}, description: 'The parts of `bypasses` about ordinary address records. Their clients may still use the target.'}
        stillAnswering: {type: array, items: {type: string}, description: Up to 200 services that use the target and now answer with one of `servedThrough`.}
      examples: [{"result": "unknown", "text": "traffic not measured", "below": 0.01, "rows": [{"endpoint": "endpoint/web/a", "state": "unknown", "complete": false}]}]
    TrafficRow:
      type: object
      description: What one source shows of the traffic at one drained endpoint. An endpoint without a source has one row without `source`.
      required: [endpoint, state, complete]
      properties:
        endpoint: {type: string, description: 'The endpoint, or the service of a drain for one service.'}
        state: {type: string, examples: [gone], description: 'flowing: at or above the threshold. gone: complete and below it. unknown: neither.'}
        source: {type: string, description: The source's ID.}
        kind: {type: string, description: 'requests (per second, from a log) or load.'}
        target: {type: string, description: 'What the source reports on: a name of the endpoint, or its pool or region.'}
        log: {type: string, description: The name of the log.}
        before: {type: number, format: double, x-go-type: '*float64', description: The rate before the drain. Absent if unknown.}
        rate: {type: number, format: double, x-go-type: '*float64', description: The current rate. Absent unless the data is fresh.}
        age: {type: integer, format: int64, x-go-type: '*int64', description: The seconds since the end of the data. Absent if no node has any.}
        complete: {type: boolean, description: 'The data is fresh, from after the start of the drain, and has no gaps.'}
        silent: {type: boolean, description: The source has stopped reporting.}
        problem: {type: string, description: Why the row is not complete.}
        unverified: {type: string, description: 'Why the log, or a part of it, could not be shown to be live. Absent in reports.'}
      examples: [{"endpoint": "endpoint/web/a", "state": "gone", "source": "log/192.0.2.10@web1:access.log", "kind": "requests", "target": "192.0.2.10", "log": "web1:access.log", "before": 200, "rate": 0, "age": 1, "complete": true}]
    LoggedRequests:
      type: object
      x-go-type-skip-optional-pointer: false
      description: The latest requests in access logs. It is absent if they are not measured, because no log gives current statuses.
      required: [count, errorPercent]
      properties:
        count: {type: integer, format: int64, description: 'The requests of the last 20 s, or of up to 5 minutes if there are few.'}
        errorPercent: {type: number, format: double, description: 'The percentage that got no response, or a status of 500 or above.'}
        failing: {type: boolean, description: The endpoint is found to fail most of its requests. Never set for a source.}
      examples: [{"count": 400, "errorPercent": 2.5}]
    SourceList:
      type: object
      description: The sources of traffic data.
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/TrafficSource'}, description: 'The sources, the silent ones first.'}
        missing: {type: array, items: {type: string}, description: The nodes that did not answer. A log that reports only to one of them is listed as silent.}
      examples: [{"items": [{"id": "load/region/us-east", "kind": "load", "target": "region/us-east", "silent": false}]}]
    TrafficSource:
      type: object
      description: 'An access log, a load or a sidecar that has reported.'
      required: [id, kind, target, silent]
      properties:
        id: {type: string, description: '`log/ENDPOINT@NAME`, `load/TARGET` or `sidecar/ENDPOINT`.'}
        kind: {type: string, description: 'requests (from a log), load or sidecar.'}
        target: {type: string, description: 'The target of a load, or the name by which a log or sidecar calls its endpoint.'}
        log: {type: string, description: The name of the log.}
        lastAt: {type: string, format: date-time, description: Its last report. Absent if no node has it any more.}
        silent: {type: boolean, description: It has stopped reporting.}
        requests: {$ref: '#/components/schemas/LoggedRequests'}
      examples: [{"id": "load/region/us-east", "kind": "load", "target": "region/us-east", "lastAt": "2026-01-02T03:04:05Z", "silent": true}]
    ProbeTraits:
      type: object
      description: How to recognize a probe in a log that lacks the User-Agent.
      required: [paths, addresses]
      properties:
        paths: {type: array, items: {type: string}, description: 'The paths of the HTTP and HTTPS monitors, without queries.'}
        addresses: {type: array, items: {type: string}, description: The addresses of the cluster's members.}
        rate: {type: number, format: double, description: The most connections per second that one member's regular probes open to `endpoint`.}
        from: {type: string, description: 'The address from which this request came, which helps a server behind NAT to find its own.'}
        role: {type: string, description: The caller's role.}
      examples: [{"paths": ["/healthz"], "addresses": ["192.0.2.53"]}]
    Tail:
      type: object
      description: The traffic at a drained target over time, from observations or loads. It is absent if neither covers the target.
      required: [state, text, source, startAt, throughAt, points]
      properties:
        state: {type: string, examples: [flowing], description: 'flowing: 1% or more remains. gone: fresh data for every endpoint shows less. unknown: data is missing or old.'}
        text: {type: string, description: The current traffic in words.}
        source: {type: string, examples: [requests], description: 'requests (per second, from observations) or load.'}
        startAt: {type: string, format: date-time, description: When the drain began.}
        throughAt: {type: string, format: date-time, description: The end of the data.}
        before: {type: number, format: double, x-go-type: '*float64', description: The average rate in the minute before the drain. Absent if unknown.}
        rate: {type: number, format: double, x-go-type: '*float64', description: The current rate at the endpoints that have fresh data. Absent if unknown.}
        share: {type: number, format: double, x-go-type: '*float64', description: '`rate` divided by `before`, or 0 if there is no traffic. Absent if unknown.'}
        problem: {type: string, description: 'Why `rate` does not prove that the servers are idle: there may be more traffic, or the sum hides an endpoint whose traffic has stayed.'}
        gone50: {type: integer, format: int64, x-go-type: '*int64', description: The seconds until half of the traffic had gone for good. Absent until then.}
        gone90: {type: integer, format: int64, x-go-type: '*int64', description: The same for 90%.}
        gone99: {type: integer, format: int64, x-go-type: '*int64', description: The same for 99%.}
        points: {type: array, items: {$ref: '#/components/schemas/TailPoint'}, description: 'Up to 120 points, oldest first. Periods without data have none.'}
      examples: [{"state": "flowing", "text": "traffic is at 5% of its rate before the drain (10 requests/s, was 200)", "source": "requests", "startAt": "2026-01-02T03:04:05Z", "throughAt": "2026-01-02T03:04:35Z", "before": 200, "rate": 10, "share": 0.05, "gone50": 10, "points": []}]
    TailPoint:
      type: object
      description: The average traffic in one period.
      required: [from, to, share]
      properties:
        from: {type: integer, format: int64, description: 'The start of the period, in seconds since the drain began.'}
        to: {type: integer, format: int64, description: Its end.}
        share: {type: number, format: double, description: The rate as a share of the rate before the drain.}
      examples: [{"from": 10, "to": 11, "share": 0.4}]
    ObservationsTaken:
      type: object
      description: The result of submitting observations.
      required: [observations]
      properties:
        observations: {type: integer, description: The number of observations accepted.}
        drainedFor: {type: number, format: double, x-go-type: '*float64', description: 'The seconds since a control last began to take out the endpoint of the last heartbeat with a `proof`. Absent if none does, so that no verdict needs a proof.'}
      examples: [{"observations": 1}]
    Residual:
      type: object
      description: Clients that still use drained endpoints.
      required: [client, to, count, firstAt, lastAt, after]
      properties:
        client: {type: string, description: The client network., examples: [91.10.3.0/24]}
        asn: {type: integer, format: uint32, description: 'The AS number, if known.', examples: [3320]}
        country: {type: string, description: 'The ISO 3166-1 alpha-2 code, if known.', examples: [DE]}
        to: {type: string, description: 'The destination, as observed.', examples: [192.0.2.10]}
        source: {type: string, description: The log that the observation came from.}
        count: {type: integer, description: The number of requests. It is exact except for those in the second in which the window closed.}
        firstAt: {type: string, format: date-time, description: When the clients were first seen.}
        lastAt: {type: string, format: date-time, description: When the clients were last seen.}
        after: {$ref: '#/components/schemas/Duration', description: The time from the window's close to the last request.}
      examples: [{"client": "91.10.3.0/24", "country": "DE", "to": "192.0.2.10", "count": 3, "firstAt": "2026-01-02T03:05:05Z", "lastAt": "2026-01-02T03:09:05Z", "after": "4m28s"}]
    ResidualList:
      type: object
      description: Clients that still use drained endpoints.
      required: [since, endpoints, items, missing]
      properties:
        since: {type: string, format: date-time, description: 'When the window closed, or the requested start time.'}
        endpoints: {type: array, items: {type: string}, description: The endpoints.}
        items: {type: array, description: 'Up to 1,000 client networks, most frequent first.', items: {$ref: '#/components/schemas/Residual'}}
        total: {type: integer, description: The total number of results.}
        measured: {type: boolean, description: 'Every node answered, and a source that has reported the endpoints has entries for the period. Otherwise an empty list proves nothing.'}
        missing: {type: array, description: The labels of unreachable nodes., items: {type: string}}
      examples: [{"since": "2026-01-02T03:04:37Z", "endpoints": ["endpoint/web/a"], "items": [], "total": 0, "missing": []}]
    ControlCreated:
      description: A newly created control.
      allOf:
        - {$ref: '#/components/schemas/Control'}
        - {$ref: '#/components/schemas/WriteResult'}
    CapacityReport:
      type: object
      description: The predicted loads after each loss.
      required: [peak, losses, index]
      properties:
        peak: {type: boolean, description: Each forecast is for the worst hour of the last seven days.}
        change: {$ref: '#/components/schemas/Forecast', description: The forecast for the assumptions or the draft alone.}
        losses: {type: array, items: {$ref: '#/components/schemas/Forecast'}, description: 'One forecast for each lost target, regions first.'}
        assumed: {type: array, items: {type: string}, description: The assumptions applied.}
        draft: {type: string, description: The draft that was simulated.}
        missing: {type: array, items: {type: string}, description: The nodes whose census is missing from the weights.}
        index: {type: integer, format: uint64, description: The Raft index of the state used for this response.}
      examples: [{"peak": false, "losses": [{"lost": "region/us-east", "result": "overloaded", "headroom": -0.4, "moved": 0.5, "stranded": 0, "addedKm": 6200, "targets": [{"target": "region/eu-central", "result": "overloaded", "affected": true, "gain": 0.5, "limit": 1000, "now": 700, "predicted": 1400, "atLeast": 1400}], "moves": [{"country": "US", "from": "us-east", "to": "eu-central", "share": 0.5, "load": 700, "addedKm": 6200}], "sources": ["requests"]}], "index": 42}]
    Forecast:
      type: object
      x-go-type-skip-optional-pointer: false
      description: Who moves in a change, and the loads that result before any shedding. Shares range from 0 to 1.
      required: [result, moved, stranded, targets, moves, sources]
      properties:
        lost: {type: string, description: The target that is lost., examples: [region/us-east]}
        at: {type: string, format: date-time, description: When the loads were reported. Absent for the current loads.}
        result: {type: string, description: 'The worst result among the affected targets: `ok`, `tight`, `unknown`, `stranded` (some clients have nowhere to go) or `overloaded`. A load above the high watermark counts as overloaded even where no clients are added.', examples: [overloaded]}
        headroom: {type: number, format: double, x-go-type-skip-optional-pointer: false, description: 'The smallest unused share of a capacity; negative for an overload. Absent if unknown.'}
        moved: {type: number, format: double, description: 'The share of all clients that move.'}
        stranded: {type: number, format: double, description: 'The share of all clients that have nowhere to go.'}
        addedKm: {type: number, format: double, x-go-type-skip-optional-pointer: false, description: 'How much farther the clients that move travel on average, in kilometres. Absent if unknown.'}
        targets: {type: array, items: {$ref: '#/components/schemas/ForecastLoad'}, description: 'Up to 50 surviving regions and pools: the affected ones first, and then the worst.'}
        more: {type: integer, description: The number of targets not listed.}
        moves: {type: array, items: {$ref: '#/components/schemas/ForecastMove'}, description: 'Up to 300 moves between regions, largest first.'}
        sources: {type: array, items: {type: string}, description: 'The sources of the clients'' weights, best first: `requests`, `queries` or `population`.'}
        inside: {type: array, items: {type: string}, description: 'Up to 50 pools that the inside clients of a service would leave. Their load is not predicted, so the result is then `unknown` or worse.'}
        unmonitored: {type: array, items: {type: string}, description: 'Up to 50 lost endpoints that have no monitor, and so keep their clients. Those count as `stranded`.'}
        doubts: {type: array, items: {type: string}, description: 'Up to 5 descriptions of load that moves and that no report accounts for.'}
        unreported: {type: array, items: {type: string}, description: Up to 50 regions and pools whose load is needed but was not reported.}
      examples: [{"lost": "region/us-east", "result": "overloaded", "headroom": -0.4, "moved": 0.5, "stranded": 0, "addedKm": 6200, "targets": [{"target": "region/eu-central", "result": "overloaded", "affected": true, "gain": 0.5, "limit": 1000, "now": 700, "predicted": 1400, "atLeast": 1400}], "moves": [{"country": "US", "from": "us-east", "to": "eu-central", "share": 0.5, "load": 700, "addedKm": 6200}], "sources": ["requests"]}]
    ForecastLoad:
      type: object
      description: The load of a region or pool before and after a change, in the unit of its capacity.
      required: [target, result, affected, gain, atLeast]
      properties:
        target: {type: string, description: The region or pool., examples: [region/eu-central]}
        result: {type: string, description: '`ok` up to the low watermark, `tight` above it, `overloaded` above the high one, or `unknown`. A target that takes no clients is `down` or `drained`, and one that clients avoid is `unreliable`.', examples: [overloaded]}
        affected: {type: boolean, description: 'It gains clients, or its capacity falls below its load.'}
        gain: {type: number, format: double, description: 'The share of all clients that it gains; negative for a loss.'}
        limit: {type: number, format: double, description: 'Its capacity. Absent if it has none.'}
        now: {type: number, format: double, x-go-type-skip-optional-pointer: false, description: 'Its load before the change. Absent if unknown.'}
        predicted: {type: number, format: double, x-go-type-skip-optional-pointer: false, description: 'Its load after the change. Absent if unknown.'}
        atLeast: {type: number, format: double, description: 'The part of the predicted load that is known.'}
        origin: {type: string, description: 'Where `now` came from: the target''s own `report`, those of its `pools` or `endpoints`, a part of its `region`''s, or an estimate from `services`. Absent for a peak.'}
        reportedAt: {type: string, format: date-time, description: The time of the oldest report in `now`. Absent for a peak.}
      examples: [{"target": "region/eu-central", "result": "overloaded", "affected": true, "gain": 0.5, "limit": 1000, "now": 700, "predicted": 1400, "atLeast": 1400}]
    ForecastMove:
      type: object
      description: The clients of one country that go from one region to another.
      required: [country, from, to, share]
      properties:
        country: {type: string, description: The ISO 3166-1 code; empty if unknown., examples: [US]}
        from: {type: string, description: The region that they leave., examples: [us-east]}
        to: {type: string, description: The region that they go to., examples: [eu-central]}
        share: {type: number, format: double, description: 'Their share of all clients.'}
        load: {type: number, format: double, x-go-type-skip-optional-pointer: false, description: 'The load that they bring. Absent if unknown.'}
        addedKm: {type: number, format: double, x-go-type-skip-optional-pointer: false, description: 'How much farther they travel, in kilometres. Absent if unknown.'}
      examples: [{"country": "US", "from": "us-east", "to": "eu-central", "share": 0.5, "load": 700, "addedKm": 6200}]
    DrillForecast:
      type: object
      x-go-type-skip-optional-pointer: false
      description: The loads that a drill's preflight predicted.
      required: [sources, loads]
      properties:
        sources: {type: array, items: {type: string}, description: 'The sources of the clients'' weights, best first: `requests`, `queries` or `population`.'}
        loads: {type: array, items: {$ref: '#/components/schemas/PredictedLoad'}, description: The regions and pools that gain clients.}
      examples: [{"sources": ["requests"], "loads": [{"target": "region/eu-central", "limit": 2000, "before": 700, "predicted": 1400, "observed": 1380}]}]
    PredictedLoad:
      type: object
      description: The load of a region or pool before and during an evacuation.
      required: [target]
      properties:
        target: {type: string, description: The region or pool., examples: [region/eu-central]}
        limit: {type: number, format: double, description: 'Its capacity. Absent if it has none.'}
        before: {type: number, format: double, x-go-type-skip-optional-pointer: false, description: 'Its load at preflight. Absent if unknown.'}
        predicted: {type: number, format: double, x-go-type-skip-optional-pointer: false, description: 'Its predicted load. Absent if unknown.'}
        observed: {type: number, format: double, x-go-type-skip-optional-pointer: false, description: 'In a report, the highest load reported during the evacuation. Absent if not measured.'}
      examples: [{"target": "region/eu-central", "limit": 2000, "before": 700, "predicted": 1400, "observed": 1380}]
    ControlRehearsal:
      type: object
      description: The result of a successful dry run of a control.
      required: [target, action, allowed, warnings]
      properties:
        target: {type: string, description: The target., examples: [region/us-east]}
        action: {type: string, description: The action., examples: [drain]}
        allowed: {type: boolean, description: Always true. A control that is not allowed returns an error.}
        warnings: {type: array, items: {type: string}, description: Warnings about the control.}
        capacity: {$ref: '#/components/schemas/Forecast', description: The loads once the control has its full effect.}
        effects: {type: array, description: 'The full effect on answers for the 100 services that matter most, largest first.', items: {$ref: '#/components/schemas/Effect'}}
        moreServices: {type: integer, description: The number of further services whose answers would change.}
        outages: {type: array, items: {type: string}, description: 'The warnings about services that would have no working, undrained endpoint, or would send clients to dead ones in panic mode.'}
        pages: {type: array, items: {type: string}, description: 'The warnings about pools that would count as down, because their undrained endpoints have failed.'}
      examples: [{"target": "region/us-east", "action": "drain", "allowed": true, "warnings": []}]
    SafetyReport:
      type: object
      description: The status of the safety rules on this node.
      required: [items, targets, index]
      properties:
        items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/SafetyStanding'}}
        targets: {type: array, description: 'Whether each region and provider can be drained now, sorted by name. Those without endpoints are omitted.', items: {$ref: '#/components/schemas/DrainOutlook'}}
        index: {type: integer, format: uint64, description: The Raft index of the state used for this response.}
      examples: [{"items": [{"rule": "keep-two", "state": "at-limit", "wants": ["at least 2 undrained regions"], "says": []}], "targets": [{"target": "region/us-east", "allowed": false, "rules": ["keep-two"], "problems": ["safety rule \"keep-two\" wants 2 undrained regions for service www.example.com; 1 would be left (eu-central)"]}], "index": 17}]
    SafetyStanding:
      type: object
      description: The status of a safety rule.
      required: [rule, state, wants, says]
      properties:
        rule: {type: string, description: The name., examples: [keep-two]}
        state:
          type: string
          enum: [satisfied, at-limit, unhealthy, acting, broken]
          description: >-
            satisfied: the rule holds.
            at-limit: it holds, but nothing more can be drained.
            unhealthy: controls respect it, but failures have taken it below its limit.
            acting: nothing is available, so an automation rule is serving all undrained endpoints.
            broken: violated by an override, or since before the rule existed.
        wants: {type: array, items: {type: string}, description: The rule's requirements., examples: [[at least 2 undrained regions]]}
        says: {type: array, items: {type: string}, description: The reasons for the state.}
      examples: [{"rule": "keep-two", "state": "satisfied", "wants": ["at least 2 undrained regions"], "says": []}]
    DrainOutlook:
      type: object
      description: Whether a target can be drained.
      required: [target, allowed, rules, problems]
      properties:
        target: {type: string, description: The target., examples: [region/us-east]}
        allowed: {type: boolean, description: The drain is allowed.}
        needsForce: {type: boolean, description: 'It is not allowed only because its clients have no other working server, or its region is split from another, so `force` would do.'}
        rules: {type: array, items: {type: string}, description: The safety rules that block the drain., examples: [[keep-two]]}
        problems: {type: array, items: {type: string}, description: 'All reasons that block the drain, including those other than rules.'}
        warnings: {type: array, items: {type: string}, description: 'The regions and pools that an allowed drain would overload, or whose load would be unknown.'}
      examples: [{"target": "region/us-east", "allowed": true, "rules": [], "problems": []}]
    SwitchList: {description: All switches., type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/Switch'}}}, examples: [{"items": [{"name": "change-window", "on": true, "reason": "CHG-4711", "actor": "0a1b2c3d", "at": "2026-01-02T03:04:05Z", "rules": ["gated"]}]}]}
    Switch:
      type: object
      description: An on/off switch that gates safety rules. It is off until first set.
      required: [name, on, reason, actor, at, rules]
      properties:
        name: {type: string, description: The name., examples: [change-window]}
        on: {type: boolean, description: Whether it is on.}
        reason: {type: string, description: The reason for the last change.}
        actor: {type: string, description: Who last set the switch.}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        at: {type: string, format: date-time, description: 'The time, by the cluster''s clock.'}
        rules: {type: array, items: {type: string}, description: The safety rules that use the switch., examples: [[gated]]}
      examples: [{"name": "change-window", "on": true, "reason": "CHG-4711", "actor": "0a1b2c3d", "at": "2026-01-02T03:04:05Z", "rules": ["gated"]}]
    SwitchPut:
      type: object
      description: The new position of a switch.
      additionalProperties: false
      required: [on, reason]
      properties:
        on: {type: boolean, description: Whether it is on.}
        reason: {type: string, maxLength: 1000, description: 'The reason, for the next person on call.', examples: [CHG-4711]}
      examples: [{"on": true, "reason": "CHG-4711"}]
    ControlList: {description: 'Active, planned and rejected controls.', type: object, required: [items], properties: {items: {type: array, description: 'Oldest first.', items: {$ref: '#/components/schemas/Control'}}}, examples: [{"items": [{"id": "c17", "target": "region/us-east", "action": "drain", "reason": "maintenance", "actor": "0a1b2c3d", "createdAt": "2026-01-02T03:04:05Z", "phase": "in-force", "window": {"state": "drained", "publishedAt": "2026-01-02T03:04:06Z", "nodes": [{"node": "ns1", "id": "6f1c", "reachable": true, "publishedAt": "2026-01-02T03:04:05Z"}]}}]}]}
    EndedDrain:
      description: A drain that ended after its last endpoint was deleted.
      type: object
      required: [id, target]
      properties:
        id: {type: string, description: The ID that the control had.}
        target: {type: string, description: The endpoint or address.}
        awaitsMachine: {type: boolean, description: 'It comes back if its machine registers again, unless you end it.'}
        own: {type: boolean, x-go-type: '*bool', description: 'The caller created it, as for a control. Only with `awaitsMachine`.'}
      examples: [{"id": "c17", "target": "endpoint/web/i-1"}]
    TargetList:
      description: What a control can apply to.
      type: object
      required: [items]
      properties:
        items: {type: array, description: The targets in alphabetical order., items: {type: string}}
      examples: [{"items": ["endpoint/web/a", "pool/web", "region/us-east"]}]
    EndedDrainList:
      description: The drains that ended with their endpoints.
      type: object
      required: [items]
      properties:
        items: {type: array, description: The drains., items: {$ref: '#/components/schemas/EndedDrain'}}
      examples: [{"items": [{"id": "c17", "target": "endpoint/web/i-1"}]}]
    SecretWrite:
      description: A secret to store.
      type: object
      additionalProperties: false
      required: [value]
      properties:
        value: {type: string, minLength: 1, maxLength: 32768, description: The credential., examples: [Bearer abc]}
        binding: {$ref: '#/components/schemas/SecretBinding', x-go-type: '*SecretBinding', description: 'The new binding. If omitted, the secret keeps its binding.'}
      examples: [{"value": "Bearer abc"}]
    SecretName: {description: 'A secret, without its value.', type: object, required: [name], properties: {name: {type: string, description: The name.}, binding: {$ref: '#/components/schemas/SecretBinding', x-go-type: '*SecretBinding'}}, examples: [{"name": "db"}]}
    SecretBinding:
      description: Limits how a secret can be used, by anybody. At least one list is required. An omitted list sets no limit.
      type: object
      additionalProperties: false
      properties:
        uses: {type: array, items: {type: string}, description: 'Any of probe (a monitor''s password, authorization or secretHeaders), switchover (Patroni''s credentials or a webhook''s key), notification, drill (a webhook''s key), certificate (a clientCertificate), ca (a ca or pin) and oidc (the client secret).'}
        destinations: {type: array, maxItems: 1000, items: {type: string}, description: 'Networks, addresses, host names or `*.DOMAIN`, each with an optional port, or exact URLs. A network or an address allows no host name.'}
      examples: [{"uses": ["probe"], "destinations": ["10.0.1.0/24:5432"]}]
    SecretUse:
      description: One place where a secret is used.
      type: object
      required: [object, use]
      properties:
        object: {type: string, description: The object that uses it.}
        use: {type: string, description: 'The kind of use, as in a binding.'}
        destination: {type: string, description: 'The URL or HOST:PORT that gets it. Absent if the object only names the secret.'}
        via: {type: string, description: The host name that Meridian's own zones resolve to this destination.}
      examples: [{"object": "pool/db", "use": "probe", "destination": "10.0.1.5:5432"}]
    SecretHolder:
      description: Somebody who could redirect a secret.
      type: object
      required: [kind, name, why]
      properties:
        kind: {type: string, description: 'One of token, user, oidc and tsig-key.'}
        name: {type: string, description: 'The name, or the group or email address of an OIDC role.'}
        id: {type: string, description: The ID of a token.}
        why: {type: string, description: 'One of admin, editor, scope (a scope grants the secret) and update-grant (the key can update the name of a destination).'}
        confined: {type: boolean, description: The holder can only choose among the destinations of the binding.}
      examples: [{"kind": "token", "name": "ci", "id": "0a1b2c3d", "why": "editor"}]
    SecretAccess:
      description: A secret with its uses and who could redirect it.
      type: object
      required: [name, uses, holders]
      properties:
        name: {type: string, description: The name.}
        binding: {$ref: '#/components/schemas/SecretBinding', x-go-type: '*SecretBinding'}
        uses: {type: array, items: {$ref: '#/components/schemas/SecretUse'}, description: Where it is used.}
        holders: {type: array, items: {$ref: '#/components/schemas/SecretHolder'}, description: Who could redirect it.}
      examples: [{"name": "db", "uses": [], "holders": [{"kind": "user", "name": "anna", "why": "admin"}]}]
    SecretAccessList:
      description: All secrets with who could redirect them.
      type: object
      required: [items, enforced]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/SecretAccess'}, description: Sorted by name.}
        enforced: {type: boolean, description: 'False below feature level 12, where any editor can redirect any secret.'}
      examples: [{"items": [], "enforced": true}]
    SecretList: {description: 'The names of all secrets.', type: object, required: [items], properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/SecretName'}}}, examples: [{"items": [{"name": "db"}]}]}
    Revision:
      type: object
      examples: [{"revision": 17, "at": "2026-11-26T10:00:00Z", "actor": "0a1b2c3d", "actorName": "ci", "kind": "config.put", "reason": "more capacity in Frankfurt", "objects": 1, "rollback": true, "seq": 42}]
      description: A change that created a revision.
      required: [revision, at, kind, seq]
      properties:
        revision: {type: integer, format: uint64, description: The revision number., examples: [17]}
        at: {type: string, format: date-time, description: 'The time, by the cluster''s clock.'}
        actor: {type: string, description: 'A token ID, a user, or a node for the leader''s automatic changes.', examples: [0a1b2c3d]}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        kind: {type: string, description: The kind of change., examples: [config.put]}
        object: {type: string, description: 'The affected object, if there is just one.', examples: [zone/example.com]}
        objectName: {type: string, description: 'The name of the token, if the object is one.', examples: [ci]}
        action: {type: string, description: 'The action of the control, if the change affects exactly one.', examples: [drain]}
        target: {type: string, description: 'The target of the control, if the change affects exactly one.', examples: [region/eu-central]}
        scheduled: {type: boolean, description: The change created a control that starts later.}
        practice: {type: boolean, description: The change belongs to a practice run of a drill.}
        routine: {type: string, description: 'The kind of routine work that the change is, if any: `registration` for a server that comes or goes, and `renewal` for the challenge of a certificate.', examples: [registration]}
        reason: {type: string, description: The reason given., examples: ['CHG-4711, more capacity in Frankfurt']}
        summary: {type: string, description: 'What it changed in the configuration or the zones, or what a drill or a real failover did, in one line. Absent for other changes, and if it was too large to keep.', examples: ['changed pool web: endpoints[a].weight from 1 to 2']}
        objects: {type: integer, description: How many objects it changed., examples: [3]}
        rollback: {type: boolean, description: Whether you can roll back past this revision. False if the change was too large to keep.}
        undo: {type: boolean, description: 'The revision changed the configuration or a zone, so it can be undone unless a later revision conflicts.'}
        seq: {type: integer, format: uint64, description: The sequence number of its audit log entry., examples: [42]}
    RevisionPage:
      type: object
      examples: [{"items": [{"revision": 17, "at": "2026-11-26T10:00:00Z", "actor": "0a1b2c3d", "actorName": "ci", "kind": "config.put", "reason": "more capacity in Frankfurt", "objects": 1, "rollback": true, "seq": 42}], "current": 17, "oldest": 1}]
      description: Revisions, newest first.
      required: [items, current, oldest]
      properties:
        items: {type: array, description: The revisions., items: {$ref: '#/components/schemas/Revision'}}
        current: {type: integer, format: uint64, description: The current revision.}
        oldest: {type: integer, format: uint64, description: The oldest revision that a rollback can reach.}
        next: {type: integer, format: uint64, description: 'Pass this as `before` to get the next page. Absent on the last page.'}
        beginsAt: {type: string, format: date-time, description: 'The time before which revisions have expired. Present only on the last page, and only if some have.'}
    RevisionDiff:
      type: object
      examples: [{"from": 16, "to": 17, "changes": [{"op": "change", "object": "service/www.example.com", "field": "ttl", "old": "30", "new": "20"}]}]
      description: The differences between two revisions.
      required: [from, to, changes]
      properties:
        from: {type: integer, format: uint64, description: The earlier revision., examples: [16]}
        to: {type: integer, format: uint64, description: The later revision., examples: [17]}
        revision: {$ref: '#/components/schemas/Revision'}
        changes: {type: array, description: 'Up to 1,000 differences: the configuration first, then zones. If there are more, deletions come first. For zones, `field` is a name and type, and `old` and `new` are a TTL and records.', items: {$ref: '#/components/schemas/Edit'}}
        more: {type: integer, description: The number of entries not listed.}
    AuditEntry:
      type: object
      examples: [{"seq": 42, "index": 90, "at": "2026-11-26T10:00:00Z", "actor": "0a1b2c3d", "actorName": "ci", "from": "192.0.2.7", "kind": "config.put", "revision": 17, "edits": [{"op": "change", "object": "service/www.example.com", "field": "ttl", "old": "30", "new": "20"}], "hash": "5b1f"}]
      description: What one change did, who made it and why.
      required: [seq, index, at, kind, edits, hash]
      properties:
        seq: {type: integer, format: uint64, description: 'The sequence number, starting at 1.', examples: [42]}
        index: {type: integer, format: uint64, description: The Raft index.}
        at: {type: string, format: date-time, description: 'The time, by the cluster''s clock.'}
        actor: {type: string, description: 'A token ID, a user, or a node for the leader''s automatic changes.', examples: [0a1b2c3d]}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        from: {type: string, description: 'The request''s source address, or for `local/root` the node and the claimed user.', examples: [192.0.2.7]}
        request: {type: string, description: The request's Idempotency-Key., examples: [5f2a8c1e-7e0b-4a4e-9a49-0d0a6f0a7d11]}
        kind: {type: string, description: The kind of change., examples: [control.put]}
        object: {type: string, description: 'The affected object, if there is just one.', examples: [region/us-east]}
        objectName: {type: string, description: 'The name of the token, if the object is one.', examples: [ci]}
        action: {type: string, description: 'The action of the control, if the change affects exactly one.', examples: [drain]}
        target: {type: string, description: 'The target of the control, if the change affects exactly one.', examples: [region/eu-central]}
        scheduled: {type: boolean, description: The change created a control that starts later.}
        practice: {type: boolean, description: The change belongs to a practice run of a drill.}
        summary: {type: string, description: 'What it did to a drill or a real failover, in one line. Absent for other changes.', examples: ['failover d17 (leave-us) drained region/us-east; started by ci']}
        reason: {type: string, description: The reason given., examples: [maintenance]}
        override: {type: array, description: The safety rules that were overridden., items: {type: string}, examples: [[keep-two]]}
        forced: {type: boolean, description: 'It drained with `force`. Recorded from feature level 21.'}
        revision: {type: integer, format: uint64, description: 'The revision created, if any.', examples: [17]}
        refused: {type: string, description: Why the change was rejected. Absent if it was applied.}
        code: {type: string, description: 'A stable code for `refused`. Absent if that was stored below feature level 12.', examples: [unsafe]}
        edits: {type: array, description: 'Up to 100 edits, field by field.', items: {$ref: '#/components/schemas/Edit'}}
        more: {type: integer, description: The number of entries not listed.}
        omitted: {type: integer, description: The number of changed objects left out because the change was too large.}
        missed: {type: integer, description: 'The number of rejections before this entry that were not logged. The log keeps at most 2,000 rejections, so that they cannot crowd out applied changes.', x-default: 0}
        hash: {type: string, description: The hex SHA-256 of the previous hash and this entry.}
    AuditPage:
      type: object
      examples: [{"items": [{"seq": 42, "index": 90, "at": "2026-11-26T10:00:00Z", "actor": "0a1b2c3d", "actorName": "ci", "from": "192.0.2.7", "kind": "config.put", "revision": 17, "edits": [{"op": "change", "object": "service/www.example.com", "field": "ttl", "old": "30", "new": "20"}], "hash": "5b1f"}], "head": {"seq": 42, "hash": "5b1f"}, "first": 1}]
      description: A page of the audit log, newest first.
      required: [items, head, first]
      properties:
        items: {type: array, description: The entries., items: {$ref: '#/components/schemas/AuditEntry'}}
        head: {$ref: '#/components/schemas/AuditHead'}
        first: {type: integer, format: uint64, description: 'The entry from which the log is complete. `items` may have older ones, with gaps between them.'}
        beginsAt: {type: string, format: date-time, description: 'The time of the entry `first`. Present only if the search reached back beyond it, to where entries may be missing.'}
        base: {type: string, description: The hash of the entry before `first`; absent when there was none.}
        next: {type: integer, format: uint64, description: 'Pass this as `before` to get the next page. Absent on the last page.'}
    AuditHead:
      type: object
      examples: [{"seq": 42, "hash": "5b1f"}]
      description: The head of the audit log. Store it elsewhere to detect truncation later.
      required: [seq, hash]
      properties:
        seq: {type: integer, format: uint64, description: The newest entry; 0 when there is none., examples: [42]}
        hash: {type: string, description: The hash of the newest entry.}
    Role:
      type: string
      enum: [node, viewer, operator, editor, admin, drain-status, observer, agent, sidecar]
      description: >-
        viewer: read everything except tokens, and preview changes.
        operator: also drain, resume, probe, and report latency, load and signals.
        editor: also change the configuration and zones.
        admin: also manage tokens, secrets and members.
        node: only join the cluster.
        agent: only join the cluster as an agent.
        drain-status: only ask whether an endpoint is drained.
        observer: also send observations and, only within its scopes, loads.
        sidecar: only report and ask within its scopes, and add, drain and remove the servers of its fleet.
    Scopes:
      type: array
      minItems: 1
      description: >-
        Limits what an operator or editor can change.
        Reading is never limited.
        Without scopes, only the role applies.
        Write `KIND/NAME`, where the kind is zone (its records), service (a steered name), region (with its availability zones and endpoints) or pool (with its endpoints).
        `KIND/*` matches all of a kind.
        `zone/*.example.com` and `service/*.example.com` match names below example.com, but not example.com itself.
        `region/us-*` and `pool/us-*` match by prefix.
        `secret/NAME` and `secret/db-*` let the caller use those secrets.
        From feature level 17, `monitor/NAME` and `monitor/web-*` allow what `meridian service create --check` writes, at no faster rate, unless a pool outside the scopes uses the monitor.
        A sidecar needs a region or a pool. Its fleet has the token's name, unless it has the scope `fleet/NAME`.
        From feature level 18, `reboot/POOL` and `reboot/web-*` let a sidecar drain the servers of those pools for a reboot.
        The limit is 100 scopes, not counting those for secrets.
      items: {type: string, description: One scope., examples: [zone/example.com]}
      examples: [[zone/example.com, service/www.example.com]]
    NodeAct:
      type: object
      description: An entry in a node's local audit log.
      required: [at, kind, call]
      properties:
        at: {type: string, format: date-time, description: 'The time, by the node''s clock.'}
        kind: {type: string, enum: [refused, break-glass, backup, passphrase], description: 'A rejected request, a break-glass action, or a backup or a reading of its passphrase that is not in the audit log of the cluster.'}
        actor: {type: string, description: 'The caller, if known.', examples: [break-glass/ns1]}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        call: {type: string, description: Method and path., examples: [POST /api/v1/controls]}
        peer: {type: string, description: The request's source address., examples: ['127.0.0.1:40112']}
        text: {type: string, description: 'The action, or the kind of error.', examples: [forbidden]}
        missed: {type: integer, description: The number of earlier rejections dropped because there were too many., x-default: 0}
      examples: [{"at": "2026-01-02T03:04:05Z", "kind": "refused", "actor": "0a1b2c3d", "call": "POST /api/v1/controls", "peer": "192.0.2.7:40112", "text": "forbidden"}]
    NodeAudit:
      description: The node's local audit log.
      type: object
      required: [items]
      properties:
        items: {type: array, description: 'The latest 1,000 entries, newest first.', items: {$ref: '#/components/schemas/NodeAct'}}
        more: {type: boolean, description: '`limit` left out older items.'}
        full: {type: boolean, description: 'The history has reached its limit, so older items may be missing.'}
      examples: [{"items": [{"at": "2026-01-02T03:04:05Z", "kind": "refused", "actor": "0a1b2c3d", "call": "POST /api/v1/controls", "peer": "192.0.2.7:40112", "text": "forbidden"}]}]
    User:
      description: A user who logs in with a password.
      type: object
      required: [name, role, disabled, sessions]
      properties:
        name: {type: string, description: The log-in name., examples: [anna]}
        role: {$ref: '#/components/schemas/Role'}
        scopes: {$ref: '#/components/schemas/Scopes'}
        disabled: {type: boolean, description: The user is blocked from logging in., x-default: false}
        sessions: {type: integer, description: 'The number of open sessions, 0 to 10.', examples: [1]}
        createdAt: {type: string, format: date-time, description: When the user was created.}
        createdBy: {type: string, description: Who created the user., examples: [0a1b2c3d]}
        createdByName: {type: string, description: 'The name of the token, if `createdBy` is one.', examples: [ci]}
        passwordAt: {type: string, format: date-time, description: When the password was last set.}
      examples: [{"name": "anna", "role": "editor", "scopes": ["zone/example.com"], "disabled": false, "sessions": 1, "createdAt": "2026-01-02T03:04:05Z", "createdBy": "0a1b2c3d", "passwordAt": "2026-01-02T03:04:05Z"}]
    UserList:
      description: 'All users.'
      type: object
      required: [items]
      properties: {items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/User'}}}
      examples: [{"items": [{"name": "anna", "role": "editor", "scopes": ["zone/example.com"], "disabled": false, "sessions": 1, "createdAt": "2026-01-02T03:04:05Z", "createdBy": "0a1b2c3d", "passwordAt": "2026-01-02T03:04:05Z"}]}]
    Password: {type: string, minLength: 12, maxLength: 1024, description: 'At least 12 characters and at most 1,024 bytes.', examples: [correct horse battery]}
    UserWrite:
      description: A user to create.
      type: object
      additionalProperties: false
      required: [name, role, password]
      properties:
        name: {type: string, description: 'Letters, digits, dots, dashes and underscores.', examples: [anna]}
        role: {$ref: '#/components/schemas/Role', description: Any role except node.}
        scopes: {$ref: '#/components/schemas/Scopes'}
        disabled: {type: boolean, description: The user is blocked from logging in., x-default: false}
        password: {$ref: '#/components/schemas/Password'}
      examples: [{"name": "anna", "role": "editor", "scopes": ["zone/example.com"], "password": "correct horse battery"}]
    UserUpdate:
      description: Changes to a user. Omitted fields stay unchanged.
      type: object
      additionalProperties: false
      properties:
        name: {type: string, description: Must match the path., examples: [anna]}
        role: {$ref: '#/components/schemas/Role', description: Any role except node.}
        scopes: {$ref: '#/components/schemas/Scopes', description: The new scopes. Requires role.}
        disabled: {type: boolean, x-go-type-skip-optional-pointer: false, description: The user is blocked from logging in.}
        password: {$ref: '#/components/schemas/Password'}
      examples: [{"disabled": true}]
    LoginMethods:
      type: object
      description: The ways to log in besides a token.
      required: [password, oidc]
      properties:
        password: {type: boolean, description: At least one enabled user exists.}
        oidc: {type: boolean, description: Single sign-on is configured.}
      examples: [{"password": true, "oidc": false}]
    LogIn:
      description: 'A log-in with a password.'
      type: object
      additionalProperties: false
      required: [user, password]
      properties:
        user: {type: string, description: The user's name., examples: [anna]}
        password: {type: string, description: The password., examples: [correct horse battery]}
      examples: [{"user": "anna", "password": "correct horse battery"}]
    CLILogin:
      description: The beginning of a command line's log-in.
      type: object
      required: [code, secret, expiresInSeconds]
      properties:
        code: {type: string, description: The code to show to the person.}
        secret: {type: string, description: 'Collects the session, and is then its credential. Show it to nobody.'}
        expiresInSeconds: {type: integer, description: How long the code is valid.}
        url: {type: string, description: 'The page for the code, on the site of the OIDC redirect URL. Absent without OIDC.'}
      examples: [{"code": "BCDF-GHJK", "secret": "mers_K3J...", "expiresInSeconds": 300, "url": "https://gtm.example.com/cli"}]

    CLICode:
      description: A code that a person has typed.
      type: object
      additionalProperties: false
      required: [code]
      properties:
        code: {type: string, description: 'The code. Case, spaces and dashes do not matter.'}
      examples: [{"code": "BCDF-GHJK"}]

    CLISecret:
      description: A request for a command line's session.
      type: object
      additionalProperties: false
      required: [secret]
      properties:
        secret: {type: string, description: The secret that came with the code.}
      examples: [{"secret": "mers_K3J..."}]

    CLIRequest:
      description: A command line's log-in that waits for approval.
      type: object
      required: [address, node, requestedAt, browserAddress]
      properties:
        address: {type: string, description: "The address that asked for the code, as the node saw it. It is `api.sock` for the node's socket, and empty if a local proxy hides it."}
        node: {type: string, description: The node that issued the code.}
        requestedAt: {type: string, format: date-time, description: When it did so.}
        browserAddress: {type: string, description: "The caller's own address, for comparison."}
      examples: [{"address": "192.0.2.7", "node": "ns1", "requestedAt": "2026-01-02T03:04:05Z", "browserAddress": "192.0.2.7"}]

    Holdings:
      description: The ways into the cluster that a person has or may have.
      type: object
      required: [sessions, tokens, untraced, users]
      properties:
        sessions: {type: integer, description: The number of the person's open sessions.}
        tokens: {type: array, description: 'The tokens that the person created, also through other tokens.', items: {$ref: '#/components/schemas/Token'}}
        untraced:
          type: array
          description: The tokens that cannot be traced to any person. They go back to root on a node, to the bootstrap token, to another user who is deleted or disabled, or to a token that was revoked below feature level 17.
          items: {$ref: '#/components/schemas/Token'}
        users: {type: array, description: 'The users that the person created, and whose passwords the person may know.', items: {type: string}}
      examples: [{"sessions": 1, "tokens": [{"id": "0a1b2c3d", "name": "ci", "role": "editor", "expired": false}], "untraced": [], "users": []}]

    AccessEnd:
      description: A request to end a person's access.
      type: object
      additionalProperties: false
      required: [actor]
      properties:
        actor: {type: string, description: '`user/NAME`, `oidc/EMAIL` or `oidc/sub/SUBJECT`.'}
        remove: {type: boolean, description: Delete the user instead of disabling it.}
        revokeTokens: {type: boolean, description: 'Also revoke the tokens that the person created, directly or through other tokens.'}
      examples: [{"actor": "user/anna", "revokeTokens": true}]

    LogInToken:
      description: 'A log-in with a token.'
      type: object
      additionalProperties: false
      required: [token]
      properties:
        token: {type: string, description: An API token with any role but node., examples: [mer_k3J...]}
      examples: [{"token": "mer_k3J..."}]
    PasswordChange:
      description: A change of the caller's password.
      type: object
      additionalProperties: false
      required: [old, new]
      properties:
        old: {type: string, description: The current password., examples: [correct horse battery]}
        new: {$ref: '#/components/schemas/Password'}
      examples: [{"old": "correct horse battery", "new": "a better horse battery"}]
    Session:
      description: The caller's identity and session lifetime.
      type: object
      required: [actor, role]
      properties:
        actor: {type: string, description: 'The identity recorded on changes: `user/NAME`, `oidc/EMAIL`, `oidc/sub/SUBJECT` or a token ID.', examples: [user/anna]}
        actorName: {type: string, description: 'The name of the token, if the actor is one.', examples: [ci]}
        role: {$ref: '#/components/schemas/Role'}
        scopes: {$ref: '#/components/schemas/Scopes'}
        expiresAt: {type: string, format: date-time, description: The hard expiry time. Absent for a token that never expires.}
        idleUntil: {type: string, format: date-time, description: When the session expires if it stays idle. Absent for a token.}
      examples: [{"actor": "user/anna", "role": "editor", "scopes": ["zone/example.com"], "expiresAt": "2026-01-02T15:04:05Z", "idleUntil": "2026-01-02T04:04:05Z"}]
    OIDC:
      type: object
      additionalProperties: false
      description: The settings for OpenID Connect log-in.
      required: [issuer, clientID, redirectURL, roles]
      properties:
        issuer: {type: string, description: 'The issuer URL, as it appears in the provider''s tokens. Must be https, except on loopback.', examples: ['https://id.example.com']}
        clientID: {type: string, description: Meridian's client ID at the provider., examples: [meridian]}
        clientSecret: {$ref: '#/components/schemas/CredentialRef'}
        redirectURL: {type: string, description: The path /api/v1/auth/oidc/callback at the address that browsers use. Any node can serve it., examples: ['https://gtm.example.com/api/v1/auth/oidc/callback']}
        scopes: {type: array, items: {type: string}, description: 'The OAuth scopes to request. Defaults to openid, email and profile.', examples: [[openid, email, groups]]}
        groupsClaim: {type: string, description: 'The claim that holds the groups, as a string or list, from the ID token or else from UserInfo. Dots lead into a nested claim. Defaults to groups.', examples: [groups]}
        domains: {type: array, items: {type: string}, description: 'Allow only verified email addresses in these domains. By default there is no restriction, and a user without a verified address is named oidc/sub/SUBJECT.', examples: [[example.com]]}
        trustEmail: {type: boolean, x-default: false, description: 'Treat an email address as verified if email_verified is missing. Addresses marked unverified are never trusted. If the request to UserInfo fails, this does not apply, and a user whose role comes from a group in the ID token logs in as oidc/sub/SUBJECT, unless domains is set or their address would give them fewer rights.'}
        trustEmailWithoutUserInfo: {type: boolean, x-default: false, description: 'Apply `trustEmail` also if the request to UserInfo fails, as with AD FS. UserInfo can then not mark an address unverified.'}
        roles: {type: array, minItems: 1, maxItems: 100, items: {$ref: '#/components/schemas/OIDCRole'}, description: 'Role mappings. The first match wins, and users without a match are rejected.'}
      examples: [{"issuer": "https://id.example.com", "clientID": "meridian", "clientSecret": {"secret": "oidc"}, "redirectURL": "https://gtm.example.com/api/v1/auth/oidc/callback", "roles": [{"group": "dns-team", "role": "editor", "limits": ["zone/example.com"]}]}]
    CredentialRef:
      type: object
      additionalProperties: false
      description: 'A reference to a secret, which you set with PUT /secrets/{name}.'
      required: [secret]
      properties:
        secret: {type: string, description: The name., examples: [oidc]}
      examples: [{"secret": "oidc"}]
    OIDCRole:
      type: object
      additionalProperties: false
      description: Maps either a group or an email address to a role.
      required: [role]
      properties:
        group: {type: string, description: A group in the groups claim., examples: [dns-team]}
        email: {type: string, description: A verified email address., examples: [anna@example.com]}
        role: {$ref: '#/components/schemas/Role', description: Any role except node.}
        limits: {$ref: '#/components/schemas/Scopes'}
      examples: [{"group": "dns-team", "role": "editor", "limits": ["zone/example.com"]}]
    TSIGKey:
      description: A key for dynamic updates and zone transfers, without its secret.
      type: object
      required: [name, algorithm, grants, updatesPerMinute, skipReview, rolling, createdAt]
      properties:
        name: {type: string, description: The key name.}
        algorithm: {type: string, description: The HMAC algorithm.}
        grants: {type: array, items: {type: string}, description: What the key may update.}
        wideGrants: {type: array, items: {type: string}, description: 'The grants without types that also cover NS, SOA and DS, because they were made before feature level 21.'}
        updatesPerMinute: {type: integer, description: The rate limit on each node.}
        skipReview: {type: boolean, description: Review rules do not apply to the key's updates.}
        rolling: {type: boolean, description: The previous secret is still valid.}
        usedBy: {type: array, items: {type: string}, description: The objects that refer to the key.}
        createdAt: {type: string, format: date-time, description: The creation time.}
        rolledAt: {type: string, format: date-time, description: The time of the last roll.}
      examples: [{"name": "certbot", "algorithm": "hmac-sha256", "grants": ["acme:example.com"], "updatesPerMinute": 6000, "skipReview": false, "rolling": false, "createdAt": "2026-01-02T03:04:05Z"}]
    TSIGKeyList:
      description: All TSIG keys.
      type: object
      required: [items]
      properties:
        items: {type: array, description: Sorted by name., items: {$ref: '#/components/schemas/TSIGKey'}}
      examples: [{"items": [{"name": "certbot", "algorithm": "hmac-sha256", "grants": ["acme:example.com"], "updatesPerMinute": 6000, "skipReview": false, "rolling": false, "createdAt": "2026-01-02T03:04:05Z"}]}]
    TSIGKeyWrite:
      description: A TSIG key to create or import.
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, description: 'The key name, written like a host name. Both sides must use the same one.'}
        algorithm: {type: string, description: 'hmac-sha256 (the default), hmac-sha384, hmac-sha512, hmac-sha224, hmac-sha1 or hmac-md5.'}
        secret: {type: string, description: 'An existing secret of 16 to 1024 bytes, in base64. By default Meridian generates one.'}
        grants: {type: array, items: {type: string}, description: 'What the key may update; by default nothing. Each is `NAME`, `*.NAME`, `subtree:NAME` or `acme:NAME`, optionally followed by a space and comma-separated types. A new grant without types covers all but NS, SOA and DS.'}
        updatesPerMinute: {type: integer, minimum: 0, maximum: 1000000, description: 'The rate limit on each node. 0 means the default, 6000.'}
        skipReview: {type: boolean, description: 'Exempt the key''s updates from review rules, which refuse them otherwise.'}
      examples: [{"name": "dhcp", "grants": ["*.dyn.example.com A,AAAA,DHCID"]}]
    TSIGKeyEdit:
      description: Changes to a TSIG key.
      type: object
      additionalProperties: false
      properties:
        grants: {type: array, items: {type: string}, description: 'Replaces all grants. One that the key already has keeps its meaning.', x-go-type-skip-optional-pointer: false}
        updatesPerMinute: {type: integer, minimum: 0, maximum: 1000000, description: 'The rate limit on each node. 0 means the default, 6000.', x-go-type-skip-optional-pointer: false}
        skipReview: {type: boolean, description: Exempt the key's updates from review rules., x-go-type-skip-optional-pointer: false}
      examples: [{"updatesPerMinute": 60}]
    TSIGKeyRoll:
      description: The next secret of a TSIG key.
      type: object
      additionalProperties: false
      properties:
        secret: {type: string, description: 'An existing secret, in base64. By default Meridian generates one.'}
      examples: [{}]
    TSIGKeyMade:
      description: A TSIG key that has a new secret.
      type: object
      required: [name, algorithm, written]
      properties:
        name: {type: string, description: The key name.}
        algorithm: {type: string, description: The HMAC algorithm.}
        secret: {type: string, description: 'The generated secret, in base64. It is shown only once.'}
        written: {$ref: '#/components/schemas/WriteResult'}
      examples: [{"name": "certbot", "algorithm": "hmac-sha256", "secret": "k3J...", "written": {"revision": 17, "index": 42, "warnings": [], "nodes": [], "unpublished": []}}]
    Token:
      description: A token's metadata.
      type: object
      required: [id, name, role, expired]
      properties:
        id: {type: string, description: 'The token ID: the first characters of its hash.', examples: [0a1b2c3d]}
        name: {type: string, description: The token name., examples: [ci]}
        role: {$ref: '#/components/schemas/Role'}
        scopes: {$ref: '#/components/schemas/Scopes'}
        createdAt: {type: string, format: date-time, description: The creation time. Absent for the bootstrap token.}
        createdBy: {type: string, description: 'Who created it: a token ID or a user.'}
        createdByName: {type: string, description: 'The name of the token, if `createdBy` is one.', examples: [ci]}
        expiresAt: {type: string, format: date-time, description: The expiry time. Absent if the token never expires.}
        expired: {type: boolean, description: The token has expired.}
        admits: {type: string, description: 'Who can join with the token: `members` (nodes and agents) or `agents`. Absent if nobody can, as after a rekey.', examples: [agents]}
      examples: [{"id": "0a1b2c3d", "name": "ci", "role": "editor", "expired": false}]
    TokenList: {description: 'All tokens.', type: object, required: [items], properties: {items: {type: array, description: Sorted by ID., items: {$ref: '#/components/schemas/Token'}}}, examples: [{"items": [{"id": "0a1b2c3d", "name": "ci", "role": "editor", "expired": false}]}]}
    TokenWrite:
      description: A token to create.
      type: object
      additionalProperties: false
      required: [name, role]
      properties:
        name: {type: string, description: A name that describes the token's purpose. Must be unique among valid tokens., examples: [ci]}
        role: {$ref: '#/components/schemas/Role'}
        scopes: {$ref: '#/components/schemas/Scopes'}
        expiresIn: {$ref: '#/components/schemas/Duration', description: 'The lifetime, 1 minute to 10 years. By default the token never expires.'}
      examples: [{"name": "ci", "role": "editor", "expiresIn": "720h"}]
    TokenMade:
      description: A newly created token.
      type: object
      required: [token, id, written]
      properties:
        token: {type: string, description: The token value. It is shown only once., examples: [mer_k3J...]}
        id: {type: string, description: The token ID.}
        expiresAt: {type: string, format: date-time, description: The expiry time. Absent if the token never expires.}
        written: {$ref: '#/components/schemas/WriteResult'}
      examples: [{"token": "mer_k3J...", "id": "0a1b2c3d", "written": {"revision": 17, "index": 42, "warnings": [], "nodes": [{"node": "ns1", "id": "6f1c", "reachable": true, "publishedAt": "2026-01-02T03:04:05Z"}], "unpublished": []}}]
    VacatedRegion:
      type: object
      description: A region that has lost all its clients of a service.
      required: [region, state]
      properties:
        region: {type: string, description: The region., examples: [us-east]}
        state: {type: string, description: '`down` if failures alone keep its clients away, and otherwise `drained`.', examples: [down]}
      examples: [{"region": "us-east", "state": "down"}]
    Answers:
      type: object
      description: Where clients go, worldwide. Shares range from 0 to 1.
      required: [services, leftOut, countries, regions, nothing, index]
      properties:
        service: {type: string, examples: [www.example.com], description: The requested service.}
        type: {type: string, examples: [A], description: 'The record type. When services are combined, each uses its first type, A before AAAA.'}
        inside: {type: boolean, description: Whether these are the answers for the service's inside sources.}
        services: {type: integer, description: The number of services included.}
        leftOut: {type: integer, description: 'The number of services left out. One request evaluates at most 4,000,000 answers across client classes.'}
        countries: {type: array, items: {$ref: '#/components/schemas/CountryAnswers'}, description: 'The countries, largest weight first.'}
        regions: {type: array, items: {$ref: '#/components/schemas/AnswerShare'}, description: 'Each region''s share of all clients, largest first.'}
        endpoints: {type: array, items: {$ref: '#/components/schemas/AnswerShare'}, description: 'Each endpoint''s share of all clients, for up to 200 endpoints. Requires service.'}
        more: {type: integer, description: The number of entries not listed.}
        nothing: {type: number, format: double, minimum: 0, maximum: 1, description: The share of clients that get no answer.}
        sources: {type: array, items: {type: string}, description: 'The sources of the clients'' weights, best first: `requests`, `queries` or `population`.'}
        assumed: {type: array, items: {type: string}, description: The assumptions applied.}
        unmonitored: {type: array, items: {type: string}, description: 'The endpoints that are assumed to be down, but have no monitor, and so keep their clients.'}
        vacated: {type: array, items: {$ref: '#/components/schemas/VacatedRegion'}, description: 'With assume: the regions that get no clients, and would get some if nothing were down or drained.'}
        draft: {type: string, description: The draft that was simulated.}
        difference: {$ref: '#/components/schemas/Effect', description: 'How the answers differ from the current ones. Requires service, plus assume or draft.'}
        index: {type: integer, format: uint64, description: The Raft index of the state used for this response.}
      examples: [{"service": "www.example.com", "type": "A", "services": 1, "leftOut": 0, "countries": [{"country": "DE", "weight": 0.03, "distribution": [{"endpoint": "endpoint/web-eu/a", "region": "eu-central", "probability": 1}]}], "regions": [{"region": "eu-central", "probability": 0.6}, {"region": "us-east", "probability": 0.4}], "nothing": 0, "index": 42}]
    CountryAnswers:
      type: object
      description: Where one country's clients go.
      required: [country, weight, distribution]
      properties:
        country: {type: string, description: 'ISO 3166-1 alpha-2; empty where it is not known.', examples: [DE]}
        weight: {type: number, format: double, minimum: 0, maximum: 1, description: The country's share of all clients.}
        distribution: {type: array, items: {$ref: '#/components/schemas/AnswerShare'}, description: 'Up to 32 destinations, largest first. Any remaining share gets no answer or is not listed.'}
        more: {type: integer, description: The number of entries not listed.}
      examples: [{"country": "DE", "weight": 0.03, "distribution": [{"endpoint": "endpoint/web-eu/a", "region": "eu-central", "probability": 1}]}]
    AnswerShare:
      type: object
      description: The share of an endpoint or region. Endpoints in the same answer split it equally.
      required: [region, probability]
      properties:
        endpoint: {type: string, description: The endpoint ID., examples: [endpoint/web-eu/a]}
        region: {type: string, description: The region. Empty if there is none., examples: [eu-central]}
        probability: {type: number, format: double, minimum: 0, maximum: 1, description: 'The share of the country''s clients, or of all clients.'}
      examples: [{"endpoint": "endpoint/web-eu/a", "region": "eu-central", "probability": 1}]
    Explanation:
      type: object
      description: A client's DNS answer and the reasons for it.
      required: [distribution, ttl, scope, reasons, index]
      properties:
        result: {type: string, enum: [answer, nodata, static, nxdomain, refused, servfail], description: 'answer: a steered answer. nodata: no records of that type. static: records from the zone. nxdomain: no such name. refused: not in any zone on this node. servfail: writers are declined (`unconfirmed: refuse`).'}
        distribution:
          description: The possible answers and their probabilities.
          type: array
          items:
            type: object
            required: [answers, probability]
            properties:
              answers: {type: array, items: {type: string}, description: Record data in master file format.}
              probability: {type: number, format: double, minimum: 0, maximum: 1, description: 'The probability of this answer, 0 to 1. The probabilities add up to 1.'}
              endpoints: {type: array, items: {type: string}, description: The endpoints in the answer.}
              regions: {type: array, items: {type: string}, description: The regions of those endpoints.}
        dnssec: {$ref: '#/components/schemas/ExplainedDnssec', description: Absent if the zone is unsigned.}
        side: {type: string, examples: [inside], description: 'Which tree answers: `inside` or `outside`. Absent if the service has no `inside`.'}
        sticky: {type: string, description: The endpoints assigned to this sticky client.}
        ttl: {type: integer, format: uint32, description: Seconds.}
        scope: {type: integer, description: 'SCOPE PREFIX-LENGTH of the answer (RFC 7871), in bits.'}
        reasons: {type: array, items: {type: string}, description: 'A readable, step-by-step explanation.'}
        index: {type: integer, format: uint64, description: The Raft index of the state used for this response.}
      examples: [{"name": "www.example.com", "type": "A", "client": "91.10.0.1/32", "result": "answer", "distribution": [{"answers": ["198.51.100.1"], "probability": 1, "endpoints": ["endpoint/web-eu/a"], "regions": ["eu-central"]}], "ttl": 30, "scope": 16, "reasons": ["nearest: web-eu"], "index": 42}]
    ExplainedDnssec:
      type: object
      description: How an answer is signed. For a negative answer, the times are those of the SOA record's signature.
      required: [state, chain]
      properties:
        state: {type: string, description: 'The DNSSEC state of the zone, or presigned if its primary signs it.'}
        waiting: {type: string, description: What the zone is waiting for.}
        denial: {type: string, description: 'nsec, nsec3 or compact.'}
        chain: {type: array, items: {type: string}, description: The chain of trust from the parent to the answer.}
        keys: {type: array, items: {$ref: '#/components/schemas/ZoneKey'}, description: The keys of the zone.}
        validFrom: {type: string, format: date-time, description: The inception of the signature.}
        validUntil: {type: string, format: date-time, description: The expiration of the signature.}
        renewsAt: {type: string, format: date-time, description: When the nodes replace the signature.}
        parent: {$ref: '#/components/schemas/DnssecParent', description: What the parent last said.}
      examples: [{"state": "secure", "denial": "nsec", "chain": ["the parent has the DS of key 3613", "key 3613 signs the DNSKEY set", "key 3613 signs the answer"]}]
    Where:
      type: object
      description: The location of an IP address and the source of that data.
      required: [address, network]
      properties:
        address: {type: string, description: The requested address.}
        country: {type: string, description: ISO 3166-1 alpha-2., examples: [DE]}
        continent: {type: string, description: 'AF, AN, AS, EU, NA, OC or SA.', examples: [EU]}
        subdivision: {type: string, description: 'ISO 3166-2 without the country, or a name where the data has no code.', examples: [VA]}
        city: {type: string, description: Name in English.}
        point:
          type: object
          x-go-type-skip-optional-pointer: false # a point of 0, 0 is one
          description: The coordinates of the city, or the country's population-weighted center.
          required: [lat, lon]
          properties:
            lat: {type: number, format: double, minimum: -90, maximum: 90, description: Degrees north.}
            lon: {type: number, format: double, minimum: -180, maximum: 180, description: Degrees east.}
        asn: {type: integer, format: uint32, minimum: 1, description: 'The AS number. Requires an ASN database (`geo.asn`).'}
        network: {type: string, description: The widest prefix around the address that has the same location in the database., examples: [91.0.0.0/10]}
        override: {type: string, description: The prefix or AS number of the override used instead of the database., examples: [192.0.2.0/24, AS64500]}
        database: {$ref: '#/components/schemas/GeoSource', description: The database. Absent if none is loaded.}
        asnDatabase: {$ref: '#/components/schemas/GeoSource', description: The ASN database. Absent if none is loaded.}
      examples: [{"address": "91.10.0.1", "country": "DE", "continent": "EU", "point": {"lat": 50.9, "lon": 9.6}, "network": "91.10.0.0/15"}]
    City:
      type: object
      description: A city from the built-in list.
      required: [name, country, lat, lon, population, client]
      properties:
        name: {type: string, description: The name as GeoNames spells it.}
        country: {type: string, description: The ISO 3166-1 alpha-2 code.}
        subdivision: {type: string, description: 'The state, for cities in the US.', examples: [OR]}
        lat: {type: number, format: double, description: Degrees north.}
        lon: {type: number, format: double, description: Degrees east.}
        population: {type: integer, description: The number of inhabitants.}
        client: {type: string, description: The value to pass as `client` to `/explain`.}
      examples: [{"name": "Berlin", "country": "DE", "lat": 52.52, "lon": 13.41, "population": 3426354, "client": "city/DE/Berlin"}]
    CityList:
      type: object
      description: The result of a city search.
      required: [items]
      properties:
        items: {type: array, description: Best match first., items: {$ref: '#/components/schemas/City'}}
      examples: [{"items": [{"name": "Berlin", "country": "DE", "lat": 52.52, "lon": 13.41, "population": 3426354, "client": "city/DE/Berlin"}]}]
    PointList:
      type: object
      description: The coordinates of all regions.
      required: [items]
      properties:
        items:
          type: array
          description: Sorted by name.
          items: {$ref: '#/components/schemas/RegionPoint'}
      examples: [{"items": [{"region": "us-east", "lat": 38.9, "lon": -77.4}]}]
    RegionPoint:
      type: object
      description: The coordinates of a region.
      required: [region, lat, lon]
      properties:
        region: {type: string, description: The name., examples: [us-east]}
        lat: {type: number, format: double, minimum: -90, maximum: 90, description: Degrees north.}
        lon: {type: number, format: double, minimum: -180, maximum: 180, description: Degrees east.}
      examples: [{"region": "us-east", "lat": 38.9, "lon": -77.4}]
    GeoSource:
      type: object
      description: A source of geographic data.
      required: [name, type, kind, built, attribution, link, networks]
      properties:
        name: {type: string, description: The file name., examples: [GeoLite2-City.mmdb]}
        type: {type: string, description: The database type declared in the file., examples: [GeoLite2-City]}
        kind: {type: string, enum: [city, country, asn], description: The level of detail.}
        subdivisions: {type: boolean, description: 'Whether this is the built-in data with the states and provinces of the largest countries. Its kind is `country`.'}
        built: {type: string, format: date-time, description: When the database was built.}
        attribution: {type: string, description: The attribution that the license requires you to display.}
        link: {type: string, description: The link for the attribution.}
        networks: {type: integer, description: The number of networks in the database.}
      examples: [{"name": "GeoLite2-City.mmdb", "type": "GeoLite2-City", "kind": "city", "built": "2026-01-02T00:00:00Z", "attribution": "IP geolocation by MaxMind", "link": "https://www.maxmind.com", "networks": 3700000}]
    EndpointHealth:
      type: object
      description: An endpoint's health as this node sees it.
      required: [endpoint, pool, region, measured, effective, state, checks]
      properties:
        endpoint: {type: string, examples: [endpoint/web-us-east/a], description: The endpoint ID.}
        pool: {type: string, description: The endpoint's pool.}
        region: {type: string, description: The endpoint's region.}
        measured: {$ref: '#/components/schemas/Status', description: The status according to the verdicts.}
        effective: {type: string, enum: [up, down, unknown, drained], description: 'The status used for answers, after applying failure domains, island mode and controls.'}
        state: {$ref: '#/components/schemas/EndpointState'}
        why: {type: string, description: 'Why the effective status does not follow from the verdicts alone: a failure domain, a control, the panic threshold, a failure rate, no leader or no monitor. It also names dead addresses.'}
        since: {type: string, format: date-time, description: When the measured status last changed.}
        controls: {type: array, description: The IDs of the controls on the endpoint., items: {type: string}}
        checks: {type: array, description: One check per monitor. Empty if the endpoint has no monitor., items: {$ref: '#/components/schemas/CheckHealth'}}
        failureRate: {type: integer, minimum: 0, maximum: 100, x-go-type-skip-optional-pointer: false, description: 'The percentage of the endpoint''s recent probes that failed: the median across vantages, under the monitor that finds the most. Absent if it has not been measured, or if the endpoint is down and not unreliable.'}
        poolFailureRate: {type: integer, minimum: 0, maximum: 100, x-go-type-skip-optional-pointer: false, description: 'The same for its pool, apart from endpoints that are steadily down.'}
        unreliable: {type: string, description: '`endpoint` or `pool` while the cluster finds that unreliable, and until it has all its clients back.', examples: [pool]}
        role: {$ref: '#/components/schemas/DatabaseRole', description: The database role seen by most vantages.}
        writers: {type: boolean, description: 'The endpoint is the pool''s primary, which branches with `role: primary` serve, whatever role it reports now.'}
        warning: {type: string, description: 'Why this node''s probes may say nothing about the endpoint, such as a redirect to a name that is steered elsewhere.'}
        lagging: {type: boolean, description: The replica lags more than its monitor allows.}
        lag: {$ref: '#/components/schemas/Duration', description: 'The median replica lag across vantages, if known.'}
        resolved: {$ref: '#/components/schemas/ResolvedName'}
        addresses: {type: array, description: 'Its addresses, or its hostname followed by the addresses that this resolves to.', items: {type: string}}
        addressHealth: {type: array, description: 'The health of each address, if the endpoint has several or flattens a hostname. Needs feature level 15.', items: {$ref: '#/components/schemas/AddressHealth'}}
        cause: {type: string, description: 'Why its probes fail. A list gives the kind of failure that most vantages report, and a single endpoint the latest error in full.', examples: [connection refused]}
        requests: {$ref: '#/components/schemas/LoggedRequests'}
        degradedSince: {type: string, format: date-time, description: 'When it began to fail its requests or lost an address, if it is degraded for that.'}
        drainedSince: {type: string, format: date-time, description: 'When its drain began, if it is drained.'}
        drainReason: {type: string, description: The reason given for that drain.}
        label: {$ref: '#/components/schemas/StateLabel', x-go-type: '*StateLabel'}
      examples: [{"endpoint": "endpoint/web-us-east/a", "pool": "web-us-east", "region": "us-east", "measured": "down", "effective": "down", "state": "down", "checks": [{"check": "web-us-east/a@web", "monitor": "web", "verdict": {"check": "web-us-east/a@web", "status": "down", "since": 1767323045000000000, "revision": 1, "ramp": 100, "ballots": [{"vantage": "ns1", "status": "down", "error": "connection refused"}]}, "reports": [{"vantage": "ns1", "status": "down", "fresh": true, "cause": "refused", "age": "1s"}]}]}]
    AddressHealth:
      type: object
      description: The health of one of an endpoint's addresses.
      required: [address, status]
      properties:
        address: {type: string, description: The IP address.}
        status: {$ref: '#/components/schemas/Status', description: 'Its status. `unknown` if it has no verdict or is unverified.'}
        unverified: {type: boolean, description: 'It has never passed a probe, or too few vantages can probe it. `cause` says if that keeps it out of the answers.'}
        since: {type: string, format: date-time, description: When the status last changed.}
        cause: {type: string, description: Why it is down or unverified.}
      examples: [{"address": "2001:db8::10", "status": "down", "cause": "connection refused"}]
    DatabaseRole:
      type: string
      enum: [primary, replica]
      description: The role of a database server. The primary accepts writes.
    Standing:
      type: object
      description: A database server's role according to a majority of vantages.
      properties:
        role: {$ref: '#/components/schemas/DatabaseRole', description: The role. Absent if none is observed.}
        decided: {type: boolean, description: 'The cluster manager (Patroni, or a majority of Sentinels) confirms the role.'}
        lagging: {type: boolean, description: The replica's lag is unknown or more than its monitor allows.}
        hidden: {type: boolean, description: 'The replica gets no readers. It has Patroni''s noloadbalance tag, or the monitor asks for a synchronous standby and it is not one.'}
        router: {type: boolean, description: 'The server is a router, such as mongos, and has no role.'}
        multiPrimary: {type: boolean, description: 'The primary is a member of a Galera cluster, all of whose members accept writes.'}
        donor: {type: boolean, description: 'The Galera member is not synced, usually because it is copying its data to another. Writers prefer a synced member.'}
        assumed: {type: boolean, description: 'The primary may be a writable replica. The monitor''s user lacks REPLICA MONITOR on MariaDB, or REPLICATION CLIENT on MySQL.'}
        term: {type: integer, format: uint64, description: 'The timeline or epoch, which increases with each promotion. Absent if not reported.'}
        cluster: {type: integer, format: uint64, description: Identifies the database cluster. Absent if not reported.}
      examples: [{"role": "replica"}]
    ResolvedName:
      type: object
      description: 'The addresses that the vantages resolved for an external host name with `resolve: flatten`.'
      required: [name, addresses, ttl]
      properties:
        name: {type: string, description: 'The name resolved: the host name, or the end of its CNAME chain in Meridian''s zones.', examples: [db.example.net]}
        addresses: {type: array, items: {type: string}, description: The addresses served. Empty until the first successful resolution.}
        ttl: {type: integer, format: uint32, description: The TTL of the addresses in seconds. Answers use the service's TTL if it is lower.}
        since: {type: string, format: date-time, description: When the addresses or TTL last changed.}
        failingSince: {type: string, format: date-time, description: When resolution started failing for at least half of the vantages. The last known addresses stay in use.}
        problem: {type: string, description: Why resolution is failing.}
      examples: [{"name": "db.example.net", "addresses": ["192.0.2.7"], "ttl": 60, "since": "2026-01-02T03:04:05Z"}]
    EndpointState:
      type: string
      enum: [up, degraded, down, drained, unknown]
      description: A more detailed form of `effective`. degraded means up, but regaining its clients, unreliable, failing a monitor or most requests, or with a dead address. A healthy replica is up, even if its monitor requires the primary and answers exclude it.
    StateLabel:
      type: object
      description: A state in words that give both what the probes find and what a drain, forced state or simulated outage does. Absent where the state says it all.
      required: [text, tone, drainedUp, drainedDown]
      properties:
        text: {type: string, description: 'The words, which may change between releases.'}
        tone: {$ref: '#/components/schemas/EndpointState', description: The state to draw it with.}
        drainedUp: {type: integer, description: The number of drained endpoints that pass their probes.}
        drainedDown: {type: integer, description: The number of drained endpoints that are down.}
      examples: [{"text": "down, and kept out by failover d281", "tone": "down", "drainedUp": 0, "drainedDown": 1}]
    HealthCounts:
      type: object
      description: How many endpoints are in each state.
      required: [up, degraded, down, drained, unknown]
      properties:
        up: {type: integer, description: Fully up.}
        degraded: {type: integer, description: 'Up, but impaired. See `EndpointState`.'}
        down: {type: integer, description: Down.}
        drained: {type: integer, description: Drained.}
        unknown: {type: integer, description: Health is unknown.}
      examples: [{"up": 3, "degraded": 0, "down": 1, "drained": 0, "unknown": 0}]
    PoolHealth:
      type: object
      description: The health of a pool's endpoints in one region.
      required: [pool, region, counts, unchecked]
      properties:
        pool: {type: string, description: The pool.}
        region: {type: string, description: The region. Empty if there is none.}
        counts: {$ref: '#/components/schemas/HealthCounts'}
        state: {$ref: '#/components/schemas/EndpointState', description: 'The state of these endpoints together.'}
        poolState: {$ref: '#/components/schemas/EndpointState', description: 'The state of the whole pool. It is down or drained if it has fewer usable endpoints than `minAvailable`.'}
        regionState: {$ref: '#/components/schemas/EndpointState', description: 'The state of the whole region, over all pools.'}
        label: {$ref: '#/components/schemas/StateLabel', x-go-type: '*StateLabel', description: 'What `state` leaves unsaid.'}
        poolLabel: {$ref: '#/components/schemas/StateLabel', x-go-type: '*StateLabel', description: 'What `poolState` leaves unsaid.'}
        regionLabel: {$ref: '#/components/schemas/StateLabel', x-go-type: '*StateLabel', description: 'What `regionState` leaves unsaid.'}
        unchecked: {type: integer, description: The number of unknown endpoints that have no monitor.}
        since: {type: string, format: date-time, description: 'When the state of an endpoint that is not up last changed, if that is known.'}
      examples: [{"pool": "web-us-east", "region": "us-east", "counts": {"up": 3, "degraded": 0, "down": 1, "drained": 0, "unknown": 0}, "state": "degraded", "poolState": "degraded", "regionState": "degraded", "unchecked": 0, "since": "2026-01-02T03:04:05Z"}]
    PoolHealthList: {description: The health of each pool., type: object, required: [items], properties: {items: {type: array, description: Sorted by pool., items: {$ref: '#/components/schemas/PoolHealth'}}}, examples: [{"items": [{"pool": "web-us-east", "region": "us-east", "counts": {"up": 3, "degraded": 0, "down": 1, "drained": 0, "unknown": 0}, "unchecked": 0}]}]}
    SeenCertificate:
      type: object
      description: The last certificate that an endpoint presented.
      required: [check, endpoint, monitor, expires, seen]
      properties:
        check: {type: string, description: 'POOL/ENDPOINT@MONITOR.', examples: [web-us-east/a@web]}
        endpoint: {type: string, description: The ID of the endpoint., examples: [endpoint/web-us-east/a]}
        monitor: {type: string, description: The name of the monitor.}
        issued: {type: string, format: date-time, description: When the certificate became valid.}
        expires: {type: string, format: date-time, description: When the certificate expires.}
        seen: {type: string, format: date-time, description: 'When the probe started, by the node''s clock.'}
      examples: [{"check": "web-us-east/a@web", "endpoint": "endpoint/web-us-east/a", "monitor": "web", "expires": "2026-05-02T03:04:05Z", "seen": "2026-01-02T03:04:05Z"}]
    CertificateList:
      type: object
      description: The certificates that endpoints present.
      required: [items]
      properties:
        items: {type: array, description: Earliest expiry first., items: {$ref: '#/components/schemas/SeenCertificate'}}
        more: {type: integer, description: The number of entries not listed.}
      examples: [{"items": [{"check": "web-us-east/a@web", "endpoint": "endpoint/web-us-east/a", "monitor": "web", "expires": "2026-05-02T03:04:05Z", "seen": "2026-01-02T03:04:05Z"}], "more": 12}]
    CheckHealth:
      type: object
      description: 'One check of an endpoint. Only GET /health/{endpoint} includes samples and history.'
      required: [check, monitor, verdict, reports]
      properties:
        check: {type: string, examples: [web-us-east/a@web], description: 'POOL/ENDPOINT@MONITOR.'}
        monitor: {type: string, description: 'The name of the monitor.'}
        verdict: {$ref: '#/components/schemas/Verdict'}
        circuit: {$ref: '#/components/schemas/Circuit'}
        reports: {type: array, description: The current report from each vantage., items: {$ref: '#/components/schemas/HealthVoice'}}
        samples: {type: array, description: The latest probe results from each vantage., items: {$ref: '#/components/schemas/VantageEvidence'}}
        history: {type: array, description: 'The last 8 verdict changes since this node started, newest first.', items: {$ref: '#/components/schemas/VerdictEdge'}}
      examples: [{"check": "web-us-east/a@web", "monitor": "web", "verdict": {"check": "web-us-east/a@web", "status": "down", "since": 1767323045000000000, "revision": 1, "ramp": 100, "ballots": [{"vantage": "ns1", "status": "down", "error": "connection refused"}]}, "reports": [{"vantage": "ns1", "status": "down", "fresh": true, "cause": "refused", "age": "1s"}]}]
    Circuit:
      type: string
      enum: [closed, half-open, open]
      description: 'The verdict in circuit breaker terms: closed is up, half-open is up with reduced weight, open is down. Absent while unknown.'
    VantageEvidence:
      type: object
      description: The last samples of one vantage, at most 10.
      required: [vantage, samples]
      properties:
        vantage: {type: string, description: 'The label of a node or agent.'}
        error: {type: string, description: Why the vantage was unreachable.}
        samples: {type: array, description: Newest first., items: {$ref: '#/components/schemas/Evidence'}}
      examples: [{"vantage": "ns1", "samples": [{"at": "2026-01-02T03:04:05Z", "ok": true, "took": "12ms", "phases": {"connect": "4ms", "firstByte": "7ms"}, "address": "192.0.2.11:443"}]}]
    Evidence:
      type: object
      description: One probe.
      required: [at, ok, took, phases]
      properties:
        at: {type: string, format: date-time, description: 'When the probe started, by the vantage''s clock.'}
        ok: {type: boolean, description: 'The probe succeeded.'}
        failingSince: {type: string, format: date-time, description: When the first of the consecutive failures up to this one started. Absent if the vantage saw no success before them.}
        refused: {type: boolean, description: The vantage is not allowed or not able to run the probe. This says nothing about the target's health.}
        cause: {$ref: '#/components/schemas/Cause'}
        detail: {type: integer, description: 'Detail for the cause, such as an HTTP status or exit code.'}
        error: {type: string, description: A readable error message.}
        took: {$ref: '#/components/schemas/Duration'}
        phases: {$ref: '#/components/schemas/Phases'}
        address: {type: string, description: The address that was probed., examples: ['192.0.2.11:8080']}
        tlsIssued: {type: string, format: date-time, description: When the certificate became valid.}
        tlsExpiry: {type: string, format: date-time, description: When the certificate expires.}
        tlsVersion: {type: string, description: The TLS version. For on-demand probes only.}
        status: {type: string, description: The protocol's response status. For on-demand probes only.}
      examples: [{"at": "2026-01-02T03:04:05Z", "ok": true, "took": "12ms", "phases": {"connect": "4ms", "firstByte": "7ms"}, "address": "192.0.2.11:443"}]
    Phases:
      type: object
      description: The time spent in each phase of a probe. Phases that did not happen are absent.
      properties:
        dns: {$ref: '#/components/schemas/Duration'}
        connect: {$ref: '#/components/schemas/Duration'}
        tls: {$ref: '#/components/schemas/Duration'}
        login: {$ref: '#/components/schemas/Duration', description: A database's greeting and authentication.}
        firstByte: {$ref: '#/components/schemas/Duration'}
      examples: [{"connect": "4ms", "firstByte": "7ms"}]
    Cause:
      type: string
      description: |
        Why a probe failed: timeout, refused, reset, unreachable, dns, tls, certificate, status, content, protocol, role, lag,
        not-sent, exec or other. Later versions may have more.
    VerdictEdge:
      description: 'A change of a verdict.'
      allOf:
        - $ref: '#/components/schemas/Verdict'
        - type: object
          description: A change of a verdict.
          required: [was, index, at]
          properties:
            was: {$ref: '#/components/schemas/Status'}
            circuit: {$ref: '#/components/schemas/Circuit'}
            index: {type: integer, format: uint64, description: The Raft index of the change.}
            at: {type: string, format: date-time, description: 'The time of the change, by the cluster''s clock.'}
    EndpointHistory:
      type: object
      description: An endpoint's health history.
      required: [endpoint, from, to, step, checks, missing]
      properties:
        endpoint: {type: string, examples: [endpoint/web-us-east/a], description: The endpoint ID.}
        from: {type: string, format: date-time, description: The start time.}
        to: {type: string, format: date-time, description: The end time.}
        step: {$ref: '#/components/schemas/Duration', description: The time covered by each point.}
        checks: {type: array, items: {$ref: '#/components/schemas/CheckHistory'}, description: One check per monitor. Empty if the endpoint has no monitor.}
        missing: {type: array, items: {type: string}, description: The labels of unreachable nodes.}
      examples: [{"endpoint": "endpoint/web-us-east/a", "from": "2026-01-02T03:00:00Z", "to": "2026-01-02T04:00:00Z", "step": "1m", "checks": [{"check": "web-us-east/a@web", "monitor": "web", "timeline": [{"at": "2026-01-02T03:00:00Z", "status": "down", "down": 0.5}], "vantages": [{"vantage": "ns1", "points": [{"at": "2026-01-02T03:00:00Z", "latency": "20ms", "max": "31ms", "loss": 0.5}]}], "changes": []}], "missing": []}]
    CheckHistory:
      type: object
      description: The history of one check. Steps without data are omitted.
      required: [check, monitor, timeline, vantages, changes]
      properties:
        check: {type: string, examples: [web-us-east/a@web], description: 'POOL/ENDPOINT@MONITOR.'}
        monitor: {type: string, description: The monitor name.}
        timeline: {type: array, items: {$ref: '#/components/schemas/TimelinePoint'}, description: 'The verdict over time, oldest first.'}
        vantages: {type: array, items: {$ref: '#/components/schemas/VantageHistory'}, description: 'The vantages that ran the check, sorted by label.'}
        changes: {type: array, items: {$ref: '#/components/schemas/VerdictEdge'}, description: 'Up to 1,000 verdict changes with their ballots, newest first. Each node keeps the last 16 to 32 MiB of changes.'}
      examples: [{"check": "web-us-east/a@web", "monitor": "web", "timeline": [{"at": "2026-01-02T03:00:00Z", "status": "down", "down": 0.5}], "vantages": [{"vantage": "ns1", "points": [{"at": "2026-01-02T03:00:00Z", "latency": "20ms", "max": "31ms", "loss": 0.5}]}], "changes": []}]
    TimelinePoint:
      type: object
      description: A verdict over one step.
      required: [at, status, down]
      properties:
        at: {type: string, format: date-time, description: When the step began.}
        status: {$ref: '#/components/schemas/Status', description: 'The worst status in the step: down, then unknown, then up.'}
        down: {type: number, format: double, minimum: 0, maximum: 1, description: How much of the step the verdict was down.}
      examples: [{"at": "2026-01-02T03:00:00Z", "status": "down", "down": 0.5}]
    VantageHistory:
      type: object
      description: One vantage's measurements.
      required: [vantage, points]
      properties:
        vantage: {type: string, description: Label of the node.}
        points: {type: array, items: {$ref: '#/components/schemas/VantagePoint'}, description: Oldest first.}
      examples: [{"vantage": "ns1", "points": [{"at": "2026-01-02T03:00:00Z", "latency": "20ms", "max": "31ms", "loss": 0.5}]}]
    VantagePoint:
      type: object
      description: A vantage's samples of one step.
      required: [at, loss]
      properties:
        at: {type: string, format: date-time, description: When the step began.}
        latency: {$ref: '#/components/schemas/Duration', description: The mean latency of successful probes. Absent if none succeeded.}
        max: {$ref: '#/components/schemas/Duration', description: The highest latency of a successful probe.}
        loss: {type: number, format: double, minimum: 0, maximum: 1, description: The share of the samples that failed.}
      examples: [{"at": "2026-01-02T03:00:00Z", "latency": "20ms", "max": "31ms", "loss": 0.5}]
    ProbeRequest:
      description: The vantage and monitor for an on-demand probe.
      type: object
      additionalProperties: false
      properties:
        vantage: {type: string, description: The node to probe from. Defaults to this node., examples: [ns1]}
        monitor: {type: string, description: The monitor to use. Optional if the endpoint has only one., examples: [web]}
      examples: [{"vantage": "ns1", "monitor": "web"}]
    ServiceOutline:
      type: object
      description: The few inputs from which a service is built.
      additionalProperties: false
      required: [name, check, servers]
      properties:
        name: {type: string, description: The DNS name to steer.}
        check: {type: string, description: 'The `https`, `http` or `tcp` URL to check. Probes go to each server, and ask it for the host of this URL.'}
        status: {type: string, description: 'The HTTP status of a healthy server, or a list such as `200-204,301`. The default is 200.'}
        servers: {type: array, maxItems: 100, description: The servers. Those of one region form a pool., items: {$ref: '#/components/schemas/ServerOutline'}}
        failover: {type: boolean, description: 'Use the regions in the order given, instead of the nearest.'}
        zone: {type: string, description: 'The zone to create if none contains the name. The default is the name''s parent, unless that is a public suffix.'}
        replaceRecords: {type: boolean, description: Let the service take the place of the records at its name.}
      examples: [{"name": "www.gtm.example.com", "check": "https://www.example.com/healthz", "servers": [{"region": "us-east", "address": "192.0.2.10"}]}]
    ServerOutline:
      type: object
      description: A server to add.
      additionalProperties: false
      required: [region, address]
      properties:
        region: {type: string, description: The name of a new or existing region.}
        address: {type: string, description: 'An IP address, a hostname, or the addresses of one server joined by `+`.'}
        place: {type: string, description: 'Where the region is: a cloud region, an airport code, a city, or `LAT,LON`. By default it is found from the region''s name or the address.'}
      examples: [{"region": "dc1", "address": "192.0.2.10", "place": "FRA"}]
    EditOutline:
      type: object
      description: An edit of servers or services. A field that its action does not use is refused.
      additionalProperties: false
      required: [action]
      properties:
        action: {type: string, description: '`addServer`, `replaceServer`, `removeServer`, `updateService` or `deleteService`.'}
        services: {type: array, description: 'The services to edit. Without any, `replaceServer` and `removeServer` edit every pool that has the address.', items: {type: string}}
        servers: {type: array, maxItems: 100, description: 'For `addServer`: the servers.', items: {$ref: '#/components/schemas/ServerOutline'}}
        pool: {type: string, description: 'For `addServer`: the pool to use, if the service has several in the region.'}
        failover: {type: boolean, description: 'For `addServer`: if the service has one pool so far, make a new region its standby, instead of steering by distance.'}
        address: {type: string, description: 'For `replaceServer` and `removeServer`: an IP address, a hostname, or addresses joined by `+`. A replacement keeps the addresses that are not named here; a removal takes the whole server.'}
        newAddress: {type: string, description: 'For `replaceServer`: what takes the place of `address`, in the same forms.'}
        check: {type: string, description: 'For `updateService`: the new `https`, `http` or `tcp` URL to check.'}
        status: {type: string, description: 'With `check`: the HTTP status of a healthy server, or a list such as `200-204,301`. Without it, the monitor keeps its own.'}
        ttl: {type: integer, format: uint32, x-go-type: '*uint32', description: 'For `updateService`: the new TTL in seconds. A range keeps its minimum if it can.'}
        replaceRecords: {type: boolean, description: 'For `addServer` and `replaceServer`: let a new address take the place of the records of its type at a service''s name.'}
        keepRecords: {type: boolean, description: 'For `deleteService`: write its current answers into the zone.'}
        force: {type: boolean, description: 'Allow changing objects that have an owner, and deleting many endpoints at once.'}
      examples: [{"action": "replaceServer", "address": "192.0.2.10", "newAddress": "192.0.2.20"}]
    EditSuggestion:
      type: object
      description: The change for an edit of servers or services.
      required: [summary, changes, services, otherServices, deletes, notes, warnings]
      properties:
        summary: {type: string, description: 'What the change does, as a reason for the audit log.'}
        changes: {type: array, description: The batch. It is empty if there is nothing to do., items: {$ref: '#/components/schemas/ChangeItem'}}
        services: {type: array, description: 'The services that it affects, including those that share a pool with a named one.', items: {type: string}}
        otherServices: {type: array, description: The services that keep the address that is replaced or removed., items: {type: string}}
        deletes: {type: array, description: The IDs of the objects that it deletes., items: {type: string}}
        keepFor: {type: integer, description: 'For how many seconds after the change resolvers may still return the old address.'}
        notes: {type: array, description: 'What it does, and how long an old address must keep working.', items: {type: string}}
        warnings: {type: array, description: 'What may be unintended, such as a drain that the server escapes.', items: {type: string}}
      examples: [{"summary": "Remove server 192.0.2.11", "changes": [{"deleteEndpoint": {"pool": "www-us-east", "name": "server-2"}}], "services": ["www.example.com"], "otherServices": [], "deletes": [], "keepFor": 30, "notes": [], "warnings": []}]
    ServerList:
      type: object
      description: A list of servers.
      required: [items]
      properties:
        items: {type: array, description: The servers., items: {$ref: '#/components/schemas/ServerSummary'}}
      examples: [{"items": []}]
    ServerSummary:
      type: object
      description: A server, or without `merged` those of its endpoints that have the same addresses.
      required: [address, region, state, endpoints, services]
      properties:
        name: {type: string, description: 'What messages call the server, such as `192.0.2.1` or `db1 (192.0.2.1)`. It is POOL/NAME if the server has only records.'}
        addresses: {type: array, description: 'Its addresses, lowest first, or its hostname.', items: {type: string}}
        address: {type: string, description: 'Its hostname, or its addresses joined by `+`.'}
        region: {type: string, description: 'Its region, which may be empty.'}
        state: {$ref: '#/components/schemas/EndpointState', description: 'The state of its endpoints together. It is `degraded` if only some of the undrained ones are down, and not `up` while a monitored one is `unknown`.'}
        label: {$ref: '#/components/schemas/StateLabel', x-go-type: '*StateLabel'}
        why: {type: string, description: Why it is not up.}
        endpoints: {type: array, description: The IDs of its endpoints., items: {type: string}}
        services: {type: array, description: 'All services that use one of its addresses, whatever the filter.', items: {type: string}}
        controls: {type: array, description: The IDs of the controls on its endpoints., items: {type: string}}
        owners: {type: array, description: Who manages its endpoints or their pools., items: {type: string}}
        jobs: {$ref: '#/components/schemas/ServerJobs'}
      examples: [{"name": "192.0.2.10", "address": "192.0.2.10", "addresses": ["192.0.2.10"], "region": "us-east", "state": "up", "endpoints": ["endpoint/www-us-east/server-1"], "services": ["www.example.com"]}]
    ServiceSuggestion:
      type: object
      description: Everything that a new service needs.
      required: [name, document, changes, notes, warnings, steps]
      properties:
        name: {type: string, description: The service's name in its stored form.}
        document: {$ref: '#/components/schemas/Config', description: The new objects.}
        zone: {$ref: '#/components/schemas/ZoneSuggestion', x-go-type: '*ZoneSuggestion', description: 'The new zone, if none contains the name.'}
        changes: {type: array, description: 'A batch that creates the zone and the objects, and fails if one of them exists.', items: {$ref: '#/components/schemas/ChangeItem'}}
        notes: {type: array, description: 'The place of each region, the steering, and how long an automatic failover takes for new connections.', items: {type: string}}
        warnings: {type: array, description: 'What is probably unintended, here or in the zone.', items: {type: string}}
        steps: {type: array, description: What to do afterwards so that clients arrive., items: {$ref: '#/components/schemas/ProviderStep'}}
      examples: [{"name": "www.gtm.example.com", "document": {}, "changes": [], "notes": ["Region us-east exists already."], "warnings": [], "steps": []}]
    ZoneOutline:
      type: object
      description: The inputs from which a zone is built.
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, description: The apex.}
        contact: {type: string, description: 'The e-mail address for the SOA record. The default is `hostmaster@` and the apex.'}
        nameservers: {type: array, maxItems: 100, description: 'Each is `NAME` or `NAME=ADDRESS`. The default is one for each node, at its DNS address.', items: {type: string}}
      examples: [{"name": "gtm.example.com"}]
    ZoneSuggestion:
      type: object
      description: A new zone with its SOA record and nameservers.
      required: [name, text, changes, warnings, steps]
      properties:
        name: {type: string, description: The apex in its stored form.}
        text: {type: string, description: The zone as a master file.}
        changes: {type: array, description: 'A batch that creates the zone, and fails if it exists.', items: {$ref: '#/components/schemas/ChangeItem'}}
        warnings: {type: array, description: What to know before delegating the zone., items: {type: string}}
        steps: {type: array, description: How to delegate the zone., items: {$ref: '#/components/schemas/ProviderStep'}}
      examples: [{"name": "gtm.example.com", "text": "gtm.example.com. 3600 NS ns1.gtm.example.com.", "changes": [], "warnings": [], "steps": []}]
    NameserverOutline:
      type: object
      description: What to do with the nameservers, besides correcting former addresses.
      additionalProperties: false
      properties:
        zones: {type: array, description: The zones to edit. The default is all that list a node or its former address., items: {type: string}}
        add: {type: array, description: 'Each is `NODE`, to list a node, or `NAME=NODE`, to point a nameserver at it.', items: {type: string}}
        remove: {type: array, description: 'The nameservers to drop, each by its name, its first label or its node.', items: {type: string}}
        keep: {type: array, description: The former addresses to leave as they are., items: {type: string}}
      examples: [{"add": ["ns3"]}]
    NameserverSuggestion:
      type: object
      description: The changes that bring the nameservers in line with the nodes.
      required: [changes, warnings, steps]
      properties:
        changes: {type: array, description: 'A batch that fails if its records have changed meanwhile. It is empty if there is nothing to do.', items: {$ref: '#/components/schemas/ChangeItem'}}
        warnings: {type: array, description: 'What to check, and what the changes leave undone.', items: {type: string}}
        steps: {type: array, description: What to change at the parent zones., items: {$ref: '#/components/schemas/ProviderStep'}}
      examples: [{"changes": [], "warnings": [], "steps": []}]
    ProviderStep:
      type: object
      description: Something to do at a DNS provider or registrar.
      required: [text]
      properties:
        text: {type: string, description: The instruction.}
        records: {type: array, description: 'The records that it refers to, as lines of a master file.', items: {type: string}}
      examples: [{"text": "Add this record:", "records": ["www.example.com. 60 CNAME www.gtm.example.com."]}]
    Trial:
      type: object
      description: What the nodes found when they tried the new and changed checks of a change.
      required: [ok, summary, total, checks]
      properties:
        ok: {type: boolean, description: 'There is no `refusal`, and no check is `blocking`.'}
        refusal: {type: string, description: 'Why the change should not be made: a working service would have only failing servers, or a service would get a server that nobody may probe. Absent unless the trial proves that.'}
        warnings: {type: array, items: {type: string}, description: 'What failed or has no result, in a quick trial without a `refusal`.'}
        summary: {type: string, description: 'One sentence with the counts, which says whether the checks are a sample.'}
        total: {type: integer, description: The number of new and changed checks.}
        checks: {type: array, description: Up to 20 of them., items: {$ref: '#/components/schemas/TrialCheck'}}
      examples: [{"ok": true, "summary": "No health check is new or changed, so nothing was probed", "total": 0, "checks": []}]
    TrialCheck:
      type: object
      description: The result of trying one check.
      required: [check, destination, result]
      properties:
        check: {type: string, description: 'POOL/ENDPOINT@MONITOR.'}
        destination: {type: string, description: 'The host, and the port if the monitor has one.'}
        result: {type: string, description: '`passed` if fewer nodes saw it fail than the monitor''s quorum needs, otherwise `failed`. `unknown` if no node could send the probe, for example because of `probing.allow`, or if a quick trial did not wait for it. `skipped` for an exec or signal check, one that only agents probe, one whose host name the change creates, or one that would send a secret to a host name in your own zones.'}
        detail: {type: string, description: Why it did not pass on every node.}
        blocking: {type: boolean, description: 'It failed or is unknown, and a service uses its undrained endpoint. It is false for an exclusive standby or a database with another role while another endpoint of the pool passes, and for a monitor without which the endpoint can be up.'}
        noSpareVote: {type: boolean, description: 'It passed, but not on every node, and could not be found up if one of the others were lost.'}
        alreadyDown: {type: boolean, description: 'Its endpoint or address is down by the present checks. It does not block a change whose monitor passes on another endpoint.'}
      examples: [{"check": "web/a@web", "destination": "192.0.2.11:443", "result": "failed", "detail": "ns1: connection refused", "blocking": true}]
    ProbeResult:
      type: object
      description: The result of an on-demand probe.
      required: [endpoint, check, monitor, kind, vantage, evidence]
      properties:
        endpoint: {type: string, description: The endpoint ID.}
        check: {type: string, description: 'POOL/ENDPOINT@MONITOR.'}
        monitor: {type: string, description: 'The name of the monitor.'}
        kind: {type: string, examples: [http], description: 'The kind of the monitor.'}
        vantage: {type: string, description: The vantage that ran the probe.}
        source: {type: string, description: 'The IP address from which the probe left, before any NAT. The machine''s routes choose it, so it may not be the node''s own.'}
        evidence: {$ref: '#/components/schemas/Evidence'}
      examples: [{"endpoint": "endpoint/web-us-east/a", "check": "web-us-east/a@web", "monitor": "web", "kind": "https", "vantage": "ns1", "evidence": {"at": "2026-01-02T03:04:05Z", "ok": true, "took": "12ms", "phases": {"connect": "4ms", "firstByte": "7ms"}, "address": "192.0.2.11:443"}}]
    ResumeRequest:
      description: The reason for resuming an endpoint.
      type: object
      additionalProperties: false
      required: [reason]
      properties:
        reason: {type: string, minLength: 1, maxLength: 1000, description: 'The reason, for the next person on call.', examples: [data is checked]}
      examples: [{"reason": "data is checked"}]
    Status: {description: The status of a check or endpoint. unknown means that it cannot be determined or has not been probed yet., type: string, enum: [up, down, unknown]}
    Verdict:
      type: object
      description: The cluster's agreed status for one check.
      required: [check, status, since, revision, ramp]
      properties:
        check: {type: string, examples: [web-us-east/a@web], description: 'POOL/ENDPOINT@MONITOR.'}
        status: {$ref: '#/components/schemas/Status'}
        since: {type: integer, format: int64, description: 'The time of the last status change in nanoseconds, by the cluster''s clock. JavaScript loses precision on it; use `sinceAt`.'}
        sinceAt: {type: string, format: date-time, description: 'The time of the last status change, by the cluster''s clock. Absent before the first.'}
        revision: {type: integer, format: uint64, description: 'The revision of the check. JavaScript loses precision on it; use `revisionText`.'}
        revisionText: {type: string, description: '`revision` as a string.', examples: ["11400714819323198485"]}
        ballots: {type: array, items: {$ref: '#/components/schemas/Ballot'}, description: 'How each assigned vantage voted.'}
        penalty: {$ref: '#/components/schemas/Duration', description: How long a recovery must wait.}
        penaltyAt: {type: integer, format: int64, description: 'The cluster''s clock when the penalty was last set, in nanoseconds. `penaltySetAt` is the same.'}
        penaltySetAt: {type: string, format: date-time, description: 'The cluster''s clock when the penalty was last set.'}
        ramp: {type: integer, minimum: 0, maximum: 100, description: The percentage of its usual clients that the endpoint has regained.}
        waits:
          type: string
          enum: [operator, rival, penalty]
          description: |
            Why the endpoint stays down although the vantages agree that it is up: the monitor has `resume: manual`, an exclusive monitor has another endpoint up, or its flap penalty has not ended.
        resumed: {type: boolean, description: An operator has resumed the endpoint. Absent once it is up.}
        standing: {$ref: '#/components/schemas/Standing'}
        failures: {$ref: '#/components/schemas/FailureVerdict'}
        reach: {type: integer, minimum: 0, maximum: 3, description: 'How far the probes get while the check is down, for `lastResort: responsive`. 3: too slow, or another response than expected. 2: the same, within two minutes of `reachFellAt`. 1: connected, and then an error. Absent: not connected, or not known.'}
        reachFellAt: {type: integer, format: int64, description: 'The state clock when `reach` last fell below 2.'}
        passedIPv4: {type: boolean, description: One of the endpoint's IPv4 addresses has passed this check. Only where each address is probed.}
        passedIPv6: {type: boolean, description: The same for IPv6.}
        unrouted: {type: boolean, description: 'The check is that of one address, and can get no verdict, because the vantages have no route for its family.'}
        rampsInPool: {type: boolean, description: 'The rest of its pool had its clients until it recovered, so its ramp sends none to another pool.'}
        downWhileDrained: {type: boolean, description: 'It went down while the endpoint was drained, so it does not count towards `downWhen` until it has been up again.'}
        lagKnown: {type: boolean, description: 'The server''s lag as a replica has been measured.'}
        laggingSince: {type: integer, format: int64, description: 'Since when the replica has lagged or not replicated, in nanoseconds by the cluster''s clock. Absent if its lag was never known.'}
        relapse: {$ref: '#/components/schemas/Relapse'}
        rivals: {type: array, description: Other endpoints in the pool that also pass the exclusive monitor., items: {type: string}}
      examples: [{"check": "web-us-east/a@web", "status": "down", "since": 1767323045000000000, "revision": 1, "ramp": 100, "ballots": [{"vantage": "ns1", "status": "down", "error": "connection refused"}]}]
    Relapse:
      type: object
      description: The check has failed again soon after it recovered, and is not stable yet. The times are in nanoseconds, by the cluster's clock.
      required: [failed]
      properties:
        failed: {type: integer, format: int64, description: When it last began to fail its probes.}
        lasted: {$ref: '#/components/schemas/Duration', description: 'How long it had passed them, or been up, by then.'}
        passed: {type: integer, format: int64, description: Since when it passes them again. Absent while it fails.}
        spread: {type: integer, format: int64, description: Since when the clients have been spread over this endpoint and others that fail in turn. Absent otherwise.}
        tries: {type: integer, description: How often that has not helped.}
        ended: {type: integer, format: int64, description: When the last of those tries ended.}
      examples: [{"failed": 1767323045000000000, "lasted": "8s"}]
    FailureVerdict:
      type: object
      description: The cluster's decision on the share of a check's probes that fail. Only checks that are or were unreliable have one, and those that may take their clients.
      required: [state, since, rate, ramp]
      properties:
        state: {type: string, description: '`unreliable`, `probation` for five minutes after that, or `reliable`.', examples: [unreliable]}
        since: {type: integer, format: int64, description: 'The time of the last change of `state` in nanoseconds, by the cluster''s clock.'}
        pool: {type: boolean, description: The whole pool is or was unreliable.}
        rate: {type: integer, minimum: 0, maximum: 100, description: 'The percentage of failed probes that steering compares. For an unreliable check, it is the one measured while it failed.'}
        settled: {type: boolean, description: The rate rests on enough probes to be compared with that of another unreliable check.}
        distant: {type: boolean, description: 'The failures are timeouts at distant vantages, while a nearby one has none.'}
        flaky: {type: boolean, description: 'The check is down but still passes some probes. It keeps its clients if all their destinations fail about as often.'}
        began: {type: integer, format: int64, description: 'When it first became unreliable, in nanoseconds. Relapses keep it.'}
        calm: {type: integer, format: int64, description: 'Since when an unreliable check has gone without a relapse, in nanoseconds.'}
        wait: {$ref: '#/components/schemas/Duration', description: How long that must last.}
        ramp: {type: integer, minimum: 0, maximum: 100, description: The percentage of its clients that it has regained.}
      examples: [{"state": "unreliable", "since": 1767323045000000000, "pool": true, "rate": 48, "began": 1767323045000000000, "wait": "1m0s", "ramp": 0}]
    Ballot:
      type: object
      description: A vantage's vote in a verdict.
      required: [vantage, status]
      properties:
        vantage: {type: string, description: 'The label of a node, or signal/NAME.'}
        status: {$ref: '#/components/schemas/Status'}
        absent: {type: string, description: 'Why the vantage did not vote: silent or abstains. Absent if it voted.'}
        error: {type: string, description: The error behind a down vote.}
      examples: [{"vantage": "ns1", "status": "down", "error": "connection refused"}]
    HealthVoice:
      type: object
      description: A vantage's current report, or a signal's latest value.
      required: [vantage, status, fresh, age]
      properties:
        vantage: {type: string, description: 'The label of a node, or signal/NAME.'}
        status: {$ref: '#/components/schemas/Status'}
        fresh: {type: boolean, description: The report is recent enough to count.}
        abstaining: {type: boolean, description: The vantage abstains because it cannot reach any of its reference targets.}
        against: {type: integer, description: 'The number of consecutive samples that contradict the status, up to 255.'}
        cause: {$ref: '#/components/schemas/Cause'}
        error: {type: string, description: 'The error from the last failed probe. For a signal: its reason, or a note that it is stale or was never set.'}
        latency: {$ref: '#/components/schemas/Duration', description: The latency of the last successful probe.}
        age: {$ref: '#/components/schemas/Duration', description: The age of the report.}
        failureRate: {type: integer, minimum: 0, maximum: 100, x-go-type-skip-optional-pointer: false, description: 'The percentage of this vantage''s recent probes that failed. Absent if it has not been measured.'}
        poolFailureRate: {type: integer, minimum: 0, maximum: 100, x-go-type-skip-optional-pointer: false, description: The same for the endpoint's pool.}
        role: {$ref: '#/components/schemas/DatabaseRole', description: The database role seen by this vantage.}
        lag: {$ref: '#/components/schemas/Duration', description: 'The replica lag, if known.'}
        term: {type: integer, format: uint64, description: The timeline or epoch reported by the server.}
      examples: [{"vantage": "ns1", "status": "down", "fresh": true, "cause": "refused", "age": "1s"}]
    HealthList: {description: 'The health of endpoints.', type: object, required: [items, counts], properties: {items: {type: array, description: Sorted by pool., items: {$ref: '#/components/schemas/EndpointHealth'}}, counts: {$ref: '#/components/schemas/HealthCounts', description: 'Counts across all pages, applying every filter except state.'}, next: {type: string, description: 'Pass this as `after` to get the next page. Absent on the last page.', examples: [endpoint/web-us-east/a]}}, examples: [{"counts": {"up": 0, "degraded": 0, "down": 1, "drained": 0, "unknown": 0}, "items": [{"endpoint": "endpoint/web-us-east/a", "pool": "web-us-east", "region": "us-east", "measured": "down", "effective": "down", "state": "down", "checks": [{"check": "web-us-east/a@web", "monitor": "web", "verdict": {"check": "web-us-east/a@web", "status": "down", "since": 1767323045000000000, "revision": 1, "ramp": 100, "ballots": [{"vantage": "ns1", "status": "down", "error": "connection refused"}]}, "reports": [{"vantage": "ns1", "status": "down", "fresh": true, "cause": "refused", "age": "1s"}]}]}]}]}
    SamplePut:
      type: object
      description: The settings for query sampling.
      additionalProperties: false
      required: [sample]
      properties:
        sample: {type: string, pattern: '^(off|1/[1-9][0-9]*)$', description: 'The sampling rate, 1/1 to 1/1000000, or off.', examples: [1/100]}
        for: {$ref: '#/components/schemas/Duration', description: 'How long to sample: 1s to 1h, 10m by default.'}
      examples: [{"sample": "1/100", "for": "10m"}]
    QuerySample:
      type: object
      description: Sampled queries from all nodes.
      required: [every, sampled, dropped, items, names, countries, answers, missing]
      properties:
        every: {type: integer, description: One in this many queries is sampled. 0 means off.}
        until: {type: string, format: date-time, description: When sampling ends.}
        sampled: {type: integer, format: uint64, description: The number of queries sampled so far.}
        dropped: {type: integer, format: uint64, description: The number of samples dropped because too many arrived at once.}
        items: {type: array, items: {$ref: '#/components/schemas/SampledQuery'}, description: 'The latest samples, newest first.'}
        names: {type: array, items: {$ref: '#/components/schemas/Tally'}, description: The 20 most frequent names.}
        countries: {type: array, items: {$ref: '#/components/schemas/Tally'}, description: The 20 most frequent countries.}
        answers: {type: array, items: {$ref: '#/components/schemas/Tally'}, description: The 20 most frequent answers.}
        missing: {type: array, items: {type: string}, description: The labels of unreachable nodes.}
      examples: [{"every": 100, "until": "2026-01-02T03:14:05Z", "sampled": 1, "dropped": 0, "items": [{"at": "2026-01-02T03:04:05Z", "node": "ns1", "name": "www.example.com", "type": "A", "client": "91.10.3.0/24", "country": "DE", "answers": ["198.51.100.1"], "rcode": "NOERROR", "scope": 16}], "names": [{"key": "www.example.com", "count": 1}], "countries": [{"key": "DE", "count": 1}], "answers": [{"key": "198.51.100.1", "count": 1}], "missing": []}]
    SampledQuery:
      type: object
      description: One query that was answered.
      required: [at, node, name, type, client, answers, rcode, scope]
      properties:
        at: {type: string, format: date-time, description: When the query arrived.}
        node: {type: string, description: Label of the node that answered.}
        name: {type: string, description: 'The queried name, in lower case.', examples: [www.example.com]}
        type: {type: string, description: The queried record type., examples: [A]}
        client: {type: string, description: 'The client network from EDNS Client Subnet, or else the resolver''s network.', examples: [91.10.3.0/24]}
        country: {type: string, description: 'The ISO 3166-1 alpha-2 code, if known.', examples: [DE]}
        answers: {type: array, items: {type: string}, description: Data of the first 8 records.}
        rcode: {type: string, description: The response code., examples: [NOERROR]}
        scope: {type: integer, description: 'SCOPE PREFIX-LENGTH of the answer (RFC 7871).'}
      examples: [{"at": "2026-01-02T03:04:05Z", "node": "ns1", "name": "www.example.com", "type": "A", "client": "91.10.3.0/24", "country": "DE", "answers": ["198.51.100.1"], "rcode": "NOERROR", "scope": 16}]
    Tally:
      type: object
      description: How often a value appeared in the samples.
      required: [key, count]
      properties:
        key: {type: string, description: The value.}
        count: {type: integer, format: uint64, description: An upper bound on the count.}
        over: {type: integer, format: uint64, description: The maximum overcount.}
      examples: [{"key": "www.example.com", "count": 17}]
    Stats:
      type: object
      description: Traffic and health statistics.
      required: [nodes, missing, queries, endpoints, services, index]
      properties:
        nodes: {type: array, items: {$ref: '#/components/schemas/NodeStats'}, description: 'The reachable nodes, sorted by label.'}
        missing: {type: array, items: {type: string}, description: The labels of unreachable nodes.}
        queries: {type: number, format: double, description: Queries per second across all reachable nodes.}
        endpoints: {$ref: '#/components/schemas/EndpointCount'}
        services: {$ref: '#/components/schemas/ServiceCount'}
        index: {type: integer, format: uint64, description: The Raft index of the state used for this response.}
      examples: [{"nodes": [{"node": "ns1", "id": "6f1c", "uptime": "3h", "queries": 50, "byTransport": {"udp": 49, "tcp": 1, "dot": 0}, "answers": {"noError": 48, "nxDomain": 1, "refused": 1, "servFail": 0, "other": 0}, "dropped": 0, "age": "2s", "history": [{"until": "2026-01-02T03:04:05Z", "queries": 50, "nxDomain": 1, "refused": 1}]}], "missing": [], "queries": 50, "endpoints": {"up": 4, "degraded": 0, "down": 1, "drained": 0, "unknown": 0}, "services": {"all": 1, "short": 1, "items": [{"service": "www.example.com", "up": 4, "endpoints": 5}]}, "index": 42}]
    NodeStats:
      type: object
      description: One node's traffic. Rates are per second, averaged over the last 10 seconds or since startup.
      required: [node, id, uptime, queries, byTransport, answers, dropped, age, history]
      properties:
        node: {type: string, description: The node's label.}
        id: {type: string, description: Its Raft server ID.}
        uptime: {$ref: '#/components/schemas/Duration', description: The time since the process started.}
        queries: {type: number, format: double, description: Queries received.}
        byTransport: {$ref: '#/components/schemas/TransportRates'}
        answers: {$ref: '#/components/schemas/AnswerRates'}
        dropped: {type: number, format: double, description: 'Packets that got no response: not a query, rate-limited, or rejected by the network.'}
        age: {$ref: '#/components/schemas/Duration', description: 'The age of the latest sample, at most 5s.'}
        history: {type: array, items: {$ref: '#/components/schemas/TrafficInterval'}, description: 'Up to 120 intervals covering the last 10 minutes, oldest first.'}
      examples: [{"node": "ns1", "id": "6f1c", "uptime": "3h", "queries": 50, "byTransport": {"udp": 49, "tcp": 1, "dot": 0}, "answers": {"noError": 48, "nxDomain": 1, "refused": 1, "servFail": 0, "other": 0}, "dropped": 0, "age": "2s", "history": [{"until": "2026-01-02T03:04:05Z", "queries": 50, "nxDomain": 1, "refused": 1}]}]
    TransportRates:
      type: object
      description: Queries per second, by transport.
      required: [udp, tcp, dot]
      properties:
        udp: {type: number, format: double, description: UDP.}
        tcp: {type: number, format: double, description: TCP without TLS.}
        dot: {type: number, format: double, description: DNS over TLS.}
      examples: [{"udp": 49, "tcp": 1, "dot": 0}]
    AnswerRates:
      type: object
      description: Responses per second, by response code.
      required: [noError, nxDomain, refused, servFail, other]
      properties:
        noError: {type: number, format: double, description: NOERROR.}
        nxDomain: {type: number, format: double, description: 'NXDOMAIN: no such name.'}
        refused: {type: number, format: double, description: 'REFUSED: not in any zone on this node.'}
        servFail: {type: number, format: double, description: SERVFAIL.}
        other: {type: number, format: double, description: All others.}
      examples: [{"noError": 48, "nxDomain": 1, "refused": 1, "servFail": 0, "other": 0}]
    TrafficInterval:
      type: object
      description: About 5 seconds of a node's traffic.
      required: [until, queries, nxDomain, refused]
      properties:
        until: {type: string, format: date-time, description: 'The end of the interval, by this node''s clock.'}
        queries: {type: number, format: double, description: Queries per second.}
        nxDomain: {type: number, format: double, description: NXDOMAIN responses per second.}
        refused: {type: number, format: double, description: REFUSED responses per second.}
      examples: [{"until": "2026-01-02T03:04:05Z", "queries": 50, "nxDomain": 1, "refused": 1}]
    EndpointCount:
      type: object
      description: Endpoint counts by state. Each endpoint counts once.
      required: [up, degraded, down, drained, unknown]
      properties:
        up: {type: integer, description: Fully up.}
        degraded: {type: integer, description: 'Up, but impaired. See `EndpointState`.'}
        down: {type: integer, description: The effective status is down.}
        drained: {type: integer, description: 'Drained, regardless of health.'}
        unknown: {type: integer, description: 'Health is unknown, or there is no monitor.'}
      examples: [{"up": 4, "degraded": 0, "down": 1, "drained": 0, "unknown": 0}]
    ServiceCount:
      type: object
      description: Counts of services with unavailable endpoints.
      required: [all, short, items]
      properties:
        all: {type: integer, description: The total number of services.}
        short: {type: integer, description: The number of services with endpoints that are drained or not up.}
        items: {type: array, items: {$ref: '#/components/schemas/ServiceShort'}, description: 'Up to 100 of those services, worst first.'}
        down: {type: integer, description: 'The number of services that are down: some or all of their clients get the last resort.'}
        drained: {type: integer, description: 'The number of services that send clients to drained endpoints, because they have no others.'}
        failing: {type: array, items: {$ref: '#/components/schemas/FailingService'}, description: 'Up to 100 services that are down or drained, those that are down first. Absent if there are none.'}
      examples: [{"all": 1, "short": 1, "items": [{"service": "www.example.com", "up": 4, "endpoints": 5}]}]
    FailingService:
      type: object
      description: A service that has no available endpoint for some or all of its clients.
      required: [service, serves]
      properties:
        service: {type: string, examples: [www.example.com], description: The service's first name.}
        serves: {type: string, examples: [last-resort], description: 'What its worst-served clients get: `last-resort`, `nothing` (no address), `drained` (drained endpoints that work) or `drained-down` (drained endpoints that are down).'}
      examples: [{"service": "www.example.com", "serves": "last-resort"}]
    ServiceShort:
      type: object
      description: A service with unavailable endpoints.
      required: [service, up, endpoints]
      properties:
        service: {type: string, examples: [www.example.com], description: The service's first name.}
        up: {type: integer, description: Endpoints that are up and not drained.}
        endpoints: {type: integer, description: The number of endpoints.}
      examples: [{"service": "www.example.com", "up": 4, "endpoints": 5}]
    StatusReport:
      type: object
      description: Whether users are all right, what is wrong and what to do, as one node sees it.
      required: [ok, tone, headline, node, current, at, index, services, problems, work, cluster]
      properties:
        ok: {type: boolean, description: 'False if any problem is `urgent`. `meridian status` then exits with 2.'}
        tone: {$ref: '#/components/schemas/EndpointState', description: 'The tone of the headline. `up`: green. `degraded`: amber; clients get errors or are away from their first choice. `down`: red; a service is down, or a database has competing primaries. `unknown`: not known or not monitored.'}
        headline: {type: string, description: 'One sentence: the summary of the worst problem that affects users, or else that all is well.'}
        node: {type: string, description: The node that made the report.}
        current: {type: boolean, description: 'False if this node has no state or no leader, or too few vantages vote. Health may then be out of date, and no service counts as up.'}
        at: {type: string, format: date-time, description: 'When the report was made, by this node''s clock.'}
        index: {type: integer, format: uint64, description: The Raft index that this node has applied.}
        services: {$ref: '#/components/schemas/StatusServices'}
        byService: {type: object, description: 'If requested, the state of each service by name: `up`, `down`, `degraded`, `fallback`, `unknown` or `unmonitored`, as in `services`.', additionalProperties: {type: string}}
        downSides: {type: object, description: 'With `byService`, the services of which only one side is down, each with `inside` or `outside`.', additionalProperties: {type: string}}
        problems: {type: array, description: 'Up to 50 problems, sorted by their effect on users. Set-up advice comes last.', items: {$ref: '#/components/schemas/StatusProblem'}}
        moreProblems: {type: integer, description: The number of problems that are not listed.}
        work: {type: array, description: 'Up to 50 running drills, and drains and other controls, oldest first.', items: {$ref: '#/components/schemas/StatusWork'}}
        moreWork: {type: integer, description: The number of those that are not listed.}
        cluster: {$ref: '#/components/schemas/StatusCluster'}
      examples: [{"ok": false, "tone": "degraded", "headline": "us-east is down; its clients are sent to eu-central", "node": "ns1", "current": true, "at": "2026-01-02T03:04:05Z", "index": 42, "services": {"all": 1, "up": 0, "down": 0, "degraded": 0, "onFallback": 1, "unknown": 0, "unmonitored": 0}, "problems": [{"kind": "down", "tone": "down", "urgent": true, "summary": "us-east is down; its clients are sent to eu-central", "cause": "connection refused", "target": "region/us-east", "next": "Repair it; clients return by themselves. To see the probes", "command": "meridian get health web-us-east/a", "manual": "/docs/operate/troubleshooting#a-server-is-down"}], "work": [], "cluster": {"tone": "up", "summary": "3 of 3 nodes reachable, leader ns1", "leader": "ns1", "nodes": 3, "reachable": 3}}]
    StatusServices:
      type: object
      description: The number of services in each state. Each counts once, under its worst.
      required: [all, up, down, degraded, onFallback, unknown, unmonitored]
      properties:
        all: {type: integer, description: All services.}
        up: {type: integer, description: 'Every client has its first choice of pool, and gets endpoints that work.'}
        down: {type: integer, description: Nothing works for some or all clients.}
        degraded: {type: integer, description: Some clients get endpoints that are unreliable or down.}
        onFallback: {type: integer, description: 'Some clients are away from their first choice, because of a failure, a control or shedding.'}
        unknown: {type: integer, description: 'Monitored, but the health of the endpoints in use is not known.'}
        unmonitored: {type: integer, description: An endpoint in use has no monitor.}
      examples: [{"all": 2, "up": 1, "down": 0, "degraded": 0, "onFallback": 1, "unknown": 0, "unmonitored": 0}]
    StatusProblem:
      type: object
      description: One line of the status, with the next step.
      required: [kind, tone, summary, next, manual]
      properties:
        kind: {type: string, description: 'About services: `outage`, `panic`, `last-resort`, `cascading`, `bypassed`, `unsteered` or `unmonitored`. About endpoints: `down`, `unreliable`, `unknown`, `recovering`, `overloaded`, `failing-requests`, `open-connections`, `address-down`, `address-unverified`, `private-address`, `depleted`, `control` or `certificate`. Otherwise `failover-paused`, `primary`, `rule`, `names-lost`, `notification`, `cluster` or `set-up`. More may be added.', examples: [down]}
        tone: {$ref: '#/components/schemas/EndpointState', description: The state to draw it with.}
        urgent: {type: boolean, description: 'Users are affected or served elsewhere, or that cannot be ruled out.'}
        advice: {type: boolean, description: It is about the set-up and not about a fault.}
        summary: {type: string, description: 'What is wrong, and what has become of the clients.'}
        cause: {type: string, description: 'Why, such as the error of a probe, or who drained the target and for what reason.'}
        since: {type: string, format: date-time, description: 'When it began, if that is known.'}
        target: {type: string, description: 'The region, pool, endpoint or service, if one target covers just what is affected.', examples: [region/us-east]}
        region: {type: string, description: 'The region of the endpoints, if they have one.'}
        control: {type: string, description: 'The ID of the control, for the kind `control`.'}
        services: {type: array, description: Up to 5 of the services whose clients are affected., items: {type: string}}
        serviceCount: {type: integer, description: The number of services whose clients are affected.}
        destinations: {type: array, description: 'Where the clients went: regions, or `pool NAME`.', items: {type: string}}
        next: {type: string, description: 'What to do, without a final full stop. A colon and `command` can follow it.'}
        command: {type: string, description: The command for that step.}
        revision: {type: integer, format: uint64, description: The revision that `command` undoes.}
        plan: {type: string, description: 'A stored plan that covers the failed target, and has steps beyond draining.'}
        planText: {type: string, description: 'What to know about the plan that covers the failure, such as when it last met its target. If it has run for this outage, or the writers have moved without it, this says so and `plan` is absent.'}
        manual: {type: string, description: The path of the manual's page on this node., examples: ['/docs/operate/troubleshooting#a-server-is-down']}
      examples: [{"kind": "down", "tone": "down", "urgent": true, "summary": "us-east is down; its clients are sent to eu-central", "cause": "connection refused", "services": ["www.example.com"], "serviceCount": 1, "destinations": ["eu-central"], "next": "Repair it", "manual": "/docs/operate/troubleshooting#a-server-is-down"}]
    StatusWork:
      type: object
      description: A drill that has not ended, or a drain or other control.
      required: [kind, id, summary, detail, since, command]
      properties:
        kind: {type: string, description: '`drill`, `failover` (a real failover), or the action of a control.', examples: [drain]}
        id: {type: string, description: The ID of the drill or control.}
        target: {type: string, description: The target of a control.}
        summary: {type: string, description: What it does.}
        detail: {type: string, description: 'Who started it, when and why.'}
        since: {type: string, format: date-time, description: When it started or will start.}
        expiresAt: {type: string, format: date-time, description: When a control ends by itself.}
        command: {type: string, description: The command that ends it.}
        stall: {type: string, description: 'If steps of a run have made no progress for a minute: what each waits for, and in a real failover, the command that skips it.'}
      examples: [{"kind": "drain", "id": "c17", "target": "region/us-east", "summary": "us-east is drained", "detail": "by ci 3 days ago, with no end: kernel upgrade", "since": "2026-01-02T03:04:05Z", "command": "meridian undrain region/us-east"}]
    StatusCluster:
      type: object
      description: Whether the cluster itself is sound.
      required: [tone, summary, nodes, reachable]
      properties:
        tone: {$ref: '#/components/schemas/EndpointState', description: '`up`, `degraded` with a missing member or a warning, or `down` with a critical problem.'}
        summary: {type: string, description: One line for people.}
        leader: {type: string, description: The leader. Absent if there is none.}
        nodes: {type: integer, description: 'The number of nodes, without agents.'}
        reachable: {type: integer, description: 'How many of them this node can reach, including itself.'}
      examples: [{"tone": "up", "summary": "3 of 3 nodes reachable, leader ns1", "leader": "ns1", "nodes": 3, "reachable": 3}]
    ClusterStatus:
      type: object
      description: The cluster status as one node sees it.
      required: [node, id, role, term, commit, applied, stateAge, members]
      properties:
        node: {type: string, description: This node's label.}
        id: {type: string, description: This node's Raft server ID.}
        role: {type: string, description: 'leader, follower, candidate, or none while Raft is not running.'}
        leader: {type: string, description: Label of the leader. Absent when there is none.}
        term: {type: integer, format: uint64, description: 'Raft''s term.'}
        commit: {type: integer, format: uint64, description: The highest Raft index known to be committed.}
        applied: {type: integer, format: uint64, description: The Raft index that this node has applied.}
        problem: {type: string, description: Why Raft is not running or not applying.}
        warnings: {type: array, items: {type: string}, description: 'Problems that need attention, critical ones first: missing members, remaining fault tolerance, members'' own warnings, diverged states, clock skew, expiring certificates and mixed versions.', examples: [['ns2: this node alone drains region/us-east (local-k3jx2abc)']]}
        critical: {type: array, items: {type: string}, description: 'The warnings that already affect answers, verdicts or changes.'}
        alarms: {type: array, items: {$ref: '#/components/schemas/Alarm'}, description: 'The warnings with their codes, and the notes that have one.'}
        spare: {$ref: '#/components/schemas/Spare', x-go-type: '*Spare'}
        notes: {type: array, items: {type: string}, description: 'Risks that affect nothing yet, such as monitors that would stall if a region or provider were lost.'}
        stateAge: {$ref: '#/components/schemas/Duration', description: For how long the node has been behind the cluster or without a leader.}
        members: {type: array, items: {$ref: '#/components/schemas/MemberStatus'}, description: Sorted by ID.}
        authority: {$ref: '#/components/schemas/NodeCertificate', x-go-type: '*NodeCertificate', description: 'The cluster CA, which signs member certificates. `soon` is true in its last year, when new member certificates would outlast it.'}
        feature: {$ref: '#/components/schemas/FeatureStatus', x-go-type: '*FeatureStatus', description: The active feature level. Absent until the node has its state.}
      examples: [{"node": "ns1", "id": "6f1c", "role": "leader", "leader": "ns1", "term": 2, "commit": 42, "applied": 42, "stateAge": "0s", "members": [{"id": "6f1c", "node": "ns1", "region": "us-east", "cluster": "192.0.2.1:7300", "feature": 6, "voter": true, "reachable": true, "applied": 42, "published": {"epoch": 0, "index": 42, "generation": 1}, "lastHeard": "40ms"}]}]
    Spare:
      type: object
      description: How many more members the cluster can lose. A negative number is how many must come back.
      required: [voters, vantages]
      properties:
        voters: {type: integer, description: Raft voters that can be lost without blocking changes.}
        vantages: {type: integer, description: Nodes and agents that can be lost without freezing a verdict.}
      examples: [{"voters": 1, "vantages": 1}]
    FeatureStatus:
      type: object
      description: The active feature level and any pending upgrade. Changes that need a higher level are rejected.
      required: [level, able]
      properties:
        level: {type: integer, description: The active level.}
        able: {type: integer, description: The highest level that all members support.}
        behind: {type: array, items: {type: string}, description: Members that support a lower level than this node.}
        unrecorded: {type: array, items: {type: string}, description: 'Those in `behind` that have just been upgraded, and have yet to record it.'}
        raisedIn: {$ref: '#/components/schemas/Duration', description: 'The time until the leader activates `able` automatically. Absent if no upgrade is pending or no leader reports one.'}
      examples: [{"level": 7, "able": 8, "raisedIn": "23h59m"}]
    UpgradePreview:
      type: object
      description: The effect of raising the feature level.
      required: [level, warnings]
      properties:
        level: {type: integer, description: The level that would be active.}
        warnings: {type: array, items: {type: string}, description: 'One for each share or gradual drain in force whose clients would move, and one for a safety rule that the level adds.'}
        services: {type: array, items: {$ref: '#/components/schemas/UpgradedService'}, description: 'The services whose answers would change, now or in a failure, by name.'}
      examples: [{"level": 21, "warnings": [], "services": [{"service": "www.example.com", "changes": [{"text": "the TTL changes from 60 s to 30 s", "keep": "ttl: 60"}]}]}]
    UpgradedService:
      type: object
      description: A service whose answers a new feature level would change.
      required: [service, changes]
      properties:
        service: {type: string, description: Its name.}
        changes: {type: array, items: {$ref: '#/components/schemas/UpgradeChange'}, description: What would change.}
      examples: [{"service": "www.example.com", "changes": [{"text": "the TTL changes from 60 s to 30 s", "keep": "ttl: 60"}]}]
    UpgradeChange:
      type: object
      description: One way in which a new feature level would change a service's answers.
      required: [text]
      properties:
        text: {type: string, description: 'What would change, in words.'}
        keep: {type: string, description: The setting that keeps the old behaviour. Absent if there is none.}
      examples: [{"text": "the TTL changes from 60 s to 30 s", "keep": "ttl: 60"}]
    StoppedNodes:
      type: object
      description: The nodes that an operator knows to be off.
      required: [nodes]
      additionalProperties: false
      properties:
        nodes: {type: array, minItems: 1, items: {type: string}, description: Their labels or IDs.}
      examples: [{"nodes": ["ns3"]}]
    MemberStatus:
      type: object
      description: A member as this node sees it.
      required: [id, node, cluster, feature, voter, reachable, lastHeard]
      properties:
        id: {type: string, description: Raft server ID.}
        node: {type: string, description: The node's label.}
        region: {type: string, description: The region that the member probes from.}
        cluster: {type: string, description: Address of the cluster port.}
        api: {type: string, description: Address of the API.}
        dns: {type: array, description: The member's DNS addresses., items: {type: string}}
        dnsAddress: {type: string, description: 'The host and port at which other machines query the node: `dns.advertise` or its default.'}
        feature: {type: integer, description: The highest feature level that the member supports.}
        voter: {type: boolean, description: The member votes in Raft.}
        agent: {type: boolean, description: 'The member only runs probes. It has no DNS, API or Raft role.'}
        witness: {type: boolean, description: 'The node votes and probes, but serves no DNS.'}
        edge: {type: boolean, description: 'The node serves DNS, but has no vote in Raft or on health.'}
        silent: {type: boolean, description: 'The member is unreachable, and has not been heard for long enough to be confirmed as stopped.'}
        stopped: {type: string, description: 'Who has confirmed that the unreachable node is off, and when.'}
        budget: {type: integer, description: The maximum probes per second assigned to the member.}
        memory: {type: integer, format: int64, description: 'The bytes of memory that the node may use. Absent for an agent, if it is unknown, and below feature level 17.'}
        absent: {type: boolean, description: 'The agent has been silent for a minute. Others take over its probes, and quorums exclude it until it reports again.'}
        reachable: {type: boolean, description: The node was reachable.}
        applied: {type: integer, format: uint64, description: The Raft index that the member has applied.}
        published: {$ref: '#/components/schemas/Position'}
        hash: {type: string, description: 'The hash of the member''s state at `applied`, for comparison.'}
        lastHeard: {$ref: '#/components/schemas/Duration', description: 'The time since the member''s last report, or an edge''s last call.'}
        warnings: {type: array, items: {type: string}, description: 'Problems that the member reports, such as a full disk.'}
        critical: {type: array, items: {type: string}, description: The member's critical warnings.}
        alarms: {type: array, items: {$ref: '#/components/schemas/Alarm'}, description: 'The member''s warnings and notes with their codes.'}
        version: {type: string, examples: [v0.7.0], description: 'The Meridian version. Like clock and certificate, it is absent if the member is unreachable.'}
        clock: {$ref: '#/components/schemas/ClockDifference', x-go-type: '*ClockDifference', description: The member's clock offset from this node. Absent for this node itself.}
        backups: {$ref: '#/components/schemas/BackupStatus', x-go-type: '*BackupStatus', description: 'Absent if the member schedules no backups, or is unreachable.'}
        withheld: {type: array, items: {type: string}, description: 'Up to 1,000 targets that this node alone keeps out of its answers, by break-glass drains or in island mode.'}
        certificate: {$ref: '#/components/schemas/NodeCertificate', x-go-type: '*NodeCertificate', description: 'The member''s cluster certificate. It lasts a year and renews automatically with a third of that left. `soon` is true in the last 30 days.'}
      examples: [{"id": "6f1c", "node": "ns1", "region": "us-east", "cluster": "192.0.2.1:7300", "feature": 6, "voter": true, "reachable": true, "applied": 42, "published": {"epoch": 0, "index": 42, "generation": 1}, "lastHeard": "40ms"}]
    BackupStatus:
      type: object
      description: A node's scheduled backups.
      required: [current, passphrase]
      properties:
        file: {type: string, description: The newest backup's path on the node. Absent if there is none.}
        takenAt: {type: string, format: date-time, description: When it was written.}
        current: {type: boolean, description: 'It was written after the latest rekey had ended, and with the present passphrase.'}
        generation: {type: integer, description: How many rekeys had ended when it was written.}
        passphrase: {type: string, description: 'The kind of passphrase: `cluster`, `own` (hand-written), `retired` (replaced, but still in use), `none` (only in 0.9.0) or `unknown`.'}
        passphraseFile: {type: string, description: 'The path of the passphrase on the node, if node.yaml names one.'}
      examples: [{"file": "/var/lib/meridian/backups/ns1-20260102T030405Z.backup", "takenAt": "2026-01-02T03:04:05Z", "current": true, "passphrase": "cluster"}]
    Passphrase:
      type: object
      description: The cluster's backup passphrase.
      required: [passphrase]
      properties:
        passphrase: {type: string, description: Keep a copy away from the nodes and the backups.}
      examples: [{"passphrase": "correct horse battery staple"}]
    PassphraseWrite:
      type: object
      description: A new passphrase for backups.
      additionalProperties: false
      required: [passphrase]
      properties:
        passphrase: {type: string, description: 'One line of at least 12 characters and at most 1,024 bytes. It is stored encrypted.'}
      examples: [{"passphrase": "correct horse battery staple"}]
    Alarm:
      type: object
      description: One problem of a node or of the cluster.
      required: [code, severity, text]
      properties:
        code: {type: string, description: 'The kind of cause. More may be added.', examples: [disk-low]}
        severity: {type: string, description: '`critical`, `warning` or `note`.'}
        text: {type: string, description: One line for a person.}
        members: {type: array, items: {type: string}, description: The members that have the problem.}
      examples: [{"code": "disk-low", "severity": "warning", "text": "ns2: the disk of /var/lib/meridian has 90 of 9000 MiB left: free up space", "members": ["ns2"]}]
    ClockDifference:
      type: object
      description: How far a member's clock is ahead of this node's.
      required: [difference, uncertainty, off]
      properties:
        difference: {$ref: '#/components/schemas/Duration', description: The offset. Negative if the member is behind.}
        uncertainty: {$ref: '#/components/schemas/Duration', description: 'The margin of error: half the round-trip time.'}
        off: {type: boolean, description: 'The offset exceeds 500 ms, even allowing for the margin of error.'}
      examples: [{"difference": "-1.2ms", "uncertainty": "400µs", "off": false}]
    NodeCertificate:
      type: object
      description: The expiry of a cluster certificate.
      required: [expires, soon]
      properties:
        expires: {type: string, format: date-time, description: When the certificate expires.}
        soon: {type: boolean, description: The certificate is unusually close to expiry and needs attention.}
      examples: [{"expires": "2027-01-02T03:04:05Z", "soon": false}]
    Position:
      type: object
      description: Identifies the view that a node serves answers from.
      required: [epoch, index, generation]
      properties:
        epoch: {type: integer, format: uint64, description: Increases with each manual cluster recovery.}
        index: {type: integer, format: uint64, description: 'Raft index of the state.'}
        generation: {type: integer, format: uint64, description: Increases when the view is rebuilt from the same state.}
      examples: [{"epoch": 0, "index": 42, "generation": 1}]
    Event:
      type: object
      description: An event in the cluster.
      required: [seq, type, at, node, text]
      properties:
        seq: {type: integer, format: uint64, description: 'A sequence number, counted per node.'}
        type: {type: string, description: 'verdict, address, primary, control, signal, shedding, requests, config, zone, dnssec, hostname, window, member, leader, island or drill. The type gap means that events were lost in an overflow or a restart, so fetch the current state again.'}
        at: {type: string, format: date-time, description: 'The time, by the node''s clock.'}
        node: {type: string, description: The node that reported the event.}
        index: {type: integer, format: uint64, description: The Raft index of the change.}
        object: {type: string, examples: [endpoint/web-us-east/a], description: The affected object.}
        text: {type: string, description: A readable one-line summary.}
        data: {description: The object itself.}
      examples: [{"seq": 7, "type": "verdict", "at": "2026-01-02T03:04:05Z", "node": "ns1", "index": 42, "object": "endpoint/web-us-east/a", "text": "endpoint/web-us-east/a is down, was up"}]
