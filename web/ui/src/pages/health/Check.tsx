import { Group, Text } from '@mantine/core'
import { useState } from 'react'

import type { Schemas } from '../../api/client'
import { renewalOverdue } from '../../shared/certificate'
import { Hints } from '../../shared/Hints'
import { Panel } from '../../shared/Panel'
import { type State, StateIcon, StatusBadge, stateWord } from '../../shared/Status'
import { Time, ago, parseDuration, span, useNow } from '../../shared/Time'
import { EditLink } from '../edit/EditLink'
import css from './Health.module.css'
import { expiry, msText, voiceState } from './matrix'

const circuit: Record<string, State> = { closed: 'up', 'half-open': 'degraded', open: 'down' }

/** One monitor's opinion of an endpoint: the verdict, who agreed to it, what each vantage saw, and the verdicts before. */
export function Check({ check }: { check: Schemas['CheckHealth'] }) {
  const v = check.verdict
  const notes = [
    v.failures?.state === 'unreliable' && `unreliable: ${v.failures.rate} % of probes failed`,
    v.ramp < 100 && `${v.ramp} % of clients back`, v.penalty && parseDuration(v.penalty) > 0 && `recovery delayed by ${v.penalty}`,
    v.waits === 'rival' && `conflicts with another server: ${v.rivals?.join(', ')}`, v.waits === 'operator' && 'waiting for an operator', v.resumed && 'resumed by an operator',
    v.waits === 'penalty' && 'passes its health checks again, but for now gets traffic only if no other server is available',
  ].filter(Boolean).join(' · ')
  return (
    <Panel title={<>Monitor <span className="mono">{check.monitor}</span></>} note={<>{v.since > 0 && <>{stateWord[v.status]} for <Since ns={v.since} /></>}{notes && ` · ${notes}`}</>}
      actions={<Group gap="md"><Certificate check={check} /><StatusBadge state={check.circuit && v.status !== 'unknown' ? circuit[check.circuit]! : v.status} word={check.circuit === 'half-open' ? 'recovering' : undefined} />
        <EditLink size="compact-xs" variant="default" to={`/edit/monitor/${check.monitor}`}>Edit monitor</EditLink></Group>}>
      <div className={css.two}>
        <div>
          <Text size="xs" fw={600} c="dimmed" mb={4}>Latest results by node</Text>
          <Voices check={check} />
        </div>
        <div>
          <Text size="xs" fw={600} c="dimmed" mb={4}>Past changes and votes</Text>
          <Edges list={check.history ?? []} none="The health of this server has not changed since this node started." />
        </div>
      </div>
    </Panel>
  )
}

function Since({ ns }: { ns: number }) {
  return <>{span(useNow() - ns / 1e6)}</>
}

/** When the certificate that was shown ends. */
function Certificate({ check }: { check: Schemas['CheckHealth'] }) {
  const now = useNow()
  const e = expiry(check)
  if (!e) return null
  const left = new Date(e.at).getTime() - now
  const state: State = left <= 0 ? 'down' : renewalOverdue(e.issued, e.at, now, 14) ? 'degraded' : 'up'
  return <Group gap={6} wrap="nowrap" title={`Seen from ${e.vantage}`}><StateIcon state={state} /><Text size="xs">{left <= 0 ? 'certificate expired ' : 'certificate expires '}<Time at={e.at} /></Text></Group>
}

function Voices({ check }: { check: Schemas['CheckHealth'] }) {
  const samples = new Map(check.samples?.map((s) => [s.vantage, s]))
  return (
    <Hints><div className={css.scroll} tabIndex={0} role="region" aria-label={`Nodes of ${check.monitor}`}>
      <table className={css.list}>
        <thead><tr><th scope="col">Node</th><th scope="col">Status</th><th scope="col">Latency</th><th scope="col" className="from-sm">Recent probes</th><th scope="col">Details</th></tr></thead>
        <tbody>
          {check.reports.map((r) => {
            const s = samples.get(r.vantage)
            return (
              <tr key={r.vantage}>
                <td className="mono">{r.vantage}</td>
                <td><StatusBadge size="xs" state={voiceState(r)} word={r.abstaining ? 'abstains' : r.fresh ? undefined : 'stale'} /></td>
                <td className="num">{r.latency ? msText(parseDuration(r.latency)) : '–'}</td>
                <td className="from-sm">{s && s.samples.length > 0 ? <Dots samples={s.samples} vantage={r.vantage} /> : <Text size="xs" c="dimmed" truncate maw={170} title={s?.error}>{s?.error ?? '–'}</Text>}</td>
                <td><Text span size="xs" c="dimmed">{[r.role && `${r.role}${r.lag ? `, ${(parseDuration(r.lag) / 1000).toFixed(1)} s behind` : ''}`, r.error ?? r.cause, r.against ? `${r.against} ${r.status === 'up' ? 'failed' : r.status === 'down' ? 'succeeded' : 'differed'} in a row` : '', ago(-parseDuration(r.age), 0)].filter(Boolean).join(', ')}</Text></td>
              </tr>
            )
          })}
          {check.reports.length === 0 && <tr><td colSpan={5}><Text size="sm" c="dimmed">Not probed yet.</Text></td></tr>}
        </tbody>
      </table>
    </div></Hints>
  )
}

/** The last probes, the newest on the right; each tells on hover. */
function Dots({ samples, vantage }: { samples: Schemas['Evidence'][]; vantage: string }) {
  const good = samples.filter((s) => s.ok).length
  return (
    <span className={css.dots} role="img" aria-label={`${vantage}: ${good} of the last ${samples.length} probes succeeded`}>
      {[...samples].reverse().map((s) => (
        <span key={s.at} data-hint={`${s.at.slice(11, 19)} UTC, ${msText(parseDuration(s.took))}${s.address ? `, ${s.address}` : ''}${s.error ? `\n${s.error}` : ''}`}><StateIcon state={s.ok ? 'up' : s.refused ? 'unknown' : 'down'} size={9} /></span>
      ))}
    </span>
  )
}

/** Changes of a verdict with the ballots that decided each. */
export function Edges({ list, none }: { list: Schemas['VerdictEdge'][]; none: string }) {
  const [all, setAll] = useState(false)
  if (list.length === 0) return <Text size="sm" c="dimmed">{none}</Text>
  const shown = all ? list : list.slice(0, 4)
  return (
    <>
      {shown.map((edge) => (
        <div key={`${edge.index} ${edge.at}`} className={css.edge}>
          <Group gap="xs" justify="space-between">
            <Group gap={6}><StatusBadge size="xs" state={edge.was} /><Text span size="xs" c="dimmed">→</Text><StatusBadge size="xs" state={edge.circuit && edge.status !== 'unknown' ? circuit[edge.circuit]! : edge.status} /></Group>
            <Text size="xs" c="dimmed"><Time at={edge.at} /></Text>
          </Group>
          <Text component="ul" size="xs" c="dimmed" m={0} mt={4} className="plainlist">
            {(edge.ballots ?? []).map((b) => <li key={b.vantage}><span className="mono">{b.vantage}</span>: {b.absent ? `did not vote (${b.absent})` : b.status}{b.error ? ` (last error: ${b.error})` : ''}</li>)}
          </Text>
        </div>
      ))}
      {list.length > shown.length && <Text component="button" size="xs" onClick={() => setAll(true)} style={{ background: 'none', border: 0, padding: 0, color: 'var(--m-focus)', cursor: 'pointer' }}>Show all {list.length}</Text>}
    </>
  )
}
