// Package activity writes the lines of a node's log that say who did what: the entries of the audit log (audit.go), and
// the servers that leave or join the answers (servers.go). Package web adds logins and refusals. All but the audit lines
// pass through a [Filter], which summarizes floods.
//
// Programs depend on these lines, so events and fields may be added, but not renamed or removed. `make docs` copies this
// list into the manual. An item is an event, or an event and one of its fields.
//
//   - audit: The node has applied an entry of the audit log.
//   - audit, seq: The entry's sequence number.
//   - audit, hash: The entry's hash, as in `meridian audit export`.
//   - audit, prev: The previous entry's hash.
//   - audit, at: When the change was made.
//   - audit, actor: Who made it, such as `user/NAME`, `oidc/EMAIL`, `node/NAME` or a token's ID.
//   - audit, actorName: That token's name.
//   - audit, from: The caller's address. For root on a node, it is the node's name.
//   - audit, kind: The kind of change, such as `control.put`.
//   - audit, object: What the change is about, if that is one object.
//   - audit, objectName: That object's name, if it is a token.
//   - audit, role: That object's role after the change, if it is a token or a user.
//   - audit, changed: A list of the first ten objects that changed.
//   - audit, edits: How many objects changed.
//   - audit, reason: The reason that the caller gave.
//   - audit, override: A list of the first ten safety rules that the change was allowed to break.
//   - audit, revision: The revision that the change created.
//   - audit, refused: A code, if the change was not made. `meridian audit` has the explanation.
//   - audit, missed: How many refused changes before this entry got none, because the audit log has too many.
//   - audit-gap: The cluster dropped entries before this node could log them. Look in another node's log.
//   - audit-gap, first: The first missing sequence number.
//   - audit-gap, last: The last one.
//   - audit-reset: A restore or a recovery has replaced the audit log, so sequence numbers may be used again. The node
//     now logs all entries of the new log.
//   - audit-reset, seq: The sequence number of the last entry that the node logged before.
//   - audit-reset, hash: That entry's hash.
//   - login: Somebody has got a session.
//   - login, actor: Who.
//   - login, actorName: The name of the token that was used.
//   - login, from: The client's address.
//   - login, method: The request's HTTP method.
//   - login, path: The request's path, which shows the way of logging in.
//   - login, role: The session's role. No other event with these fields has it.
//   - login, cli: Only for `meridian login`: the address that asked for the code. `from` is then the approving browser's.
//   - logout: Somebody has ended their session. The fields are those of `login`.
//   - local-audit: Somebody has used break-glass access, or has taken a backup or read its passphrase when the cluster
//     could not record that. It has the fields of `login`, and these:
//   - local-audit, kind: `break-glass`, `backup` or `passphrase`.
//   - local-audit, text: What was done, and why.
//   - refusal: The API has answered with 401, 403 or 429, or the node has refused a join token, a TSIG signature or a
//     signed update. It has the fields of `login`, and these:
//   - refusal, kind: `unauthenticated`, `forbidden` or `rate-limited`.
//   - refusal, detail: The start of the error, whose wording may change.
//   - refusal, claimed: The actor that failed to log in. An unknown user name is left out, because it may be a password.
//   - refusal, peer: An API client's address with its port.
//   - server-left: This node has stopped answering with a server, for some services.
//   - server-left, endpoint: The server, as `endpoint/POOL/NAME`.
//   - server-left, address: Its address or hostname.
//   - server-left, services: A list of up to ten of those services.
//   - server-left, count: How many services there are.
//   - server-left, cause: `verdict`, `island` (the node's own verdict), `promotion`, `configuration`, `steering`, or a
//     control's action, such as `drain`.
//   - server-joined: This node has begun to answer with a server, or does so again. The fields are those of
//     `server-left`, without `cause`.
//   - summary: Lines were left out. In 10 s, a node logs at most 200 similar lines, and 20 of those for one source.
//     Audit lines have no limit.
//   - summary, of: Their event.
//   - summary, count: How many were left out.
//   - summary, sources: A list of the ten busiest sources, each as `SOURCE=COUNT`. A source is an endpoint, or an address
//     with any actor.
package activity
