import { Anchor } from '@mantine/core'
import { useState } from 'react'

import type { Schemas } from '../../api/client'
import { bare } from '../../api/names'
import { EndpointLink } from '../../shared/EndpointLink'
import { Go } from '../../shared/Go'
import { Panel } from '../../shared/Panel'
import { useZone } from '../../shared/prefs'
import { type State, StateIcon } from '../../shared/Status'
import { fullTime } from '../../shared/Time'
import { Folded } from './Folded'
import css from './Incident.module.css'
import { badgeOf } from './states'

type Event = Schemas['IncidentEvent']

// The kinds of event that are about health. An effect has its own state.
const signs: Record<string, State | undefined> = { probe: 'degraded', verdict: 'down', relapse: 'down', recovery: 'up' }

const edge = 12 // the events that a long timeline shows at each end

/** An incident's events, oldest first, under their days. The middle of a long timeline is folded. */
export function Timeline({ events }: { events: readonly Event[] }) {
  const [zone] = useZone()
  const [open, setOpen] = useState(false)
  const hidden = open || events.length <= 3 * edge ? 0 : events.length - 2 * edge

  const linked = new Set<string>() // an object is linked only where it first appears
  const lines = events.toSpliced(edge, hidden).map((event) => {
    const [day, clock] = fullTime(new Date(event.at), zone).split(' ')
    const targets = event.targets?.filter((id) => !linked.has(id))
    for (const id of targets ?? []) linked.add(id)

    return { event: { ...event, targets }, day, clock }
  })

  return (
    <Panel title="Timeline" note={zone === 'utc' ? 'UTC' : 'local time'}>
      <ol className={css.timeline} aria-label="Timeline">
        {lines.map(({ event, day, clock }, i) => (
          <li key={i} data-kind={event.kind}>
            {hidden > 0 && i === edge && (
              <Anchor component="button" size="sm" className={css.gap} onClick={() => setOpen(true)}>
                Show the {hidden} events in between
              </Anchor>
            )}
            {day !== lines[i - 1]?.day && <b className={css.day}>{day}</b>}
            <time dateTime={event.at}>{clock}</time>
            <Sign event={event} />
            <div>
              <p>{event.text}</p>
              <Links event={event} />
            </div>
          </li>
        ))}
      </ol>
    </Panel>
  )
}

function Sign({ event }: { event: Event }) {
  const state = event.state ? badgeOf(event.state).state : signs[event.kind]
  return <span className={css.sign}>{state ? <StateIcon state={state} size={14} /> : <i />}</span>
}

function Links({ event: { targets = [], revision } }: { event: Event }) {
  const linked = targets.filter((id) => /^(endpoint|pool|region|service)\//.test(id))
  return (
    <div className={css.links}>
      {!!revision && (
        <Go to="/changes/history/$revision" params={{ revision: String(revision) }}>
          Revision {revision}
        </Go>
      )}
      <Folded of={linked} most={2} noun="links">
        {(shown) => shown.map((id) => <Target key={id} id={id} />)}
      </Folded>
    </div>
  )
}

function Target({ id }: { id: string }) {
  const name = bare(id)
  if (id.startsWith('endpoint/')) return <EndpointLink id={id} />

  return id.startsWith('service/') ? (
    <Go to="/services/$name" params={{ name }} className="mono">
      {name}
    </Go>
  ) : (
    <Go to="/health" search={{ q: name }} className="mono">
      {name}
    </Go>
  )
}
