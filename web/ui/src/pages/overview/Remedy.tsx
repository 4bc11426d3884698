import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'

import type { Control } from '../../api/controls'
import { useStale } from '../../api/guard'
import { bare } from '../../api/names'
import { get } from '../../api/queries'
import { useServers } from '../../api/servers'
import { DrainOrLift, LiftAction } from '../../shared/Drain'
import { EndpointLink } from '../../shared/EndpointLink'
import { Go } from '../../shared/Go'
import { later } from '../../shared/later'
import { ManualLink } from '../../shared/ManualLink'
import { count } from '../../shared/number'
import { RowName } from '../../shared/rowName'
import { machineEndpoints } from '../../shared/targets'
import { Time } from '../../shared/Time'
import { commandLink } from './commandLink'
import { type Trouble, controlToEnd } from './troubles'

const StartFailover = later<{ plan: string }>(() =>
  import('../drills/StartFailover').then((m) => ({ default: m.StartFailover })),
)

const most = 3 // servers

// The state of the endpoints that each kind of problem is about.
const endpointStates: Record<string, string> = {
  down: 'down',
  unreliable: 'degraded',
  recovering: 'degraded',
  unknown: 'unknown',
}

/** A problem in full: its cause, the endpoints and services that it affects, and what to do. */
export function Remedy({ trouble }: { trouble: Trouble }) {
  const { cause, since, services = [], serviceCount = 0, next, command, manual } = trouble
  const link = commandLink(command)
  const control = useControlToEnd(trouble)

  // A page that is read-only shows the command, which can work without a leader.
  const readOnly = !!useStale()
  const lift = control && !control.local && !control.drill && !readOnly && (
    <RowName value={trouble.summary}>
      <LiftAction id={control.id} what={control.target} button={{ size: 'compact-xs' }} />
    </RowName>
  )

  return (
    <dl className="remedy">
      {cause && <Fact name="Cause">{cause}</Fact>}
      {since && !trouble.control && (
        <Fact name="Since">
          <Time at={since} />
        </Fact>
      )}
      {trouble.kind in endpointStates && <Endpoints trouble={trouble} />}
      {services.length > 0 && (
        <Fact name="Affects">
          <span className="spaced">
            {services.map((name) => (
              <Go key={name} to="/services/$name" params={{ name }} className="mono">
                {name}
              </Go>
            ))}
            {serviceCount > services.length && (
              <Go to="/services" search={{ only: 'trouble' }}>
                and {count(serviceCount - services.length)} more
              </Go>
            )}
          </span>
        </Fact>
      )}
      <Fact name="What to do">
        <div>
          {next}
          {command ? <>: {lift || link || <code>{command}</code>}</> : '.'}
        </div>
        <span className="spaced">
          <RowName value={trouble.summary}>
            <Actions trouble={trouble} control={control} linked={!!link} />
          </RowName>
          {trouble.revision && (
            <Go to="/changes/history/$revision" params={{ revision: String(trouble.revision) }}>
              Review or undo revision {trouble.revision}
            </Go>
          )}
          <ManualLink href={manual}>More in the manual</ManualLink>
        </span>
      </Fact>
      {trouble.planText && (
        <Fact name="Plan">
          <div>{trouble.planText}.</div>
          {trouble.plan && (
            <span className="spaced">
              <StartFailover plan={trouble.plan} />
              <Go to="/drills/plans/$name" params={{ name: trouble.plan }}>
                Open the plan
              </Go>
            </span>
          )}
        </Fact>
      )}
    </dl>
  )
}

function useControlToEnd(trouble: Trouble): Control | undefined {
  const id = useQuery({ ...get('/status'), select: ({ body }) => controlToEnd(trouble, body.work) }).data
  return useQuery(get('/controls')).data?.body.items.find((c) => c.id === id)
}

function Fact({ name, children }: { name: string; children: ReactNode }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  )
}

function Endpoints({ trouble: { kind, target = '', region } }: { trouble: Trouble }) {
  const state = endpointStates[kind]
  const servers = useServers()
  const single = /^(endpoint|address)\//.test(target)
  const pool = target.startsWith('pool/') ? bare(target) : undefined
  const query = { state, region, pool, limit: 100 }
  const body = useQuery({ ...get('/health', { params: { query } }), enabled: !single }).data?.body

  const endpoints = single ? [target] : (body?.items.map((e) => e.endpoint) ?? [])
  const shown = [...Map.groupBy(endpoints, (id) => servers.of(id) ?? id).values()].map(([first]) => first!)
  if (shown.length === 0) return null

  return (
    <Fact name={shown.length === 1 ? 'Server' : 'Servers'}>
      <span className="spaced">
        {shown.slice(0, most).map((id) => (
          <EndpointLink key={id} id={id} />
        ))}
        {!single && (body?.next || shown.length > most) && (
          <Go to="/health" search={{ q: pool ?? region, state }}>
            and more
          </Go>
        )}
      </span>
    </Fact>
  )
}

/** Drains what has failed. A server that works for its other services keeps those, unless the user widens the drain. */
function DrainFailed({ target }: { target: string }) {
  const servers = useServers()
  const pool = useQuery(get('/pools')).data?.body.items.find((p) => `pool/${p.name}` === target)
  const failed = pool?.endpoints.length === 1 ? `endpoint/${pool.name}/${pool.endpoints[0]!.name}` : target
  const partial = failed.startsWith('endpoint/') && machineEndpoints(failed, servers).size > 1

  return <DrainOrLift target={failed} narrow={partial} button={{}} />
}

interface ActionsProps {
  trouble: Trouble
  control?: Control // that the next step ends
  linked: boolean
}

/** The button that deals with a problem, or a link to the page that does, unless the advice is already linked. */
function Actions({ trouble: { kind, target }, control, linked }: ActionsProps) {
  // A Drain button would contradict the advice to end a control.
  if (control) {
    return (
      <Go to="/controls/$id" params={{ id: control.id }}>
        Details
      </Go>
    )
  }

  if (['down', 'unreliable', 'failing-requests'].includes(kind)) {
    return target && <DrainFailed target={target} />
  }
  if (kind === 'certificate' || kind.startsWith('address-')) return target && <EndpointLink id={target} />
  if (linked) return null

  switch (kind) {
    case 'primary':
      return (
        <Go to="/health" search={{ q: target && bare(target) }}>
          Health
        </Go>
      )
    case 'control-refused':
    case 'no-destination':
      return <Go to="/controls">Drains</Go>
    case 'cluster':
      return <Go to="/cluster">Cluster</Go>
    default:
      return null
  }
}
