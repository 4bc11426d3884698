import { Group, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { Go } from '../../shared/Go'
import { Loaded } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { StatusBadge, stateColor } from '../../shared/Status'
import { span } from '../../shared/Time'
import { serviceStates } from '../incidents/states'
import css from './Availability.module.css'

type Period = Schemas['AvailabilityPeriod']

const timeText = (seconds: number) => span(Math.ceil(seconds) * 1000)
const statesIn = (p: Period) => serviceStates.filter((s) => p[s.key] > 0)
const describe = (p: Period) =>
  statesIn(p)
    .map((s) => `${s.word} ${timeText(p[s.key])}`)
    .join(', ')

/** Says how available a service was. It rounds down, so that any downtime shows. */
function headline(p: Period) {
  if (p.available === undefined) return 'not known'
  const known = timeText(p.up + p.fallback + p.degraded + p.down)
  return `${Math.floor(p.available * 1e5) / 1e3} % of the known time (${known})`
}

function Day({ day }: { day: Period }) {
  return (
    <div className={css.day} title={`${day.from.slice(0, 10)}: ${describe(day)}`}>
      {statesIn(day).map((s) => (
        <span key={s.key} data-state={s.key} style={{ flexGrow: day[s.key], background: stateColor[s.tone] }} />
      ))}
    </div>
  )
}

/** A service's last 90 days, as a bar with one column for each day. */
export function Availability({ name }: { name: string }) {
  const query = useQuery({
    ...get('/services/{name}/availability', { params: { path: { name } } }),
    refetchInterval: 120_000,
  })
  return (
    <Panel
      title="Availability"
      note={query.data && headline(query.data.body.total)}
      actions={
        <Go to="/incidents" search={{ service: name }} size="sm">
          Its incidents
        </Go>
      }
    >
      <Loaded of={query} lines={3}>
        {({ body }) => (
          <>
            <div className={css.bar} role="img" aria-label={`The last 90 days: ${describe(body.total)}`}>
              {body.days.map((day) => (
                <Day key={day.from} day={day} />
              ))}
            </div>
            <Group justify="space-between" mt={4} c="dimmed" fz="xs">
              <span>90 days ago</span>
              <span>today (UTC)</span>
            </Group>
            <Group mt="xs" style={{ rowGap: 4 }}>
              {serviceStates.map((s) => (
                <StatusBadge key={s.key} state={s.tone} word={`${s.word}: ${timeText(body.total[s.key])}`} />
              ))}
            </Group>
            <Text size="xs" c="dimmed" mt="xs">
              These are the probes’ findings, as this node ({body.node}) recorded them. Time without a record never
              counts as up. Time on a fallback includes drains and drills, and counts as available. Errors before a
              failure is detected, and until cached answers expire, are left out.
            </Text>
          </>
        )}
      </Loaded>
    </Panel>
  )
}
