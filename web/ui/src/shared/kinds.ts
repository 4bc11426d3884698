import { noServers } from '../api/servers'

/** The fields of a revision or an audit entry that say what it did. */
export interface Change {
  kind: string
  object?: string
  objectName?: string
  action?: string
  target?: string
  scheduled?: boolean
  summary?: string
}

// `%` stands for the object's name, `@` for its kind and name.
const phrases: Record<string, string> = {
  'config.put': 'applied a configuration',
  'object.put': 'saved @',
  'object.delete': 'deleted @',
  batch: 'changed @',
  'endpoint.put': 'saved a server of @',
  'endpoint.expire': 'removed a vanished server of @',
  'control.end': 'ended the drains of deleted servers',
  'endpoint.delete': 'deleted a server of @',
  'zone.put': 'imported zone %',
  'zone.edit': 'edited records in %',
  'zone.delete': 'deleted zone %',
  'zone.update': 'sent a dynamic update for %',
  'secondary.refresh': 'transferred % again',
  'secondary.remove': 'removed secondary zone %',
  'catalog.approve': 'approved the changes of catalog %',
  'tsig.put': 'created TSIG key %',
  'tsig.edit': 'updated TSIG key %',
  'tsig.delete': 'deleted TSIG key %',
  'catalog.admit': 'approved catalog member %',
  'backup.create': 'downloaded a backup from %',
  'probe.trial': 'tried health checks',
  'cluster.step-down': 'moved the lead to %',
  'secret.bind': 'changed the binding of secret %',
  'dnssec.export': 'exported the private keys of %',
  'dnssec.override': 'stopped waiting for the nameservers of %',
  'dnssec.sign': 'signed zone %',
  'dnssec.roll': 'started a key rollover for %',
  'dnssec.foreign': 'changed the other signers of %',
  'dnssec.unsign': 'started unsigning %',
  'dnssec.step': 'DNSSEC advanced for %',
  'certificate.claim': 'ordered a certificate',
  'certificate.finish': 'finished a certificate order',
  'control.put': 'set a drain, share or forced state on %',
  'control.delete': 'ended a drain, share or forced state on %',
  'control.expire': 'drains advanced or expired',
  'revision.rollback': 'rolled back @',
  'state.restore': 'restored a backup',
  'draft.put': 'saved draft %',
  'draft.review': 'reviewed draft %',
  'draft.publish': 'published draft %',
  'draft.close': 'withdrew draft %',
  'canary.start': 'started a canary for @',
  'canary.end': 'ended the canary for @',
  'drill.start': 'started drill %',
  'failover.start': 'started a real failover with %',
  'failover.retry': 'retried a step of failover %',
  'failover.skip': 'skipped a step of failover %',
  'drill.outage': 'simulated an outage of %',
  'drill.detect': 'a simulated outage was detected',
  'drill.progress': 'run % recorded its progress',
  'drill.judge': 'run % checked how its clients fare',
  'drill.step': 'run % went on',
  'drill.result': 'run % finished a step',
  'drill.approve': 'approved run %',
  'drill.abort': 'aborted run %',
  'drill.schedule': 'scheduled the next run of %',
  'report.put': 'wrote report %',
  'switch.put': 'set switch %',
  'switch.delete': 'deleted switch %',
  'user.put': 'created user %',
  'user.update': 'updated user %',
  'user.delete': 'deleted user %',
  'access.end': 'ended the access of %',
  'token.put': 'created token %',
  'token.delete': 'revoked token %',
  'secret.put': 'set secret %',
  'secret.delete': 'deleted secret %',
  'oidc.put': 'changed single sign-on',
  'member.put': 'added or updated node %',
  'member.delete': 'removed node %',
  'member.confirm-stopped': 'confirmed that % is stopped',
  'member.shutdown': 'reported the shutdown of node %',
  'member.return': 'heard node % again',
  'address.keep': 'kept former address %',
  'bypass.dismiss': 'dismissed the warning about %',
  'passphrase.put': 'changed the backup passphrase',
  'passphrase.show': 'read the backup passphrase',
  'schedules.resume': 'resumed scheduled drills',
  'verdict.resume': 'resumed %',
  'signal.put': 'set signal %',
  'signal.delete': 'cleared signal %',
  'source.forget': 'forgot source %',
  'load.retract': 'retracted loads of @',
  'feature.raise': 'raised the feature level',
  'cluster.init': 'created the cluster',
  'cluster.recover': 'recovered the cluster on %',
}

const controlPhrases: Record<string, string> = {
  'control.put drain': 'drained @',
  'control.delete drain': 'undrained @',
  'control.put share': 'limited traffic to @',
  'control.delete share': 'lifted the traffic limit on @',
  'control.put force-up': 'forced @ up',
  'control.delete force-up': 'stopped forcing @ up',
  'control.put force-down': 'forced @ down',
  'control.delete force-down': 'stopped forcing @ down',
}

// The kinds of change that are plain edits, so that their summary says everything.
const edits = /^(batch|(config|object|endpoint|zone)\.(put|edit|delete))$/

/** A control's target: "eu-central" for a region, otherwise with its kind, as in "pool web". */
export function targetText(target: string, servers = noServers): string {
  if (/^(endpoint|address)\//.test(target)) return `server ${servers.partName(target)}`
  return target.replace(/^region\//, '').replace('/', ' ')
}

/** An endpoint in a past change. It has no address here, as it may stand for another machine by now. */
const pastServer = (name: string) => (/^server-\d+$/.test(name) ? 'a server' : `server ${name}`)

/** Rewords the fields in a stored summary. */
const plainSummary = (summary: string) =>
  summary.replace(/endpoints\[([^\]]+)\](\.?)/g, (_, name: string, dot: string) => pastServer(name) + (dot && '’s '))

/** Like `targetText`, for a past change. */
function pastTarget(target: string): string {
  const [kind, pool, name = ''] = target.split('/')
  return kind === 'endpoint' ? `${pastServer(name)} of pool ${pool}` : targetText(target)
}

/** What a change did: "drained eu-central", "saved draft d7". An unknown kind is shown as the API names it. */
export function changeText({ kind, object, objectName, action, target, scheduled, summary }: Change): string {
  if (summary && /^(drill|failover)\./.test(kind)) return summary
  if (summary) return edits.test(kind) ? plainSummary(summary) : `${did(kind)}: ${plainSummary(summary)}`
  if (scheduled && target && kind === 'control.put')
    return `scheduled ${action === 'drain' || action === 'share' ? `a ${action}` : 'a forced state'} for ${pastTarget(target)}`
  const control = controlPhrases[`${kind} ${action}`]
  if (control && target) return control.replace('@', () => pastTarget(target))
  const phrase = phrases[kind] ?? `${kind} @`
  if (!object) return phrase.replace(/( (in|on|of|for))? [%@]/, '')
  return phrase.replace(/[%@]/, (slot) =>
    slot === '@' ? object.replace('/', ' ') : (objectName ?? object.slice(object.indexOf('/') + 1)),
  )
}

/** A kind of change without its object: "edited records". */
export const did = (kind: string): string => changeText({ kind })
