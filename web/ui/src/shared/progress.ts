import { type Control, drains, isSimulated } from '../api/controls'
import { bare } from '../api/names'
import { some } from './number'
import type { State } from './Status'
import { parseDuration, span } from './Time'

/** Where a control stands: a headline, and a sentence that explains it. */
export interface Progress {
  state: State
  text: string
  detail?: string
  servers?: Control['label'] // what is wrong with its servers, unless `text` says that
}

const safe = 'Safe to power off'

/** The words before a countdown. At a glance, "Safe to power off in" would read as safe now. */
const until = (goal: string) => (goal === safe ? 'Keep it running for' : `${goal} in`)
const windowSlack = 1000 // the node adds this to each TTL window, because resolvers count whole seconds

/** Time left, rounded up: 0:52, 1:02:03, 2 d 4 h. */
export function timeLeft(ms: number): string {
  const s = Math.max(0, Math.ceil(ms / 1000))
  const two = (n: number) => String(Math.floor(n) % 60).padStart(2, '0')
  if (s >= 86_400) return span(ms)
  return s < 3600 ? `${Math.floor(s / 60)}:${two(s)}` : `${Math.floor(s / 3600)}:${two(s / 60)}:${two(s)}`
}

const keeps = (c: Control) => `${c.kept}\u00a0% of its usual traffic`

/** Where a control stands at the node's time `now`. */
export function progress(c: Control, now: number): Progress {
  const { label } = c
  const own = ownProgress(c, now)
  if (!label) return own

  const headline = { state: label.tone, text: label.text.charAt(0).toUpperCase() + label.text.slice(1) }
  if (c.phase === 'in-force' && !c.outages?.length) {
    if (isSimulated(c)) return headline
    if (c.failover) return { ...headline, detail: blocker(c) ?? failoverDetail(c) }
  }
  return label.tone === 'drained' ? own : { ...own, servers: label }
}

/** A real failover is not about powering off, but about when clients may return. */
function failoverDetail(c: Control): string {
  const caches = c.window.state === 'drained' ? 'Cached answers have expired.' : 'Cached answers have yet to expire.'
  return `${caches} Undrain it only once it works and has current data.`
}

/** Where a control stands, whatever the state of its servers. */
function ownProgress(c: Control, now: number): Progress {
  switch (c.phase) {
    case 'planned':
    case 'near':
      return { state: 'unknown', text: `Starts in ${timeLeft(Date.parse(c.startsAt ?? c.createdAt) - now)}` }
    case 'refused':
      return { state: 'degraded', text: 'Did not start' }
    case 'paused':
      return { state: 'degraded', text: 'Ramp paused', detail: `The target still gets ${keeps(c)}.` }
    case 'returning':
      return { state: 'drained', text: 'Traffic is returning', detail: `It now gets ${keeps(c)}.` }
  }
  if (c.outages?.length) return outage(c, c.outages)
  if (c.ineffective)
    return {
      state: 'degraded',
      text: c.partlyEffective ? 'Partly without effect' : 'Without effect',
      detail: `The target should get ${keeps(c)}, but ${c.ineffective}.`,
    }
  if (drains(c)) return withSharing(c, now)
  if (isSimulated(c)) return { state: 'down', text: 'Simulated outage' }
  if (c.action !== 'share') return { state: 'drained', text: c.action === 'force-up' ? 'Forced up' : 'Forced down' }
  return {
    state: 'drained',
    text: `Gets ${keeps(c)}`,
    detail: c.phase === 'ramping' ? `Ramping down to ${c.share}\u00a0%.` : undefined,
  }
}

/** A control that leaves a service with no working endpoint, whatever its window says. */
function outage(c: Control, [first = '', ...others]: string[]): Progress {
  const detail = `${first.replace(/^s/, 'S')}.${others.length > 0 ? ' Other services are affected too.' : ''}`
  return {
    state: c.gaveWay ? 'degraded' : 'down',
    text: drains(c) && !c.failover ? 'Not safe to power off' : 'A service is down',
    detail,
  }
}

/** A drain says nothing about powering off if it is a real failover's, or while its addresses stay in use elsewhere. */
function withSharing(c: Control, now: number): Progress {
  if (c.target.startsWith('service/')) return drainProgress(c, now, 'Drained for this service')
  if (c.failover) return drainProgress(c, now, 'Drained')
  const shared = c.covers?.sharedWith
  if (!shared?.length || blocker(c)) return drainProgress(c, now, safe)
  const { text } = c.verdict?.stillAnswering?.length
    ? { text: 'Not safe to power off' }
    : drainProgress(c, now, 'Drained')
  return { state: 'degraded', text, detail: `Check before you power off: the same address is also in ${some(shared)}.` }
}

/** Only the node declares a drain complete. A countdown that reaches zero does not. */
function drainProgress(c: Control, now: number, goal: string): Progress {
  const notYet = (detail: string, state: State = 'degraded') => ({ state, text: `Not ${goal.toLowerCase()}`, detail })
  const blocked = blocker(c)
  if (blocked) return notYet(blocked)
  const ramping = c.phase === 'ramping'
  if (!ramping && c.window.state === 'drained') return afterWindow(c, goal)
  const end = ramping ? rampEnd(c, now) : Date.parse(c.window.closesAt ?? '')
  if (Number.isNaN(end)) return notYet('Waiting for every node to apply the drain.', 'drained')
  if (c.expiresAt && !c.problem && Date.parse(c.expiresAt) <= end)
    return notYet('This drain will end before cached DNS answers expire, so some clients may never leave.')
  if (ramping)
    return {
      state: 'drained',
      text: `${until(goal)} about ${timeLeft(end - now)}`,
      detail: `Ramping down. The target still gets ${keeps(c)}.`,
    }
  if (end <= now) return { state: 'drained', text: 'Confirming with every node…' }
  const detail = `Waiting for cached DNS answers to expire${c.tail ? ', and then for the measured traffic to drop' : ''}.`
  return { state: 'drained', text: `${until(goal)} ${timeLeft(end - now)}`, detail }
}

/** Once DNS caches have expired, the node's verdict decides. */
function afterWindow({ tail, verdict, giveWay }: Control, goal: string): Progress {
  const returns = giveWay ? 'Meridian sends clients here again if all other servers are down.' : undefined
  if (!verdict || (!tail && verdict.result !== 'safe' && verdict.result !== 'quiet')) {
    const found = 'DNS caches have expired; traffic not measured'
    if (goal === safe) return { state: 'drained', text: found, detail: returns }
    return { state: 'up', text: goal, detail: returns ? `${found}. ${returns}` : `${found}.` }
  }
  const detail = `DNS caches have expired; ${verdict.text}.`
  if (verdict.result === 'safe') return { state: 'up', text: goal, detail }
  if (verdict.result === 'quiet') return { state: 'up', text: goal === safe ? 'Traffic has left' : goal, detail }
  return { state: verdict.result === 'unsafe' ? 'drained' : 'degraded', text: `Not ${goal.toLowerCase()}`, detail }
}

/** Whether every node has dropped the endpoints that are still served. */
const onlySecondariesServe = ({ nodes }: Control['window']) =>
  nodes.length > 0 && nodes.every((n) => !n.stillServed?.length)

/** Why a drain has no predictable end, if it has none. */
function blocker(c: Control): string | undefined {
  const { state, nodes, stillServed } = c.window
  if (c.local)
    return 'This emergency (break-glass) drain applies to this node only. Other nodes may still send clients here.'
  if (c.escaped?.length) return `A change has put ${some(c.escaped)} in service outside this drain.`
  if (c.covers?.count === 0) return 'This drain no longer covers any server.'
  if (c.handovers?.length) {
    const waiting = c.handovers.some((h) => h.phase === 'waiting')
    const next = waiting ? 'Promote a database replica to primary, or undrain.' : 'A switchover is under way.'
    return `Waiting for a new primary in ${some(c.handovers.map((h) => h.pool))}. ${next}`
  }
  if (state === 'incomplete') {
    const silent = nodes.filter((n) => !n.reachable && !n.journalledAt).map((n) => n.node)
    return `Cannot reach ${some(silent.map((name) => `node ${name}`))}, which may still send clients here. If ${silent.length > 1 ? 'they are' : 'it is'} off, run meridian cluster confirm-stopped ${silent.join(' ')}.`
  }
  if (state !== 'draining' || c.phase === 'ramping' || !stillServed?.length) return undefined
  if (onlySecondariesServe(c.window))
    return `Secondary nameservers may still return ${some(stillServed.map(bare))}. Either their copy of the zone is out of date, or the outgoing transfer is not set to pass drains on to them.`
  const cause = c.overriddenBy?.length
    ? `this drain is overridden by ${some(c.overriddenBy)}`
    : 'a service has no other server to use'
  return `DNS still returns ${some(stillServed.map(bare))} because ${cause}.`
}

/** When the TTL window closes if no step of the ramp is delayed. NaN if no step is due. */
function rampEnd({ ramp, window }: Control, now: number): number {
  if (!ramp?.nextAt) return NaN
  const lastStep =
    Math.max(Date.parse(ramp.nextAt), now) + (ramp.steps.length - ramp.done - 1) * parseDuration(ramp.every)
  return lastStep + (window.maxTTL ?? 0) * 1000 + windowSlack
}
