import { Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Navigate, useNavigate, useParams, useSearch } from '@tanstack/react-router'
import type { ReactNode } from 'react'

import { get } from '../../api/queries'
import { useServers } from '../../api/servers'
import { Lost } from '../../app/Lost'
import { DrainOrLift } from '../../shared/Drain'
import { Go } from '../../shared/Go'
import { Page } from '../../shared/Page'
import { SimulateOutage } from '../drills/SimulateOutage'
import { DrainPool } from './DrainPool'
import { Editor } from './Editor'
import { useForm } from './fields/context'
import { Section } from './fields/layout'
import { DrainEndpoint, EndpointFields, withEndpoint } from './forms/Endpoint'
import { MonitorFields } from './forms/Monitor'
import { PoolFields } from './forms/Pool'
import { RegionFields } from './forms/Region'
import { Related } from './forms/Related'
import { SafetyRuleForm } from './forms/SafetyRule'
import { ServiceForm, newService } from './forms/Service'
import { TemplateForm } from './forms/Template'
import { SecondaryZoneForm, ZoneTransferForm } from './forms/Transfers'
import { listOf, same, valueAt } from './model/json'
import { idOf, kindOfList, nameOf, newMonitor, nounOf, soleHost, withMonitor } from './model/objects'
import { OwnerNotice } from './OwnerNotice'
import type { Subject } from './useEditor'

const poolForm = (
  <Section title="Pool" at="/pools/0">
    <PoolFields at="/pools/0" />
  </Section>
)

interface Form {
  list: string
  lead: string
  start: Subject['start']
  fields: ReactNode
  home?: string // the page that lists these objects, if that is not their API path
  undeletable?: boolean // deleting the object is not what it seems, so its list offers that with an explanation
}

const forms: Form[] = [
  {
    list: 'services',
    lead: 'A service is a hostname whose traffic Meridian directs. DNS queries for that hostname get the addresses of your healthy servers.',
    start: (config, _, starter, level) => newService(config, starter, level),
    fields: <ServiceForm />,
  },
  {
    list: 'pools',
    lead: 'A pool is a group of servers or load balancers that serve the same content.',
    start: (config, _, starter) => withMonitor(withEndpoint({ pools: [{ name: '' }] }, '/pools/0'), config, starter),
    fields: poolForm,
  },
  {
    list: 'monitors',
    lead: 'A monitor checks the health of the servers in the pools that use it.',
    start: (config, _, starter) => ({ monitors: [newMonitor(starter, '', soleHost(config))] }),
    fields: (
      <Section title="Monitor" at="/monitors/0">
        <MonitorFields at="/monitors/0" />
      </Section>
    ),
  },
  {
    list: 'regions',
    lead: 'A region is a location whose servers can fail or be drained together.',
    start: () => ({ regions: [{ name: '' }] }),
    fields: (
      <Section title="Region" at="/regions/0">
        <RegionFields at="/regions/0" />
      </Section>
    ),
  },
  {
    list: 'templates',
    lead: 'A template is a steering tree that several services can share. Changing a template changes every service that uses it.',
    start: () => ({ templates: [{ name: '', steer: { failover: [{ pool: '' }, { pool: '' }] } }] }),
    fields: <TemplateForm />,
  },
  {
    list: 'safetyRules',
    lead: 'A safety rule makes Meridian refuse risky changes, such as taking too many regions out of DNS answers at once.',
    start: () => ({ safetyRules: [{ name: '' }] }),
    fields: <SafetyRuleForm />,
  },
  {
    list: 'secondaryZones',
    lead: 'Meridian copies a secondary zone from your other nameservers, called its primaries.',
    start: () => ({ secondaryZones: [{ name: '', primaries: [] }] }),
    fields: <SecondaryZoneForm />,
    home: '/zones?tab=secondary',
    undeletable: true,
  },
  {
    list: 'zoneTransfers',
    lead: 'An outgoing transfer lets other nameservers, called secondaries, copy zones from Meridian.',
    start: () => ({ zoneTransfers: [{ name: '', zones: [] }] }),
    fields: <ZoneTransferForm />,
    home: '/zones?tab=transfers',
  },
]

export default function EditPage() {
  const { kind, name } = useParams({ strict: false })
  const { pool, endpoint } = useSearch({ strict: false })
  if (kind === 'drill-plan') return <Navigate to="/drills/new" search={{ from: name }} replace />
  if (kind === 'endpoint' && !name) return pool ? <EndpointPage pool={pool} /> : <ChoosePool />
  if (kind === 'pool' && name && endpoint) return <EndpointPage pool={name} endpoint={endpoint} />
  const form = forms.find((f) => idOf(kindOfList(f.list)) === kind)
  if (!form) return <Lost />
  const of = kindOfList(form.list)
  const list = form.home ?? of.path
  const next = (saved = name) => (kind === 'service' && saved ? `${list}/${encodeURIComponent(saved)}` : list)
  const drain =
    name &&
    ((kind === 'pool' && <DrainPool name={name} button={{}} />) ||
      (kind === 'region' && (
        <>
          <SimulateOutage target={`region/${name}`} />
          <DrainOrLift target={`region/${name}`} button={{}} />
        </>
      )))
  return (
    <Page title={name ? `Edit ${nounOf(of)} ${name}` : `New ${nounOf(of)}`} lead={form.lead} actions={drain}>
      <Editor
        id={`${kind}/${name ?? ''}`}
        kind={of}
        name={name}
        start={name ? undefined : form.start}
        next={next}
        afterDelete={form.undeletable ? undefined : list}
      >
        {form.fields}
        <Related subject={`/${form.list}/0`} />
      </Editor>
    </Page>
  )
}

function ChoosePool() {
  const pools = useQuery(get('/pools')).data?.body.items.map((p) => p.name)
  const navigate = useNavigate()
  if (pools?.length === 0) return <Navigate to="/new/$kind" params={{ kind: 'pool' }} replace />
  return (
    <Page title="New server" lead="Choose the pool that the server belongs to.">
      <Select
        label="Pool"
        placeholder="Choose a pool"
        data={pools}
        searchable
        limit={80}
        maw={360}
        onChange={(pool) =>
          void navigate({ to: '/new/$kind', params: { kind: 'endpoint' }, search: { pool: pool ?? undefined } })
        }
      />
    </Page>
  )
}

/** An endpoint is stored in its pool, so this page edits the pool. */
function EndpointPage({ pool, endpoint }: { pool: string; endpoint?: string }) {
  const { service } = useSearch({ strict: false })
  const name = useServers().name(`endpoint/${pool}/${endpoint}`)
  const back = service ? `/services/${encodeURIComponent(service)}` : '/pools'
  const lead = (
    <>
      A server or load balancer in pool{' '}
      <Go to="/edit/$kind/$name" params={{ kind: 'pool', name: pool }} className="underlined">
        {pool}
      </Go>
      .
    </>
  )
  const drain = endpoint && <DrainEndpoint pool={pool} name={endpoint} button={{}} />
  return (
    <Page title={endpoint ? `Edit server ${name}` : 'New server'} lead={lead} actions={drain}>
      <Editor
        id={`endpoint/${pool}/${endpoint ?? ''}`}
        kind={kindOfList('pools')}
        name={pool}
        next={() => back}
        start={(_, stored) => (endpoint ? stored : withEndpoint(stored, '/pools/0'))}
        saveLabel={endpoint ? undefined : 'Create server'}
      >
        <OneEndpoint name={endpoint} />
        <Related subject="/pools/0" />
      </Editor>
    </Page>
  )
}

/** Shows one endpoint, or the whole pool if the YAML changed other endpoints too. */
function OneEndpoint({ name }: { name?: string }) {
  const { doc, base } = useForm()
  const stored = listOf(valueAt(base?.doc, '/pools/0/endpoints'))
  const edited = listOf(valueAt(doc, '/pools/0/endpoints'))
  const index = name ? stored.map(nameOf).indexOf(name) : stored.length
  if (!edited[index] || !same(stored.toSpliced(index, 1), edited.toSpliced(index, 1))) return poolForm
  return (
    <Section title="Server" at="/pools/0">
      <OwnerNotice of={stored[index]} noun="server" />
      <EndpointFields pool="/pools/0" index={index} />
    </Section>
  )
}
