import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'

import { bare } from '../../api/names'
import { get } from '../../api/queries'
import { DrainOrLift, LiftAction } from '../../shared/Drain'
import { AddressedLink, EndpointLink } from '../../shared/EndpointLink'
import { Go } from '../../shared/Go'
import { ManualLink } from '../../shared/ManualLink'
import { count } from '../../shared/number'
import { RowName } from '../../shared/rowName'
import { Time } from '../../shared/Time'
import type { Trouble } from './troubles'

const most = 3 // endpoints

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
          {command ? (
            <>
              : <code>{command}</code>
            </>
          ) : (
            '.'
          )}
        </div>
        <span className="spaced">
          <RowName value={trouble.summary}>
            <Actions trouble={trouble} />
          </RowName>
          <ManualLink href={manual}>More in the manual</ManualLink>
        </span>
      </Fact>
    </dl>
  )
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
  const single = target.startsWith('endpoint/')
  const pool = single || target.startsWith('pool/') ? target.split('/')[1] : undefined
  const query = { state, region, pool, ...(single ? { q: target, limit: 100 } : { limit: most }) }
  const body = useQuery(get('/health', { params: { query } })).data?.body
  const shown = body?.items.filter((e) => !single || e.endpoint === target) ?? []
  if (shown.length === 0) return null
  return (
    <Fact name={single ? 'Endpoint' : 'Endpoints'}>
      <span className="spaced">
        {shown.map((e) => (
          <span key={e.endpoint}>
            <EndpointLink id={e.endpoint} addresses={e.addresses} />
          </span>
        ))}
        {!single && body?.next && (
          <Go to="/health" search={{ q: pool ?? region, state }}>
            and more
          </Go>
        )}
      </span>
    </Fact>
  )
}

/** The button that deals with a problem, or a link to the page that does. */
function Actions({ trouble: { kind, target, command, control: id } }: { trouble: Trouble }) {
  const control = useQuery(get('/controls')).data?.body.items.find((c) => c.id === id)
  if (control) {
    return (
      <>
        {!control.local && !control.drill && <LiftAction id={control.id} what={control.target} />}
        <Go to="/controls/$id" params={{ id: control.id }}>
          Details
        </Go>
      </>
    )
  }

  // The next step is to end another control, so a Drain button would contradict it.
  if (/^meridian (undrain|lift|drill abort) /.test(command ?? '')) return <Go to="/controls">Drains</Go>

  switch (kind) {
    case 'down':
    case 'unreliable':
      return target && <DrainOrLift target={target} button={{}} />
    case 'certificate':
      return target && <AddressedLink id={target} />
    case 'primary':
      return (
        <Go to="/health" search={{ q: target && bare(target) }}>
          Health
        </Go>
      )
    case 'overloaded':
      return <Go to="/capacity">Capacity</Go>
    case 'rule':
      return <Go to="/safety-rules">Safety rules</Go>
    case 'notification':
      return <Go to="/notifications">Notifications</Go>
    case 'cluster':
      return <Go to="/cluster">Cluster</Go>
    default:
      return null
  }
}
