import { Anchor } from '@mantine/core'
import { useState } from 'react'

import type { Schemas } from '../../api/client'
import { Go } from '../../shared/Go'
import { Panel } from '../../shared/Panel'
import { useZone } from '../../shared/prefs'
import { type State, StateIcon } from '../../shared/Status'
import { fullTime } from '../../shared/Time'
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

  const lines = events.toSpliced(edge, hidden).map((event) => {
    const [day, clock] = fullTime(new Date(event.at), zone).split(' ')
    return { event, day, clock }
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
              <Sentence event={event} />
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

/** An event's text, in which its services are links. */
function Sentence({ event: { text, targets = [], revision } }: { event: Event }) {
  const parts = text.split(/([\w*][\w.-]*\w)/).map((name, i) =>
    targets.includes(`service/${name}`) ? (
      <Go key={i} to="/services/$name" params={{ name }} className="underlined">
        {name}
      </Go>
    ) : (
      name
    ),
  )

  return (
    <p>
      {parts}{' '}
      {!!revision && (
        <Go to="/changes/history/$revision" params={{ revision: String(revision) }} className="underlined">
          Revision {revision}
        </Go>
      )}
    </p>
  )
}
