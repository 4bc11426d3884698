import { type ReactNode, useMemo } from 'react'

import { type Explained, usedState } from '../api/explain'
import { useServers } from '../api/servers'
import { type EndpointHealth, roleText, labelWord, toneOf } from '../api/standing'
import css from './Pipeline.module.css'
import { percent } from './Share'
import { percentsBy } from './shares'
import { type State, StateIcon, stateWord, urgency } from './Status'
import { type SteerNode, kindWord } from './steering'

const most = 8 // endpoints of a pool
const fewest = 3 // of a large one that the client is not led to

interface Told { kept: Set<string>; dropped: Map<string, string>; km: Map<string, string>; share: Map<string, string>; assumed: Map<string, State> }

/** What an explanation says of each branch and endpoint, by its path or id. */
function read(x: Explained | undefined): Told | undefined {
  if (!x) return undefined
  const told: Told = { kept: new Set(), dropped: new Map(), km: new Map(), share: new Map(), assumed: new Map() }
  if (x.assumed?.length) x.endpoints?.forEach((e) => told.assumed.set(e.endpoint, usedState(e)))
  for (const step of x.branches ?? []) {
    step.kept?.forEach((k) => told.kept.add(`${step.kind === 'pool' ? step.path : ''}|${k}`))
    for (const d of step.dropped ?? []) {
      const i = d.indexOf(': ')
      told.dropped.set(`${step.kind === 'pool' ? step.path : ''}|${i < 0 ? d : d.slice(0, i)}`, i < 0 ? '' : d.slice(i + 2))
    }
  }
  for (const leg of x.distances ?? []) told.km.set(leg.branch, leg.ms ? `${leg.ms.toFixed(0)} ms` : `${Math.round(leg.km).toLocaleString('en')} km`)
  const shares = new Map<string, number>()
  for (const d of x.distribution) for (const e of d.endpoints ?? []) shares.set(e, (shares.get(e) ?? 0) + d.probability)
  // Where one answer has several endpoints, their shares overlap and are not parts of one whole.
  const overlap = x.distribution.some((d) => (d.endpoints?.length ?? 0) > 1)
  told.share = overlap ? new Map([...shares].map(([e, share]) => [e, percent(share)])) : percentsBy(shares)
  return told
}

export interface PipelineProps {
  label?: string
  tree: SteerNode
  explained?: Explained // of one client; without it only the tree is drawn
  endpoints: Map<string, EndpointHealth[]> // by pool
  action?: (node: SteerNode) => ReactNode
}

/** A steering tree from the client to the endpoints, with what each branch keeps and drops for a client, and why. */
export function Pipeline({ label = 'The steering tree', tree, explained, endpoints, action }: PipelineProps) {
  const told = useMemo(() => read(explained), [explained])
  if (!tree.kind) return <p className={css.note}>Queries from outside your networks get no records.</p>
  return (
    <div className={css.scroll} tabIndex={0} role="region" aria-label={label}>
      <div className={css.flow}><Node node={tree} told={told} kept={told && true} endpoints={endpoints} action={action} /></div>
    </div>
  )
}

interface NodeProps extends Omit<PipelineProps, 'tree' | 'explained'> { node: SteerNode; told?: Told; kept?: boolean; reason?: string }

function Node({ node, told, kept, reason, endpoints, action }: NodeProps) {
  const servers = useServers()
  const members = node.pool ? endpoints.get(node.pool) ?? [] : []
  const shown = members.length > most ? members.toSorted((a, b) => urgency[a.state] - urgency[b.state]).slice(0, kept === false ? fewest : most) : members // what is not well is not hidden
  const hidden = members.filter((e) => e.state !== 'up').length - shown.filter((e) => e.state !== 'up').length
  const km = told?.km.get(node.path)
  return (
    <div className={css.node}>
      <div className={css.box} data-kept={kept}>
        <div className={css.kind}><span className={node.pool ? 'mono' : undefined}>{node.pool ?? node.kind}{node.template && <span className={css.note}> · template {node.template}</span>}</span>{action?.(node)}</div>
        <div className={css.note}>{[node.note, node.role && `to the ${node.role}`, km, !node.pool && !node.note ? kindWord[node.kind] : '', node.minAvailable && node.minAvailable > 1 ? `needs ${node.minAvailable} available` : '', node.fence ? 'fenced' : ''].filter(Boolean).join(' · ')}</div>
        {kept === false && reason && <span className={css.reason}>{reason}</span>}
        {shown.length > 0 && (
          <ul className={css.members}>
            {shown.map((e) => {
              const assumed = told?.assumed.get(e.endpoint)
              const state = assumed ?? toneOf(e)
              const dropped = told?.dropped.get(`${node.path}|${e.endpoint}`)
              const out = dropped && !assumed ? labelWord(e) ?? dropped : dropped
              const share = kept ? told?.share.get(e.endpoint) : undefined
              return (
                <li key={e.endpoint} data-kept={told && kept ? out === undefined : undefined} title={[...(e.addresses ?? []), out ? `skipped: ${out}` : stateWord[state], e.cause, roleText(e)].filter(Boolean).join(', ')}>
                  <StateIcon state={state} size={10} /><span className="mono">{servers.name(e.endpoint)}</span>{e.role && <span className={css.role}>{e.role}</span>}<span className="visually-hidden">{stateWord[state]}</span>
                  <span className="num">{share ?? out ?? ''}</span>
                </li>
              )
            })}
            {members.length > shown.length && <li>and {members.length - shown.length} more{hidden === members.length - shown.length ? ', none of them up' : hidden > 0 && `, ${hidden} of them not up`}</li>}
          </ul>
        )}
      </div>
      {node.children.length > 0 && <><div className={css.lead} /><div className={css.children}>
        {node.children.map((c) => {
          const chosen = told && kept ? told.kept.has(`|${c.path}`) : told ? false : undefined
          return (
            <div key={c.path} className={css.edge} data-kept={chosen}>
              <Node node={c} told={told} kept={chosen} reason={kept === false ? undefined : told?.dropped.get(`|${c.path}`)} endpoints={endpoints} action={action} />
            </div>
          )
        })}
      </div></>}
    </div>
  )
}
