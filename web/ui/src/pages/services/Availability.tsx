import { Alert, Group, Select, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useState } from 'react'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { costly } from '../../api/refresh'
import { Go } from '../../shared/Go'
import { Loaded } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { Points } from '../../shared/Points'
import { StatusBadge, stateColor } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { serviceStates } from '../incidents/states'
import { notAsked } from '../incidents/words'
import css from './Availability.module.css'
import { type Period, column, costText, keptMonths, known, monthName, timeText } from './periods'

const route = getRouteApi('/app/services/$name')

const recent = { value: 'recent', label: 'The last 90 days' }

const dateOf = (p?: Period) => p?.from.slice(0, 10)
const describe = (p: Period) =>
  column(p)
    .map((s) => `${s.word} ${timeText(p[s.key])}`)
    .join(', ')

const costs = [
  { key: 'pools', name: 'Clients sent to a failed pool' },
  { key: 'servers', name: 'Clients sent to a failed server' },
] as const

/** Returns the costs that a period had. Without any, one figure says so. */
function costsOf({ failovers }: Period) {
  const had = costs.filter(({ key }) => failovers?.[key])
  return had.length > 0 ? had : [costs[1]]
}

/** The percentage, and beside it what failovers cost. The percentage rounds down, so that any downtime shows. */
function Figures({ of }: { of: Period }) {
  const unmeasured = of.failovers?.notMeasured ?? 0
  return (
    <dl className={css.figures}>
      <div>
        <dt>Available</dt>
        <dd>
          <b>{of.available === undefined ? 'not known' : `${Math.floor(of.available * 1e5) / 1e3} %`}</b>
          {known(of) > 0 && `of the known time (${timeText(known(of))})`}
        </dd>
      </div>
      {costsOf(of).map(({ key, name }) => (
        <div key={key}>
          <dt>{name}</dt>
          <dd>
            <b>{costText(of, key)}</b>
            {unmeasured > 0 &&
              `in the ${timeText(Math.max(of.failovers?.[key] ?? 0, known(of) - unmeasured))} measured`}
          </dd>
        </div>
      ))}
    </dl>
  )
}

function Day({ day }: { day: Period }) {
  const lines = [`${dateOf(day)}: ${describe(day)}`, ...costsOf(day).map((c) => `${c.name}: ${costText(day, c.key)}`)]
  return (
    <div className={css.day} title={lines.join('\n')}>
      {column(day).map((s) => (
        <span key={s.key} data-state={s.key} style={{ flexGrow: s.share * 100, background: stateColor[s.tone] }} />
      ))}
    </div>
  )
}

function Caveats({ of: { missing, total } }: { of: Schemas['Availability'] }) {
  const sentences = []
  if (missing?.length) sentences.push(notAsked(missing))
  if (total.unconfirmed) {
    sentences.push(
      `For ${timeText(total.unconfirmed)} no node was up to date, so that time is as the running nodes saw it.`,
    )
  }
  if (sentences.length === 0) return null

  return (
    <Alert color="yellow" variant="light" p="xs" mt="xs" role="note" aria-label="What is uncertain">
      <Points of={sentences} />
    </Alert>
  )
}

function PeriodSelect({ month }: { month?: string }) {
  const navigate = route.useNavigate()
  const [kept] = useState(() => keptMonths(Date.now()))
  const value = month ?? recent.value
  const values = [...new Set([recent.value, ...kept, value])]

  return (
    <Select
      size="xs"
      w={160}
      aria-label="Period of availability"
      allowDeselect={false}
      data={values.map((v) => (v === recent.value ? recent : { value: v, label: monthName(v) }))}
      value={value}
      onChange={(v) =>
        void navigate({
          search: (old) => ({ ...old, month: v && v !== recent.value ? v : undefined }),
          replace: true,
          resetScroll: false,
        })
      }
    />
  )
}

/** A service's last 90 days or a calendar month, in figures and as a bar with one column for each day. */
export function Availability({ name }: { name: string }) {
  const { month } = route.useSearch()
  const query = useQuery({
    ...get('/services/{name}/availability', { params: { path: { name }, query: { month } } }),
    refetchInterval: 120_000,
    meta: costly(120_000),
  })
  const from = dateOf(query.data?.body.days[0])
  const to = dateOf(query.data?.body.days.at(-1))
  const period = month ? monthName(month) : recent.label

  return (
    <Panel
      title="Availability"
      actions={
        <Group gap="sm">
          <PeriodSelect month={month} />
          <Go to="/incidents" search={month ? { service: name, from, to } : { service: name }} size="sm">
            Its incidents
          </Go>
        </Group>
      }
    >
      <Loaded of={query} lines={6}>
        {({ body }) => (
          <>
            <Figures of={body.total} />
            <div className={css.bar} role="img" aria-label={`${period}: ${describe(body.total)}`}>
              {body.days.map((day) => (
                <Day key={day.from} day={day} />
              ))}
            </div>
            <Group justify="space-between" mt={4} c="dimmed" fz="xs">
              <span>{from}</span>
              <span>{to} (UTC)</span>
            </Group>
            <Group mt="xs" style={{ rowGap: 4 }}>
              {serviceStates.map((s) => (
                <StatusBadge key={s.key} state={s.tone} word={`${s.word}: ${timeText(body.total[s.key])}`} />
              ))}
            </Group>
            <Caveats of={body} />
            <Text size="xs" c="dimmed" mt="xs">
              The percentage follows the probes. It counts “served elsewhere” as available, and leaves out detection and
              cached answers. It is as of <Time at={query.dataUpdatedAt} />.
            </Text>
          </>
        )}
      </Loaded>
    </Panel>
  )
}
