import { Group, Skeleton, Text, Title } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { type ReactNode, useMemo } from 'react'

import type { Schemas } from '../../api/client'
import { useServiceDefaults } from '../../api/defaults'
import type { Explained } from '../../api/explain'
import { serviceName } from '../../api/names'
import { get } from '../../api/queries'
import { useServers } from '../../api/servers'
import { poolsOf, ratioText } from '../../api/standing'
import { homeClient } from '../../shared/clients'
import { ClientSelect, clientText } from '../../shared/ClientSelect'
import { CopyAs, shell } from '../../shared/CopyAs'
import { countryName } from '../../shared/Effect'
import { ErrorBox } from '../../shared/ErrorBox'
import { ownerOf } from '../../shared/ManagedBy'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { Pipeline } from '../../shared/Pipeline'
import { count } from '../../shared/number'
import { told, tierText } from '../../shared/reasons'
import { topPercents } from '../../shared/shares'
import { StatusBadge } from '../../shared/Status'
import { byLocation, insideOnly, readTree } from '../../shared/steering'
import { EditLink } from '../edit/EditLink'
import { Saved } from '../edit/Saved'
import { useAnswers } from '../overview/world'
import { Availability } from './Availability'
import { Controls } from './Controls'
import { AddServer, DeleteService, Dialogs, EditButton, UpdateService } from './edits/Dialogs'
import { History } from './History'
import { Inside } from './Inside'
import { Servers } from './Servers'
import { Traffic } from './Traffic'
import { WeightsButton, weighable } from './Weights'
import { ttlText, useEndpoints, usePoolHealth, useTemplates } from './uses'
import { Go } from '../../shared/Go'
import { serviceStanding, useClientStates } from './clients'

const route = getRouteApi('/app/services/$name')

export default function ServicePage() {
  const { name } = route.useParams()
  const service = useQuery(get('/services/{name}', { params: { path: { name } } }))
  return (
    <Dialogs key={name}>
      {service.data ? <Service service={service.data.body} name={name} /> : <Page title={name}><Loaded of={service} lines={8}>{() => null}</Loaded></Page>}
    </Dialogs>
  )
}

function Service({ service, name }: { service: Schemas['Service']; name: string }) {
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const groups = usePoolHealth()
  const templates = useTemplates()
  const answers = useAnswers(name, insideOnly(service) || undefined)
  const body = answers.data?.body
  const pools = useMemo(() => [...poolsOf(service, templates)], [service, templates])
  const clients = useClientStates()?.[serviceName(service)]
  const s = useMemo(() => serviceStanding(service, templates, Map.groupBy(groups ?? [], (g) => g.pool), clients), [service, templates, groups, clients])
  const { list, byPool } = useEndpoints(pools)
  const tree = useMemo(() => readTree(service.steer, templates), [service, templates])
  const client = search.client ?? homeClient()
  const asked = name.replace(/^\*/, 'any') // a wildcard is asked for by a name that it is for
  const explain = useQuery({ ...get('/explain', { params: { query: { name: asked, client } } }), placeholderData: (old) => old })
  const x = explain.data?.body as Explained | undefined
  return (
    <Page title={name} status={s.all > 0 && <StatusBadge state={s.sign ?? s.state} word={s.word ?? (s.count.unknown < s.all ? ratioText(s) : 'not checked yet')} />}
      lead={service.names && service.names.length > 0 ? `Also serves ${service.names.filter((n) => n !== name).slice(0, 8).join(', ')}` : undefined}
      actions={<>
        <EditLink to={`/edit/service/${encodeURIComponent(name)}`}>Edit</EditLink>
        <EditButton dialog={(close) => <UpdateService service={service} monitors={list.flatMap((e) => e.checks.map((c) => c.monitor))} close={close} />}>Health check and TTL</EditButton>
        <EditButton dialog={(close) => <DeleteService service={name} close={close} />}>Delete</EditButton>
        <CopyAs curl={{ path: `/services/${encodeURIComponent(name)}` }} cli={`get service ${shell(name)} -o yaml`} json={service} />
      </>}>
      <Saved />
      <Group justify="space-between" mb={-8}>
        <Title order={2} className="paneltitle">Servers</Title>
        <EditButton dialog={(close) => <AddServer service={name} pools={pools} close={close} />}>Add server</EditButton>
      </Group>
      {groups && (s.all === 0 || list.length > 0)
        ? <Servers endpoints={list} shares={new Map(body?.endpoints?.map((e) => [e.endpoint ?? '', e.probability]))} service={name} />
        : <Skeleton height={180} role="status" aria-busy="true" aria-label="Loading" />}
      {s.all > list.length && list.length > 0 && <Text size="sm" c="dimmed">Showing the first {count(list.length)} of {count(s.all)} servers. The Health page lists all of them.</Text>}
      {list.length > 0 && <History endpoints={list} all={s.all} over={search.over ?? '24h'} set={(over) => void navigate({ search: { ...search, over }, replace: true })} />}
      {list.length > 0 && <Controls endpoints={list} service={name} />}
      <Availability name={name} />
      <Panel title="Steering" actions={<ClientSelect value={client} set={(c) => void navigate({ search: { ...search, client: c }, replace: true })} label="" />}>
        {explain.error && !x ? <ErrorBox error={explain.error} /> : null}
        <div className="how">
        <Pipeline tree={tree} explained={x?.side === 'inside' ? undefined : x} endpoints={byPool} action={(node) => {
          const subject = weighable(name, node, node.pool ? byPool.get(node.pool)?.length ?? 0 : node.children.length)
          return subject && <WeightsButton subject={subject} />
        }} />
        {x && <Outcome x={x} client={client} name={asked} />}
        </div>
      </Panel>
      {service.inside && <Inside inside={service.inside} explained={x?.side === 'inside' ? x : undefined} endpoints={byPool} />}
      <Traffic name={name} answers={answers} pools={pools} located={byLocation(insideOnly(service) ? service.inside : { ...service, inside: undefined }, templates)} />
      <Facts service={service} ttl={x?.ttl} />
    </Page>
  )
}

function Outcome({ x, client, name }: { x: Explained; client: string; name: string }) {
  const servers = useServers()
  const texts = topPercents(x.distribution.map((d) => d.probability), 8)
  return (
    <div className="outcome">
      <Text size="sm">{x.distribution.length === 0 ? 'No answer' : 'Answer'} for <b>{clientText(client)}</b></Text>
      <table className="shares"><tbody>
        {x.distribution.slice(0, 8).map((d, i) => <tr key={i}><th scope="row" className="mono">{d.answers.join(' ')}</th><td className="mono">{d.regions?.join(', ')}</td><td className="num">{texts[i]}</td></tr>)}
      </tbody></table>
      {x.distribution.length > 8 && <Text size="xs" c="dimmed">and {x.distribution.length - 8} more ({texts.at(-1)})</Text>}
      <Text size="xs" c="dimmed" mt={8}>TTL {x.ttl} s. {/^(country|city)\//.test(client) ? '' : x.place?.located ? `Client location: ${countryName(x.place.country ?? '')}${x.place.city ? `, ${x.place.city}` : ''} (source: ${x.place.source}).` : 'The client’s location is unknown.'} {x.tier && `Chosen from ${tierText(x.tier)}.`}</Text>
      <details className="reasons"><summary>Why this answer?</summary><ol>{told(x.reasons, undefined, servers).map((r, i) => <li key={i}>{r.text}</li>)}</ol></details>
      <Group gap="sm" mt={8}>
        <CopyAs curl={{ path: `/explain?name=${encodeURIComponent(name)}&client=${encodeURIComponent(client)}` }} cli={`explain ${shell(name)} A --client ${shell(client)}`} json={x} what="this answer" />
        <Go to="/what-if" search={{ name, client } as never} size="sm">What if…</Go>
      </Group>
    </div>
  )
}

function Facts({ service, ttl }: { service: Schemas['Service']; ttl?: number }) {
  const defaults = useServiceDefaults()
  const last = service.lastResort ?? service.steer.lastResort
  const facts: [string, ReactNode][] = [
    ['TTL', <>{ttlText(service.ttl, defaults.ttl)}{ttl !== undefined && typeof service.ttl === 'object' && <Text span size="xs" c="dimmed"> now {ttl} s</Text>}</>],
    ['Each answer has', `${service.answers ?? 1} server${(service.answers ?? 1) === 1 ? '' : 's'}`],
    ['Sticky', service.sticky ? (typeof service.sticky === 'string' ? 'by client network' : `/${service.sticky.ipv4 ?? 24}, /${service.sticky.ipv6 ?? 56}`) : 'no'],
    ['IPv4 and IPv6', service.families === 'independent' ? 'steered independently' : (service.families ?? defaults.families) ? 'steered together' : 'IPv6 follows IPv4'],
    ['Last resort', typeof last === 'object' ? 'a separate pool or branch' : { all: 'all servers', responsive: 'slow servers before dead ones', lastGood: 'last good answer', nodata: 'no records' }[last ?? defaults.lastResort]],
  ]
  if (ownerOf(service)) facts.push(['Managed by', ownerOf(service)])
  return <dl className="facts">{facts.map(([k, v]) => <div key={k}><dt>{k}</dt><dd>{v}</dd></div>)}</dl>
}
