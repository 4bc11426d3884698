import { Alert, List, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { CopyAs, shell } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { Command, EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { ManagedBy } from '../../shared/ManagedBy'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { type State, StateIcon } from '../../shared/Status'
import { Time, parseDuration, span } from '../../shared/Time'
import { OverrideWait, Roll, Sign, Unsign } from './SigningActions'
import { type Dnssec, SigningBadge, algorithms, denials } from './signing'

type Key = Schemas['ZoneKey']

const route = getRouteApi('/app/zones/$zone/dnssec')
const sentence = (text: string) => `${text.charAt(0).toUpperCase()}${text.slice(1)}`
const stepText = (step: string) => step.replace('-', ' ').replace(/\b(ds|ksk)\b/, (word) => word.toUpperCase())

export default function DnssecPage() {
  const { zone } = route.useParams()
  const q = useQuery({ ...get('/zones/{zone}/dnssec', { params: { path: { zone } } }), refetchInterval: 5000 })
  const status = q.data?.body
  const etag = q.data?.etag
  const signed = status && status.state !== 'unsigned'
  return (
    <Page
      title={`DNSSEC for ${zone}`}
      status={status && <SigningBadge state={status.state} size="md" />}
      lead={
        <>
          The keys and chain of trust of{' '}
          <Go to="/zones/$zone" params={{ zone }} className="mono">
            {zone}
          </Go>{' '}
          <ManagedBy of={status?.policy} />
        </>
      }
      actions={
        <>
          {status?.overridable && <OverrideWait status={status} etag={etag} />}
          {signed && <Sign status={status} etag={etag} />}
          {signed && status.state !== 'leaving' && (
            <>
              <Roll status={status} etag={etag} />
              <Unsign status={status} etag={etag} />
            </>
          )}
          <CopyAs curl={{ path: `/zones/${zone}/dnssec` }} cli={`zone status ${shell(zone)}`} json={status} />
        </>
      }
    >
      <Loaded of={q} lines={8}>
        {({ body }) => (
          <>
            <Notices status={body} />
            {signed ? (
              <Signed status={body} />
            ) : (
              <EmptyState
                title="Meridian does not sign this zone"
                command={`meridian zone sign ${shell(zone)}`}
                action={<Sign status={body} etag={etag} />}
              >
                DNSSEC signatures let resolvers verify every answer, including those that depend on health or on the
                client’s location.
              </EmptyState>
            )}
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Notices({ status }: { status: Dnssec }) {
  return (
    <>
      {status.dsWithoutKey && (
        <Alert color="red" variant="light" title="Validating resolvers reject this zone">
          None of the DS records in the parent zone matches a key that this zone uses.
        </Alert>
      )}
      {status.action && (
        <Alert color="yellow" variant="light" title="Your next step">
          {sentence(status.action)}
        </Alert>
      )}
      {status.state === 'waiting-for-ds' && status.policy?.parent?.none && !status.waiting && !status.action && (
        <Alert variant="light" title="Nothing is left to do">
          The zone is signed. It has no parent zone, so there is no DS record to publish.
        </Alert>
      )}
      {status.warnings.length > 0 && (
        <Alert color="yellow" variant="light" title="Warnings">
          <List size="sm">
            {status.warnings.map((w) => (
              <List.Item key={w}>{w}</List.Item>
            ))}
          </List>
        </Alert>
      )}
    </>
  )
}

function Signed({ status }: { status: Dnssec }) {
  const { parent, nextSteps = [] } = status
  return (
    <>
      {status.waiting && (
        <Panel
          title={status.step ? `Current step: ${stepText(status.step)}` : 'Waiting'}
          note={
            status.until && (
              <>
                ends <Time at={status.until} />
              </>
            )
          }
        >
          <Text size="sm">Waiting for {status.waiting}.</Text>
          {nextSteps.length > 0 && (
            <Text size="sm" c="dimmed">
              Then: {nextSteps.map(stepText).join(', ')}.
            </Text>
          )}
        </Panel>
      )}
      {status.ds.length > 0 && (
        <Panel title="DS records for your registrar" note="click to copy">
          <Command text={status.ds.join('\n')} />
        </Panel>
      )}
      <Chain status={status} />
      <Panel title="Keys">
        <DataTable label="Keys" rows={status.keys} columns={keyColumns} id={(k) => k.record} />
      </Panel>
      {status.foreign.length > 0 && (
        <Panel title="Other signers">
          <DataTable label="Other signers" rows={status.foreign} columns={foreignColumns} id={(k) => k.record} />
        </Panel>
      )}
      {parent && (
        <Panel
          title="Parent zone"
          note={
            parent.since && (
              <>
                unchanged since <Time at={parent.since} full />
              </>
            )
          }
        >
          {parent.problem && (
            <Text size="sm" c="var(--m-down-text)">
              {sentence(parent.problem)}
            </Text>
          )}
          {parent.servers.length > 0 && (
            <DataTable label="Parent servers" rows={parent.servers} columns={parentColumns} id={(p) => p.server} />
          )}
        </Panel>
      )}
    </>
  )
}

function Chain({ status }: { status: Dnssec }) {
  const tags = (does: (k: Key) => boolean) =>
    status.keys
      .filter(does)
      .map((k) => k.tag)
      .join(' and ')
  const validity = parseDuration(status.validity)
  const links: [tags: string, holds: string, missing: string][] = [
    [
      tags((k) => k.dsAtParent),
      'The parent has a DS record for key',
      'Meridian has not seen a DS record for these keys in the parent zone',
    ],
    [tags((k) => k.signsKeys), 'The key set is signed by key', 'Meridian does not sign the key set yet'],
    [tags((k) => k.signsZone), 'Answers are signed by key', 'Meridian does not sign answers yet'],
  ]
  const broken: State = status.dsWithoutKey ? 'down' : 'unknown'
  return (
    <Panel title="Chain of trust">
      <Stack gap={6}>
        {links.map(([keys, holds, missing]) => (
          <Text key={holds} size="sm">
            <StateIcon state={keys ? 'up' : broken} /> {keys ? `${holds} ${keys}` : missing}.
          </Text>
        ))}
        <Text size="sm" c="dimmed">
          Signatures are valid for {span(validity)}, and Meridian renews them {span(validity / 2)} before they expire.
          To prove that a name does not exist, Meridian uses {denials[status.denial ?? 'nsec']}.
        </Text>
      </Stack>
    </Panel>
  )
}

function keyUse(k: Key): string {
  const uses = [
    k.published && 'published',
    k.signsKeys && 'signs keys',
    k.signsZone && 'signs answers',
    k.retiring && 'retiring',
  ]
  return uses.filter(Boolean).join(', ') || 'not in use yet'
}

const keyColumns: Column<Key>[] = [
  { key: 'tag', title: 'Tag', width: '80px', cell: (k) => <span className="num">{k.tag}</span> },
  { key: 'role', title: 'Role', width: '110px', cell: (k) => (k.role === 'combined' ? k.role : k.role.toUpperCase()) },
  { key: 'algorithm', title: 'Algorithm', width: 'minmax(150px, 1fr)', cell: (k) => algorithms[k.algorithm] },
  { key: 'use', title: 'Use', width: 'minmax(200px, 2fr)', wrap: true, cell: keyUse },
  { key: 'created', title: 'Created', width: '130px', cell: (k) => <Time at={k.createdAt} /> },
  { key: 'rolls', title: 'Rolls', width: '130px', cell: (k) => (k.rollsAt ? <Time at={k.rollsAt} /> : 'on request') },
]

const foreignColumns: Column<Schemas['ForeignKey']>[] = [
  { key: 'tag', title: 'Tag', width: '80px', cell: (k) => <span className="num">{k.tag}</span> },
  { key: 'type', title: 'Record', width: '110px', cell: (k) => k.type },
  {
    key: 'use',
    title: 'Use',
    width: 'minmax(150px, 1fr)',
    cell: (k) =>
      k.dropAt ? (
        <>
          leaves <Time at={k.dropAt} />
        </>
      ) : (
        'published'
      ),
  },
]

const parentColumns: Column<Schemas['DnssecParentServer']>[] = [
  {
    key: 'server',
    title: 'Server',
    width: 'minmax(160px, 1fr)',
    cell: (p) => <span className="mono">{p.server}</span>,
  },
  {
    key: 'ds',
    title: 'Has DS records for key',
    width: 'minmax(160px, 1fr)',
    cell: (p) => [...new Set(p.ds.map((ds) => ds.split(' ')[0]))].join(', ') || 'none',
  },
  { key: 'error', title: 'Last check', width: 'minmax(160px, 2fr)', wrap: true, cell: (p) => p.error ?? 'answered' },
]
