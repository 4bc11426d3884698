import { Alert, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'

import type { Schemas } from '../../api/client'
import { type Control, controlKind, drains, useControls } from '../../api/controls'
import { useCluster } from '../../api/guard'
import { type Servers, useServers } from '../../api/servers'
import { Actor } from '../../shared/Actor'
import { CopyAs, shell } from '../../shared/CopyAs'
import { Countdown } from '../../shared/Countdown'
import { type Column, DataTable } from '../../shared/DataTable'
import { LiftAction } from '../../shared/Drain'
import { EmptyState } from '../../shared/EmptyState'
import { EndpointLink } from '../../shared/EndpointLink'
import { Ends } from '../../shared/Ends'
import { Go } from '../../shared/Go'
import { targetText } from '../../shared/kinds'
import { some } from '../../shared/number'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { TailPanel } from '../../shared/Tail'
import { Time, parseDuration, span } from '../../shared/Time'
import { VerdictPanel } from '../../shared/Verdict'
import { windowNodes } from '../../shared/windowNodes'
import { statusQuery } from './ask'
import { failureBeside } from './troubles'

const route = getRouteApi('/app/controls/$id')

/** How many statements that a node is off are shown in full. */
const maxStatements = 3

const nodeColumns: Column<Schemas['NodeWindow']>[] = [
  {
    key: 'node',
    title: 'Node',
    cell: (n) => (
      <Go to="/cluster" search={{ node: n.node }} className="mono">
        {n.node}
      </Go>
    ),
  },
  { key: 'status', title: 'Status', cell: (n) => <NodeStatus node={n} /> },
  { key: 'last', title: 'Last sent a client here', cell: (n) => (n.lastAnswerAt ? <Time at={n.lastAnswerAt} /> : '–') },
  { key: 'closes', title: 'Expiry of cached answers', cell: (n) => (n.closesAt ? <Time at={n.closesAt} /> : '–') },
]

type Covered = Schemas['CoveredEndpoint'] & { withPool: boolean }

/** One row for each server, or for each of its endpoints where they differ. */
function byServer(endpoints: Schemas['CoveredEndpoint'][], servers: Servers): Covered[] {
  return [...Map.groupBy(endpoints, (e) => servers.of(e.endpoint) ?? e).values()].flatMap((parts) => {
    const withPool = new Set(parts.map((e) => `${e.measured} ${e.overriddenBy}`)).size > 1
    return (withPool ? parts : parts.slice(0, 1)).map((e) => ({ ...e, withPool }))
  })
}

const endpointColumns: Column<Covered>[] = [
  {
    key: 'endpoint',
    title: 'Server',
    wrap: true,
    cell: (e) => <EndpointLink id={e.endpoint} withPool={e.withPool} />,
  },
  { key: 'health', title: 'Health checks', cell: (e) => <StatusBadge state={e.measured} /> },
  {
    key: 'override',
    title: 'Overridden by',
    width: 'minmax(180px, 2fr)',
    cell: (e) =>
      e.overriddenBy ? (
        <Go to="/controls/$id" params={{ id: e.overriddenBy }}>
          {e.overriddenBy}
        </Go>
      ) : (
        '–'
      ),
  },
]

/** A warning that the services which a drain has moved may need its endpoints again. */
function FailureElsewhere({ control }: { control: string }) {
  const failure = failureBeside(useQuery(statusQuery).data?.body.problems ?? [], control)
  if (!failure) return null
  return (
    <Alert color="yellow" variant="light" title="You may need these servers again">
      {failure.summary}. Check the{' '}
      <Go to="/" className="underlined">
        overview
      </Go>{' '}
      before you power them off.
    </Alert>
  )
}

/** A reminder that a region's drain says nothing about Meridian's own nodes there. */
function NodesInRegion({ target }: { target: string }) {
  const members = useCluster().data?.body.members ?? []
  const nodes = members.filter((m) => `region/${m.region}` === target && !m.agent && !m.witness && !m.stopped)
  if (nodes.length === 0) return null
  return (
    <Text size="xs" c="dimmed" mt="xs">
      This applies to the region’s servers only. Meridian itself still answers DNS queries there, on{' '}
      {some(
        nodes.map((m) => `node ${m.node}`),
        8,
      )}
      .
    </Text>
  )
}

/** One control: its countdown, who set it, each node's progress and the endpoints it covers. */
export default function ControlPage() {
  const { id } = route.useParams()
  const servers = useServers()
  const controls = useControls()
  const c = controls.data?.body.items.find((control) => control.id === id)
  if (!c)
    return (
      <Page title={`Drain ${id}`}>
        <Loaded of={controls}>{() => <Ended />}</Loaded>
      </Page>
    )
  const nodes = windowNodes(c.window.nodes)
  const stopped = c.window.nodes.filter((n) => n.stopped)
  const covered = c.covers?.endpoints ?? []
  const actions = (
    <>
      <CopyAs curl={{ path: `/controls/${id}` }} cli={`get control ${shell(id)}`} json={c} />
      {!c.local && <LiftAction id={id} what={c.target} />}
    </>
  )
  return (
    <Page
      title={`${controlKind(c)} of ${targetText(c.target, servers)}`}
      lead={<span className="anywhere">{c.reason}</span>}
      actions={actions}
    >
      <Panel>
        <Countdown control={c} large />
        {drains(c) && !c.tail && !c.failover && (
          <Text size="xs" c="dimmed" mt="xs">
            The countdown assumes that resolvers respect TTLs. Clients that keep a connection open, or that cache the
            address themselves, may keep using these servers for longer.
          </Text>
        )}
        {drains(c) && <NodesInRegion target={c.target} />}
      </Panel>
      {drains(c) && !c.failover && <FailureElsewhere control={id} />}
      {c.problem && (
        <Alert color="yellow" variant="light">
          {c.problem}
        </Alert>
      )}
      {c.verdict?.bypasses?.map((text) => (
        <Alert key={text} variant="light" color="yellow" title="Meridian cannot move some clients">
          {text}.
        </Alert>
      ))}
      {c.tail && c.verdict && <VerdictPanel verdict={c.verdict} />}
      {c.tail && <TailPanel tail={c.tail} />}
      {stopped.slice(0, maxStatements).map((n) => (
        <Text key={n.node} size="sm">
          <b>Taken on trust:</b> {n.stopped}.
        </Text>
      ))}
      {stopped.length > maxStatements && (
        <Text size="sm">
          Likewise for{' '}
          {some(
            stopped.slice(maxStatements).map((n) => n.node),
            8,
          )}
          .
        </Text>
      )}
      <Facts control={c} />
      {c.window.nodes.length > 0 && (
        <DataTable label="Nodes" rows={nodes.listed} columns={nodeColumns} id={(n) => n.id} />
      )}
      {nodes.rest && <Text size="sm">{nodes.rest}</Text>}
      <DataTable
        label="Servers"
        rows={byServer(covered, servers)}
        columns={endpointColumns}
        id={(e) => e.endpoint}
        none="It covers no servers, so no traffic is affected."
      />
      {c.covers && c.covers.count > covered.length && (
        <Text size="xs" c="dimmed">
          It may cover further servers.
        </Text>
      )}
    </Page>
  )
}

function Facts({ control: c }: { control: Control }) {
  return (
    <dl className="facts">
      <div>
        <dt>Set by</dt>
        <dd>
          <Actor id={c.actor} name={c.actorName} />
        </dd>
      </div>
      {c.drill && (
        <div>
          <dt>Drill</dt>
          <dd>
            <Go to="/drills/$id" params={{ id: c.drill }}>
              {c.drill}
            </Go>
          </dd>
        </div>
      )}
      <div>
        <dt>Start</dt>
        <dd>
          <Time at={c.startsAt ?? c.createdAt} />
        </dd>
      </div>
      <div>
        <dt>End</dt>
        <dd>
          <Ends control={c} />
        </dd>
      </div>
      {!!c.window.maxTTL && (
        <div>
          <dt>Longest TTL</dt>
          <dd>{c.window.maxTTL} s</dd>
        </div>
      )}
      {c.ramp && (
        <div>
          <dt>Ramp</dt>
          <dd>
            step {c.ramp.done} of {c.ramp.steps.length}, with a step every {span(parseDuration(c.ramp.every))}
          </dd>
        </div>
      )}
      {!!c.override?.length && (
        <div>
          <dt>Overrides safety rules</dt>
          <dd>{c.override.join(', ')}</dd>
        </div>
      )}
    </dl>
  )
}

function NodeStatus({ node }: { node: Schemas['NodeWindow'] }) {
  if (node.stopped) return <StatusBadge state="down" word="stopped" />
  if (!node.reachable) return <StatusBadge state="down" word="unreachable" />
  if (node.error) return <StatusBadge state="degraded" word={node.error} />
  if (!node.publishedAt) return <StatusBadge state="unknown" word="applying" />
  return node.stillServed?.length ? (
    <StatusBadge state="drained" word="still sends clients" />
  ) : (
    <StatusBadge state="up" word="applied" />
  )
}

function Ended() {
  return (
    <EmptyState
      title="This drain is not active"
      action={
        <>
          <Go to="/">Go to the overview</Go>
          <Go to="/changes/history">View the history</Go>
        </>
      }
    >
      It has ended, or the link is wrong.
    </EmptyState>
  )
}
