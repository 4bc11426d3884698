import { Group, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { isSimulated } from '../../api/controls'
import { get } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { Go } from '../../shared/Go'
import { Panel } from '../../shared/Panel'
import { StateIcon, StatusBadge } from '../../shared/Status'
import { Time, useNow } from '../../shared/Time'
import { windowNodes } from '../../shared/windowNodes'
import css from './Drills.module.css'
import { Result } from './Result'
import { Track } from './Steps'
import { type Drill, clock, kindWord, phaseOf, progress, shownPhase, stepText } from './words'

const about: Record<string, string> = {
  window: 'until cached answers expire at resolvers that respect TTLs', 'lower-ttl': 'until cached answers with the old, longer TTL expire',
  wait: 'until the next step',
}

/** How long what goes on now goes on still. */
export function Countdown({ drill }: { drill: Drill }) {
  const now = useNow()
  const p = progress(drill.steps, now)
  const step = p.running.find((s) => s.until && new Date(s.until).getTime() === p.until) ?? p.running[0]
  if (!step) return <Text size="sm">{phaseOf(drill.phase).word}</Text>
  return (
    <div className={css.clock}>
      {p.until !== undefined ? <b role="timer" aria-label="Time left">{clock(p.until - now)}</b> : <b aria-label="Time elapsed">{clock(now - new Date(step.startedAt ?? drill.createdAt).getTime())}</b>}
      <Stack gap={6}>
        <Text size="sm"><b>{step.kind === 'wait' ? step.name : kindWord(step.kind)}</b>{step.text && ` ${stepText(step)}`}</Text>
        <Text size="sm" c="dimmed" mt={-6}>{p.until !== undefined ? `Time left ${about[step.kind] ?? 'in this step, at most'}` : 'Time since this step started'}</Text>
        {p.share !== undefined && <div className={css.bar} role="progressbar" aria-label={kindWord(step.kind)} aria-valuenow={Math.round(p.share * 100)} aria-valuemin={0} aria-valuemax={100}><i style={{ width: `${p.share * 100}%` }} /></div>}
      </Stack>
    </div>
  )
}

/** A run that goes on, as a list of drills has it. */
export function RunningNow({ drill }: { drill: Drill }) {
  return (
    <Panel className={`panel ${css.running}`} title={<Go to="/drills/$id" params={{ id: drill.id }} fw={600}>{drill.plan.title || drill.plan.name}</Go>} note={<span className="mono">{drill.id}</span>}
      actions={<Result phase={shownPhase(drill.phase, drill.steps)} practice={drill.practice} />}>
      <Stack gap="sm">
        <Countdown drill={drill} />
        <Track steps={drill.steps} />
        <Text size="xs" c="dimmed">Started by <Actor id={drill.actor} name={drill.actorName} />{drill.reason && `: ${drill.reason}`}. Traffic is restored <Time at={drill.expiresAt} /> at the latest.</Text>
      </Stack>
    </Panel>
  )
}

const windowState = { publishing: 'degraded', draining: 'drained', drained: 'up', incomplete: 'down' } as const
const windowWord = { publishing: 'answers are changing', draining: 'answers are still cached', drained: 'cached answers expired', incomplete: 'incomplete' } as const

/** How far each node is with what a control takes out of answers. */
export function ControlWindow({ id }: { id: string }) {
  const q = useQuery({ ...get('/controls/{id}', { params: { path: { id } } }), retry: false, refetchInterval: 3000 })
  const now = useNow()
  const c = q.data?.body
  if (!c) return null
  const w = c.window
  const nodes = windowNodes(w.nodes)
  return (
    <Stack gap={6}>
      <Group justify="space-between" gap="xs">
        <Text size="sm"><b className="mono">{c.target}</b> <Text span size="xs" c="dimmed"><Go to="/controls/$id" params={{ id: c.id }} size="xs" className="underlined">{isSimulated(c) ? 'simulated outage' : c.action}</Go></Text></Text>
        <StatusBadge state={windowState[w.state]} word={windowWord[w.state]} />
      </Group>
      <ul className={css.checks}>
        {(nodes.listed as (Schemas['Publication'] & { maxTTL?: number; closesAt?: string; stopped?: string })[]).map((n) => (
          <li key={n.id}>
            <StateIcon state={!n.reachable ? 'down' : n.publishedAt ? 'up' : 'degraded'} size={10} />
            <span className="mono">{n.node}</span>
            <span className="num">{n.stopped ? n.stopped : !n.reachable ? `unreachable${n.error ? `: ${n.error}` : ''}` : !n.publishedAt ? 'not applied yet' : <>applied{n.maxTTL ? `, TTL ${n.maxTTL} s` : ''}{n.closesAt && new Date(n.closesAt).getTime() > now ? `, ${clock(new Date(n.closesAt).getTime() - now)} left` : n.closesAt ? ', cached answers expired' : ''}</>}</span>
          </li>
        ))}
      </ul>
      {nodes.rest && <Text size="xs">{nodes.rest}</Text>}
      {w.stillServed?.length ? <Text size="xs" c="var(--m-down-text)">Still served {w.nodes.some((n) => n.stillServed?.length) ? 'because nothing else is available' : 'by secondaries'}: {w.stillServed.join(', ')}</Text> : null}
    </Stack>
  )
}
