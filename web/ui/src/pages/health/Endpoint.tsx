import { Alert, Group, SegmentedControl, Skeleton, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { type ReactNode } from 'react'

import { write } from '../../api/client'
import { useServicesOf } from '../../api/poolServices'
import { problemOf } from '../../api/problem'
import { get, useWrite } from '../../api/queries'
import { useServerState } from '../../api/serverHealth'
import { useServers } from '../../api/servers'
import { labelWord, reason, roleText, sinceOf, toneOf } from '../../api/standing'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, CopyAs, shell } from '../../shared/CopyAs'
import { DrainOrLift } from '../../shared/Drain'
import { ErrorBox } from '../../shared/ErrorBox'
import { Go } from '../../shared/Go'
import { useOwnedEndpoints } from '../../shared/ManagedBy'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { count } from '../../shared/number'
import { EditLink } from '../edit/EditLink'
import { Addresses } from './Addresses'
import { Check } from './Check'
import { endpointWord } from './matrix'
import { Probe } from './Probe'
import { partlyWord } from './rows'
import { ServiceHealth, useParts } from './ServiceHealth'
import { Timeline, ranges } from './Timeline'

const route = getRouteApi('/app/health/$pool/$name')

export default function Endpoint() {
  const { pool, name } = route.useParams()
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const id = `${pool}/${name}`
  const target = `endpoint/${id}`
  const health = useQuery({ ...get('/health/{endpoint}', { params: { path: { endpoint: id } } }), refetchInterval: 5_000 })
  const servers = useServers()
  const title = servers.name(target)
  const parts = useParts(servers.of(target))
  const whole = useServerState(servers.of(target))
  const owner = useOwnedEndpoints().get(target)?.owner
  const used = useServicesOf()([target])
  const resume = useWrite((reason: string) => write('post', '/health/{endpoint}/resume', { params: { path: { endpoint: id } }, body: { reason } } as never, { reason }))
  const e = health.data?.body
  if (health.error && problemOf(health.error).status === 404) return <Page title={title}><ErrorBox error={health.error} /></Page>
  if (!e) return <Page title={title}><Loaded of={health} lines={8}>{() => null}</Loaded></Page>
  const waits = e.checks.find((c) => c.verdict.waits === 'operator')
  const resumable = waits ? undefined : 'There is nothing to resume. This server is not waiting for an operator to put it back in service.'
  const advice = e.requests?.failing && e.measured !== 'down' ? 'errors' : e.unreliable ? 'unreliable' : e.measured === 'down' ? 'down' : e.state === 'unknown' && e.checks.length > 0 ? 'unknown' : undefined
  const { state } = whole ?? e
  const word = labelWord(whole ?? e) ?? partlyWord(state, parts)
  const range = ranges.find((r) => r.value === search.range) ?? ranges[2]!
  return (
    <Page title={title} manual={advice} status={<StatusBadge state={toneOf(whole ?? e)} word={word ?? (state === e.state ? endpointWord(e) : undefined)} />} lead={state === e.state && reason(e) && <span className="cause">{reason(e)}</span>}
      actions={(
        <>
          <ConfirmAction label="Resume" title={`Resume ${title}?`} does={(why) => ({ curl: { method: 'POST', path: `/health/${id}/resume`, body: { reason: why } }, cli: `resume ${shell(id)}${because(why)}` })} needs="operator" refused={resumable} danger={false} run={(reason) => resume.mutateAsync(reason)}>
            <Text size="sm">When the health checks show that this server is up, it can receive traffic for {used.length > 0 ? used.slice(0, 5).join(', ') : 'the services that use it'} again.</Text>
          </ConfirmAction>
          <DrainOrLift target={target} covering={e.controls} button={{}} />
          <EditLink variant="default" to={`/edit/pool/${pool}?endpoint=${encodeURIComponent(name)}`}>Edit server</EditLink>
          <CopyAs curl={{ path: `/health/${id}` }} cli={`get health ${shell(id)}`} json={e} />
        </>
      )}>
      {e.requests?.failing && e.measured !== 'down' && <Alert color="red" variant="light" title="This server fails most of its requests">Its access logs show requests without a response, or with a status of 500 or above. Errors in logs move no clients, so repair or drain it.</Alert>}
      {e.warning && <Alert color="yellow" variant="light" title="The health check may be reaching the wrong server">{e.warning}</Alert>}
      {waits && <Alert color="yellow" variant="light" title="Waiting for an operator">Monitor <b className="mono">{waits.monitor}</b> has <span className="mono">resume: manual</span>, so this server stays down until you resume it, even if its probes succeed.</Alert>}
      {parts.length > 1 && <ServiceHealth parts={parts} shown={target} />}
      <Facts rows={[
        ['Address', <span key="a" className="mono">{e.addresses?.join(', ') || 'none'}</span>],
        ['Effective status', e.state === 'degraded' || labelWord(e) ? <StatusBadge key="s" state={toneOf(e)} word={endpointWord(e)} /> : <StatusBadge key="s" state={e.effective} />],
        ['Measured status', <StatusBadge key="m" state={e.measured} />],
        ...(owner ? [['Managed by', owner] as [string, ReactNode]] : []),
        ...(roleText(e) ? [['Role', roleText(e)] as [string, ReactNode]] : []),
        ...(!e.failureRate && !e.poolFailureRate ? [] : [['Failed probes now', `${e.failureRate ?? '–'} %, pool ${e.poolFailureRate ?? '–'} %`] as [string, ReactNode]]),
        ['Errors in access logs', e.requests ? `${e.requests.errorPercent} % of ${count(e.requests.count)} recent requests` : 'not measured'],
        ['Since', sinceOf(e) ? <Time at={sinceOf(e)} /> : e.since ? '–' : 'not checked yet'],
        ['Region', <Go key="r" to="/health" search={{ q: e.region }} className="mono">{e.region || 'none'}</Go>],
        ['Pool', <Go key="p" to="/health" search={{ q: e.pool }} className="mono">{e.pool}</Go>],
        ['Drains', e.controls?.length ? e.controls.map((c) => <Go key={c} to="/controls/$id" params={{ id: c }} className="mono">{c}</Go>) : 'none'],
        ['Used by', used.length === 0 ? 'no service' : <Text span key="u" size="xs" fw={550} className="usedby spaced">{used.slice(0, 3).map((s) => <div key={s}><Go size="xs" to="/services/$name" params={{ name: s }}>{s}</Go></div>)}{used.length > 3 && ` and ${count(used.length - 3)} more`}</Text>],
      ]} />
      {e.addressHealth && <Addresses list={e.addressHealth} />}
      {e.checks.length === 0 && <Panel title="No monitor"><Text size="sm" c="dimmed">This server is not probed, so it counts as {e.measured}. Add a monitor to its pool to check it.</Text></Panel>}
      {e.checks.length > 0 && (
        <Panel title="History" actions={<SegmentedControl size="xs" aria-label="Time range" value={range.value} onChange={(v) => void navigate({ search: { range: v }, replace: true })} data={ranges.map(({ value, label }) => ({ value, label }))} />}>
          <Timeline id={id} range={range} />
        </Panel>
      )}
      {e.checks.map((c) => <Check key={c.check} check={c} />)}
      {e.checks.length > 0 && <Probe id={id} monitors={e.checks.map((c) => c.monitor)} vantages={[...new Set(e.checks.flatMap((c) => c.reports.map((r) => r.vantage)))].filter((v) => !v.startsWith('signal/'))} />}
      {health.isFetching && !e && <Skeleton height={20} />}
    </Page>
  )
}

function Facts({ rows }: { rows: [string, ReactNode][] }) {
  return <dl className="facts">{rows.map(([k, v]) => <div key={k}><dt>{k}</dt><dd><Group gap={4} component="span" display="inline-flex">{v}</Group></dd></div>)}</dl>
}
