import { CloseButton, Text } from '@mantine/core'
import { getRouteApi } from '@tanstack/react-router'
import { useEffect, useRef } from 'react'

import { type Schemas, write } from '../../api/client'
import { useWrite } from '../../api/queries'
import { Chart } from '../../shared/chart'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, CopyAs } from '../../shared/CopyAs'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { parseDuration, span } from '../../shared/Time'
import { Until } from './Certificates'
import { edgeProblem } from './edges'
import { StepDown } from './StepDown'
import { type Cluster, type Member, clockText, lag, memberState, quorum, roleOf, rate } from './members'

const route = getRouteApi('/app/cluster')

/** All that is known of one member. */
export function NodeDetail({ c, name, stats }: { c: Cluster; name: string; stats?: Schemas['Stats'] }) {
  const { q } = route.useSearch()
  const navigate = route.useNavigate()
  const close = <CloseButton aria-label="Close" onClick={() => void navigate({ search: { q }, resetScroll: false })} />
  const facts = useRef<HTMLDListElement>(null)
  useEffect(() => { facts.current?.scrollIntoView({ block: 'center' }) }, [name])
  const m = c.members.find((x) => x.node === name)
  if (!m) return <Panel title={name} actions={close}><Text size="sm" c="dimmed">This node is not in the cluster. It may have been removed.</Text></Panel>
  const s = stats?.nodes.find((x) => x.id === m.id)
  const role = roleOf(m, c)
  return (
    <Panel title={<span className="mono">{m.node}</span>} note={role} actions={<><span style={{ display: 'inline-flex', gap: 8, alignItems: 'center' }}><CopyAs json={m} cli="cluster status" curl={{ path: '/cluster' }} /><StepDown cluster={c} member={m} /><Remove c={c} m={m} />{close}</span></>}>
      <dl className="facts" ref={facts}>
        <div><dt>State</dt><dd><StatusBadge state={memberState(m, c)} word={m.reachable && m.edge ? edgeProblem(m, c) : m.reachable || m.agent ? undefined : m.stopped ? 'stopped' : 'unreachable'} /></dd></div>
        <div><dt>ID</dt><dd className="mono">{m.id}</dd></div>
        <div><dt>Region</dt><dd className="mono">{m.region ?? 'no region'}</dd></div>
        <div><dt>Cluster port</dt><dd className="mono">{m.cluster || 'none'}</dd></div>
        {m.api && <div><dt>API</dt><dd className="mono">{m.api}</dd></div>}
        {m.dns?.length ? <div><dt>DNS</dt><dd className="mono">{m.dns.join(', ')}</dd></div> : null}
        {m.witness && <div><dt>DNS</dt><dd>None: a witness only votes and probes</dd></div>}
        {m.edge && <div><dt>Vote</dt><dd>None: an edge only serves DNS</dd></div>}
        {m.edge && m.warnings?.length ? <div><dt>Warnings</dt><dd>{m.warnings.join('; ')}</dd></div> : null}
        {m.stopped && <div><dt>Stopped</dt><dd>{m.stopped}</dd></div>}
        {m.budget ? <div><dt>Max probes per second</dt><dd className="num">{m.budget}</dd></div> : null}
        {m.applied !== undefined && <div><dt>Applied index</dt><dd className="num">{m.applied}{lag(m, c) ? `, ${lag(m, c)} behind` : ''}</dd></div>}
        {m.published && <div><dt>Published index</dt><dd className="num">{m.published.index}, epoch {m.published.epoch}, generation {m.published.generation}</dd></div>}
        {m.hash && <div><dt>State hash</dt><dd className="mono">{m.hash}</dd></div>}
        <div><dt>Version</dt><dd><span className="mono">{m.version ?? 'unknown'}</span>, feature level <span className="num">{m.feature}</span></dd></div>
        {m.clock && <div><dt>Clock offset from {c.node}</dt><dd>{m.clock.off ? <StatusBadge state="degraded" word={`${clockText(m)} off`} /> : <span className="num">{clockText(m)}</span>}</dd></div>}
        {m.certificate && <div><dt>Certificate expires</dt><dd><Until {...m.certificate} /></dd></div>}
        {s && <div><dt>Uptime</dt><dd className="num">{span(parseDuration(s.uptime))}</dd></div>}
        {s && <div><dt>Queries</dt><dd className="num">{rate(s.queries)}: {rate(s.byTransport.udp)} UDP, {rate(s.byTransport.tcp)} TCP, {rate(s.byTransport.dot)} DoT</dd></div>}
        {s && <div><dt>Responses</dt><dd className="num">{rate(s.answers.noError)} NOERROR, {rate(s.answers.nxDomain)} NXDOMAIN, {rate(s.answers.refused)} refused, {rate(s.answers.servFail)} failed</dd></div>}
        {s && <div><dt>Dropped</dt><dd className="num">{rate(s.dropped)}</dd></div>}
      </dl>
      {s && s.history.length > 1 && (
        <Chart label={`Queries per second on ${m.node}, last 10 minutes`} height={150} format={rate} times={s.history.map((h) => new Date(h.until).getTime() / 1000)}
          lines={[{ label: 'queries', color: 'var(--m-accent)', values: s.history.map((h) => h.queries), fill: true }, { label: 'NXDOMAIN', color: 'var(--m-degraded)', values: s.history.map((h) => h.nxDomain) }, { label: 'refused', color: 'var(--m-down)', values: s.history.map((h) => h.refused) }]} />
      )}
    </Panel>
  )
}

function Remove({ c, m }: { c: Cluster; m: Member }) {
  const remove = useWrite((reason: string) => write('delete', '/cluster/members/{node}', { params: { path: { node: m.id } } }, { reason }))
  const votes = quorum(c)
  const refused = m.node === c.node ? 'You are connected to this node. To remove it, open another node’s web UI.' : !m.agent && parseDuration(m.lastHeard) < 10_000 ? 'This node was running within the last 10 seconds. Stop the node before you remove it.' : undefined
  const after = votes.voters - (m.voter ? 1 : 0)
  return (
    <ConfirmAction label="Remove" title={`Permanently remove ${m.node} from the cluster?`} does={(why) => ({ curl: { method: 'DELETE', path: `/cluster/members/${m.id}`, reason: why }, cli: `cluster remove ${m.id}${because(why)}` })} needs="admin" type={m.node} refused={refused} run={(reason) => remove.mutateAsync(reason)}>
      <Text size="sm">{m.voter ? `The cluster goes from ${votes.voters} voting nodes to ${after}. At least ${Math.floor(after / 2) + 1} must then be running for the cluster to accept changes.` : 'This node does not vote in leader elections.'} {m.edge ? 'Drains no longer wait for it' : 'Meridian no longer uses this node’s health check results'}{m.dns?.length ? `, and the node stops serving DNS at ${m.dns.join(', ')}. ${m.edge ? 'Withdraw its anycast routes, and remove it from any NS records' : 'Remove the node from your NS records and at your registrar too'}` : ''}.</Text>
      <Text size="sm">The removed node’s ID cannot be used again. To add the same machine back later, empty its data directory first.</Text>
    </ConfirmAction>
  )
}
