import { Skeleton, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { Schemas } from '../api/client'
import { serviceName } from '../api/names'
import { get } from '../api/queries'
import { groupBy } from '../api/standing'
import { MovesTable } from './Effect'
import { ErrorBox } from './ErrorBox'
import { Estimated } from './Estimated'
import { WithServers } from './Named'
import { count } from './number'
import { percent } from './shares'
import { insideOnly } from './steering'
import { servicesAt } from './targets'

const most = 3 // services, and destinations of each

interface Props {
  targets: string[]
  first?: string
  assume: string[]
}

/** One line for each service whose clients a control would move. A line opens to show the countries. */
export function DrainMoves({ targets, first, assume }: Props) {
  const config = useQuery(get('/config'))
  const body = config.data?.body
  const services = useMemo(() => {
    const names = new Set(servicesAt(body ?? {}, ...targets))
    const found = body?.services?.filter((s) => names.has(serviceName(s))) ?? []
    return found.sort((a, b) => Number(serviceName(b) === first) - Number(serviceName(a) === first))
  }, [body, targets, first])
  if (!body) return config.error ? <ErrorBox error={config.error} /> : <Skeleton height={20} />
  if (services.length === 0)
    return (
      <Text size="sm" c="dimmed">
        No service uses it.
      </Text>
    )
  const others = services.slice(most).map(serviceName)
  return (
    <div className="drainmoves">
      {services.slice(0, most).map((s) => (
        <div key={serviceName(s)}>
          {!insideOnly(s) && <Line service={serviceName(s)} assume={assume} />}
          {s.inside && <Line service={serviceName(s)} assume={assume} inside />}
        </div>
      ))}
      {others.length > 0 && (
        <details>
          <summary>
            {count(others.length)} more {others.length === 1 ? 'service uses' : 'services use'} it.
          </summary>
          <span className="mono">
            {others.slice(0, 50).join(', ')}
            {others.length > 50 && ' …'}
          </span>
        </details>
      )}
    </div>
  )
}

function Line({ service, assume, inside }: { service: string; assume: string[]; inside?: true }) {
  const answers = useQuery({
    ...get('/answers', { params: { query: { service, assume, inside } } }),
    retry: false,
  })
  const regions = groupBy(useQuery(get('/pool-health')).data?.body.items ?? [], (g) => g.region, 'regionState')
  const down = new Set([...regions].filter(([, s]) => s.state === 'down').map(([region]) => region))
  if (answers.error) return <ErrorBox error={answers.error} />
  if (!answers.data) return <Skeleton height={20} />
  const effect = answers.data.body.difference
  const name = (
    <>
      <b className="mono">{service}</b>
      {inside && ' (inside)'}
    </>
  )
  if (!effect?.moved) return <div>{name}: no clients move.</div>
  return (
    <details>
      <summary>
        {name}: <b>{percent(effect.moved)}</b> of all clients <WithServers text={destinations(effect, down)} />.
      </summary>
      <MovesTable effect={effect} rows={6} down={down} />
      <Text size="xs" c="dimmed">
        Client percentages are <Estimated sources={effect.source ? [effect.source] : []} at={answers.dataUpdatedAt} />.
      </Text>
    </details>
  )
}

/** "move to us-east and eu-west (down)". The node lists only the largest moves, so there may be other destinations. */
function destinations({ moves, more }: Schemas['Effect'], down: ReadonlySet<string>): string {
  const shares = new Map<string, number>()
  for (const m of moves) shares.set(m.to, (shares.get(m.to) ?? 0) + m.share)
  const names = [...shares].sort((a, b) => b[1] - a[1]).map(([to]) => to)
  if (names.length === 0) return 'get a different answer'
  if (names.every((to) => to === 'nothing')) return 'get no answer'
  const shown = names.slice(0, most).map((to) => (to === 'nothing' ? 'no answer' : down.has(to) ? `${to} (down)` : to))
  return `move${more || names.length > most ? ', mostly' : ''} to ${new Intl.ListFormat('en-GB').format(shown)}`
}
