import { Text } from '@mantine/core'

import type { Schemas } from '../../api/client'
import { actorText } from '../../shared/Actor'
import { useZone } from '../../shared/prefs'
import { type State, StateIcon } from '../../shared/Status'
import { fullTime, span, spoken, useNow } from '../../shared/Time'
import css from './Drills.module.css'
import { isUnchecked } from './findings'
import { type StepRun, after, kindWord, noteText, phaseOf, shownPhase, stepText, track } from './words'

const stepState: Record<StepRun['state'], State> = { waiting: 'unknown', running: 'drained', done: 'up', failed: 'down', skipped: 'unknown', would: 'unknown' }
const stepWord: Record<StepRun['state'], string> = { waiting: 'waiting', running: 'running', done: 'done', failed: 'failed', skipped: 'skipped', would: 'would run' }

/** Steps in their order, with when each was: one clock for all of them. */
export function Steps({ steps, live, planned }: { steps: readonly StepRun[]; live?: boolean; planned?: boolean }) {
  const tick = useNow()
  const ms = (t?: string) => (t ? new Date(t).getTime() : undefined)
  const now = live ? tick : 0
  const starts = steps.flatMap((s) => ms(s.startedAt) ?? [])
  const from = Math.min(...starts)
  const to = Math.max(...steps.flatMap((s) => [ms(s.endedAt) ?? (s.state === 'running' ? Math.max(now, ms(s.until) ?? 0) : 0)]), from + 1)
  return (
    <ol className={css.steps}>
      {steps.map((s, i) => {
        const a = ms(s.startedAt), b = ms(s.endedAt) ?? (s.state === 'running' && a !== undefined ? Math.max(now, a) : undefined)
        return (
          <li key={`${s.name} ${i}`}>
            <StateIcon state={stepState[s.state]} size={11} />
            <p><b>{s.name === s.kind ? kindWord(s.kind) : s.name}</b>{s.name !== s.kind && kindWord(s.kind) !== s.name && <Text span size="xs" c="dimmed"> ({kindWord(s.kind)})</Text>}</p>
            <p><span className={s.text?.includes('/') ? 'mono' : undefined}>{stepText(s)}</span>
              {s.approvedBy?.length ? <Text size="xs" c="dimmed">approved by {s.approvedBy.map((id, k) => actorText(s.approvedByNames?.[k] || id)).join(', ')}</Text> : null}
              {s.code && !s.problem?.includes(`returned ${s.code}`) ? <Text size="xs" c="dimmed">returned HTTP {s.code}</Text> : null}
              {s.unreachable?.length ? <Text size="xs" c="var(--m-down-text)">Unreachable and may still return old answers: {s.unreachable.join(', ')}</Text> : null}
              {s.waitingFor && <Text size="xs" c="dimmed">waiting for {s.waitingFor}</Text>}
              {s.problem && <Text size="xs" c="var(--m-down-text)">{s.problem}</Text>}
            </p>
            <Text size="xs" c="dimmed" className="num">{planned ? (i > 0 && steps[i - 1]!.group === s.group ? 'in parallel' : '') : s.state === 'would' && a !== undefined ? `+${span(a - from)}` : a !== undefined && b !== undefined && s.state !== 'skipped' ? `${stepWord[s.state]}, ${b - a < 1 ? '< 1 ms' : b - a < 1000 ? `${b - a} ms` : span(b - a)}` : stepWord[s.state]}</Text>
            <span className={css.span} aria-hidden="true" style={planned ? { visibility: 'hidden' } : undefined}>
              {a !== undefined && b !== undefined && <i data-kind={s.kind} data-state={s.state} style={{ left: `${((a - from) / (to - from)) * 100}%`, width: `${((b - a) / (to - from)) * 100}%` }} />}
            </span>
          </li>
        )
      })}
    </ol>
  )
}

/** The phases of a run, and where it is. */
export function Track({ steps }: { steps: readonly StepRun[] }) {
  return (
    <ol className={css.track} aria-label="Phases">
      {track(steps).map((p, i) => (
        <li key={i} data-state={p.state} aria-current={p.state === 'running' ? 'step' : undefined}>
          <StateIcon state={p.state === 'done' ? 'up' : p.state === 'failed' ? 'down' : p.state === 'running' ? 'drained' : 'unknown'} size={10} />
          {p.phase === 'waiting-approval' ? 'approval' : phaseOf(p.phase).word}<span className="visually-hidden">: {stepWord[p.state]}</span>
        </li>
      ))}
    </ol>
  )
}

/** What preflight says of each thing. */
export function Checks({ checks }: { checks: readonly Schemas['DrillCheck'][] }) {
  const state = { ok: 'up', warn: 'degraded', fail: 'down' } as const
  const word = { ok: 'passed', warn: 'warning', fail: 'failed' }
  const rank = { fail: 0, warn: 1, ok: 2 }
  return (
    <ul className={css.checks} data-told>
      {[...checks].sort((a, b) => rank[a.result] - rank[b.result]).map((c, i) => (
        <li key={i}><StateIcon state={c.result === 'ok' && isUnchecked(c) ? 'unknown' : state[c.result]} size={11} /><span><b title={c.name}>{c.name === 'rto' ? 'recovery target' : c.name.replaceAll('-', ' ')}</b><span className="visually-hidden">: {c.result === 'ok' && isUnchecked(c) ? 'not checked' : word[c.result]}</span></span><span>{spoken(c.text)}</span></li>
      ))}
    </ul>
  )
}

/** What happened, the oldest first. */
export function Notes({ notes, steps = [], from }: { notes: readonly Schemas['DrillNote'][]; steps?: readonly StepRun[]; from?: string }) {
  const [zone] = useZone()
  if (notes.length === 0) return <Text size="sm" c="dimmed">No events yet.</Text>
  return (
    <ol className={css.notes} aria-label="Timeline">
      {notes.map((n, i) => {
        const whole = fullTime(new Date(n.at), zone)
        const phase = shownPhase(n.phase, steps, n.text)
        const text = noteText({ phase, text: n.text })
        return <li key={i}><time dateTime={n.at} title={whole} className="num">{from ? after(new Date(from).getTime(), n.at) : whole.slice(11, 19)}</time><span><Text span size="xs" c="dimmed">{phaseOf(phase).word}{text && ' · '}</Text>{spoken(text)}</span></li>
      })}
    </ol>
  )
}
